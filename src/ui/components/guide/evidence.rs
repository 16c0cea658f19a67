//! The panels, charts and view that the open step names.

use yew::prelude::*;

use crate::player::{Action, GuideAction, PanelPlace};
use crate::ui::components::dock::ViewCanvas;
use crate::ui::components::state_view::StateView;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{NARROW, use_language, use_media_query, use_session};
use crate::views::ViewKind;

/// Renders nothing if the step shows only the canvas.
#[component]
pub fn Evidence() -> Html {
    let lang = use_language();
    let session = use_session();
    let is_narrow = use_media_query(NARROW);
    let chosen = use_state_eq(|| None);

    let place = session.player().panel_place();
    let (step, panels, view, center) = {
        let player = session.player();
        let name = player.screen().and_then(|screen| screen.view.as_deref());
        let view = ViewKind::ALL.into_iter().find(|(.., known)| Some(*known) == name).map(|(kind, ..)| kind);
        let center = player.guided_step().and_then(|step| step.story.as_ref()?.center.as_deref());
        (player.lesson_step(), player.panel_titles(), view, center.map(|center| Some(center) == name))
    };
    let mut titles = panels.clone();
    titles.extend(view.map(|kind| kind.title().to_owned()));
    let first = if center == Some(true) { panels.len() } else { 0 };
    let picked = chosen.filter(|(picked_in, index)| *picked_in == step && *index < titles.len());
    let only = is_narrow.then_some(picked.map_or(first, |(_, index)| index));
    use_effect_with((step, only, panels.clone()), {
        let session = session.clone();
        move |(_, only, _)| session.dispatch(Action::Guide(GuideAction::OnlyPanel(*only)))
    });
    if titles.is_empty() {
        return Html::default();
    }

    let is_shown = |index: usize| only.is_none_or(|only| only == index);
    let choose = |index: usize| chosen.setter().to_callback().reform(move |_| Some((step, index)));
    html! {
        <aside class={classes!("evidence-panel", place.map(PanelPlace::class))} aria-label={lang.attr("Measurements")}>
            if is_narrow && titles.len() > 1 {
                <p class="choices">
                    for (index, title) in titles.iter().enumerate() {
                        <Button text={title.clone()} pressed={is_shown(index)} onclick={choose(index)} />
                    }
                </p>
            }
            if (0..panels.len()).any(is_shown) {
                <StateView class={classes!((only.is_none() && panels.len() > 1).then_some("double"))} />
            }
            if let Some(kind) = view.filter(|_| is_shown(titles.len() - 1)) {
                <div class="linked-view">
                    <h3>{ lang.text(kind.title()) }</h3>
                    <div class="surface"><ViewCanvas {kind} label={kind.title()} /></div>
                </div>
            }
        </aside>
    }
}
