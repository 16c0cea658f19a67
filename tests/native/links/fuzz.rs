//! Malformed links and documents must open or fail quickly. `make fuzz` tries ten million of them.
#![expect(clippy::disallowed_methods, reason = "the fuzzer uses threads and reads its input count from the environment")]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread;

use faultline::link::{self, LinkError};
use faultline::player::Player;
use faultline::scenario::{Document, builtin, builtins, hidden, recording, schema};
use faultline::sim::{Purpose, Stream};

/// The default number of inputs.
const FEW: u64 = 10_000;
/// The maximum CPU time per input, in milliseconds.
const SOON: u128 = 100;
/// One in this many inputs that open is also played briefly.
const PLAYED: u64 = 200;

/// Replacements for a number, a name or a word.
const ODD: &[&str] = &[
    "0",
    "-1",
    "-0",
    "1e308",
    "1e999",
    "-1e-320",
    "18446744073709551615",
    "18446744073709551616",
    "0.1e-7",
    "NaN",
    "99999999999h",
    "744h",
    "1us",
    "\"744h\"",
    "\"0s\"",
    "\"1us\"",
    "\"\"",
    "\"<script>hurt()</script>\"",
    "null",
    "true",
    "\"<img src=x onerror=hurt()>\"",
    "\"javascript:hurt()\"",
    "\"\\u202e\\u0000\"",
    "\"\\ud800\"",
    "\"é京👩‍👩‍👧\"",
    "\"chat\"",
    "\"client\"",
    "\"sender-1\"",
    "\"clients\"",
    "[]",
    "{}",
    "[[[[[[[[",
    "{\"not\":",
    "{\"all\":[",
    "]]]]",
    "}}",
    "{\"constant\":\"1us\"}",
    "{\"empirical\":[]}",
    "{\"uniform\":{\"min\":\"1s\",\"max\":\"0s\"}}",
    "20000",
    "1000000",
];
/// Replacements for a word of a readable link.
const WORDS: &[&str] = &[
    "kill",
    "add",
    "partition",
    "_",
    "__",
    "_3c_script_3e_",
    "_202e_",
    "_d800_",
    "chat",
    "raft",
    "clients",
    "sender-1",
    "at",
    "from",
    "camera",
    "bookmark",
    "course",
    "0",
    "-1",
    "1e308",
    "1_5s",
    "744h",
    "745h",
    "18446744073709551616",
    "disk",
    "end",
    "empirical",
    "1us",
    "view",
    "log",
    "with",
    "rate",
    "dial",
    "set",
    "message",
    "d",
    "0123456789abcdef",
    "",
];

/// An input to mutate, split into tokens.
struct Seed {
    parts: Vec<String>,
    kind: Kind,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    /// A readable link.
    Plain,
    /// The payload of a packed link.
    Packed,
    Document,
    /// A document in its handwritten form.
    Toml,
    /// A recording of another system.
    Recording,
}

/// A Jepsen history, a JSON Lines history and a ShiViz log.
const RECORDINGS: &[&str] = &[
    "{:index 0, :time 1000000, :type :invoke, :process 0, :f :write, :value [1 5]}\n\
     {:index 1, :time 2000000, :type :invoke, :process 1, :f :read, :value [1 nil]}\n\
     {:index 2, :time 3000000, :type :info, :process :nemesis, :f :start, :value nil}\n\
     {:index 3, :time 4000000, :type :ok, :process 1, :f :read, :value [1 5]}\n\
     {:index 4, :time 5000000, :type :info, :process 0, :f :write, :value [1 5], :error :timeout}\n",
    "{\"process\":0,\"type\":\"invoke\",\"op\":\"cas\",\"value\":[1,2]}\n{\"process\":0,\"type\":\"ok\",\"result\":false}\n",
    "a {\"a\":1}\nasks\nb {\"a\":1,\"b\":1}\nhears\na {\"a\":2,\"b\":1}\nis answered\nc {\"c\":1,\"b\":1,\"a\":1}\nhears too\n",
];

fn parts(text: &str, kind: Kind) -> Seed {
    let ends: &[char] = if kind == Kind::Plain { &['.', '~'] } else { &[',', ':', '[', ']', '{', '}', '=', '\n'] };
    let mut parts = vec![String::new()];
    for c in text.chars() {
        if ends.contains(&c) {
            parts.extend([c.to_string(), String::new()]);
        } else if let Some(last) = parts.last_mut() {
            last.push(c);
        }
    }
    Seed { parts: parts.into_iter().filter(|part| !part.is_empty()).collect(), kind }
}

fn seeds() -> Vec<Seed> {
    let manual = include_str!("../../../docs/link.md");
    let links = manual.lines().filter_map(|line| line.strip_prefix('#')).filter(|line| line.starts_with('1'));
    let mut seeds: Vec<Seed> = links.map(|link| parts(link, Kind::Plain)).collect();
    seeds.push(parts(
        "1~chat.r~1.e~1.seed~4f2a.kill~sender-1~5s.from~3s.at~9s.pick~sender-1.view~log.step~2.play.layout~ring\
         .move~sender-1~1~2.camera~sender-1~2_5~3~4.bookmark~4s.course~1~9s.cut~gateways~senders~6s.d~0123456789abcdef.end",
        Kind::Plain,
    ));
    let packed = manual.split_once("```json").and_then(|(_, rest)| rest.split_once("```")).expect("an example").0;
    seeds.push(parts(packed, Kind::Packed));
    for name in builtins() {
        let json = schema::json(&builtin(name).expect(name));
        // Long documents are mostly lesson text, and the cost of an input grows with its length.
        if json.len() < 11_000 {
            seeds.push(parts(&json, Kind::Document));
            seeds.push(parts(&format!("{{\"document\":{json}}}"), Kind::Packed));
        }
    }
    seeds.push(parts(include_str!("../../../static/scenarios/lease.toml"), Kind::Toml));
    seeds.extend(RECORDINGS.iter().map(|text| parts(text, Kind::Recording)));
    seeds
}

fn one<'a, T>(stream: &mut Stream, of: &'a [T]) -> &'a T {
    &of[stream.below(of.len() as u64) as usize]
}

/// Returns a seed input with 1 to 8 mutations.
fn damaged(seed: &Seed, stream: &mut Stream) -> String {
    let mut parts = seed.parts.clone();
    let odd = if seed.kind == Kind::Plain { WORDS } else { ODD };
    for _ in 0..=stream.below(8) {
        let place = stream.below(parts.len() as u64) as usize;
        match stream.below(9) {
            0 if parts.len() > 1 => drop(parts.remove(place)),
            1 => parts.insert(place, one(stream, odd).to_string()),
            2 => parts[place] = parts[stream.below(parts.len() as u64) as usize].clone(),
            // Repeat a token many times.
            3 => {
                let end = (place + 1 + stream.below(6) as usize).min(parts.len());
                let again = parts[place..end].to_vec();
                let most = 1 << stream.below(9);
                let times = 1 + stream.below(most) as usize;
                let all: Vec<String> = (0..times).flat_map(|_| again.clone()).collect();
                parts.splice(place..place, all);
            }
            4 if parts.len() > 8 => parts.truncate(place.max(1)),
            // Mutate one character.
            5 if !parts[place].is_empty() => {
                let mut letters: Vec<char> = parts[place].chars().collect();
                let letter = stream.below(letters.len() as u64) as usize;
                letters[letter] = char::from_u32(stream.below(0x180) as u32).unwrap_or('x');
                parts[place] = letters.into_iter().collect();
            }
            _ => parts[place] = one(stream, odd).to_string(),
        }
    }
    parts.concat()
}

/// Wraps this payload in a packed link without compressing it.
fn packed(json: &str) -> String {
    const LETTERS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    let mut bytes = Vec::with_capacity(json.len() + 8);
    let mut blocks = json.as_bytes().chunks(65_535).peekable();
    while let Some(block) = blocks.next() {
        let length = block.len() as u16;
        bytes.push(u8::from(blocks.peek().is_none()));
        bytes.extend([length.to_le_bytes(), (!length).to_le_bytes()].concat());
        bytes.extend(block);
    }
    let mut link = String::from("1z~chat~");
    for chunk in bytes.chunks(3) {
        let word = chunk.iter().fold(0u32, |word, byte| word << 8 | u32::from(*byte)) << (8 * (3 - chunk.len()));
        link.extend((0..=chunk.len()).map(|place| char::from(LETTERS[(word >> (18 - 6 * place) & 63) as usize])));
    }
    link + ".end"
}

fn sentence(told: &str) {
    assert!(!told.is_empty() && told.len() < 2_000, "an error of {} bytes is empty or too long: {told}", told.len());
    assert!(!told.chars().any(hidden), "invisible characters in {told:?}");
}

/// Returns whether the input opened.
fn tried(text: &str, kind: Kind) -> bool {
    let told = |error: &LinkError| sentence(&error.told);
    let problems = match kind {
        Kind::Plain => return link::read(text).inspect_err(told).is_ok(),
        Kind::Packed => return link::read(&packed(text)).inspect_err(told).is_ok(),
        Kind::Document => Document::from_json(text).err(),
        Kind::Toml => Document::from_toml(text).err(),
        Kind::Recording => match recording(text) {
            Some(read) => read.err(),
            None => return false,
        },
    };
    problems.iter().flatten().for_each(|problem| sentence(&problem.to_string()));
    problems.is_none()
}

/// Plays the first moments of an input that opened.
fn played(text: &str, kind: Kind) {
    let player = match kind {
        Kind::Plain => Player::from_link(text, false).ok(),
        Kind::Packed => Player::from_link(&packed(text), false).ok(),
        Kind::Document | Kind::Recording => Player::from_text(text).ok(),
        Kind::Toml => None,
    };
    if let Some(mut player) = player {
        let mut list = faultline::scene::DisplayList::default();
        for _ in 0..3 {
            player.frame(0.02);
            player.draw(&mut list);
        }
    }
}

/// Returns this thread's CPU time in milliseconds, which excludes other load on the machine.
fn spent() -> u128 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    time.tv_sec as u128 * 1_000 + time.tv_nsec as u128 / 1_000_000
}

fn try_many(first: u64, count: u64) -> (u64, u128) {
    let seeds = seeds();
    let (mut opened, mut longest) = (0, 0);
    for number in first..first + count {
        let mut stream = Stream::new(number, Purpose::Faults);
        let seed = one(&mut stream, &seeds);
        let text = damaged(seed, &mut stream);
        let answer = catch_unwind(AssertUnwindSafe(|| {
            let cost = || {
                let before = spent();
                let opens = tried(&text, seed.kind);
                (spent() - before, opens)
            };
            let (mut took, opens) = cost();
            if took >= SOON {
                // The measurement can be inflated, because interrupts count too.
                took = took.min(cost().0).min(cost().0);
            }
            if opens && stream.below(PLAYED) == 0 {
                played(&text, seed.kind);
            }
            (took, opens)
        }));
        let (took, opens) = answer.unwrap_or_else(|_| panic!("number {number}: {text}"));
        assert!(took < SOON, "case {number} took {took} ms: {text}");
        opened += u64::from(opens);
        longest = longest.max(took);
    }
    (opened, longest)
}

#[test]
fn malformed_input_is_handled_quickly_without_panicking() {
    let count = std::env::var("FUZZ").map_or(FEW, |count| count.parse().expect("a number of inputs"));
    let threads = thread::available_parallelism().map_or(1, usize::from) as u64;
    let each = count.div_ceil(threads);
    let all: Vec<_> = (0..threads).map(|thread| thread::spawn(move || try_many(thread * each, each))).collect();
    let all: Vec<(u64, u128)> = all.into_iter().map(|one| one.join().expect("no thread panics")).collect();
    let (opened, longest) = all.iter().fold((0, 0), |(sum, most), (opened, took)| (sum + opened, most.max(*took)));
    println!("{} inputs, {opened} opened, the slowest took {longest} ms", each * threads);
    assert!(opened > count / 1_000, "only {opened} inputs opened: the mutations are too destructive");
}
