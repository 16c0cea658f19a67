//! The buttons that download a figure with the simulator, or the files of an integration.

use gloo::utils::window;
use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::Player;
use crate::player::embedding::EmbedOptions;
use crate::player::embedding::download::{Download, Figure};
use crate::scene::svg::StillFrame;
use crate::ui::browser::download;
use crate::ui::components::widgets::FormButton;
use crate::ui::hooks::{use_language, use_session_handle};

use super::files::report_download;
use super::svg_file::{SvgFile, use_svg_file};

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = faultlineBuild)]
    pub fn build_id() -> String;

    /// Takes a `Download` as JSON, and resolves to the zip's object URL. Offers to retry until it succeeds.
    #[wasm_bindgen(js_name = faultlineMakeZip)]
    fn make_zip(json: &str) -> Promise;
}

pub fn figure<'a>(player: &'a Player, embed: &'a EmbedOptions, build: &'a str) -> Figure<'a> {
    Figure { embed, scenario: &player.timeline().document().name, has_code: player.has_code(), build }
}

#[derive(Properties, PartialEq)]
pub struct FigureStepsProps {
    pub embed: EmbedOptions,
}

/// The two steps before the code is pasted.
#[component]
pub fn FigureSteps(FigureStepsProps { embed }: &FigureStepsProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let options = embed.clone();
    let poster = use_svg_file(embed.address(""), StillFrame::First, move |_| options.poster_animation());
    if cfg!(development) {
        let port = window().location().port().unwrap_or_default();
        let option = if matches!(&*port, "" | "8080") { String::new() } else { format!(" PORT={port}") };
        let advice = "A development build is too large to publish. Stop it, run this command, and reload this page:";
        return html! { <li><p>{ lang.text(advice) }{ " " }<code>{ "make serve-release" }{ option }</code></p></li> };
    }
    let content = match &poster {
        SvgFile::Ready(svg) => Some(figure(&session.player(), embed, &build_id()).download(svg)),
        SvgFile::Recording => None,
        SvgFile::Failed(message) => return html! { <li><p role="alert">{ lang.text(message) }</p></li> },
    };
    let name = figure(&session.player(), embed, &build_id()).name();
    let place = match embed.form.integration() {
        Some(_) => "Unzip it into the top folder of your site’s source, and merge the folders.",
        None => "Unzip it into the folder of your page, and merge the folders.",
    };

    html! {
        <>
            <li>
                <ZipButton {content} />
                <p>{ tr!("You can also send it: its page {name}.html opens with a double click.") }</p>
            </li>
            <li><p>{ lang.text(place) }</p></li>
        </>
    }
}

#[derive(Properties, PartialEq)]
pub struct ZipButtonProps {
    /// `None` while it is being prepared.
    pub content: Option<Download>,
}

#[component]
pub fn ZipButton(ZipButtonProps { content }: &ZipButtonProps) -> Html {
    let session = use_session_handle();
    // A click waits for the content: the one that leaves the caption's field comes while the poster is drawn again.
    let is_wanted = use_state_eq(|| false);
    let (content, set_wanted) = (content.clone().filter(|_| *is_wanted), is_wanted.setter());
    use_effect_with(content.is_some(), move |_| {
        let Some(content) = content else { return };
        spawn_local(async move {
            let zip = JsFuture::from(make_zip(&serde_json::to_string(&content).unwrap_or_default())).await;
            let name = format!("{}.zip", content.name);
            let saved = zip.and_then(|url| download::url(&name, &url.as_string().unwrap_or_default()));
            report_download(&session, saved.is_ok());
            set_wanted.set(false);
        });
    });
    let text = if *is_wanted { "Preparing the zip…" } else { "Download the zip" };
    html! { <FormButton id="download-zip" {text} onclick={is_wanted.setter().to_callback().reform(|_| true)} /> }
}
