//! A recipient sees what was shared: playback to a moment, the camera, bookmarks and branches. Also covers QR codes
//! and remote scenarios.

use std::rc::Rc;

use faultline::link::{self, Budget, Code, Shown};
use faultline::player::{Action, Player, Sight, Tone, lanes, sights};
use faultline::scenario::{Act, builtin, schema};
use faultline::scene::Point;
use faultline::sim::Time;

const FRAME: f64 = 1.0 / 60.0;

fn chat() -> Player {
    let mut player = Player::new(Rc::new(builtin("chat").expect("it is built in"))).expect("it has no problems");
    player.dispatch(Action::Resize(900.0, 640.0));
    player.dispatch(Action::Pause);
    player
}

fn kill(name: &str) -> Action {
    Action::Act(Act::Kill { node: name.to_owned(), disk: false })
}

/// A run in which a sender is killed at 2 s, viewed 4 s later.
fn killed() -> Player {
    let mut player = chat();
    player.dispatch(Action::Seek(Time(2_000_000)));
    player.dispatch(kill("sender-1"));
    player.dispatch(Action::Seek(Time(6_000_000)));
    player
}

fn fragment(player: &Player, sight: &Sight) -> String {
    player.link(&sight.moment, &sight.shown).0.fragment
}

fn open(fragment: &str) -> Player {
    let mut player = Player::from_link(fragment, false).expect("it opens");
    player.dispatch(Action::Resize(900.0, 640.0));
    player
}

fn told(player: &Player) -> Vec<&str> {
    player.notices().iter().map(|notice| &*notice.told).collect()
}

#[test]
fn the_recipient_sees_what_the_sender_shared() {
    let player = killed();
    let digest = player.timeline().run().digest();
    let all = sights(&player);
    let names: Vec<&str> = all.iter().map(|sight| sight.name).collect();
    assert_eq!(names, ["This moment", "Shortly before", "From the start", "Only the scenario"]);
    // Play for 5 s at quarter speed.
    let begins = [6_000_000, 4_750_000, 0].map(Time);
    for (sight, begins) in all.iter().zip(begins) {
        let mut other = open(&fragment(&player, sight));
        assert_eq!((other.timeline().now(), other.playing()), (begins, begins < Time(6_000_000)), "{}", sight.name);
        let mut frames = 0;
        while other.playing() {
            other.frame(FRAME);
            frames += 1;
            assert!(other.timeline().now() <= Time(6_000_000) && frames < 2_000, "{} plays past the shared moment", sight.name);
        }
        assert_eq!(
            (other.timeline().now(), other.timeline().run().digest()),
            (Time(6_000_000), digest),
            "{}",
            sight.name
        );
        assert!(told(&other).iter().any(|told| told.contains("with the same digest")), "{:?}", told(&other));
    }
    assert_eq!(fragment(&player, &all[3]), "1.chat");
    let mut player = chat();
    assert_eq!(sights(&player).len(), 1, "an unmodified start can only be shared as the scenario");
    player.dispatch(kill("sender-1"));
    let all = sights(&player);
    assert_eq!((all.len(), all[0].name), (2, "This moment"), "an action adds the current moment");
    assert!(fragment(&player, &all[0]).contains(".kill~sender-1~0s."));
}

#[test]
fn a_user_action_cancels_playback_to_the_shared_moment() {
    let player = killed();
    let mut other = open(&fragment(&player, &sights(&player)[1]));
    for _ in 0..60 {
        other.frame(FRAME);
    }
    other.dispatch(kill("gateway-1"));
    for _ in 0..360 {
        other.frame(FRAME);
    }
    assert!(other.playing() && other.timeline().now() > Time(6_000_000), "playback continues on the new branch");
    // Rewinding does not cancel playback to the shared moment.
    let mut other = open(&fragment(&player, &sights(&player)[1]));
    other.dispatch(Action::Seek(Time(4_000_000)));
    for _ in 0..600 {
        other.frame(FRAME);
    }
    assert_eq!((other.playing(), other.timeline().now()), (false, Time(6_000_000)));
}

#[test]
fn the_camera_shows_the_same_area_on_any_screen() {
    let mut player = killed();
    assert_eq!(player.shown().camera, None, "the default camera shows everything");
    let node = player.timeline().run().world.find("gateway-2").expect("it is there");
    let at = player.place_of(node).expect("it has a place");
    player.dispatch(Action::Pan(450.0 - at.x, 320.0 - at.y));
    player.dispatch(Action::Zoom(2.5, 450.0, 320.0));
    let link = fragment(&player, &sights(&player)[0]);
    assert!(link.contains(".camera~gateway-2~2_5"), "{link}");
    for (width, height) in [(900.0, 640.0), (360.0, 620.0), (1_600.0, 900.0)] {
        let mut other = open(&link);
        other.dispatch(Action::Resize(width, height));
        let at = other.place_of(node).expect("it has a place");
        let off = at.distance(Point::new(width * 0.5, height * 0.5));
        assert!(off < 40.0, "{off} pixels from the middle of {width} × {height}");
        assert_eq!(fragment(&other, &sights(&other)[0]), link, "resharing gives the same link");
        other.dispatch(Action::Fit);
        assert_eq!(other.shown().camera, None);
    }
}

#[test]
fn links_carry_bookmarks_and_other_branches() {
    let mut player = killed();
    let left = player.timeline().run().digest();
    player.dispatch(Action::Bookmark);
    player.dispatch(Action::Seek(Time(3_000_000)));
    player.dispatch(kill("gateway-1"));
    player.dispatch(Action::Seek(Time(4_000_000)));
    let link = fragment(&player, &sights(&player)[0]);
    assert!(link.contains(".bookmark~6s.course~1~6s."), "{link}");

    let mut other = open(&link);
    assert_eq!(other.bookmarks(), [Time(6_000_000)]);
    let tree: Vec<_> = lanes(&other).into_iter().map(|lane| (lane.name, lane.until, lane.current)).collect();
    assert_eq!((tree.len(), tree[0].2, tree[1].1), (2, true, Time(6_000_000)), "{tree:?}");
    assert_eq!(fragment(&other, &sights(&other)[0]), link, "resharing gives the same link");
    let id = lanes(&other)[1].id;
    other.dispatch(Action::Visit(id));
    other.dispatch(Action::Seek(Time(6_000_000)));
    assert_eq!(other.timeline().run().digest(), left, "the branch reproduces the abandoned run");
    // A short link omits them.
    let alone = &sights(&player)[0];
    let short = player.link(&alone.moment, &alone.shown.clone().alone()).0;
    assert!(!short.fragment.contains("course") && !short.fragment.contains("bookmark"), "{}", short.fragment);
}

#[test]
fn sharing_a_past_moment_keeps_later_actions_as_a_branch() {
    let mut player = killed();
    player.dispatch(Action::Seek(Time(1_000_000)));
    let other = open(&fragment(&player, &sights(&player)[0]));
    assert_eq!(other.timeline().run().digest(), player.timeline().run().digest());
    let names: Vec<String> = lanes(&other).into_iter().map(|lane| lane.name).collect();
    assert_eq!(names, ["original run", "kill sender-1"]);
}

/// Decodes a QR code with an independent decoder.
fn scanned(code: &Code) -> String {
    const SCALE: usize = 4;
    let side = code.side as usize;
    let mut dark = vec![false; side * side];
    for row in code.path.split('M').skip(1) {
        let numbers: Vec<usize> =
            row.split(|c: char| !c.is_ascii_digit()).filter_map(|number| number.parse().ok()).collect();
        let [x, y, length, ..] = numbers[..] else { panic!("{row}") };
        dark[y * side + x..][..length].fill(true);
    }
    let grey = |x: usize, y: usize| if dark[y / SCALE * side + x / SCALE] { 0 } else { 255 };
    let mut picture = rqrr::PreparedImage::prepare_from_greyscale(side * SCALE, side * SCALE, grey);
    let grids = picture.detect_grids();
    assert_eq!(grids.len(), 1, "one QR code in the image");
    grids[0].decode().expect("it can be read").1
}

#[test]
fn a_qr_code_decodes_to_its_url() {
    let address = |length: usize| {
        let mut address = "https://example.org/faultline/#1~chat.kill~sender-1~5s.end".to_owned();
        address.extend((address.len()..length).map(|place| char::from(b'a' + (place % 26) as u8)));
        address
    };
    for length in [0, 130, 400, link::MAX_CODE] {
        let address = address(length);
        let code = link::code(&address).expect("it is short enough");
        assert_eq!(scanned(&code), address);
    }
    assert_eq!(link::code(&address(link::MAX_CODE + 1)), None);
}

#[test]
fn a_remote_scenario_loads_and_shows_its_host() {
    let mut document = builtin("chat").expect("it is built in");
    (document.name, document.title) = ("my-town".to_owned(), "My town".to_owned());
    let json = schema::json(&document);
    let fetched = |fragment: &str| format!("src\nexample.org\n{fragment}\n{json}");

    let player = open(&fetched(""));
    assert_eq!(player.timeline().document().title, "My town");
    assert_eq!(told(&player), ["“My town” comes from example.org, not from Faultline."]);
    // A link to a moment needs only the scenario's name, because the scenario is fetched.
    let player = open(&fetched("#1~my-town.kill~sender-1~2s.at~4s.end"));
    assert_eq!(player.timeline().now(), Time(4_000_000));
    let (moment, shown) = player.share();
    let (short, by_source) = player.link(&moment, &shown);
    assert!(by_source && short.fragment.starts_with("1~my-town.") && short.budget == Budget::Short, "{short:?}");
    assert_eq!(open(&fetched(&short.fragment)).timeline().run().digest(), player.timeline().run().digest());
    // Without a source, the link includes the whole scenario.
    assert!(link::write(&moment, &Shown::default()).fragment.starts_with("1z~my-town~"));

    let player = open(&fetched("#1~my-twon.end"));
    assert_eq!(player.timeline().document().title, "My town");
    assert!(told(&player)[0].contains("did you mean \"my-town\""), "{:?}", told(&player));
    for (fetched, expected) in [
        ("src\nexample.org\n\n<!doctype html>".to_owned(), "unknown format"),
        ("src\nexample.org\n\n{\"name\": 5}".to_owned(), "This scenario cannot be opened: "),
        ("src\n\n\nexample.org did not answer.".to_owned(), "example.org did not answer. Opened “"),
        ("src\n".to_owned(), "Opened “"),
    ] {
        let player = open(&fetched);
        assert_eq!(player.timeline().document().name, "chat");
        let notice = &player.notices()[0];
        assert!(notice.tone == Tone::Warn && notice.told.contains(expected), "{}", notice.told);
    }
}
