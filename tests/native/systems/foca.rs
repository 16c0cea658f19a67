//! Differential test of our SWIM against the foca crate. Of 5 members, one crashes at 10 s and one pauses at 20 s for
//! 2.2 s. Both implementations must reach the same membership views.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::num::{NonZeroU8, NonZeroUsize};
use std::rc::Rc;
use std::time::Duration;

use faultline::model::{Fact, What};
use faultline::scenario::{Document, Run};
use faultline::sim::Time;
use faultline::systems::membership::swim::Standing;
use foca::{AccumulatingRuntime, Config, Foca, Member, NoCustomBroadcast, PostcardCodec, State, Timer};
use rand::SeedableRng;
use rand::rngs::StdRng;

const COUNT: u16 = 5;
const DEAD: u16 = 3;
const STILL: u16 = 4;
/// When views are compared, in milliseconds: before any fault, once the crash must be known, and at the end.
const LOOKS: [u64; 3] = [9_000, 19_500, 60_000];

/// Whether each live member considers each other member alive.
type Views = BTreeMap<(u16, u16), bool>;

/// The externally visible outcome of a run.
#[derive(Debug, PartialEq)]
struct Seen {
    views: Vec<Views>,
    /// Members that any member ever declared failed.
    declared: BTreeSet<u16>,
    /// Members that refuted a suspicion.
    refuted: BTreeSet<u16>,
}

fn living(at: u64) -> impl Iterator<Item = u16> {
    (1..=COUNT).filter(move |who| *who != DEAD || at < 10_000)
}

/// Runs the script on our implementation.
fn ours(seed: u64) -> Seen {
    let text = "name = \"group\"\ntitle = \"A group\"\nlength = \"60s\"\n\
        [[groups]]\nname = \"members\"\nprefix = \"m\"\nkind = \"member\"\ncount = 5\n\
        config = { period = \"1s\", timeout = \"300ms\", patience = 1 }\n\
        [[links]]\nbetween = [\"members\", \"members\"]\ndelay.constant = \"10ms\"\n\
        [[cues]]\nat = \"10s\"\nthen = [{ kill = { node = \"m-3\" } }]\n\
        [[cues]]\nat = \"20s\"\nthen = [{ pause = { node = \"m-4\" } }]\n\
        [[cues]]\nat = \"22200ms\"\nthen = [{ resume = { node = \"m-4\" } }]\n";
    let document = Document::from_toml(text).unwrap_or_else(|problems| panic!("{problems:?}"));
    let mut run = Run::new(Rc::new(document), seed).expect("it is in order");
    let mut seen = Seen { views: Vec::new(), declared: BTreeSet::new(), refuted: BTreeSet::new() };
    let mut views = Views::new();
    for look in LOOKS {
        let mut records = Vec::new();
        run.run_until(Time(look * 1_000), &mut records);
        let number = |node| run.world.name(node)[2..].parse::<u16>().expect("m-1");
        for record in &records {
            let me = number(record.node);
            match &record.what {
                What::Fact(Fact::Listed { nodes }) => {
                    views.extend(nodes.iter().map(|node| ((me, number(*node)), true)))
                }
                What::Fact(Fact::Believes { node, standing, .. }) => {
                    views.insert((me, number(*node)), matches!(standing, Standing::Alive | Standing::Suspect));
                    if *standing == Standing::Faulty {
                        seen.declared.insert(number(*node));
                    }
                }
                What::Fact(Fact::Incarnated { incarnation }) if incarnation.number > 0 => {
                    seen.refuted.insert(me);
                }
                _ => {}
            }
        }
        let up: Vec<u16> = living(look).collect();
        seen.views.push(views.iter().filter(|((me, _), _)| up.contains(me)).map(|(key, view)| (*key, *view)).collect());
    }
    seen
}

type Theirs = Foca<SocketAddrV4, PostcardCodec, StdRng, NoCustomBroadcast>;

/// An event for a foca member.
enum Event {
    Timer(Timer<SocketAddrV4>),
    Data(Vec<u8>),
}

fn address(who: u16) -> SocketAddrV4 {
    SocketAddrV4::new(Ipv4Addr::LOCALHOST, who)
}

/// Runs the script on foca. Messages take 10 ms, and a paused member receives its backlog when it resumes.
fn theirs(seed: u64) -> Seen {
    let mut config = Config::simple();
    config.probe_period = Duration::from_secs(1);
    config.probe_rtt = Duration::from_millis(300);
    config.num_indirect_probes = NonZeroUsize::new(3).expect("three");
    config.max_transmissions = NonZeroU8::new(10).expect("ten");
    config.suspect_to_down_after = Duration::from_secs(3);
    let mut nodes: Vec<Theirs> = (1..=COUNT)
        .map(|who| {
            let luck = StdRng::seed_from_u64(seed * 100 + u64::from(who));
            Foca::new(address(who), config.clone(), luck, PostcardCodec)
        })
        .collect();
    let mut seen = Seen { views: Vec::new(), declared: BTreeSet::new(), refuted: BTreeSet::new() };
    // Ordered by time, then by scheduling order.
    let mut queue: BTreeMap<(u64, u64), (u16, Event)> = BTreeMap::new();
    let mut number = 0;
    let mut take = |queue: &mut BTreeMap<(u64, u64), (u16, Event)>,
                    me: u16,
                    now: u64,
                    runtime: &mut AccumulatingRuntime<SocketAddrV4>| {
        while let Some((to, data)) = runtime.to_send() {
            number += 1;
            queue.insert((now + 10, number), (to.port(), Event::Data(data.to_vec())));
        }
        while let Some((after, timer)) = runtime.to_schedule() {
            number += 1;
            queue.insert((now + after.as_millis() as u64, number), (me, Event::Timer(timer)));
        }
    };
    for me in 1..=COUNT {
        let mut runtime = AccumulatingRuntime::default();
        let others = (1..=COUNT).filter(|who| *who != me).map(|who| Member::alive(address(who)));
        nodes[usize::from(me) - 1].apply_many(others, false, &mut runtime).expect("they are taken in");
        take(&mut queue, me, u64::from(me) * 150, &mut runtime);
    }
    let mut looks = LOOKS.into_iter().peekable();
    while let Some(look) = looks.peek().copied() {
        let Some(((now, _), (me, event))) = queue.pop_first() else { break };
        if now > look {
            look_at_all(&mut seen, &nodes, look);
            looks.next();
        }
        if me == DEAD && now >= 10_000 {
            continue;
        }
        if me == STILL && (20_000..22_200).contains(&now) {
            let later = queue.range((22_200, 0)..(22_201, 0)).next_back().map_or(0, |((_, number), _)| number + 1);
            queue.insert((22_200, later), (me, event));
            continue;
        }
        let (node, mut runtime) = (&mut nodes[usize::from(me) - 1], AccumulatingRuntime::default());
        // foca returns an error when a period is cut short, as after a pause, but keeps working.
        let _ = match event {
            Event::Timer(timer) => node.handle_timer(timer, &mut runtime),
            Event::Data(data) => node.handle_data(&data, &mut runtime),
        };
        for member in node.iter_membership_state() {
            if member.state() == State::Down {
                seen.declared.insert(member.id().port());
            }
            if member.incarnation() > 0 && member.state() == State::Alive {
                seen.refuted.insert(member.id().port());
            }
        }
        take(&mut queue, me, now, &mut runtime);
    }
    seen
}

/// Records every member's view.
fn look_at_all(seen: &mut Seen, nodes: &[Theirs], look: u64) {
    let mut views = Views::new();
    for me in living(look) {
        for member in nodes[usize::from(me) - 1].iter_membership_state() {
            views.insert((me, member.id().port()), member.state() != State::Down);
        }
    }
    seen.views.push(views);
}

#[test]
fn swim_matches_foca_on_a_crash_and_a_pause() {
    let mut refuted = [0, 0];
    for seed in 1..=10 {
        let (ours, theirs) = (ours(seed), theirs(seed));
        assert_eq!(ours.views, theirs.views, "seed {seed}");
        assert_eq!(ours.declared, BTreeSet::from([DEAD]), "seed {seed}");
        assert_eq!(theirs.declared, ours.declared, "seed {seed}");
        for (count, seen) in refuted.iter_mut().zip([&ours, &theirs]) {
            *count += usize::from(seen.refuted.contains(&STILL));
        }
        let known = |at: usize, who: u16| ours.views[at].iter().all(|((_, other), alive)| *other != who || *alive);
        assert!(known(0, DEAD) && !known(1, DEAD) && !known(2, DEAD) && known(2, STILL), "seed {seed}");
    }
    // Whether the paused member was probed depends on the seed. Usually it was, and it refuted the suspicion.
    assert!(refuted.iter().all(|count| *count >= 5), "refutations in 10 seeds: {refuted:?}");
}
