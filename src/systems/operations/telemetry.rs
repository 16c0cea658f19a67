//! Service telemetry: metrics, which are scraped, and log lines and trace spans, which are pushed.
//!
//! A trace covers all the work caused by one request. Each service on the path reports a span that names its caller
//! (Sigelman et al., "Dapper, a Large-Scale Distributed Systems Tracing Infrastructure", Google 2010). Sampling depends
//! only on the request's key, so all services make the same decision without coordination.

use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::{Micros, NodeId};

/// A service's request counters since it started.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Figures {
    /// The number of successful requests.
    pub served: u64,
    /// The number of failed requests.
    pub failed: u64,
}

impl Figures {
    /// Returns the increase since `earlier`, or the full counts if a restart has reset the counters.
    pub fn since(&self, earlier: &Figures) -> Figures {
        if self.served < earlier.served || self.failed < earlier.failed {
            return self.clone();
        }
        Figures { served: self.served - earlier.served, failed: self.failed - earlier.failed }
    }
    pub fn all(&self) -> u64 {
        self.served + self.failed
    }
    /// Returns the error rate, in thousandths.
    pub fn permille(&self) -> u64 {
        (self.failed * 1000).checked_div(self.all()).unwrap_or(0)
    }
}

/// A message between a service and its monitoring.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Requests a service's counters.
    Scrape,
    /// The service's metrics, in response to `Scrape`.
    Figures {
        /// The request counters.
        figures: Figures,
        /// The service's dependencies.
        asks: Rc<[NodeId]>,
    },
    /// Configures the telemetry that a service pushes.
    Instrument {
        /// Whether to log every failed request.
        logs: bool,
        /// The trace sampling rate, in thousandths.
        spans: u32,
    },
    /// A log line for a failed request.
    Failed {
        /// The request's key.
        key: u64,
    },
    /// A finished span of a trace.
    Span {
        /// The request's key, which identifies the trace.
        key: u64,
        /// The caller.
        parent: NodeId,
        failed: bool,
        /// The span's duration.
        took: Micros,
    },
    /// Inspects the service directly, as with a debugger.
    Examine,
    /// The response to `Examine`.
    Examined {
        /// Whether the service itself is faulty.
        wrong: bool,
    },
    /// Names the service as the root cause, which fixes it if it is faulty.
    Blame,
}

impl Wire for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Scrape => "Scrape",
            Message::Figures { .. } => "Figures",
            Message::Instrument { .. } => "Instrument",
            Message::Failed { .. } => "Failed",
            Message::Span { .. } => "Span",
            Message::Examine => "Examine",
            Message::Examined { .. } => "Examined",
            Message::Blame => "Blame",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Scrape | Message::Instrument { .. } | Message::Examine | Message::Blame => Form::Request,
            Message::Figures { .. } | Message::Examined { .. } => Form::Reply,
            Message::Failed { .. } | Message::Span { .. } => Form::Beat,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Scrape | Message::Examine | Message::Blame => Vec::new(),
            Message::Figures { figures, asks } => {
                let asks: Vec<String> = asks.iter().map(NodeId::to_string).collect();
                let mut fields = vec![("served", figures.served.to_string()), ("failed", figures.failed.to_string())];
                if !asks.is_empty() {
                    fields.push(("asks", asks.join(" ")));
                }
                fields
            }
            Message::Instrument { logs, spans } => vec![("logs", logs.to_string()), ("spans", format!("{spans} ‰"))],
            Message::Failed { key } => vec![("request", key.to_string())],
            Message::Span { key, parent, failed, took } => vec![
                ("request", key.to_string()),
                ("for", parent.to_string()),
                ("failed", failed.to_string()),
                ("took", took.to_string()),
            ],
            Message::Examined { wrong } => vec![("wrong", wrong.to_string())],
        }
    }
}

/// Returns whether a request is traced at a sampling rate in thousandths. All services get the same result.
pub fn is_sampled(key: u64, permille: u32) -> bool {
    // The MurmurHash3 finalizer spreads any keys evenly.
    let mut mixed = key ^ (key >> 33);
    mixed = mixed.wrapping_mul(0xff51_afd7_ed55_8ccd);
    mixed ^= mixed >> 33;
    mixed = mixed.wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    mixed ^= mixed >> 33;
    mixed % 1000 < u64::from(permille)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn everyone_samples_the_same_share_of_the_same_requests() {
        for permille in [0, 10, 500, 1000] {
            let found = (0..100_000).filter(|key| is_sampled(*key, permille)).count();
            let expected = 100 * permille as usize;
            assert!(found.abs_diff(expected) <= 400, "{permille} ‰: {found}");
        }
    }

    #[test]
    fn since_handles_a_counter_reset() {
        let (before, after) = (Figures { served: 90, failed: 10 }, Figures { served: 94, failed: 16 });
        assert_eq!(after.since(&before), Figures { served: 4, failed: 6 });
        assert_eq!(after.since(&before).permille(), 600);
        assert_eq!(before.since(&after), before);
        assert_eq!(Figures::default().permille(), 0);
    }
}
