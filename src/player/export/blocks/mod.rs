//! A report as a list of blocks, which `markdown`, `html` and `image` lay out.

mod html;
mod image;
mod markdown;

use crate::scene::{DisplayList, Theme};

use super::table::Table;

/// In pixels.
pub const CONTENT_WIDTH: f32 = 840.0;
pub const MAX_HIGHLIGHTS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportFormat {
    Html,
    Markdown,
    Png,
    Svg,
}

impl ReportFormat {
    pub const ALL: [ReportFormat; 4] = [Self::Html, Self::Markdown, Self::Png, Self::Svg];

    pub fn extension(self) -> &'static str {
        match self {
            Self::Html => "html",
            Self::Markdown => "md",
            Self::Png => "png",
            Self::Svg => "svg",
        }
    }
}

/// A finished report. Its texts are plain, and each format escapes them.
pub struct Report {
    pub(super) title: String,
    pub(super) blocks: Vec<Block>,
    /// The address of the run or comparison. It is only a fragment if the simulator's address is unknown.
    pub(super) url: String,
}

impl Report {
    /// The theme of the files, which are printed and pasted into documents.
    pub const THEME: Theme = Theme::Light;
}

pub enum Block {
    Heading(String),
    Paragraph(String),
    /// Small print.
    Note(String),
    List(Vec<String>),
    /// The largest changes.
    Highlights(Vec<Highlight>),
    Table(Table),
    /// A run's canvas, at full width.
    Design(Box<Figure>),
    /// Charts, two in a row.
    Charts(Vec<Figure>),
    /// The source of a Mermaid diagram, which only Markdown renders.
    Diagram(String),
    Link(Link),
}

pub struct Link {
    pub label: String,
    /// Only a fragment if the simulator's address is unknown.
    pub url: String,
    /// Whether the URL is written out for copying, in place of the label.
    pub shows_url: bool,
}

pub struct Highlight {
    pub name: String,
    /// The value in A, an arrow, and the value in B.
    pub values: String,
    pub change: String,
    pub is_better: bool,
}

pub struct Figure {
    /// What the figure shows, for screen readers and Markdown.
    pub caption: String,
    pub size: (f32, f32),
    pub list: DisplayList,
    pub mermaid: String,
    /// Replaces a Mermaid chart whose lines have gaps, which it cannot draw.
    pub table: Option<Table>,
}
