//! Malformed links and documents must open or fail quickly. `make fuzz` tries ten million of them.
#![expect(
    clippy::disallowed_methods,
    reason = "the fuzzer uses threads and reads its input count from the environment"
)]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread;

use faultline::link::{self, LinkError};
use faultline::player::Player;
use faultline::scenario::{Document, builtin, builtins, is_invisible, recording, schema};
use faultline::sim::RngStream;

use crate::shared::length::quick_or_long;
use crate::shared::sim::seeded_rng;

/// The maximum CPU time per input, in milliseconds.
const MAX_MILLIS: u128 = 100;
/// One in this many inputs that open is also played briefly.
const PLAY_ONE_IN: u64 = 200;

/// Replacements for a number, a name or a word.
const JSON_REPLACEMENTS: &[&str] = &[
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
const LINK_REPLACEMENTS: &[&str] = &[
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
struct SeedInput {
    tokens: Vec<String>,
    kind: InputKind,
}

#[derive(Clone, Copy, PartialEq)]
enum InputKind {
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

fn tokenize(text: &str, kind: InputKind) -> SeedInput {
    let delimiters: &[char] =
        if kind == InputKind::Plain { &['.', '~'] } else { &[',', ':', '[', ']', '{', '}', '=', '\n'] };
    let mut tokens = vec![String::new()];
    for c in text.chars() {
        if delimiters.contains(&c) {
            tokens.extend([c.to_string(), String::new()]);
        } else if let Some(last) = tokens.last_mut() {
            last.push(c);
        }
    }
    SeedInput { tokens: tokens.into_iter().filter(|token| !token.is_empty()).collect(), kind }
}

fn seed_inputs() -> Vec<SeedInput> {
    let manual = include_str!("../../../docs/link.md");
    let links = manual.lines().filter_map(|line| line.strip_prefix('#')).filter(|line| line.starts_with('1'));
    let mut seeds: Vec<SeedInput> = links.map(|link| tokenize(link, InputKind::Plain)).collect();
    seeds.push(tokenize(
        "1~chat.r~1.e~1.seed~4f2a.kill~sender-1~5s.from~3s.at~9s.pick~sender-1.view~log.step~2.play.layout~ring\
         .move~sender-1~1~2.camera~sender-1~2_5~3~4.bookmark~4s.course~1~9s.cut~gateways~senders~6s.d~0123456789abcdef.end",
        InputKind::Plain,
    ));
    let packed = manual.split_once("```json").and_then(|(_, rest)| rest.split_once("```")).expect("an example").0;
    seeds.push(tokenize(packed, InputKind::Packed));
    for name in builtins() {
        let json = schema::json(&builtin(name).expect(name));
        // Long documents are mostly lesson text, and the cost of an input grows with its length.
        if json.len() < 11_000 {
            seeds.push(tokenize(&json, InputKind::Document));
            seeds.push(tokenize(&format!("{{\"document\":{json}}}"), InputKind::Packed));
        }
    }
    seeds.push(tokenize(include_str!("../../../static/scenarios/lease.toml"), InputKind::Toml));
    seeds.extend(RECORDINGS.iter().map(|text| tokenize(text, InputKind::Recording)));
    seeds
}

fn choose<'a, T>(rng: &mut RngStream, items: &'a [T]) -> &'a T {
    &items[rng.below(items.len() as u64) as usize]
}

/// Returns a seed input with 1 to 8 mutations.
fn mutate(seed: &SeedInput, rng: &mut RngStream) -> String {
    let mut tokens = seed.tokens.clone();
    let replacements = if seed.kind == InputKind::Plain { LINK_REPLACEMENTS } else { JSON_REPLACEMENTS };
    for _ in 0..=rng.below(8) {
        let index = rng.below(tokens.len() as u64) as usize;
        match rng.below(9) {
            0 if tokens.len() > 1 => drop(tokens.remove(index)),
            1 => tokens.insert(index, choose(rng, replacements).to_string()),
            2 => tokens[index] = tokens[rng.below(tokens.len() as u64) as usize].clone(),
            // Repeat a token many times.
            3 => {
                let end = (index + 1 + rng.below(6) as usize).min(tokens.len());
                let chunk = tokens[index..end].to_vec();
                let max = 1 << rng.below(9);
                let times = 1 + rng.below(max) as usize;
                let repeated: Vec<String> = (0..times).flat_map(|_| chunk.clone()).collect();
                tokens.splice(index..index, repeated);
            }
            4 if tokens.len() > 8 => tokens.truncate(index.max(1)),
            // Mutate one character.
            5 if !tokens[index].is_empty() => {
                let mut letters: Vec<char> = tokens[index].chars().collect();
                let letter = rng.below(letters.len() as u64) as usize;
                letters[letter] = char::from_u32(rng.below(0x180) as u32).unwrap_or('x');
                tokens[index] = letters.into_iter().collect();
            }
            _ => tokens[index] = choose(rng, replacements).to_string(),
        }
    }
    tokens.concat()
}

/// Wraps this payload in a packed link without compressing it.
fn packed_link(json: &str) -> String {
    const BASE64_URL: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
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
        link.extend((0..=chunk.len()).map(|index| char::from(BASE64_URL[(word >> (18 - 6 * index) & 63) as usize])));
    }
    link + ".end"
}

fn assert_readable(message: &str) {
    assert!(
        !message.is_empty() && message.len() < 2_000,
        "an error of {} bytes is empty or too long: {message}",
        message.len()
    );
    assert!(!message.chars().any(is_invisible), "invisible characters in {message:?}");
}

/// Returns whether the input opened.
fn try_open(text: &str, kind: InputKind) -> bool {
    let check_error = |error: &LinkError| assert_readable(&error.told);
    let problems = match kind {
        InputKind::Plain => return link::read(text).inspect_err(check_error).is_ok(),
        InputKind::Packed => return link::read(&packed_link(text)).inspect_err(check_error).is_ok(),
        InputKind::Document => Document::from_json(text).err(),
        InputKind::Toml => Document::from_toml(text).err(),
        InputKind::Recording => match recording(text) {
            Some(result) => result.err(),
            None => return false,
        },
    };
    problems.iter().flatten().for_each(|problem| assert_readable(&problem.to_string()));
    problems.is_none()
}

/// Plays the first moments of an input that opened.
fn play_briefly(text: &str, kind: InputKind) {
    let player = match kind {
        InputKind::Plain => Player::from_link(text, false).ok(),
        InputKind::Packed => Player::from_link(&packed_link(text), false).ok(),
        InputKind::Document | InputKind::Recording => Player::from_text(text).ok(),
        InputKind::Toml => None,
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
fn cpu_millis() -> u128 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    time.tv_sec as u128 * 1_000 + time.tv_nsec as u128 / 1_000_000
}

fn fuzz_range(first: u64, count: u64) -> (u64, u128) {
    let seeds = seed_inputs();
    let (mut opened, mut longest) = (0, 0);
    for case in first..first + count {
        let mut rng = seeded_rng(case);
        let seed = choose(&mut rng, &seeds);
        let text = mutate(seed, &mut rng);
        let result = catch_unwind(AssertUnwindSafe(|| {
            let measure = || {
                let before = cpu_millis();
                let did_open = try_open(&text, seed.kind);
                (cpu_millis() - before, did_open)
            };
            let (mut millis, did_open) = measure();
            if millis >= MAX_MILLIS {
                // The measurement can be inflated, because interrupts count too.
                millis = millis.min(measure().0).min(measure().0);
            }
            if did_open && rng.below(PLAY_ONE_IN) == 0 {
                play_briefly(&text, seed.kind);
            }
            (millis, did_open)
        }));
        let (millis, did_open) = result.unwrap_or_else(|_| panic!("number {case}: {text}"));
        assert!(millis < MAX_MILLIS, "case {case} took {millis} ms: {text}");
        opened += u64::from(did_open);
        longest = longest.max(millis);
    }
    (opened, longest)
}

#[test]
fn malformed_input_is_handled_quickly_without_panicking() {
    let default_count: u64 = quick_or_long(3_000, 10_000);
    let count = std::env::var("FUZZ").map_or(default_count, |count| count.parse().expect("a number of inputs"));
    let threads = thread::available_parallelism().map_or(1, usize::from) as u64;
    let per_thread = count.div_ceil(threads);
    let results: Vec<_> =
        (0..threads).map(|thread| thread::spawn(move || fuzz_range(thread * per_thread, per_thread))).collect();
    let results: Vec<(u64, u128)> =
        results.into_iter().map(|handle| handle.join().expect("no thread panics")).collect();
    let (opened, longest) =
        results.iter().fold((0, 0), |(sum, max), (opened, millis)| (sum + opened, max.max(*millis)));
    println!("{} inputs, {opened} opened, the slowest took {longest} ms", per_thread * threads);
    assert!(opened > count / 1_000, "only {opened} inputs opened: the mutations are too destructive");
}
