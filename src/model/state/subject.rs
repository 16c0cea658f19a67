//! What a lesson is about, in the lesson's terms: the cards that nodes are drawn as, and the words for messages and
//! events. A system supplies this content, and generic code lays it out.

use crate::model::{Event, Icon, Message};
use crate::sim::{ItemId, NodeId, Payload};

use super::{Bar, Bubble, ChatScreen, Chip, Hue, Label, Panel, Row, Scope, Widget};

/// One way of presenting a system, which a lesson step chooses by its ID.
pub(crate) struct Subject {
    /// A stable kebab-case name that no panel or other subject has.
    pub id: &'static str,
    /// Returns a card for every node of the groups that hold the subject, also for a node that is down.
    pub cards: fn(&Scope) -> Vec<Card>,
    /// Returns what a message from the first node to the second carries, such as `take $10`. The scope is at the
    /// moment of sending. With `None`, the message keeps its own label. With an empty text, it is beside the
    /// point, and no story follows it.
    pub message: fn(&Scope, [NodeId; 2], &Message) -> Option<String>,
    /// Returns a sentence without a full stop for an event that matters to the subject, such as `bank-1 commits: $110`.
    /// The scope is at the moment after the event. Such an event is shown as a caption, and can be listed as evidence.
    pub event: fn(&Scope, NodeId, &Event) -> Option<String>,
}

impl Subject {
    pub const NONE: Subject = Subject { id: "", cards: |_| Vec::new(), message: |_, _, _| None, event: |_, _, _| None };
}

/// A node that is drawn with its contents. The canvas adds its name, its queue and its faults.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Card {
    pub node: NodeId,
    /// The one value that matters, in large type, such as `$100 → $90?`. It may be empty.
    pub headline: String,
    /// A few words on the node's state, such as `locked, in doubt`. It may be empty.
    pub note: String,
    /// The color of the note.
    pub hue: Hue,
    /// A card without room for all lines drops the first bubbles, and otherwise the last lines.
    pub lines: Vec<CardLine>,
    /// The item that each bubble shows, if it is known.
    pub items: Vec<Option<ItemId>>,
    pub picture: Option<Picture>,
    /// Whether it is drawn as a phone. Its lines are then bubbles.
    pub is_phone: bool,
    /// Whether each small chip is a thing that only one card holds, such as a key. It glides to its next holder.
    pub has_moving_chips: bool,
    /// Whether the canvas leaves out the node's timer, and its star, because the subject does not explain them.
    pub hides_timer: bool,
    pub hides_star: bool,
}

/// An icon that is drawn large in a card, to show what the node is.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Picture {
    pub icon: Icon,
    /// The share of its room that it takes, up to 1.
    pub size: f32,
    /// Its rotation, as a fraction of a clockwise turn.
    pub turn: f32,
}

impl From<Icon> for Picture {
    fn from(icon: Icon) -> Picture {
        Picture { icon, size: 1.0, turn: 0.0 }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum CardLine {
    /// A short label, which may be empty, and small boxes: a log, a vector clock. The first ones give way.
    Chips(String, Vec<Chip>),
    /// A box as wide as the card, with a detail at its right end: an item of a cart and its tag.
    Item(Chip, String),
    /// A gauge with its text. Only the text of its label is shown.
    Gauge(Bar),
    Bubble(Bubble),
    /// The slots of a queue that the protocol keeps itself, with the number of items that wait.
    Slots(usize),
}

impl Card {
    pub fn new(node: NodeId) -> Card {
        Card {
            node,
            headline: String::new(),
            note: String::new(),
            hue: Hue::Plain,
            lines: Vec::new(),
            items: Vec::new(),
            picture: None,
            is_phone: false,
            has_moving_chips: false,
            hides_timer: false,
            hides_star: false,
        }
    }

    /// Returns the line that shows what a message carries.
    pub fn line_of(&self, message: &Message) -> Option<usize> {
        self.items.iter().position(|item| item.is_some_and(|item| message.carries(item)))
    }

    pub fn headline(self, headline: impl Into<String>) -> Card {
        Card { headline: headline.into(), ..self }
    }

    pub fn note(self, note: impl Into<String>, hue: Hue) -> Card {
        Card { note: note.into(), hue, ..self }
    }

    pub fn picture(self, picture: impl Into<Picture>) -> Card {
        Card { picture: Some(picture.into()), ..self }
    }

    pub fn line(mut self, line: CardLine) -> Card {
        self.lines.push(line);
        self
    }

    /// Returns the card for a row of a panel, if the row is about a node.
    pub fn of_row(label: &Label, lines: Vec<CardLine>) -> Option<Card> {
        // The canvas shows faults by itself.
        let note = if label.down { "" } else { &label.note };
        Some(Card { lines, ..Card::new(label.node?).note(note, label.hue) })
    }
}

impl Panel {
    /// Splits a grid, gauges or screens into one card for each node that has a row. Other widgets give none.
    pub(crate) fn cards(&self) -> Vec<Card> {
        let rows: Vec<Option<Card>> = match &self.widget {
            Widget::Grid(grid) => {
                let is_table = grid.columns.iter().all(|column| column.essential);
                let titles: Vec<&str> = grid.columns.iter().filter(|_| is_table).map(|column| &*column.title).collect();
                grid.rows.iter().map(|row| Card::of_row(&row.label, grid_lines(row, &titles))).collect()
            }
            Widget::Bars(bars) => {
                let gauge = |bar: &Bar| CardLine::Gauge(Bar { label: Label::default(), ..bar.clone() });
                bars.iter().map(|bar| Card::of_row(&bar.label, vec![gauge(bar)])).collect()
            }
            Widget::Screens(screens) => {
                let lines = |bubbles: &[Bubble]| bubbles.iter().cloned().map(CardLine::Bubble).collect();
                let phone = |screen: &ChatScreen| {
                    Some(Card { is_phone: true, ..Card::of_row(&screen.label, lines(&screen.bubbles))? })
                };
                screens.iter().map(phone).collect()
            }
            _ => Vec::new(),
        };
        let mut cards: Vec<Card> = Vec::new();
        for row in rows.into_iter().flatten() {
            match cards.iter_mut().find(|card| card.node == row.node) {
                Some(card) => card.lines.extend(row.lines),
                None => cards.push(row),
            }
        }
        cards
    }
}

/// Gives each column of a table a line of its own. A log or a list takes one line.
fn grid_lines(row: &Row, titles: &[&str]) -> Vec<CardLine> {
    if titles.is_empty() {
        let omitted = (row.omitted > 0).then(|| Chip::light(format!("+{}", row.omitted), Hue::Plain));
        return vec![CardLine::Chips(String::new(), row.cells.iter().flatten().cloned().chain(omitted).collect())];
    }
    let line =
        |(title, cell): (&&str, &Option<Chip>)| CardLine::Chips((*title).to_owned(), cell.iter().cloned().collect());
    titles.iter().zip(&row.cells).map(line).collect()
}
