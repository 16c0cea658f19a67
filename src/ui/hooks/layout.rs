//! The drawer's tab, and the size of the type.

use std::rc::Rc;

use yew::prelude::*;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tab {
    #[default]
    Inspect,
    Events,
    Charts,
    Settings,
    Experiment,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Layout {
    pub tab: Tab,
    pub large_type: bool,
}

#[derive(Clone, Copy, Debug)]
pub enum LayoutAction {
    ShowTab(Tab),
    ToggleLargeType,
}

impl Reducible for Layout {
    type Action = LayoutAction;

    fn reduce(self: Rc<Self>, action: LayoutAction) -> Rc<Self> {
        Rc::new(match action {
            LayoutAction::ShowTab(tab) => Layout { tab, ..*self },
            LayoutAction::ToggleLargeType => Layout { large_type: !self.large_type, ..*self },
        })
    }
}

pub(super) type LayoutContext = UseReducerHandle<Layout>;

#[hook]
pub fn use_layout() -> LayoutContext {
    use_context().expect("a WorkspaceProvider encloses the page")
}
