//! The share dialog: a link to the current moment, its QR code, and exports.

use web_sys::HtmlInputElement;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::link::{self, LengthClass, MAX_QR_BYTES, QrImage, ViewState};
use crate::player::{Player, ShareOption, share_options};
use crate::ui::browser::{clipboard, url};
use crate::ui::components::widgets::{Button, Dialog, SeekProgress};
use crate::ui::hooks::{Overlay, use_language, use_overlay, use_session, use_session_handle};

use super::files::{Exports, OpenFile};

/// Waits for a seek in progress, because the link describes the moment at its end.
#[component]
pub fn ShareDialog() -> Html {
    let lang = use_language();
    let seeking = use_session().player().seek_progress().is_some();
    let (progress, copy_button) = (use_node_ref(), use_node_ref());

    html! {
        <Dialog title="Share" initial_focus={if seeking { &progress } else { &copy_button }}>
            if seeking {
                <div ref={&progress} class="waits" tabindex="-1">
                    <SeekProgress />
                    <p>{ lang.text("The link will be ready when the replay finishes.") }</p>
                </div>
            } else {
                <ShareForm copy_button={&copy_button} />
            }
        </Dialog>
    }
}

#[derive(Properties, PartialEq)]
struct ShareFormProps {
    copy_button: NodeRef,
}

#[component]
fn ShareForm(ShareFormProps { copy_button }: &ShareFormProps) -> Html {
    let lang = use_language();
    let overlay = use_overlay();
    let session = use_session_handle();
    let variants = use_memo((), |()| share_options(&session.player()));
    let selected = use_state(|| 0);
    let with_extras = use_state(|| true);
    let variant = &variants[*selected];
    let link = use_memo((*selected, *with_extras), |_| ShareLink::new(&session.player(), variant, *with_extras));

    let size_advice = match link.budget {
        LengthClass::Short => "short enough for any messaging app",
        LengthClass::Amber => "too long for some messaging apps",
        LengthClass::Long => "too long for most messaging apps, so share a file instead",
    };
    let send = {
        let (title, link) = (variant.moment.document.title.clone(), link.clone());
        move |_| {
            let (title, url) = (title.clone(), link.url.clone());
            spawn_local(async move { clipboard::share(&title, &url).await });
        }
    };
    let include_extras = *with_extras;

    html! {
        <div class="sharing">
            <fieldset>
                <legend>{ lang.text("What should the link show?") }</legend>
                for (index, variant) in variants.iter().enumerate() {
                    <label>
                        <input
                            type="radio"
                            name="sight"
                            checked={index == *selected}
                            onchange={selected.setter().to_callback().reform(move |_| index)}
                        />
                        <span><b>{ lang.text(variant.name) }</b><small>{ lang.text(&variant.told) }</small></span>
                    </label>
                }
            </fieldset>
            if let Some(QrImage { side, path }) = &link.qr_code {
                <svg
                    class="qr"
                    viewBox={format!("0 0 {side} {side}")}
                    role="img"
                    aria-label={lang.attr("QR code for the link")}
                >
                    <path d={path.clone()} />
                </svg>
            } else {
                <p class="qr">
                    { lang.text(&tr!("The link is too long for a QR code. The limit is {MAX_QR_BYTES} characters.")) }
                </p>
            }
            <CopyField url={link.url.clone()} button_ref={copy_button} />
            <p class="budget" role="status">
                { lang.text(&tr!("{} characters: {size_advice}.", link.url.chars().count())) }
                // The label describes the first variant, so that the layout does not shift with the selection.
                if let Some(extras) = describe_extras(&variants[0].shown) {
                    <label>
                        <input
                            id="along"
                            type="checkbox"
                            checked={include_extras}
                            disabled={describe_extras(&variant.shown).is_none()}
                            onchange={move |_| with_extras.set(!include_extras)}
                        />
                        { lang.text(&extras) }
                    </label>
                }
            </p>
            <div class="row">
                if clipboard::can_share() { <Button id="send" text="Send …" onclick={send} /> }
                <Button
                    class="into-article"
                    text="Embed in a page …"
                    onclick={overlay.open_callback(Overlay::Embed)}
                />
            </div>
            <section class="files">
                <Exports />
                <OpenFile />
            </section>
        </div>
    }
}

struct ShareLink {
    url: String,
    budget: LengthClass,
    qr_code: Option<QrImage>,
}

impl ShareLink {
    /// `with_extras` includes bookmarks and other branches.
    fn new(player: &Player, variant: &ShareOption, with_extras: bool) -> Self {
        let display = if with_extras { variant.shown.clone() } else { variant.shown.clone().without_history() };
        let (link, needs_source) = player.link(&variant.moment, &display);
        let source = url::query_pairs().into_iter().find(|pair| needs_source && pair.starts_with("src="));
        let page = source.map_or_else(url::base, |source| format!("{}?{source}", url::base()));
        let url = link::address(&page, &link.fragment);
        Self { qr_code: link::qr_code(&url), budget: link.budget, url }
    }
}

fn describe_extras(display: &ViewState) -> Option<String> {
    let count = |count: usize, singular: &str, plural: &str| {
        (count > 0).then(|| tr!("{count} {}", if count == 1 { singular } else { plural }))
    };
    let branches = count(display.courses.len(), "other branch", "other branches");
    let bookmarks = count(display.bookmarks.len(), "bookmark", "bookmarks");
    let parts: Vec<_> = branches.into_iter().chain(bookmarks).collect();
    (!parts.is_empty()).then(|| tr!("Include {}", parts.join(" and ")))
}

#[derive(Properties, PartialEq)]
struct CopyFieldProps {
    url: AttrValue,
    button_ref: NodeRef,
}

#[component]
fn CopyField(CopyFieldProps { url, button_ref }: &CopyFieldProps) -> Html {
    let lang = use_language();
    let input = use_node_ref();
    // The URL of the last attempt to copy, and whether it succeeded.
    let attempt = use_state(|| None::<(AttrValue, bool)>);

    let text = match &*attempt {
        Some((copied, true)) if copied == url => "Copied",
        Some((copied, false)) if copied == url => "Press Ctrl-C",
        _ => "Copy link",
    };
    let onclick = {
        let (input, url) = (input.clone(), url.clone());
        move |_| {
            // If the clipboard is unavailable, the user can copy the selection.
            if let Some(input) = input.cast::<HtmlInputElement>() {
                input.select();
            }
            let (attempt, url) = (attempt.clone(), url.clone());
            spawn_local(async move {
                let copied = clipboard::copy(&url).await;
                attempt.set(Some((url, copied)));
            });
        }
    };

    html! {
        <div class="row copied">
            <input ref={input} id="link-moment" readonly=true aria-label={lang.attr("Link")} value={url} />
            <Button id="copy-moment" node_ref={button_ref} {text} {onclick} />
        </div>
    }
}
