//! Parses the statements of a flowchart (<https://mermaid.js.org/syntax/flowchart.html>). Styles and clicks are skipped.
//!
//! The graph is the one that Mermaid draws, with these deliberate differences:
//!
//! - Some text that Mermaid refuses is accepted, such as `a -> b` and a comment after a statement.
//! - `a&b` is two nodes, not one name, and `%%` in a name starts a comment.
//! - `;` ends `direction`, and a style that has a color. Mermaid drops or refuses the rest of the line.
//! - The label of `a -- hello--> b` keeps its last `o` or `x`. Mermaid reads it as part of the arrow.
//! - `x-->b` at the start of a line begins with the node `x`. Mermaid continues the previous line.
//! - `a & a --> b` is one arrow, not two.
//! - An entity after a style on the same line is decoded. Mermaid may drop its `;`.
//! - `style` creates no node, and `; color:red` after it is more style, not a node.
//! - `~~~` alone on a line is a Markdown fence, not an invisible arrow.
//! - An arrow to or from a subgraph connects to nodes in it.

mod label;
mod lookahead;
#[cfg(test)]
mod tests;

use super::error::{DiagramError, ErrorKind};
use super::flowchart::{Edge, Flowchart, Heads, MAX_EDGES, Node, REGION_WORDS, Shape, Subgraph};
use super::push_unique;
use super::source::Source;
use super::words::has_word;
use label::plain_text;
use lookahead::{gap, id_at, is_stroke, precedes_target, starts_with_arrow, starts_with_css};

/// A scenario has at most 64 groups, and the import may add some.
const MAX_NODES: usize = 60;
const MAX_SUBGRAPHS: usize = 64;
/// The length of the text that an error quotes, in characters.
const EXCERPT_CHARS: usize = 30;

const SKIPPED_STATEMENTS: [&str; 5] = ["direction", "classDef", "style", "linkStyle", "click"];

/// The delimiters of labels, longest first, with the shape that they draw.
const SHAPES: [(&str, &str, Shape); 10] = [
    ("(((", ")))", Shape::Circle),
    ("((", "))", Shape::Circle),
    ("([", "])", Shape::Other),
    ("[(", ")]", Shape::Cylinder),
    ("[[", "]]", Shape::Pipe),
    ("{{", "}}", Shape::Hexagon),
    ("[", "]", Shape::Other),
    ("(", ")", Shape::Other),
    ("{", "}", Shape::Other),
    (">", "]", Shape::Other),
];

/// The names in `@{ shape: … }` that suggest a kind of component, separated by spaces.
const SHAPE_NAMES: [(&str, Shape); 4] = [
    (
        "cyl cylinder database db disk lin-cyl lined-cylinder datastore data-store bucket bow-rect bow-tie-rectangle \
         stored-data win-pane window-pane internal-storage",
        Shape::Cylinder,
    ),
    ("das h-cyl horizontal-cylinder subproc subprocess subroutine fr-rect framed-rectangle", Shape::Pipe),
    ("circle circ dbl-circ double-circle doublecircle person", Shape::Circle),
    ("hex hexagon prepare cloud", Shape::Hexagon),
];

/// The strokes before and after a label in the middle of an arrow.
const LABEL_STROKES: [(&str, &str); 3] = [("--", "--"), ("==", "=="), ("-.", ".-")];

pub fn parse(source: &Source) -> Result<Flowchart, DiagramError> {
    let chart = Flowchart { title: source.title.clone(), first_line: source.first_line, ..Flowchart::default() };
    let mut parser = Parser { rest: &source.body, line: source.first_line, open: None, edge_ids: Vec::new(), chart };
    loop {
        parser.skip_while(|c| c.is_whitespace() || c == ';');
        if parser.rest.is_empty() {
            break;
        }
        parser.statement()?;
    }
    if let Some(open) = parser.open {
        return Err(DiagramError { line: parser.chart.subgraphs[open].line, kind: ErrorKind::Unclosed("end") });
    }
    parser.chart.expand_subgraphs()?;
    Ok(parser.chart)
}

struct Parser<'a> {
    rest: &'a str,
    line: usize,
    /// The innermost subgraph that has not ended.
    open: Option<usize>,
    /// The names that `e1@-->` gives to edges.
    edge_ids: Vec<&'a str>,
    chart: Flowchart,
}

impl<'a> Parser<'a> {
    fn statement(&mut self) -> Result<(), DiagramError> {
        let word = id_at(self.rest);
        let after = self.rest[word.len()..].trim_start_matches([' ', '\t']);
        // A node may have a keyword's name.
        let is_node = after.starts_with(['-', '=', '[', '(', '&']);
        match word {
            _ if self.rest.starts_with("%%{") => _ = self.until("}%%")?,
            _ if self.rest.starts_with("%%") => _ = self.skip_while(|c| c != '\n'),
            "accDescr" if after.starts_with('{') => _ = self.until("}")?,
            _ if after.starts_with("@{") && self.edge_ids.contains(&word) => _ = self.until("}")?,
            "subgraph" => self.open_subgraph()?,
            "end" if !is_node => {
                let open = self.open.ok_or_else(|| self.error(ErrorKind::EndWithoutSubgraph))?;
                self.open = self.chart.subgraphs[open].parent;
                self.advance(word.len());
            }
            "class" if !is_node => self.assign_class(),
            _ if matches!(word.split(':').next(), Some("accTitle" | "accDescr")) && !is_node => {
                self.skip_while(|c| c != '\n');
            }
            _ if SKIPPED_STATEMENTS.contains(&word) && !is_node => self.skip_statement(),
            _ => self.chain()?,
        }
        Ok(())
    }

    /// Skips to the end of the line, or to a `;` that is outside quotes and parentheses and does not continue a style.
    fn skip_statement(&mut self) {
        loop {
            self.skip_while(|c| !"\"(;\n".contains(c));
            if self.eat("\"") {
                self.skip_while(|c| c != '"' && c != '\n');
                self.eat("\"");
            } else if self.eat("(") {
                self.skip_while(|c| c != ')' && c != '\n');
            } else if !(self.eat(";") && starts_with_css(self.rest)) {
                return;
            }
        }
    }

    fn open_subgraph(&mut self) -> Result<(), DiagramError> {
        if self.chart.subgraphs.len() == MAX_SUBGRAPHS {
            return Err(self.error(ErrorKind::TooManySubgraphs(MAX_SUBGRAPHS)));
        }
        let line = self.line;
        self.eat("subgraph");
        self.skip_blanks();
        let id = if self.eat("\"") { self.until("\"")? } else { self.skip_while(|c| !"[;\n".contains(c)).trim() };
        self.skip_blanks();
        let title = if self.eat("[") { self.label("]")? } else { plain_text(id) };
        self.skip_while(|c| c != '\n' && c != ';');
        let is_region = has_word(&title, REGION_WORDS);
        self.chart.subgraphs.push(Subgraph { id: id.to_owned(), title, parent: self.open, is_region, line });
        self.open = Some(self.chart.subgraphs.len() - 1);
        Ok(())
    }

    /// Reads `class A,B name`.
    fn assign_class(&mut self) {
        self.eat("class");
        let Some((ids, class)) = self.skip_while(|c| c != '\n' && c != ';').trim().rsplit_once(' ') else { return };
        for node in self.chart.nodes.iter_mut().filter(|node| ids.split(',').any(|id| id.trim() == node.id)) {
            node.classes.push(class.to_owned());
        }
    }

    /// Reads `A & B --> C --> D`.
    fn chain(&mut self) -> Result<(), DiagramError> {
        let mut sources = self.nodes()?;
        while self.seek_link() {
            let line = self.line;
            let link = self.link()?;
            self.advance(gap(self.rest));
            if self.rest.is_empty() {
                return Err(DiagramError { line, kind: ErrorKind::ExpectedNode(String::new()) });
            }
            let targets = self.nodes()?;
            for (link, from) in link.iter().flat_map(|link| sources.iter().map(move |from| (link, *from))) {
                self.chart.edges.extend(targets.iter().map(|to| Edge { from, to: *to, line, ..link.clone() }));
                if self.chart.edges.len() > MAX_EDGES {
                    return Err(self.error(ErrorKind::TooManyArrows(MAX_EDGES)));
                }
            }
            sources = targets;
        }
        Ok(())
    }

    /// Returns whether the statement continues. Moves to a later line if that starts with an arrow.
    fn seek_link(&mut self) -> bool {
        let gap = gap(self.rest);
        if gap == 0 {
            return !self.rest.is_empty() && !self.rest.starts_with(';');
        }
        let continues = starts_with_arrow(&self.rest[gap..]);
        if continues {
            self.advance(gap);
        }
        continues
    }

    fn nodes(&mut self) -> Result<Vec<usize>, DiagramError> {
        let mut nodes = Vec::new();
        loop {
            push_unique(&mut nodes, self.node()?);
            self.skip_blanks();
            if !self.eat("&") {
                return Ok(nodes);
            }
            self.skip_while(char::is_whitespace);
        }
    }

    fn node(&mut self) -> Result<usize, DiagramError> {
        let id = id_at(self.rest);
        if id.is_empty() {
            return Err(self.error(ErrorKind::ExpectedNode(self.excerpt())));
        }
        self.advance(id.len());
        let nodes = &mut self.chart.nodes;
        let index = nodes.iter().position(|node| node.id == id).unwrap_or(nodes.len());
        if index == MAX_NODES {
            return Err(self.error(ErrorKind::TooManyNodes(MAX_NODES)));
        } else if index == nodes.len() {
            let (id, shape, line) = (id.to_owned(), Shape::Other, self.line);
            nodes.push(Node { id, label: String::new(), shape, classes: Vec::new(), subgraph: None, line });
        }
        let mut open = std::iter::successors(self.open, |inner| self.chart.subgraphs[*inner].parent);
        let is_inside_own = |own| open.any(|around| around == own);
        if self.chart.nodes[index].subgraph.is_none_or(is_inside_own) {
            self.chart.nodes[index].subgraph = self.open;
        }
        self.skip_blanks();
        if let Some((_, closing, shape)) = SHAPES.into_iter().find(|(opening, ..)| self.eat(opening)) {
            self.chart.nodes[index].label = self.label(closing)?;
            self.chart.nodes[index].shape = shape;
        }
        if self.eat("@{") {
            self.properties(index)?;
        }
        self.skip_blanks();
        if self.eat(":::") {
            let class = self.advance(id_at(self.rest).len());
            self.chart.nodes[index].classes.push(class.to_owned());
        }
        Ok(index)
    }

    /// Reads the rest of `@{ shape: cyl, label: "Orders" }`.
    fn properties(&mut self, node: usize) -> Result<(), DiagramError> {
        let unclosed = self.error(ErrorKind::Unclosed("}"));
        loop {
            self.skip_while(|c| c.is_whitespace() || c == ',');
            if self.eat("}") {
                return Ok(());
            }
            let key = self.skip_while(|c| !":}\n".contains(c)).trim();
            if !self.eat(":") {
                return Err(unclosed);
            }
            self.skip_blanks();
            let value = self.property_value()?;
            let node = &mut self.chart.nodes[node];
            match key {
                "label" => node.label = plain_text(&value),
                "shape" => {
                    let known = SHAPE_NAMES.iter().find(|(names, _)| names.split(' ').any(|name| name == value));
                    node.shape = known.map_or(Shape::Other, |(_, shape)| *shape);
                }
                _ => {}
            }
        }
    }

    /// Reads a YAML scalar. Between single quotes, `''` is an apostrophe.
    fn property_value(&mut self) -> Result<String, DiagramError> {
        if self.eat("\"") {
            return Ok(self.until("\"")?.to_owned());
        }
        let mut parts = Vec::new();
        while self.rest.strip_prefix('\'').is_some_and(|rest| rest.contains('\'')) {
            self.advance(1);
            parts.push(self.until("'")?);
        }
        Ok(parts.join("'") + self.skip_while(|c| !",}\n".contains(c)).trim())
    }

    /// Reads an arrow with its label, but without its ends. Returns `None` for an invisible one.
    fn link(&mut self) -> Result<Option<Edge>, DiagramError> {
        let unexpected = self.error(ErrorKind::ExpectedArrow(self.excerpt()));
        let id = id_at(self.rest);
        if self.rest[id.len()..].starts_with('@') {
            self.edge_ids.push(id);
            self.advance(id.len() + 1);
        }
        let tail = ["<", "x", "o"].iter().position(|tail| self.eat(tail));
        let stroke = self.skip_while(is_stroke);
        let mut head = self.head(stroke.len() > 1 && stroke.ends_with(['-', '=']));
        let mut label = String::new();
        if stroke.is_empty() || stroke.len() == 1 && head.is_none() {
            return Err(unexpected);
        } else if let Some((_, closing)) =
            LABEL_STROKES.iter().find(|(opening, _)| *opening == stroke && head.is_none())
        {
            label = self.label(closing)?;
            self.skip_while(is_stroke);
            head = self.head(true);
        }
        self.advance(gap(self.rest));
        if self.eat("|") {
            label = self.label("|")?;
        }
        let heads = match head {
            None => Heads::None,
            _ if head == tail => Heads::Both,
            _ => Heads::One,
        };
        let edge = Edge { from: 0, to: 0, heads, is_dotted: stroke.contains('.'), label, line: self.line };
        Ok((!stroke.starts_with('~')).then_some(edge))
    }

    /// Reads `>`, `x` or `o`, and returns its index in that list. A letter may instead begin a label or a name.
    fn head(&mut self, is_stroke_complete: bool) -> Option<usize> {
        let heads = if is_stroke_complete && precedes_target(self.rest) { [">", "x", "o"] } else { [">", "x ", "o "] };
        heads.iter().position(|head| self.eat(head))
    }

    /// Reads a label and its closing delimiter. Only quoted text may contain the delimiter.
    fn label(&mut self, closing: &'static str) -> Result<String, DiagramError> {
        let unclosed = self.error(ErrorKind::Unclosed(closing));
        // The slashes of a parallelogram and the dashes of an ellipse are inside its brackets.
        let is_side = |c| matches!((closing, c), ("]", '/' | '\\') | (")", '-'));
        let side = self.advance(usize::from(self.rest.starts_with(is_side)));
        self.skip_blanks();
        let quoted = if self.eat("\"") { self.until("\"")? } else { "" };
        // A label may span lines, but a later statement in it means that the delimiter belongs to that.
        let is_label =
            |text: &str| !text.contains('\n') || !text.contains(['[', '(', '{', '|']) && !text.contains("--");
        let length = self.rest.find(closing).filter(|length| is_label(&self.rest[..*length])).ok_or(unclosed)?;
        let mut unquoted = self.advance(length);
        self.eat(closing);
        if closing == ".-" {
            // The closing stroke may be longer, as in `-..->`.
            unquoted = unquoted.trim_end_matches(['.', '-']);
        }
        let parts = match unquoted.strip_suffix(is_side) {
            Some(inner) if !side.is_empty() => ["", quoted, inner],
            _ => [side, quoted, unquoted],
        };
        Ok(plain_text(&parts.concat()))
    }

    fn until(&mut self, closing: &'static str) -> Result<&'a str, DiagramError> {
        let length = self.rest.find(closing).ok_or_else(|| self.error(ErrorKind::Unclosed(closing)))?;
        let text = self.advance(length);
        self.eat(closing);
        Ok(text)
    }

    fn advance(&mut self, length: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(length);
        self.line += taken.matches('\n').count();
        self.rest = rest;
        taken
    }

    fn eat(&mut self, prefix: &str) -> bool {
        let is_next = self.rest.starts_with(prefix);
        if is_next {
            self.advance(prefix.len());
        }
        is_next
    }

    fn skip_while(&mut self, matches: fn(char) -> bool) -> &'a str {
        self.advance(self.rest.find(|c| !matches(c)).unwrap_or(self.rest.len()))
    }

    fn skip_blanks(&mut self) {
        self.skip_while(|c| c.is_whitespace() && c != '\n');
    }

    fn excerpt(&self) -> String {
        crate::sim::sanitize(self.rest.lines().next().unwrap_or_default(), EXCERPT_CHARS)
    }

    fn error(&self, kind: ErrorKind) -> DiagramError {
        DiagramError { line: self.line, kind }
    }
}
