//! Provides the UI state that several components share.

use yew::html::ChildrenProps;
use yew::prelude::*;

use super::layout::{Layout, LayoutContext};
use super::overlay::{OverlayHandle, use_overlay_state};
use super::stage::{StageHandle, use_stage_state};

#[component]
pub fn WorkspaceProvider(ChildrenProps { children }: &ChildrenProps) -> Html {
    let layout = use_reducer_eq(Layout::default);
    let overlay = use_overlay_state();
    let stage = use_stage_state();

    html! {
        <ContextProvider<LayoutContext> context={layout}>
            <ContextProvider<OverlayHandle> context={overlay}>
                <ContextProvider<StageHandle> context={stage}>{ children.clone() }</ContextProvider<StageHandle>>
            </ContextProvider<OverlayHandle>>
        </ContextProvider<LayoutContext>>
    }
}
