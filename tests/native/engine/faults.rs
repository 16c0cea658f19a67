//! Injects each fault into a small chat service and compares the transcript with tests/golden/faults.
//! `UPDATE_GOLDEN=1 cargo test --test native faults` updates the files; review the diff.

use crate::shared::station::{HOLD, PAUSE, RELEASE, RESUME, client_config, single_server};
use crate::shared::{assert_golden, binary};

/// One node of each kind, with simple delays: 10 ms per link, 2 ms per write, and no service times.
const CHAT: &str = r#"
name = "small-chat"
title = "A small chat"
seed = 5
length = "10s"
checks = ["messages"]

[[groups]]
name = "person"
kind = "client"
config = { rate = 2.0, conversations = 1, sync = "60s" }
[[groups]]
name = "balancer"
kind = "balancer"
service = { constant = "0s" }
[[groups]]
name = "gateway"
kind = "gateway"
service = { constant = "0s" }
config = { refresh = "60s" }
[[groups]]
name = "sender"
kind = "sender"
service = { constant = "0s" }
[[groups]]
name = "history"
kind = "database"
service = { constant = "0s" }
disk = { constant = "2ms" }
count = 2
[[groups]]
name = "supervisor"
kind = "supervisor"
disk = { constant = "2ms" }

[[links]]
between = ["person", "balancer"]
delay.constant = "10ms"
[[links]]
between = ["person", "gateway"]
delay.constant = "10ms"
[[links]]
between = ["balancer", "gateway"]
delay.constant = "10ms"
[[links]]
between = ["gateway", "sender"]
delay.constant = "10ms"
[[links]]
between = ["sender", "history"]
delay.constant = "10ms"
[[links]]
between = ["history", "history"]
delay.constant = "10ms"
[[links]]
between = ["supervisor", "sender"]
delay.constant = "10ms"
[[links]]
between = ["supervisor", "gateway"]
delay.constant = "10ms"
[[links]]
between = ["supervisor", "history"]
delay.constant = "10ms"
"#;

/// Returns the transcript of the chat service with these actions applied at a given time.
#[track_caller]
fn transcript(at: &str, actions: &str, arguments: &[&str]) -> String {
    binary::trace(&format!("{CHAT}\n[[cues]]\nat = \"{at}\"\nthen = [{actions}]\n"), arguments)
}

#[test]
fn link_duplicates_messages() {
    let actions = "{ link = { between = [\"person\", \"gateway\"], duplicate = 0.5 } }";
    assert_golden!(
        "faults/duplicate.txt",
        transcript("1s", actions, &["--from", "1s", "--until", "2s", "--node", "person-1"])
    );
}

#[test]
fn link_reorders_messages() {
    let actions =
        "{ link = { between = [\"person\", \"gateway\"], reorder = 0.3, detour = { constant = \"400ms\" } } }";
    assert_golden!(
        "faults/reorder.txt",
        transcript("1s", actions, &["--from", "1s", "--until", "3s", "--node", "person-1"])
    );
}

#[test]
fn link_bandwidth_limit_delays_messages() {
    let actions = "{ link = { between = [\"gateway\", \"sender\"], bandwidth = 200, queue = 150 } }";
    assert_golden!(
        "faults/bandwidth.txt",
        transcript("1s", actions, &["--from", "1s", "--until", "4s", "--node", "gateway-1"])
    );
}

#[test]
fn actions_apply_to_in_flight_messages() {
    // A client message: sent at 1.344 s, due 10 ms later.
    let after =
        |action: &str| transcript("1350ms", action, &["--from", "1340ms", "--until", "1500ms", "--node", "person-1"]);
    assert_golden!("faults/drop.txt", after("{ drop = { message = 262 } }"));
    assert_golden!("faults/hurry.txt", after("{ hurry = { message = 262 } }"));
    assert_golden!("faults/delay.txt", after("{ delay = { message = 262, by = \"40ms\" } }"));
    assert_golden!("faults/duplicate-one.txt", after("{ duplicate = { message = 262 } }"));
}

#[test]
fn clock_offset_shifts_local_time() {
    // Latency is measured across two clocks: the author's and the reader's.
    let two_clients = CHAT.replace("kind = \"client\"\n", "kind = \"client\"\ncount = 2\n");
    let triggers = "
[[cues]]
at = \"2s\"
then = [{ clock = { node = \"person-2\", ahead = \"500ms\" } }]
";
    let kinds = ["--kind", "clock-set,measured,shown"];
    let arguments = ["--from", "1500ms", "--until", "2600ms", "--node", "person"];
    assert_golden!(
        "faults/clock-ahead.txt",
        binary::trace(&format!("{two_clients}{triggers}"), &[&arguments[..], &kinds].concat())
    );
}

#[test]
fn clock_drift_speeds_up_local_time() {
    let actions = "{ clock = { node = \"supervisor-1\", drift = 1000000 } }";
    let arguments = ["--from", "1s", "--until", "2s", "--node", "supervisor-1", "--kind", "clock-set,timer"];
    assert_golden!("faults/clock-drift.txt", transcript("1300ms", actions, &arguments));
}

#[test]
fn full_disk_recovers_after_space_is_freed_and_a_restart() {
    let triggers = "
[[cues]]
at = \"1s\"
then = [{ disk = { node = \"history-1\", full = true } }]
[[cues]]
at = \"1500ms\"
then = [{ disk = { node = \"history-1\", full = false } }]
[[cues]]
at = \"2s\"
then = [{ kill = { node = \"history-1\" } }, { restart = { node = \"history-1\" } }]
";
    let arguments = ["--from", "1s", "--until", "3500ms", "--node", "history"];
    assert_golden!("faults/full-disk.txt", binary::trace(&format!("{CHAT}{triggers}"), &arguments));
}

#[test]
fn faulty_disk_loses_acknowledged_writes() {
    let triggers = "
[[cues]]
at = \"1s\"
then = [{ disk = { node = \"person-1\", sync = false } }]
[[cues]]
at = \"2600ms\"
then = [{ kill = { node = \"person-1\" } }, { restart = { node = \"person-1\" } }]
";
    let arguments = ["--from", "1s", "--until", "4s", "--node", "person-1"];
    assert_golden!("faults/lost-sync.txt", binary::trace(&format!("{CHAT}{triggers}"), &arguments));
}

#[test]
fn high_latency_disk_delays_writes() {
    let actions = "{ disk = { node = \"history\", latency = { constant = \"150ms\" } } }";
    assert_golden!(
        "faults/slow-disk.txt",
        transcript("1s", actions, &["--from", "1s", "--until", "2s", "--node", "history", "--node", "sender-1"])
    );
}

#[test]
fn gray_failure_drops_work_but_passes_health_checks() {
    let actions = "{ lie = { node = \"sender-1\", share = 0.5 } }";
    let kinds = "lying,sent,arrived,lost";
    assert_golden!(
        "faults/lie.txt",
        transcript("1s", actions, &["--from", "1s", "--until", "2500ms", "--node", "sender-1", "--kind", kinds])
    );
}

#[test]
fn byzantine_node_corrupts_its_work() {
    let actions = "{ lie = { node = \"gateway-1\", share = 0.5, spoil = true } }";
    assert_golden!(
        "faults/spoil.txt",
        transcript("1s", actions, &["--from", "1s", "--until", "2500ms", "--node", "gateway-1"])
    );
}

#[test]
fn databases_are_partitioned_and_healed() {
    let triggers = "
[[cues]]
at = \"1s\"
then = [{ partition = { sides = [[\"history-1\", \"sender\"], [\"history-2\", \"supervisor\"]] } }]
[[cues]]
at = \"4s\"
then = [{ heal-all = {} }]
";
    let arguments = ["--from", "1s", "--until", "6s", "--node", "history", "--node", "supervisor-1"];
    assert_golden!("faults/partition.txt", binary::trace(&format!("{CHAT}{triggers}"), &arguments));
}

#[test]
fn node_is_isolated_and_rejoins() {
    let triggers = "
[[cues]]
at = \"1s\"
then = [{ isolate = { node = \"sender\" } }]
[[cues]]
at = \"1200ms\"
then = [{ rejoin = { node = \"sender\" } }]
";
    let arguments = ["--from", "1s", "--until", "2s", "--node", "sender-1"];
    assert_golden!("faults/isolate.txt", binary::trace(&format!("{CHAT}{triggers}"), &arguments));
}

#[test]
fn adding_cores_serves_requests_in_parallel() {
    // Each message takes 100 ms, so one core builds a backlog that four cores then share.
    let slow = CHAT.replace(
        "kind = \"sender\"\nservice = { constant = \"0s\" }",
        "kind = \"sender\"\ncores = 1\nservice = { constant = \"100ms\" }",
    );
    let triggers = "
[[cues]]
at = \"1s\"
then = [{ set = { node = \"person\", field = \"rate\", value = 20.0 } }]
[[cues]]
at = \"2s\"
then = [{ cores = { node = \"sender-1\", count = 4 } }]
";
    let arguments = ["--from", "1900ms", "--until", "2200ms", "--node", "sender-1", "--kind", "served,scaled,arrived"];
    assert_golden!("faults/cores.txt", binary::trace(&format!("{slow}{triggers}"), &arguments));
}

/// Two racks, a database in each, and the sender in the first.
fn chat_with_racks() -> String {
    let zoned = CHAT.replace("name = \"history\"\n", "name = \"history\"\nzones = [\"rack-a\", \"rack-b\"]\n");
    zoned.replace("name = \"sender\"\n", "name = \"sender\"\nzones = [\"rack-a\"]\n")
}

#[test]
fn rack_power_loss_crashes_its_nodes() {
    let triggers = "
[[cues]]
at = \"1s\"
then = [{ kill = { node = \"rack-a\" } }]
[[cues]]
at = \"3s\"
then = [{ restart = { node = \"rack-a\" } }]
";
    let arguments = ["--from", "1s", "--until", "4s", "--kind", "crashed,restarted,booted,note,accepted,suspected"];
    assert_golden!("faults/zone.txt", binary::trace(&format!("{}{triggers}", chat_with_racks()), &arguments));
}

#[test]
fn isolated_rack_keeps_working_internally() {
    let triggers = "
[[cues]]
at = \"1s\"
then = [{ isolate = { node = \"rack-a\" } }]
";
    let arguments = ["--from", "1s", "--until", "2s", "--node", "sender-1"];
    assert_golden!("faults/zone-isolated.txt", binary::trace(&format!("{}{triggers}", chat_with_racks()), &arguments));
}

#[test]
fn cross_region_links_add_latency() {
    let regions = "
[[regions]]
name = \"eu\"
zones = [\"rack-a\"]
round_trip = [\"0s\", \"90ms\"]
[[regions]]
name = \"us\"
zones = [\"rack-b\"]
round_trip = [\"90ms\", \"0s\"]
";
    // Links take 10 ms, plus 45 ms between regions. The primary is in the sender's region and the backup is not.
    let arguments = ["--from", "1300ms", "--until", "1600ms", "--node", "history"];
    assert_golden!("faults/regions.txt", binary::trace(&format!("{}{regions}", chat_with_racks()), &arguments));
}

#[test]
fn fault_plan_samples_faults_from_the_seed() {
    let plan = "
[[plans]]
name = \"a rough night\"
faults = [\"kill\", \"pause\", \"isolate\", \"full-disk\", \"lie\", \"skew\", \"lost-sync\"]
targets = [\"sender\", \"history\"]
every = \"2s\"
repair = \"500ms\"
up = \"1s\"
from = \"1s\"
";
    let kinds = "note,crashed,restarted,booted,paused,resumed,disk-full,disk-freed,lying,honest,clock-set,sync-lost,sync-kept,unsynced";
    assert_golden!(
        "faults/plan.txt",
        binary::trace(&format!("{CHAT}{plan}"), &["--from", "1s", "--until", "20s", "--kind", kinds])
    );
}

#[test]
fn fault_plan_injects_link_faults() {
    let plan = "
[[plans]]
name = \"bad lines\"
faults = [\"mute\", \"deafen\", \"slow-links\", \"lossy-links\"]
targets = [\"sender\"]
every = \"1s\"
repair = \"500ms\"
from = \"1s\"
";
    let kinds = "note,cut,healed,relinked";
    let output = binary::trace(&format!("{CHAT}{plan}"), &["--from", "1s", "--until", "20s", "--kind", kinds]);
    for fault in ["cut-outgoing", "cut-incoming", "slow-links", "lossy-links"] {
        assert!(output.contains(&format!("bad lines: {fault} on sender-")), "{fault}: {output}");
    }
    assert_golden!("faults/plan-links.txt", output);
}

#[test]
fn faults_are_visible_on_the_canvas() {
    let triggers = "
[[cues]]
at = \"1s\"
then = [
  { clock = { node = \"person-1\", ahead = \"1s\" } },
  { clock = { node = \"history-1\", drift = 1000 } },
  { disk = { node = \"history-1\", full = true } },
  { disk = { node = \"history-2\", sync = false } },
  { lie = { node = \"sender-1\", share = 0.5 } },
  { link = { between = [\"person-1\", \"gateway-1\"], duplicate = 0.5 } },
  { partition = { sides = [[\"gateway\"], [\"supervisor\", \"balancer\"]] } },
]
";
    let picture = binary::run_with_stdin(&["svg", "-", "--at", "1200ms"], &format!("{CHAT}{triggers}")).stdout;
    for label in ["disk full", "fsync ignored", "gray failure"] {
        assert!(picture.contains(label), "{label}");
    }
    assert_golden!("faults/stage.svg", picture);
}

/// Returns the transcript of a server that gets 4 requests of 300 ms each, one per second.
fn single_server_transcript(triggers: &[(u64, &str)]) -> String {
    binary::trace(&single_server("", &[client_config(4, 1_000, 300)], triggers), &["--from", "1s"])
}

#[test]
fn node_is_crashed_paused_slowed_or_removed() {
    assert_golden!(
        "faults/crash.txt",
        single_server_transcript(&[(2_200, "{ kill.node = 's' }"), (3_500, "{ restart.node = 's' }")])
    );
    assert_golden!("faults/pause.txt", single_server_transcript(&[(2_200, PAUSE), (3_500, RESUME)]));
    assert_golden!("faults/slow.txt", single_server_transcript(&[(1_900, "{ slow = { node = 's', factor = 5 } }")]));
    assert_golden!(
        "faults/replace.txt",
        single_server_transcript(&[(2_200, "{ remove.node = 's' }, { add.what = 's' }")])
    );
}

#[test]
fn crash_can_lose_the_disk() {
    let actions = "{ kill = { node = 'person-1', disk = true } }, { restart.node = 'person-1' }";
    assert_golden!(
        "faults/lost-disk.txt",
        transcript("2600ms", actions, &["--from", "2s", "--until", "3500ms", "--node", "person-1"])
    );
}

#[test]
fn link_is_cut_held_lossy_or_given_empirical_latency() {
    let heal = (3_500, "{ heal-all = {} }");
    assert_golden!("faults/cut.txt", single_server_transcript(&[(1_900, "{ cut.between = ['a', 's'] }"), heal]));
    assert_golden!(
        "faults/cut-one-way.txt",
        single_server_transcript(&[(1_900, "{ cut = { between = ['s', 'a'], one_way = true } }"), heal])
    );
    assert_golden!("faults/hold.txt", single_server_transcript(&[(1_900, HOLD), (3_500, RELEASE)]));
    assert_golden!(
        "faults/loss.txt",
        single_server_transcript(&[(1_900, "{ link = { between = ['a', 's'], loss = 0.5 } }")])
    );
    let empirical = "{ link = { between = ['a', 's'], delay.empirical = ['10ms', '20ms', '400ms'] } }";
    assert_golden!("faults/empirical.txt", single_server_transcript(&[(1_900, empirical)]));
}

#[test]
fn work_is_preempted_or_canceled() {
    let run = |machine, clients: &[String]| binary::trace(&single_server(machine, clients, &[]), &["--from", "1s"]);
    let (long, short) = (client_config(1, 1_000, 2_000), client_config(1, 1_500, 300));
    assert_golden!("faults/preempted.txt", run("discipline = 'shortest-remaining'", &[long.clone(), short.clone()]));
    assert_golden!("faults/recalled.txt", run("", &[long + ", cancel = true, timeout = '1s'", short]));
}
