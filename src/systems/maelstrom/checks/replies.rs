//! Every reply is well formed, and each type of request succeeds at least once.

use crate::model::{CheckKind, ViolationKind};
use crate::sim::{MemoryUsage, SortedMap};
use crate::systems::maelstrom::workload::{Completion, Outcome, Request};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Finding, Rule, violation};

const MALFORMED_REPLY: ViolationKind = ViolationKind::new("malformed-reply");
const NEVER_SUCCEEDS: ViolationKind = ViolationKind::new("never-succeeds");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "valid-replies",
    brief: "requests get valid replies",
    promise: "Every reply has the required type and fields, and each type of request succeeds at least once.",
    make: || Monitor::boxed(CHECK, Needs::End, Box::<ValidReplies>::default()),
};

#[derive(Clone, Default)]
enum Progress {
    #[default]
    FailedDuringFaults,
    Failed(Call, String),
    Succeeded,
}

#[derive(Clone, Default)]
struct ValidReplies(SortedMap<&'static str, Progress>);

impl Rule for ValidReplies {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let operation = &completion.operation;
        let progress = self.0.or_default(operation.request.name());
        match (&completion.outcome, &*progress) {
            (Outcome::Malformed(form), _) => {
                return violation(MALFORMED_REPLY, describe_malformed(completion, form, env), &[call]);
            }
            (Outcome::Ok(_), _) => *progress = Progress::Succeeded,
            (_, Progress::FailedDuringFaults) if call.began_healthy && env.was_reachable(operation) => {
                *progress = Progress::Failed(call, env.describe(completion));
            }
            _ => {}
        }
        Ok(())
    }

    fn on_finished(&mut self, _: &Env) -> Checked {
        let mut checked = Ok(());
        for (name, progress) in self.0.iter() {
            match progress {
                Progress::Failed(call, example) => {
                    let text = tr!(
                        "No {name} request succeeded. {example} Expected {name}_ok, with the request's msg_id as in_reply_to."
                    );
                    return violation(NEVER_SUCCEEDS, text, &[*call]);
                }
                Progress::FailedDuringFaults => {
                    checked = Err(Finding::Inconclusive("one type of request had been tried only during faults"));
                }
                Progress::Succeeded => {}
            }
        }
        checked
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        let examples =
            self.0.values().map(|progress| if let Progress::Failed(_, text) = progress { text.len() } else { 0 });
        usage.add_exclusive(self.0.bytes() + examples.sum::<usize>());
    }
}

fn describe_malformed(completion: &Completion, form: &str, env: &Env) -> String {
    let problem = tr!("{} Expected {form}.", env.describe(completion));
    let expects_array = matches!(completion.operation.request, Request::ReadMessages | Request::ReadSet);
    if expects_array && completion.reply.as_ref().is_some_and(|reply| reply.body.contains("{}")) {
        return tr!("{problem} A set or a map can become an empty object in JSON, so convert it to an array first.");
    }
    problem
}
