//! A report as one HTML file without scripts or external resources.

use crate::player::export::table::Table;
use crate::scene::svg::{self, Escaped, FONTS};
use crate::scene::{ColorRole, Theme, View};

use super::{Block, Figure, Highlight, Link, Report};

const STYLE: &str = include_str!("report.css");
/// The variables of the style sheet, which the app defines too.
const COLORS: [(&str, ColorRole); 7] = [
    ("paper", ColorRole::Paper),
    ("ink", ColorRole::Text),
    ("muted", ColorRole::Muted),
    ("faint", ColorRole::Faint),
    ("good", ColorRole::Good),
    ("warn-text", ColorRole::WarnText),
    ("focus", ColorRole::Focus),
];

impl Report {
    /// Returns the file. `language` is a BCP 47 tag.
    pub fn html(&self, language: &str) -> String {
        let colors = COLORS.map(|(name, role)| format!("--{name}:{};", Report::THEME.rgba(role).css())).concat();
        format!(
            "<!doctype html>\n<html lang=\"{language}\">\n<meta charset=\"utf-8\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>{}</title>\n\
             <style>body{{{colors}margin:0;background:var(--paper);color:var(--ink);font-family:{FONTS}}}</style>\n\
             <main>{}</main>\n</html>\n",
            Escaped(&self.title),
            self.html_article(Report::THEME)
        )
    }

    /// Returns the content with its style sheet, which is also the app's preview.
    pub fn html_article(&self, theme: Theme) -> String {
        let mut out = format!("<style>{STYLE}</style>\n<article class=\"report\">\n{}\n", element("h1", &self.title));
        for block in &self.blocks {
            out += &match block {
                Block::Heading(text) => element("h2", text),
                Block::Paragraph(text) => element("p", text),
                Block::Note(text) => format!("<p>{}</p>", element("small", text)),
                Block::List(items) => format!("<ul>{}</ul>", elements("li", items)),
                Block::Highlights(highlights) => division("report-cards", highlights.iter().map(highlight).collect()),
                Block::Table(content) => table(content),
                Block::Design(design) => {
                    format!("<div class=\"report-design\" tabindex=\"0\">{}</div>", figure(design, theme))
                }
                Block::Charts(charts) => {
                    division("report-charts", charts.iter().map(|chart| figure(chart, theme)).collect())
                }
                Block::Diagram(source) => element("pre", source),
                Block::Link(Link { url, shows_url: true, .. }) => element("code", url),
                Block::Link(Link { label, url, .. }) => {
                    format!("<p><a href=\"{}\" target=\"_blank\">{}</a></p>", Escaped(url), Escaped(label))
                }
            };
            out.push('\n');
        }
        out + "</article>"
    }
}

fn element(tag: &str, text: &str) -> String {
    format!("<{tag}>{}</{tag}>", Escaped(text))
}

fn elements(tag: &str, texts: &[String]) -> String {
    texts.iter().map(|text| element(tag, text)).collect()
}

fn division(class: &str, markup: String) -> String {
    format!("<div class=\"{class}\">{markup}</div>")
}

fn change_class(is_better: bool) -> &'static str {
    if is_better { "better" } else { "worse" }
}

fn highlight(Highlight { name, values, change, is_better }: &Highlight) -> String {
    division(change_class(*is_better), [element("small", name), element("b", values), element("span", change)].concat())
}

fn figure(figure: &Figure, theme: Theme) -> String {
    let (width, height) = figure.size;
    let image = svg::paint(&figure.list, &View { width, height, theme, ..View::default() }, &figure.caption, "");
    // Every figure has the same layers, and an ID must be unique within the page.
    image.replace("<g id=", "<g data-layer=")
}

fn table(table: &Table) -> String {
    let class = if table.is_numeric { "report-values" } else { "report-text" };
    let mut out = format!("<table class=\"{class}\">\n<thead><tr>{}</tr></thead>\n", elements("th", &table.header));
    for row in &table.rows {
        out +=
            &format!("<tr class=\"{}\">{}</tr>\n", row.is_better.map_or("", change_class), elements("td", &row.cells));
    }
    out + "</table>"
}
