//! The frame of a modal dialog.

use yew::prelude::*;

use crate::ui::browser::dom;
use crate::ui::hooks::{use_autofocus, use_language, use_overlay};

use super::button::Button;

/// The elements that Tab visits. In a radio group, that is the checked button.
const TABBABLE: &str =
    "a[href], button, input:not([type=radio]), input:checked, select, textarea, summary, [tabindex='0']";

#[derive(Properties, PartialEq)]
pub struct DialogProps {
    pub title: AttrValue,
    /// The element to focus when the dialog opens.
    pub initial_focus: NodeRef,
    pub children: Html,
}

/// A modal dialog that traps the focus and closes on Escape.
#[component]
pub fn Dialog(DialogProps { title, initial_focus, children }: &DialogProps) -> Html {
    let lang = use_language();
    let overlay = use_overlay();
    let dialog = use_node_ref();
    use_autofocus(initial_focus);

    let onkeydown = {
        let (overlay, dialog) = (overlay.clone(), dialog.clone());
        move |event: KeyboardEvent| match event.key().as_str() {
            "Escape" => {
                event.stop_propagation();
                overlay.close();
            }
            "Tab" => wrap_focus(&dialog, &event),
            _ => {}
        }
    };

    html! {
        <>
            <div class="veil dim" onclick={overlay.close_callback()} />
            <div ref={dialog} class="dialog" role="dialog" aria-modal="true" aria-label={lang.attr(title)} {onkeydown}>
                <header>
                    <h2>{ lang.text(title) }</h2>
                    <Button text="×" class="icon" label="Close" onclick={overlay.close_callback()} />
                </header>
                { children.clone() }
            </div>
        </>
    }
}

/// Moves the focus to the other end of the dialog when Tab would take it outside.
fn wrap_focus(dialog: &NodeRef, event: &KeyboardEvent) {
    let mut visible = dom::descendants(dialog, TABBABLE);
    visible.retain(|element| element.offset_width() > 0);
    let (Some(first), Some(last)) = (visible.first(), visible.last()) else { return };
    let (exit, entry) = if event.shift_key() { (first, last) } else { (last, first) };
    // The initial focus may be on an element outside the tab order, with nothing tabbable after it.
    let target: web_sys::Element = event.target_unchecked_into();
    if **exit == target || dom::matches(&target, "[tabindex='-1']") {
        event.prevent_default();
        dom::focus(entry);
    }
}
