//! Writes a run as one HTML file that needs no server and no network. The command line does not contain the app's
//! wasm, so the file has an excerpt of the run's records and a small viewer of its own.

mod excerpt;
mod windows;

use serde_json::json;

use crate::cli::output::{CliError, Output};
use crate::model::Family;
use crate::scene::svg::Escaped;
use crate::scene::{ColorRole, Theme};

use super::failure::Failure;
use super::report::TestResult;
use super::text::REAL_TIME_NOTE;
use excerpt::Excerpt;

/// The viewer's modules, each after those that it imports. They are joined into one.
const MODULES: [&str; 6] = [
    include_str!("viewer/dom.js"),
    include_str!("viewer/run.js"),
    include_str!("viewer/cluster.js"),
    include_str!("viewer/diagram.js"),
    include_str!("viewer/logs.js"),
    include_str!("viewer/main.js"),
];

const COLORS: [(&str, ColorRole); 12] = [
    ("paper", ColorRole::Paper),
    ("panel", ColorRole::Panel),
    ("text", ColorRole::Text),
    ("muted", ColorRole::Muted),
    ("faint", ColorRole::Faint),
    ("line", ColorRole::Line),
    ("good", ColorRole::Good),
    ("bad", ColorRole::WarnText),
    ("bad-fill", ColorRole::WarnFill),
    ("node", ColorRole::Family(Family::Work)),
    ("node-fill", ColorRole::FamilyFill(Family::Work)),
    ("client", ColorRole::Family(Family::People)),
];

pub fn write(result: &TestResult, mut out: Output) -> Result<(), CliError> {
    let failure = result.failure.as_ref();
    let evidence = failure.map_or(&[][..], |failure| &failure.evidence);
    let last_record = result.shown_run().map(|run| run.last_record).unwrap_or_default();
    let mut excerpt =
        Excerpt::new(evidence.iter().map(|line| line.record).collect(), failure.map(Failure::violation), last_record);
    result.replay(&mut excerpt)?;

    let mut run = excerpt.into_json();
    run["evidence"] =
        evidence.iter().map(|line| json!({ "id": line.record.0, "at": line.at.0, "text": line.text })).collect();
    let headline = result.headline();
    let (verdict, reason) = headline.split_once('\n').unwrap_or((&headline, ""));
    let details = [
        failure.map(Failure::describe_faults),
        result.describe_statistics(),
        result.recording.as_ref().map(|_| REAL_TIME_NOTE.to_owned()),
    ];
    let script: Vec<&str> =
        MODULES.iter().flat_map(|module| module.lines()).filter(|line| !line.starts_with("import ")).collect();
    let colors = |theme: Theme| COLORS.map(|(name, role)| format!("--{name}:{};", theme.rgba(role).css())).concat();
    let html = format!(
        include_str!("viewer/page.html"),
        title = Escaped(&result.start.document.title),
        outcome = result.verdict(),
        verdict = Escaped(verdict),
        reason = Escaped(format!("{reason} {}", result.caveats().join(" ")).trim()),
        details = Escaped(&details.into_iter().flatten().collect::<Vec<_>>().join("\n\n")),
        light = colors(Theme::Light),
        dark = colors(Theme::Dark),
        style = include_str!("viewer/style.css"),
        // `<` occurs only in strings, where it could otherwise end the script element.
        run = run.to_string().replace('<', "\\u003c"),
        script = script.join("\n"),
    );
    out.bytes(html.as_bytes())?;
    out.finish()
}
