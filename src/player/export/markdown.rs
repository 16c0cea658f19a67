//! Escaping for Markdown.

use std::fmt::{self, Write};

/// Displays a user's text so that Markdown, and the template languages that blogs run over it, show it literally. Line
/// breaks become spaces.
pub struct MarkdownText<'a>(pub &'a str);

impl fmt::Display for MarkdownText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.0.trim();
        // At the start of a line, these open a list or underline a heading.
        let marker = text.find(|c: char| !c.is_ascii_digit()).filter(|index| {
            let rest = &text[*index..];
            if *index == 0 {
                rest.starts_with(['-', '+', '='])
            } else {
                rest.starts_with(". ") || rest.starts_with(") ")
            }
        });
        for (index, c) in text.char_indices() {
            match c {
                '\n' | '\r' | '\t' => f.write_char(' ')?,
                // Liquid and Hugo do not honor a backslash before their braces.
                '<' | '>' | '&' | '{' | '}' => write!(f, "&#{};", c as u32)?,
                _ if "\\`*_[]#|~$".contains(c) || marker == Some(index) => write!(f, "\\{c}")?,
                _ => f.write_char(c)?,
            }
        }
        Ok(())
    }
}

/// Percent-encodes the characters of a URL that would end a Markdown link's destination.
pub fn escape_link_destination(url: &str) -> String {
    url.chars().map(|c| if " ()<>\\\"".contains(c) { format!("%{:02X}", c as u32) } else { c.to_string() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_markup_is_escaped() {
        for (text, escaped) in [
            ("server-1 lost 3.5 s (p99)", "server-1 lost 3.5 s (p99)"),
            ("<b>*a*</b> & [x](y)", r"&#60;b&#62;\*a\*&#60;/b&#62; &#38; \[x\](y)"),
            ("one\n# two ```", r"one \# two \`\`\`"),
            ("- item", r"\- item"),
            ("1. item", r"1\. item"),
            ("{{ site }}", "&#123;&#123; site &#125;&#125;"),
        ] {
            assert_eq!(MarkdownText(text).to_string(), escaped);
        }
    }
}
