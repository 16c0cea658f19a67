//! The commands that a host page can send to an embed, and the snippets that create one.

use faultline::link;
use faultline::player::embedding::{AutoplayMode, Controls, EmbedOptions, EmbedTheme, SnippetFormat, StartTime};
use faultline::player::{Action, Player};
use faultline::scene::{DisplayList, Target};
use faultline::sim::{Choice, Micros, Status, Time};

use crate::shared::player::status;
use crate::shared::sim::scenario;

fn embed_player() -> Player {
    let mut player = Player::new(scenario("chat")).unwrap();
    player.dispatch(Action::Resize(800.0, 500.0));
    player
}

fn drawn_node_names(player: &mut Player) -> Vec<String> {
    let mut list = DisplayList::default();
    player.draw(&mut list);
    let world = &player.timeline().run().world;
    let nodes = list.hits.iter().filter_map(|hit| match hit.target {
        Target::Node(id) => Some(world.name(id).to_owned()),
        _ => None,
    });
    nodes.collect()
}

#[test]
fn drawing_a_subset_of_nodes_does_not_change_the_run() {
    let (mut partial, mut full) = (embed_player(), embed_player());
    let all = drawn_node_names(&mut full);
    partial.run_command("reveal", "clients, gateways", "").unwrap();
    for player in [&mut partial, &mut full] {
        player.run_command("seek", "5", "").expect("seconds");
    }
    let drawn = drawn_node_names(&mut partial);
    assert!(
        drawn.len() < all.len() && drawn.iter().all(|name| name.starts_with("client") || name.starts_with("gateway"))
    );
    assert_eq!(partial.timeline().run().digest(), full.timeline().run().digest());
    let mut list = DisplayList::default();
    partial.draw(&mut list);
    let captions: Vec<_> = list.ground.texts.iter().map(|text| &*text.text).collect();
    assert!(captions.contains(&"gateway-1") && !captions.contains(&"sender-1"), "{captions:?}");
    // Only messages between the drawn nodes are shown in flight.
    let world = &partial.timeline().run().world;
    for dot in &list.dots {
        let flight = world.flight(dot.record).expect("the message is in flight");
        assert!([flight.from, flight.to].iter().all(|end| drawn.iter().any(|name| name == world.name(*end))));
    }
    partial.run_command("reveal", "", "").unwrap();
    assert_eq!(drawn_node_names(&mut partial).len(), all.len());
    let error = partial.run_command("reveal", "gatways", "").expect_err("a misspelled group");
    assert!(error.contains("did you mean \"gateways\"?"), "{error}");
}

#[test]
fn a_passage_shows_the_same_state_in_any_reading_order() {
    let mut player = embed_player();
    let passage = "kill sender-1 5s, at 8s";
    player.run_command("show", passage, "").unwrap();
    let digest = player.timeline().run().digest();
    assert_eq!(player.timeline().now(), Time(8_000_000));
    player.run_command("act", "kill gateway-1", "").unwrap();
    player.run_command("show", "at 2.5s", "#1.chat").unwrap();
    assert_eq!((player.timeline().now(), status(&player, "sender-1")), (Time(2_500_000), Status::Up));
    player.run_command("show", passage, "#1.chat").unwrap();
    assert_eq!(player.timeline().run().digest(), digest);
    // The actions in the embed's own link stay applied.
    player.run_command("show", "kill sender-2 3.2s, at 3.4s", "#1~chat.kill~sender-1~3s.end").unwrap();
    assert_eq!([status(&player, "sender-1"), status(&player, "sender-2")], [Status::Crashed; 2]);
}

#[test]
fn a_restarted_embed_replays_identically() {
    for link in ["1.chat", "1~chat.at~5s.speed~2.end", "1~chat.at~5s.from~3s.end"] {
        for (command, playing) in [("play", true), ("pause", false)] {
            let mut player = embed_player();
            for (command, argument) in [(command, ""), ("speed", "30"), ("show", "")] {
                player.run_command(command, argument, link).expect(link);
            }
            assert_eq!((player.playing(), player.speed()), (playing, 30.0), "{link}");
        }
    }
}

#[test]
fn every_embed_command_succeeds_or_returns_an_error() {
    let mut player = embed_player();
    for (command, argument) in [
        ("play", ""),
        ("pause", ""),
        ("seek", "1500ms"),
        ("speed", "0.25"),
        ("theme", "light"),
        ("light", "senders gateway-1"),
        ("pick", "sender-1"),
        ("panel", "log"),
        ("panel", ""),
        ("act", "slow sender-1 2.5, cut gateway-1 sender-2, heal-all"),
        ("load", "1.raft"),
    ] {
        assert_eq!(player.run_command(command, argument, ""), Ok(()), "{command} {argument}");
    }
    assert_eq!(player.timeline().document().name, "raft");
    for (command, argument, hint) in [
        ("plai", "", "did you mean \"play\"?"),
        ("seek", "soon", "expected a duration"),
        ("seek", "2000000s", "seek to an earlier time"),
        ("speed", "1e9", "0.001 to 100"),
        ("panel", "logs", "space-time, log, trace, charts"),
        ("act", "kill nobody", "nobody"),
        ("load", "1.chta", "did you mean \"chat\"?"),
        ("show", "at 5", "TIME needs a unit"),
    ] {
        let error = player.run_command(command, argument, "").expect_err(command);
        assert!(error.contains(hint), "{command} {argument}: {error}");
    }
}

#[test]
fn the_host_page_receives_each_mark_once_and_an_end_event() {
    let mut player = embed_player();
    player.run_command("show", "kill sender-1 2s, at 4s", "").unwrap();
    let status = player.embed_status(Time::ZERO);
    assert_eq!((status.at, status.scenario.as_str(), status.playing), (4.0, "chat", true));
    assert!(status.marks.iter().any(|mark| mark.kind == "fault" && mark.node == "sender-1" && mark.at == 2.0));
    assert!(status.height > 200.0, "{}", status.height);
    assert!(player.embed_status(player.timeline().now()).marks.is_empty());
    assert!(!player.is_over());
    let length = player.timeline().document().length;
    player.run_command("seek", &Micros(length.0).to_string(), "").expect("a time");
    assert!(player.is_over());
    player.run_command("seek", "1s", "").expect("a time");
    assert!(player.embed_status(Time(length.0)).marks.is_empty(), "seeking backward reports no marks");
}

#[test]
fn every_embed_snippet_links_to_the_current_moment() {
    let mut player = embed_player();
    player.dispatch(Action::Seek(Time(9_000_000)));
    let mut embedding = EmbedOptions::new(&player);
    embedding.caption = "Two \"words\" & more".to_owned();
    (embedding.runs, embedding.light, embedding.controls) = (AutoplayMode::Asked, EmbedTheme::Dark, Controls::Play);
    for (start, at) in [(StartTime::Here, 9), (StartTime::Before, 6), (StartTime::Start, 0)] {
        embedding.begins = start;
        let url = embedding.address("https://example.org/app/");
        let (page, fragment) = url.split_once('#').expect("a link");
        assert_eq!(
            page,
            "https://example.org/app/?embed=1&autoplay=0&theme=dark&controls=min&caption=Two%20%22words%22%20%26%20more"
        );
        let opened = link::read(fragment).unwrap();
        assert_eq!((opened.moment.cursor.at, opened.shown.playing), (Time(at * 1_000_000), true));
        for form in SnippetFormat::ALL {
            embedding.form = *form;
            let code = embedding.code("https://example.org/app/");
            assert!(code.contains(fragment), "{code}");
            // Nothing terminates the snippet early.
            assert_eq!(code.matches('"').count() % 2, 0, "{code}");
        }
    }
}

#[test]
fn captions_and_titles_are_escaped_in_every_snippet() {
    let markup = "a\" >}} %} {{ b }} <i>\n*c* [d](e)";
    let document = faultline::scenario::Document {
        title: markup.to_owned(),
        ..faultline::scenario::builtin("chat").expect("chat")
    };
    let mut embedding = EmbedOptions::new(&Player::new(document.into()).unwrap());
    embedding.caption = markup.to_owned();
    for form in SnippetFormat::ALL {
        embedding.form = *form;
        let code = embedding.code("https://example.org/app/");
        let markdown = (*form == SnippetFormat::Markdown).then_some(["*c*", "[d]("]).into_iter().flatten();
        for raw in [">}} %}", "{{ b", "<i>", "\n*c"].into_iter().chain(markdown) {
            assert!(!code.contains(raw), "{raw} in {code}");
        }
    }
}
