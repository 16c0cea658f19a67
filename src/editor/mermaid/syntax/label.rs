//! Converts a label to the text that Mermaid shows.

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
    let mut text = String::new();
    let mut rest = label;
    while let Some(first) = rest.chars().next() {
        let after = &rest[first.len_utf8()..];
        let markup = match first {
            '<' => tag(after),
            '#' | '&' => entity(after),
            '\\' => after.strip_prefix('n').map(|after| (Some('\n'), after)),
            '*' if !is_markdown => after.strip_prefix('*').map(|after| (None, after)),
            '*' | '`' => Some((None, after)),
            _ => None,
        };
        let (shown, after) = markup.unwrap_or((Some(first), after));
        text.extend(shown);
        rest = after;
    }
    let clean = |line: &str| {
        let words = line.split_whitespace().filter(|word| !word.contains(":fa-"));
        words.map(|word| word.trim_matches(|c| is_markdown && c == '_')).collect::<Vec<_>>().join(" ")
    };
    text.lines().map(clean).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}

/// Reads a tag after its `<`. Returns the character that it shows, if any, and the remaining text.
fn tag(text: &str) -> Option<(Option<char>, &str)> {
    let name = text.strip_prefix('/').unwrap_or(text);
    let (inside, after) = name.split_at(name.find(['<', '>'])?);
    let after = after.strip_prefix('>').filter(|_| inside.starts_with(|c: char| c.is_ascii_alphabetic()))?;
    let is_break = inside.get(..2).is_some_and(|name| name.eq_ignore_ascii_case("br"));
    Some((is_break.then_some('\n'), after))
}

/// Reads `#35;`, `#quot;`, `&#35;`, `&#x23;` or `&quot;` after its first character.
fn entity(text: &str) -> Option<(Option<char>, &str)> {
    let text = text.strip_prefix('#').unwrap_or(text);
    let (name, after) = text.split_at(text.find(|c: char| !c.is_ascii_alphanumeric())?);
    let after = after.strip_prefix(';')?;
    let (digits, radix) = name.strip_prefix('x').map_or((name, 10), |digits| (digits, 16));
    let shown = match ENTITIES.iter().find(|(known, _)| *known == name) {
        Some((_, shown)) => *shown,
        None => char::from_u32(u32::from_str_radix(digits, radix).ok()?)?,
    };
    Some((Some(if shown.is_control() { ' ' } else { shown }), after))
}
