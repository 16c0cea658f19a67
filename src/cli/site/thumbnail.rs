//! The picture on a gallery card, for a scenario whose state view is a table that means nothing at that size.

use std::rc::Rc;

use crate::cli::lesson::enter;
use crate::model::state::Widget;
use crate::player::{Action, Player};
use crate::scenario::LessonStep;
use crate::scene::{self, DisplayList, Theme, View, footer_height};

/// It is larger than a card, so that nodes have room for their contents.
const SIZE: (f32, f32) = (320.0, 200.0);
const FRAME_SECONDS: f64 = 0.05;
/// The frames that are searched for a label, and then for its end.
const MAX_FRAMES: usize = 400;

/// Draws the lesson's first step with cards, once its first followed message has arrived. At this size, the
/// message's label would cover the names.
pub fn of_lesson(player: &Player, theme: Theme) -> Option<String> {
    let is_table =
        |widget: &Widget| matches!(widget, Widget::Grid(_) | Widget::Lanes(_) | Widget::Bars(_) | Widget::Screens(_));
    player.state_view().first().filter(|panel| is_table(&panel.widget))?;
    let document = Rc::clone(player.timeline().document());
    let has_cards = |step: &LessonStep| step.story.iter().any(|story| story.cards.is_some());
    let mut player = enter(&document, document.guided_steps().iter().position(has_cards)?).ok()?;
    player.dispatch(Action::Resize(SIZE.0, SIZE.1 + footer_height(SIZE, false)));
    player.dispatch(Action::Theme(theme));
    player.dispatch(Action::ShowTask(0));
    let mut list = DisplayList::default();
    let mut play = |list: &mut DisplayList| {
        player.frame(FRAME_SECONDS);
        player.draw(list);
        !list.tags.is_empty()
    };
    (0..MAX_FRAMES).find(|_| play(&mut list))?;
    (0..MAX_FRAMES).find(|_| !play(&mut list))?;
    for layer in [&mut list.ground, &mut list.live, &mut list.over] {
        // The captions are below the picture's edge.
        layer.texts.retain(|text| !text.text.contains('…') && text.at.y <= SIZE.1);
    }
    let view = View { height: SIZE.1, ..player.view().clone() };
    (!list.cards.is_empty()).then(|| scene::svg::paint(&list, &view, &document.title, &document.summary))
}
