//! Form controls for settings and parameters.

use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::model::names::choice_name;
use crate::player::{Action, FieldModel, ParameterModel, Slider};
use crate::sim::{FieldKind, Micros, PlainNumber, Value};
use crate::ui::hooks::{tooltip_text, use_language, use_session_handle, use_tooltips};

use super::prose::Defined;
use super::select::{Select, SelectOption};

/// The − and + buttons cross a slider in at most this many taps.
const MAX_TAPS: u32 = 40;

#[derive(Properties, PartialEq)]
pub struct FieldProps {
    pub model: FieldModel,
    pub title: AttrValue,
    pub onchange: Callback<Value>,
    /// Overrides the ends of a slider. Durations are in seconds.
    #[prop_or_default]
    pub range: Option<(f64, f64)>,
    /// The path of the document field that the control edits.
    #[prop_or_default]
    pub path: Option<AttrValue>,
}

/// A labeled checkbox, list or slider, depending on the values that the setting accepts.
#[component]
pub fn Field(FieldProps { model, title, onchange, range, path }: &FieldProps) -> Html {
    let lang = use_language();
    use_tooltips();
    let formatted = format_value(model);
    let control = match (model.kind, &model.value) {
        (FieldKind::Flag, &Value::Flag(checked)) => html! {
            <input type="checkbox" {checked} onchange={onchange.reform(move |_| Value::Flag(!checked))} />
        },
        (FieldKind::Choice(names), value) => html! {
            <Select<String>
                options={names.iter().map(|name| SelectOption::named(name, choice_name(model.name, name))).collect::<Vec<_>>()}
                value={value.to_string()}
                onchange={onchange.reform(Value::text)}
            />
        },
        (kind, value) => match Slider::of(kind, *range) {
            Some(slider) => slider_control(slider, value, lang.attr(&formatted), onchange),
            None => html! { <span /> },
        },
    };

    html! {
        <label class="field" data-at={path}>
            <span class="name"><Defined definition={lang.attr(&tooltip_text(&model.help))} tabbable=false>{ lang.text(title) }</Defined></span>
            { control }
            <span class="now">if !formatted.is_empty() { { lang.text(&formatted) } }</span>
            if let Some(help) = model.choice_help() { <small aria-hidden="true">{ lang.text(&tooltip_text(help)) }</small> }
        </label>
    }
}

fn slider_control(slider: Slider, value: &Value, value_text: AttrValue, onchange: &Callback<Value>) -> Html {
    let notch = slider.notch(value);
    let step = slider.last().div_ceil(MAX_TAPS);
    // These buttons are for touch screens. Keyboards and screen readers operate the slider itself.
    let nudge = |symbol: &str, notch: u32| {
        let onclick = onchange.reform(move |_| slider.value(notch));
        html! { <button class="beside" aria-hidden="true" tabindex="-1" {onclick}>{ symbol }</button> }
    };
    let on_slide = onchange.reform(move |event: Event| {
        slider.value(event.target_unchecked_into::<HtmlInputElement>().value_as_number() as u32)
    });

    html! {
        <span class="range">
            <input
                type="range"
                min="0"
                max={slider.last().to_string()}
                step="1"
                value={notch.to_string()}
                aria-valuetext={value_text}
                onchange={on_slide}
            />
            { nudge("−", notch.saturating_sub(step)) }
            { nudge("+", (notch + step).min(slider.last())) }
        </span>
    }
}

/// Formats a number or a duration. Checkboxes and lists show their value themselves.
pub fn format_value(FieldModel { value, unit, kind, .. }: &FieldModel) -> String {
    let is_fraction = unit.is_empty() && matches!(kind, FieldKind::Number { min: 0.0, max: 1.0 });
    match value {
        // Without the rounding, 0.07 would read 7.000000000000001%.
        Value::Number(share) if is_fraction => format!("{}%", PlainNumber(libm::round(share * 1e8) / 1e6)),
        // A rate reads "2/s", not "2 1/s".
        Value::Number(_) if unit.starts_with("1/") => format!("{value}{}", &unit[1..]),
        Value::Number(_) => tr!("{value} {unit}").trim().to_owned(),
        Value::Text(text) if text.starts_with(|first: char| first.is_ascii_digit()) => match Micros::parse(text) {
            // "6.7s", not "6700ms".
            Ok(duration) if text.ends_with("ms") && duration >= Micros::secs(1) => {
                format!("{}s", PlainNumber(duration.seconds()))
            }
            _ => text.to_string(),
        },
        _ => String::new(),
    }
}

#[derive(Properties, PartialEq)]
pub struct ParametersProps {
    pub models: Vec<ParameterModel>,
}

/// Controls for a scenario's parameters. Playback does not re-render them, which would reset a slider during a drag.
#[component]
pub fn Parameters(ParametersProps { models }: &ParametersProps) -> Html {
    let session = use_session_handle();

    html! {
        for ParameterModel { place, title, field, range } in models.iter().cloned() {
            <Field
                key={title.clone()}
                model={field}
                title={title.clone()}
                {range}
                onchange={session.callback_with(move |value| Action::Turn(place, value))}
            />
        }
    }
}
