//! The top bar. It has the same controls in the same places on every screen.

use std::rc::Rc;

use yew::prelude::*;

use crate::editor::EditCommand;
use crate::player::{Action, CodeAction, GuideAction, Player};
use crate::scenario::{GROW_SCENARIO, all_builtins, title};
use crate::ui::browser::url;
use crate::ui::hooks::{Overlay, use_document, use_language, use_overlay, use_selector, use_session_handle};
use crate::ui::services::memory;
use crate::ui::session::Session;

use super::widgets::Button;

#[component]
pub fn Header() -> Html {
    let lang = use_language();
    let overlay = use_overlay();
    let session = use_session_handle();
    let document = use_document();
    let is_front_page = use_selector(memory::is_front_page);
    let has_tools = use_selector(Player::has_tools);
    let is_modified = use_selector(Player::is_modified);
    let latest = use_memo(is_front_page, |_| memory::latest());

    let is_edited_copy =
        all_builtins().all(|name| document.name != name) && all_builtins().any(|name| document.title == title(name));
    let shown_title = if is_edited_copy { tr!("{} (edited)", document.title) } else { document.title.clone() };
    let build = {
        let session = session.clone();
        move |_| {
            if session.player().timeline().document().name == GROW_SCENARIO {
                return open_editor(&session);
            }
            // On a phone, the drawer would hide the goal.
            session.dispatch(Action::Tools(false));
            memory::open(&session, GROW_SCENARIO);
        }
    };
    let resume = match (*latest).clone() {
        Some((title, snapshot)) if is_front_page && !is_modified => {
            let session = session.clone();
            let onclick = move |_| memory::resume(&session, snapshot.clone());
            html! { <Button id="continue" text={tr!("Continue: {title}")} {onclick} /> }
        }
        _ => Html::default(),
    };

    html! {
        <header class="top">
            <a class="brand" href={(!is_front_page).then(url::base)}>{ "fault" }<b>{ "line" }</b></a>
            <Button id="scenario" class="pick" text={shown_title} title="Find a scenario" onclick={overlay.open_callback(Overlay::Search)} />
            <Button id="new" class="command build" text="Build your own" onclick={build} />
            <h1 class={if is_front_page && latest.is_none() { "tagline" } else { "unseen" }}>
                { lang.text(if is_front_page { "See how distributed systems work, and how they fail" } else { &document.title }) }
            </h1>
            { resume }
            <ModeSwitch />
            <Button
                id="tools"
                class="command"
                text="Tools"
                title="Every panel, chart and tool"
                pressed={has_tools}
                onclick={session.callback(Action::Tools(!has_tools))}
            />
            <Button id="share" class="share" text="Share" onclick={overlay.open_callback(Overlay::Share)} />
        </header>
    }
}

pub fn open_editor(session: &Session) {
    let edit = session.player().open_edit();
    session.dispatch(Action::Edit(Rc::new(edit)));
}

/// What the user does with a scenario besides playing with it.
#[derive(Clone, Copy, PartialEq)]
enum OtherMode {
    Lesson,
    Tasks,
    Edit,
}

impl OtherMode {
    fn of(player: &Player) -> OtherMode {
        if player.is_guided() {
            return OtherMode::Lesson;
        }
        if player.editor().is_none() && player.has_task_lesson() {
            return OtherMode::Tasks;
        }
        if player.is_draft() || player.timeline().document().lesson.is_none() {
            OtherMode::Edit
        } else {
            OtherMode::Lesson
        }
    }

    fn enter(self, session: &Session) {
        match self {
            OtherMode::Lesson => switch_sides(session, GuideAction::Focus(true)),
            OtherMode::Tasks if session.player().has_code() => session.dispatch(Action::Code(CodeAction::Focus(false))),
            OtherMode::Tasks => session.dispatch(Action::Guide(GuideAction::Leave)),
            OtherMode::Edit => open_editor(session),
        }
    }

    fn leave(self, session: &Session) {
        match self {
            OtherMode::Lesson => switch_sides(session, GuideAction::Play),
            OtherMode::Tasks if session.player().has_code() => session.dispatch(Action::Code(CodeAction::Focus(true))),
            OtherMode::Tasks => session.dispatch(Action::Guide(GuideAction::Play)),
            OtherMode::Edit => {
                session.dispatch(Action::Edit(Rc::new(EditCommand::Leave)));
                // This belongs to the same history entry.
                session.update(|player| {
                    player.dispatch(Action::Select(None));
                    player.dispatch(Action::Guide(GuideAction::Play));
                });
            }
        }
    }
}

/// Returns to the run on the other side of the switch, or else starts one.
fn switch_sides(session: &Session, start: GuideAction) {
    let other_side = memory::other_side(&session.player());
    match other_side {
        Some(snapshot) => memory::resume(session, snapshot),
        None => session.dispatch(Action::Guide(start)),
    }
}

/// Shows the current mode beside a button for the other one.
#[component]
fn ModeSwitch() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let is_playing =
        use_selector(|player| matches!(super::page::Panel::of(player), None | Some(super::page::Panel::Code)));
    let other = use_selector(OtherMode::of);
    let name = if other == OtherMode::Edit { "Edit" } else { "Lesson" };
    let onclick = move |_| if is_playing { other.enter(&session) } else { other.leave(&session) };
    let (current, next) = if is_playing { ("Play mode", name) } else { (name, "Play mode") };
    // "Play" alone would be translated as the playback button is.
    let word = |text: &str| lang.translate(text).trim_end_matches(" mode").to_owned();

    html! {
        <span class={classes!("modes", is_playing.then_some("playing"))}>
            <b aria-current="true">{ word(current) }</b>
            <button id="mode" aria-label={lang.attr(next)} {onclick}>{ word(next) }</button>
        </span>
    }
}
