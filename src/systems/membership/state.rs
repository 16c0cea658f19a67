//! The state view of failure detectors: what each member believes about every other.

use crate::model::Node;
use crate::model::state::{
    Badge, Bar, Chip, Grid, Hue, Instance, Label, Panel, PanelPriority, Row, Scope, StateView, Widget,
};
use crate::sim::{NodeId, Status, Time};

use super::member::{DetectorKind, Member, RunningDetector};
use super::swim::MemberStatus;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: super::subject::SUBJECTS,
    default_subject: Some("beliefs"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

pub(super) fn belief(observer: &Instance<Member>, subject: NodeId) -> Option<MemberStatus> {
    match observer.state?.running.as_ref()? {
        RunningDetector::Swim(swim) => swim.list().get(subject).map(|update| update.standing),
        RunningDetector::Heartbeats(heartbeats) => heartbeats.peers.get(&subject).map(|peer| peer.update.standing),
    }
}

fn detector_name(detector: DetectorKind) -> &'static str {
    match detector {
        DetectorKind::Swim => "SWIM",
        DetectorKind::Heartbeats => "heartbeats",
        DetectorKind::Phi => "φ accrual",
    }
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let members = scope.all::<Member>();
    let groups: Vec<&[Instance<Member>]> = members.chunk_by(|a, b| a.node.template == b.node.template).collect();
    let Some(focus) = scope.focus(&members, |member| member.node.status != Status::Up) else { return Vec::new() };
    let focused_group = groups.iter().find(|group| group[0].node.template == focus.node.template);
    let comparison = (groups.len() > 1).then(|| comparison_panel(scope, &groups));
    [comparison, phi_panel(scope, &members), focused_group.map(|group| matrix_panel(scope, group))]
        .into_iter()
        .flatten()
        .collect()
}

fn matrix_panel(scope: &Scope, group: &[Instance<Member>]) -> Panel {
    let row = |observer: &Instance<Member>| {
        let cell = |subject: &Instance<Member>| {
            Some(match belief(observer, subject.id).filter(|_| subject.id != observer.id)? {
                MemberStatus::Alive => Chip::light("", Hue::Good),
                MemberStatus::Suspect => Chip::solid("suspect", Hue::Caution).with_short_text("?"),
                MemberStatus::Faulty => Chip::solid("failed", Hue::Bad).with_short_text("×"),
                MemberStatus::Left => Chip::dashed("left", Hue::Plain).with_short_text("–"),
            })
        };
        Row::new(scope.label(observer.id), group.iter().map(cell))
    };
    let grid = Grid::table(
        group.iter().map(|member| scope.name_suffix(member.id)),
        scope.group_by_side(group.iter().map(row).collect()),
    );
    let title = tr!("Membership lists ({})", detector_name(group[0].config.detector));
    Panel::new(
        "membership",
        PanelPriority::Main,
        title,
        "One list per row · green: alive · ?: suspect · ×: failed",
        grid,
    )
}

/// Shows, for each detector, how many members suspect each peer or have declared it failed.
fn comparison_panel(scope: &Scope, groups: &[&[Instance<Member>]]) -> Panel {
    let row = |group: &&[Instance<Member>]| {
        let cell = |subject: &Instance<Member>| {
            let count = |status| {
                group.iter().filter(|other| other.id != subject.id && belief(other, subject.id) == Some(status)).count()
            };
            let up = subject.node.status == Status::Up;
            match (count(MemberStatus::Faulty), count(MemberStatus::Suspect)) {
                (0, 0) if up => Chip::light("alive", Hue::Good).with_short_text(" "),
                (0, 0) => Chip::dashed("missed", Hue::Bad).with_short_text("!"),
                (0, suspects) => Chip::solid(format!("? {suspects}"), Hue::Caution),
                (failed, _) => Chip::solid(format!("× {failed}"), Hue::Bad),
            }
        };
        let label =
            Label::new(detector_name(group[0].config.detector)).note(scope.world.group(group[0].id), Hue::Plain);
        Row::new(label, group.iter().map(cell))
    };
    let width = groups.iter().map(|group| group.len()).max().unwrap_or(0);
    let grid = Grid::table(1..=width, groups.iter().map(row).collect());
    Panel::new(
        "detectors",
        PanelPriority::Main,
        "Failure detectors compared",
        "Peers that suspect a member (?) or declare it failed (×)",
        grid,
    )
}

fn phi_panel(scope: &Scope, members: &[Instance<Member>]) -> Option<Panel> {
    let observers = || {
        members.iter().filter(|member| member.config.detector == DetectorKind::Phi && member.node.status == Status::Up)
    };
    let observer = observers().find(|member| Some(member.id) == scope.selected).or(observers().next())?;
    let RunningDetector::Heartbeats(heartbeats) = observer.state?.running.as_ref()? else { return None };
    let (now, threshold) = (observer.node.clock.read(scope.now()), observer.config.threshold);
    let bars = heartbeats.peers.iter().map(|(id, peer)| {
        let phi = peer
            .last_heartbeat
            .map_or(0.0, |last_heartbeat| peer.window.phi(now.since(last_heartbeat), observer.config.deviation));
        let text = if phi < 100.0 { format!("φ {}", crate::sim::fixed(phi, 1)) } else { "φ > 100".to_owned() };
        Bar {
            threshold: Some(0.5),
            ..Bar::new(scope.label(*id), (phi / threshold / 2.0) as f32, Hue::Good.bad_if(phi >= threshold), text)
        }
    });
    let title = tr!("Suspicion level at {}", scope.name(observer.id));
    Some(Panel::new(
        "suspicion",
        PanelPriority::Main,
        title,
        "φ grows until the next heartbeat; the line is the threshold",
        Widget::Bars(bars.collect()),
    ))
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let entries = node.component::<Member>()?.0?.entries();
    let count = |status| entries.iter().filter(|update| update.standing == status).count();
    Some(match (count(MemberStatus::Suspect), count(MemberStatus::Faulty)) {
        (0, 0) => Badge::default().caption(""),
        (0, dead) => Badge::default().caption(tr!("{dead} failed")).colored(Hue::Series(0), false),
        (suspects, _) => Badge::default().caption(tr!("{suspects} suspected")).colored(Hue::Caution, false),
    })
}
