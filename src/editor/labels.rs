//! The labels that the editor's forms give to settings, for use outside the editor.

use crate::common::calls::call_settings_kind;
use crate::model::KindInfo;

use super::design::{ARROW_SETTINGS, POOL_SETTINGS};
use super::palette::Preset;

/// Returns the label of a setting of a component, or of a call if `kind` is `None`. `key` has the standard spelling.
pub(crate) fn setting_label(kind: Option<&KindInfo>, key: &str) -> Option<&'static str> {
    let released = match key {
        "count" => return Some("Replicas"),
        "service_time.exponential.mean" => "service",
        "queue_size" => "inbox",
        _ => kind.unwrap_or(call_settings_kind()).field(key).map_or(key, |field| field.name),
    };
    let labels: &[(&str, &'static str)] = match kind {
        Some(kind) => Preset::for_kind(kind.name)?.settings,
        None => &[&ARROW_SETTINGS[..], &POOL_SETTINGS].concat(),
    };
    labels.iter().find(|(path, _)| path.trim_start_matches("config.") == released).map(|(_, label)| *label)
}
