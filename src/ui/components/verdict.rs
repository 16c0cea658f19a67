//! The badge that summarizes the scenario's properties.

use yew::prelude::*;

use crate::model::OverallVerdict;
use crate::player::{Action, verdict};
use crate::ui::hooks::{LayoutAction, Tab, use_language, use_layout, use_session};

use super::widgets::Button;

/// Shows whether the scenario's properties hold. A click goes to the next violation, or else opens the list of
/// properties.
#[component]
pub fn Verdict() -> Html {
    let lang = use_language();
    let layout = use_layout();
    let session = use_session();
    let player = session.player();
    let Some((outcome, summary)) = verdict(player.timeline().document(), &player) else { return Html::default() };

    let next = player.next_violation().map(|(index, _)| index);
    let title = match next.and_then(|index| player.timeline().run().violations().get(index)) {
        Some(violation) => tr!("{}. Click to jump to the violation.", violation.told),
        None if outcome == OverallVerdict::Unknown => "Click to see why.".to_owned(),
        None => "Properties are checked after every event.".to_owned(),
    };
    let (class, symbol) = match outcome {
        OverallVerdict::Holds => ("well", "✓ "),
        OverallVerdict::Unknown if player.timeline().run().outcome() == OverallVerdict::Holds => ("unknown", "○ "),
        OverallVerdict::Unknown => ("unknown", "? "),
        OverallVerdict::Broken => ("broken", "✗ "),
    };
    let onclick = match next {
        Some(index) => session.callback(Action::Show(index)),
        None => session.callback_with(move |_| {
            layout.dispatch(LayoutAction::ShowTab(Tab::Experiment));
            Action::Tools(true)
        }),
    };

    html! {
        <Button id="verdict" class={classes!("verdict", class)} {title} {onclick}>
            <span aria-hidden="true">{ symbol }</span>
            <span class="words">{ lang.text(&summary) }</span>
        </Button>
    }
}
