//! Text measurement and truncation, without access to a font.

use crate::model::{World, find_kind};
use crate::sim::NodeId;

/// The advance widths of the characters from space to tilde, in thousandths of the font size. They are Helvetica's,
/// which system fonts resemble.
const ADVANCE_WIDTHS: [u16; 95] = [
    278, 278, 355, 556, 556, 889, 667, 191, 333, 333, 389, 584, 278, 333, 278, 278, 556, 556, 556, 556, 556, 556, 556,
    556, 556, 556, 278, 278, 584, 584, 584, 556, 1015, 667, 667, 722, 722, 667, 611, 778, 722, 278, 500, 667, 556, 833,
    722, 778, 667, 778, 722, 667, 611, 722, 667, 944, 667, 667, 611, 278, 278, 278, 469, 556, 333, 556, 556, 500, 556,
    556, 278, 556, 556, 222, 222, 500, 222, 833, 556, 556, 556, 556, 333, 500, 278, 556, 500, 722, 500, 500, 500, 334,
    260, 334, 584,
];

/// The width of the widest system font relative to the table, in thousandths.
const WIDEST_FONT_PERMILLE: u32 = 1140;

/// Estimates the width of a text. The estimate should be an upper bound for all system fonts.
pub fn text_width(text: &str, size: f32) -> f32 {
    let thousandths: u32 = text.chars().map(|ch| advance(ch) * WIDEST_FONT_PERMILLE / 1000).sum();
    thousandths as f32 * size / 1000.0
}

/// Returns how much wider than regular text a font weight is.
pub(crate) fn bold_factor(weight: u16) -> f32 {
    if weight > 400 { 1.08 } else { 1.0 }
}

fn advance(ch: char) -> u32 {
    let code = ch as u32;
    match code {
        0..0x20 => 0,
        0x20..0x7f => u32::from(ADVANCE_WIDTHS[code as usize - 0x20]),
        // Combining marks, joiners, variation selectors.
        0x300..0x370 | 0x200b..0x2010 | 0xfe00..0xfe10 => 0,
        // Hangul, kana, Han, full-width forms and emoji.
        0x1100..0x1160 | 0x2e80..0xa4d0 | 0xac00..0xd7a4 | 0xf900..0xfb00 | 0xfe30..0xfe70 | 0xff00..0xff61 => 1000,
        0x1f000.. => 1250,
        _ => 620,
    }
}

/// Truncates a text with an ellipsis to fit `max_width`. Returns an empty string if two characters do not fit.
pub fn shorten(text: &str, size: f32, max_width: f32) -> String {
    if text_width(text, size) <= max_width {
        return text.to_owned();
    }
    let max_width = max_width - text_width("…", size);
    let (mut used, mut char_count, mut end) = (0.0, 0, 0);
    for (index, ch) in text.char_indices() {
        used += (advance(ch) * WIDEST_FONT_PERMILLE / 1000) as f32 * size / 1000.0;
        if used > max_width {
            break;
        }
        char_count += 1;
        end = index + ch.len_utf8();
    }
    if char_count < 2 { String::new() } else { format!("{}…", text[..end].trim_end()) }
}

/// Truncates a name but keeps its numeric suffix, which distinguishes it from its peers: `call…14`.
pub(crate) fn abbreviate(name: &str, size: f32, max_width: f32) -> String {
    match name.rsplit_once('-') {
        Some((group, number)) if text_width(name, size) > max_width && number.bytes().all(|b| b.is_ascii_digit()) => {
            let group = shorten(group, size, max_width - text_width(number, size));
            if group.is_empty() { group } else { group + number }
        }
        _ => shorten(name, size, max_width),
    }
}

/// Returns the label of a node. Recorded processes often have long names that differ only near the end, so those are
/// reduced to the parts that tell them apart.
pub(crate) fn node_label(world: &World, id: NodeId) -> String {
    let name = world.name(id);
    match world.node(id) {
        Some(node) if find_kind(node.kind).is_some_and(|kind| kind.is_replayer) => {
            distinguish(name, world.nodes().map(|(_, other)| &*other.name))
        }
        _ => name.to_owned(),
    }
}

/// Keeps the parts of a long name at which it first differs from each of the others: `…picker`.
fn distinguish<'a>(name: &str, others: impl Iterator<Item = &'a str>) -> String {
    /// The number of characters that every label has room for.
    const VISIBLE: usize = 12;
    /// How many characters of the same word are kept before a difference, and from it on.
    const CONTEXT: (usize, usize) = (3, 7);
    let chars: Vec<char> = name.chars().collect();
    let common_prefix_len =
        |other: &str| name.chars().zip(other.chars()).take_while(|(own, theirs)| own == theirs).count();
    let differences: Vec<usize> = others.filter(|other| *other != name).map(common_prefix_len).collect();
    if chars.len() <= VISIBLE || differences.iter().all(|at| *at < VISIBLE / 2) {
        return name.to_owned();
    }
    let mut keep = vec![false; chars.len()];
    for at in differences.into_iter().map(|at| at.min(chars.len() - 1)) {
        let before = chars[..at].iter().rev().take(CONTEXT.0).take_while(|c| c.is_alphanumeric()).count();
        let after = chars[at + 1..].iter().take(CONTEXT.1 - 1).take_while(|c| c.is_alphanumeric()).count();
        // Near the start, one character is enough and leaves room for the later differences.
        keep[at - before..=if at < VISIBLE / 2 { at } else { at + after }].fill(true);
    }
    let mut label = String::new();
    for (index, ch) in chars.iter().enumerate().filter(|(index, _)| keep[*index]) {
        label.extend((index > 0 && !keep[index - 1]).then_some('…').into_iter().chain([*ch]));
    }
    label
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn measures_and_truncates_text() {
        assert!(text_width("mmm", 10.0) > text_width("iii", 10.0));
        assert!(text_width("消息", 10.0) > text_width("abc", 10.0));
        assert_eq!(text_width("e\u{301}", 10.0), text_width("e", 10.0));
        assert_eq!(shorten("dispatcher-1", 12.0, 500.0), "dispatcher-1");
        assert!(shorten("dispatcher-1", 12.0, 50.0).ends_with('…'));
        assert_eq!(shorten("dispatcher-1", 12.0, 8.0), "");
        let short = abbreviate("dispatcher-14", 12.0, 60.0);
        assert!(short.ends_with("…14") && short.starts_with("dis") && text_width(&short, 12.0) <= 60.0, "{short}");
        assert_eq!(abbreviate("dispatcher-14", 12.0, 200.0), "dispatcher-14");
        assert!(abbreviate("a-very-long-name", 12.0, 60.0).ends_with('…'));
    }

    #[test]
    fn long_names_keep_the_parts_that_differ() {
        let names = [
            "9001@workerThread[pool-a,picker]",
            "9001@workerThread[pool-a,packer]",
            "9002@workerThread[pool-a,packer]",
            "db",
        ];
        let labels = names.map(|name| distinguish(name, names.into_iter()));
        assert_eq!(labels, ["9001…picker", "9001…packer", "9002@workerThread[pool-a,packer]", "db"]);
    }
}
