//! Runs a Mermaid flowchart as an architecture, and shows what a slow payment provider does to its users.

use faultline::{Error, Micros, Scenario};

const DESIGN: &str = "flowchart LR
    users((Users)) --> lb[nginx] --> api[Checkout x2]
    api --> db[(Postgres)] & payments{{Stripe}}";

fn main() -> Result<(), Error> {
    let scenario = Scenario::parse(DESIGN)?;
    let mut errors = Vec::new();
    for factor in [1.5, 4.0, 10.0] {
        let mut simulation = scenario.start()?;
        simulation.slow("stripe", factor)?;
        simulation.run_for(Micros::secs(20))?;

        let failed = simulation.metric("errors by reason")?.count;
        println!("{factor} times slower: p99 {}, {failed} errors", Micros(simulation.metric("response time")?.p99));
        errors.push(failed);
    }
    assert!(errors.is_sorted() && errors.last() > errors.first(), "the slower it is, the more requests fail");
    Ok(())
}
