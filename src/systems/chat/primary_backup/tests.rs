//! Step-by-step tests of the protocol's messages, disk writes and rejections.

use crate::common::post;
use crate::common::post::{PostText, item};
use crate::common::test_cluster::{Protocol, TestNode, TestPort};

use super::*;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const SENDER: NodeId = NodeId(7);

fn view(number: u64, primary: NodeId, backup: Option<NodeId>) -> View {
    View { number, primary, backup }
}

fn post(count: u64) -> Post {
    Post { item: item(NodeId(20), count), text: PostText::Written(&"hi"), written: Time::ZERO }
}

fn forward(seq: u64) -> Message {
    Message::Forward { view: 1, conversation: 0, place: seq, post: post(seq), settled: 0 }
}

impl Protocol for Server {
    type Message = Message;
    type Timer = Timer;
    type Disk = Store;
    type Config = ();
    /// The sequence number of a committed message.
    type Output = u64;
    fn boot(port: &mut TestPort<Self>, disk: &Store, (): &()) -> Server {
        Server::boot(disk, port.now)
    }
    fn on_message(&mut self, port: &mut TestPort<Self>, (): &(), from: NodeId, message: Message) -> Vec<u64> {
        Server::on_message(self, port, from, message).settled.iter().map(|message| message.place).collect()
    }
    fn on_timer(&mut self, port: &mut TestPort<Self>, (): &(), timer: Timer) -> Vec<u64> {
        Server::on_timer(self, port, timer).settled.iter().map(|message| message.place).collect()
    }
}

type TestServer = TestNode<Server>;

impl TestServer {
    fn append(&mut self, count: u64) {
        self.receive(SENDER, Message::Append { conversation: 0, post: post(count), floor: 1 });
    }
    fn announce_view(&mut self, view: View) {
        self.state.on_view(&mut self.port, view);
    }
}

/// Delivers messages between two servers and completes their disk writes until both are idle.
fn run_until_idle(a: &mut TestServer, b: &mut TestServer) {
    loop {
        a.complete_writes();
        b.complete_writes();
        let (from_a, from_b) = (a.port.take_sent(), b.port.take_sent());
        let mut is_idle = true;
        for (to, message) in from_a {
            if to == b.port.id {
                b.receive(a.port.id, message);
                is_idle = false;
            }
        }
        for (to, message) in from_b {
            if to == a.port.id {
                a.receive(b.port.id, message);
                is_idle = false;
            }
        }
        if is_idle {
            return;
        }
    }
}

/// A primary and a backup in view 1.
fn pair() -> (TestServer, TestServer) {
    let (mut a, mut b) = (TestServer::new(A, ()), TestServer::new(B, ()));
    let first = view(1, A, Some(B));
    a.announce_view(first);
    b.announce_view(first);
    run_until_idle(&mut a, &mut b);
    assert_eq!((a.state.role(), b.state.role()), (&Role::Primary(first), &Role::Backup(first)));
    (a, b)
}

#[test]
fn parked_appends_do_not_block_their_predecessor() {
    let (mut a, mut b) = pair();
    let append = |a: &mut TestServer, author: u32, count: u64| {
        let post = Post { item: item(NodeId(author), count), text: PostText::Written(&"hi"), written: Time::ZERO };
        a.receive(SENDER, Message::Append { conversation: 0, post, floor: 1 });
    };
    for author in 100..100 + MAX_PENDING as u32 {
        append(&mut a, author, 2);
    }
    assert_eq!(a.port.take_sent(), [], "each append is parked behind its author's first");
    append(&mut a, 99, 2);
    assert_eq!(a.port.take_sent(), [(SENDER, Message::Busy)], "the parked table is full");
    append(&mut a, 100, 2);
    assert_eq!(a.port.take_sent(), [], "a retry of a parked append is not rejected");
    append(&mut a, 100, 1);
    run_until_idle(&mut a, &mut b);
    assert_eq!(a.state.logs().get(0).map(ChatLog::last), Some(2), "the first append and its parked successor");
}

#[test]
fn append_is_acked_only_when_on_both_disks() {
    let (mut a, mut b) = pair();
    a.append(1);
    assert_eq!(a.port.take_sent(), [(B, forward(1))]);
    a.complete_writes();
    assert!(a.outputs.is_empty());
    assert_eq!(a.port.take_sent(), []);
    b.receive(A, forward(1));
    assert_eq!(b.port.take_sent(), []);
    b.complete_writes();
    assert_eq!(b.port.take_sent(), [(A, Message::Forwarded { view: 1, conversation: 0, place: 1 })]);
    a.receive(B, Message::Forwarded { view: 1, conversation: 0, place: 1 });
    assert_eq!(a.outputs, [1]);
    assert_eq!(a.port.take_sent(), [(SENDER, Message::Appended { conversation: 0, item: post(1).item, place: 1 })]);
}

#[test]
fn retried_append_is_deduplicated() {
    let (mut a, mut b) = pair();
    a.append(1);
    a.append(1);
    run_until_idle(&mut a, &mut b);
    a.append(1);
    assert_eq!(a.port.take_sent(), [(SENDER, Message::Appended { conversation: 0, item: post(1).item, place: 1 })]);
    assert_eq!((a.disk.logs.total(), b.disk.logs.total()), (1, 1));
}

#[test]
fn reads_omit_uncommitted_messages() {
    let (mut a, _) = pair();
    a.append(1);
    a.complete_writes();
    a.port.take_sent();
    a.receive(SENDER, Message::Read { conversation: 0, reader: NodeId(20), after: Some(0) });
    let sent = a.port.take_sent();
    let [(SENDER, Message::Entries { conversation: 0, reader: NodeId(20), page })] = &sent[..] else {
        panic!("expected one page, got {sent:?}")
    };
    assert_eq!((page.posts.len(), page.last), (0, 0));
}

#[test]
fn deposed_primary_cannot_ack() {
    let (mut a, mut b) = pair();
    // B has been promoted, but A does not know.
    b.announce_view(view(2, B, None));
    b.complete_writes();
    a.append(1);
    a.complete_writes();
    run_until_idle(&mut a, &mut b);
    assert_eq!(a.state.role(), &Role::Deposed);
    assert_eq!(a.state.commit_index(0), 0);
    a.append(1);
    assert_eq!(a.port.take_sent(), [(SENDER, Message::NotPrimary { primary: None })]);
}

#[test]
fn backup_orders_reordered_forwards() {
    let (_, mut b) = pair();
    for seq in [3, 1, 2] {
        b.receive(A, forward(seq));
    }
    b.complete_writes();
    let log = b.disk.logs.get(0).expect("a log");
    let order: Vec<u64> = (1..=3).filter_map(|seq| Some(post::author_seq(log.get(seq)?.item))).collect();
    assert_eq!(order, [1, 2, 3]);
}

#[test]
fn restarted_server_joins_only_newer_views() {
    let (mut a, mut b) = pair();
    // B persists message 1. A crashes before it does.
    a.append(1);
    for (_, message) in a.port.take_sent() {
        b.receive(A, message);
    }
    b.complete_writes();
    a.port.now += Micros(1);
    a.restart();
    a.announce_view(view(1, A, Some(B)));
    assert_eq!((a.state.role(), a.state.report(a.port.now).view), (&Role::Idle, 0));
    // In the next view, A receives a state transfer and the message that only B had commits.
    let next = view(2, B, Some(A));
    b.announce_view(next);
    a.announce_view(next);
    run_until_idle(&mut a, &mut b);
    assert_eq!((a.disk.logs.total(), b.state.commit_index(0)), (1, 1));
    assert_eq!(a.disk.view, Some(next));
}

#[test]
fn duplicate_state_transfer_is_idempotent() {
    let (mut a, mut b) = (TestServer::new(A, ()), TestServer::new(B, ()));
    let first = view(1, A, Some(B));
    a.announce_view(first);
    let (_, transfer) = a.port.take_sent().remove(0);
    for _ in 0..3 {
        b.receive(A, transfer.clone());
    }
    assert_eq!(b.port.writes.len(), 1);
    run_until_idle(&mut a, &mut b);
    a.append(1);
    run_until_idle(&mut a, &mut b);
    b.receive(A, transfer);
    b.complete_writes();
    assert_eq!(b.port.take_sent(), [(A, Message::Transferred { view: 1 })]);
    assert_eq!(b.disk.logs.total(), 1);
}

#[test]
fn unresponsive_backup_is_reported() {
    let (mut a, _) = pair();
    a.append(1);
    a.complete_writes();
    assert_eq!(a.state.report(a.port.now).alone, 0);
    a.port.now += BACKUP_TIMEOUT + Micros(1);
    assert_eq!(a.state.report(a.port.now).alone, 1);
    // The service removes the backup from the view, which commits the message.
    assert!(a.outputs.is_empty());
    a.announce_view(view(2, A, None));
    a.complete_writes();
    assert_eq!(a.outputs, [1]);
}

#[test]
fn reordered_appends_are_stored_in_author_order() {
    let (mut a, mut b) = pair();
    for count in [3, 2] {
        a.append(count);
        assert!(a.port.take_sent().is_empty());
    }
    a.append(1);
    run_until_idle(&mut a, &mut b);
    let log = a.disk.logs.get(0).expect("a log");
    let order: Vec<u64> = (1..=3).filter_map(|seq| Some(post::author_seq(log.get(seq)?.item))).collect();
    assert_eq!(order, [1, 2, 3]);
    // The primary does not wait for acknowledged messages, even if they are in another conversation.
    let message = Message::Append { conversation: 5, post: post(9), floor: 9 };
    a.receive(SENDER, message);
    run_until_idle(&mut a, &mut b);
    assert_eq!(a.disk.logs.get(5).map(ChatLog::last), Some(1));
}
