//! Aggregates the seeds of each case into named measurements, and formats them as tables.

use serde_json::{Map, Value, json};

use crate::cli::output::{CliError, Output, format_table};

use super::meter::{CrashResult, FaultFreeResult, MEASURE_DURATION, Sample, message_delays};
use super::suite::{Case, Suite, parse_document};

/// The names of the measurements, as used in expectations.
pub const KEYS: &[&str] = &[
    "write.messages",
    "write.bytes",
    "write.round-trips",
    "write.disk-writes",
    "write.p50",
    "write.p99",
    "write.unanswered",
    "read.messages",
    "read.bytes",
    "read.round-trips",
    "read.disk-writes",
    "read.p50",
    "read.p99",
    "read.unanswered",
    "idle.messages",
    "idle.bytes",
    "idle.disk-writes",
    "recover.p50",
    "recover.max",
    "available",
    "in-time",
    "write.forced",
];

/// The aggregated results of a case.
pub struct Row {
    /// The measurements. Times are in milliseconds, and infinite if the event never happened. Fractions are 0 to 1.
    pub measurements: Vec<(&'static str, f64)>,
    /// The number of seeds that violated each of the case's checks.
    pub violated: Vec<usize>,
    /// The number of seeds for which each check was inconclusive.
    pub inconclusive: Vec<usize>,
    pub seeds: usize,
}

impl Row {
    /// Returns a measurement by name.
    pub fn get(&self, key: &str) -> Option<f64> {
        self.measurements.iter().find(|(name, _)| *name == key).map(|(_, value)| *value)
    }
}

/// Aggregates the samples of a case.
pub fn aggregate(case: &Case, samples: &[Sample]) -> Row {
    let mut measurements = Vec::new();
    let idle: Vec<&FaultFreeResult> = samples.iter().map(|sample| &sample.idle).collect();
    let (writes, constant_delay): (Vec<_>, Vec<_>) =
        samples.iter().map(|sample| (&sample.writes, &sample.constant_delay_writes)).unzip();
    add_operation_costs(&KEYS[..7], &writes, &idle, &constant_delay, &mut measurements);
    let reads: Vec<_> = samples.iter().filter_map(|sample| sample.reads.as_ref()).collect();
    let constant_delay: Vec<_> = samples.iter().filter_map(|sample| sample.constant_delay_reads.as_ref()).collect();
    if !reads.is_empty() {
        add_operation_costs(&KEYS[7..14], &reads, &idle, &constant_delay, &mut measurements);
    }
    let seconds = MEASURE_DURATION.seconds() * samples.len() as f64;
    let sum = |metric: &dyn Fn(&FaultFreeResult) -> u64| {
        idle.iter().map(|result| metric(result)).sum::<u64>() as f64 / seconds
    };
    measurements.extend([
        (KEYS[14], sum(&|result| result.counts.messages)),
        (KEYS[15], sum(&|result| result.counts.bytes)),
        (KEYS[16], sum(&|result| result.counts.writes)),
    ]);
    let crashes: Vec<&CrashResult> = samples.iter().filter_map(|sample| sample.crashes.as_ref()).collect();
    if !crashes.is_empty() {
        // A recovery that never happened sorts last.
        let recoveries = crashes.iter().flat_map(|result| &result.recovery_times);
        let times: Vec<u64> = recoveries.map(|time| time.unwrap_or(u64::MAX)).collect();
        let sum =
            |metric: &dyn Fn(&CrashResult) -> u64| crashes.iter().map(|result| metric(result)).sum::<u64>() as f64;
        measurements.extend([
            (KEYS[17], quantile_ms(times.clone(), 0.5)),
            (KEYS[18], quantile_ms(times, 1.0)),
            (KEYS[19], 1.0 - sum(&|result| result.unavailable_time) / sum(&|result| result.observed_time).max(1.0)),
            (KEYS[20], sum(&|result| result.in_time) / sum(&|result| result.invoked).max(1.0)),
        ]);
    }
    let (forced, completed) = writes.iter().fold((0, 0), |(forced, completed), result| {
        (forced + result.counts.forced_writes, completed + result.latencies.len())
    });
    if forced > 0 {
        measurements.push((KEYS[21], forced as f64 / completed.max(1) as f64));
    }
    let count_seeds = |checks_of: fn(&CrashResult) -> &Vec<String>| {
        case.checks
            .iter()
            .map(|check| crashes.iter().filter(|result| checks_of(result).contains(check)).count())
            .collect()
    };
    Row {
        measurements,
        violated: count_seeds(|result| &result.violated),
        inconclusive: count_seeds(|result| &result.inconclusive),
        seeds: samples.len(),
    }
}

/// Computes the cost per operation: the totals under load minus the idle totals, divided by the operations.
fn add_operation_costs(
    keys: &[&'static str],
    loaded: &[&FaultFreeResult],
    idle: &[&FaultFreeResult],
    constant_delay: &[&FaultFreeResult],
    measurements: &mut Vec<(&'static str, f64)>,
) {
    let completed: usize = loaded.iter().map(|result| result.latencies.len()).sum();
    let failed: u64 = loaded.iter().map(|result| result.failed).sum();
    let per_operation = |metric: &dyn Fn(&FaultFreeResult) -> u64| {
        let sum = |runs: &[&FaultFreeResult]| runs.iter().map(|result| metric(result)).sum::<u64>() as f64;
        (sum(loaded) - sum(idle)) / completed.max(1) as f64
    };
    let latencies: Vec<u64> = loaded.iter().flat_map(|result| result.latencies.iter().copied()).collect();
    let hops: f64 = constant_delay.iter().map(|result| message_delays(result)).sum();
    let constant_delay_ops: usize = constant_delay.iter().map(|result| result.latencies.len()).sum();
    let values = [
        per_operation(&|result| result.counts.messages),
        per_operation(&|result| result.counts.bytes),
        hops / 2.0 / constant_delay_ops.max(1) as f64,
        per_operation(&|result| result.counts.writes),
        quantile_ms(latencies.clone(), 0.5),
        quantile_ms(latencies, 0.99),
        failed as f64,
    ];
    measurements.extend(keys.iter().copied().zip(values));
}

/// Returns the nearest-rank quantile in milliseconds. It is infinite if that value is `u64::MAX` or `times` is empty.
fn quantile_ms(mut times: Vec<u64>, q: f64) -> f64 {
    times.sort_unstable();
    let index = ((times.len() as f64 * q).ceil() as usize).clamp(1, times.len().max(1)) - 1;
    times.get(index).filter(|time| **time < u64::MAX).map_or(f64::INFINITY, |time| *time as f64 / 1e3)
}

fn format_number(value: Option<f64>, decimals: usize) -> String {
    match value {
        None => "".to_owned(),
        Some(value) if value.is_infinite() => "never".to_owned(),
        Some(value) => {
            let text = format!("{value:.decimals$}");
            // Print a negative zero without its sign.
            let unsigned_zero = text.strip_prefix('-').filter(|rest| rest.chars().all(|c| matches!(c, '0' | '.')));
            unsigned_zero.map_or_else(|| text.clone(), str::to_owned)
        }
    }
}

type Table = (String, Vec<String>, Vec<Vec<String>>);

fn cost_table(suite: &Suite, rows: &[Row], operation: &str, title: String) -> Table {
    let mut columns = vec![
        ("messages", "messages", 2),
        ("bytes", "bytes", 0),
        ("round trips", "round-trips", 2),
        ("disk writes", "disk-writes", 2),
        ("p50 (ms)", "p50", 1),
        ("p99 (ms)", "p99", 1),
    ];
    let forced = format!("{operation}.forced");
    if rows.iter().any(|row| row.get(&forced).is_some()) {
        columns.insert(4, ("forced writes", "forced", 2));
    }
    let line = |(case, row): (&Case, &Row)| {
        let cells =
            columns.iter().map(|(_, key, decimals)| format_number(row.get(&format!("{operation}.{key}")), *decimals));
        std::iter::once(case.name.clone()).chain(cells).collect()
    };
    let header = std::iter::once("").chain(columns.iter().map(|(header, ..)| *header)).map(str::to_owned).collect();
    (title, header, suite.cases.iter().zip(rows).map(line).collect())
}

fn idle_table(suite: &Suite, rows: &[Row]) -> Table {
    let header = ["", "messages/s", "bytes/s", "disk writes/s"];
    let line = |(case, row): (&Case, &Row)| {
        let cells = [("messages", 1), ("bytes", 0), ("disk-writes", 2)];
        let cells = cells.map(|(key, decimals)| format_number(row.get(&format!("idle.{key}")), decimals));
        std::iter::once(case.name.clone()).chain(cells).collect()
    };
    ("Idle".to_owned(), header.map(str::to_owned).to_vec(), suite.cases.iter().zip(rows).map(line).collect())
}

fn crash_table(suite: &Suite, rows: &[Row]) -> Table {
    let mut header = ["", "recovery p50 (ms)", "recovery max (ms)", "availability"].map(str::to_owned).to_vec();
    let checks = suite.cases.first().map_or(&[][..], |case| &case.checks);
    header.extend(checks.iter().map(|check| format!("seeds violating {check}")));
    let line = |(case, row): (&Case, &Row)| {
        let mut cells = vec![case.name.clone()];
        cells.push(format_number(row.get("recover.p50"), 0));
        cells.push(format_number(row.get("recover.max"), 0));
        cells.push(format_number(row.get("available").map(|fraction| fraction * 100.0), 2) + "%");
        cells.extend(row.violated.iter().map(|violated| format!("{violated} of {}", row.seeds)));
        cells
    };
    let victim_group = suite.crashes.as_ref().and_then(|schedule| schedule.victim_group.as_deref());
    let title = victim_group.map_or("The last server to respond is killed".to_owned(), |victim_group| {
        let group = suite.cases.first().and_then(|case| parse_document(&case.document).ok());
        let groups = group.iter().flat_map(|document| &document.groups);
        let title = groups.filter(|group| group.name == victim_group).find_map(|group| group.title.clone());
        format!("{} is killed", title.unwrap_or_else(|| victim_group.to_owned()))
    });
    (title, header, suite.cases.iter().zip(rows).map(line).collect())
}

/// Prints a suite's tables.
pub fn print_tables(suite: &Suite, rows: &[Row], markdown: bool, out: &mut Output) -> Result<(), CliError> {
    let title = if suite.measures_reads { "Per write".to_owned() } else { format!("Per {}", suite.unit) };
    let mut tables = vec![cost_table(suite, rows, "write", title)];
    if suite.measures_reads {
        tables.push(cost_table(suite, rows, "read", "Per read".to_owned()));
    }
    tables.push(idle_table(suite, rows));
    if suite.crashes.is_some() {
        tables.push(crash_table(suite, rows));
    }
    if markdown {
        out.line(format_args!("\n### {}\n\n{}", suite.title, suite.description.trim()))?;
    } else {
        out.line(format_args!("{} ({})", suite.title, suite.stem))?;
    }
    for (title, header, lines) in tables {
        if markdown {
            out.line(format_args!("\n| {title}{} |", header.join(" | ")))?;
            out.line(format_args!("| ---{} |", " | ---:".repeat(header.len() - 1)))?;
            for line in lines {
                out.line(format_args!("| {} |", line.join(" | ")))?;
            }
        } else {
            let header = std::iter::once(title).chain(header.into_iter().skip(1)).collect();
            out.text(&format_table(&std::iter::once(header).chain(lines).collect::<Vec<_>>()))?;
            out.line("")?;
        }
    }
    Ok(())
}

/// Returns a suite's results as JSON. Infinite times become `null`.
pub fn to_json(suite: &Suite, rows: &[Row]) -> Value {
    let cases = suite.cases.iter().zip(rows).map(|(case, row)| {
        let measurements: Map<String, Value> =
            row.measurements.iter().map(|(key, value)| ((*key).to_owned(), json!(value))).collect();
        let violated: Map<String, Value> =
            case.checks.iter().cloned().zip(row.violated.iter().map(|violated| json!(violated))).collect();
        json!({ "name": case.name, "seeds": row.seeds, "figures": measurements, "broken": violated })
    });
    json!({ "sheet": suite.stem, "title": suite.title, "unit": suite.unit, "cases": cases.collect::<Vec<_>>() })
}
