//! The line of health figures.

use std::fmt::Write;

use yew::prelude::*;

use crate::player::{FigureModel, health};
use crate::sim::fixed;
use crate::ui::components::drawer::path_data;
use crate::ui::components::verdict::Verdict;
use crate::ui::hooks::{use_language, use_selector};

/// The size of a sparkline's coordinate system, and the margin that keeps its line inside.
const WIDTH: f64 = 120.0;
const HEIGHT: f64 = 32.0;
const MARGIN: f64 = 2.0;

#[component]
pub fn Health() -> Html {
    let lang = use_language();
    let model = use_selector(health);
    let is_violated = use_selector(|player| player.timeline().run().violation_count() > 0 && !player.has_tools());
    let mut marks = String::new();
    for position in &model.actions {
        let _ = write!(marks, "M{} 0V{}", x(*position), HEIGHT as u32);
    }

    html! {
        <section class="health" aria-label={lang.attr("Health")}>
            <super::parts::GoalLine />
            for figure in &model.figures {
                <div class={classes!(figure.is_bad.then_some("bad"))}>
                    <small>{ lang.text(&figure.title) }</small>
                    <b>{ lang.text(&figure.value) }</b>
                    if !figure.history.is_empty() {
                        <svg viewBox="0 0 120 32" preserveAspectRatio="none" aria-hidden="true">
                            <path class="bad" d={bad_intervals(figure)} />
                            <path class="acted" d={marks.clone()} />
                            <path d={path_data(&mut figure.history.iter().map(|(at, height, _)| (*at, *height)), &x, &y)} />
                        </svg>
                    }
                </div>
            }
            if is_violated { <Verdict /> }
        </section>
    }
}

fn x(position: f64) -> String {
    fixed(position * WIDTH, 1)
}

fn y(height: f64) -> String {
    fixed(HEIGHT - MARGIN - height * (HEIGHT - 2.0 * MARGIN), 1)
}

/// Returns a rectangle behind each part of the history that was bad.
fn bad_intervals(figure: &FigureModel) -> String {
    let mut path = String::new();
    for pair in figure.history.windows(2) {
        if let [(from, ..), (to, _, true)] = pair {
            let _ = write!(path, "M{} 0H{}V{}H{0}z", x(*from), x(*to), HEIGHT as u32);
        }
    }
    path
}
