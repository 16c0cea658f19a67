//! Links survive a round trip, malformed links give errors, and untrusted links do no harm.

mod random;

use std::rc::Rc;

use faultline::link::{self, Budget, ENGINE, Fault, LinkError, Opened, Picked, Shelf, Shown};
use faultline::scenario::{Act, Document, Tree, builtin, builtins, schema};
use faultline::sim::{Dist, LONGEST, Micros, Purpose, Stream, Time, Value};
use faultline::timeline::{Cursor, MAX_ACTS, Moment, Stamped, Timeline};

/// Fixture documents, independent of the built-in scenarios.
struct Town(Vec<Document>);

impl Shelf for Town {
    fn names(&self) -> Vec<&str> {
        self.0.iter().map(|document| &*document.name).collect()
    }
    fn find(&self, name: &str) -> Option<Document> {
        self.0.iter().find(|document| document.name == name).cloned()
    }
}

fn document(name: &str) -> Document {
    let json = format!(r#"{{"name": "{name}", "title": "A town", "revision": 3, "seed": 7}}"#);
    Document::from_json(&json).expect("a document")
}

/// `town` is a prefix of `town-hall`: a link truncated there must not open the other scenario.
fn town() -> Town {
    Town(["harbour", "town", "town-hall"].map(document).into())
}

fn read(link: &str) -> Result<Opened, LinkError> {
    link::read_with(link, &town())
}

fn write(moment: &Moment, shown: &Shown) -> link::Link {
    link::write_with(moment, shown, &town())
}

fn moment(name: &str) -> Moment {
    let document = Rc::new(document(name));
    Moment { seed: document.seed, document, settings: Vec::new(), acts: Vec::new(), cursor: Cursor::default() }
}

fn kill(node: &str, at: Time) -> Stamped {
    Stamped { at, act: Act::Kill { node: node.to_owned(), disk: false } }
}

fn refused(link: &str) -> LinkError {
    let error = read(link).expect_err(link);
    assert!(error.told.len() > 20 && error.told.ends_with(['.', '?', ')', 'd']), "{link}: {}", error.told);
    assert!(error.told.len() < 1_000, "{}", error.told);
    assert!(!error.told.chars().any(faultline::scenario::hidden), "{link}: {}", error.told);
    error
}

fn told(link: &str, kind: Fault, parts: &[&str]) {
    let error = refused(link);
    assert_eq!(error.kind, kind, "{link}: {}", error.told);
    for part in parts {
        assert!(error.told.contains(part), "{link}: {part} is not in: {}", error.told);
    }
}

#[test]
fn an_unmodified_scenario_is_encoded_as_its_name() {
    let link = write(&moment("town"), &Shown::default());
    assert_eq!(link, link::Link { fragment: "1.town".to_owned(), length: 6, budget: Budget::Short });
    let opened = read("#1.town").expect("it is there");
    assert_eq!(opened.moment, moment("town"));
    assert_eq!((opened.shown, opened.steps, opened.notes), (Shown::default(), 0, Vec::new()));
    // Its prefix is another scenario's name, so only a checksum can distinguish the two.
    let hall = write(&moment("town-hall"), &Shown::default()).fragment;
    assert!(hall.starts_with(&format!("1~town-hall.r~3.e~{ENGINE}.k~")), "{hall}");
    assert_eq!(read(&hall).expect("it is there").moment, moment("town-hall"));
}

#[test]
fn a_moment_is_encoded_as_a_readable_link() {
    let mut moment = moment("town");
    moment.seed = 0x4f2a;
    moment.acts = vec![
        kill("gateway-1", Time(10_000_000)),
        Stamped {
            at: Time(11_500_000),
            act: Act::link("client", "gateway")
                .with(Some(Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(60) }), Some(0.05)),
        },
    ];
    moment.cursor = Cursor { at: Time(12_405_000), steps: None };
    let shown = Shown { digest: Some(0x0123_4567_89ab_cdef), playing: true, ..Shown::default() };
    let link = write(&moment, &shown).fragment;
    let body = format!(
        "1~town.r~3.e~{ENGINE}.seed~4f2a.kill~gateway-1~10s.link~client~gateway~lognormal~2ms~60ms~loss~0_05~11500ms\
         .at~12405ms.play.d~0123456789abcdef"
    );
    assert_eq!(link.rsplit_once(".k~").map(|(body, _)| body), Some(&*body));
    let opened = read(&link).expect("what was written");
    assert_eq!((opened.moment, opened.shown), (moment.clone(), shown.clone()));
    // A handwritten link has the explicit end marker in place of the checksum.
    let opened = read(&format!("{body}.end")).expect("what was written");
    assert_eq!((opened.moment, opened.shown), (moment, shown));
}

#[test]
fn long_histories_and_edited_documents_are_packed() {
    let mut long = moment("town");
    long.acts = (0..25).map(|n| kill(&format!("gateway-{n}"), Time(n * 1_000))).collect();
    let link = write(&long, &Shown::default());
    assert!(link.fragment.starts_with("1z~town~"), "{}", link.fragment);
    assert_eq!((link.budget, read(&link.fragment).expect("what was written").moment), (Budget::Short, long.clone()));

    // Names that deflate cannot compress.
    let mut stream = Stream::new(1, Purpose::Faults);
    long.acts = (0..400).map(|n| kill(&format!("{:x}", stream.bits()), Time(n))).collect();
    let link = write(&long, &Shown::default());
    assert_eq!((link.budget, read(&link.fragment).expect("what was written").moment), (Budget::Amber, long.clone()));
    long.acts = (0..2_000).map(|n| kill(&format!("{:x}", stream.bits()), Time(n))).collect();
    let link = write(&long, &Shown::default());
    assert_eq!((link.budget, read(&link.fragment).expect("what was written").moment), (Budget::Long, long));

    let mut edited = moment("town");
    Rc::make_mut(&mut edited.document).title = "Another town".to_owned();
    let link = write(&edited, &Shown::default());
    assert_eq!(read(&link.fragment).expect("what was written").moment, edited);
}

#[test]
fn a_sloppily_pasted_link_still_opens() {
    let mut moment = moment("town");
    moment.acts = vec![kill("gateway-1", Time(10_000_000))];
    let link = write(&moment, &Shown::default()).fragment;
    let encoded = link.replace('~', "%7E");
    let twice = link.replace('~', "%257e");
    for pasted in [
        format!("#{link}"),
        format!("  {link}.\n"),
        format!("({link})"),
        format!("<https://example.org/faultline/?embed=1#{link}>,"),
        format!("“#{link}”…"),
        format!("**#{link}**"),
        format!("#{encoded}"),
        format!("https://example.org/#{twice}"),
        format!("%23{encoded}%22"),
    ] {
        assert_eq!(read(&pasted).expect(&pasted).moment, moment, "{pasted}");
    }
    assert_eq!(read("1.town.").expect("a trailing period is ignored").moment, self::moment("town"));
}

#[test]
fn every_link_error_is_reported() {
    told("", Fault::Empty, &["link is empty"]);
    told(" #. ", Fault::Empty, &["link is empty"]);
    told("town", Fault::Foreign, &["#1.chat"]);
    told("0.town", Fault::Foreign, &["version"]);
    told("1", Fault::Incomplete, &["incomplete"]);
    told("1x.town.end", Fault::Foreign, &["unknown format"]);
    told("2.town", Fault::Version, &["newer version of Faultline", "Reload"]);
    told("99999~~.~", Fault::Version, &["newer version"]);
    told("1.tow", Fault::Scenario, &["no built-in scenario \"tow\"", "did you mean \"town\""]);
    told("1.harb", Fault::Scenario, &["did you mean \"harbour\""]);
    told("1.zzzzzzzzzz", Fault::Scenario, &["gallery"]);
    told("1.town.kill~a~1s.end", Fault::Word, &["must start with 1~town"]);
    told(&format!("1.{}~a.end", "town-".repeat(300)), Fault::Word, &["must start with 1~town-town"]);
    told("1~town.kill~a~1s", Fault::Incomplete, &["incomplete", "Copy", ".end"]);
    told("1~town.kill~a~1s.k~123", Fault::Incomplete, &["incomplete"]);
    told("1~town.kill~a~1s.k~12345678", Fault::Damaged, &["damaged", "checksum", ".end"]);
    told("1~town.kill a.end", Fault::Character, &["U+0020", "position 12"]);
    told("1~town.kill<b.end", Fault::Character, &["\"<\""]);
    told("1~town.kill\u{202e}b.end", Fault::Character, &["U+202E"]);
    told("1~town.kil~a~1s.end", Fault::Word, &["no keyword \"kil\"", "did you mean \"kill\""]);
    told("1~town.kill~a.end", Fault::Word, &["expected kill~NODE~TIME"]);
    told("1~town.kill~a~1.end", Fault::Word, &["expected kill~NODE~TIME"]);
    told("1~town.kill~a~disc~1s.end", Fault::Word, &["expected kill~NODE~TIME"]);
    told("1~town.kill~a~800h.end", Fault::Word, &["expected"]);
    told("1~town.slow~a~1e999~1s.end", Fault::Word, &["expected slow~NODE~FACTOR~TIME"]);
    told("1~town.slow~a~NaN~1s.end", Fault::Word, &["expected"]);
    told("1~town.slow~a~-~1s.end", Fault::Word, &["expected"]);
    told("1~town.seed~1.seed~2.end", Fault::Word, &["repeated", "expected seed~HEX"]);
    told("1~town.seed~10000000000000000.end", Fault::Word, &["expected seed"]);
    told("1~town.d~12.end", Fault::Word, &["16 hexadecimal digits"]);
    told("1~town.step~0.end", Fault::Word, &["starting at 1"]);
    told("1~town.message~a.end", Fault::Word, &["expected message~NUMBER"]);
    told("1~town.view~logs.end", Fault::Word, &["\"logs\"", "did you mean \"log\"", "charts"]);
    told("1~town.view~log.view~trace.view~charts.end", Fault::Limit, &["3 views", "2 is the limit"]);
    told("1~town.pick~a.message~3.end", Fault::Word, &["more than one selection"]);
    told("1~town.move~a~1~99999999999.end", Fault::Word, &["expected move"]);
    told("1~town..end", Fault::Word, &["no keyword \"\""]);
    told("1~town.kill~a~2s.kill~b~1s.end", Fault::Limit, &["in time order", "kill b"]);
    told("1~town.speed~0.end", Fault::Limit, &["0.001 to 100"]);
    told("1~town.from~9s.at~9s.end", Fault::Limit, &["(from) must be earlier than its position (at)"]);
    told("1~town.from~9s.end", Fault::Limit, &["must be earlier"]);
    told("1~town.camera~a.end", Fault::Word, &["expected camera~NAME~ZOOM"]);
    told("1~town.camera~a~2~1.end", Fault::Word, &["expected camera~NAME~ZOOM"]);
    told("1~town.camera~a~0.end", Fault::Limit, &["zoom", "0.001 to 1000"]);
    told("1~town.bookmark~4.end", Fault::Word, &["expected bookmark~TIME"]);
    told("1~town.kill~a~1s.course~2~5s.end", Fault::Limit, &["shares 2 actions", "which has only 1"]);
    told("1~town.kill~a~3s.course~1~5s.kill~b~2s.end", Fault::Limit, &["in time order", "kill b"]);
    told("1~town.course~-1~5s.end", Fault::Word, &["expected branch~NUMBER~TIME"]);
    told(&format!("1~town{}.end", ".bookmark~1s".repeat(101)), Fault::Limit, &["101 bookmarks", "100 is the limit"]);
    told(&format!("1~town{}.end", ".course~0~1s".repeat(33)), Fault::Limit, &["33 other branches", "32 is the limit"]);
    told("1~town.with~load~5.end", Fault::Setting, &["no parameter", "\"load\""]);
    told("1~town.pick~__7_.end", Fault::Word, &["invisible", "U+0007"]);
    told("1~town.kill~__202e_evil~1s.end", Fault::Word, &["invisible", "U+202E"]);
    told(&format!("1~town.pick~{}.end", "a".repeat(201)), Fault::Limit, &["200 characters"]);
    told(&format!("1.{}", "a".repeat(link::MAX_LINK)), Fault::TooLong, &["200000"]);
    told("1z~town~", Fault::Incomplete, &["incomplete"]);
    told("1z~town~AAAA.end", Fault::Packing, &["unpacked"]);
    told("1z~town~A.end", Fault::Packing, &["base64url"]);
    told("1z~town.end", Fault::Packing, &["no data"]);
    let village = packed(r#"{"document": {"name": "village", "title": "A village"}}"#);
    let misnamed = village.replace("town", &"town-".repeat(300));
    told(&misnamed, Fault::Document, &["names the scenario \"town-town-", "contains the scenario \"village\""]);
}

#[test]
fn a_broken_link_offers_what_can_be_opened() {
    let safe = |link: &str| refused(link).safe;
    assert_eq!(safe("1~harbour.kill~a").as_deref(), Some("harbour"));
    assert_eq!(safe("2~harbour.kill~a").as_deref(), Some("harbour"));
    assert_eq!(safe("1z~harbour~AAAA").as_deref(), Some("harbour"));
    assert_eq!(safe("harbour").as_deref(), Some("harbour"));
    assert_eq!(safe("1~harb").as_deref(), Some("harbour"));
    assert_eq!(safe("1~zzzzzzzzzz.end"), None);
    assert_eq!(safe(""), None);
}

#[test]
fn a_link_from_another_revision_opens_with_a_notice() {
    let notes = |link: &str| read(link).expect(link).notes;
    assert_eq!(notes(&format!("1~town.r~3.e~{ENGINE}.end")), Vec::<String>::new());
    assert_eq!(notes("1~town.end"), Vec::<String>::new());
    let older = notes("1~town.r~3.e~1.end");
    assert!(older.len() == 1 && older[0].contains("revision 1 of the engine, and this is revision"), "{older:?}");
    let noted = notes("1~town.r~2.e~999.with~load~5.end");
    assert_eq!(noted.len(), 3, "{noted:?}");
    assert!(noted[0].contains("revision 2 of the scenario, and this is revision 3"), "{noted:?}");
    let engines = format!("revision 999 of the engine, and this is revision {ENGINE}");
    assert!(noted[1].contains(&engines), "{noted:?}");
    assert!(noted[2].contains("was ignored") && noted[2].contains("\"load\""), "{noted:?}");
    // There is one notice, regardless of how many there are.
    let many = notes(&format!("1~town.r~2{}.end", ".with~load~5".repeat(256)));
    assert!(many.len() == 2 && many[1].contains("and 255 more"), "{many:?}");
}

#[test]
fn a_long_replay_is_flagged() {
    let far = |at: Time, steps| {
        let mut moment = moment("town");
        moment.cursor = Cursor { at, steps };
        read(&write(&moment, &Shown { digest: Some(1), ..Shown::default() }).fragment).expect("it opens")
    };
    // A document without components has nothing to replay.
    let opened = far(Time(LONGEST.0), None);
    assert_eq!((opened.notes.len(), opened.shown.digest, opened.moment.cursor.at), (0, Some(1), Time(LONGEST.0)));
    // No run of this length can reach this position, so the player does not seek to it.
    let opened = far(Time(1), Some(u64::MAX));
    assert_eq!((opened.shown.digest, opened.moment.cursor), (None, Cursor::default()));
    assert!(opened.notes[0].contains("minutes"), "{:?}", opened.notes);
}

#[test]
fn the_links_in_the_manual_open_and_replay() {
    let manual = include_str!("../../../docs/link.md");
    let links: Vec<&str> = manual.lines().filter(|line| line.starts_with('#') && line[1..].starts_with('1')).collect();
    assert!(links.len() >= 8);
    for link in links {
        let opened = link::read(link).unwrap_or_else(|error| panic!("{link}: {error}"));
        // Each action is valid at its time.
        for (place, Stamped { at, act }) in opened.moment.acts.iter().enumerate() {
            let acts = opened.moment.acts[..place].to_vec();
            let before = Moment { acts, cursor: Cursor { at: *at, steps: None }, ..opened.moment.clone() };
            let timeline = Timeline::at_moment(before.document.clone(), &before).expect(link);
            assert_eq!(act.check(timeline.document(), &timeline.run().world), Ok(()), "{link}: {}", act.words());
        }
    }
    for limit in
        [link::MAX_LINK, link::SHORT, link::AMBER, MAX_ACTS, link::MAX_SETTINGS, link::MAX_WORD, link::MAX_CODE]
    {
        let digits = limit.to_string();
        let (thousands, rest) = digits.split_at(digits.len().saturating_sub(3));
        let written = if thousands.is_empty() { digits.clone() } else { format!("{thousands} {rest}") };
        assert!(manual.contains(&written), "{written}");
    }
    let json = manual.split_once("```json").and_then(|(_, rest)| rest.split_once("```")).expect("an example").0;
    let opened = link::read(&packed(json).replace("1z~town~", "1z~chat~")).expect("the manual's example payload opens");
    assert_eq!((opened.moment.acts.len(), opened.shown.digest), (1, Some(81_985_529_216_486_895)));
}

#[test]
fn every_built_in_scenario_has_its_link() {
    for name in builtins() {
        let document = Rc::new(builtin(name).expect(name));
        let beginning = Moment { seed: document.seed, document: document.clone(), ..moment("town") };
        let link = link::write(&beginning, &Shown::default());
        assert_eq!(link::read(&link.fragment).expect(name).moment, beginning);
        // The estimate only has to distinguish seconds from hours: it is within a factor of 10 of the actual run.
        let at = Time(20_000_000);
        let mut timeline = Timeline::new(document.clone(), document.seed, Vec::new()).expect(name);
        timeline.advance(at, u64::MAX);
        let (steps, guess) = (timeline.run().steps(), link::steps_to(&document, at));
        assert!(guess / 10 <= steps && steps <= guess.saturating_mul(10), "{name}: {steps} steps, estimated {guess}");
    }
}

#[test]
fn a_shared_moment_replays_to_the_same_digest() {
    let document = Rc::new(builtin("chat").expect("it is built in"));
    let settings =
        vec![("rate".to_owned(), Value::Number(2.5)), ("acknowledge".to_owned(), Value::text("before-store"))];
    let mut timeline = Timeline::new(document.clone(), 0xfeed, settings).expect("settings of the dials");
    timeline.advance(Time(4_000_000), u64::MAX);
    timeline.act(Act::Kill { node: "sender-1".to_owned(), disk: false }).expect("it is up");
    timeline.advance(Time(5_123_457), u64::MAX);
    timeline.act(Act::Dial { dial: "rate".to_owned(), value: Value::Number(0.75) }).expect("a dial");
    for _ in 0..77 {
        timeline.step();
    }
    for shown in [Shown::default(), Shown { digest: Some(timeline.run().digest()), ..Shown::default() }] {
        let link = link::write(&timeline.moment(), &shown);
        assert!(link.fragment.contains(".with~rate~2_5.with~acknowledge~before-store.kill~sender-1~4s."), "{link:?}");
        let opened = link::read(&link.fragment).expect("what was written");
        assert_eq!((opened.notes.len(), &opened.shown), (0, &shown));
        let again = Timeline::at_moment(opened.moment.document.clone(), &opened.moment).expect("it runs");
        assert_eq!(again.run().digest(), timeline.run().digest());
    }
    // An edited scenario is included in full and runs identically.
    let mut edited = timeline.moment();
    Rc::make_mut(&mut edited.document).groups[0].count = 7;
    let opened = link::read(&link::write(&edited, &Shown::default()).fragment).expect("what was written");
    assert_eq!(opened.moment, edited);
}

#[test]
fn a_large_scenario_is_not_replayed_without_confirmation() {
    let mut document = builtin("chat").expect("it is built in");
    document.groups[0].count = 5_000;
    let cursor = Cursor { at: Time(600_000_000), steps: None };
    let crowd = Moment { seed: 1, document: Rc::new(document), cursor, ..moment("town") };
    let opened = link::read(&link::write(&crowd, &Shown::default()).fragment).expect("it opens");
    assert_eq!((opened.moment.cursor, opened.steps), (Cursor::default(), 0));
    assert!(opened.notes[0].contains("600 s") && opened.notes[0].contains("minutes"), "{:?}", opened.notes);
}

#[test]
fn a_truncated_link_never_opens_a_different_run() {
    for link in some_links() {
        for end in 0..link.len() {
            refused(&link[..end]);
        }
        // The same holds for a link that lost its beginning.
        for start in 1..link.len() {
            refused(&link[start..]);
        }
    }
}

#[test]
fn a_link_with_a_wrong_character_never_opens_a_different_run() {
    for link in some_links() {
        let opened = read(&link).expect("what was written");
        for place in 0..link.len() {
            for letter in (0..128).map(char::from).chain(['é', '\u{202e}', '～']) {
                let mut changed = link.clone();
                changed.replace_range(place..=place, letter.encode_utf8(&mut [0; 4]));
                // A character that was trimmed or unchanged gives the same run.
                assert!(read(&changed).is_ok_and(|found| found == opened) == (changed == link), "{changed}");
            }
        }
    }
}

/// Returns one link of each form that has a checksum.
fn some_links() -> Vec<String> {
    let mut plain = moment("town");
    plain.acts = vec![kill("gateway-1", Time(10_000_000)), kill("gateway-2", Time(11_000_000))];
    plain.cursor.at = Time(12_405_000);
    let mut edited = plain.clone();
    Rc::make_mut(&mut edited.document).title = "Another town".to_owned();
    let digest = Shown { digest: Some(77), ..Shown::default() };
    [write(&plain, &digest), write(&edited, &digest), write(&moment("town-hall"), &Shown::default())]
        .map(|link| link.fragment)
        .into()
}

/// Wraps this payload in a packed link.
fn packed(json: &str) -> String {
    let data = miniz_oxide::deflate::compress_to_vec(json.as_bytes(), 9);
    format!("1z~town~{}.end", base64::Engine::encode(&base64::prelude::BASE64_URL_SAFE_NO_PAD, data))
}

#[test]
fn packed_links_are_validated_like_readable_ones() {
    assert_eq!(read(&packed("{}")).expect("an empty payload is valid").moment, moment("town"));
    // JSON that does not describe a link.
    told(&packed("[]"), Fault::Packing, &["content is not a Faultline link"]);
    told(&packed("{} {}"), Fault::Document, &["unexpected text after the JSON value"]);
    told(&packed(r#"{"sed": 1}"#), Fault::Document, &["\"sed\"", "did you mean \"seed\""]);
    told(&packed(r#"{"seed": -1}"#), Fault::Document, &["seed"]);
    told(
        &packed(r#"{"acts": [{"at": "1s", "act": {"kil": {"node": "a"}}}]}"#),
        Fault::Document,
        &["acts[0].act", "did you mean \"kill\""],
    );
    told(&packed(r#"{"acts": [{"at": "1s", "act": {"slow": {"node": "a", "factor": 1e999}}}]}"#), Fault::Document, &[]);
    told(&packed(r#"{"speed": NaN}"#), Fault::Document, &[]);
    told(&packed(r#"{"selection": "\u0000"}"#), Fault::Word, &["U+0000"]);
    told(&packed(r#"{"selection": "a\u2066b"}"#), Fault::Word, &["U+2066"]);
    told(&packed(r#"{"cursor": {"at": "9999h"}}"#), Fault::Document, &["cursor", "744h"]);
    // Embedded documents are validated like handwritten ones.
    let with = |document: &str| packed(&format!(r#"{{"document": {document}}}"#));
    told(
        &with(r#"{"name": "town", "title": "A town", "spead": 1}"#),
        Fault::Document,
        &["document", "did you mean \"speed\""],
    );
    told(
        &with(r#"{"name": "town", "title": "A town", "groups": [{"name": "a", "kind": "zzz"}]}"#),
        Fault::Document,
        &["groups[0].kind"],
    );
    told(&with(r#"{"name": "harbour", "title": "A town"}"#), Fault::Document, &["\"town\"", "\"harbour\""]);
    told(&with(r#"{"name": "town", "title": "A\u202etown"}"#), Fault::Document, &["title", "U+202E"]);
    // Text is accepted as is. The page is responsible for not interpreting it.
    let script = r#"{"name": "town", "title": "<script>alert(1)</script>", "summary": "שלום 京都 👩‍👩‍👧"}"#;
    assert_eq!(read(&with(script)).expect("a title").moment.document.title, "<script>alert(1)</script>");
}

#[test]
fn decompression_bombs_and_deep_nesting_are_rejected_early() {
    told(&packed(&" ".repeat(150_000_000)), Fault::Limit, &["1048576 bytes"]);
    let deep = |open: &str, close: &str| format!("{}1{}", open.repeat(50_000), close.repeat(50_000));
    told(&packed(&deep("[", "]")), Fault::Packing, &[]);
    let within = |json: String| packed(&format!(r#"{{"document": {{"name": "town", "title": "A", "cues": {json}}}}}"#));
    told(&within(deep("[", "]")), Fault::Document, &[]);
    told(&within(format!(r#"[{{"when": {}}}]"#, deep(r#"{"not":"#, "}"))), Fault::Document, &[]);
    told(&within(format!(r#"[{{"when": {}}}]"#, deep(r#"{"all":["#, "]}"))), Fault::Document, &[]);
    let acts = |count: usize| {
        let act = r#"{"at":"1s","act":{"kill":{"node":"a"}}}"#;
        packed(&format!(r#"{{"acts": [{}]}}"#, vec![act; count].join(",")))
    };
    assert_eq!(read(&acts(MAX_ACTS)).expect("the limit is inclusive").moment.acts.len(), MAX_ACTS);
    told(&acts(MAX_ACTS + 1), Fault::Limit, &["2001 actions", "2000 is the limit"]);
    told(&acts(1_000_000), Fault::Limit, &["1048576 bytes"]);
    let plain = format!("1~town{}.end", ".kill~a~1s".repeat(19_000));
    told(&plain, Fault::Limit, &["19000 actions"]);
    let settings = format!("1~town{}.end", ".with~a~1".repeat(300));
    told(&settings, Fault::Limit, &["300 settings"]);
    // Names in the worst-case order.
    let moves: String = (0..9_000).rev().map(|n| format!(".move~n{n:04}~1~1")).collect();
    told(&format!("1~town{moves}.end"), Fault::Limit, &["2001 moved nodes"]);
    let moves: Vec<String> = (0..60_000).rev().map(|n| format!(r#""{n:05}":[1,1]"#)).collect();
    told(&packed(&format!(r#"{{"moved":{{{}}}}}"#, moves.join(","))), Fault::Document, &["60000", "limit"]);
    // Many errors of the most expensive kind: each is compared with every name.
    let name = |n: usize| format!("{n:040}");
    let checks: Vec<String> = (0..256).map(|n| format!("\"{}\"", name(n))).collect();
    let when = format!(r#"{{"violated":"{}"}}"#, "x".repeat(60));
    let cue = format!(r#"{{"when":{{"any":[{}]}}}}"#, vec![when; 19].join(","));
    let document = format!(
        r#"{{"name":"town","title":"A","checks":[{}],"cues":[{}]}}"#,
        checks.join(","),
        vec![cue; 50].join(",")
    );
    told(&packed(&format!(r#"{{"document":{document}}}"#)), Fault::Document, &["more"]);
}

/// Every mutation of a valid or empty link must open or give a short error.
#[test]
fn mutated_links_open_or_give_a_short_error() {
    let mut seeds = some_links();
    seeds.extend([
        "1.town".to_owned(),
        "1~town.with~a~1.kill~a~1s.move~b~1~-1.pick~_e9_.end".to_owned(),
        String::new(),
    ]);
    seeds.push(packed(r#"{"acts": [{"at": "1s", "act": {"slow": {"node": "a", "factor": 1.5}}}], "seed": 5}"#));
    let good: Vec<Opened> = seeds.iter().filter_map(|seed| read(seed).ok()).collect();
    let letters: Vec<char> = ('\0'..'\u{7f}').chain("._~-.~.~%#é\u{202e}".chars()).collect();
    let mut stream = Stream::new(2_026, Purpose::Faults);
    let mut opened = 0;
    for _ in 0..100_000 {
        let mut link: Vec<char> = seeds[stream.below(seeds.len() as u64) as usize].chars().collect();
        for _ in 0..=stream.below(4) {
            let place = stream.below(link.len() as u64 + 1) as usize;
            let letter = letters[stream.below(letters.len() as u64) as usize];
            match stream.below(6) {
                0 if place < link.len() => drop(link.remove(place)),
                1 if place < link.len() => link[place] = letter,
                2 => link.insert(place, letter),
                3 => link.truncate(place),
                4 => link.extend_from_within(place..),
                _ => link.rotate_left(place),
            }
        }
        let link: String = link.into_iter().collect();
        match read(&link) {
            // A mutated link without a checksum may describe another run. One with a checksum never does.
            Ok(found) => {
                opened += 1;
                let free = !link.contains("k~") || link.contains("end");
                assert!(free || good.contains(&found), "{link}");
            }
            Err(error) => {
                assert!(!error.told.is_empty() && error.told.len() < 1_000, "{link}: {}", error.told);
            }
        }
    }
    assert!(opened > 100, "only {opened} links opened: the mutations are too destructive");
}

/// Fixture links of every version are kept forever: a link that was once shared must still open the same run.
#[test]
fn links_of_every_version_still_open() {
    let text = include_str!("../../fixtures/links/version-1.json");
    let fixtures: Vec<serde_json::Value> = serde_json::from_str(text).expect("fixtures");
    assert!(fixtures.len() >= 6);
    for fixture in fixtures {
        let link = fixture["link"].as_str().expect("a link");
        let Opened { moment, shown, .. } = read(link).expect(link);
        let tree = |name: &str| Tree::from_json(&fixture[name].to_string()).expect("it is JSON");
        let said = |name: &str| fixture.get(name).map(|_| tree(name));
        let whole = match &fixture["document"] {
            serde_json::Value::String(name) => document(name),
            whole => Document::from_json(&whole.to_string()).expect("a document"),
        };
        assert_eq!(*moment.document, whole, "{link}");
        assert_eq!(moment.seed, fixture["seed"].as_u64().expect("a seed"), "{link}");
        assert_eq!(moment.settings, schema::read::<Vec<_>>(&tree("settings")).expect("settings"), "{link}");
        assert_eq!(moment.acts, schema::read::<Vec<Stamped>>(&tree("acts")).expect("acts"), "{link}");
        assert_eq!(moment.cursor, schema::read::<Cursor>(&tree("cursor")).expect("a cursor"), "{link}");
        let expected = Shown {
            digest: fixture["digest"].as_u64(),
            speed: fixture["speed"].as_f64(),
            selection: fixture["selection"].as_str().map(|name| Picked::Node(name.to_owned())),
            views: Vec::new(),
            step: None,
            playing: fixture["playing"].as_bool().expect("playing"),
            layout: None,
            moved: schema::read(&tree("moved")).expect("moved"),
            // Fields that older links omit.
            from: said("from").map(|tree| schema::read(&tree).expect("a time")),
            camera: said("camera").map(|tree| schema::read(&tree).expect("a camera")),
            bookmarks: said("bookmarks").map_or_else(Vec::new, |tree| schema::read(&tree).expect("times")),
            courses: said("courses").map_or_else(Vec::new, |tree| schema::read(&tree).expect("branches")),
            ..Shown::default()
        };
        assert_eq!(shown, expected, "{link}");
        // A generated link is re-encoded exactly, except for the engine revision and the checksum that covers it. A
        // packed link has the revision inside its payload, so it only has to decode to the same value.
        if let Some((body, _)) = link.rsplit_once(".k~") {
            let again = write(&moment, &shown).fragment;
            if body.starts_with("1~") {
                let body = format!("{body}.").replacen(".e~1.", &format!(".e~{ENGINE}."), 1);
                assert_eq!(again.rsplit_once("k~").map(|(again, _)| again), Some(&*body));
            } else {
                assert!(again.len().abs_diff(link.len()) < 8, "{again}\n{link}");
                let again = read(&again).expect("what was written");
                assert_eq!((again.moment, again.shown), (moment, shown));
            }
        }
    }
}
