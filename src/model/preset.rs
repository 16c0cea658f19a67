//! A component's entry in the editor's palette, and the labels that several entries share.

use crate::common::part_defaults::Defaults;

/// A component in the palette.
#[derive(Clone, Copy)]
pub struct Preset {
    /// The component kind.
    pub kind: &'static str,
    /// The name in the palette.
    pub title: &'static str,
    /// The name of the first group of this kind.
    pub(crate) name: &'static str,
    /// Search keywords, in lowercase and separated by spaces.
    pub(crate) keywords: &'static str,
    /// The group's initial fields, as JSON.
    pub(crate) fields: &'static str,
    /// Returns the further settings that it shares with a part of Play.
    pub(crate) defaults: fn() -> Defaults,
    /// The most useful settings: their paths within the group, and their labels.
    pub(crate) settings: &'static [(&'static str, &'static str)],
    /// The settings that are featured only while another has one of some values: the setting, the other and the values.
    pub(crate) conditions: &'static [(&'static str, &'static str, &'static [&'static str])],
}

impl Preset {
    pub(crate) const BLANK: Preset = Preset {
        kind: "",
        title: "",
        name: "",
        keywords: "",
        fields: "{}",
        defaults: Vec::new,
        settings: &[],
        conditions: &[],
    };
}

pub(crate) const SERVICE_TIME: (&str, &str) = ("service", "Mean service time");
pub(crate) const QUEUE_SIZE: (&str, &str) = ("inbox", "Queue size");
pub(crate) const COHERENCY: (&str, &str) = ("config.coherency", "Slowdown under load (κ)");
pub(crate) const POLICY: (&str, &str) = ("config.choice", "Policy");
pub(crate) const TIMEOUT: (&str, &str) = ("config.timeout", "Timeout");
pub(crate) const RETRIES: (&str, &str) = ("config.retries", "Retries");
