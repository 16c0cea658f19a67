//! The destinations that take an animation instead of a live embed.

use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::embedding::{EmbedOptions, EndBehavior, markdown_image};
use crate::player::{ExportFormat, Player, Severity};
use crate::scene::svg::{SVG_FRAME_RATE, StillFrame};
use crate::ui::canvas::export::{self, ANIMATION_SIZE, AnimationFormat};
use crate::ui::components::widgets::{FormButton, Select, options};
use crate::ui::hooks::{UpdateField, use_language, use_session_handle};
use crate::ui::i18n::Language;
use crate::ui::services::address;
use crate::ui::session::Session;

use super::clip::{Clip, ClipFields, ClipProps};
use super::copy_field::CopyField;
use super::link::address;
use super::svg_file::{SvgFile, use_svg_file};

#[component]
pub fn ForReadme(ClipProps { clip }: &ClipProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let (file, preview) = use_preview(clip, true);
    let downloaded = use_state_eq(|| None);
    let player = session.player();
    let name = format!("{}.svg", export::file_stem(&player, clip.from));
    let alt = if clip.caption.is_empty() { player.run_title() } else { clip.caption.clone() };
    let on_saved = downloaded.setter().to_callback().reform(Some);
    let markdown = markdown_image(&alt, &name, &link_to(&player, clip));

    html! {
        <div class="embedding">
            { preview }
            <ol class="instructions">
                <li>
                    <p>{ lang.text("Put this image next to your Markdown file. It follows light and dark mode.") }</p>
                    { file.download_button(&session, &name, on_saved) }
                </li>
                <li>
                    if downloaded.as_ref() == Some(&name) {
                        <p>{ lang.text("Paste this line. A click on the image opens the live simulation.") }</p>
                        <CopyField name="markdown" label="Markdown" button="Copy" text={markdown} />
                    } else {
                        <p>{ lang.text("After the download, the line to paste appears here.") }</p>
                    }
                </li>
            </ol>
        </div>
    }
}

#[component]
pub fn ForPlatform(ClipProps { clip }: &ClipProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let (_, preview) = use_preview(clip, true);
    let has_mp4 = use_mp4_support() == Some(true);

    html! {
        <div class="embedding">
            { preview }
            <ol class="instructions">
                <li>
                    <p>{ lang.text("These platforms allow no iframe. Upload a GIF as an image. Substack also takes an MP4.") }</p>
                    { export_button(&session, lang, clip, AnimationFormat::Gif) }
                    if has_mp4 { { export_button(&session, lang, clip, AnimationFormat::Mp4) } }
                </li>
                <li>
                    <p>{ lang.text("Link the caption to the live simulation.") }</p>
                    <CopyField name="clip" label="Link" button="Copy link" text={link_to(&session.player(), clip)} />
                </li>
            </ol>
        </div>
    }
}

#[component]
pub fn ForSlides(ClipProps { clip }: &ClipProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let (_, preview) = use_preview(clip, false);
    let has_mp4 = use_mp4_support();
    let slide = use_memo((**clip).clone(), |clip| {
        let mut embed = session.with_player_mut(|player| EmbedOptions::for_clip(player, clip.from, clip.view));
        embed.end = Some(clip.to);
        embed.end_behavior = EndBehavior::Loop;
        embed.caption.clone_from(&clip.caption);
        embed.reveal_slide(&address::for_sharing())
    });

    let clip = &Clip { is_for_phones: false, ..(**clip).clone() };

    html! {
        <div class="embedding">
            { preview }
            <ul class="instructions">
                <li>
                    <p>{ lang.text("PowerPoint, Keynote or Google Slides: insert a video or a GIF.") }</p>
                    if has_mp4 == Some(true) { { export_button(&session, lang, clip, AnimationFormat::Mp4) } }
                    { export_button(&session, lang, clip, AnimationFormat::WebM) }
                    { export_button(&session, lang, clip, AnimationFormat::Gif) }
                    if has_mp4 == Some(false) { <small>{ lang.text("This browser cannot encode MP4.") }</small> }
                </li>
                <li>
                    <p>{ lang.text("reveal.js: paste this slide, which runs the live simulation.") }</p>
                    <CopyField name="slide" label="Slide" button="Copy" text={(*slide).clone()} />
                </li>
            </ul>
        </div>
    }
}

/// Returns the clip as an SVG, and its fields and preview. Only an article offers the layout for phones.
#[hook]
fn use_preview(clip: &UseStateHandle<Clip>, is_for_article: bool) -> (SvgFile, Html) {
    let lang = use_language();
    let session = use_session_handle();
    let shown = Clip { is_for_phones: clip.is_for_phones && is_for_article, ..(**clip).clone() };
    let spec = shown.spec(SVG_FRAME_RATE, shown.size(&session.player()));
    let file = use_svg_file(shown, StillFrame::Last, move |player| player.animation(spec));
    let picture = use_memo(file.clone(), |file| match file {
        SvgFile::Ready(svg) => {
            html! { <img src={SvgFile::data_url(svg)} alt={lang.attr("Preview of the animation")} /> }
        }
        SvgFile::Recording => html! { <p role="status">{ lang.text("Drawing the animation …") }</p> },
        SvgFile::Failed(message) => html! { <p role="alert">{ lang.text(message) }</p> },
    });
    let views = ExportFormat::IMAGES;

    let preview = html! {
        <>
            <div class="ways">
                <ClipFields {clip} />
                <label>
                    <span>{ lang.text("View") }</span>
                    <Select<usize>
                        id="film-view"
                        options={options(views.iter().map(|(_, name, _)| *name).enumerate())}
                        value={views.iter().position(|(view, ..)| *view == clip.view).unwrap_or(0)}
                        onchange={clip.update(move |clip, index: usize| clip.view = views[index].0)}
                    />
                </label>
                if is_for_article && session.player().pinned().is_none() {
                    <label>
                        <span>{ lang.text("Layout") }</span>
                        <Select<usize>
                            id="film-layout"
                            options={options(["wide", "for phones"].into_iter().enumerate())}
                            value={usize::from(clip.is_for_phones)}
                            onchange={clip.update(|clip, index: usize| clip.is_for_phones = index == 1)}
                        />
                    </label>
                }
            </div>
            <div class="seen animation">{ (*picture).clone() }</div>
        </>
    };
    (file, preview)
}

/// Returns `None` until the browser has answered.
#[hook]
fn use_mp4_support() -> Option<bool> {
    let is_supported = use_state_eq(|| None);
    let setter = is_supported.setter();
    use_effect_with((), move |()| spawn_local(async move { setter.set(Some(export::can_encode_mp4().await)) }));
    *is_supported
}

fn export_button(session: &Session, lang: Language, clip: &Clip, format: AnimationFormat) -> Html {
    let (session, clip) = (session.clone(), clip.clone());
    let onclick = move |_| {
        let is_image = clip.is_for_phones || format == AnimationFormat::Gif;
        let size = if is_image { clip.size(&session.player()) } else { ANIMATION_SIZE };
        let started = export::start_animation(&session.player(), clip.spec(format.rate(), size), format, lang);
        if let Err(message) = started {
            session.notify(Severity::Warn, message);
        }
    };
    html! { <FormButton text={tr!("Download {}", format.name())} {onclick} /> }
}

/// Returns the URL that plays the clip in the app.
fn link_to(player: &Player, clip: &Clip) -> String {
    let (moment, display) = player.share_from(clip.from);
    address(player, &moment, &display).0
}
