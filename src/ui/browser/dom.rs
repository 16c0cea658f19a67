//! Helpers for focus, geometry and input events.

use gloo::utils::{document, window};
use wasm_bindgen::JsCast;
use web_sys::{
    Element, Event, FocusOptions, HtmlCanvasElement, HtmlElement, HtmlInputElement, HtmlTextAreaElement, KeyboardEvent,
    MouseEvent, PointerEvent, WheelEvent,
};
use yew::{NodeRef, TargetCast};

/// Pixels per line, for wheels that scroll by lines.
const WHEEL_LINE_HEIGHT: f64 = 24.0;

/// Focuses an element without scrolling, which in an embed would move the host page.
pub fn focus(element: &HtmlElement) {
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    let _ = element.focus_with_options(&options);
}

/// Focuses the referenced element, if it is mounted.
pub fn focus_ref(node: &NodeRef) {
    if let Some(element) = node.cast() {
        focus(&element);
    }
}

/// Returns the focused element, or `None` if the focus is on the body.
pub fn focused_element() -> Option<Element> {
    document().active_element().filter(|element| element.tag_name() != "BODY")
}

pub fn matches(element: &Element, selector: &str) -> bool {
    element.matches(selector).unwrap_or(false)
}

/// Returns whether the event's target or one of its ancestors matches `selector`.
pub fn target_matches(event: &Event, selector: &str) -> bool {
    event.target_dyn_into::<Element>().is_some_and(|target| matches!(target.closest(selector), Ok(Some(_))))
}

/// Returns the descendants of `root` that match `selector`.
pub fn descendants(root: &NodeRef, selector: &str) -> Vec<HtmlElement> {
    let Some(list) = root.cast::<Element>().and_then(|root| root.query_selector_all(selector).ok()) else {
        return Vec::new();
    };
    (0..list.length()).filter_map(|index| list.item(index)?.dyn_into().ok()).collect()
}

/// Returns the value of the `<input>` or `<textarea>` that fired the event.
pub fn input_value(event: &Event) -> String {
    match event.target_dyn_into::<HtmlTextAreaElement>() {
        Some(area) => area.value(),
        None => event.target_unchecked_into::<HtmlInputElement>().value(),
    }
}

/// Returns whether Ctrl, Meta or Alt is held. Such key combinations belong to the browser.
pub fn has_modifier(event: &KeyboardEvent) -> bool {
    event.ctrl_key() || event.meta_key() || event.alt_key()
}

/// Keeps an event from the browser and from enclosing handlers.
pub fn consume(event: &Event) {
    event.prevent_default();
    event.stop_propagation();
}

/// Sends the pointer's remaining events to the referenced element.
pub fn capture_pointer(node: &NodeRef, event: &PointerEvent) {
    if let Some(element) = node.cast::<Element>() {
        // This fails only if the pointer has already been released.
        let _ = element.set_pointer_capture(event.pointer_id());
    }
}

pub fn is_touch(event: &PointerEvent) -> bool {
    event.pointer_type() == "touch"
}

pub fn is_primary_button_down(event: &MouseEvent) -> bool {
    event.buttons() & 1 != 0
}

/// Returns the vertical scroll distance in pixels.
pub fn wheel_delta(event: &WheelEvent) -> f64 {
    event.delta_y() * if event.delta_mode() == WheelEvent::DOM_DELTA_PIXEL { 1.0 } else { WHEEL_LINE_HEIGHT }
}

/// Returns the pointer's position in the viewport.
pub fn client_position(event: &MouseEvent) -> (f64, f64) {
    (f64::from(event.client_x()), f64::from(event.client_y()))
}

/// Returns the pointer's position on the event's target, in the target's unscaled CSS pixels.
pub fn local_position(event: &MouseEvent) -> (f32, f32) {
    let target: HtmlElement = event.target_unchecked_into();
    let (bounds, scale) = (target.get_bounding_client_rect(), css_scale(&target));
    let (x, y) = client_position(event);
    (((x - bounds.left()) / scale) as f32, ((y - bounds.top()) / scale) as f32)
}

/// Returns the factor by which CSS scales an element, as it does in lecture mode and on very large screens.
pub fn css_scale(element: &HtmlElement) -> f64 {
    let (rendered, layout) = (element.get_bounding_client_rect().width(), f64::from(element.offset_width()));
    if layout > 0.0 && rendered > 0.0 { rendered / layout } else { 1.0 }
}

/// Returns the device pixels per CSS pixel, capped to bound the memory that a canvas takes.
pub fn pixel_ratio() -> f64 {
    window().device_pixel_ratio().clamp(1.0, 3.0)
}

/// Creates a canvas that is not attached to the document.
pub fn create_canvas() -> Option<HtmlCanvasElement> {
    document().create_element("canvas").ok()?.dyn_into().ok()
}
