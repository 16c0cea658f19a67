//! Playback controls, the time slider and the tree of branches.

mod branches;
mod scale;
mod slider;
mod transport;

use yew::prelude::*;

use branches::Branches;
use slider::TimeSlider;
use transport::Transport;

#[derive(Properties, PartialEq)]
pub struct TimelineProps {
    /// Shows only play, the clock, the speed and the slider.
    #[prop_or_default]
    pub compact: bool,
}

#[component]
pub fn Timeline(&TimelineProps { compact }: &TimelineProps) -> Html {
    html! {
        <div class={classes!("tape", compact.then_some("small"))}>
            <Transport {compact} />
            <TimeSlider />
            if !compact { <Branches /> }
        </div>
    }
}
