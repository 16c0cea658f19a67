//! The built-in documents and their gallery entries as plain data. The build script includes this file too.

use serde::{Deserialize, Serialize};

/// All built-in scenarios and exercises.
#[derive(Serialize, Deserialize)]
pub struct Sources {
    /// The scenarios, sorted by name, and then the exercises.
    pub entries: Vec<Source>,
    /// The names of the exercises, in the order of the course.
    pub exercises: Vec<String>,
    /// Each category with the names of its scenarios, in the gallery's order.
    pub categories: Vec<(String, Vec<String>)>,
}

/// A built-in scenario or exercise.
#[derive(Serialize, Deserialize)]
pub struct Source {
    pub name: String,
    pub title: String,
    pub difficulty: Level,
    pub keywords: Vec<String>,
    pub paper_title: String,
    pub paper_url: String,
    /// The earlier revisions that are kept, the latest first.
    pub earlier: Vec<u32>,
    /// The document, and then those revisions, one per line.
    pub json: String,
}

/// The value of `gallery.difficulty`. The variants have the names of those of `Difficulty`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    Beginner,
    Intermediate,
    Advanced,
}
