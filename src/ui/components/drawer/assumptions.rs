//! Checks an opened history again with another model or initial value.

use yew::prelude::*;

use crate::check::linear::Model;
use crate::player::{Player, Severity};
use crate::ui::browser::dom;
use crate::ui::components::widgets::{Select, options};
use crate::ui::hooks::{use_language, use_selector, use_session_handle};

#[component]
pub fn Assumptions() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let has_history = use_selector(Player::has_history);
    let model = use_state(|| None::<Model>);
    let initial = use_state(String::new);
    if !has_history {
        return Html::default();
    }

    let onsubmit = {
        let (model, initial) = (*model, initial.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let checked = session.player().recheck_history(model, &initial);
            match checked {
                Ok(player) => session.switch_to(player),
                Err(message) => session.notify(Severity::Warn, message),
            }
        }
    };
    let models = [(None, "inferred")].into_iter().chain(Model::ALL.iter().map(|model| (Some(*model), model.name())));

    html! {
        <form class="assumptions" {onsubmit}>
            <label for="history-model">{ lang.text("Model") }</label>
            <Select<Option<Model>>
                id="history-model"
                label="Model"
                options={options(models)}
                value={*model}
                onchange={model.setter().to_callback()}
            />
            <label for="history-initial">{ lang.text("Initial value") }</label>
            <input
                id="history-initial"
                autocomplete="off"
                placeholder="null, 0, [1, 2]"
                value={(*initial).clone()}
                oninput={initial.setter().to_callback().reform(|event: InputEvent| dom::input_value(&event))}
            />
            <button type="submit">{ lang.text("Check again") }</button>
        </form>
    }
}
