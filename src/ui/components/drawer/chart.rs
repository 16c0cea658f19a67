//! The small line chart of the drawer, drawn as SVG.

use yew::prelude::*;

use crate::player::{ChartLine, ChartModel};
use crate::scenario::Term;
use crate::sim::fixed;
use crate::ui::components::widgets::Defined;
use crate::ui::hooks::{tooltip_text, use_language, use_tooltips};

/// The plot area in SVG units.
const WIDTH: f64 = 280.0;
const HEIGHT: f64 = 64.0;

#[derive(Properties, PartialEq)]
pub struct ChartProps {
    pub model: ChartModel,
}

/// A small line chart of the last few seconds, with a dashed line at each fault.
#[component]
pub fn Chart(ChartProps { model }: &ChartProps) -> Html {
    let lang = use_language();
    use_tooltips();
    let ChartModel { title, unit, lines, span: (start, end), top, faults, metrics, pinned } = model;
    let define = |term: &&Term| {
        tr!("{}: {}", lang.translate(term.name.trim_end_matches('*')), lang.translate(&tooltip_text(term.definition)))
    };
    let definition = metrics.iter().map(define).collect::<Vec<_>>().join("\n");
    let x = |time: f64| fixed((time - start) / (end - start) * WIDTH, 1);
    let y = |value: f64| fixed(HEIGHT - (value / top).clamp(0.0, 1.0) * HEIGHT, 1);
    let path = |line: &ChartLine| path_data(&mut line.points.iter().copied(), &x, &y);
    let latest: Vec<_> = lines.iter().map(|line| tr!("{} {}", line.name, line.now)).collect();

    html! {
        <div class="chart">
            <p>
                <span class="title">
                    if metrics.is_empty() { { lang.text(title) } } else { <Defined {definition}>{ lang.text(title) }</Defined> }
                </span>
                <span class="values">
                    for (index, line) in lines.iter().enumerate() {
                        <span class="value">
                            if !line.name.is_empty() {
                                <i class={format!("key line-{index}")}>{ lang.text(&line.name) }</i>
                            }
                            if let Some(a) = pinned.get(index) { { " A " }<b>{ lang.text(&a.now) }</b>{ " · B" } }
                            { " " }<b>{ lang.text(&line.now) }</b>
                        </span>
                    }
                </span>
            </p>
            <svg
                viewBox="0 -3 280 70"
                preserveAspectRatio="none"
                role="img"
                aria-label={lang.attr(&tr!("{title}: {}", latest.join(", ")))}
            >
                <line class="grid" x1="0" x2="280" y1="0" y2="0" />
                <line class="grid" x1="0" x2="280" y1="64" y2="64" />
                for time in faults { <line class="fault" x1={x(*time)} x2={x(*time)} y1="0" y2="64" /> }
                for (index, line) in pinned.iter().enumerate() {
                    <path class={format!("line-{index} pinned")} d={path(line)} />
                }
                for (index, line) in lines.iter().enumerate() {
                    <path class={format!("line-{index}")} d={path(line)} />
                }
            </svg>
            <span class="top">{ lang.text(&format!("{}{unit}", *top as u64)) }</span>
            if !pinned.is_empty() {
                <div class="time-axis" aria-hidden="true">
                    for time in [*start, (start + end) / 2.0, *end] { <span>{ format!("{} s", fixed(time, 0)) }</span> }
                </div>
            }
        </div>
    }
}

/// Returns SVG path data with a gap at each missing sample.
pub fn path_data(
    points: &mut dyn Iterator<Item = (f64, Option<f64>)>,
    x: &dyn Fn(f64) -> String,
    y: &dyn Fn(f64) -> String,
) -> String {
    let mut data = String::new();
    let mut connected = false;
    for (time, value) in points {
        match value {
            Some(value) if connected => data += &format!("L{} {}", x(time), y(value)),
            // The zero-length segment makes an isolated sample visible as a dot.
            Some(value) => data += &format!("M{} {}h0", x(time), y(value)),
            None => {}
        }
        connected = value.is_some();
    }
    data
}
