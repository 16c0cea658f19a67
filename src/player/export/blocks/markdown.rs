//! A report as one Markdown file. Its figures are Mermaid diagrams, because code hosts do not show inline images.

use crate::link;
use crate::player::export::markdown::{MarkdownText, escape_link_destination};
use crate::player::export::table::Table;

use super::{Block, Figure, Highlight, Link, Report};

impl Report {
    pub fn markdown(&self) -> String {
        let mut out = format!("# {}\n", MarkdownText(&self.title));
        let mut drawn = "";
        for block in &self.blocks {
            out.push('\n');
            out += &match block {
                Block::Heading(text) => format!("## {}\n", MarkdownText(text)),
                Block::Paragraph(text) | Block::Note(text) => format!("{}\n", MarkdownText(text)),
                Block::List(items) => items.iter().map(|item| format!("- {}\n", MarkdownText(item))).collect(),
                Block::Highlights(highlights) => highlights.iter().map(highlight).collect(),
                Block::Table(content) => table(content),
                Block::Design(design) if design.mermaid == drawn => tr!("B has the same components and arrows.") + "\n",
                Block::Design(design) => {
                    drawn = &design.mermaid;
                    figure(design)
                }
                Block::Charts(charts) if charts.is_empty() => continue,
                Block::Charts(charts) => {
                    let legend = tr!("A is brown and B is blue. In a table, a dash is an interval without samples.");
                    format!("{legend}\n\n{}", charts.iter().map(figure).collect::<Vec<_>>().join("\n"))
                }
                Block::Diagram(source) => diagram(source),
                Block::Link(Link { url, shows_url: true, .. }) => format!("```text\n{url}\n```\n"),
                Block::Link(Link { label, url, .. }) => {
                    format!("[{}]({})\n", MarkdownText(label), escape_link_destination(&link::for_markdown(url)))
                }
            };
        }
        out
    }
}

fn highlight(Highlight { name, values, change, .. }: &Highlight) -> String {
    format!("- **{}**: {values} ({change})\n", MarkdownText(name))
}

fn diagram(source: &str) -> String {
    format!("```mermaid\n{source}```\n")
}

fn figure(figure: &Figure) -> String {
    let content = figure.table.as_ref().map_or_else(|| diagram(&figure.mermaid), table);
    format!("### {}\n\n{content}", MarkdownText(&figure.caption))
}

fn table(table: &Table) -> String {
    let line = |cells: &[String], is_marked: bool| {
        let mut line = String::new();
        for (index, cell) in cells.iter().enumerate() {
            let emphasis = if is_marked && index + 1 == cells.len() { "**" } else { "" };
            line += &format!("| {emphasis}{}{emphasis} ", MarkdownText(cell));
        }
        line + "|\n"
    };
    let alignments = if table.is_numeric { "--:|" } else { "---|" }.repeat(table.header.len() - 1);
    let rows: String = table.rows.iter().map(|row| line(&row.cells, row.is_better.is_some())).collect();
    format!("{}|---|{alignments}\n{rows}", line(&table.header, false))
}
