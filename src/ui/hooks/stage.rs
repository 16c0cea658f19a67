//! The stage's canvas and what a gesture on it does, shared by the drawer, the pointer and the keyboard.

use std::rc::Rc;

use yew::prelude::*;

use crate::player::{Action, SelectionAction};
use crate::scenario::SimAction;
use crate::scene::Target;
use crate::sim::NodeId;
use crate::ui::session::Session;

use super::session::use_session_handle;

#[derive(Clone, PartialEq)]
pub struct StageHandle {
    pub canvas: NodeRef,
    draws_partition: UseStateHandle<bool>,
    /// What the user last selected by clicking the canvas.
    clicked: UseStateHandle<Option<Target>>,
    session: Session,
}

impl StageHandle {
    pub fn clicked(&self) -> Option<Target> {
        *self.clicked
    }

    pub fn draws_partition(&self) -> bool {
        *self.draws_partition
    }

    /// Makes the next drag draw a partition, or not.
    pub fn set_draws_partition(&self, draws: bool) {
        self.draws_partition.set(draws);
    }

    /// Handles a click on `target` or on the background: completes a link or selects.
    pub fn click(&self, target: Option<Target>) {
        let wire = self.session.player().view().wire;
        match (target, wire) {
            (Some(Target::Node(to)), Some(wire)) if to != wire.from => self.connect(wire.from, to),
            (_, Some(_)) => self.session.dispatch(Action::Wire(None)),
            (target, None) => {
                self.clicked.set(target);
                if !self.session.player().view().also.is_empty() {
                    self.session.dispatch(Action::Choose(SelectionAction::Only));
                }
                self.session.dispatch(Action::Select(target));
            }
        }
    }

    /// Closes the actions beside the selection. The inspector keeps showing it.
    pub fn dismiss_actions(&self) {
        self.clicked.set(None);
        if !self.session.player().has_tools() {
            self.session.dispatch(Action::Select(None));
        }
    }

    fn connect(&self, from: NodeId, to: NodeId) {
        if self.session.player().is_designing() {
            let edit = self.session.player().connect_edit(from, to);
            return self.session.dispatch(edit.map_or(Action::Wire(None), |edit| Action::Edit(Rc::new(edit))));
        }
        let name = |id| self.session.player().timeline().run().world.released_name(id).to_owned();
        self.session.dispatch(Action::Act(SimAction::Wire { between: (name(from), name(to)) }));
    }
}

#[hook]
pub(super) fn use_stage_state(clicked: Option<Target>) -> StageHandle {
    StageHandle {
        canvas: use_node_ref(),
        draws_partition: use_state_eq(|| false),
        clicked: use_state_eq(|| clicked),
        session: use_session_handle(),
    }
}

#[hook]
pub fn use_stage() -> StageHandle {
    use_context().expect("a WorkspaceProvider encloses the page")
}
