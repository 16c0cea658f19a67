//! The button that plays the request of a message or a node hop by hop.

use yew::prelude::*;

use crate::player::{Action, StoryAction};
use crate::scene::Target;
use crate::ui::hooks::use_session_handle;

use super::widgets::Button;

#[derive(Properties, PartialEq)]
pub struct FollowButtonProps {
    pub target: Target,
}

/// Renders nothing for a link.
#[component]
pub fn FollowButton(&FollowButtonProps { target }: &FollowButtonProps) -> Html {
    let session = use_session_handle();
    let title = match target {
        Target::Flight(_) => "Play the request of this message hop by hop",
        Target::Node(_) => "Play the next request of this node hop by hop",
        Target::Link(..) => return Html::default(),
    };
    html! { <Button class="follow" text="Follow" {title} onclick={session.callback(Action::Story(StoryAction::Follow(target)))} /> }
}
