//! Short visits for the places where features meet.
