//! What must hold after each step of a visit.

use faultline::link;
use faultline::player::{
    Player, answer, comparison, current_goal, guide, health, inspector, latest_events, main_slider, parameters,
    part_buttons, property_results, scenario_charts, state_summary,
};
use faultline::scenario::{Run, SimAction};
use faultline::scene::DisplayList;
use faultline::sim::Micros;
use faultline::timeline::{Moment, TimedAction, Timeline};
use faultline::views::ViewKind;

use crate::offers::targets;

/// A node is overloaded if more requests than this wait for each of its cores.
const MAX_HEALTHY_QUEUE: usize = 3;

#[derive(Debug)]
#[expect(dead_code, reason = "the details are only printed")]
pub enum Failure {
    Panic(String),
    NeverIdle,
    RequestsDoNotAddUp(String),
    LinkDiffers(String),
    FailsWithoutFault {
        requests: u64,
        link: String,
    },
    Export(String),
    /// A replayed step names a control that the page does not show.
    NotOffered(String),
}

pub fn check(player: &mut Player) -> Result<(), Failure> {
    render(player);
    check_counts(player.timeline())?;
    check_link(player)?;
    check_health(player.timeline())
}

/// Computes what the page would show, which must not panic.
fn render(player: &mut Player) {
    player.draw(&mut DisplayList::default());
    for view in [player.views(), &[ViewKind::State, ViewKind::Pinned]].concat() {
        player.draw_view(view, (640.0, 300.0), &mut DisplayList::default());
    }
    for (_, target) in targets(player) {
        inspector(player, target);
    }
    answer(player);
    comparison(player);
    current_goal(player);
    guide(player);
    health(player);
    latest_events(player, 10);
    main_slider(player);
    parameters(player);
    part_buttons(player);
    property_results(player);
    scenario_charts(player);
    state_summary(player);
}

fn count(run: &Run, metric: &str) -> u64 {
    run.metrics.total(metric).map_or(0, |total| total.count)
}

/// Every request is answered, has failed or waits. In an architecture, the clients' own metrics must agree.
fn check_counts(timeline: &Timeline) -> Result<(), Failure> {
    let run = timeline.run();
    // The client of another system has other metrics.
    let is_foreign = |timed: &TimedAction| matches!(&timed.act, SimAction::Add { what, .. } if run.document().groups.iter().all(|group| group.name != *what));
    let counts = run.request_counts();
    let measured = ["arrivals", "sojourn"].map(|metric| count(run, metric));
    let agrees = !run.document().has_calls()
        || timeline.actions().iter().any(is_foreign)
        || measured == [counts.started, counts.answered];
    if agrees && counts.started == counts.answered + counts.failed + counts.waiting {
        return Ok(());
    }
    Err(Failure::RequestsDoNotAddUp(format!("{counts:?}, and the clients measured {measured:?}")))
}

fn check_link(player: &Player) -> Result<(), Failure> {
    let (mut moment, mut display) = player.share();
    // Such a link replays a remedy or a request from its start, instead of opening at the cursor.
    if display.digest.is_none() {
        link::read(&link::write(&moment, &display).fragment).map_err(|error| Failure::LinkDiffers(error.told))?;
        moment = player.moment();
        display = player.display_state();
    }
    let link = player.link(&moment, &display).0.fragment;
    let mut reopened = Player::from_link(&link, true).unwrap();
    while reopened.advance_seek() {}
    let digests = |player: &Player| [Some(player.timeline()), player.pinned()].map(|side| Some(side?.run().digest()));
    if digests(&reopened) == digests(player) { Ok(()) } else { Err(Failure::LinkDiffers(link)) }
}

/// Without a fault or an overload, no request fails.
fn check_health(timeline: &Timeline) -> Result<(), Failure> {
    let requests = timeline.run().request_counts().failed;
    let moment = timeline.moment();
    let has_fault = timeline.actions()[..timeline.applied_count()].iter().any(|timed| !is_harmless(&timed.act));
    if requests == 0 || has_fault || fails_by_design(&moment) || was_overloaded(&moment) {
        return Ok(());
    }
    Err(Failure::FailsWithoutFault { requests, link: link::write(&moment, &Default::default()).fragment })
}

/// Any other setting can be a fault, such as a timeout that is shorter than a round trip.
fn is_harmless(action: &SimAction) -> bool {
    match action {
        SimAction::Add { .. } => true,
        SimAction::Set { field, .. } => ["add", "remove", "rate"].contains(&&**field) || field.ends_with(".retries"),
        _ => false,
    }
}

/// A lesson has faults of its own, and an edit can leave the clients without a server.
fn fails_by_design(moment: &Moment) -> bool {
    let mut untouched = Timeline::new(moment.document.clone(), moment.seed, moment.settings.clone()).unwrap();
    untouched.advance(moment.cursor.at + Micros::secs(10), u64::MAX);
    untouched.run().request_counts().failed > 0
}

fn was_overloaded(moment: &Moment) -> bool {
    let mut replay = Timeline::from_moment(moment.document.clone(), moment).unwrap();
    while replay.run().request_counts().failed == 0 && replay.step() {
        let mut nodes = replay.run().world.nodes();
        if nodes.any(|(_, node)| node.queue_len() > MAX_HEALTHY_QUEUE * node.machine.cores as usize) {
            return true;
        }
    }
    count(replay.run(), "limited") > 0
}
