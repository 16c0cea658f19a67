//! Converts a label to the text that Mermaid shows.

use regex_lite::Captures;

use crate::editor::mermaid::words::rewrite;

/// The common named entities. Others stay as written.
const ENTITIES: [(&str, char); 8] = [
    ("quot", '"'),
    ("apos", '\''),
    ("amp", '&'),
    ("lt", '<'),
    ("gt", '>'),
    ("nbsp", ' '),
    ("times", '×'),
    ("rarr", '→'),
];

/// Removes HTML tags, Markdown emphasis and icons, and decodes entities. Line breaks become `\n`.
pub fn plain_text(label: &str) -> String {
    let is_markdown = label.starts_with('`');
    let text = rewrite(label, r"</?(?i:br)[^<>]*>|\\n", "\n");
    let text = rewrite(&text, r"</?[A-Za-z][^<>]*>|\*\*|`", "");
    let text = if is_markdown { text.replace('*', "") } else { text };
    let decode = |found: &Captures| entity(&found[1]).map_or(found[0].to_owned(), String::from);
    let text = rewrite(&text, "[#&]#?([A-Za-z0-9]+);", decode);
    let clean = |line: &str| {
        let words = line.split_whitespace().filter(|word| !word.contains(":fa-"));
        words.map(|word| word.trim_matches(|c| is_markdown && c == '_')).collect::<Vec<_>>().join(" ")
    };
    text.lines().map(clean).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}

/// Decodes the name in `#35;`, `#quot;`, `&#35;`, `&#x23;` or `&quot;`.
fn entity(name: &str) -> Option<char> {
    if let Some((_, shown)) = ENTITIES.iter().find(|(known, _)| *known == name) {
        return Some(*shown);
    }
    let (digits, radix) = name.strip_prefix('x').map_or((name, 10), |digits| (digits, 16));
    let shown = char::from_u32(u32::from_str_radix(digits, radix).ok()?)?;
    Some(if shown.is_control() { ' ' } else { shown })
}
