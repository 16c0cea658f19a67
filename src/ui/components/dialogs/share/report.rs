//! The report of a comparison: a preview, and a download in each format.

use std::cell::Cell;
use std::rc::Rc;

use gloo::timers::future::TimeoutFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::{Report, ReportBuilder, ReportFormat};
use crate::scenario::Problem;
use crate::scene::DisplayList;
use crate::ui::browser::download;
use crate::ui::canvas::export::paint_png;
use crate::ui::components::widgets::{Button, Dialog};
use crate::ui::hooks::{use_language, use_session_handle};
use crate::ui::i18n::Language;
use crate::ui::services::address;

use super::files::report_download;
use super::svg_file::SLICE_MS;

/// The steps that each run takes between two readings of the clock.
const STEPS_PER_CHECK: u64 = 2_000;

enum Progress {
    /// A description of the current stage of the analysis.
    Simulating(String),
    Ready(Rc<Report>),
    Failed(Problem),
}

#[component]
pub fn ReportDialog() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let preview = use_node_ref();
    let progress = use_state(|| Progress::Simulating(tr!("Simulating the whole incident…")));
    use_effect_with((), {
        let session = session.clone();
        let set_progress = progress.setter();
        move |()| {
            let is_open = Rc::new(Cell::new(true));
            if let Some(builder) = session.player().start_report() {
                let is_open = is_open.clone();
                spawn_local(async move {
                    if let Err(problem) = build(builder, &is_open, &set_progress).await {
                        set_progress.set(Progress::Failed(problem));
                    }
                });
            }
            move || is_open.set(false)
        }
    });

    let button = |report: &Rc<Report>, format: ReportFormat| {
        let report = report.clone();
        let session = session.clone();
        let extension = format.extension();
        let text =
            if format == ReportFormat::Markdown { "Markdown".to_owned() } else { extension.to_ascii_uppercase() };
        let name = format!("{}-report.{extension}", session.player().timeline().document().name);
        let onclick = move |_| report_download(&session, save(&report, format, &name, lang));
        html! { <Button id={format!("report-{extension}")} {text} {onclick} /> }
    };
    let content = match &*progress {
        Progress::Simulating(status) => html! { <label>{ status }<progress /></label> },
        // The report escapes every text that it contains.
        Progress::Ready(report) => Html::from_html_unchecked(report.html_article(session.player().view().theme).into()),
        Progress::Failed(problem) => html! { <p role="alert">{ problem.to_string() }</p> },
    };

    html! {
        <Dialog title="Report" initial_focus={&preview}>
            <p class="report-formats">
                if let Progress::Ready(report) = &*progress {
                    { lang.text("Save as") }
                    for format in ReportFormat::ALL { { button(report, format) } }
                }
            </p>
            if !address::is_public() { <p class="local-notice private">{ lang.text("Only this computer can open links to this page.") }</p> }
            <section ref={preview} class="report-preview" tabindex="0" aria-label={lang.attr("Preview")}>{ content }</section>
        </Dialog>
    }
}

/// Simulates in slices, so that the page stays responsive, until the report is ready or the dialog closes.
async fn build(
    builder: Result<ReportBuilder, Problem>,
    is_open: &Cell<bool>,
    set_progress: &UseStateSetter<Progress>,
) -> Result<(), Problem> {
    let mut builder = builder?;
    let mut slice_end = 0.0;
    // One step of a user's program can fill a slice.
    let steps = if builder.analysis().sides()[1].document().code.is_some() { 1 } else { STEPS_PER_CHECK };
    while !builder.advance(steps)? {
        if js_sys::Date::now() > slice_end {
            set_progress.set(Progress::Simulating(builder.analysis().status()));
            TimeoutFuture::new(0).await;
            if !is_open.get() {
                return Ok(());
            }
            slice_end = js_sys::Date::now() + SLICE_MS;
        }
    }
    set_progress.set(Progress::Ready(Rc::new(builder.finish(&address::for_sharing())?)));
    Ok(())
}

/// Returns whether the download started.
fn save(report: &Report, format: ReportFormat, name: &str, lang: Language) -> bool {
    match format {
        ReportFormat::Html => download::text(name, "text/html", &report.html(lang.tag())).is_ok(),
        ReportFormat::Markdown => download::text(name, "text/markdown", &report.markdown()).is_ok(),
        ReportFormat::Svg => download::text(name, "image/svg+xml", &report.svg()).is_ok(),
        ReportFormat::Png => {
            let mut list = DisplayList::default();
            let view = report.draw_for_pixels(&mut list);
            paint_png(&list, &view, lang).is_some_and(|image| download::url(name, &image).is_ok())
        }
    }
}
