//! Finds the events of a ShiViz log, with the parser expression on its first line or else by recognizing the clocks.

use std::borrow::Cow;

use regex_lite::{Regex, RegexBuilder};

use crate::scenario::problem::excerpt;
use crate::scenario::recording::{LineCounter, pluralize, problem_at_line};
use crate::scenario::{Problem, ProblemKind, Tree};
use crate::sim::SortedMap;

use super::Event;

/// The number of opening braces per line at which a clock is looked for, which keeps the time linear.
const MAX_BRACES: usize = 8;

type Clock = Vec<(String, u64)>;

pub struct Log {
    pub hosts: Vec<String>,
    /// The events between the headings that separate executions. No block is empty.
    pub blocks: Vec<Vec<Event>>,
    pub warnings: Vec<Problem>,
}

/// Returns whether a line can only belong to a ShiViz log: a parser expression, or a host followed by its clock.
pub(crate) fn is_shiviz_line(line: &str) -> bool {
    is_expression(line) || ClockLine::parse(line).is_some_and(|clock_line| clock_line.host_match == HostMatch::Exact)
}

pub(crate) fn has_clocks(text: &str) -> bool {
    text.lines()
        .filter_map(ClockLine::parse)
        .any(|clock_line| clock_line.host_match != HostMatch::Unrelated || text.starts_with(&clock_line.host))
}

fn is_expression(line: &str) -> bool {
    line.contains("(?<clock>") && line.contains("(?<host>") && !line.starts_with("{\"")
}

pub fn parse(text: &str) -> Result<Log, Problem> {
    let mut parser = Parser::default();
    let mut lines = LineCounter::new(text);
    let mut body = text.trim_start();
    let (mut pattern, mut delimiter) = (None, None);
    // As in ShiViz's upload format, line 1 is the expression for an event and line 2 the one between executions.
    if is_expression(first_line(body)) {
        pattern = Some(compile(first_line(body), false, lines.line_of(body))?);
        body = after_line(body);
        if first_line(body).contains("(?<") || is_heading(first_line(body)) && first_line(body).contains(".*") {
            delimiter = Some(compile(first_line(body), true, lines.line_of(body))?);
            body = after_line(body);
        }
    }
    let is_delimiter =
        |line: &str| delimiter.as_ref().map_or_else(|| is_heading(line), |delimiter| delimiter.is_match(line));
    let mut blocks: Vec<Vec<Event>> = Vec::new();
    while !body.is_empty() {
        let length: usize =
            body.split_inclusive('\n').take_while(|line| !is_delimiter(line.trim())).map(str::len).sum();
        let (block, first) = (&body[..length], lines.line_of(body));
        let events = match &pattern {
            Some(pattern) => parser.parse_with_expression(&trim_line_ends(block, pattern), first, pattern)?,
            None => parser.parse_by_clocks(block, first)?,
        };
        body = after_line(&body[length..]);
        // GoVector heads the log of each process, and those logs are concatenated.
        let only_host =
            events.first().map(|first| first.host).filter(|host| events.iter().all(|event| event.host == *host));
        let is_new_host = |last: &[Event]| only_host.is_some_and(|host| last.iter().all(|event| event.host != host));
        match blocks.last_mut() {
            _ if events.is_empty() => {}
            Some(last) if delimiter.is_none() && is_new_host(last) => last.extend(events),
            _ => blocks.push(events),
        }
    }
    if blocks.is_empty() {
        let message = if pattern.is_some() {
            "the parser expression matches no event"
        } else {
            "no line has a host and its clock"
        };
        return Err(problem_at_line(ProblemKind::Empty, 1, message));
    }
    Ok(Log { hosts: parser.hosts, blocks, warnings: parser.warnings })
}

/// Removes the spaces at the ends of lines, unless the parser expression needs them to match as many events.
fn trim_line_ends<'a>(block: &'a str, pattern: &Regex) -> Cow<'a, str> {
    let trimmed = block.split('\n').map(str::trim_end).collect::<Vec<_>>().join("\n");
    let count_events = |text: &str| pattern.find_iter(&format!("{text}\n")).count();
    if trimmed.len() < block.len() && count_events(&trimmed) >= count_events(block) {
        trimmed.into()
    } else {
        block.into()
    }
}

fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or_default()
}

fn after_line(text: &str) -> &str {
    text.split_once('\n').map_or("", |(_, rest)| rest)
}

fn is_heading(line: &str) -> bool {
    line.starts_with("===") && line.trim_end().ends_with("===") && line.contains(|c: char| c != '=' && c != ' ')
}

/// Compiles a JavaScript regular expression, in which a brace that starts no repetition is a literal.
fn compile(source: &str, whole_line: bool, line: u32) -> Result<Regex, Problem> {
    let (mut translated, mut escaped) = (String::new(), false);
    let source = source.trim();
    for (offset, c) in source.char_indices() {
        let braced = source[offset + c.len_utf8()..].split('}').next().unwrap_or_default();
        let is_repetition =
            braced.starts_with(|c: char| c.is_ascii_digit()) && braced.chars().all(|c| c.is_ascii_digit() || c == ',');
        if c == '{' && !escaped && !is_repetition {
            translated.push('\\');
        }
        translated.push(c);
        escaped = c == '\\' && !escaped;
    }
    let translated = if whole_line { format!("^(?:{translated})$") } else { translated };
    let regex = RegexBuilder::new(&translated).multi_line(true).build();
    regex.map_err(|error| {
        problem_at_line(ProblemKind::Syntax, line, tr!("cannot use this ShiViz parser expression: {error}"))
    })
}

#[derive(Default)]
struct Parser {
    hosts: Vec<String>,
    host_index: SortedMap<String, usize>,
    warnings: Vec<Problem>,
}

impl Parser {
    fn parse_with_expression(&mut self, block: &str, first_line: u32, pattern: &Regex) -> Result<Vec<Event>, Problem> {
        let (mut events, mut unmatched) = (Vec::new(), Vec::new());
        let (mut lines, mut end) = (LineCounter::new(block), 0);
        let mut note_clocks = |between: &str, first: u32| {
            let has_clock = |(text, _): &(&str, u32)| {
                ClockLine::parse(text).is_some_and(|clock_line| clock_line.host_match != HostMatch::Unrelated)
            };
            unmatched.extend(between.split('\n').zip(first..).filter(has_clock).map(|(_, line)| line));
        };
        // The last event may lack the line break that the expression expects after its clock.
        let padded = format!("{block}\n");
        for captures in pattern.captures_iter(&padded) {
            let (Some(matched), Some(clock)) = (captures.get(0), captures.name("clock")) else { continue };
            let clamp = |offset: usize| offset.min(block.len());
            note_clocks(&block[end..clamp(matched.start())], first_line - 1 + lines.line_of(&block[end..]));
            end = clamp(matched.end());
            let line = first_line - 1 + lines.line_of(&block[clamp(clock.start())..]);
            let group = |name: &str| captures.name(name).map_or("", |capture| capture.as_str().trim());
            let clock = parse_clock(clock.as_str()).ok_or_else(|| {
                problem_at_line(
                    ProblemKind::Syntax,
                    line,
                    tr!("expected a vector clock such as {{\"a\": 1}}, found {}", excerpt(clock.as_str())),
                )
            })?;
            events.push(self.build_event(line, group("host"), clock, group("event"))?);
        }
        note_clocks(&block[end..], first_line - 1 + lines.line_of(&block[end..]));
        if let Some(first) = unmatched.first() {
            let skipped = pluralize(unmatched.len(), "line");
            self.warnings.push(problem_at_line(
                ProblemKind::Skipped,
                *first,
                tr!("skipped {skipped} with a clock that the parser expression does not match"),
            ));
        }
        Ok(events)
    }

    fn parse_by_clocks(&mut self, block: &str, first_line: u32) -> Result<Vec<Event>, Problem> {
        let lines = block.lines().map(str::trim).zip(first_line..);
        let lines = lines.filter(|(text, _)| !text.is_empty() && !is_expression(text));
        let mut lines: Vec<(&str, u32, Option<ClockLine>)> =
            lines.map(|(text, line)| (text, line, ClockLine::parse(text))).collect();

        // Descriptions can contain JSON too. The commonest form of clock line decides which lines are clocks.
        let count_with = |host_match: HostMatch| {
            lines
                .iter()
                .filter(|(.., clock_line)| {
                    clock_line.as_ref().is_some_and(|clock_line| clock_line.host_match == host_match)
                })
                .count()
        };
        let loose = count_with(HostMatch::Loose) > count_with(HostMatch::Exact);
        let first = lines.first().map(|(_, line, _)| *line);
        let is_host = |name: &str| {
            lines.iter().any(|(.., clock_line)| {
                clock_line.as_ref().is_some_and(|parsed| parsed.host_match == HostMatch::Exact && parsed.host == name)
            })
        };
        let suspects = lines.iter().filter(|(.., clock_line)| {
            clock_line.as_ref().is_some_and(|clock_line| clock_line.host_match == HostMatch::Unrelated)
        });
        for (_, line, clock_line) in suspects.take(MAX_BRACES) {
            let Some(clock_line) = clock_line else { continue };
            let names_hosts = clock_line.clock.iter().all(|(name, _)| is_host(name));
            if is_host(&clock_line.host) && names_hosts
                || Some(*line) == first && count_with(HostMatch::Exact) + count_with(HostMatch::Loose) == 0
            {
                return Err(missing_own_entry(*line, &clock_line.host));
            }
        }
        for (text, line, clock_line) in &mut lines {
            clock_line.take_if(|clock_line| {
                clock_line.host_match == HostMatch::Unrelated || clock_line.host_match == HostMatch::Loose && !loose
            });
            if clock_line.is_none() && is_malformed_clock(text) {
                return Err(problem_at_line(
                    ProblemKind::Syntax,
                    *line,
                    "this vector clock is not a JSON object of counts; the file may be cut short",
                ));
            }
        }

        // Descriptions precede their clocks if the block starts with a description and ends with a clock.
        let is_clock =
            |line: Option<&(&str, u32, Option<ClockLine>)>| line.is_some_and(|(.., clock_line)| clock_line.is_some());
        let descriptions_first = !is_clock(lines.first()) && is_clock(lines.last());
        let mut events: Vec<Event> = Vec::new();
        let mut pending_text = "";
        for (text, line, clock_line) in lines {
            match (clock_line, events.last_mut()) {
                (Some(clock_line), _) => {
                    let pending_text = std::mem::take(&mut pending_text);
                    let text =
                        if descriptions_first && clock_line.text.is_empty() { pending_text } else { clock_line.text };
                    events.push(self.build_event(line, &clock_line.host, clock_line.clock, text)?);
                }
                (None, Some(event)) if !descriptions_first && event.text.is_empty() => event.text = text.to_owned(),
                (None, _) => pending_text = text,
            }
        }
        Ok(events)
    }

    fn build_event(&mut self, line: u32, name: &str, clock: Clock, text: &str) -> Result<Event, Problem> {
        let host = self.intern_host(name);
        let clock: SortedMap<usize, u64> = clock.iter().map(|(name, count)| (self.intern_host(name), *count)).collect();
        let event = Event { line, host, clock: clock.into_iter().collect(), text: text.to_owned() };
        if event.sequence() == 0 { Err(missing_own_entry(line, name)) } else { Ok(event) }
    }

    fn intern_host(&mut self, name: &str) -> usize {
        self.host_index.get(name).copied().unwrap_or_else(|| {
            self.host_index.insert(name.to_owned(), self.hosts.len());
            self.hosts.push(name.to_owned());
            self.hosts.len() - 1
        })
    }
}

fn missing_own_entry(line: u32, host: &str) -> Problem {
    problem_at_line(
        ProblemKind::InconsistentClock,
        line,
        tr!("the clock of {} does not count its own events", excerpt(host)),
    )
}

/// Returns whether a line starts like `host {"host": 1` but has no valid clock.
fn is_malformed_clock(line: &str) -> bool {
    let Some((host, rest)) = line.split_once(" {") else { return false };
    let names_host =
        rest.split_once(&format!("\"{host}\"")).is_some_and(|(_, after)| after.trim_start().starts_with(':'));
    !host.contains(' ') && (names_host || rest.starts_with('"') && !rest.contains('}'))
}

/// Parses a JSON object of counts. TLA+ traces print it inside a string, with escaped quotes.
fn parse_clock(text: &str) -> Option<Clock> {
    let parsed = Tree::from_json(text).or_else(|_| Tree::from_json(&text.replace("\\\"", "\"")));
    let Ok(Tree::Fields(fields)) = parsed else { return None };
    let entry = |(host, count): (String, Tree)| Some((host, count.as_whole()?));
    fields.into_iter().map(entry).collect::<Option<Clock>>().filter(|clock| !clock.is_empty())
}

/// How the text before a JSON object names one of its keys.
#[derive(Clone, Copy, PartialEq, Eq)]
enum HostMatch {
    /// The text is a key: `a {"a": 1}`.
    Exact,
    /// The text contains a key: `[INFO] [system/a] {"a": 1}`.
    Loose,
    /// The text is one word that is no key: `Received {"id": 7}`.
    Unrelated,
}

/// A line with a JSON object of counts.
struct ClockLine<'a> {
    host_match: HostMatch,
    host: String,
    clock: Clock,
    /// The description on the same line.
    text: &'a str,
}

impl<'a> ClockLine<'a> {
    fn parse(line: &'a str) -> Option<ClockLine<'a>> {
        let candidates = line.match_indices('{').take(MAX_BRACES).filter_map(|(start, _)| {
            let end = start + line[start..].find('}')? + 1;
            let (before, clock) = (line[..start].trim(), parse_clock(&line[start..end])?);
            // The host is the key that is named last, and of `node1` and `1` the longer one.
            let mentions = clock.iter().filter_map(|(key, _)| Some((last_mention(before, key)?, key.len(), key)));
            let (host_match, host) = match mentions.max() {
                Some((.., key)) => (if key == before { HostMatch::Exact } else { HostMatch::Loose }, key.clone()),
                None if !before.is_empty() && !before.contains([' ', '{', '"', '=']) => {
                    (HostMatch::Unrelated, before.to_owned())
                }
                None => return None,
            };
            let after = line[end..].trim();
            let text =
                if after.is_empty() && host_match == HostMatch::Loose { before.trim_end_matches(&host) } else { after };
            Some(ClockLine { host_match, host, clock, text })
        });
        candidates.min_by_key(|clock_line| clock_line.host_match as u8)
    }
}

/// Returns where the last occurrence of a name as a whole word ends.
fn last_mention(text: &str, name: &str) -> Option<usize> {
    let is_word = |(start, _): &(usize, &str)| {
        !text[..*start].ends_with(char::is_alphanumeric)
            && !text[start + name.len()..].starts_with(char::is_alphanumeric)
    };
    text.rmatch_indices(name).find(is_word).map(|(start, _)| start + name.len()).filter(|_| !name.is_empty())
}
