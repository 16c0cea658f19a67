//! ShiViz logs (Beschastnikh et al. 2016): each event with its host and its vector clock.

use crate::model::World;
use crate::sim::{NodeId, SortedMap};

use super::super::clocks::{Clocks, Timestamp, is_event};
use super::super::describe::describe_record;
use super::ExportInput;
use super::json::{Entries, to_line};

/// The file's header: the regular expression for an event, and an empty delimiter, since there is one execution.
const HEADER: &str = "(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)\n\n";

/// Returns the ShiViz log. Only events within the interval count, so every clock starts at 1.
pub fn shiviz(input: &ExportInput) -> String {
    let mut out = HEADER.to_owned();
    let (mut clocks, hosts) = (Clocks::default(), hosts(input.world));
    for record in input.graph.records().iter().filter(|record| record.at >= input.from) {
        let stamp = clocks.observe(record);
        if is_event(&record.what) {
            write_clock_line(&hosts, record.node, &stamp, &mut out);
            out.push_str(&describe_record(record, input.world).replace(['\n', '\r'], " "));
            out.push('\n');
        }
    }
    out
}

/// Returns each node's host name. A host has one clock, so a reused name becomes `name#2`.
fn hosts(world: &World) -> Vec<String> {
    let mut name_counts: SortedMap<&str, u32> = SortedMap::new();
    let host = |name| {
        let count = name_counts.or_default(name);
        *count += 1;
        let name = str::replace(name, char::is_whitespace, "_");
        if *count == 1 { name } else { format!("{name}#{count}") }
    };
    (0..world.placed() as u32).map(|id| world.name(NodeId(id))).map(host).collect()
}

fn write_clock_line(hosts: &[String], node: NodeId, stamp: &Timestamp, out: &mut String) {
    out.push_str(&hosts[node.0 as usize]);
    out.push(' ');
    let clock = stamp.vector.iter().map(|(node, count)| (&*hosts[node.0 as usize], count));
    out.push_str(&to_line(&Entries(clock.collect()), &[]));
}
