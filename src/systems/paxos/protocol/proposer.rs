//! The proposer: ballots, both phases, and backoff.

use super::{
    AcceptedProposal, Ballot, Command, InFlightProposal, InjectedBug, Instance, MAX_IN_FLIGHT, Message, Micros, NodeId,
    Output, PaxosConfig, PaxosEvent, PaxosPort, Phase, ProposerMode, Server, SortedMap, Timer, Write, kv,
};

impl Server {
    /// Starts a ballot or proposes queued commands, as the current phase allows.
    pub(super) fn drive<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig) {
        let can_propose = self.can_propose(port, config);
        if !can_propose {
            self.redirect_queued(port, config);
        }
        let is_multi_paxos = config.proposes == ProposerMode::One;
        match self.phase {
            Phase::Idle if can_propose && (is_multi_paxos || !self.queue.is_empty() || !self.in_flight.is_empty()) => {
                self.start_ballot(port, config)
            }
            Phase::Proposing(ballot) if is_multi_paxos => {
                while (self.in_flight.len() as u64) < MAX_IN_FLIGHT {
                    let Some((value, _)) = self.queue.pop_front() else { break };
                    let last = self.in_flight.keys().next_back().copied().unwrap_or(0).max(self.last_learned);
                    let last = self.out_of_order.keys().next_back().copied().unwrap_or(0).max(last);
                    self.propose(port, config, ballot, last + 1, value);
                }
            }
            // One value per ballot.
            Phase::Proposing(_) if self.in_flight.is_empty() => {
                self.phase = Phase::Idle;
                if !self.queue.is_empty() {
                    self.start_ballot(port, config);
                }
            }
            _ => {}
        }
    }

    /// Redirects queued commands when this node may not propose. Those proposed before have an unknown outcome.
    fn redirect_queued<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig) {
        let leader = self.distinguished(port.now(), config);
        for (value, was_proposed) in std::mem::take(&mut self.queue) {
            let Command::Ask { client, number, .. } = value else { continue };
            self.pending_requests.remove(&client);
            let reply = match was_proposed {
                true => kv::Message::Unable { number, perhaps: true },
                false => kv::Message::Elsewhere { number, ask: leader },
            };
            self.outputs.push(Output::Answer(client, reply));
        }
    }

    /// Starts a ballot. Persists its own promise first, so that no ballot is reused after a crash.
    pub(super) fn start_ballot<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig) {
        self.highest_round += 1;
        let ballot = Ballot { round: self.highest_round, node: self.me };
        self.promised = self.promised.max(ballot);
        self.phase = Phase::Beginning(ballot);
        self.outputs.push(Output::Began);
        port.set(Timer::Again, config.timeout);
        if config.mistake == InjectedBug::Forgets {
            self.send_prepare(port, config, ballot);
        } else {
            port.persist(Write::Promise(ballot), Some(Timer::Begun(ballot)));
        }
    }

    pub(super) fn send_prepare<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig, ballot: Ballot) {
        self.emit(PaxosEvent::Promised { ballot });
        if self.phase != Phase::Beginning(ballot) {
            return;
        }
        self.phase = Phase::Preparing { ballot, promised: Vec::new(), found: SortedMap::new(), ahead: None };
        self.broadcast(port, &[], &Message::Prepare { ballot, first: self.last_learned + 1 });
        let accepted = self.accepted_from(self.last_learned + 1);
        self.on_promise(port, config, self.me, ballot, self.last_learned + 1, &accepted);
    }

    pub(super) fn on_promise<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        from: NodeId,
        promised_ballot: Ballot,
        first: Instance,
        accepted: &[AcceptedProposal],
    ) {
        let last_learned = self.last_learned;
        let Phase::Preparing { ballot, promised, found: reported, ahead } = &mut self.phase else { return };
        if *ballot != promised_ballot || promised.contains(&from) {
            return;
        }
        promised.push(from);
        for (instance, ballot, value) in accepted {
            if reported.get(instance).is_none_or(|(highest, _)| highest < ballot) {
                reported.insert(*instance, (*ballot, value.clone()));
            }
        }
        if first > last_learned + 1 && ahead.is_none_or(|(furthest, _)| furthest < first) {
            *ahead = Some((first, from));
        }
        let (count, ahead) = (promised.len(), ahead.filter(|(first, _)| *first > last_learned + 1));
        let mut reported = std::mem::take(reported);
        if !self.is_majority(count, config) {
            if let Phase::Preparing { found: stored, .. } = &mut self.phase {
                *stored = reported;
            }
            return;
        }
        if let Some((_, target)) = ahead {
            // Acceptors do not report decided instances, so catch up before proposing.
            port.send(target, Message::Learn { first: last_learned + 1 });
            self.phase = Phase::Resting;
            return port.set(Timer::Again, config.timeout);
        }
        self.phase = Phase::Proposing(promised_ballot);
        if config.mistake == InjectedBug::OwnValue {
            reported.clear();
        }
        // Requeue the commands that this node proposed in an earlier ballot.
        for (_, proposal) in std::mem::take(&mut self.in_flight).into_iter().collect::<Vec<_>>().into_iter().rev() {
            self.requeue(proposal.value);
        }
        match config.proposes {
            ProposerMode::One => {
                let last = reported.keys().next_back().copied().unwrap_or(0);
                for instance in last_learned + 1..=last.min(last_learned + MAX_IN_FLIGHT) {
                    if !self.out_of_order.contains_key(&instance) {
                        let value = reported.remove(&instance).map_or(Command::Noop, |(_, value)| value);
                        self.propose(port, config, promised_ballot, instance, value);
                    }
                }
            }
            ProposerMode::Everyone => {
                let adopted = reported.remove(&(last_learned + 1)).map(|(_, value)| value);
                if let Some(value) = adopted.or_else(|| self.queue.pop_front().map(|(value, _)| value)) {
                    self.propose(port, config, promised_ballot, last_learned + 1, value);
                }
            }
        }
        self.drive(port, config);
    }

    /// Requeues a client's command that was not chosen in the instance where it was proposed.
    pub(super) fn requeue(&mut self, value: Command) {
        if let Command::Ask { client, number, .. } = &value
            && self.pending_requests.get(client) == Some(number)
            && !self.queue.iter().any(|(other, _)| *other == value)
        {
            self.queue.push_front((value, true));
        }
    }

    pub(super) fn propose<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        ballot: Ballot,
        instance: Instance,
        value: Command,
    ) {
        // A command reported in a promise may also be queued here.
        self.queue.retain(|(other, _)| *other != value);
        self.emit(PaxosEvent::Proposed { ballot, instance, value: value.clone().into() });
        self.in_flight.insert(instance, InFlightProposal { value: value.clone(), accepted_by: Vec::new() });
        port.set(Timer::Again, config.timeout);
        self.broadcast(port, &[], &Message::Accept { ballot, instance, value: value.clone().into() });
        self.on_accept(port, config, self.me, ballot, instance, value);
    }

    pub(super) fn on_accepted<P: PaxosPort>(
        &mut self,
        port: &mut P,
        config: &PaxosConfig,
        from: NodeId,
        ballot: Ballot,
        instance: Instance,
    ) {
        if self.phase != Phase::Proposing(ballot) {
            return;
        }
        let Some(proposal) = self.in_flight.get_mut(&instance).filter(|proposal| !proposal.accepted_by.contains(&from))
        else {
            return;
        };
        proposal.accepted_by.push(from);
        let (count, value) = (proposal.accepted_by.len(), proposal.value.clone());
        if self.is_majority(count, config) {
            self.outputs.push(Output::Chose);
            self.broadcast(port, &[], &Message::Chosen { instance, value: value.clone().into() });
            self.learn(port, config, instance, value);
        }
    }

    /// Backs off for a random time if `ballot` preempts this proposer's own.
    pub(super) fn back_off<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig, ballot: Ballot) {
        let own = match &self.phase {
            Phase::Beginning(own) | Phase::Proposing(own) | Phase::Preparing { ballot: own, .. } => *own,
            Phase::Idle | Phase::Resting => return,
        };
        if own < ballot {
            self.phase = Phase::Resting;
            let delay = port.rng().below(config.backoff.0 + 1);
            port.set(Timer::Again, Micros(delay));
        }
    }

    /// Retransmits unanswered requests, or resumes after a backoff.
    pub(super) fn on_retry_timer<P: PaxosPort>(&mut self, port: &mut P, config: &PaxosConfig) {
        match &self.phase {
            Phase::Resting => {
                self.phase = Phase::Idle;
                self.drive(port, config);
            }
            Phase::Preparing { ballot, promised, .. } => {
                let (ballot, promised) = (*ballot, promised.clone());
                self.broadcast(port, &promised, &Message::Prepare { ballot, first: self.last_learned + 1 });
                port.set(Timer::Again, config.timeout);
            }
            Phase::Proposing(ballot) if !self.in_flight.is_empty() => {
                for (instance, proposal) in self.in_flight.iter() {
                    let (instance, value) = (*instance, proposal.value.clone().into());
                    let accept = Message::Accept { ballot: *ballot, instance, value };
                    self.broadcast(port, &proposal.accepted_by, &accept);
                }
                port.set(Timer::Again, config.timeout);
            }
            Phase::Beginning(_) => port.set(Timer::Again, config.timeout),
            Phase::Idle | Phase::Proposing(_) => {}
        }
    }
}
