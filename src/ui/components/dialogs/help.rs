use yew::prelude::*;

use crate::ui::components::widgets::Dialog;
use crate::ui::hooks::use_language;

const SHORTCUTS: &[(&str, &str)] = &[
    ("space", "play or pause"),
    (".  ,", "one event on, one back"),
    ("→  ←", "a second on, a second back, a tenth when slow; five of them with shift"),
    ("+  −", "faster, slower"),
    ("<", "backwards"),
    ("[  ]", "to what happened before, after"),
    ("z  Z", "take back, do again; control+z too"),
    ("*  B", "bookmark; breakpoints"),
    ("H", "hunt for a failure: other luck and other faults, until a promise breaks"),
    ("0", "to the beginning"),
    ("f", "show everything"),
    ("1  2  3  4", "the views: space–time, log, trace, charts"),
    ("↑  ↓", "in the space–time diagram: from message to message; with shift along causes, or a lifeline up and down"),
    ("i  u", "there: less time, more time; e events, o only related"),
    (
        "↑  ↓",
        "in the trace: from row to row; with shift from request to request; l slowest, o all chains, End the last",
    ),
    ("→  ←", "in the charts: from instant to instant, which every view shows; Enter goes there"),
    ("PgDn  PgUp", "the next step of the lesson, the one before; so does a presenter's remote"),
    ("L", "a lecture: big type, only the lesson and the stage"),
    ("Tab", "from component to component"),
    ("↓  ↑", "from link to link of the selected component"),
    ("Enter  m", "the menu of what is selected"),
    ("k  K", "kill; kill and lose the disk"),
    ("r", "restart"),
    ("p", "pause, resume"),
    ("s", "slow down, usual speed"),
    ("c", "cut, heal"),
    ("h", "hold or release a link"),
    ("w", "wire to the next component clicked"),
    ("x", "remove"),
    ("v  V", "choose this one as well; all of them. What is done then is done to each"),
    ("a  A", "of several: into a row, into a column"),
    ("y  Y", "copy what is chosen; place it once more"),
    ("Esc", "put the tool down, select nothing"),
    ("?", "this"),
];

/// Characters that approximate the symbols on the stage.
const SYMBOLS: &[(&str, &str)] = &[
    ("●", "a request on its way; small: a heartbeat"),
    ("○", "an answer; with + it says yes, with − no, when time stands still"),
    ("◎", "sent again: no answer came in time"),
    ("✕", "lost there, with the reason where it is not plain"),
    ("◔", "around a component: how far its next timer is, or how much of its start is done"),
    ("★", "leads, or is primary"),
];

const GESTURES: &str = "Drag components to move them, drag the ground to pan, shift and drag to choose several, shift and \
                        click for one more, turn the wheel or pinch to zoom, right-click or press long for the menu.";

#[component]
pub fn HelpDialog() -> Html {
    let lang = use_language();
    let shortcuts = use_node_ref();
    let definitions = |entries: &[(&str, &str)]| {
        html! {
            for (term, meaning) in entries {
                <dt><kbd>{ lang.text(term) }</kbd></dt>
                <dd>{ lang.text(meaning) }</dd>
            }
        }
    };

    html! {
        <Dialog title="Keys and signs" initial_focus={&shortcuts}>
            <div>
                <p>{ lang.text("They act while the stage has the focus; letters act on what is selected.") }</p>
                <dl ref={&shortcuts} class="keys" tabindex="-1">{ definitions(SHORTCUTS) }</dl>
                <p>{ lang.text(GESTURES) }</p>
                <h3>{ lang.text("Signs") }</h3>
                <dl class="keys">{ definitions(SYMBOLS) }</dl>
            </div>
        </Dialog>
    }
}
