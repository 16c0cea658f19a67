//! Downloadable files: images, the scenario, and the log in the formats of other tools.

use crate::model::Record;
use crate::scenario::schema;
use crate::scene::{DisplayList, View, svg};
use crate::sim::{Micros, Time, format_time};
use crate::timeline::Timeline;
use crate::trace::export::{ExportInput, LEAD_IN, MAX_RECORDS, chrome, csv, jsonl, mermaid, otlp, shiviz};
use crate::views::ViewKind;

/// The size of an exported image of a linked view, in pixels.
pub const VIEW_IMAGE_SIZE: (f32, f32) = (1200.0, 720.0);

/// A kind of downloadable file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExportFormat {
    /// An SVG image of a linked view, or of the main canvas for `None`.
    Picture(Option<ViewKind>),
    /// The scenario document as JSON.
    Scenario,
    /// A Markdown report of the properties and their violations.
    Report,
    /// A Mermaid sequence diagram.
    Mermaid,
    /// The metrics as CSV, one row per window.
    Measures,
    /// The log as JSON lines.
    Records,
    /// A Chrome trace, for Perfetto.
    Chrome,
    /// An OpenTelemetry trace.
    Otlp,
    /// A ShiViz log.
    ShiViz,
}

impl ExportFormat {
    /// The views that can be saved as images, with their labels and file name suffixes.
    pub const IMAGES: [(Option<ViewKind>, &'static str, &'static str); 6] = [
        (None, "Canvas", ""),
        (Some(ViewKind::SpaceTime), "Space–time", "-space-time"),
        (Some(ViewKind::Trace), "Trace", "-trace"),
        (Some(ViewKind::Charts), "Charts", "-charts"),
        (Some(ViewKind::State), "State", "-state"),
        (Some(ViewKind::Both), "Canvas and state", "-both"),
    ];
    /// The first four of [`ExportFormat::IMAGES`].
    pub const PICTURES: [(Option<ViewKind>, &'static str, &'static str); 4] =
        [ExportFormat::IMAGES[0], ExportFormat::IMAGES[1], ExportFormat::IMAGES[2], ExportFormat::IMAGES[3]];
    /// The other kinds of file, with their labels.
    pub const DATA: [(ExportFormat, &'static str); 8] = [
        (ExportFormat::Scenario, "Scenario, JSON"),
        (ExportFormat::Report, "Report, Markdown"),
        (ExportFormat::Mermaid, "Sequence diagram, Mermaid"),
        (ExportFormat::Measures, "Metrics, CSV"),
        (ExportFormat::Records, "Events, JSON Lines"),
        (ExportFormat::Chrome, "Trace for Perfetto"),
        (ExportFormat::Otlp, "Trace for OpenTelemetry"),
        (ExportFormat::ShiViz, "Log for ShiViz"),
    ];
}

/// A file for download.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExportedFile {
    /// The file name, such as `chat-12.5s.svg`.
    pub name: String,
    /// The media type.
    pub media: &'static str,
    /// The contents.
    pub text: String,
}

/// Creates a file. For an image, `list` and `view` hold the drawing.
pub fn create(
    format: ExportFormat,
    timeline: &Timeline,
    report: &dyn Fn() -> String,
    list: &DisplayList,
    view: &View,
) -> ExportedFile {
    let (media, suffix, text) = match format {
        ExportFormat::Picture(kind) => ("image/svg+xml", ".svg", render_svg(timeline, kind, list, view)),
        ExportFormat::Scenario => ("application/json", ".json", schema::json(&*timeline.grown_document())),
        ExportFormat::Report => ("text/markdown", "-report.md", report()),
        ExportFormat::Mermaid => ("text/plain", ".mmd", export_log(timeline, mermaid)),
        ExportFormat::Measures => ("text/csv", ".csv", export_log(timeline, csv)),
        ExportFormat::Records => ("application/jsonl", ".jsonl", export_log(timeline, jsonl)),
        ExportFormat::Chrome => ("application/json", "-trace.json", export_log(timeline, chrome)),
        ExportFormat::Otlp => ("application/json", "-otlp.json", export_log(timeline, otlp)),
        ExportFormat::ShiViz => ("text/plain", "-shiviz.log", export_log(timeline, shiviz)),
    };
    let stem = match format {
        ExportFormat::Picture(kind) => file_stem(timeline, kind),
        ExportFormat::Scenario => timeline.document().name.clone(),
        _ => file_stem(timeline, None),
    };
    ExportedFile { name: format!("{stem}{suffix}"), media, text }
}

/// Returns a file name without its extension, such as `chat-12.5s-space-time`.
pub fn file_stem(timeline: &Timeline, view: Option<ViewKind>) -> String {
    let suffix = ExportFormat::IMAGES.iter().find(|(kind, ..)| *kind == view).map_or("", |(.., suffix)| suffix);
    format!("{}-{}s{suffix}", timeline.document().name, format_time(timeline.now()))
}

/// Draws a run's canvas alone, at a size in pixels.
pub(crate) fn canvas_svg(timeline: &Timeline, (width, height): (f32, f32)) -> String {
    let mut viewport = crate::player::parts::Viewport::new(timeline.document());
    let mut list = DisplayList::default();
    viewport.show_run(timeline);
    viewport.resize(width, height, &timeline.run().world);
    viewport.draw(timeline, timeline.document().speed, true, &mut list);
    render_svg(timeline, None, &list, viewport.view())
}

fn render_svg(timeline: &Timeline, kind: Option<ViewKind>, list: &DisplayList, view: &View) -> String {
    let document = timeline.document();
    let title = tr!("{} at {} s", document.title, format_time(timeline.now()));
    let description = match kind {
        None | Some(ViewKind::Log | ViewKind::State | ViewKind::Both | ViewKind::Pinned) => &*document.summary,
        Some(ViewKind::SpaceTime) => {
            "Space–time diagram: one line per node, with arrows for messages. Time runs from left to right."
        }
        Some(ViewKind::Trace) => "Trace of one request: one span per message, nested under the span that caused it.",
        Some(ViewKind::Charts) => "Charts of metrics, as time series and histograms.",
    };
    svg::paint(list, view, &title, description)
}

/// Returns the time at which exported data starts, if the run has too many records to export them all.
fn partial_start(timeline: &Timeline) -> Option<Time> {
    if timeline.run().world.last_record().0 <= MAX_RECORDS as u64 {
        return None;
    }
    let first = timeline.log().iter().next().map_or(timeline.now(), |record| record.at);
    // The log of a busy run is shorter than the lead-in, which must not use it up.
    let half = Micros(timeline.now().since(first).0 / 2);
    Some(first + LEAD_IN.min(half))
}

/// Says what a file in this format omits of the run, if anything.
pub fn omission(format: ExportFormat, timeline: &Timeline) -> Option<String> {
    if matches!(format, ExportFormat::Picture(_) | ExportFormat::Scenario | ExportFormat::Report) {
        return None;
    }
    let start = format_time(partial_start(timeline)?);
    Some(tr!(
        "This run has more than {MAX_RECORDS} records, so the file omits the first {start} s. Use faultline export for another interval."
    ))
}

/// Exports the run up to the cursor, or only the records that are still in the log if it has too many.
fn export_log(timeline: &Timeline, export: fn(&ExportInput) -> String) -> String {
    let start = partial_start(timeline);
    let records: Vec<Record> =
        if start.is_some() { timeline.log().iter().cloned().collect() } else { timeline.all_records() };
    let from = start.unwrap_or(Time::ZERO);
    let run = timeline.run();
    export(&ExportInput::new(&records, &run.world, &run.metrics, &timeline.document().title, from))
}
