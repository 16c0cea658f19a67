//! The code that embeds the run in the user's own page.

use gloo::storage::LocalStorage;
use yew::prelude::*;

use crate::player::embedding::download::Download;
use crate::player::embedding::{EmbedOptions, EndBehavior, Height, SnippetFormat, choice_label};
use crate::scene::svg::StillFrame;
use crate::sim::Choice;
use crate::ui::browser::storage::OptionalStorage;
use crate::ui::browser::{dom, url};
use crate::ui::canvas::export::file_stem;
use crate::ui::components::widgets::{Button, Select, options};
use crate::ui::hooks::{UpdateField, use_copy, use_language, use_session_handle};
use crate::ui::i18n::Language;
use crate::ui::services::address;

use super::clip::{CaptionField, ClipFields, ClipProps};
use super::copy_field::CopyField;
use super::preview::Preview;
use super::svg_file::use_svg_file;
use super::zip::{FigureSteps, ZipButton, build_id, figure};

/// What happens at the end of the clip. `None` plays on.
const ENDINGS: [(Option<EndBehavior>, &str); 3] =
    [(Some(EndBehavior::Loop), "loop"), (Some(EndBehavior::Stop), "play once"), (None, "keep playing")];

const FORMAT_KEY: &str = "faultline.embed-format";

/// Configures an embed, previews it and shows the code to paste.
#[component]
pub fn SiteForm(ClipProps { clip }: &ClipProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let copy = use_copy();
    let start =
        use_memo(clip.from, |from| session.with_player_mut(|player| EmbedOptions::for_clip(player, *from, clip.view)));
    let settings = use_state(|| {
        let mut settings = (*start).clone();
        let stored = LocalStorage::read(FORMAT_KEY).and_then(|index: usize| SnippetFormat::ALL.get(index));
        settings.form = stored.copied().unwrap_or(SnippetFormat::Element);
        // On a phone, a step has its panels below its canvas, and Play its answer.
        if session.player().is_guided() && clip.view.is_some() || session.player().has_play_frame() {
            settings.height = Height::High;
        }
        settings
    });
    // A run in which the user has done nothing has no moment to repeat.
    let ending = use_state_eq(|| {
        let player = session.player();
        (player.is_modified() || player.result_interval().is_some()).then_some(EndBehavior::Loop)
    });

    let has_question = session.player().share_question().is_some();
    let has_result = session.player().result_interval().is_some();
    let is_in_play = session.player().has_play_frame();
    // Whether readers answer the step's question or act as in Play, instead of watching a clip.
    let takes_part = use_state_eq(|| {
        (is_in_play && !session.player().has_tools() || has_question && !has_result) && !session.player().is_following()
    });

    let mut embed = settings.with_links_of(&start);
    embed.end = ending.map(|_| clip.to);
    embed.end_behavior = ending.unwrap_or(EndBehavior::Stop);
    embed.caption.clone_from(&clip.caption);
    if *takes_part && is_in_play {
        embed = embed.playing(&session.player());
    } else if *takes_part {
        embed = embed.asking(&session.player()).unwrap_or(embed);
    }
    embed.language = Some(lang.tag()).filter(|tag| *tag != "en");
    let is_hosted = use_state_eq(address::is_public);
    let watching = if has_result { "see the result" } else { "watch this run" };
    let taking_part = if is_in_play { "kill and add nodes" } else { "guess first" };
    let poster_name = embed.needs_poster().then(|| format!("{}-poster.svg", file_stem(&session.player(), clip.from)));
    let poster_url = use_state_eq(String::new);
    // The snippet names only a file that the user has.
    let downloaded = use_state_eq(|| None);
    let own_poster = |name| {
        if poster_url.is_empty() {
            Some(name).filter(|name| downloaded.as_ref() == Some(name))
        } else {
            Some((*poster_url).clone())
        }
    };
    embed.set_poster(poster_name.clone().and_then(own_poster));
    let site = address::for_sharing();
    let code = if *is_hosted { embed.code(&site) } else { figure(&session.player(), &embed, &build_id()).snippet() };
    let set_format = settings.update(|embed, index: usize| {
        LocalStorage::write(FORMAT_KEY, &index);
        embed.form = SnippetFormat::ALL[index];
    });
    let copy_code = copy.reform({
        let code = code.clone();
        move |_| code.clone()
    });
    let paste = match embed.form {
        SnippetFormat::Hugo | SnippetFormat::Jekyll => "Paste this into your post.",
        SnippetFormat::Mdx => "Import Faultline from Faultline.jsx, and paste this into your post.",
        _ => "Paste this into your page. For Hugo, Jekyll or MDX, choose that format first.",
    };
    // Markdown has its own destination.
    let formats = SnippetFormat::ALL.iter().filter(|format| **format != SnippetFormat::Markdown);

    html! {
        <div class="embedding">
            <div class="ways">
                <label>
                    <span>{ lang.text("Format") }</span>
                    <Select<usize>
                        options={options(formats.map(|format| (format.index(), choice_label(*format))))}
                        value={embed.form.index()}
                        onchange={set_format}
                    />
                </label>
                <label>
                    <span>{ lang.text("The simulator comes from") }</span>
                    <Select<usize>
                        id="embed-source"
                        options={options(["files on your site", &site].into_iter().enumerate())}
                        value={usize::from(*is_hosted)}
                        onchange={is_hosted.setter().to_callback().reform(|index: usize| index == 1)}
                    />
                </label>
                if has_question || is_in_play {
                    <label>
                        <span>{ lang.text("Readers") }</span>
                        <Select<usize>
                            id="embed-question"
                            options={options([watching, taking_part].into_iter().enumerate())}
                            value={usize::from(*takes_part)}
                            onchange={takes_part.setter().to_callback().reform(|index: usize| index == 1)}
                        />
                    </label>
                }
                if !*takes_part {
                    <ClipFields {clip} />
                    <label>
                        <span>{ lang.text("Playback") }</span>
                        <Select<usize>
                            options={options(ENDINGS.iter().map(|(_, label)| *label).enumerate())}
                            value={ENDINGS.iter().position(|(behavior, _)| *behavior == *ending).unwrap_or(0)}
                            onchange={ending.setter().to_callback().reform(|index: usize| ENDINGS[index].0)}
                        />
                    </label>
                    { choice(lang, "View", embed.content, settings.update(|embed, content| embed.content = content)) }
                } else if is_in_play {
                    <CaptionField {clip} />
                }
                <details>
                    <summary>{ lang.text("More") }</summary>
                    { choice(lang, "Play", embed.runs, settings.update(|embed, autoplay| embed.runs = autoplay)) }
                    { choice(lang, "Theme", embed.light, settings.update(|embed, theme| embed.light = theme)) }
                    if !*takes_part {
                        { choice(lang, "Controls", embed.controls, settings.update(|embed, set| embed.controls = set)) }
                    }
                    if !*takes_part || is_in_play {
                        { choice(lang, "Height (pixels)", embed.height, settings.update(|embed, px| embed.height = px)) }
                    }
                </details>
            </div>
            <Preview src={embed.address(&url::base())} height={embed.height_in_pixels()} />
            <ul class={classes!("instructions", (!*is_hosted).then_some("numbered"))}>
                if !*is_hosted {
                    <FigureSteps embed={embed.clone()} />
                } else if let Some(kit) = embed.form.integration() {
                    <li>
                        <ZipButton content={Download { name: format!("faultline-{kit}"), kits: vec![(kit, String::new())], ..Download::default() }} />
                        <p>{ lang.text("Once per site: unzip this format’s files into the top folder of its source.") }</p>
                    </li>
                }
                <li class="code">
                    <p>{ lang.text(paste) }</p>
                    <Button id="copy-embedding" class="copy" text="Copy" onclick={copy_code} />
                    <textarea id="embedding" readonly=true aria-label={lang.attr("Embed code")} value={code} />
                </li>
                if *is_hosted {
                    if let Some(name) = poster_name {
                        <PosterDownload embed={embed.clone()} {name} url={poster_url} on_saved={downloaded.setter().to_callback().reform(Some)} />
                    }
                    <li>
                        <p>{ lang.text("For an editor that embeds a URL:") }</p>
                        <CopyField name="embed" label="Embed URL" button="Copy URL" text={embed.address(&site)} />
                    </li>
                }
            </ul>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct PosterDownloadProps {
    embed: EmbedOptions,
    name: String,
    /// Where the user has uploaded it, or empty for next to the page.
    url: UseStateHandle<String>,
    on_saved: Callback<String>,
}

#[component]
fn PosterDownload(PosterDownloadProps { embed, name, url, on_saved }: &PosterDownloadProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let options = embed.clone();
    let file = use_svg_file(embed.address(""), StillFrame::First, move |_| options.poster_animation());

    html! {
        <li>
            <p>{ lang.text("Optional: a poster plays while the simulator loads. Download it, and the code names it.") }</p>
            { file.download_button(&session, name, on_saved.clone()) }
            <input
                class="poster-url"
                aria-label={lang.attr("Poster URL")}
                placeholder={lang.attr("Its URL, if not next to the page")}
                value={(**url).clone()}
                oninput={url.setter().to_callback().reform(|event: InputEvent| dom::input_value(&event).trim().to_owned())}
            />
        </li>
    }
}

/// Renders a labeled list of all variants of `C`.
fn choice<C: Choice>(lang: Language, label: &str, value: C, onchange: Callback<C>) -> Html {
    html! {
        <label>
            <span>{ lang.text(label) }</span>
            <Select<usize>
                options={options(C::WORDS.iter().copied().enumerate())}
                value={value.index()}
                onchange={onchange.reform(|index: usize| C::ALL[index])}
            />
        </label>
    }
}
