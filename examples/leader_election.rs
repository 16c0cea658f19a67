//! Kills a Raft leader, and measures how long the cluster takes to elect another.

use faultline::{Error, Micros, Scenario, Verdict};

fn main() -> Result<(), Error> {
    for seed in 1..=5 {
        let mut simulation = Scenario::builtin("raft")?.with_seed(seed).start()?;
        simulation.run_for(Micros::secs(5))?;

        let leader = simulation.nodes().find(|node| node.role == "leader").expect("a leader within 5 s");
        let killed_at = simulation.now();
        simulation.kill(&leader.name)?;
        simulation.run_for(Micros::secs(5))?;

        let election = simulation.events().find(|event| event.kind == "elected" && event.at > killed_at);
        let election = election.expect("4 of 5 servers are a majority");
        println!("seed {seed}: {} replaced {} after {}", election.node, leader.name, election.at.since(killed_at));
        assert_eq!(simulation.check().verdict("raft"), Some(&Verdict::Holds));
    }
    Ok(())
}
