//! Short messages to the user.

use crate::player::action::{Action, Severity};
use crate::player::text::sentence_case;
use crate::scenario::Problem;

/// The number of warnings about a file that a notice lists.
const MAX_WARNINGS: usize = 3;
/// The number of notices shown at once. A further notice replaces the oldest.
const MAX_NOTICES: usize = 4;
/// How long a notice that expires is shown, in seconds of playback.
const LIFETIME_SECONDS: f64 = 12.0;

/// A message to the user.
#[derive(Clone, Debug, PartialEq)]
pub struct Notice {
    /// Identifies the notice in [`Action::Dismiss`].
    pub id: u64,
    /// The severity.
    pub tone: Severity,
    /// The text.
    pub told: String,
    /// The label and action of the notice's button, if it has one.
    pub leads: Option<(&'static str, Action)>,
    /// Seconds of playback until it expires; infinite if it stays until dismissed.
    remaining: f64,
}

/// The visible notices, oldest first. The same text is never added twice in a row.
#[derive(Default)]
pub struct Notices {
    list: Vec<Notice>,
    next_id: u64,
}

impl Notices {
    pub fn as_slice(&self) -> &[Notice] {
        &self.list
    }

    /// Adds a notice. Warnings stay until dismissed; other notices expire.
    pub fn push(&mut self, severity: Severity, text: impl Into<String>) {
        self.add(severity, text.into());
    }

    pub fn info(&mut self, text: impl Into<String>) {
        self.push(Severity::Quiet, text);
    }

    pub fn warn(&mut self, text: impl Into<String>) {
        self.push(Severity::Warn, text);
    }

    /// Shows the warnings about a file as one notice.
    pub fn warn_about(&mut self, warnings: &[Problem]) {
        let listed: Vec<String> =
            warnings.iter().take(MAX_WARNINGS).map(|warning| sentence_case(&warning.to_string())).collect();
        let more = warnings.len() - listed.len();
        let more = if more > 0 { tr!(" And {more} more.") } else { String::new() };
        if !listed.is_empty() {
            self.warn(listed.join(" ") + &more);
        }
    }

    pub fn push_with_button(
        &mut self,
        severity: Severity,
        text: impl Into<String>,
        label: &'static str,
        action: Action,
    ) {
        self.add(severity, text.into()).leads = Some((label, action));
    }

    /// Adds an informational notice that stays until dismissed.
    pub fn pin(&mut self, text: String) {
        self.add(Severity::Quiet, text).remaining = f64::INFINITY;
    }

    /// Explains why an action was rejected, in a warning that expires.
    pub fn reject(&mut self, reason: &str) {
        self.add(Severity::Warn, sentence_case(reason)).remaining = LIFETIME_SECONDS;
    }

    /// Adds a warning that expires, with an optional button.
    pub fn warn_briefly(&mut self, text: String, button: Option<(&'static str, Action)>) {
        let notice = self.add(Severity::Warn, text);
        notice.leads = button;
        notice.remaining = LIFETIME_SECONDS;
    }

    pub fn dismiss(&mut self, id: u64) {
        self.list.retain(|notice| notice.id != id);
    }

    /// Removes the notices whose button dispatches a matching action.
    pub fn dismiss_by_button(&mut self, matches: impl Fn(&Action) -> bool) {
        self.list.retain(|notice| !notice.leads.as_ref().is_some_and(|(_, action)| matches(action)));
    }

    /// Removes the notices that expire and have no button. Call this when the user moves on to another time, step or
    /// action, which an older notice would appear to describe.
    pub fn clear_transient(&mut self) {
        self.list.retain(|notice| notice.remaining == f64::INFINITY || notice.leads.is_some());
    }

    /// Removes the notices about the run that a lesson step replaces.
    pub fn clear_for_step(&mut self) {
        self.clear_transient();
        self.dismiss_violations();
    }

    pub fn dismiss_violations(&mut self) {
        self.dismiss_by_button(|action| matches!(action, Action::Show(_)));
    }

    /// Counts `seconds` of playback and removes the notices that have expired.
    pub fn age(&mut self, seconds: f64) {
        self.list.retain_mut(|notice| {
            notice.remaining -= seconds;
            notice.remaining > 0.0
        });
    }

    /// Returns the new notice, or the last one if it has the same text.
    fn add(&mut self, severity: Severity, text: String) -> &mut Notice {
        if self.list.last().is_none_or(|last| last.told != text) {
            if self.list.len() == MAX_NOTICES {
                self.list.remove(0);
            }
            let remaining = if severity == Severity::Warn { f64::INFINITY } else { LIFETIME_SECONDS };
            self.list.push(Notice { id: self.next_id, tone: severity, told: text, leads: None, remaining });
            self.next_id += 1;
        }
        let last = self.list.len() - 1;
        &mut self.list[last]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(notices: &Notices) -> Vec<&str> {
        notices.as_slice().iter().map(|notice| &*notice.told).collect()
    }

    #[test]
    fn repeats_are_merged_and_the_oldest_notice_is_evicted() {
        let mut notices = Notices::default();
        for text in ["a", "b", "b", "c", "d", "e"] {
            notices.info(text);
        }
        assert_eq!(texts(&notices), ["b", "c", "d", "e"]);
    }

    #[test]
    fn only_warnings_and_pinned_notices_outlast_their_lifetime() {
        let mut notices = Notices::default();
        notices.info("info");
        notices.warn("warning");
        notices.pin("pinned".to_owned());
        notices.reject("no such node");
        notices.age(LIFETIME_SECONDS - 1.0);
        assert_eq!(texts(&notices), ["info", "warning", "pinned", "No such node."]);
        notices.age(1.0);
        assert_eq!(texts(&notices), ["warning", "pinned"]);
    }

    #[test]
    fn notice_with_button_is_not_transient() {
        let mut notices = Notices::default();
        notices.info("plain");
        notices.push_with_button(Severity::Quiet, "with a button", "Back", Action::Return);
        notices.clear_transient();
        assert_eq!(texts(&notices), ["with a button"]);
        notices.dismiss_by_button(|action| *action == Action::Return);
        assert!(notices.as_slice().is_empty());
    }
}
