//! Finds the faults under which a chat service loses a message that it acknowledged before storing it.

use faultline::{Error, Scenario, Simulation, Value};

fn main() -> Result<(), Error> {
    let scenario = Scenario::builtin("chat")?.with_parameter("acknowledge", Value::text("before-store"))?;
    let failure = scenario.find_failure(100)?.expect("a crash between the acknowledgment and the write");

    let violations = failure.check().violations;
    println!("{}", violations[0].told);
    println!("Replay it with: faultline run {}", failure.link());

    assert_eq!(Simulation::from_link(&failure.link())?.check().violations, violations);
    Ok(())
}
