//! A figure of one's own article: how it is to be, and what one copies to put it there. `docs/embed.md` describes each way.

use crate::link::{self, Shown};
use crate::player::Player;
use crate::scene::svg::Escaped;
use crate::sim::{Choice, Micros, Time};
use crate::timeline::{Cursor, Moment};

/// How long before the moment a figure begins that plays up to it, in simulated time.
const BEFORE: Micros = Micros::secs(3);
/// What a frame may do: see the head of static/site/embed.js.
const SANDBOX: &str = "allow-scripts allow-same-origin allow-popups allow-popups-to-escape-sandbox";

crate::choice! {
    /// What one copies.
    pub enum Form {
        /// An `iframe`.
        Frame = "HTML, without a script",
        /// A `faultline-figure`.
        Element = "HTML, with our script",
        /// For Hugo.
        Hugo = "Hugo shortcode",
        /// For Jekyll.
        Jekyll = "Jekyll include",
        /// For pages of components.
        Mdx = "MDX component",
        /// A picture that leads to the figure.
        Markdown = "Markdown, a picture with a link",
    }
}

crate::choice! {
    /// Where it begins.
    pub enum Begins {
        /// At the moment that is shown.
        Here = "at this moment",
        /// A little before, so that it plays up to it.
        Before = "3 seconds before it",
        /// At the beginning.
        Start = "at the beginning",
    }
}

crate::choice! {
    /// When it runs.
    pub enum Runs {
        /// By itself.
        Seen = "when it is seen",
        /// When somebody presses play.
        Asked = "when somebody presses play",
    }
}

crate::choice! {
    /// Dark or light.
    pub enum Light {
        /// As it is around it.
        Page = "as the page",
        /// Always light.
        Light = "light",
        /// Always dark.
        Dark = "dark",
    }
}

crate::choice! {
    /// What a reader can press.
    pub enum Controls {
        /// Play, speed and the time bar.
        All = "play, speed and time",
        /// Only play.
        Play = "only play",
        /// Nothing.
        None = "none",
    }
}

crate::choice! {
    /// How high it is; it is as wide as the text.
    pub enum Height {
        /// A strip.
        Low = "360",
        /// As usual.
        Usual = "480",
        /// For much to see.
        High = "620",
    }
}

/// How a figure is to be.
#[derive(Clone, Debug, PartialEq)]
pub struct Embedding {
    /// What one copies.
    pub form: Form,
    /// Where it begins.
    pub begins: Begins,
    /// When it runs.
    pub runs: Runs,
    /// Dark or light.
    pub light: Light,
    /// What a reader can press.
    pub controls: Controls,
    /// How high it is, in pixels.
    pub height: Height,
    /// What stands under it; the scenario's summary when empty.
    pub caption: String,
    /// What stands under it otherwise.
    pub summary: String,
    title: String,
    /// The scenario, where it is built in: then there is a picture of it.
    built_in: Option<String>,
    /// The links, in the order of [`Begins`].
    links: [String; 3],
}

impl Embedding {
    /// A figure of what a player shows now.
    pub fn new(player: &Player) -> Embedding {
        let (moment, shown) = player.share();
        let document = moment.document.clone();
        let link = |at: Option<Time>| {
            let cursor = at.map_or(Cursor::default(), |at| Cursor { at, steps: None });
            // It plays on from there, and how one's own page looks is nobody's business.
            let shown = Shown { digest: None, views: Vec::new(), step: None, playing: true, ..shown.clone() };
            link::write(&Moment { cursor, ..moment.clone() }, &shown).fragment
        };
        let at = moment.cursor.at;
        let before = Time(at.0.saturating_sub(BEFORE.0));
        Embedding {
            form: Form::Frame,
            begins: Begins::Here,
            runs: Runs::Seen,
            light: Light::Page,
            controls: Controls::All,
            height: Height::Usual,
            caption: String::new(),
            summary: document.summary.clone(),
            title: document.title.clone(),
            built_in: crate::scenario::builtins().any(|name| name == document.name).then(|| document.name.clone()),
            links: [Some(at), Some(before), None].map(|at| link(at.filter(|at| *at > Time::ZERO))),
        }
    }

    fn link(&self) -> &str {
        &self.links[self.begins as usize]
    }

    /// What differs from a figure that nobody has options anything about, as names and values.
    fn options(&self) -> Vec<(&'static str, String)> {
        let options = [
            ("autoplay", matches!(self.runs, Runs::Asked).then(|| "0".to_owned())),
            ("theme", (self.light != Light::Page).then(|| word(self.light).to_owned())),
            (
                "controls",
                match self.controls {
                    Controls::All => None,
                    Controls::Play => Some("min".to_owned()),
                    Controls::None => Some("0".to_owned()),
                },
            ),
            ("caption", (!self.caption.is_empty()).then(|| self.caption.clone())),
        ];
        options.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// The address of the frame.
    pub fn address(&self, page: &str) -> String {
        let query: String = self.options().iter().map(|(name, value)| format!("&{name}={}", encoded(value))).collect();
        link::address(&format!("{page}?embed=1{query}"), self.link())
    }

    /// What one copies. `page` is the address of the application.
    pub fn code(&self, page: &str) -> String {
        let (link, height) = (link::address(page, self.link()), word(self.height));
        let title = format!("{}, running", self.title);
        let (link_text, title_text) = (Escaped(&link), Escaped(&title));
        let quoted = |between: &str| -> String {
            let options = self.options();
            options.iter().map(|(name, value)| format!("{between}{name}=\"{}\"", Escaped(value))).collect()
        };
        let folder = page.rsplit_once('/').map_or(page, |(folder, _)| folder);
        match self.form {
            Form::Frame => {
                let address = self.address(page);
                format!(
                    "<iframe src=\"{}\" title=\"{title_text}\" loading=\"lazy\" width=\"100%\" height=\"{height}\" \
                     style=\"border:0\" sandbox=\"{SANDBOX}\"></iframe>",
                    Escaped(&address)
                )
            }
            Form::Element => format!(
                "<script src=\"{folder}/embed.js\" async></script>\n<faultline-figure src=\"{link_text}\" \
                 title=\"{title_text}\"{} style=\"height:{height}px\">{}</faultline-figure>",
                quoted(" "),
                self.picture(folder, |picture, title| {
                    format!("<a href=\"{link_text}\"><img src=\"{picture}\" alt=\"{title}\" /></a>")
                })
                .unwrap_or_default()
            ),
            Form::Hugo => {
                format!("{{{{< faultline src=\"{link}\" height=\"{height}\"{} >}}}}", self.shortcode_attributes(" "))
            }
            Form::Jekyll => {
                format!(
                    "{{% include faultline.html src=\"{link}\" height=\"{height}\"{} %}}",
                    self.shortcode_attributes(" ")
                )
            }
            Form::Mdx => format!("<Faultline src=\"{link_text}\" height={{{height}}}{} />", quoted(" ")),
            Form::Markdown => {
                let alt = self.title.replace(['[', ']'], "");
                let picture = self.picture(folder, |picture, _| format!("![{alt}]({picture})"));
                format!("[{}]({link})", picture.unwrap_or(alt))
            }
        }
    }

    /// The picture of a scenario that is built in.
    fn picture(&self, folder: &str, render: impl Fn(&str, &str) -> String) -> Option<String> {
        let name = self.built_in.as_ref()?;
        Some(render(&format!("{folder}/posters/{name}-light.svg"), &Escaped(&self.title).to_string()))
    }

    /// As values of a shortcode, which end at a quote.
    fn shortcode_attributes(&self, between: &str) -> String {
        let options = self.options();
        options.iter().map(|(name, value)| format!("{between}{name}=\"{}\"", value.replace('"', "”"))).collect()
    }
}

/// The word of a choice, which is also what the dialog calls it.
pub fn word<C: Choice>(one: C) -> &'static str {
    C::WORDS[one.index()]
}

/// A text as a query has it.
fn encoded(text: &str) -> String {
    let byte = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' | b'~' => char::from(byte).to_string(),
        byte => format!("%{byte:02X}"),
    };
    text.bytes().map(byte).collect()
}
