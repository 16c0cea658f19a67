//! The layer above the page.

use yew::prelude::*;

use crate::ui::hooks::{Overlay, use_overlay};

use super::dialogs::{BreakpointsDialog, HelpDialog, LanguageDialog, ReportDialog, SearchDialog, ShareDialog};
use super::menu::Menu;
use super::notices::Notices;

#[derive(Properties, PartialEq)]
pub struct OverlaysProps {
    /// Whether to show the hint of the active tool or of the scenario.
    #[prop_or_default]
    pub has_hint: bool,
}

/// The notices, and the open dialog or menu.
#[component]
pub fn Overlays(&OverlaysProps { has_hint }: &OverlaysProps) -> Html {
    let overlay = use_overlay().current().map(|overlay| match overlay {
        Overlay::Share => html! { <ShareDialog /> },
        Overlay::Report => html! { <ReportDialog /> },
        Overlay::Search => html! { <SearchDialog /> },
        Overlay::Languages => html! { <LanguageDialog /> },
        Overlay::Help => html! { <HelpDialog /> },
        Overlay::Breakpoints => html! { <BreakpointsDialog /> },
        Overlay::Menu(kind, anchor) => html! { <Menu {kind} {anchor} /> },
    });

    html! {
        <>
            <Notices {has_hint} />
            { overlay }
        </>
    }
}
