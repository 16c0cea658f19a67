//! Keys and keyboard navigation for lists of log lines. A list is a single tab stop, and the arrow keys move within it.

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use crate::sim::RecordId;

/// Distinguishes a violation's line from the line of the record that caused it.
pub fn row_key(record: RecordId, violation: Option<usize>) -> String {
    violation.map_or_else(|| record.0.to_string(), |index| format!("violation {index}"))
}

pub fn tab_index(row: usize) -> &'static str {
    if row == 0 { "0" } else { "-1" }
}

/// Moves the focus between rows with Up and Down, and between a row's buttons with Left and Right.
pub fn navigate(event: KeyboardEvent) {
    let button: Element = event.target_unchecked_into();
    let Some(row) = button.parent_element() else { return };
    let same_column = |row: Element| match button.previous_element_sibling() {
        Some(_) => row.last_element_child(),
        None => row.first_element_child(),
    };
    let next = match event.key().as_str() {
        "ArrowDown" => row.next_element_sibling().and_then(same_column),
        "ArrowUp" => row.previous_element_sibling().and_then(same_column),
        "ArrowRight" => button.next_element_sibling(),
        "ArrowLeft" => button.previous_element_sibling(),
        _ => return,
    };
    event.prevent_default();
    if let Some(next) = next {
        // Unlike `dom::focus`, this scrolls the row into view.
        let _ = next.unchecked_into::<HtmlElement>().focus();
    }
}
