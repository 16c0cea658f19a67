//! The tree of branches below the time slider.

use web_sys::Element;
use yew::prelude::*;

use crate::player::{Action, Lane, lanes};
use crate::ui::hooks::{use_language, use_session};

use super::scale::Scale;

/// In pixels. Must match `.courses li` in the stylesheet.
const ROW_HEIGHT: usize = 18;

/// A branch that starts beyond this position has its name on the left.
const FLIP_LABEL_AT: u64 = Scale::WIDTH * 3 / 4;

/// The tree of branches, one row each. It is hidden while there is only one branch.
#[component]
pub fn Branches() -> Html {
    let lang = use_language();
    let session = use_session();
    let tree = use_node_ref();
    let player = session.player();
    let (lanes, scale) = (lanes(&player), Scale { length: player.length() });

    let current = lanes.iter().enumerate().find(|(_, lane)| lane.current).map(|(row, lane)| (row, lane.id));
    use_effect_with((tree.clone(), current), |(tree, current)| {
        if let (Some(tree), Some((row, _))) = (tree.cast::<Element>(), current) {
            let (top, bottom) = ((row * ROW_HEIGHT) as i32, ((row + 1) * ROW_HEIGHT) as i32);
            tree.set_scroll_top(tree.scroll_top().max(bottom - tree.client_height()).min(top));
        }
    });
    if lanes.is_empty() {
        return Html::default();
    }
    let height = lanes.len() * ROW_HEIGHT;

    html! {
        <div ref={tree} class="courses">
            <svg
                viewBox={format!("0 0 1000 {height}")}
                preserveAspectRatio="none"
                aria-hidden="true"
                height={height.to_string()}
            >
                for (row, lane) in lanes.iter().enumerate() {
                    <path class={classes!(lane.current.then_some("current"))} d={path_data(row, lane, scale)} />
                }
            </svg>
            <ol aria-label={lang.attr("Branches")}>
                for lane in &lanes {
                    <li key={lane.id.0} class={classes!(lane.current.then_some("current"))}>
                        <button
                            title={lang.attr(&tr!("Switch to branch: {}", lane.name))}
                            aria-current={lane.current.to_string()}
                            onclick={session.callback(Action::Visit(lane.id))}
                        >
                            <span
                                class={classes!((scale.position(lane.from) > FLIP_LABEL_AT).then_some("late-name"))}
                                ~style={scale.style("left", lane.from)}
                            >
                                { lang.text(&lane.name) }
                            </span>
                        </button>
                    </li>
                }
            </ol>
        </div>
    }
}

/// Returns the branch's line and its connector to the parent, in thousandths of the width and pixels of height.
fn path_data(row: usize, lane: &Lane, scale: Scale) -> String {
    let x = |time| scale.position(time) * 1000 / Scale::WIDTH;
    let y = |row: usize| row * ROW_HEIGHT + ROW_HEIGHT / 2;
    let (from, until) = (x(lane.from), x(lane.until));
    let connector = lane.parent.map(|parent| format!("M{from} {}V{}", y(parent), y(row))).unwrap_or_default();
    format!("{connector}M{from} {}H{until}", y(row))
}
