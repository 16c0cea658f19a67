//! Semantic color roles and their values in the dark and light themes, shared with the style sheet.
//!
//! The family colors are Okabe and Ito's colorblind-safe palette, with lightness adjusted for a contrast against the
//! canvas and panels of at least 3:1 for graphics and 4.5:1 for text. A test checks every pair in use.

use std::fmt::Write;

use crate::model::Family;
use crate::model::state::Hue;

/// An sRGB color.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rgba {
    pub r: u8,
    pub g: u8,
    pub b: u8,
    /// The opacity. 255 is opaque.
    pub a: u8,
}

impl Rgba {
    const fn hex(rgb: u32) -> Rgba {
        Rgba { r: (rgb >> 16) as u8, g: (rgb >> 8) as u8, b: rgb as u8, a: 255 }
    }
    /// Formats the color as `#rrggbb`, without its opacity.
    pub fn css(self) -> String {
        format!("#{:02x}{:02x}{:02x}", self.r, self.g, self.b)
    }
}

/// A color role, which a [`Theme`] resolves to a color.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ColorRole {
    /// The canvas background.
    Paper,
    /// The background of panels and tooltips.
    Panel,
    /// Primary text.
    Text,
    /// Secondary text, such as headings and status lines.
    Muted,
    /// Borders and grid lines. Its contrast is too low for symbols or text.
    Faint,
    /// The background of a zone or a region on a map.
    Area,
    /// Links, and the outlines of crashed nodes.
    Line,
    /// A family's outlines and dots.
    Family(Family),
    /// The fill of a family's nodes.
    FamilyFill(Family),
    /// A family's text.
    FamilyText(Family),
    /// The fill of crashed nodes.
    DownFill,
    /// Faults, lost messages and full queues.
    Warn,
    /// Warning text.
    WarnText,
    /// The background of a warning.
    WarnFill,
    /// Success.
    Good,
    /// Selection, hover and links being drawn.
    Focus,
    /// The leader's star.
    Star,
    /// The star's outline, which gives it contrast on a light background.
    StarEdge,
    /// Distinguishes terms, owners and the like. The palette repeats after eight.
    Series(u8),
    /// A pale background in the same color.
    SeriesFill(u8),
}

/// The colors of [`ColorRole::Series`]. Each has a contrast of 4.5:1 with the canvas background.
const DARK_SERIES: [u32; 8] = [0x56b4e9, 0xe69f00, 0x1fb187, 0xd783ae, 0xa99cf5, 0x4cc9d8, 0xc2c24a, 0x9eabb8];
const LIGHT_SERIES: [u32; 8] = [0x0072b2, 0x9a6200, 0x007a59, 0xa03f78, 0x5b4bb7, 0x00768a, 0x6b6b00, 0x5d594f];
const DARK_FILLS: [u32; 8] = [0x16334a, 0x3a2c0c, 0x10352d, 0x382435, 0x2c2c48, 0x173740, 0x323522, 0x262e38];
const LIGHT_FILLS: [u32; 8] = [0xdcedf8, 0xfbeccb, 0xd9f0e6, 0xf6e1ed, 0xe7e4f8, 0xd8f0f3, 0xefefce, 0xeeeae0];

impl ColorRole {
    /// Returns the color of marks in a hue.
    pub(crate) fn from_hue(hue: Hue) -> ColorRole {
        match hue {
            Hue::Plain => ColorRole::Series(7),
            Hue::Good => ColorRole::Good,
            Hue::Caution => ColorRole::Series(1),
            Hue::Bad => ColorRole::WarnText,
            Hue::Series(index) => ColorRole::Series(index % 7),
        }
    }

    /// Returns the color of text in a hue.
    pub(crate) fn text_for_hue(hue: Hue) -> ColorRole {
        if hue == Hue::Plain { ColorRole::Muted } else { ColorRole::from_hue(hue) }
    }

    /// Returns a pale background in a hue.
    pub(crate) fn tint_for_hue(hue: Hue) -> ColorRole {
        match ColorRole::from_hue(hue) {
            ColorRole::Series(index) => ColorRole::SeriesFill(index),
            ColorRole::Good => ColorRole::SeriesFill(2),
            _ => ColorRole::WarnFill,
        }
    }
}

/// All families, in declaration order.
pub const FAMILIES: [Family; 5] = [Family::People, Family::Edge, Family::Work, Family::Storage, Family::Control];

/// A color theme.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Theme {
    /// A dark blue-gray background.
    #[default]
    Dark,
    /// An off-white background.
    Light,
}

impl Theme {
    /// Returns the color of a role in this theme.
    pub const fn rgba(self, color: ColorRole) -> Rgba {
        Rgba::hex(match self {
            Theme::Dark => match color {
                ColorRole::Paper => 0x10151c,
                ColorRole::Panel => 0x18202b,
                ColorRole::Text => 0xe8edf2,
                ColorRole::Muted => 0x9eabb8,
                ColorRole::Faint => 0x2a3441,
                ColorRole::Area => 0x151c25,
                ColorRole::Line => 0x667482,
                ColorRole::Family(family) | ColorRole::FamilyText(family) => match family {
                    Family::People => 0x9eabb8,
                    Family::Edge => 0x56b4e9,
                    Family::Work => 0xe69f00,
                    Family::Storage => 0xd783ae,
                    Family::Control => 0x1fb187,
                },
                ColorRole::FamilyFill(family) => match family {
                    Family::People => 0x1d2732,
                    Family::Edge => 0x11273a,
                    Family::Work => 0x2e2309,
                    Family::Storage => 0x2c1b28,
                    Family::Control => 0x0c2a25,
                },
                ColorRole::DownFill => 0x1a2029,
                ColorRole::Warn => 0xe8701f,
                ColorRole::WarnText => 0xff8a47,
                ColorRole::WarnFill => 0x33200f,
                ColorRole::Good => 0x1fb187,
                ColorRole::Focus => 0x8fd0f5,
                ColorRole::Star => 0xf0e442,
                ColorRole::StarEdge => 0xf0e442,
                ColorRole::Series(index) => DARK_SERIES[index as usize % 8],
                ColorRole::SeriesFill(index) => DARK_FILLS[index as usize % 8],
            },
            Theme::Light => match color {
                ColorRole::Paper => 0xfffdf7,
                ColorRole::Panel => 0xf7f4ec,
                ColorRole::Text => 0x23211c,
                ColorRole::Muted => 0x66625a,
                ColorRole::Faint => 0xe2ddcf,
                ColorRole::Area => 0xf8f5ec,
                ColorRole::Line => 0x8d887c,
                ColorRole::Family(family) => match family {
                    Family::People => 0x6b675e,
                    Family::Edge => 0x0072b2,
                    Family::Work => 0xb07200,
                    Family::Storage => 0xa6487f,
                    Family::Control => 0x007a59,
                },
                ColorRole::FamilyText(family) => match family {
                    Family::People => 0x5d594f,
                    Family::Edge => 0x0072b2,
                    Family::Work => 0x8f5c00,
                    Family::Storage => 0xa03f78,
                    Family::Control => 0x007455,
                },
                ColorRole::FamilyFill(family) => match family {
                    Family::People => 0xf6f3ea,
                    Family::Edge => 0xe6f1f9,
                    Family::Work => 0xfdf0d5,
                    Family::Storage => 0xf8e8f1,
                    Family::Control => 0xe0f3ec,
                },
                ColorRole::DownFill => 0xf0ece2,
                ColorRole::Warn => 0xd05000,
                ColorRole::WarnText => 0xb34200,
                ColorRole::WarnFill => 0xfdeadd,
                ColorRole::Good => 0x007a59,
                ColorRole::Focus => 0x005a8f,
                ColorRole::Star => 0xf0d800,
                ColorRole::StarEdge => 0x7a6400,
                ColorRole::Series(index) => LIGHT_SERIES[index as usize % 8],
                ColorRole::SeriesFill(index) => LIGHT_FILLS[index as usize % 8],
            },
        })
    }

    /// Returns the theme as CSS custom properties, one per line, such as `--paper: #10151c;`.
    pub fn css(self) -> String {
        let mut out = String::new();
        let mut line = |name: &str, color: ColorRole| {
            let _ = writeln!(out, "--{name}: {};", self.rgba(color).css());
        };
        for (name, color) in CSS_NAMES {
            line(name, color);
        }
        for family in FAMILIES {
            let name = family_name(family);
            line(name, ColorRole::Family(family));
            line(&format!("{name}-fill"), ColorRole::FamilyFill(family));
            line(&format!("{name}-text"), ColorRole::FamilyText(family));
        }
        out
    }
}

/// A family's name in the style sheet.
pub const fn family_name(family: Family) -> &'static str {
    match family {
        Family::People => "people",
        Family::Edge => "edge",
        Family::Work => "work",
        Family::Storage => "storage",
        Family::Control => "control",
    }
}

const CSS_NAMES: [(&str, ColorRole); 14] = [
    ("paper", ColorRole::Paper),
    ("panel", ColorRole::Panel),
    ("ink", ColorRole::Text),
    ("muted", ColorRole::Muted),
    ("faint", ColorRole::Faint),
    ("line", ColorRole::Line),
    ("down-fill", ColorRole::DownFill),
    ("warn", ColorRole::Warn),
    ("warn-text", ColorRole::WarnText),
    ("warn-fill", ColorRole::WarnFill),
    ("good", ColorRole::Good),
    ("focus", ColorRole::Focus),
    ("star", ColorRole::Star),
    ("star-edge", ColorRole::StarEdge),
];

#[cfg(test)]
mod tests {
    use super::*;

    /// Relative luminance as WCAG 2.2 defines it.
    fn luminance(color: Rgba) -> f64 {
        let linearize = |c: u8| {
            let c = f64::from(c) / 255.0;
            if c <= 0.040_45 { c / 12.92 } else { libm::pow((c + 0.055) / 1.055, 2.4) }
        };
        0.2126 * linearize(color.r) + 0.7152 * linearize(color.g) + 0.0722 * linearize(color.b)
    }

    fn contrast(a: Rgba, b: Rgba) -> f64 {
        let (a, b) = (luminance(a), luminance(b));
        (a.max(b) + 0.05) / (a.min(b) + 0.05)
    }

    #[test]
    fn colors_meet_contrast_requirements() {
        for theme in [Theme::Dark, Theme::Light] {
            let check = |foreground: ColorRole, background: ColorRole, min: f64| {
                let ratio = contrast(theme.rgba(foreground), theme.rgba(background));
                assert!(ratio >= min, "{theme:?}: {foreground:?} on {background:?} is {ratio:.2}:1, less than {min}:1");
            };
            for background in [ColorRole::Paper, ColorRole::Panel] {
                for text in [ColorRole::Text, ColorRole::Muted, ColorRole::WarnText] {
                    check(text, background, 4.5);
                }
                for graphic in
                    [ColorRole::Line, ColorRole::Warn, ColorRole::Good, ColorRole::Focus, ColorRole::StarEdge]
                {
                    check(graphic, background, 3.0);
                }
                for family in FAMILIES {
                    check(ColorRole::FamilyText(family), background, 4.5);
                    check(ColorRole::Family(family), background, 3.0);
                }
            }
            for family in FAMILIES {
                check(ColorRole::Family(family), ColorRole::FamilyFill(family), 3.0);
                check(ColorRole::Text, ColorRole::FamilyFill(family), 4.5);
            }
            for index in 0..8 {
                check(ColorRole::Series(index), ColorRole::Paper, 4.5);
                check(ColorRole::Series(index), ColorRole::SeriesFill(index), 3.0);
                check(ColorRole::Text, ColorRole::SeriesFill(index), 4.5);
            }
            check(ColorRole::Warn, ColorRole::DownFill, 3.0);
            check(ColorRole::WarnText, ColorRole::WarnFill, 4.5);
        }
    }

    #[test]
    fn css_names_are_unique() {
        let css = Theme::Light.css();
        assert!(css.contains("--paper: #fffdf7;\n") && css.contains("--storage-fill: #f8e8f1;\n"));
        let mut names: Vec<&str> = css.lines().filter_map(|line| line.split(':').next()).collect();
        let count = names.len();
        names.sort_unstable();
        names.dedup();
        assert_eq!((count, names.len()), (29, 29));
    }
}
