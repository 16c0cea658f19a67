//! Replays a link to a partitioned Raft cluster, and saves a picture of that moment.
#![expect(clippy::disallowed_methods, reason = "only the simulator is barred from files")]

use faultline::Simulation;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let simulation = Simulation::from_link("1~raft.isolate~server-1~2s.at~4s.end")?;
    let svg = simulation.svg(800, 500);
    assert!(svg.contains("server-1"));

    let path = std::env::temp_dir().join("faultline-raft.svg");
    std::fs::write(&path, svg)?;
    println!("Wrote {}", path.display());
    Ok(())
}
