//! A link to the current moment, and its QR code.

use yew::platform::spawn_local;
use yew::prelude::*;

use crate::link::{self, LengthClass, MAX_QR_BYTES, QrImage, ViewState};
use crate::player::{Player, ShareOption, share_options};
use crate::timeline::Moment;
use crate::ui::browser::{clipboard, url};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_language, use_session_handle};
use crate::ui::services::address::{is_public, public_copy};

use super::copy_field::CopyField;

#[derive(Properties, PartialEq)]
pub struct LinkFormProps {
    pub copy_button: NodeRef,
}

#[component]
pub fn LinkForm(LinkFormProps { copy_button }: &LinkFormProps) -> Html {
    let lang = use_language();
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
            } else if is_public() {
                <p class="qr">
                    { lang.text(&tr!("The link is too long for a QR code. The limit is {MAX_QR_BYTES} characters.")) }
                </p>
            }
            <CopyField name="moment" label="Link" button="Copy link" text={link.url.clone()} button_ref={copy_button} />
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
            if clipboard::can_share() {
                <div class="row"><Button id="send" text="Send …" onclick={send} /></div>
            }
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
        let (url, budget) = address(player, &variant.moment, &display);
        // No phone could open a link to this computer.
        Self { qr_code: if is_public() { link::qr_code(&url) } else { None }, budget, url }
    }
}

/// Returns the URL of a moment, and how long it is.
pub fn address(player: &Player, moment: &Moment, display: &ViewState) -> (String, LengthClass) {
    // A public copy may be unable to reach this page's `?src=`, so the link carries its scenario.
    if let Some(page) = public_copy() {
        let link = link::write(moment, display);
        return (link::address(&page, &link.fragment), link.budget);
    }
    let (link, needs_source) = player.link(moment, display);
    let source = url::query_pairs().into_iter().find(|pair| needs_source && pair.starts_with("src="));
    let page = source.map_or_else(url::base, |source| format!("{}?{source}", url::base()));
    (link::address(&page, &link.fragment), link.budget)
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
