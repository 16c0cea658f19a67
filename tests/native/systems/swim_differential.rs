//! Differential test of our SWIM against the foca crate. Of 5 members, one crashes at 10 s and one pauses at 20 s for
//! 2.2 s. Both implementations must reach the same membership views.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::num::{NonZeroU8, NonZeroUsize};
use std::rc::Rc;
use std::time::Duration;

use faultline::model::{Event, RecordKind};
use faultline::scenario::Run;
use faultline::sim::Time;
use faultline::systems::membership::swim::MemberStatus;
use foca::{AccumulatingRuntime, Config, Foca, Member, NoCustomBroadcast, PostcardCodec, State, Timer};
use rand::SeedableRng;
use rand::rngs::StdRng;

use crate::shared::sim::parse_document;

const MEMBERS: u16 = 5;
const CRASHED: u16 = 3;
const PAUSED: u16 = 4;
/// When views are compared, in milliseconds: before any fault, once the crash must be known, and at the end.
const CHECKPOINTS: [u64; 3] = [9_000, 19_500, 60_000];

/// Whether each live member considers each other member alive.
type Views = BTreeMap<(u16, u16), bool>;

/// The externally visible outcome of a run.
#[derive(Debug, PartialEq)]
struct Outcome {
    views: Vec<Views>,
    /// Members that any member ever declared failed.
    declared: BTreeSet<u16>,
    /// Members that refuted a suspicion.
    refuted: BTreeSet<u16>,
}

fn live_members(at: u64) -> impl Iterator<Item = u16> {
    (1..=MEMBERS).filter(move |id| *id != CRASHED || at < 10_000)
}

/// Runs the script on our implementation.
fn run_faultline(seed: u64) -> Outcome {
    let text = "name = \"group\"\ntitle = \"A group\"\nlength = \"60s\"\n\
        [[groups]]\nname = \"members\"\nprefix = \"m\"\nkind = \"member\"\ncount = 5\n\
        config = { period = \"1s\", timeout = \"300ms\", patience = 1 }\n\
        [[links]]\nbetween = [\"members\", \"members\"]\ndelay.constant = \"10ms\"\n\
        [[cues]]\nat = \"10s\"\nthen = [{ kill = { node = \"m-3\" } }]\n\
        [[cues]]\nat = \"20s\"\nthen = [{ pause = { node = \"m-4\" } }]\n\
        [[cues]]\nat = \"22200ms\"\nthen = [{ resume = { node = \"m-4\" } }]\n";
    let document = parse_document(text);
    let mut run = Run::new(Rc::new(document), seed).unwrap();
    let mut outcome = Outcome { views: Vec::new(), declared: BTreeSet::new(), refuted: BTreeSet::new() };
    let mut views = Views::new();
    for checkpoint in CHECKPOINTS {
        let mut records = Vec::new();
        run.run_until(Time(checkpoint * 1_000), &mut records);
        let number = |node| run.world.name(node)[2..].parse::<u16>().expect("m-1");
        for record in &records {
            let me = number(record.node);
            match &record.what {
                RecordKind::Fact(Event::Listed { nodes }) => {
                    views.extend(nodes.iter().map(|node| ((me, number(*node)), true)))
                }
                RecordKind::Fact(Event::Believes { node, standing: status, .. }) => {
                    views.insert((me, number(*node)), matches!(status, MemberStatus::Alive | MemberStatus::Suspect));
                    if *status == MemberStatus::Faulty {
                        outcome.declared.insert(number(*node));
                    }
                }
                RecordKind::Fact(Event::Incarnated { incarnation }) if incarnation.number > 0 => {
                    outcome.refuted.insert(me);
                }
                _ => {}
            }
        }
        let up: Vec<u16> = live_members(checkpoint).collect();
        outcome
            .views
            .push(views.iter().filter(|((me, _), _)| up.contains(me)).map(|(key, view)| (*key, *view)).collect());
    }
    outcome
}

type FocaNode = Foca<SocketAddrV4, PostcardCodec, StdRng, NoCustomBroadcast>;

/// An event for a foca member.
enum ScheduledEvent {
    Timer(Timer<SocketAddrV4>),
    Data(Vec<u8>),
}

fn address(id: u16) -> SocketAddrV4 {
    SocketAddrV4::new(Ipv4Addr::LOCALHOST, id)
}

/// Runs the script on foca. Messages take 10 ms, and a paused member receives its backlog when it resumes.
fn run_foca(seed: u64) -> Outcome {
    let mut config = Config::simple();
    config.probe_period = Duration::from_secs(1);
    config.probe_rtt = Duration::from_millis(300);
    config.num_indirect_probes = NonZeroUsize::new(3).unwrap();
    config.max_transmissions = NonZeroU8::new(10).unwrap();
    config.suspect_to_down_after = Duration::from_secs(3);
    let mut nodes: Vec<FocaNode> = (1..=MEMBERS)
        .map(|id| {
            let rng = StdRng::seed_from_u64(seed * 100 + u64::from(id));
            Foca::new(address(id), config.clone(), rng, PostcardCodec)
        })
        .collect();
    let mut outcome = Outcome { views: Vec::new(), declared: BTreeSet::new(), refuted: BTreeSet::new() };
    // Ordered by time, then by scheduling order.
    let mut queue: BTreeMap<(u64, u64), (u16, ScheduledEvent)> = BTreeMap::new();
    let mut seq = 0;
    let mut drain = |queue: &mut BTreeMap<(u64, u64), (u16, ScheduledEvent)>,
                     me: u16,
                     now: u64,
                     runtime: &mut AccumulatingRuntime<SocketAddrV4>| {
        while let Some((to, data)) = runtime.to_send() {
            seq += 1;
            queue.insert((now + 10, seq), (to.port(), ScheduledEvent::Data(data.to_vec())));
        }
        while let Some((after, timer)) = runtime.to_schedule() {
            seq += 1;
            queue.insert((now + after.as_millis() as u64, seq), (me, ScheduledEvent::Timer(timer)));
        }
    };
    for me in 1..=MEMBERS {
        let mut runtime = AccumulatingRuntime::default();
        let others = (1..=MEMBERS).filter(|id| *id != me).map(|id| Member::alive(address(id)));
        nodes[usize::from(me) - 1].apply_many(others, false, &mut runtime).unwrap();
        drain(&mut queue, me, u64::from(me) * 150, &mut runtime);
    }
    let mut checkpoints = CHECKPOINTS.into_iter().peekable();
    while let Some(checkpoint) = checkpoints.peek().copied() {
        let Some(((now, _), (me, event))) = queue.pop_first() else { break };
        if now > checkpoint {
            record_views(&mut outcome, &nodes, checkpoint);
            checkpoints.next();
        }
        if me == CRASHED && now >= 10_000 {
            continue;
        }
        if me == PAUSED && (20_000..22_200).contains(&now) {
            let next_seq = queue.range((22_200, 0)..(22_201, 0)).next_back().map_or(0, |((_, seq), _)| seq + 1);
            queue.insert((22_200, next_seq), (me, event));
            continue;
        }
        let (node, mut runtime) = (&mut nodes[usize::from(me) - 1], AccumulatingRuntime::default());
        // foca returns an error when a period is cut short, as after a pause, but keeps working.
        let _ = match event {
            ScheduledEvent::Timer(timer) => node.handle_timer(timer, &mut runtime),
            ScheduledEvent::Data(data) => node.handle_data(&data, &mut runtime),
        };
        for member in node.iter_membership_state() {
            if member.state() == State::Down {
                outcome.declared.insert(member.id().port());
            }
            if member.incarnation() > 0 && member.state() == State::Alive {
                outcome.refuted.insert(member.id().port());
            }
        }
        drain(&mut queue, me, now, &mut runtime);
    }
    outcome
}

/// Records every member's view.
fn record_views(outcome: &mut Outcome, nodes: &[FocaNode], checkpoint: u64) {
    let mut views = Views::new();
    for me in live_members(checkpoint) {
        for member in nodes[usize::from(me) - 1].iter_membership_state() {
            views.insert((me, member.id().port()), member.state() != State::Down);
        }
    }
    outcome.views.push(views);
}

#[test]
fn swim_matches_foca_on_a_crash_and_a_pause() {
    let mut refuted = [0, 0];
    for seed in 1..=10 {
        let (ours, theirs) = (run_faultline(seed), run_foca(seed));
        assert_eq!(ours.views, theirs.views, "seed {seed}");
        assert_eq!(ours.declared, BTreeSet::from([CRASHED]), "seed {seed}");
        assert_eq!(theirs.declared, ours.declared, "seed {seed}");
        for (count, outcome) in refuted.iter_mut().zip([&ours, &theirs]) {
            *count += usize::from(outcome.refuted.contains(&PAUSED));
        }
        let is_alive_everywhere =
            |at: usize, id: u16| ours.views[at].iter().all(|((_, other), alive)| *other != id || *alive);
        assert!(
            is_alive_everywhere(0, CRASHED)
                && !is_alive_everywhere(1, CRASHED)
                && !is_alive_everywhere(2, CRASHED)
                && is_alive_everywhere(2, PAUSED),
            "seed {seed}"
        );
    }
    // Whether the paused member was probed depends on the seed. Usually it was, and it refuted the suspicion.
    assert!(refuted.iter().all(|count| *count >= 5), "refutations in 10 seeds: {refuted:?}");
}
