//! The playback controls: play, step, speed, jump, undo and redo.

use yew::prelude::*;

use crate::player::{Action, Player, StopKind, StoryAction};
use crate::sim::{PlainNumber, format_time};
use crate::ui::components::widgets::{Button, Select, options, symbol_button};
use crate::ui::hooks::{Overlay, use_language, use_overlay, use_selector, use_session, use_session_handle};

/// The entry of the speed picker that lets the speed follow the story.
const AUTO_SPEED: f64 = 0.0;

#[derive(Properties, PartialEq)]
pub struct TransportProps {
    pub has_speed: bool,
}

/// The row of playback controls.
#[component]
pub fn Transport(&TransportProps { has_speed }: &TransportProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let timeline = player.timeline();
    let time = format_time(player.shown_timeline().now());
    let (tenths, fine) = time.split_at(time.len() - 2);
    let can_step = player.has_tools() || player.is_coding();
    let (play_symbol, play_label) = if player.is_in_motion() { ("❚❚", "Pause") } else { ("▶", "Play") };

    html! {
        <div class="transport">
            <Button
                id="play"
                class="play"
                text={play_symbol}
                label={play_label}
                title="Play or pause (space)"
                onclick={session.callback(Action::Toggle)}
            />
            if player.has_tools() {
                <Button
                    class={classes!("back", player.backwards().then_some("current"))}
                    text="◀◀"
                    label="Play backward"
                    title="Play backward (<)"
                    onclick={session.callback(Action::PlayBack)}
                />
            }
            if can_step {
                { symbol_button("◀|", "Step back", "Step back one event (,)", session.callback(Action::StepBack)) }
                <Button
                    id="step"
                    text="▶|"
                    label="Step forward"
                    title="Step forward one event (.)"
                    onclick={session.callback(Action::StepOn)}
                />
            }
            <span id="clock" class="clock">{ tenths }<span class="fine">{ fine }</span>{ lang.text(" s") }</span>
            if player.has_auto_speed() || player.is_following() || player.is_held() {
                <span id="pace" class="pace">{ lang.text(&player.pace_note().unwrap_or_default()) }</span>
            }
            if player.is_following() {
                { symbol_button("↺", "Watch it again", "Watch it again", session.callback(Action::Story(StoryAction::WatchAgain))) }
                <Button id="stop-following" text="Stop following" onclick={session.callback(Action::Story(StoryAction::StopFollowing))} />
            }
            if (has_speed || can_step) && !player.is_following() { <SpeedPicker /> }
            if player.has_tools() {
                <JumpControls />
                <Button
                    text="↶"
                    label="Undo"
                    title="Undo (z)"
                    disabled={timeline.applied_count() == 0}
                    onclick={session.callback(Action::Undo)}
                />
                <Button
                    text="↷"
                    label="Redo"
                    title="Redo (Z)"
                    disabled={timeline.describe_redo().is_none()}
                    onclick={session.callback(Action::Redo)}
                />
            }
            if player.late() {
                <span class="late" title={lang.attr("This device cannot simulate events fast enough for the selected speed.")}>
                    { lang.text("lagging") }
                </span>
            }
        </div>
    }
}

#[component]
fn SpeedPicker() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let speeds: Vec<f64> =
        use_selector(|player| player.can_narrate().then_some(AUTO_SPEED).into_iter().chain(player.speeds()).collect());
    let current = use_selector(|player| if player.has_auto_speed() { AUTO_SPEED } else { player.speed() });
    let label = |speed: f64| match speed {
        AUTO_SPEED => "Auto".to_owned(),
        ..1.0 if ((1.0 / speed).round() * speed - 1.0).abs() < 0.02 => format!("1/{}×", (1.0 / speed).round() as u64),
        _ => format!("{}×", PlainNumber(speed)),
    };

    html! {
        <label class="speed" title={lang.attr("Simulated seconds per real second (+ and −)")}>
            <span class="unseen">{ lang.text("Speed") }</span>
            <Select<f64>
                id="speed"
                options={options(speeds.iter().map(|speed| (*speed, label(*speed))))}
                value={current}
                onchange={session.callback_with(|speed| match speed {
                    AUTO_SPEED => Action::Story(StoryAction::AutoSpeed),
                    _ => Action::Speed(speed),
                })}
            />
        </label>
    }
}

#[component]
fn JumpControls() -> Html {
    let stop = use_selector(Player::jump_target);
    let overlay = use_overlay();
    let session = use_session_handle();

    html! {
        <span class="stops">
            { symbol_button("⟨", "Previous marker", "Previous marker ([)", session.callback(Action::Jump(false))) }
            <Select<StopKind>
                label="Marker type"
                options={options(StopKind::ALL.iter().copied())}
                value={stop}
                onchange={session.callback_with(Action::LookFor)}
            />
            { symbol_button("⟩", "Next marker", "Next marker (])", session.callback(Action::Jump(true))) }
            <Button
                id="breaks"
                text="●"
                label="Breakpoints"
                title="Breakpoints (B)"
                onclick={overlay.open_callback(Overlay::Breakpoints)}
            />
            { symbol_button("⚑", "Bookmark", "Add or remove a bookmark at this time (*)", session.callback(Action::Bookmark)) }
        </span>
    }
}
