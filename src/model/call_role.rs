//! The part that a component kind plays in an architecture. The rules for calls are written in these terms.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallRole {
    /// Has its own protocol, and neither sends nor serves requests.
    None,
    /// Only sends requests.
    Clients,
    /// Forwards each request to one of its callees.
    Proxy,
    /// Serves requests by key, and may forward its misses.
    Cache,
    /// Serves requests, and calls its dependencies to do so.
    Service,
    /// Serves requests without calls.
    Leaf,
    /// Serves requests from a group of replicas.
    Database,
    /// Stores requests as jobs for workers.
    Queue,
    /// Stores requests as jobs for workers, in partitions.
    Log,
    /// Takes jobs, and calls its dependencies to process them.
    Worker,
    /// Changes the size of another group.
    Autoscaler,
}

impl CallRole {
    /// Returns the role of the kind with this name.
    pub fn of(kind: &str) -> CallRole {
        super::find_kind(kind).map_or(CallRole::None, |kind| kind.call_role)
    }

    pub fn serves_requests(self) -> bool {
        !matches!(self, Self::None | Self::Clients | Self::Worker | Self::Autoscaler)
    }

    pub fn can_call(self) -> bool {
        !matches!(self, Self::None | Self::Leaf | Self::Database | Self::Autoscaler)
    }

    /// Returns whether it sends each request along one of its arrows, which can choose requests by type or share.
    pub fn has_routes(self) -> bool {
        matches!(self, Self::Clients | Self::Proxy)
    }

    /// Returns whether each call has its own timeout, retries and so on. Other callers have one set for all.
    pub fn has_call_settings(self) -> bool {
        matches!(self, Self::Service | Self::Worker)
    }

    pub fn is_job_source(self) -> bool {
        matches!(self, Self::Queue | Self::Log)
    }

    /// Returns whether the nodes of a group are linked to each other even if the document has no such link.
    pub fn is_replicated(self) -> bool {
        matches!(self, Self::Database | Self::Log)
    }
}
