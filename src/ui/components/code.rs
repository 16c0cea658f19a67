//! The code workspace. `static/modules/code` renders it, so that scenarios without code do not download it.

use std::rc::Rc;

use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::Node;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::{Action, CodeAction, CompareAction, assignment_json, workspace_json};
use crate::scenario::{Code, Document, Tree, schema};
use crate::ui::hooks::{use_language, use_session};
use crate::ui::scenarios::{self, OnFailure};

type CommandHandler = Closure<dyn Fn(String, String)>;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = faultlineLoadWorkspace)]
    fn load() -> Promise;
    #[wasm_bindgen(js_namespace = faultlineWorkspace)]
    fn show(host: Option<Node>, on_command: &CommandHandler, assignment: Option<String>, model: Option<String>);
}

#[component]
pub fn CodeWorkspace() -> Html {
    use_language();
    let session = use_session();
    let host = use_node_ref();
    let document = session.player().timeline().document().clone();
    let on_command = use_memo((), |()| {
        let session = session.clone();
        CommandHandler::new(move |name: String, argument: String| {
            parse_command(&name, argument).into_iter().for_each(|action| session.dispatch(action));
        })
    });

    let loaded_for = use_state(String::new);
    use_effect_with(document.name.clone(), {
        let loaded_for = loaded_for.setter();
        move |name: &String| {
            let name = name.clone();
            spawn_local(async move {
                let script = JsFuture::from(load());
                // A link with edited code lacks the starter code.
                scenarios::download([&*name], OnFailure::Continue).await;
                let _ = script.await;
                loaded_for.set(name);
            });
        }
    });

    let shown = use_mut_ref(|| None::<Rc<Document>>);
    use_effect({
        let host = host.clone();
        move || {
            let document = session.player().timeline().document().clone();
            if *loaded_for == document.name && document.code.is_some() {
                let is_new = shown.replace(Some(document.clone())).is_none_or(|old| !Rc::ptr_eq(&old, &document));
                let assignment = is_new.then(|| assignment_json(&session.player()));
                let model = workspace_json(&session.player());
                show(host.get(), &on_command, assignment, model);
            }
        }
    });
    html! { <div ref={host} class="workspace" /> }
}

fn parse_command(name: &str, argument: String) -> Option<Action> {
    let code = || schema::read::<Code>(&Tree::from_json(&argument).ok()?).ok();
    Some(Action::Code(match name {
        "run" => CodeAction::Run(code()?),
        "check" => CodeAction::Check(code()?),
        "cancel" => CodeAction::CancelCheck,
        "skip" => CodeAction::RunToEnd(code()?),
        "restore" => CodeAction::RestoreRun,
        "evidence" => CodeAction::ShowEvidence(argument.parse().ok()?),
        "compare" => return Some(Action::Compare(CompareAction::Pin)),
        "follow" => return Some(Action::Story(crate::player::StoryAction::FollowViolation(0))),
        "deselect" => return Some(Action::Select(None)),
        "open" => return Some(Action::Open(argument)),
        _ => return None,
    }))
}
