//! Scenario documents, the editor, the registry and the lessons.

mod catalog;
mod documents;
mod editor;
mod experiments;
mod lessons;
mod limits;
mod part_defaults;
mod registry;
mod revisions;
mod tasks;
mod vocabulary;
