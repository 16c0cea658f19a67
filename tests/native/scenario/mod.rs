//! Scenario documents, the editor, the registry and the lessons.

mod catalog;
mod documents;
mod editor;
mod lessons;
mod limits;
mod registry;
mod vocabulary;
