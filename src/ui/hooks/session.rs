//! Access to the session.

use std::rc::Rc;

use yew::prelude::*;

use crate::editor::EditCommand;
use crate::player::Action;
use crate::ui::session::{Event, Session};

/// Counts the session's updates. It is a separate context, so that a component can dispatch without subscribing.
#[derive(Clone, Copy, Default, PartialEq)]
struct Revision(u64);

impl Reducible for Revision {
    type Action = ();

    fn reduce(self: Rc<Self>, (): ()) -> Rc<Self> {
        Rc::new(Self(self.0 + 1))
    }
}

#[derive(Properties, PartialEq)]
pub struct SessionProviderProps {
    pub session: Session,
    pub children: Html,
}

#[component]
pub fn SessionProvider(SessionProviderProps { session, children }: &SessionProviderProps) -> Html {
    let revision = use_reducer(Revision::default);
    // Subscribing during the first render, not in an effect, catches the updates from the children's effects.
    use_memo(session.clone(), |session| {
        let revision = revision.dispatcher();
        session.subscribe(move |event| {
            if event == Event::Updated {
                revision.dispatch(());
            }
        })
    });

    html! {
        <ContextProvider<Session> context={session}>
            <ContextProvider<Revision> context={*revision}>{ children.clone() }</ContextProvider<Revision>>
        </ContextProvider<Session>>
    }
}

/// Returns the session, and re-renders the component after each action and a few times per second during playback.
#[hook]
pub fn use_session() -> Session {
    use_context::<Revision>();
    use_session_handle()
}

/// Returns the session without subscribing to it, for components that use it only in callbacks.
#[hook]
pub fn use_session_handle() -> Session {
    use_context().expect("a SessionProvider encloses the app")
}

/// Returns a callback that sends an edit to the scenario editor.
#[hook]
pub fn use_edit() -> Callback<EditCommand> {
    use_session_handle().callback_with(|editing| Action::Edit(Rc::new(editing)))
}
