//! The layer above the page.

use yew::prelude::*;

use crate::ui::hooks::{Overlay, use_overlay};

use super::dialogs::{
    BreakpointsDialog, Destination, HelpDialog, LanguageDialog, ReportDialog, SearchDialog, ShareDialog,
};
use super::menu::Menu;
use super::notices::{Hint, Notices};

/// The notices, and the open dialog or menu.
#[component]
pub fn Overlays() -> Html {
    let overlay = use_overlay().current().map(|overlay| match overlay {
        Overlay::Share => html! { <ShareDialog destination={Destination::Link} /> },
        Overlay::Embed => html! { <ShareDialog destination={Destination::OwnSite} /> },
        Overlay::Report => html! { <ReportDialog /> },
        Overlay::Search => html! { <SearchDialog /> },
        Overlay::Languages => html! { <LanguageDialog /> },
        other => embed_overlay(other),
    });

    html! {
        <>
            <Notices><Hint /></Notices>
            { overlay }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub struct EmbedOverlaysProps {
    /// A [`Hint`], if the embed has tools.
    #[prop_or_default]
    pub children: Html,
}

/// Like [`Overlays`], for an embed, which has no header to open the other dialogs from.
#[component]
pub fn EmbedOverlays(EmbedOverlaysProps { children }: &EmbedOverlaysProps) -> Html {
    let overlay = use_overlay().current().map(embed_overlay);

    html! {
        <>
            <Notices>{ children.clone() }</Notices>
            { overlay }
        </>
    }
}

fn embed_overlay(overlay: Overlay) -> Html {
    match overlay {
        Overlay::Help => html! { <HelpDialog /> },
        Overlay::Breakpoints => html! { <BreakpointsDialog /> },
        Overlay::Menu(kind, anchor) => html! { <Menu {kind} {anchor} /> },
        Overlay::Share | Overlay::Embed | Overlay::Report | Overlay::Search | Overlay::Languages => Html::default(),
    }
}
