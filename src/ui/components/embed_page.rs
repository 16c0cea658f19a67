//! The compact layout for embedding in another page.

use web_sys::Element;
use yew::prelude::*;

use crate::link;
use crate::player::{PanelPlace, StateMode};
use crate::ui::browser::url;
use crate::ui::hooks::{use_document_theme, use_focus_recovery, use_language, use_session, use_session_handle};
use crate::ui::session::Event;
use crate::ui::settings::Controls;

use super::comparison::{Comparison, PinnedRun};
use super::dock::Dock;
use super::guide::{Evidence, GuidedStep};
use super::overlays::Overlays;
use super::play::{Answer, Health};
use super::stage::Stage;
use super::state_view::StateView;
use super::timeline::Timeline;
use super::verdict::Verdict;

#[derive(Properties, PartialEq)]
pub struct EmbedPageProps {
    pub controls: Controls,
    /// Defaults to the scenario's summary, or to the title of a lesson step.
    pub caption: Option<String>,
}

#[component]
pub fn EmbedPage(EmbedPageProps { controls, caption }: &EmbedPageProps) -> Html {
    let lang = use_language();
    let session = use_session();
    use_focus_recovery();
    use_document_theme();
    let player = session.player();
    let (timeline, comparing) = (player.timeline(), player.pinned().is_some());
    let layout =
        if comparing { Some("comparing") } else { (player.state_mode() == StateMode::Only).then_some("state-only") };

    let place = player.panel_place().map(PanelPlace::class);

    html! {
        <figure class="embed-figure">
            <div class={classes!("panels", layout, place)}>
                if comparing { <PinnedRun /> }
                <Stage embed=true is_plain=true />
                if comparing {
                    <Comparison embed=true />
                } else if player.state_mode() != StateMode::Default {
                    <StateView />
                }
            </div>
            <Dock />
            if *controls != Controls::Hidden { <Timeline has_speed=true /> }
            <figcaption>
                <span>{ lang.text(&caption.clone().unwrap_or_else(|| player.embed_caption())) }</span>
                if timeline.run().violation_count() > 0 && player.screen().is_none_or(|screen| screen.verdict) { <Verdict /> }
                <OpenInApp />
            </figcaption>
            <Overlays />
        </figure>
    }
}

#[derive(Properties, PartialEq)]
pub struct InteractiveEmbedProps {
    pub is_step: bool,
    pub caption: Option<String>,
}

/// One step of a guided lesson, or else Play, in the slots that they have in the app.
#[component]
pub fn InteractiveEmbed(InteractiveEmbedProps { is_step, caption }: &InteractiveEmbedProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let document = session.player().timeline().document().clone();
    let on_start_over = Callback::from(move |()| session.emit(Event::StartOver));
    use_focus_recovery();
    use_document_theme();

    html! {
        <figure class={if *is_step { "page guided embedded-step" } else { "page embedded-play" }}>
            <h1 class="unseen">{ lang.text(&document.title) }</h1>
            if *is_step { <aside class="lesson" aria-label={lang.attr("Lesson")}><GuidedStep is_alone=true /></aside> }
            <Stage embed=true />
            if *is_step {
                <Evidence />
                <Timeline />
                <OpenInApp />
            } else {
                <Health />
                <Answer />
                <Timeline {on_start_over}><OpenInApp /></Timeline>
                if let Some(caption) = caption { <figcaption>{ caption }</figcaption> }
            }
            <Overlays has_hint={*is_step} />
        </figure>
    }
}

/// A link to the current moment in the full app.
///
/// Encoding a link on every update would be wasteful, so it is encoded when the reader interacts with it. The attribute
/// is set directly, because the browser may follow the link before the next render.
#[component]
fn OpenInApp() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let anchor = use_node_ref();
    if !url::has_site() {
        return Html::default();
    }
    let update = Callback::from({
        let anchor = anchor.clone();
        move |()| {
            if let Some(anchor) = anchor.cast::<Element>() {
                let _ = anchor.set_attribute("href", &link::address(&url::base(), &session.fragment()));
            }
        }
    });

    html! {
        <a
            ref={anchor}
            class="open"
            href={link::address(&url::base(), &url::fragment())}
            target="_blank"
            rel="noopener"
            onfocusin={update.reform(drop)}
            onpointerdown={update.reform(drop)}
            onclick={update.reform(drop)}
            oncontextmenu={update.reform(drop)}
        >
            { lang.text("Open ↗") }
        </a>
    }
}
