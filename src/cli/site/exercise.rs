//! An exercise as static HTML: its task, starter code and hints.

use crate::scenario::Document;
use crate::scene::svg::Escaped;

/// Converts text in which blank lines separate paragraphs and backticks mark code.
fn paragraphs_html(text: &str) -> String {
    let span = |(index, text): (usize, &str)| match index % 2 {
        0 => Escaped(text).to_string(),
        _ => format!("<code>{}</code>", Escaped(text)),
    };
    let paragraph =
        |text: &str| format!("      <p>{}</p>\n", text.split('`').enumerate().map(span).collect::<String>());
    text.split("\n\n").map(paragraph).collect()
}

pub fn html(document: &Document) -> String {
    let (Some(exercise), Some(code)) = (&document.exercise, &document.code) else { return String::new() };
    let mut html = format!("      <h2>Task</h2>\n{}      <h2>Starter code</h2>\n", paragraphs_html(&exercise.task));
    for (_, source) in code.files.iter() {
        let lines: Vec<String> = source.lines().map(|line| Escaped(line).to_string()).collect();
        html += &format!("      <pre><code>{}</code></pre>\n", lines.join("\n"));
    }
    for (number, hint) in (1..).zip(&exercise.hints) {
        html +=
            &format!("      <details><summary>Hint {number}</summary>\n{}      </details>\n", paragraphs_html(hint));
    }
    html
}
