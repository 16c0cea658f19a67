//! Shares a guided step: as a question that the recipient answers, or as the result that was on the screen.

use std::ops::Range;

use crate::link::ViewState;
use crate::player::export::animation::playback_time;
use crate::sim::Time;
use crate::timeline::{Cursor, Moment};

use super::Player;

/// How long a shared result plays before its action, in seconds.
const LEAD_IN_SECONDS: f64 = 1.2;

impl Player {
    /// Returns a link to the start of the open step, if it has an experiment. It names even the first step, so that it
    /// opens the lesson for a reader who prefers all controls.
    pub(crate) fn share_question(&self) -> Option<(Moment, ViewState)> {
        self.guided_step().filter(|step| self.is_guided() && step.result.is_some())?;
        let step = Some(self.lesson.step() as u32 + 1);
        Some((Moment::start_of(self.timeline.document()), ViewState { step, ..ViewState::default() }))
    }

    /// Returns the interval from just before the step's action to its result, unless the reader has gone on from there.
    pub(crate) fn result_interval(&self) -> Option<Range<Time>> {
        let experiment = self.timeline.run().experiment().filter(|_| self.is_guided() && !self.is_following())?;
        let (start, end) = (experiment.started_at()?, experiment.outcome()?.at);
        let lead_in = if experiment.step().only_plays() { 0 } else { playback_time(LEAD_IN_SECONDS, self.speed()).0 };
        let is_untouched = self.timeline.reader_actions().iter().all(|timed| timed.at <= end);
        // A whole number of milliseconds reads well in a link and in a form.
        is_untouched.then_some(Time(start.0.saturating_sub(lead_in) / 1_000 * 1_000)..end)
    }

    /// Returns a link that plays that interval.
    pub(crate) fn share_result(&self) -> Option<(Moment, ViewState)> {
        let Range { start, end } = self.result_interval()?;
        let (moment, display) = self.share();
        let digest = display.digest.filter(|_| moment.cursor.at == end);
        let cursor = if digest.is_some() { moment.cursor } else { Cursor { at: end, steps: None } };
        let display = ViewState { from: Some(start), digest, playing: false, selection: None, ..display };
        Some((Moment { cursor, ..moment }, display.without_history()))
    }

    /// Returns the time of the action that is about to begin a step's experiment, as it is in a shared result.
    pub(super) fn upcoming_action(&self) -> Option<Time> {
        let experiment = self.timeline.run().experiment().filter(|experiment| experiment.started_at().is_none())?;
        let ahead = &self.timeline.actions()[self.timeline.applied_count()..];
        ahead.iter().map(|timed| timed.at).find(|at| *at >= experiment.step().start())
    }

    /// Returns a title that is true of the run: the scenario's, with the step's if the reader did what it asks.
    pub(crate) fn run_title(&self) -> String {
        let title = &self.timeline.document().title;
        match self.timeline.run().experiment().filter(|experiment| !experiment.is_off_script()) {
            Some(experiment) => tr!("{title}: {}", experiment.step().title),
            None => title.clone(),
        }
    }

    /// Returns the caption of an embed that has none of its own. The summary describes the scenario as it is written,
    /// so it may be false of a step, or of groups that a link has changed.
    #[cfg(any(target_arch = "wasm32", test))]
    pub(crate) fn embed_caption(&self) -> String {
        let has_changed_groups = self.timeline.settings().iter().any(|(name, _)| name.contains('.'));
        match self.guided_step().is_some() || has_changed_groups {
            true => self.run_title(),
            false => self.timeline.document().summary.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::link;
    use crate::player::{Action, StepPhase, guide};
    use crate::scene::DisplayList;
    use crate::views::ViewKind;

    fn open(fragment: &str, prefers_all_controls: bool) -> Player {
        let mut player = Player::from_link(fragment, true).expect("a valid link");
        player.dispatch(Action::Resize(700.0, 560.0));
        player.offer_lesson(prefers_all_controls);
        while player.advance_seek() {}
        player
    }

    /// Plays until the picture is held, and returns the captions that were shown.
    fn watch(player: &mut Player) -> Vec<String> {
        let (mut captions, mut list) = (Vec::new(), DisplayList::default());
        for _ in 0..3_000 {
            player.frame(0.05);
            player.draw(&mut list);
            let new: Vec<String> = list.captions.iter().filter(|text| !captions.contains(*text)).cloned().collect();
            captions.extend(new);
            if player.is_held() {
                return captions;
            }
        }
        panic!("there is no result");
    }

    fn finished(name: &str, step: usize) -> (Player, Vec<String>) {
        let mut player = open(&format!("1~{name}.step~{step}.end"), false);
        player.dispatch(Action::ShowTask(0));
        let captions = watch(&mut player);
        (player, captions)
    }

    fn fragment((moment, display): (Moment, ViewState)) -> String {
        link::write(&moment, &display).fragment
    }

    #[test]
    fn a_shared_question_has_no_answer_even_for_a_reader_who_prefers_all_controls() {
        let friend = open(&fragment(finished("chat", 1).0.share_question().expect("a question")), true);
        assert!(friend.is_guided() && friend.timeline().reader_actions().is_empty());
        assert_eq!(friend.step_phase(), StepPhase::Asking);
    }

    #[test]
    fn a_shared_result_plays_the_same_story_from_before_the_action() {
        for (name, step) in
            crate::length::sample([("chat", 1), ("two-phase-commit", 1), ("cache", 3), ("raft", 1)], 2, 4)
        {
            let (player, captions) = finished(name, step);
            let mut friend = open(&fragment(player.share_result().expect("a result")), false);
            assert!(friend.playing() && guide(&friend).is_some_and(|model| model.result.is_none()), "{name}");
            assert_eq!(watch(&mut friend), captions, "{name}");
            assert_eq!(friend.timeline().run().digest(), player.timeline().run().digest(), "{name}");
        }
    }

    #[test]
    fn an_embed_keeps_the_steps_view_and_has_a_true_caption() {
        let mut player = finished("chat", 1).0;
        let from = player.result_interval().expect("a result").start;
        let options = crate::player::embedding::EmbedOptions::for_clip(&mut player, from, Some(ViewKind::Both));
        let address = options.address("https://example.org/");
        let mut embed = Player::from_link(address.split_once('#').expect("a fragment").1, true).expect("a valid link");
        while embed.advance_seek() {}
        assert_eq!(embed.viewport.undrawn_groups(), player.viewport.undrawn_groups());
        assert_eq!(embed.embed_caption(), "Chat service: A server crashes");
    }

    #[test]
    fn an_animation_of_a_result_ends_on_its_evidence() {
        let player = finished("chat", 1).0;
        let Range { start: from, end: to } = player.result_interval().expect("a result");
        let spec =
            crate::player::AnimationSpec { from, to, rate: 10, view: Some(ViewKind::Both), size: (360.0, 600.0) };
        let mut animation = player.animation(spec).expect("a valid interval");
        let last = animation.frames() - 1;
        let list = std::iter::repeat_with(|| animation.draw(last).cloned()).flatten().next().expect("a frame");
        for wanted in ["The server crashes", "A new server delivers it", "Chat service: A server crashes"] {
            assert!(list.over.texts.iter().any(|text| text.text.starts_with(wanted)), "{wanted}");
        }
    }
}
