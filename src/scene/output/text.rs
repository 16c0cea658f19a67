//! Text measurement and truncation in the site's typeface, Noto Sans, without access to the font file.

use crate::model::{World, find_kind};
use crate::sim::NodeId;

/// The advance widths of the characters from space to tilde, in thousandths of the font size. A test in `cli::raster`
/// compares them with the font.
const ADVANCE_WIDTHS: [u16; 95] = [
    260, 269, 408, 646, 572, 831, 732, 225, 300, 300, 551, 572, 268, 322, 268, 372, 572, 572, 572, 572, 572, 572, 572,
    572, 572, 572, 268, 268, 572, 572, 572, 434, 899, 639, 650, 632, 730, 556, 519, 728, 741, 339, 273, 619, 524, 907,
    760, 781, 605, 781, 622, 549, 556, 731, 600, 930, 586, 566, 572, 329, 372, 329, 572, 444, 580, 561, 615, 480, 615,
    564, 344, 615, 618, 258, 258, 534, 258, 935, 618, 605, 615, 615, 413, 479, 361, 618, 508, 786, 529, 510, 470, 380,
    551, 380, 572,
];

/// Returns the width of a text at regular weight, without kerning. For other scripts than Latin, it is an estimate.
pub fn text_width(text: &str, size: f32) -> f32 {
    text.chars().map(advance).sum::<u32>() as f32 * size / 1000.0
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
        0xb7 => 268,          // ·
        0xd7 | 0x2212 => 572, // × and −
        0x2026 => 791,        // …
        // Combining marks, joiners, variation selectors.
        0x300..0x370 | 0x200b..0x2010 | 0xfe00..0xfe10 => 0,
        // Hangul, kana, Han, full-width forms and emoji.
        0x1100..0x1160 | 0x2e80..0xa4d0 | 0xac00..0xd7a4 | 0xf900..0xfb00 | 0xfe30..0xfe70 | 0xff00..0xff61 => 1050,
        0x1f000.. => 1400,
        _ => 750,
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
        used += advance(ch) as f32 * size / 1000.0;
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

/// Splits a name into two even lines, at a space or after a hyphen. A replica's number stays with its word. The second
/// line is empty if there is no such place.
pub(in crate::scene) fn split_name(name: &str) -> [&str; 2] {
    let width = |[first, second]: [&str; 2]| text_width(first, 1.0).max(text_width(second, 1.0));
    let mut best = [name, ""];
    for (index, _) in name.match_indices([' ', '-']) {
        let lines = [name[..=index].trim_end(), &name[index + 1..]];
        if lines[1].contains(char::is_alphabetic) && width(lines) < width(best) {
            best = lines;
        }
    }
    best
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
