//! The life cycle of a message: send, arrival, queueing, service, and delivery or loss.

use super::super::link::Passage;
use super::super::node::{Envelope, Job};
use super::super::{
    Discipline, Dist, Micros, NodeId, Payload, RecordId, Recorder, Status, Time, Turn, What, Why, Work,
};
use super::{Event, Flight, Halt, MAX_IN_FLIGHT, World};

impl<P: Payload> World<P> {
    pub(super) fn send<R: Recorder<P>>(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: P,
        cause: RecordId,
        records: &mut R,
    ) {
        let now = self.now;
        if self.in_flight() >= MAX_IN_FLIGHT {
            self.halted = Some(Halt::Flights);
            return;
        }
        let seed = self.seed;
        let Some(link) = self.node_mut(from).and_then(|node| node.link_mut(to)) else {
            if from == to {
                return self.send_itself(from, message, cause, records);
            }
            self.lose(cause, from, to, message, Why::NoLink, records);
            return;
        };
        let Passage { due, lost, copy } = link.carry(now, from, seed, || message.bytes());
        let due = message.takes().map_or(due, |takes| now + takes);
        let record =
            self.emit(records, cause, from, u64::from(to.0), || What::Sent { to, message: message.clone(), due });
        let flight = Flight { from, to, message, sent: now, due, lost, held: false, record };
        let at = flight.ends();
        let slot = self.insert_flight(flight);
        self.queue.push(at, Event::Arrive { flight: slot });
        if let Some((due, lost)) = copy {
            self.send_again(slot, due, lost, records);
        }
    }

    /// Sends a link's duplicate of a message, with its own delay and loss.
    #[cold]
    #[inline(never)]
    fn send_again<R: Recorder<P>>(&mut self, slot: u32, due: Time, lost: Option<Why>, records: &mut R) {
        let Some(first) = self.flights[slot as usize].clone() else { return };
        let copy = Flight { due, lost, ..first };
        let at = copy.ends();
        self.double(copy, at, false, records);
    }

    /// Sends a message from a node to itself. It uses no link, so it arrives immediately and is never lost in transit.
    #[cold]
    #[inline(never)]
    fn send_itself<R: Recorder<P>>(&mut self, id: NodeId, message: P, cause: RecordId, records: &mut R) {
        let due = self.now;
        let record =
            self.emit(records, cause, id, u64::from(id.0), || What::Sent { to: id, message: message.clone(), due });
        let slot =
            self.insert_flight(Flight { from: id, to: id, message, sent: due, due, lost: None, held: false, record });
        self.queue.push(due, Event::Arrive { flight: slot });
    }

    /// Stores an in-flight message and returns its slot.
    #[inline]
    pub(super) fn insert_flight(&mut self, flight: Flight<P>) -> u32 {
        match self.free.pop() {
            Some(slot) => {
                self.flights[slot as usize] = Some(flight);
                slot
            }
            None => {
                self.flights.push(Some(flight));
                self.flights.len() as u32 - 1
            }
        }
    }

    /// Removes an in-flight message and frees its slot.
    #[inline]
    pub(super) fn remove_flight(&mut self, slot: u32) -> Option<Flight<P>> {
        let flight = self.flights[slot as usize].take()?;
        self.free.push(slot);
        Some(flight)
    }

    /// Handles a message's arrival or loss. With `past_gate`, it bypasses a hold on the link.
    #[inline]
    pub(super) fn arrive<R: Recorder<P>>(&mut self, slot: u32, past_gate: bool, records: &mut R) {
        if self.links_changed && !self.leaves_link(slot, past_gate) {
            return;
        }
        let Some(Flight { from, to, message, lost, record, .. }) = self.remove_flight(slot) else { return };
        let why = match (lost, self.node(to).map(|node| node.status)) {
            (Some(why), _) => why,
            (None, None) => Why::Gone,
            (None, Some(Status::Starting | Status::Crashed)) => Why::Down,
            (None, Some(status)) => {
                return self.receive(to, status, Envelope { from, message, arrived: self.now, cause: record }, records);
            }
        };
        self.lose(record, from, to, message, why, records);
    }

    /// Rechecks the link, which may have changed since the send, and marks the message lost if the link is cut or
    /// gone. Returns `false` if the message is now held.
    #[inline(never)]
    fn leaves_link(&mut self, slot: u32, past_gate: bool) -> bool {
        let Some(flight) = self.flights[slot as usize].as_mut().filter(|flight| flight.lost.is_none()) else {
            return true;
        };
        let (from, to) = (flight.from, flight.to);
        // Messages from a removed sender are still delivered.
        let Some(Some(sender)) = self.nodes.get(from.0 as usize) else { return true };
        match sender.link(to) {
            None if from != to => flight.lost = Some(Why::NoLink),
            Some(link) if link.cut => flight.lost = Some(Why::Cut),
            Some(link) if link.held && !past_gate => {
                flight.held = true;
                self.gate(from, to, |waiting| waiting.push(slot));
                return false;
            }
            _ => {}
        }
        true
    }

    #[inline(never)]
    pub(super) fn lose<R: Recorder<P>>(
        &mut self,
        cause: RecordId,
        from: NodeId,
        to: NodeId,
        message: P,
        why: Why,
        records: &mut R,
    ) -> RecordId {
        self.emit(records, cause, from, u64::from(to.0) << 8 | why as u64, || What::Lost { to, message, why })
    }

    /// Receives a message at a running or paused node. A running node handles [`Work::None`] immediately.
    #[inline]
    fn receive<R: Recorder<P>>(&mut self, id: NodeId, status: Status, envelope: Envelope<P>, records: &mut R) {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        let waiting = node.inbox.len() as u32;
        let runs = status == Status::Up;
        let turn = Turn { now: node.clock.read(now), waited: None, waiting };
        let work = if runs { node.actor.turn(&turn, &envelope.message) } else { node.actor.work(&envelope.message) };
        if !runs || work != Work::None {
            return self.admit(id, envelope, work, records);
        }
        let cause = self.arrived(id, &envelope, waiting, records);
        self.handle(id, cause, records, |actor, env| actor.on_message(env, envelope.from, envelope.message));
    }

    /// Records an arrival behind `waiting` queued messages.
    #[inline(always)]
    fn arrived<R: Recorder<P>>(
        &mut self,
        id: NodeId,
        envelope: &Envelope<P>,
        waiting: u32,
        records: &mut R,
    ) -> RecordId {
        let Envelope { from, ref message, cause, .. } = *envelope;
        self.emit(records, cause, id, u64::from(from.0), || What::Arrived { from, message: message.clone(), waiting })
    }

    /// Serves, queues, rejects or sheds a message that is not handled immediately.
    #[inline(never)]
    fn admit<R: Recorder<P>>(&mut self, id: NodeId, mut envelope: Envelope<P>, work: Work, records: &mut R) {
        if work == Work::Shed {
            return self.shed(id, envelope, records);
        }
        let Some(node) = self.node(id) else { return };
        let (runs, waiting) = (node.status == Status::Up, node.inbox.len() as u32);
        let (core, looks_ahead) = (node.free_core(), node.machine.discipline.looks_ahead());
        let served = runs && core.is_some();
        if !served && waiting >= node.room() {
            return self.refuse(id, runs, envelope, records);
        }
        self.gauge::<R>(id);
        envelope.cause = self.arrived(id, &envelope, waiting, records);
        let mut core = core.filter(|_| served);
        if looks_ahead {
            core = self.interrupt(id, core, runs, &envelope, work);
        }
        if let Some(core) = core {
            self.serve(id, core, envelope, work, records);
        } else if let Some(node) = self.node_mut(id) {
            node.inbox.push_back(envelope);
        }
    }

    /// Drops a message because the inbox is full. A running component may reply.
    #[inline(never)]
    fn refuse<R: Recorder<P>>(&mut self, id: NodeId, runs: bool, envelope: Envelope<P>, records: &mut R) {
        let Envelope { from, message, cause, .. } = envelope;
        let copy = message.clone();
        let lost = self.lose(cause, from, id, message, Why::Full, records);
        if runs {
            self.handle(id, lost, records, |actor, env| actor.on_full(env, from, &copy));
        }
    }

    /// Sheds a message and notifies the component.
    pub(super) fn shed<R: Recorder<P>>(&mut self, id: NodeId, envelope: Envelope<P>, records: &mut R) {
        let Envelope { from, message, cause, .. } = envelope;
        let copy = message.clone();
        let lost = self.lose(cause, from, id, message, Why::Shed, records);
        self.handle(id, lost, records, |actor, env| actor.on_shed(env, from, &copy));
    }

    /// Starts serving a message on a free core, and calls `on_begun` if the message requests it.
    pub(super) fn serve<R: Recorder<P>>(
        &mut self,
        id: NodeId,
        core: usize,
        envelope: Envelope<P>,
        work: Work,
        records: &mut R,
    ) {
        let heralded = envelope.message.heralded().then(|| envelope.clone());
        self.put_on(id, core, envelope, work, records);
        if let Some(Envelope { from, message, cause, .. }) = heralded {
            self.handle(id, cause, records, |actor, env| actor.on_begun(env, from, &message));
        }
    }

    /// Puts a message on a free core. With zero service time, it completes immediately.
    fn put_on<R: Recorder<P>>(&mut self, id: NodeId, core: usize, envelope: Envelope<P>, work: Work, records: &mut R) {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        let took = match node.known(envelope.cause) {
            Some(known) => known.left,
            None => node.draw(work),
        };
        if took == Micros::ZERO {
            let spent = node.spent(&envelope, now, took);
            // Skip the `Served` record on machines whose service time is always zero.
            if work != Work::None && node.machine.service != Dist::Constant(Micros::ZERO) {
                return self.served(id, core, envelope, spent, records);
            }
            return self.deliver(id, envelope, work != Work::None, records);
        }
        if node.machine.discipline == Discipline::Sharing {
            return self.share(id, core, envelope, took);
        }
        node.generation += 1;
        let generation = node.generation;
        let due = now + took;
        if core == node.cores.len() {
            node.cores.push(None);
        }
        node.cores[core] = Some(Job { envelope, started: now, due, left: None, generation });
        self.queue.push(due, Event::Done { node: id, core: core as u32, generation });
    }

    pub(super) fn done<R: Recorder<P>>(&mut self, id: NodeId, core: u32, generation: u32, records: &mut R) {
        let now = self.now;
        let job = self.node(id).and_then(|node| node.cores.get(core as usize)?.as_ref());
        if !job.is_some_and(|job| job.generation == generation && job.left.is_none()) {
            return;
        }
        self.gauge::<R>(id);
        let Some(node) = self.node_mut(id) else { return };
        let Some(job) = node.cores[core as usize].take() else { return };
        let took = job.due.since(job.started);
        let spent = node.spent(&job.envelope, job.started, took);
        if node.machine.discipline == Discipline::Sharing {
            node.share_out(now, Some(core as usize));
            self.next_end(id);
        } else {
            node.busy = node.busy + took;
        }
        self.served(id, core as usize, job.envelope, spent, records);
        self.next_job(id, records);
    }

    /// Records a completed service with its queueing and service time, and delivers the message.
    fn served<R: Recorder<P>>(
        &mut self,
        id: NodeId,
        core: usize,
        mut envelope: Envelope<P>,
        (waited, took): (Micros, Micros),
        records: &mut R,
    ) {
        let (from, name) = (envelope.from, envelope.message.name());
        envelope.cause =
            self.emit(records, envelope.cause, id, core as u64, || What::Served { from, name, waited, took });
        self.deliver(id, envelope, true, records);
    }

    /// Starts serving queued messages while cores are free.
    pub(super) fn next_job<R: Recorder<P>>(&mut self, id: NodeId, records: &mut R) {
        let now = self.now;
        loop {
            let Some(node) = self.node_mut(id) else { return };
            if node.status != Status::Up || node.inbox.is_empty() {
                return;
            }
            let Some(core) = node.free_core() else { return };
            let Some(envelope) = node.take_next() else { return };
            match node.turn_of(now, &envelope) {
                Work::Shed => self.shed(id, envelope, records),
                work => self.serve(id, core, envelope, work, records),
            }
        }
    }

    /// Delivers a message to the component. `works` is true if it needed service.
    pub(super) fn deliver<R: Recorder<P>>(
        &mut self,
        id: NodeId,
        mut envelope: Envelope<P>,
        works: bool,
        records: &mut R,
    ) {
        // Gray failures spare messages that need no service, so health checks still pass.
        if works && self.node(id).is_some_and(|node| node.lies.is_some()) && self.lie(id, &mut envelope, records) {
            return;
        }
        self.handle(id, envelope.cause, records, |actor, env| actor.on_message(env, envelope.from, envelope.message));
    }

    pub(super) fn arrive_now(&mut self, flight: u32) {
        if let Some(flight) = self.flights[flight as usize].as_mut() {
            flight.held = false;
        }
        self.queue.push(self.now, Event::Arrive { flight });
    }
}
