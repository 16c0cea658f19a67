//! Finds a flowchart in a Mermaid file, or among the code blocks of Markdown or HTML.

use super::error::{DiagramError, ErrorKind};

const FLOWCHART_KEYWORDS: [&str; 3] = ["flowchart", "flowchart-elk", "graph"];
const DIRECTIONS: [&str; 5] = ["TB", "TD", "BT", "LR", "RL"];
const DIRECTION_SYMBOLS: [&str; 4] = [">", "<", "^", "v"];
/// The other diagrams that people draw of a system.
const OTHER_KEYWORDS: &str = "sequenceDiagram classDiagram stateDiagram stateDiagram-v2 erDiagram architecture-beta \
                              block-beta C4Context C4Container C4Component";
/// The starts of the lines that delimit a code block.
const FENCES: [&str; 5] = ["```", "~~~", ":::", "</pre>", "</div>"];

pub struct Source {
    /// The statements, starting with the rest of the header's line.
    pub body: String,
    /// The number of the header's line, from 1.
    pub first_line: usize,
    /// From the front matter, or empty.
    pub title: String,
}

/// Returns the first flowchart. If the text has only other Mermaid diagrams, returns an error that names the first.
pub fn find(text: &str) -> Option<Result<Source, DiagramError>> {
    // Most large files are recordings, which are not worth splitting.
    FLOWCHART_KEYWORDS.into_iter().chain(OTHER_KEYWORDS.split(' ')).find(|keyword| text.contains(*keyword))?;
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
    let mut other = None;
    for (first_line, lines) in blocks(&text) {
        match read_block(&lines, first_line) {
            Some(Ok(source)) => return Some(Ok(source)),
            error => other = other.or(error),
        }
    }
    other
}

/// Splits a text at fences and at the tags of Mermaid elements. Returns the first line's number and the lines of each part.
fn blocks(text: &str) -> Vec<(usize, Vec<&str>)> {
    let mut blocks = Vec::new();
    let mut block = (1, Vec::new());
    // Inside a Mermaid element, the number of elements that its labels have opened.
    let mut depth = None;
    let mut has_header = false;
    for (index, mut line) in text.split(['\n', '\r']).map(str::trim).enumerate() {
        let content = skip_tags(line);
        let mut length = None;
        // After a header, `~~~ b` is an invisible arrow. A closing fence has no text.
        let is_arrow = has_header && line.starts_with("~~~") && !line.ends_with('~');
        if line[..line.len() - content.len()].contains("mermaid") {
            blocks.push(std::mem::replace(&mut block, (index + 1, Vec::new())));
            (line, depth) = (content, Some(0));
        } else if is_fence(line) && !is_arrow {
            length = Some(0);
        }
        length = length.or_else(|| find_closing_tag(line, depth.as_mut()?));
        has_header = length.is_none() && (has_header || read_block(&[line], 0).is_some());
        if length != Some(0) {
            block.1.push(line[..length.unwrap_or(line.len())].trim_end());
        }
        if length.is_some() {
            blocks.push(std::mem::replace(&mut block, (index + 2, Vec::new())));
            depth = None;
        }
    }
    blocks.push(block);
    blocks
}

/// Distinguishes a tag from an arrow such as `<-->`.
fn starts_with_tag(line: &str) -> bool {
    line.strip_prefix('<').is_some_and(|name| !name.starts_with(['-', '=', '.']))
}

fn skip_tags(mut line: &str) -> &str {
    while starts_with_tag(line) {
        line = line.split_once('>').map_or("", |(_, rest)| rest.trim_start());
    }
    line
}

/// Returns the position of the tag that ends a Mermaid element.
fn find_closing_tag(line: &str, depth: &mut usize) -> Option<usize> {
    let is_container = |tag: &str| ["div", "pre", "code"].iter().any(|name| tag.starts_with(name));
    for (position, _) in line.match_indices('<') {
        let tag = &line[position + 1..];
        if !tag.strip_prefix('/').is_some_and(is_container) {
            *depth += usize::from(is_container(tag));
        } else if *depth == 0 {
            return Some(position);
        } else {
            *depth -= 1;
        }
    }
    None
}

fn is_fence(line: &str) -> bool {
    // A label that spans lines can close a `div`, too.
    let is_delimiter = FENCES.iter().any(|fence| line.starts_with(fence)) && !line.ends_with([']', ')']);
    is_delimiter || starts_with_tag(line) && line.contains("mermaid")
}

fn read_block(lines: &[&str], first_line: usize) -> Option<Result<Source, DiagramError>> {
    let mut title = "";
    let mut index = 0;
    loop {
        let line = *lines.get(index)?;
        let closing = |from: usize, is_end: fn(&&str) -> bool| Some(from + lines[from..].iter().position(is_end)?);
        if line == "---" {
            let end = closing(index + 1, |line| *line == "---")?;
            title = lines[index..end].iter().find_map(|line| line.strip_prefix("title:")).unwrap_or_default();
            index = end;
        } else if line.starts_with("%%{") {
            index = closing(index, |line| line.ends_with("%%"))?;
        } else if !line.is_empty() && !line.starts_with("%%") {
            break;
        }
        index += 1;
    }
    let first_line = first_line + index;
    let (keyword, rest) = split_word(lines[index]);
    if let Some(other) = OTHER_KEYWORDS.split(' ').find(|other| *other == keyword && rest.is_empty()) {
        return Some(Err(DiagramError { line: first_line, kind: ErrorKind::NotAFlowchart(other) }));
    }
    let (direction, statements) = split_word(rest);
    let has_direction = DIRECTIONS.iter().any(|known| known.eq_ignore_ascii_case(direction))
        || DIRECTION_SYMBOLS.contains(&direction) && (statements.is_empty() || statements.starts_with(';'));
    (FLOWCHART_KEYWORDS.contains(&keyword) && (has_direction || direction.is_empty())).then(|| {
        let body = [&[statements], &lines[index + 1..]].concat().join("\n");
        Ok(Source { body, first_line, title: title.trim().trim_matches(['"', '\'']).to_owned() })
    })
}

fn split_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_at(text.find(|c: char| c.is_whitespace() || c == ';').unwrap_or(text.len()));
    (word, rest.trim_start())
}
