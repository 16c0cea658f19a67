#!/bin/sh
# Prints docs/reports/protocols.md. `faultline swarm` and `faultline cost` generate all of its tables.
# SEEDS and COST_SEEDS are the numbers of seeds per swarm case and per cost case.
set -eu

cargo build --quiet --profile bench
faultline=target/release/faultline
[ -z "${CARGO_TARGET_DIR:-}" ] || faultline=$CARGO_TARGET_DIR/release/faultline

cat <<'HEAD'
# Protocol correctness and cost

`make protocols` generates this page. Every table is the output of `faultline swarm` or `faultline cost`.

## Correctness under random faults

Each case in `tests/swarm` runs with 1,000 seeds. A run injects random faults for a while and then repairs everything. A
correct protocol must satisfy every property with every seed. A case with an injected bug must violate the property that
targets that bug, and stops at the first seed that does. [test-suites.md](../test-suites.md#swarm) describes the file format and the command.

The Facebook outage's property is a threshold on a random error rate. With some seeds, that rate is still slightly above it.
HEAD
# Exit status 1 means that a case failed, which its row reports.
"$faultline" swarm --seeds "${SEEDS:-1000}" --markdown tests/swarm || [ $? = 1 ]

cat <<'COST'

## Cost

The cases of each suite in `tests/cost` share the same clients, links, disks and faults, and run with 100 seeds. Messages,
bytes and disk writes are totals over all nodes, minus those of an idle run, per acknowledged operation. Round trips are
sequential and include the client's. Availability is the fraction of time at which a request would have been answered
within 100 ms. [test-suites.md](../test-suites.md#cost) defines each metric.

How to read the tables, for n servers:

- **Writes.** A Raft leader sends n − 1 AppendEntries and receives n − 1 replies. With the client's request and reply, that
  is 2n messages and 2 round trips. Primary-backup replication sends slightly more, because the primary resends
  unacknowledged updates every 150 ms, even to a backup that is only slow. A quorum write first reads the versions (Attiya,
  Bar-Noy and Dolev 1995), which takes 4(n − 1) + 2 messages and an extra round trip, unless it uses timestamps. With
  asynchronous replication or W = 1, the client waits for one disk, and the same messages follow later.
- **Reads.** A lease read involves only the leader, a ReadIndex read takes a round of heartbeats, and a read through the log
  costs as much as a write. A quorum read queries all n replicas and writes the result back to those that have not replied.
  It does not wait for the write-back if enough replicas already have the value.
- **Chain replication** (van Renesse and Schneider 2004) also takes 2n messages per write, but n + 1 hops and n disk writes
  in sequence. Latency grows with the chain, while each server forwards an update only once. Reads involve only the tail.
- **Paxos** with one proposer sends Accept, Accepted and Chosen for each other node: 3(n − 1) + 2 messages. It takes as many
  round trips as Raft, which piggybacks the commit index on the next AppendEntries. If every node proposes, Prepare and
  Promise raise this to 5(n − 1) + 2 messages and add a round trip. Each node persists accepted and chosen values. A read
  costs as much as a write.
- **Byzantine fault tolerance** needs all-to-all phases. PBFT (Castro and Liskov 1999) takes 2n² − n + 1 messages in 5
  sequential hops, for reads too.
- **Stragglers.** Synchronous replication waits for the slowest disk, and a majority for the median one. Compare p50 with 5
  servers.
- **Recovery.** Raft starts an election after 300 to 600 ms without a heartbeat. The view manager declares a server failed
  after 450 ms and then seals the others; the chain's master uses the same timeout. A quorum system needs no election, so
  only the clients of the failed server wait, for their own 200 ms timeout. The view manager and the master are an extra
  machine that is never killed here. In production it would need replication too.
- **Idle traffic** is heartbeats in Raft and primary-backup replication. Quorum replicas run pairwise anti-entropy, whose
  size grows with the number of keys (8 here).
- **Two-phase commit** with N participants takes 4N messages, 2N + 1 forced writes (Mohan, Lindsay and Obermarck 1986) and
  an unforced end record. Presumed abort does not make commits cheaper. It removes an abort's acknowledgments and the
  coordinator's write, and participants force only their Yes vote.
- **Sloppy quorums** differ from strict ones only when 2 of a key's replicas are unreachable. Here 1 fails at a time.
- **Weaker guarantees are cheaper.** Asynchronous replication can lose acknowledged writes, and with R = W = 1 a read can
  miss one.
- **A lease** takes a request, a grant and a release, and one disk write for its token. Renewal needs no write. Fencing
  tokens travel in existing messages, so they cost nothing extra. A restarted lock service must wait for any lease that it
  has forgotten to expire, so longer leases slow recovery. Compare-and-set needs no lock, but retries after a conflict.
- **The chat service** guarantees ordered delivery without loss, which differs from a key-value write, so compare its two
  rows only with each other. Raft's third server adds 2 messages and 1 disk write, but no round trip.
COST
"$faultline" cost --seeds "${COST_SEEDS:-100}" --markdown tests/cost
