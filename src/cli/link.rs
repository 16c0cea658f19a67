//! `faultline link`: encodes a scenario and a point in time as a link, or decodes a link.

use serde_json::{Map, Value as Json, json};

use crate::link::{self, DecodedLink, SelectedItem, ViewState};
use crate::sim::{Micros, Value};
use crate::timeline::{Cursor, DocumentSource, Moment};

use super::output::{CliError, Output, address, to_json};
use super::play::{MessageCounts, play, warn_of_skipped};
use super::{Exit, ScenarioArgs, convert, input};

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    scenario: ScenarioArgs,
    /// The time to link to, such as 12s [default: the link's time, or 0]
    #[arg(long, value_name = "TIME", value_parser = input::parse_duration)]
    at: Option<Micros>,
    /// The lesson step at which the link opens, from 1
    #[arg(long, value_name = "N")]
    step: Option<u32>,
    /// The simulator's URL, which makes the link a full URL
    #[arg(long, value_name = "URL")]
    page: Option<String>,
    /// Print the link's contents as JSON. This is the default if the input is a link and no option changes it
    #[arg(long)]
    json: bool,
    /// Print the link's scenario as TOML
    #[arg(long, conflicts_with = "json")]
    document: bool,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let input = args.scenario.load()?;
    let cursor = input.at(args.at);
    let (mut moment, decoded) = (Moment { cursor, ..input.moment }, input.link);
    if args.document {
        out.text(&convert::to_toml(&moment.document)?)?;
        return Ok(Exit::Success);
    }
    let changed = args.at.is_some() || args.step.is_some() || args.page.is_some() || args.scenario.has_overrides();
    if let Some(decoded) = decoded.as_ref().filter(|_| !changed) {
        out.json(&as_json(decoded))?;
        return Ok(Exit::Success);
    }
    // Actions after the cursor are not part of the link.
    moment.acts.retain(|action| action.at <= moment.cursor.at);
    let run = play(&moment, moment.cursor, &mut MessageCounts::default())?;
    warn_of_skipped(&run);
    // Other branches and the playback start applied only to the original link.
    let mut view =
        decoded.map_or_else(ViewState::default, |decoded| ViewState { from: None, ..decoded.shown.without_history() });
    view.digest = Some(run.digest());
    if let Some(step) = args.step {
        let count = moment.document.lesson.as_ref().map_or(0, |lesson| lesson.steps.len());
        if !(1..=count).contains(&(step as usize)) {
            return Err(CliError::new(format!("--step: there is no step {step}; the lesson has {count}")));
        }
        // The step sets up a run of its own.
        (view.step, view.digest) = (Some(step), None);
    }
    if args.at.is_some() {
        // A link to a specific time opens paused. Only a link to the start plays automatically.
        view.playing = moment.cursor == Cursor::default();
    }
    let link = link::write(&moment, &view);
    if link.length > link::MAX_LINK_BYTES {
        let (length, max) = (link.length, link::MAX_LINK_BYTES);
        return Err(CliError::new(format!(
            "the link would be {length} characters long; {max} is the limit. Share the scenario as a file instead"
        )));
    }
    if args.json {
        // Decode the link again, so that the output is what its recipient gets.
        out.json(&as_json(&link::read(&link.fragment).map_err(|error| CliError::new(error.told))?))?;
    } else {
        out.line(address(args.page.as_deref(), &link.fragment))?;
    }
    Ok(Exit::Success)
}

fn as_json(decoded: &DecodedLink) -> Json {
    let (moment, view) = (&decoded.moment, &decoded.shown);
    let by_name = |settings: &[(String, Value)]| -> Map<String, Json> {
        settings.iter().map(|(parameter, value)| (parameter.clone(), to_json(value))).collect()
    };
    let document_json = match moment.source() {
        DocumentSource::Builtin { .. } => Json::Null,
        DocumentSource::Whole(document) => to_json(&*document),
    };
    json!({
        "name": moment.document.name,
        "revision": moment.document.revision,
        "document": document_json,
        "seed": moment.seed.to_string(),
        "settings": by_name(&moment.settings),
        "acts": to_json(&moment.acts),
        "cursor": to_json(&moment.cursor),
        "digest": view.digest.map(|digest| format!("{digest:016x}")),
        "speed": view.speed,
        "selection": match &view.selection {
            None => json!(null),
            Some(SelectedItem::Node(name)) => json!(name),
            Some(SelectedItem::Between(from, to)) => json!([from, to]),
            Some(SelectedItem::Message(record)) => json!(record),
        },
        "views": view.views,
        "step": view.step,
        "playing": view.playing,
        "layout": to_json(&view.layout),
        "moved": to_json(&view.moved),
        "from": to_json(&view.from),
        "camera": to_json(&view.camera),
        "bookmarks": to_json(&view.bookmarks),
        "courses": to_json(&view.courses),
        "range": view.range,
        "charts": view.charts,
        "pinned": view.pinned.as_ref().map(|pinned| json!({
            "document": (pinned.document != moment.document).then(|| to_json(&*pinned.document)),
            "seed": pinned.seed.to_string(),
            "settings": by_name(&pinned.settings),
            "acts": to_json(&pinned.actions),
        })),
        "notes": decoded.notes,
    })
}
