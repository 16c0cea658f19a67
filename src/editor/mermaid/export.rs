//! Writes a scenario's groups and links as a flowchart. Settings are left out, except for fallbacks.

use std::fmt::Write;

use crate::common::calls::{FALLBACK_SETTING, can_scale};
use crate::scenario::{Document, Group, Tree};

use super::kinds::Kind;

/// Returns a flowchart that imports as the same components, replicas and calls. A group is in the region of its first zone.
pub fn to_mermaid(document: &Document) -> String {
    let mut text = format!("---\ntitle: {}\n---\nflowchart LR\n", Tree::Text(document.title.clone()).json());
    let region_of = |group: &Group| {
        let zone = group.zones.first()?;
        document.regions.iter().position(|region| region.name == *zone || region.zones.contains(zone))
    };
    // In an architecture, an autoscaler is a setting of its group. As a node, it would import as a service.
    let is_drawn = |group: &Group| !(document.has_calls() && can_scale(&group.kind, Kind::Service.preset().kind));
    let write_nodes = |text: &mut String, region: Option<usize>, indent: &str| {
        let groups = document.groups.iter().enumerate();
        for (index, group) in groups.filter(|(_, group)| is_drawn(group) && region_of(group) == region) {
            let _ = writeln!(text, "{indent}n{index}{}", node(group));
        }
    };
    write_nodes(&mut text, None, "  ");
    for (index, region) in document.regions.iter().enumerate() {
        let _ = writeln!(text, "  subgraph r{index} [\"Region {}\"]", region.name);
        write_nodes(&mut text, Some(index), "    ");
        text.push_str("  end\n");
    }
    let index_of = |name: &str| document.groups.iter().position(|group| group.name == name && is_drawn(group));
    for link in &document.links {
        if let Some((from, to)) = index_of(&link.between.0).zip(index_of(&link.between.1)) {
            let mut arrow = if link.call.is_some() { "-->" } else { "---" }.to_owned();
            let main = link.call.as_ref().and_then(|call| call.get(FALLBACK_SETTING)).map(ToString::to_string);
            if let Some(main) = main.filter(|main| !main.is_empty()) {
                arrow = arrow + "|fallback for " + &main + "|";
            }
            let _ = writeln!(text, "  n{from} {arrow} n{to}");
        }
    }
    text
}

/// Returns a node's shape, label and class. IDs are numbered, because a name may be one of Mermaid's keywords.
fn node(group: &Group) -> String {
    let kind = Kind::ALL.into_iter().find(|kind| kind.preset().kind == group.kind);
    let (opening, closing) = match kind {
        Some(Kind::Clients) => ("((", "))"),
        Some(Kind::Cache | Kind::Database) => ("[(", ")]"),
        Some(Kind::Queue | Kind::Log) => ("[[", "]]"),
        Some(Kind::External) => ("{{", "}}"),
        _ => ("[", "]"),
    };
    // The name of a recorded process may contain anything.
    let escape = |c: char| if "\"#<>&`".contains(c) { format!("#{};", u32::from(c)) } else { c.to_string() };
    // A label must import under the same name.
    let label = group.display_name.as_ref().filter(|label| super::words::slug(label) == group.name);
    let name: String = label.unwrap_or(&group.name).chars().map(escape).collect();
    let has_count = group.count != 1 || kind == Some(Kind::Worker);
    let count = if has_count { format!("<br/>×{}", group.count) } else { String::new() };
    format!("{opening}\"{name}{count}\"{closing}:::{}", group.kind)
}
