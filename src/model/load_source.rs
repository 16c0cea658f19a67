//! What generic code can ask a component kind that generates requests.

use super::{Node, Settings};

pub(crate) struct LoadSource {
    /// Returns the number of a node's requests that have not ended.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the command line validates results"))]
    pub outstanding_requests: fn(&Node) -> usize,
    /// Returns whether a group with these settings makes no use of the named rate setting.
    pub ignores_rate: fn(&Settings, &str) -> bool,
}
