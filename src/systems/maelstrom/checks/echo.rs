//! Every echo request gets its own payload back.

use serde_json::Value;

use crate::model::{CheckKind, ViolationKind};
use crate::systems::maelstrom::workload::{Completion, Outcome, Reply, Request, Workload};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Rule, violation};

const WRONG_ECHO: ViolationKind = ViolationKind::new("wrong-echo");
const MISSING_ECHO: ViolationKind = ViolationKind::new("missing-echo");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::Echo.check_name(),
    brief: "every echo matches its request",
    promise: "A running node answers every echo request with the same payload.",
    make: || Monitor::boxed(CHECK, Needs::Operation, Box::new(SameEcho)),
};

#[derive(Clone)]
struct SameEcho;

impl Rule for SameEcho {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Request::Echo(sent) = &completion.operation.request else { return Ok(()) };
        let sent = Value::from(&**sent).to_string();
        let kind = match &completion.outcome {
            Outcome::Ok(Reply::Json(echo)) if **echo == *sent => return Ok(()),
            Outcome::Ok(_) | Outcome::Malformed(_) => WRONG_ECHO,
            _ if env.was_reachable(&completion.operation) => MISSING_ECHO,
            _ => return Ok(()),
        };
        violation(kind, tr!("{} Expected echo_ok with the echo {sent}.", env.describe(completion)), &[call])
    }
}
