//! `faultline run`: runs a scenario and prints its message counts, metrics and verdicts.

use std::collections::BTreeMap;

use indicatif::ProgressBar;
use serde_json::{Map, Value as Json, json};

use crate::model::names::{Spelling, Vocabulary, spell_value};
use crate::model::{Judged, Record, Unit, Verdict, Violation, What};
use crate::scenario::Run;
use crate::sim::{Micros, Time, Why};
use crate::timeline::Moment;
use crate::trace::{Point, Stat};

use super::figures::Figures;
use super::input::{self, Given};
use super::out::{Failure, Out, number, progress_bar, quantity, table, written};
use super::play::{Accounts, Watcher, play};
use super::{Exit, Which};

/// The steps between two updates of the progress bar. A run with fewer shows none.
const STEPS_PER_UPDATE: u64 = 1 << 16;

#[derive(clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    which: Which,
    /// End time, such as 30s [default: the link's time, or the scenario's duration]
    #[arg(long, visible_alias = "to", value_name = "TIME", value_parser = input::span)]
    until: Option<Micros>,
    /// Also print exact statistics from this time on, such as 5s: moments, percentiles and requests in the system
    #[arg(long, value_name = "TIME", value_parser = input::span)]
    from: Option<Micros>,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

/// Collects the message counts and, if requested, exact statistics.
struct Watch {
    accounts: Accounts,
    figures: Option<Figures>,
    /// Counts simulated seconds.
    progress: ProgressBar,
}

impl Watcher for Watch {
    fn begin(&mut self, run: &Run) -> Result<(), Failure> {
        self.figures.iter_mut().for_each(|figures| figures.know(&run.world));
        self.accounts.begin(run)
    }
    fn step(&mut self, fresh: &[Record], run: &Run) -> Result<(), Failure> {
        if let Some(figures) = &mut self.figures {
            // Learn the groups of newly added nodes.
            if fresh.iter().any(|record| matches!(record.what, What::Placed)) {
                figures.know(&run.world);
            }
            fresh.iter().for_each(|record| figures.see(record));
            figures.pass(run.world.now());
        }
        if run.steps().is_multiple_of(STEPS_PER_UPDATE) {
            self.progress.set_position(run.world.now().0 / 1_000_000);
        }
        self.accounts.step(fresh, run)
    }
}

pub fn main(arguments: &Arguments, out: &mut Out) -> Result<Exit, Failure> {
    let given = arguments.which.find()?;
    let figures = arguments.from.map(|from| Figures::new(Time(from.0)));
    let until = given.until(arguments.until);
    let mut watch = Watch { accounts: Accounts::default(), figures, progress: progress_bar(until.at.0 / 1_000_000) };
    let run = play(&given.moment, until, &mut watch)?;
    let Watch { accounts, figures, progress } = &watch;
    progress.finish_and_clear();
    if arguments.json {
        let mut json = as_json(&given, &run, accounts);
        if let (Some(figures), Some(fields)) = (figures, json.as_object_mut()) {
            fields.extend(figures.as_json(run.world.now()));
        }
        out.json(&json)?;
    } else {
        print_report(&given, &run, accounts, out)?;
        figures.iter().try_for_each(|figures| out.text(&figures.told(run.world.now())))?;
    }
    Ok(verdict(&run, accounts))
}

/// Returns the exit status of a run, which is a failure if its message counts do not add up.
pub fn verdict(run: &Run, accounts: &Accounts) -> Exit {
    if accounts.balance(&run.world) { exit(run) } else { Exit::Broken }
}

/// Returns the exit status of a run. A skipped invalid action is inconclusive: the run is not the requested one.
pub fn exit(run: &Run) -> Exit {
    match run.judged() {
        _ if run.world.halted().is_some() => Exit::Broken,
        Judged::Holds if run.skipped().iter().any(|skipped| skipped.invalid) => Exit::Unknown,
        judged => judged.into(),
    }
}

/// Prints a report's header: the scenario, its seed and its settings.
pub fn head(moment: &Moment, out: &mut Out) -> Result<(), Failure> {
    let document = &moment.document;
    let mut line = format!("{}, revision {}, seed {}", document.name, document.revision, moment.seed);
    for (name, value) in &moment.settings {
        let standard = document.parameter(name, value).ok().and_then(|(parameter, value)| {
            let (field, _) = super::list::setting_of(document, parameter)?;
            Some((document.parameter_name(parameter), spell_value(field, &value, Spelling::Standard)))
        });
        let (name, value) = standard.unwrap_or_else(|| (name.clone(), value.clone()));
        line.push_str(&format!(", {name}={value}"));
    }
    match moment.acts.len() {
        0 => {}
        1 => line.push_str(", 1 action"),
        many => line.push_str(&format!(", {many} actions")),
    }
    out.line(line)
}

fn print_report(given: &Given, run: &Run, accounts: &Accounts, out: &mut Out) -> Result<(), Failure> {
    let world = &run.world;
    head(&given.moment, out)?;
    out.line("")?;
    if run.document().is_recording() {
        out.line(format_args!("  {}", run.document().summary))?;
    }
    out.line(format_args!(
        "  {} in {} events, {} records",
        Micros(world.now().0),
        world.events(),
        world.last_record().0
    ))?;
    out.line(format_args!("  digest {:016x}", run.digest()))?;
    if let Some(halt) = world.halted() {
        out.line(format_args!("  halted: {halt}"))?;
    }
    print_messages(run, accounts, out)?;
    print_metrics(run, out)?;
    if !run.skipped().is_empty() {
        out.line("\nskipped actions")?;
        run.skipped().iter().try_for_each(|skipped| out.line(format_args!("  {skipped}")))?;
    }
    print_checks(run, out)
}

fn print_messages(run: &Run, accounts: &Accounts, out: &mut Out) -> Result<(), Failure> {
    let (world, in_transit) = (&run.world, accounts.lost_in_all());
    out.line("\nmessages")?;
    out.line(format_args!(
        "  {} sent{} = {} arrived + {in_transit} lost in transit + {} in flight{}",
        accounts.sent,
        if accounts.doubled > 0 { format!(" + {} duplicated", accounts.doubled) } else { String::new() },
        accounts.arrived,
        world.in_flight(),
        if accounts.balance(world) { "" } else { ": THE COUNTS DO NOT ADD UP, which is a bug in the engine" }
    ))?;
    for (why, count) in &accounts.lost {
        out.line(format_args!("  {count} lost in transit: {}", Vocabulary::Metric.standard(why.word())))?;
    }
    for (why, count) in &accounts.unserved {
        out.line(format_args!("  {count} lost after arrival: {}", Vocabulary::Metric.standard(why.word())))?;
    }
    if accounts.never_left > 0 {
        out.line(format_args!("  {} not sent: no link", accounts.never_left))?;
    }
    let total = in_transit + accounts.unserved.values().sum::<u64>() + accounts.never_left;
    if total > in_transit {
        out.line(format_args!("  {total} messages lost in total"))?;
    }
    Ok(())
}

fn print_metrics(run: &Run, out: &mut Out) -> Result<(), Failure> {
    let elapsed = Micros(run.world.now().0);
    let head = ["metric", "count", "per second", "mean", "p50", "p90", "p99", "max"];
    let mut rows = vec![head.map(str::to_owned).to_vec()];
    for (name, point) in measures(run) {
        let rate = point.stat(Stat::Rate, elapsed).map_or(String::new(), number);
        let mut row = vec![Vocabulary::Metric.standard(name).into(), point.count.to_string(), rate];
        let unit = run.document().metric_unit(name);
        if unit != Some(Unit::Count) {
            let figure = |stat| point.stat(stat, elapsed).map_or(String::new(), |value| quantity(value, unit));
            row.extend([Stat::Mean, Stat::P50, Stat::P90, Stat::P99, Stat::Max].map(figure));
        }
        rows.push(row);
    }
    if rows.len() == 1 { Ok(()) } else { out.text(&format!("\n{}", table(&rows))) }
}

fn print_checks(run: &Run, out: &mut Out) -> Result<(), Failure> {
    out.line("\nproperties")?;
    if run.document().checks.is_empty() {
        let what = if run.document().is_recording() {
            "a ShiViz log has no operations"
        } else {
            "this scenario has no properties"
        };
        return out.line(format_args!("  not checked: {what}"));
    }
    for (rule, verdict) in run.verdicts() {
        let name = rule.name();
        match (broken(run, name), verdict.reason()) {
            ((count, Some(first)), _) => {
                let more = if count > 1 { format!("; {} more times since", count - 1) } else { String::new() };
                out.line(format_args!("  {name} IS VIOLATED at {}: {}{more}", first.at, first.told))?;
            }
            (_, Some(reason)) => out.line(format_args!("  {name} IS {}: {reason}", verdict.word().to_uppercase()))?,
            (_, None) => out.line(format_args!("  {name} holds: {}", rule.promise()))?,
        }
    }
    Ok(())
}

/// Returns each metric's statistics over the whole run.
fn measures(run: &Run) -> impl Iterator<Item = (&'static str, Point)> {
    run.metrics.names().filter_map(|name| Some((name, run.metrics.whole(name)?)))
}

/// Returns whether a metric is a counter, which has a sum but no distribution.
fn counts(point: &Point) -> bool {
    point.sum > 0 && point.max == 0
}

/// Returns the number of retained violations of a check, and the first one.
fn broken<'a>(run: &'a Run, check: &str) -> (usize, Option<&'a Violation>) {
    let mut found = run.violations().iter().filter(|broken| *broken.check == *check);
    let first = found.next();
    (usize::from(first.is_some()) + found.count(), first)
}

pub fn as_json(given: &Given, run: &Run, accounts: &Accounts) -> Json {
    let (moment, world) = (&given.moment, &run.world);
    let until = Micros(world.now().0);
    let settings: Map<String, Json> =
        moment.settings.iter().map(|(dial, value)| (dial.clone(), written(value))).collect();
    let by_reason = |counts: &BTreeMap<Why, u64>| -> Map<String, Json> {
        counts.iter().map(|(why, count)| (why.word().to_owned(), json!(count))).collect()
    };
    let measures = measures(run).map(|(name, point)| {
        let figure = |stat| point.stat(stat, until).filter(|_| !counts(&point));
        json!({
            "name": name,
            "unit": run.document().metric_unit(name).map(Unit::name),
            "count": point.count,
            "rate": point.stat(Stat::Rate, until),
            "mean": figure(Stat::Mean),
            "p50": figure(Stat::P50),
            "p90": figure(Stat::P90),
            "p99": figure(Stat::P99),
            "max": figure(Stat::Max),
        })
    });
    let checks = run.verdicts().map(|(rule, verdict)| {
        let name = rule.name();
        let (count, first) = broken(run, name);
        let first = first.map(|first| {
            json!({
                "at": written(&first.at),
                "node": world.name(first.node),
                "told": first.told,
                "record": first.record.0,
                "evidence": first.evidence.iter().map(|record| record.0).collect::<Vec<_>>(),
            })
        });
        let doubt = run.doubt(name).map(|doubt| json!({ "since": written(&doubt.since), "why": doubt.why }));
        json!({
            "name": name,
            "promise": rule.promise(),
            "verdict": verdict.word(),
            "reason": verdict.reason(),
            "holds": verdict.reason().is_none().then_some(verdict == Verdict::Holds),
            "doubt": doubt,
            "violations": count,
            "first": first,
        })
    });
    let skipped = run.skipped().iter().map(|skipped| {
        json!({ "at": written(&skipped.at), "act": skipped.act.words(), "reason": skipped.reason, "invalid": skipped.invalid })
    });
    json!({
        "name": moment.document.name,
        "revision": moment.document.revision,
        "title": moment.document.title,
        "seed": moment.seed.to_string(),
        "settings": settings,
        "acts": moment.acts.len(),
        "until": written(&until),
        "digest": format!("{:016x}", run.digest()),
        "halted": world.halted().map(|halt| halt.to_string()),
        "events": world.events(),
        "steps": run.steps(),
        "records": world.last_record().0,
        "messages": {
            "sent": accounts.sent,
            "doubled": accounts.doubled,
            "arrived": accounts.arrived,
            "lost": accounts.lost_in_all(),
            "lost_by": by_reason(&accounts.lost),
            "in_flight": world.in_flight(),
            "balance": accounts.balance(world),
            "lost_after_arrival": accounts.unserved.values().sum::<u64>(),
            "lost_after_arrival_by": by_reason(&accounts.unserved),
            "died_after_arrival": ([Why::Died, Why::Swallowed].iter().filter_map(|why| accounts.unserved.get(why)).sum::<u64>()),
            "never_left": accounts.never_left,
        },
        "measures": measures.collect::<Vec<_>>(),
        "checks": checks.collect::<Vec<_>>(),
        "skipped": skipped.collect::<Vec<_>>(),
        "warnings": given.warnings.iter().map(ToString::to_string).collect::<Vec<_>>(),
    })
}
