//! `faultline hunt`: run after run with other luck and other faults, until a promise breaks; then the fewest faults that
//! break it, and a link to where it does.

use crate::link::{self, Shown};
use crate::sim::clock;
use crate::timeline::Hunt;

use super::out::{Failure, Out};
use super::{Verdict, Which, run};

#[derive(clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    which: Which,
}

pub fn main(arguments: &Arguments, out: &mut Out) -> Result<Verdict, Failure> {
    let given = arguments.which.find()?;
    run::head(&given.moment, out)?;
    out.line("")?;
    let mut hunt = Hunt::new(&given.moment)?;
    while !hunt.go_on(u64::MAX) {}
    let Some(found) = hunt.found() else {
        if hunt.unknown() > 0 {
            out.line(format_args!("nothing broke in {}; in {} a check could not tell", hunt.tried(), hunt.unknown()))?;
            return Ok(Verdict::Unknown);
        }
        out.line(format_args!("every promise held in {}", hunt.tried()))?;
        return Ok(Verdict::Well);
    };
    out.line(format_args!(
        "run {} breaks {} at {} s: {}",
        found.run,
        found.broken.check,
        clock(found.broken.at),
        found.broken.told
    ))?;
    out.line("")?;
    out.line(found.takes())?;
    out.line(link::write(&found.moment, &Shown { playing: false, ..Shown::default() }).fragment)?;
    Ok(Verdict::Broken)
}
