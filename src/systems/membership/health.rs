//! The system's health: whether the members know which of them are running.

use crate::model::state::{Census, Condition, Health, Indicator, Scope, Signal};
use crate::sim::Status;

use super::member::Member;
use super::state::belief;
use super::swim::MemberStatus;

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::new("member", "membership lists", Signal::Condition(accuracy))],
    purpose,
    ..Health::NONE
};

/// Counts the running members that take a stopped peer for alive, or a running one for failed.
fn accuracy(scope: &Scope) -> Condition {
    let members = scope.all::<Member>();
    let (mut running, mut wrong) = (0, 0);
    let mut problem = None;
    for observer in members.iter().filter(|member| member.node.status == Status::Up) {
        let mut others = members.iter().filter(|other| other.id != observer.id);
        let error = others.find_map(|other| match (belief(observer, other.id)?, other.node.status == Status::Up) {
            (MemberStatus::Faulty | MemberStatus::Left, true) => Some("some members listed a running node as failed"),
            (MemberStatus::Alive | MemberStatus::Suspect, false) => {
                Some("some members had not yet detected a stopped node")
            }
            _ => None,
        });
        running += 1;
        wrong += usize::from(error.is_some());
        problem = problem.or(error);
    }
    Condition { text: tr!("{} of {running} right", running - wrong), problem }
}

fn purpose(census: &Census) -> Option<String> {
    if census.is_out() {
        return Some(tr!("The others see only silence, and wait before they declare it failed."));
    }
    Some(tr!("The others list it as alive once news from it reaches them."))
}
