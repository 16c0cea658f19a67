//! End-to-end tests of the command line: output, error messages and exit status.
#![expect(clippy::disallowed_methods, reason = "the tests write input files")]

mod documents;
mod errors;
mod links;
mod output;
mod run;

use std::process::{Command, Stdio};

use serde_json::Value as Json;

use crate::shared::binary::{CommandResult, faultline, run_with_stdin};

/// A document that is not built in.
const TWO_CLIENTS: &str = r#"
name = "pair"
title = "Two who chat"
seed = 7
length = "3s"
checks = ["messages"]

[[groups]]
name = "clients"
prefix = "client"
kind = "client"
count = 2

[[groups]]
name = "balancer"
kind = "balancer"

[[links]]
between = ["clients", "balancer"]
loss = 0.5

[[dials]]
name = "rate"
title = "How often they write"
group = "clients"
field = "rate"
"#;

/// Returns the error message of a command that must fail.
fn expect_error(arguments: &[&str]) -> String {
    let output = faultline(arguments);
    assert_eq!(output.code, 2, "{arguments:?}");
    output.stderr
}

fn json(output: &CommandResult) -> Json {
    serde_json::from_str(output.success()).unwrap()
}

fn keys(value: &Json) -> Vec<&str> {
    value.as_object().expect("an object").keys().map(String::as_str).collect()
}
