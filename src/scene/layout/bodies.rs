//! What a group's body shows, and the room that it needs for that.

use crate::model::{CallRole, Family, World};
use crate::scene::nodes::glyph::glyph_for_kind;
use crate::scene::output::geometry::Point;
use crate::scene::output::layer::MIN_TEXT_SIZE;
use crate::scene::output::text::{bold_factor, split_name, text_width};
use crate::sim::Micros;

use super::Layout;

/// The room beside a name, and the width beyond which a wrapped name is truncated, in pixels.
const NAME_MARGIN: f32 = 6.0;
const MAX_WRAPPED_WIDTH: f32 = 116.0;

/// How the nodes of a group are drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::scene) enum Form {
    /// A client, a stack, or a node that only passes messages on.
    Plain,
    /// A queue and its workers.
    Worker,
    /// Stored jobs.
    Buffer,
    /// The subject, such as a log or a balance.
    Card,
    Phone,
}

impl Form {
    pub fn is_station(self) -> bool {
        matches!(self, Form::Plain | Form::Worker | Form::Buffer)
    }
}

#[derive(Clone, Copy, Debug)]
pub(in crate::scene) struct Body {
    pub form: Form,
    pub half_size: Point,
}

/// The width of a body that holds a name on one line, and on two, in pixels.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::scene) struct NameWidth {
    pub whole: f32,
    pub wrapped: f32,
}

impl NameWidth {
    /// Makes room for a name.
    pub(super) fn include(&mut self, name: &str) {
        let width = |text: &str| text_width(text, MIN_TEXT_SIZE * bold_factor(600)) + NAME_MARGIN;
        let [first, second] = split_name(name).map(width);
        self.whole = self.whole.max(width(name));
        self.wrapped = self.wrapped.max(first.max(second).min(MAX_WRAPPED_WIDTH));
    }
}

impl Layout {
    /// Returns `None` if there is room only for an icon and a name.
    pub(in crate::scene) fn body(&self, template: u32) -> Option<Body> {
        self.bodies.get(&template).copied()
    }

    /// Returns half the width and the height of a group's bodies, in pixels.
    pub(crate) fn card_half_size(&self, template: u32) -> Option<Point> {
        Some(self.body(template)?.half_size)
    }

    pub(crate) fn shows_subject(&self, template: u32) -> bool {
        self.body(template).is_some_and(|body| !body.form.is_station())
    }

    /// Returns whether there is room for the subject.
    pub(crate) fn has_cards(&self) -> bool {
        self.bodies.values().any(|body| !body.form.is_station())
    }

    pub(in crate::scene) fn name_width(&self, template: u32) -> NameWidth {
        self.name_widths.get(&template).copied().unwrap_or_default()
    }

    fn is_stack(&self, world: &World, group: u32) -> bool {
        self.focus.stacks(group) && world.members(group as usize).len() > 1
    }

    /// Returns `None` for a group that holds no part of the subject.
    pub(super) fn subject_form(&self, world: &World, group: u32) -> Option<Form> {
        let cards = self.card_groups();
        if !cards.templates.contains(&group) || self.is_stack(world, group) {
            return None;
        }
        Some(if cards.phones.contains(&group) { Form::Phone } else { Form::Card })
    }

    pub(super) fn station_form(&self, world: &World, group: u32) -> Form {
        let template = &world.templates()[group as usize];
        if self.is_stack(world, group) {
            return Form::Plain;
        }
        if CallRole::of(template.kind).is_job_source() {
            return Form::Buffer;
        }
        // A consumer's jobs run outside its inbox, so its slots would always be empty.
        let serves = CallRole::of(template.kind) != CallRole::Worker
            && matches!(glyph_for_kind(template.kind).1, Family::Work | Family::Storage);
        if serves && template.machine.service.median() > Micros::ZERO { Form::Worker } else { Form::Plain }
    }
}
