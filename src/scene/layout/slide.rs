//! Nodes that slide to make room for another.

use crate::model::World;
use crate::sim::{NodeId, SortedMap};

use crate::scene::context::place_sprites;
use crate::scene::nodes::glyph::Sprite;
use crate::scene::{Layout, View};

/// In seconds of the wall clock, so that it also ends while the run is paused.
const SLIDE_SECONDS: f32 = 0.35;

#[derive(Clone)]
pub(crate) struct Slide {
    /// By node ID.
    from: Vec<Option<Sprite>>,
    bends: SortedMap<(NodeId, NodeId), f32>,
    /// From 0 to 1.
    pub(in crate::scene) progress: f32,
}

impl Slide {
    /// Starts from where the nodes are drawn now. Call it before the layout changes.
    pub fn new(world: &World, view: &View, layout: &Layout, unfinished: Option<&Slide>) -> Slide {
        let mut from = Vec::new();
        place_sprites(world, view, layout, &mut from);
        if let Some(slide) = unfinished {
            slide.apply(&mut from);
        }
        Slide { from, bends: layout.bends.clone(), progress: 0.0 }
    }

    /// Returns whether it has ended.
    pub fn advance(&mut self, seconds: f64) -> bool {
        self.progress += seconds as f32 / SLIDE_SECONDS;
        self.progress >= 1.0
    }

    fn eased(&self) -> f32 {
        self.progress * self.progress * (3.0 - 2.0 * self.progress)
    }

    /// Returns the present bend of a link, given the one that it will have.
    pub(in crate::scene) fn bend(&self, a: NodeId, b: NodeId, target: f32) -> f32 {
        let earlier = self.bends.get(&(a.min(b), a.max(b))).copied().unwrap_or(0.0);
        let from = if a < b { earlier } else { -earlier };
        from + (target - from) * self.eased()
    }

    pub(in crate::scene) fn apply(&self, sprites: &mut [Option<Sprite>]) {
        let eased = self.eased();
        for (sprite, from) in sprites.iter_mut().zip(&self.from) {
            let Some((sprite, from)) = sprite.as_mut().zip(*from) else { continue };
            sprite.at = from.at.mix(sprite.at, eased);
            if let Some((size, from)) = sprite.card.as_mut().zip(from.card) {
                *size = from.mix(*size, eased);
            }
        }
    }
}
