//! Interactions of faults with other faults, queue disciplines and new nodes, and the resulting metrics and verdicts.
//! Expected times are calculated from the documents, in milliseconds.

use faultline::model::{Record, RecordKind};
use faultline::scenario::{Run, SimAction};
use faultline::sim::{Choice, Discipline, DropReason, Micros, NodeId, Payload, Status, Time};
use faultline::trace::causal_graph::CausalGraph;
use faultline::trace::export::{ExportInput, csv, shiviz};
use faultline::trace::load::{Load, windows};
use faultline::trace::spans::{TimeCategory, critical_path, spans};

use crate::shared::sim::{parse_document, scenario, start_run};
use crate::shared::station::{HOLD, PAUSE, RELEASE, RESUME, client_config, single_server};

const END: Time = Time(20_000_000);
const SECOND: Micros = Micros::secs(1);

struct FinishedRun {
    run: Run,
    records: Vec<Record>,
}

fn simulate(server_config: &str, clients: &[String], triggers: &[(u64, &str)]) -> FinishedRun {
    let (mut run, mut records) =
        (start_run(parse_document(&single_server(server_config, clients, triggers)), 1), Vec::new());
    run.run_until(END, &mut records);
    assert_eq!((run.violation_count(), run.world.in_flight()), (0, 0), "no violations and no messages in flight");
    FinishedRun { run, records }
}

impl FinishedRun {
    fn times_of(&self, is_match: impl Fn(&RecordKind) -> bool) -> Vec<u64> {
        self.records.iter().filter(|record| is_match(&record.what)).map(|record| record.at.0 / 1_000).collect()
    }
    fn served_at(&self) -> Vec<u64> {
        self.times_of(|kind| matches!(kind, RecordKind::Served { .. }))
    }
    fn lost_at(&self, reason: DropReason) -> Vec<u64> {
        self.times_of(|kind| matches!(kind, RecordKind::Lost { why: actual, .. } if *actual == reason))
    }
    /// The server's per-second metrics from a given second on, computed without earlier records.
    fn loads(&self, from: u64) -> Vec<Load> {
        let from = Time(from * SECOND.0);
        windows(
            &self.records.iter().filter(|record| record.at >= from).collect::<Vec<_>>(),
            &self.run.world,
            from,
            SECOND,
        )
    }
    /// The server's utilization in percent over 5 s from a given second on.
    fn utilization(&self, from: u64) -> Vec<u64> {
        self.loads(from)[..5].iter().map(|load| 100 * load.busy.0 / load.capacity.0.max(1)).collect()
    }
}

#[test]
fn new_node_does_not_bridge_a_partition() {
    for partition in ["{ isolate.node = 's-1' }", "{ isolate.node = 'a' }", "{ partition.sides = [['a'], ['s']] }"] {
        let add = (300, "{ add.what = 'a' }");
        assert_eq!(
            simulate("", &[client_config(1, 1_000, 10)], &[(100, partition), add]).lost_at(DropReason::Cut),
            [1_050, 1_350],
            "{partition}"
        );
        for repair in ["{ heal-all = {} }", "{ rejoin.node = 's' }", "{ heal.between = ['a-1', 's-1'] }"] {
            let repaired = simulate("", &[client_config(1, 1_000, 10)], &[(100, partition), (200, repair), add]);
            assert_eq!(repaired.served_at(), [1_110, 1_410], "{partition}, {repair}");
        }
    }
    // A node on neither side keeps all its links.
    let triggers = [(100, "{ partition.sides = [['a-1'], ['s']] }"), (300, "{ add.what = 'a' }")];
    assert_eq!(simulate("", &[client_config(1, 1_000, 10)], &triggers).served_at(), [1_410]);
    let removed =
        simulate("", &[client_config(1, 1_000, 10)], &[(100, "{ isolate.node = 's-1' }, { remove.node = 's-1' }")]);
    assert!(removed.run.world.partitions().is_empty());
}

#[test]
fn removing_a_link_ends_its_held_messages() {
    let after = |action| simulate("", &[client_config(2, 300, 10)], &[(100, HOLD), (1_000, action)]);
    assert_eq!(after("{ unwire.between = ['a', 's'] }").lost_at(DropReason::NoLink), [1_000, 1_000]);
    assert_eq!(after("{ remove.node = 's' }").lost_at(DropReason::NoLink), [1_000, 1_000]);
    assert_eq!(after("{ remove.node = 'a' }").served_at(), [1_010, 1_020]);
    assert_eq!(after("{ cut.between = ['a', 's'] }, { remove.node = 'a' }").lost_at(DropReason::Cut), [1_000, 1_000]);
}

#[test]
fn held_message_is_delayed_from_now_and_its_duplicate_follows() {
    let after = |actions: &str| simulate("", &[client_config(2, 300, 10)], &[(100, HOLD), (1_000, actions)]);
    let first =
        after(RELEASE).records.iter().find(|record| record.what.as_send().is_some()).expect("a sent message").id.0;
    let delayed = after(&format!("{RELEASE}, {{ delay = {{ message = {first}, by = '1s' }} }}"));
    assert_eq!(delayed.served_at(), [1_010, 2_010]);
    let number =
        |record: Record| if let RecordKind::Arrived { message, .. } = record.what { message.number() } else { None };
    let duplicated = after(&format!("{{ duplicate.message = {first} }}, {RELEASE}"));
    let numbers: Vec<u64> = duplicated.records.into_iter().filter_map(number).collect();
    assert!(matches!(numbers[..], [original, copy, other] if original == copy && copy < other), "{numbers:?}");
}

#[test]
fn raising_bandwidth_does_not_increase_the_backlog() {
    let set_bandwidth = |bytes: u32| format!("{{ link = {{ between = ['a', 's'], bandwidth = {bytes} }} }}");
    let result =
        simulate("", &[client_config(6, 100, 1)], &[(0, &set_bandwidth(64)), (350, &set_bandwidth(1_000_000))]);
    assert_eq!((result.served_at().len(), result.lost_at(DropReason::Congested).len()), (6, 0));
}

#[test]
fn removing_a_node_ends_its_work_and_counts_it_as_service() {
    for end in ["{ kill.node = 's' }", "{ remove.node = 's' }"] {
        let ended = simulate("", &[client_config(3, 400, 5_000)], &[(2_000, end)]);
        assert_eq!((ended.lost_at(DropReason::Died), ended.utilization(0)), (vec![2_000; 3], vec![50, 100, 0, 0, 0]));
        assert_eq!(ended.loads(0).iter().fold((0, 0), |(a, s), load| (a + load.arrived, s + load.served)), (3, 0));
    }
}

#[test]
fn zero_work_message_bypasses_the_queue_after_a_pause() {
    let client = client_config(1, 400, 3_000) + ", cancel = true, timeout = '1s'";
    assert_eq!(simulate("", &[client], &[(1_000, PAUSE), (2_000, RESUME)]).lost_at(DropReason::Recalled), [2_000]);
}

#[test]
fn arrival_during_pause_preempts_on_resume_and_pause_is_not_service() {
    for discipline in ["priority-preemptive", "lifo-preemptive", "shortest-remaining"] {
        let clients = [client_config(1, 400, 2_000) + ", class = 5", client_config(1, 1_400, 100)];
        let paused = simulate(&format!("discipline = '{discipline}'"), &clients, &[(1_000, PAUSE), (3_000, RESUME)]);
        assert_eq!(
            (paused.served_at(), paused.utilization(0)),
            (vec![3_100, 4_600], vec![50, 0, 0, 100, 60]),
            "{discipline}"
        );
        assert_eq!(paused.times_of(|kind| matches!(kind, RecordKind::Served { took: Micros(2_000_000), .. })), [4_600]);
    }
}

#[test]
fn paused_node_receives_setting_changes_on_resume() {
    let set = "{ set = { node = 's', field = 'weight', value = 3 } }";
    let paused = simulate("", &[client_config(1, 5_000, 1)], &[(100, PAUSE), (200, set), (900, RESUME)]);
    assert_eq!(paused.times_of(|kind| kind.as_send().is_some_and(|(_, message, _)| message.name() == "Weight")), [900]);
}

#[test]
fn node_slowdown_applies_to_queued_work_of_known_or_unknown_length() {
    for discipline in ["fifo", "shortest", "shortest-remaining"] {
        let triggers = [(500, "{ slow = { node = 's', factor = 10 } }")];
        let slowed = simulate(&format!("discipline = '{discipline}'"), &[client_config(2, 100, 1_000)], &triggers);
        assert_eq!(slowed.served_at(), [1_200, 11_200], "{discipline}");
    }
}

#[test]
fn crashed_node_can_lose_its_disk_once() {
    let mut run = Run::new(scenario("chat"), 1).unwrap();
    run.run_until(Time(3_000_000), &mut ());
    let kill = |disk| run.act(&SimAction::Kill { node: "history-1".to_owned(), disk }, &mut ()).is_ok();
    assert_eq!([false, false, true, true].map(kill), [true, false, true, false]);
}

#[test]
fn span_reports_work_dropped_by_a_gray_failure() {
    let faulty = simulate("", &[client_config(1, 400, 10)], &[(100, "{ lie = { node = 's', share = 1 } }")]);
    let spans = spans(&CausalGraph::new(faulty.records.iter()));
    assert!(spans.iter().any(|span| (span.lost, span.served) == (Some(DropReason::Swallowed), Micros::ms(10))));
}

#[test]
fn utilization_is_independent_of_queue_discipline() {
    for discipline in Discipline::WORDS {
        let clients = [client_config(1, 400, 2_000) + ", class = 1", client_config(2, 500, 500)];
        // Adding cores later must not change past utilization.
        let triggers = [(6_000, "{ cores = { node = 's', count = 3 } }")];
        let served = simulate(&format!("discipline = '{discipline}'"), &clients, &triggers);
        assert_eq!(served.utilization(0), [50, 100, 100, 50, 0], "{discipline}");
        assert_eq!(served.utilization(2), [100, 50, 0, 0, 0], "{discipline}");
    }
}

#[test]
fn records_keep_historical_core_counts_without_growing() {
    let cores = |count: u32| format!("{{ cores = {{ node = 's', count = {count} }} }}");
    let triggers =
        [(500, &*cores(2)), (2_000, PAUSE), (2_000, RESUME), (2_000, &cores(4)), (4_000, "{ remove.node = 's' }")];
    let scaled = simulate("", &[client_config(1, 400, 9_000)], &triggers);
    assert_eq!((scaled.utilization(1), scaled.utilization(3)), (vec![50, 25, 25, 0, 0], vec![25, 0, 0, 0, 0]));
    assert!(size_of::<Record>() <= 120);
}

fn fault_plan(name: &str, faults: &str, extra: &str) -> String {
    format!("[[plans]]\nname = '{name}'\nfaults = [{faults}]\nevery = '1s'\nrepair = '700ms'\n{extra}\n")
}

#[test]
fn queue_length_and_utilization_match_per_step_counts() {
    let client = |class| format!("rate = 9, class = {class}, cancel = true, timeout = '400ms'");
    let triggers =
        [(5_000, "{ cores = { node = 's', count = 3 } }"), (12_000, "{ cores = { node = 's', count = 1 } }")];
    for (seed, discipline) in (0..90).zip(Discipline::WORDS.iter().cycle()) {
        let server_config = format!("discipline = '{discipline}'\ninbox = 8\nservice.exponential.mean = '90ms'");
        let faults = fault_plan("p", "'kill', 'pause', 'slow', 'lie'", "targets = ['s']");
        let mut run = start_run(
            parse_document(&(single_server(&server_config, &[client(0), client(1)], &triggers) + &faults)),
            seed,
        );
        let (mut records, mut counted) = (Vec::new(), (0, 0));
        while run.world.now() < END {
            let (server, since) = (run.world.node(NodeId(2)).unwrap(), run.world.now());
            let cores = if *discipline == "sharing" { server.machine.cores as usize } else { usize::MAX };
            let busy = if server.status == Status::Up { server.serving().count().min(cores) } else { 0 };
            let waiting = server.queue_len();
            run.step(&mut records);
            let elapsed = run.world.now().since(since).0;
            counted = (counted.0 + busy as u64 * elapsed, counted.1 + waiting as u64 * elapsed);
        }
        let loads = FinishedRun { run, records }.loads(0);
        let reported = loads.iter().fold((0, 0), |(busy, waited), load| (busy + load.busy.0, waited + load.waited.0));
        assert_eq!(reported, counted, "{discipline}, seed {seed}");
        assert!(counted.0 > 0 && loads.iter().all(|load| load.busy <= load.capacity));
    }
}

#[test]
fn fault_duration_matches_the_log_despite_other_repairs() {
    let faults = "'kill', 'full-disk', 'slow', 'isolate', 'mute', 'deafen', 'slow-links', 'lossy-links'";
    let plans = ["p", "q", "r"].map(|name| fault_plan(name, faults, "most = 2")).concat();
    let text = single_server("", &[client_config(1, 1, 1)], &[]) + &plans;
    for seed in 0..100 {
        let (mut run, mut active_faults, mut max_active) =
            (start_run(parse_document(&text), seed), Vec::<String>::new(), 0);
        while run.world.now() < END {
            let mut records = Vec::new();
            run.step(&mut records);
            for record in records {
                let RecordKind::Note(line) = record.what else { continue };
                match line.strip_suffix(" ended") {
                    Some(ended) => active_faults.retain(|fault| *fault != ended.replace(" on ", " ")),
                    None => active_faults.push(line.to_string()),
                }
            }
            max_active = max_active.max(active_faults.len());
            let has =
                |fault: &str, node: &str| active_faults.iter().any(|line| line.ends_with(&format!(" {fault} {node}")));
            for (_, node) in run.world.nodes() {
                let (link, name, other) = (&node.links[0], &*node.name, run.world.name(node.links[0].to));
                let either = |fault| has(fault, name) || has(fault, other);
                let pairs = [
                    (node.status == Status::Crashed, has("kill", name)),
                    (node.disk.full, has("full-disk", name)),
                    (node.slow > 1_000, has("slow", name)),
                    (link.cut, either("isolate") || has("cut-outgoing", name) || has("cut-incoming", other)),
                    (link.profile.reorder > 0.0, either("slow-links")),
                    (link.profile.loss > 0.0, either("lossy-links")),
                ];
                assert!(
                    pairs.iter().all(|(is_active, is_logged)| is_active == is_logged),
                    "seed {seed}, {name}: {pairs:?} in {active_faults:?}"
                );
            }
        }
        assert!(max_active > 1, "faults overlap");
    }
}

#[test]
fn fault_plan_targets_a_custom_named_member() {
    let triggers = [(0, "{ add = { what = 's', name = 'spare' } }, { remove.node = 's-1' }")];
    let result = simulate(&fault_plan("p", "'kill'", "targets = ['s']"), &[client_config(1, 1, 1)], &triggers);
    assert!(!result.times_of(|kind| matches!(kind, RecordKind::Crashed { .. })).is_empty());
}

#[test]
fn new_link_does_not_bridge_a_partition_and_empty_side_can_rejoin() {
    let triggers = [(100, "{ isolate.node = 's' }, { unwire.between = ['a', 's'] }, { wire.between = ['a', 's'] }")];
    assert_eq!(simulate("", &[client_config(1, 1_000, 10)], &triggers).lost_at(DropReason::Cut), [1_050]);
    let actions =
        "{ partition.sides = [['a'], ['s']] }, { remove.node = 's' }, { rejoin.node = 's' }, { add.what = 's' }";
    assert_eq!(simulate("", &[client_config(1, 1_000, 10)], &[(100, actions)]).served_at(), [1_110]);
}

#[test]
fn request_expired_during_pause_does_not_preempt_and_counts_as_queued() {
    let clients = [client_config(1, 400, 2_000), client_config(1, 1_400, 100) + ", patience.constant = '300ms'"];
    let paused = simulate("discipline = 'lifo-preemptive'", &clients, &[(1_000, PAUSE), (3_000, RESUME)]);
    assert_eq!((paused.lost_at(DropReason::Shed), paused.served_at()), (vec![3_000], vec![4_500]));
    let shed = paused.records.iter().find(|record| matches!(record.what, RecordKind::Lost { .. })).unwrap();
    let segments = critical_path(&CausalGraph::new(paused.records.iter()), shed.id);
    let segments: Vec<_> = segments.iter().map(|segment| (segment.spent, segment.until.since(segment.from))).collect();
    assert_eq!(segments, [(TimeCategory::Network, Micros::ms(100)), (TimeCategory::Queue, Micros::ms(1_500))]);
}

#[test]
fn dropping_one_of_identical_messages_drops_the_selected_one() {
    let client = client_config(5, 1_000, 1) + ", cancel = true, timeout = '150ms'";
    let killed = simulate("", &[client], &[(5_000, PAUSE), (5_500, "{ kill.node = 's' }")]);
    let died =
        spans(&CausalGraph::new(killed.records.iter())).into_iter().filter(|span| span.lost == Some(DropReason::Died));
    assert_eq!(died.map(|span| span.sent.0 / 1_000).collect::<Vec<_>>(), [5_000, 5_150]);
}

/// The time of the first violation at a station that responds after 201 ms, twice a second.
fn first_violation_at(property: &str, triggers: &[(u64, &str)]) -> Option<u64> {
    let mut run = start_run(
        parse_document(
            &single_server("", &[client_config(0, 500, 1)], triggers)
                .replace("'messages'", &format!("{{ {property} }}")),
        ),
        1,
    );
    run.run_until(END, &mut ());
    run.violations().first().map(|violation| violation.at.0 / 1_000)
}

fn always(condition: &str) -> String {
    format!("always = {{ name = 'p', from = '3s', holds.measure = {{ name = 'sojourn', {condition} }} }}")
}

#[test]
fn absence_of_responses_does_not_satisfy_a_property() {
    let goodput = always("stat = 'rate', above = 0, over = '2s'");
    assert_eq!(first_violation_at(&goodput, &[]), None);
    assert_eq!(first_violation_at(&goodput, &[(0, "{ kill.node = 's' }")]), Some(3_000), "the server never responds");
    let kill_client = [(3_900, "{ kill.node = 'a' }")];
    assert_eq!(first_violation_at(&goodput, &kill_client), Some(6_000), "the run has no more events");
    let recovery =
        "eventually = { name = 'p', after.after = '6s', within = '1s', holds.is = { node = 'a', state = 'up' } }";
    assert_eq!((first_violation_at(recovery, &[]), first_violation_at(recovery, &kill_client)), (None, Some(7_000)));
}

#[test]
fn maximum_is_exact_over_any_window() {
    for stat in ["max", "p99"] {
        assert_eq!(first_violation_at(&always(&format!("stat = '{stat}', below = '201001us'")), &[]), None);
        assert_eq!(
            first_violation_at(&always(&format!("stat = '{stat}', below = '201ms', over = '1ms'")), &[]),
            Some(3_000)
        );
    }
}

#[test]
fn removed_node_keeps_its_group_and_does_not_host_its_namesake() {
    let add = "{ add = { what = 's', name = 'x' } }";
    let triggers = [(100, add), (2_000, "{ remove.node = 'x' }"), (3_000, add)];
    let property = "always = { name = 'p', holds.not.happened = { what = 'removed', at = 's' } }";
    assert_eq!(first_violation_at(property, &triggers), Some(2_000));
    let FinishedRun { run, records } = simulate("", &[client_config(9, 500, 1)], &triggers);
    let log = shiviz(&ExportInput::new(&records, &run.world, &run.metrics, "", Time::ZERO));
    assert_eq!((log.matches("\nx {\"x\":1}").count(), log.matches("\nx#2 {\"x#2\":1}").count()), (1, 1));
}

#[test]
fn summarized_windows_produce_no_rows() {
    let mut run = start_run(parse_document(&single_server("", &[client_config(0, 500, 1)], &[])), 1);
    run.run_until(Time(1_300 * SECOND.0), &mut ());
    let rows = csv(&ExportInput::new(&[], &run.world, &run.metrics, "", Time(95 * SECOND.0)));
    assert!(rows.lines().nth(1).is_some_and(|row| row.starts_with("100000000,500000,1,")));
}

#[test]
fn downtime_starts_at_the_crash_despite_later_losses() {
    let text = "name = 't'\ntitle = 't'\nchecks = ['membership']
        groups = [{ name = 'm', kind = 'member', count = 4, config = { detects = '3s', period = '500ms', timeout = '150ms' } }]
        links = [{ between = ['m', 'm'], delay.constant = '10ms' }]
        cues = [{ at = '5s', then = [{ kill.node = 'm-1' }] }, { at = '7s', then = [{ kill = { node = 'm-1', disk = true } }] }]";
    let mut run = start_run(parse_document(text), 1);
    run.run_until(END, &mut ());
    assert_eq!(run.violations().first().map(|violation| violation.at.0 / SECOND.0), Some(8));
}

#[test]
fn isolated_nodes_rejoin_independently() {
    let triggers = [
        (100, "{ isolate.node = 'a-1' }, { isolate.node = 's-1' }"),
        (200, "{ rejoin.node = 's-1' }"),
        (1_500, "{ rejoin.node = 'a-1' }"),
    ];
    let result = simulate("", &[client_config(2, 1_000, 10), client_config(1, 500, 10)], &triggers);
    assert_eq!((result.lost_at(DropReason::Cut), result.served_at()), (vec![1_050], vec![610, 2_110]));
}

#[test]
fn fifo_link_does_not_wait_for_removed_messages() {
    let speed_up = [(1_100, "{ link = { between = ['a', 's'], delay.constant = '10ms' } }")];
    let text = single_server("", &[client_config(2, 1_000, 10)], &speed_up).replace("'100ms'", "'5s'\nfifo = true");
    let mut run = start_run(parse_document(&text), 1);
    run.run_until(Time(1_200_000), &mut ());
    let message = run.world.flights().next().expect("the first request is in flight").record.0;
    for (action, expected) in
        [(None, 6_020), (Some(SimAction::Drop { message }), 2_020), (Some(SimAction::Hurry { message }), 2_020)]
    {
        let mut result = FinishedRun { run: run.clone(), records: Vec::new() };
        action.iter().for_each(|action| result.run.act(action, &mut ()).unwrap());
        result.run.run_until(END, &mut result.records);
        assert_eq!(result.served_at().last(), Some(&expected), "{action:?}");
    }
}

#[test]
fn added_node_with_an_invalid_name_is_rejected() {
    let add = SimAction::Add { what: "s".to_owned(), name: Some("a b".to_owned()) };
    let error = start_run(parse_document(&single_server("", &[], &[])), 1)
        .act(&add, &mut ())
        .expect_err("names cannot contain spaces");
    assert!(error.contains("letters, digits"), "{error}");
}
