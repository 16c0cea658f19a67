//! The kinds of action that a step can offer on the canvas.

use crate::model::World;
use crate::scenario::SimAction;
use crate::scenario::schema::keyword_schema;

crate::choice! {
    /// A fault, together with the action that repairs it.
    pub enum LessonTool {
        /// Crashes a node.
        Kill = "kill",
        /// Crashes a node and erases its disk.
        Wipe = "wipe",
        /// Restarts a node.
        Restart = "restart",
        /// Pauses or resumes a node.
        Pause = "pause",
        /// Makes a node 10 times slower.
        Slow = "slow",
        /// Cuts or heals all links of a node.
        Isolate = "isolate",
        /// Adds a node to a group.
        Add = "add",
        /// Removes a node.
        Remove = "remove",
        /// Shifts a node's clock, or makes it drift.
        Clock = "clock",
        /// Makes a node's disk full, slow or forgetful.
        Disk = "disk",
        /// Doubles or halves a node's cores.
        Cores = "cores",
        /// Makes a node drop or corrupt half of its work.
        GrayFailure = "gray-failure",
        /// Kills, restarts, isolates or heals a node's whole zone.
        Zone = "zone",
        /// Cuts or heals a link.
        Cut = "cut",
        /// Holds or releases the messages on a link.
        Hold = "hold",
        /// Makes a link lose 20% of its messages.
        Loss = "loss",
        /// Draws a partition, or heals it.
        Partition = "partition",
    }
}

keyword_schema!(LessonTool);

impl LessonTool {
    #[cfg(target_arch = "wasm32")]
    pub(crate) fn is_for_link(self) -> bool {
        matches!(self, LessonTool::Cut | LessonTool::Hold | LessonTool::Loss)
    }

    /// Returns the tool that performs an action, if one does. No tool acts on a whole group, except to add to it.
    pub(crate) fn of(action: &SimAction, world: &World) -> Option<LessonTool> {
        use SimAction as A;
        let is_node = |name: &String| world.find(name).is_some();
        let (node, tool) = match action {
            A::Add { .. } => return Some(LessonTool::Add),
            A::Partition { .. } | A::HealAll {} => return Some(LessonTool::Partition),
            A::Cut { between: (a, b), one_way: false } | A::Heal { between: (a, b), one_way: false } if is_node(a) => {
                (b, LessonTool::Cut)
            }
            A::Hold { between: (a, b), .. } | A::Release { between: (a, b), .. } if is_node(a) => (b, LessonTool::Hold),
            A::Link { between: (a, b), loss: Some(_), .. } if is_node(a) => (b, LessonTool::Loss),
            A::Kill { node, .. } | A::Restart { node } | A::Isolate { node } | A::Rejoin { node }
                if world.in_zone(node).next().is_some() =>
            {
                return Some(LessonTool::Zone);
            }
            A::Kill { node, disk } => (node, if *disk { LessonTool::Wipe } else { LessonTool::Kill }),
            A::Restart { node } => (node, LessonTool::Restart),
            A::Pause { node } | A::Resume { node } => (node, LessonTool::Pause),
            A::Slow { node, .. } => (node, LessonTool::Slow),
            A::Isolate { node } | A::Rejoin { node } => (node, LessonTool::Isolate),
            A::Remove { node } => (node, LessonTool::Remove),
            A::Clock { node, .. } => (node, LessonTool::Clock),
            A::Disk { node, .. } => (node, LessonTool::Disk),
            A::Cores { node, .. } => (node, LessonTool::Cores),
            A::Lie { node, .. } => (node, LessonTool::GrayFailure),
            _ => return None,
        };
        is_node(node).then_some(tool)
    }
}
