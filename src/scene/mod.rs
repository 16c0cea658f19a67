//! The canvas as data: layout, display list, hit areas, theme and SVG painter.
//!
//! A frame is a pure function of the world, the view and the layout, independent of the browser and the wall clock.
//! Floats affect only drawing, never the simulation. They use only basic arithmetic, square roots and `libm`, so an
//! image is byte-identical natively and in wasm.
//!
//! ```text
//! layout.update(&plan, &world, view.aspect());     // existing nodes keep their positions
//! build(&world, &view, &layout, &mut list);        // reuses allocations, and the ground layer if it is unchanged
//! list.hit(x, y, touch)                            // the target under the pointer
//! svg::paint(&list, &view, "title", "description")
//! ```
//!
//! The modules form layers without cycles. `geometry`, `layer` and `display_list` define the output, `layout` and
//! `view` the input, and `context` what one frame derives from the input. `journeys` chooses the messages.
//! `ground`, `messages`, `station`, `waiting`, `losses` and `live` draw it.
//! `narration` is what playback adds, which `tags`, `evidence` and `footer` draw.

mod architecture;
mod boundary;
mod collapsed;
mod compose;
mod context;
mod display_list;
mod evidence;
mod fit;
mod flows;
mod footer;
mod geometry;
pub mod gif;
mod glyph;
mod ground;
mod hasher;
mod icons;
mod journeys;
mod labels;
mod layer;
mod layout;
mod live;
mod losses;
mod messages;
mod narration;
mod overview;
mod placer;
mod plot;
mod queues;
mod slide;
mod stack;
mod station;
mod status;
pub mod svg;
mod tags;
mod text;
mod theme;
mod tooltip;
mod view;
mod waiting;

#[cfg(test)]
mod tests;

#[cfg(target_arch = "wasm32")]
pub(crate) use crate::model::Icon;
pub(crate) use display_list::{CardFrame, ChipPlace};
pub use display_list::{DisplayList, Dot, Hit, HitArea, Mark, Target};
pub(crate) use fit::node_radius;
pub(crate) use footer::footer_height;
pub use geometry::{Point, bezier, clamp};
pub(crate) use glyph::draw_star;
pub use glyph::{draw as draw_glyph, glyph_for_kind};
pub(crate) use layer::MIN_TEXT_SIZE;
pub use layer::{Anchor, Dash, Item, Layer, Outline, Pen, Text};
pub use layout::{Aspect, Heading, Layout, LayoutKind, MapArea, Plan, PlanGroup};
pub(crate) use layout::{CardGroups, Focus, Frame, Stacking, region_of};
pub(crate) use losses::LOSS_SECONDS;
pub(crate) use messages::{is_reply, progress};
pub(crate) use narration::{Followed, Footer, FooterCaption, KeyEntry, Narration, Pin, reading_seconds};
pub(crate) use placer::TextPlacer;
pub(crate) use plot::{LatencyPlot, PlottedAction, plot_height};
pub(crate) use slide::Slide;
#[cfg(target_arch = "wasm32")]
pub(crate) use station::station_center;
pub(crate) use text::{abbreviate, bold_factor, node_label};
pub use text::{shorten, text_width};
pub use theme::{ColorRole, FAMILIES, Rgba, Theme, family_name};
pub use tooltip::draw_tooltip;
pub use view::{Camera, DraggedLink, FIT_ZOOM, Insets, LostMessage, MAX_ZOOM, MIN_ZOOM, View};

use crate::model::World;

#[doc(hidden)]
pub use crate::compat::scene::*;

/// Draws the world into `list`. `layout` must be up to date; see [`Layout::update`].
pub fn build(world: &World, view: &View, layout: &Layout, list: &mut DisplayList) {
    build_narrated(world, view, layout, &Narration::default(), list);
}

/// Like [`build`], with what playback adds to the frame.
pub(crate) fn build_narrated(
    world: &World,
    view: &View,
    layout: &Layout,
    narration: &Narration,
    list: &mut DisplayList,
) {
    context::place_sprites(world, view, layout, &mut list.sprites);
    if let Some(slide) = narration.slide {
        slide.apply(&mut list.sprites);
    }
    let sprites = std::mem::take(&mut list.sprites);
    let scene = context::Scene::new(world, view, layout, narration, &sprites);
    ground::build(&scene, list);
    list.live.clear();
    list.cards.clear();
    list.pins.clear();
    list.over.clear();
    list.plotted.clear();
    messages::draw(&scene, list);
    live::build(&scene, list);
    architecture::draw_handles(&scene, list);
    list.captions = footer::draw(&scene, &mut list.over);
    list.sprites = sprites;
}

/// Returns whether a box in pixels is on the canvas, and covers no node and no link.
#[cfg(target_arch = "wasm32")]
pub(crate) fn is_clear(world: &World, view: &View, layout: &Layout, min: Point, max: Point) -> bool {
    let (mut sprites, narration) = (Vec::new(), Narration::default());
    context::place_sprites(world, view, layout, &mut sprites);
    let scene = context::Scene::new(world, view, layout, &narration, &sprites);
    let bounds = geometry::BoundingBox { min, max };
    let links = world.nodes().flat_map(|(id, node)| node.links.iter().map(move |link| (id, link.to)));
    let mut segments = links.filter_map(|(from, to)| scene.path(from, to)).flat_map(|path| path.segments());
    min.y >= 0.0
        && max.y <= view.height
        && scene.shapes().all(|(_, _, sprite)| !scene.body(sprite).overlaps(&bounds))
        && !segments.any(|(from, to)| bounds.intersects_segment(from, to))
}

/// Returns the region whose lane contains a point in pixels.
pub(crate) fn region_at(world: &World, view: &View, layout: &Layout, at: Point) -> Option<std::rc::Rc<str>> {
    ground::areas::name_at(&context::Scene::new(world, view, layout, &Narration::default(), &[]), at)
        .filter(|_| layout.has_lanes())
}
