//! Saving files. Nothing leaves the browser.

use yew::prelude::*;

use crate::editor::mermaid::to_mermaid;
use crate::player::{Action, ExportFormat, Severity};
use crate::ui::browser::{dom, download};
use crate::ui::canvas::export;
use crate::ui::components::widgets::{Button, Select, options};
use crate::ui::hooks::{use_language, use_session_handle};
use crate::ui::services::address;
use crate::ui::session::Session;
use crate::views::ViewKind;

/// Saves the run as an image or data.
#[component]
pub fn Exports() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let has_state = session.player().has_tools() || !session.player().has_play_frame();
    let subject = use_state(|| {
        let player = session.player();
        let shown =
            (player.pinned().is_some() || has_state && !player.state_view().is_empty()).then_some(ViewKind::Both);
        ExportFormat::IMAGES.iter().position(|(view, ..)| *view == shown).unwrap_or(0)
    });
    // `None` is the stage.
    let (view, ..) = ExportFormat::IMAGES[*subject];

    let save = |format| {
        let session = session.clone();
        Callback::from(move |_| {
            // The latest notice is in front, and that should be the warning about a partial export.
            report_download(&session, true);
            // Exporting a view lays it out at another size, so the canvases need a repaint.
            let file = session.update(|player| player.save(format, &address::for_sharing()));
            if download::text(&file.name, file.media, &file.text).is_err() {
                report_download(&session, false);
            }
        })
    };
    let save_flowchart = {
        let session = session.clone();
        move |_| {
            let document = session.player().timeline().grown_document();
            let saved = download::text(&format!("{}.mmd", document.name), "text/plain", &to_mermaid(&document));
            report_download(&session, saved.is_ok());
        }
    };
    let save_png = {
        let session = session.clone();
        move |_| {
            let name = format!("{}.png", session.player().file_name(view));
            let image = session.update(|player| export::png(player, view, lang));
            report_download(&session, image.is_some_and(|image| download::url(&name, &image).is_ok()));
        }
    };

    html! {
        <>
            <h3>{ lang.text("Export an image") }</h3>
            <div class="row">
                <Select<usize>
                    id="save-view"
                    label="View to export"
                    options={options(ExportFormat::IMAGES.iter().map(|(_, name, _)| *name).enumerate())}
                    value={*subject}
                    onchange={subject.setter().to_callback()}
                />
                <Button text="PNG" onclick={save_png} />
                <Button text="SVG" onclick={save(ExportFormat::Picture(view))} />
            </div>
            <div class="row">
                <label>
                    { lang.text("Caption") }
                    <input
                        id="save-caption"
                        size="36"
                        value={session.player().caption().to_owned()}
                        oninput={session.callback_with(|event: InputEvent| Action::Caption(dom::input_value(&event)))}
                    />
                </label>
            </div>
            <h3>{ lang.text("Export data") }</h3>
            <div class="row">
                for (format, text) in ExportFormat::DATA { <Button {text} onclick={save(format)} /> }
                <Button text="Architecture, Mermaid" onclick={save_flowchart} />
            </div>
        </>
    }
}

pub fn report_download(session: &Session, saved: bool) {
    if saved {
        session.notify(Severity::Good, "Download started.");
    } else {
        session.notify(Severity::Warn, "The browser blocked the download.");
    }
}
