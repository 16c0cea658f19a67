//! The links that release 0.6.0 wrote: each playground with a fault and with each remedy, and grown designs.

use faultline::link;
use faultline::player::Player;

use crate::shared::length::sample;

const LINKS: &str = include_str!("../../fixtures/links/written-by-0.6.0.txt");

#[test]
fn they_open_in_play_and_replay_to_their_digests() {
    let (playgrounds, designs): (Vec<_>, Vec<_>) = LINKS.lines().partition(|link| !link.contains("grow"));
    let mut changed = Vec::new();
    for fragment in sample(playgrounds, 1, 3).chain(designs) {
        let digest = link::read(fragment).unwrap().shown.digest.unwrap();
        let mut player = Player::from_link(fragment, true).unwrap();
        while player.advance_seek() {}
        assert!(player.is_in_play(), "{fragment}");
        if player.timeline().run().digest() != digest {
            changed.push(fragment);
        }
    }
    assert_eq!(changed, [""; 0]);
}
