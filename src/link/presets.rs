//! Keeps links short: the settings of a lesson step or a playground are named, not repeated.
//!
//! Such a link depends on those settings, so changing them needs a new revision of the scenario. A test pins them.

use crate::scenario::Document;
use crate::sim::Value;

use super::{PLAYGROUND_VIEW, Payload};

fn preset_of(payload: &Payload, document: &Document) -> Option<Vec<(String, Value)>> {
    if payload.views.iter().any(|view| view == PLAYGROUND_VIEW) {
        return Some(Vec::from_iter(document.playground.as_ref()?.settings.clone()));
    }
    let index = payload.step.unwrap_or(1).checked_sub(1)?;
    Some(Vec::from_iter(document.guided_steps().get(index as usize)?.setup.as_ref()?.settings.clone()))
}

/// Omits the preset if the run's settings begin with it.
pub(super) fn abbreviate(mut payload: Payload, document: &Document) -> Payload {
    let preset = preset_of(&payload, document).unwrap_or_default();
    if preset.len() > 1 && payload.with.starts_with(&preset) {
        payload.with.drain(..preset.len());
        payload.preset = true;
    }
    payload
}

/// Returns all the settings of a link's run.
pub(super) fn expand(payload: &Payload, document: &Document) -> Vec<(String, Value)> {
    let is_implied = payload.with.is_empty() && payload.views.iter().any(|view| view == PLAYGROUND_VIEW);
    if !payload.preset && !is_implied {
        return payload.with.clone();
    }
    let mut settings = preset_of(payload, document).unwrap_or_default();
    settings.extend(payload.with.iter().cloned());
    settings
}
