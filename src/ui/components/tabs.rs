//! The tab bar of the narrow layout.

use yew::prelude::*;

use crate::player::{Action, Player, ViewAction};
use crate::ui::hooks::{LayoutAction, Tab, use_language, use_layout, use_renderer, use_selector, use_session_handle};
use crate::views::ViewKind;

const TABS: [(Tab, &str); 6] = [
    (Tab::Lesson, "Lesson"),
    (Tab::State, "State"),
    (Tab::Selection, "Selected"),
    (Tab::Charts, "Charts"),
    (Tab::Log, "Log"),
    (Tab::Views, "Views"),
];

/// Switches between the panels on a narrow screen.
#[component]
pub fn Tabs() -> Html {
    let lang = use_language();
    let layout = use_layout();
    let session = use_session_handle();
    let shows_code = use_selector(Player::has_code_panel);
    let renderer = use_renderer();

    // A view that was hidden has no size, so it needs a repaint when its tab opens.
    use_effect_with(layout.tab, move |_| renderer.request_frame());

    let show = Callback::from({
        let layout = layout.dispatcher();
        move |tab| {
            if tab == Tab::Views && session.player().views().is_empty() {
                session.dispatch(Action::Look(ViewAction::Open(ViewKind::SpaceTime)));
            }
            layout.dispatch(LayoutAction::ShowTab(tab));
        }
    });

    html! {
        <div class="tabs" role="tablist">
            for (tab, name) in TABS {
                <button
                    role="tab"
                    aria-selected={(tab == layout.tab).to_string()}
                    class={classes!(
                        (tab == layout.tab).then_some("current"),
                        (tab == Tab::Selection && layout.selection_unread).then_some("unread"),
                    )}
                    onclick={show.reform(move |_| tab)}
                >
                    { lang.text(if shows_code && tab == Tab::Lesson { "Code" } else { name }) }
                </button>
            }
        </div>
    }
}
