//! The options of the embed dialog, and the snippet that they produce.

use crate::link::{self, Shown};
use crate::player::Player;
use crate::player::export::markdown::{Literal, destination};
use crate::scene::svg::Escaped;
use crate::sim::{Choice, Micros, Time};
use crate::timeline::{Cursor, Moment};
use crate::views::Kind;

/// The lead time of [`Begins::Before`], in simulated time.
const BEFORE: Micros = Micros::secs(3);
/// The iframe's permissions, explained at the top of static/site/embed.js.
const SANDBOX: &str = "allow-scripts allow-same-origin allow-popups allow-popups-to-escape-sandbox";

crate::choice! {
    /// The format of the snippet.
    pub enum Form {
        /// An `iframe` element.
        Frame = "HTML, without a script",
        /// A `faultline-figure` element.
        Element = "HTML, with our script",
        Hugo = "Hugo shortcode",
        Jekyll = "Jekyll include",
        Mdx = "MDX component",
        /// A poster image that links to the scenario.
        Markdown = "Markdown, an image with a link",
    }
}

crate::choice! {
    /// The time at which the embed starts.
    pub enum Begins {
        /// At the cursor.
        Here = "at this moment",
        /// Shortly before the cursor.
        Before = "3 seconds earlier",
        Start = "at the beginning",
    }
}

crate::choice! {
    /// The autoplay setting.
    pub enum Runs {
        /// Plays when scrolled into view.
        Seen = "when scrolled into view",
        /// Waits for the play button.
        Asked = "when the reader presses play",
    }
}

crate::choice! {
    /// The color theme.
    pub enum Light {
        /// Follows the host page.
        Page = "match the page",
        Light = "light",
        Dark = "dark",
    }
}

crate::choice! {
    /// The controls that the embed shows.
    pub enum Controls {
        All = "play, speed and time",
        Play = "play button only",
        None = "none",
    }
}

crate::choice! {
    /// The embed's height in pixels. It takes the width of its container.
    pub enum Height {
        Low = "360",
        Usual = "480",
        High = "620",
    }
}

crate::choice! {
    /// What the embed shows.
    pub enum Shows {
        Both = "canvas and state",
        Canvas = "only the canvas",
        State = "only the state",
    }
}

crate::choice! {
    /// What the embed does at its end.
    pub enum AtEnd {
        Stop = "play once",
        Loop = "loop",
    }
}

/// The options of an embed.
#[derive(Clone, Debug, PartialEq)]
pub struct Embedding {
    pub form: Form,
    pub begins: Begins,
    pub shows: Shows,
    /// The simulated time at which it stops or loops. `None` for the end of the scenario.
    pub end: Option<Time>,
    pub at_end: AtEnd,
    pub runs: Runs,
    pub light: Light,
    pub controls: Controls,
    pub height: Height,
    /// The text below the embed. If it is empty, `summary` is shown.
    pub caption: String,
    /// The scenario's summary.
    pub summary: String,
    title: String,
    /// The name of a built-in scenario, which has a poster image.
    built_in: Option<String>,
    /// One link fragment per variant of [`Begins`].
    links: [String; 3],
    /// The same links with the state view open.
    links_with_state: [String; 3],
}

impl Embedding {
    /// Creates the default options for the player's current moment.
    pub fn new(player: &Player) -> Embedding {
        let (moment, shown) = player.share();
        let document = moment.document.clone();
        let link = |at: Option<Time>, state: bool| {
            let cursor = at.map_or(Cursor::default(), |at| Cursor { at, steps: None });
            let views = player.views().iter().chain(state.then_some(&Kind::State));
            let views = views.map(|kind| kind.name().to_owned()).collect();
            // An embed keeps playing, and has no lesson.
            let shown = Shown { digest: None, views, step: None, playing: true, ..shown.clone() };
            link::write(&Moment { cursor, ..moment.clone() }, &shown).fragment
        };
        let at = moment.cursor.at;
        let before = Time(at.0.saturating_sub(BEFORE.0));
        let links = |state| [Some(at), Some(before), None].map(|at| link(at.filter(|at| *at > Time::ZERO), state));
        Embedding {
            shows: Shows::Canvas,
            end: None,
            at_end: AtEnd::Stop,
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
            links: links(false),
            links_with_state: links(true),
        }
    }

    fn link(&self) -> &str {
        let links = if self.shows == Shows::Both { &self.links_with_state } else { &self.links };
        &links[self.begins as usize]
    }

    /// Returns the names and values of the options that differ from their defaults.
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
            ("panel", (self.shows == Shows::State).then(|| "state-only".to_owned())),
            ("end", self.end.map(|end| format!("{}ms", end.0 / 1_000))),
            ("loop", (self.at_end == AtEnd::Loop).then(|| "1".to_owned())),
            ("caption", (!self.caption.is_empty()).then(|| self.caption.clone())),
        ];
        options.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// Returns the iframe's URL. `page` is the app's URL.
    pub fn address(&self, page: &str) -> String {
        let query: String = self.options().iter().map(|(name, value)| format!("&{name}={}", encoded(value))).collect();
        link::address(&format!("{page}?embed=1{query}"), self.link())
    }

    /// Returns the snippet. `page` is the app's URL.
    pub fn code(&self, page: &str) -> String {
        let (link, height) = (link::address(page, self.link()), word(self.height));
        let title = format!("{}, running", self.title);
        let (link_text, title_text) = (Escaped(&link), attribute(&title));
        let options: String =
            self.options().iter().map(|(name, value)| format!(" {name}=\"{}\"", attribute(value))).collect();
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
                 title=\"{title_text}\"{options} style=\"height:{height}px\">{}</faultline-figure>",
                self.picture(folder, |picture, title| {
                    format!("<a href=\"{link_text}\"><img src=\"{picture}\" alt=\"{title}\" /></a>")
                })
                .unwrap_or_default()
            ),
            Form::Hugo => format!("{{{{< faultline src=\"{link}\" height=\"{height}\"{options} >}}}}"),
            Form::Jekyll => format!("{{% include faultline.html src=\"{link}\" height=\"{height}\"{options} %}}"),
            Form::Mdx => format!("<Faultline src=\"{link_text}\" height={{{height}}}{options} />"),
            Form::Markdown => {
                let alt = Literal(&self.title).to_string();
                let picture = self.picture(folder, |picture, _| format!("![{alt}]({})", destination(picture)));
                format!("[{}]({})", picture.unwrap_or(alt), destination(&link))
            }
        }
    }

    /// Renders the poster's URL and title, if the scenario is built in.
    fn picture(&self, folder: &str, render: impl Fn(&str, &str) -> String) -> Option<String> {
        let name = self.built_in.as_ref()?;
        Some(render(&format!("{folder}/posters/{name}-light.svg"), &attribute(&self.title)))
    }
}

/// Escapes an attribute value for HTML and JSX, and for the Hugo and Liquid tags that may contain it.
fn attribute(text: &str) -> String {
    let html = Escaped(text).to_string();
    html.chars().map(|c| if "{}\\`\n\r".contains(c) { format!("&#{};", c as u32) } else { c.to_string() }).collect()
}

/// Returns the label of an option in the dialog.
pub fn word<C: Choice>(one: C) -> &'static str {
    C::WORDS[one.index()]
}

/// Percent-encodes a query value.
fn encoded(text: &str) -> String {
    let byte = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' | b'~' => char::from(byte).to_string(),
        byte => format!("%{byte:02X}"),
    };
    text.bytes().map(byte).collect()
}
