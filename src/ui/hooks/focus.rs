//! Keyboard focus.

use yew::prelude::*;

use crate::ui::browser::dom;

use super::overlay::use_overlay;
use super::session::use_session;
use super::stage::use_stage;

/// Focuses the referenced element when the component mounts.
#[hook]
pub fn use_autofocus(node: &NodeRef) {
    use_effect_with(node.clone(), dom::focus_ref);
}

/// Keeps shortcuts working when a render removes the focused element, such as a menu item or a deleted node's button.
///
/// The focus returns to the element that opened the overlay, or else to the stage. Call this in the outermost
/// component, which renders before its descendants change the DOM.
#[hook]
pub fn use_focus_recovery() {
    use_session();
    let overlay = use_overlay();
    let stage = use_stage();
    // Several renders can precede one run of the effect.
    let had_focus = use_mut_ref(|| false);
    *had_focus.borrow_mut() |= dom::focused_element().is_some();
    use_effect(move || {
        if had_focus.take()
            && dom::focused_element().is_none()
            && let Some(element) = overlay.take_opener().or_else(|| stage.canvas.cast())
        {
            dom::focus(&element);
        }
    });
}
