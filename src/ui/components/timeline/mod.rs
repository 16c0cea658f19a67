//! Playback controls, the time slider and the tree of branches.

mod branches;
mod fault_bars;
mod scale;
mod slider;
mod transport;

use yew::prelude::*;

use branches::Branches;
use fault_bars::FaultBars;
use slider::TimeSlider;
use transport::Transport;

#[component]
pub fn Timeline() -> Html {
    html! {
        <div class="tape">
            <Transport compact=false />
            <TimeSlider />
            <FaultBars />
            <Branches />
        </div>
    }
}

/// Shows only play, the clock, the speed and the slider.
#[component]
pub fn CompactTimeline() -> Html {
    html! {
        <div class="tape small">
            <Transport compact=true />
            <TimeSlider />
        </div>
    }
}
