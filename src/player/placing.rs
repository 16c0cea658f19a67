//! What is done to the run by hand, and where things stand.

use crate::components::kind;
use crate::editor::together;
use crate::scenario::Act;
use crate::scene::{LayoutKind, Point, Target, Wire};
use crate::sim::NodeId;

use super::{Player, Tone};

impl Player {
    pub(super) fn act(&mut self, act: Act) {
        self.move_on();
        if let Err(told) = self.attempt(act) {
            self.refuse(&told);
        }
    }

    /// Does several things at one stroke. One of them may do what the next was to do: that is no reason to refuse.
    pub(super) fn act_all(&mut self, acts: Vec<Act>) {
        self.move_on();
        let first = self.timeline.done();
        if let Some(Err(told)) = acts.into_iter().map(|act| self.attempt(act)).reduce(Result::or) {
            self.refuse(&told);
        }
        self.timeline.join(first);
    }

    /// Does something to the run, or says why it cannot be done.
    pub(super) fn attempt(&mut self, act: Act) -> Result<(), String> {
        let added = matches!(act, Act::Add { .. });
        let wired = if let Act::Wire { between } = &act { Some(between.clone()) } else { None };
        let done = self.timeline.act(act);
        self.touched |= done.is_ok();
        if done.is_ok() && self.transport.backwards {
            // Or it would not have been done in the very next frame.
            self.stand_still();
        }
        self.after_change();
        if added && done.is_ok() {
            self.greet_newcomer();
        }
        if let Some((one, other)) = wired.filter(|_| done.is_ok()) {
            self.tell_silent(&one, &other);
        }
        done
    }

    /// A link over which nothing will ever go looks like any other.
    fn tell_silent(&mut self, one: &str, other: &str) {
        let world = &self.timeline.run().world;
        let of = |name: &str| kind(world.node(world.find(name)?)?.kind);
        if let (Some(a), Some(b)) = (of(one), of(other))
            && !together(a, b)
        {
            self.tell(Tone::Quiet, format!("{one} and {other} are wired, but have nothing to say to one another."));
        }
    }

    /// What was placed by hand is selected; what stands alone wants to be wired next.
    fn greet_newcomer(&mut self) {
        let Some((id, node)) = self.timeline.run().world.nodes().last() else { return };
        self.view.selected = Some(Target::Node(id));
        self.view.also.clear();
        if node.links.is_empty() {
            let name = node.name.clone();
            self.view.wire = Some(Wire { from: id, x: f32::NAN, y: f32::NAN });
            self.tell(Tone::Quiet, format!("Click what {name} is to be wired to."));
        }
    }

    pub(super) fn place(&mut self, node: NodeId, x: f32, y: f32) {
        let Some(name) = self.timeline.run().world.node(node).map(|node| node.name.clone()) else { return };
        let at = self.view.to_world(Point::new(x, y));
        if self.view.also.contains(&node)
            && let Some(from) = self.stage.layout.place(node)
        {
            self.move_along(node, (at.x - from.x, at.y - from.y));
        }
        self.stage.plan.at.insert(name, (at.x, at.y));
        self.let_camera_go();
        self.relayout();
    }

    pub(super) fn relayout(&mut self) {
        self.stage.layout.update(&self.stage.plan, &self.timeline.run().world, self.view.form());
        if self.stage.fitted {
            self.view.fit(&self.stage.layout);
        } else if self.stage.framed.is_some() {
            self.frame_again();
        }
    }

    /// From now on the camera is where the person puts it.
    pub(super) fn let_camera_go(&mut self) {
        (self.stage.fitted, self.stage.framed) = (false, None);
    }

    /// Whether all components stand in this arrangement, nobody moved by hand.
    pub(super) fn arranged(&self, layout: LayoutKind) -> bool {
        self.stage.plan.layout == layout && self.stage.plan.at.is_empty()
    }

    pub(super) fn arrange(&mut self, layout: LayoutKind) {
        (self.stage.plan.layout, self.stage.plan.at, self.stage.fitted) = (layout, Default::default(), true);
        self.relayout();
    }

    /// The components of a kind stand out.
    pub(super) fn light(&mut self, kind: Option<&'static str>) {
        let nodes = self.timeline.run().world.nodes();
        self.view.lit = nodes.filter(|(_, node)| Some(node.kind) == kind).map(|(id, _)| id).collect();
    }
}
