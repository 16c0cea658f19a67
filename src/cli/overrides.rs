//! Overrides the fields of a document by path, for `--set` and for the `set` tables of test suites.

use toml::{Table, Value};

use crate::scenario::schema::Schema;
use crate::scenario::spelling::standard_key;
use crate::scenario::{Document, Group, LinkRule};

/// The keys of a group that take precedence over a setting of its component with the same name.
const MACHINE_KEYS: &[&str] = &["kind", "count", "cores", "service", "inbox", "discipline", "disk", "startup"];

/// Sets fields in a TOML document. A key is `length`, `group.field`, `group.setting`, `links.field` for all links, or
/// `group to group.field` for the links between two groups, named in the document's order.
pub fn override_toml(base: &str, overrides: &Table) -> Result<String, String> {
    override_fields(toml::from_str(base).map_err(|error| error.to_string())?, overrides)
        .map_err(|error| format!("set: {error}"))
}

/// Like [`override_toml`], for a parsed document.
pub fn override_fields(mut document: Table, overrides: &Table) -> Result<String, String> {
    for (path, value) in overrides {
        let Some((group, field)) = path.split_once('.') else {
            let keys = Document::names();
            let spellings = keys.iter().map(|key| [*key, standard_key(key, keys)]);
            spellings.filter(|both| both.contains(&&**path)).flatten().for_each(|key| _ = document.remove(key));
            document.insert(path.clone(), value.clone());
            continue;
        };
        let released = |name| released_group_name(&document, name);
        let ends = group.split_once(" to ").map(|(from, to)| (released(from), released(to)));
        let group = &*released(group);
        let list = if group == "links" || ends.is_some() { "links" } else { "groups" };
        let entries =
            document.get_mut(list).and_then(Value::as_array_mut).ok_or(format!("the scenario has no {list}"))?;
        let mut is_found = false;
        for entry in entries.iter_mut().filter_map(Value::as_table_mut) {
            if list == "groups" && entry.get("name").and_then(Value::as_str) != Some(group) {
                continue;
            }
            let between =
                || Some(entry.get("between")?.as_array()?.iter().filter_map(Value::as_str).collect::<Vec<_>>());
            if ends.as_ref().is_some_and(|(from, to)| between().is_none_or(|between| between != [from, to])) {
                continue;
            }
            is_found = true;
            if let Some(setting) = field.strip_prefix("call.").filter(|_| list == "links") {
                let names = crate::common::calls::call_settings_kind();
                let released = |name: &str| names.field(name).map_or(name, |field| field.name).to_owned();
                let call = entry.entry("call").or_insert_with(|| Value::Table(Table::new()));
                let call = call.as_table_mut().ok_or("call: expected a table")?;
                call.retain(|key, _| released(key) != released(setting));
                call.insert(setting.to_owned(), value.clone());
                continue;
            }
            let kind = entry.get("kind").and_then(Value::as_str).and_then(crate::model::find_kind);
            let released = |name: &str| Some(kind?.field(name)?.name);
            let group_keys = if released(field).is_some() { MACHINE_KEYS } else { Group::names() };
            let keys = if list == "links" { LinkRule::names() } else { group_keys };
            let spellings = |key: &'static str| [key, standard_key(key, keys)];
            let key_spellings = keys.iter().copied().map(spellings).find(|spellings| spellings.contains(&field));
            if key_spellings.is_some() || list == "links" {
                entry.retain(|key, _| key_spellings.is_none_or(|spellings| !spellings.contains(&key)));
                let value = match value {
                    Value::String(zones) if field == "zones" => Vec::from_iter(zones.split(',').map(str::trim)).into(),
                    other => other.clone(),
                };
                entry.insert(field.to_owned(), value);
                continue;
            }
            let config = entry.entry("config").or_insert_with(|| Value::Table(Table::new()));
            let config = config.as_table_mut().ok_or("config: expected a table")?;
            // The document may have the same setting under its other name.
            config.retain(|key, _| released(field).is_none() || released(key) != released(field));
            config.insert(field.to_owned(), value.clone());
        }
        if !is_found {
            let kind = if list == "links" { "link" } else { "group" };
            return Err(format!("there is no {kind} \"{group}\""));
        }
    }
    toml::to_string(&document).map_err(|error| error.to_string())
}

/// Converts a group's display name to its name. Any other text is returned unchanged.
fn released_group_name(document: &Table, name: &str) -> String {
    let groups = document.get("groups").and_then(Value::as_array).into_iter().flatten();
    let mut shown = groups.filter(|group| group.get("display_name").and_then(Value::as_str) == Some(name));
    let only = shown.next().filter(|_| shown.next().is_none());
    only.and_then(|group| group.get("name")?.as_str()).unwrap_or(name).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_standard_name_replaces_the_released_one() {
        let base = "[[groups]]\nname = \"a\"\nkind = \"raft-node\"\ninbox = 1\nconfig.compaction = 1\n";
        let overrides: Table = toml::from_str("\"a.queue_size\" = 2\n\"a.snapshot_threshold\" = 3").unwrap();
        let text = override_toml(base, &overrides).unwrap();
        assert!(text.contains("queue_size = 2") && text.contains("snapshot_threshold = 3"), "{text}");
        assert!(!text.contains("inbox") && !text.contains("compaction"), "{text}");
    }

    #[test]
    fn overrides_groups_settings_links_and_length() {
        let base = "length = \"1s\"\n[[groups]]\nname = \"a\"\nkind = \"server\"\n";
        let overrides: Table = toml::from_str("length = \"9s\"\n\"a.cores\" = 3\n\"a.fanout\" = 2").unwrap();
        let document: Table = toml::from_str(&override_toml(base, &overrides).unwrap()).unwrap();
        let group = document["groups"][0].as_table().unwrap();
        assert_eq!(document["length"].as_str(), Some("9s"));
        assert_eq!((group["cores"].as_integer(), group["config"]["fanout"].as_integer()), (Some(3), Some(2)));
        let invalid: Table = toml::from_str("\"b.cores\" = 3").unwrap();
        assert!(override_toml(base, &invalid).is_err_and(|message| message.contains("no group \"b\"")));
        let base = "[[links]]\nbetween = [\"a\", \"b\"]\n[[links]]\nbetween = [\"a\", \"c\"]\n";
        let overrides: Table = toml::from_str("\"a to c.loss\" = 0.5").unwrap();
        let document: Table = toml::from_str(&override_toml(base, &overrides).unwrap()).unwrap();
        let loss = |index: usize| document["links"][index].get("loss").and_then(Value::as_float);
        assert_eq!((loss(0), loss(1)), (None, Some(0.5)));
        let invalid: Table = toml::from_str("\"c to a.loss\" = 0.5").unwrap();
        assert!(override_toml(base, &invalid).is_err_and(|message| message.contains("no link \"c to a\"")));
    }
}
