//! The layout of the full app: a header, a left panel, the stage, a drawer and a transport.

use web_sys::Element;
use yew::prelude::*;

use crate::player::{Action, Player};
use crate::ui::browser::dom;
use crate::ui::hooks::{
    use_document_theme, use_document_title, use_focus_recovery, use_language, use_layout, use_media_query,
    use_selector, use_session_handle, use_shortcuts, use_stage,
};

use super::code::CodeWorkspace;
use super::comparison::PinnedRun;
use super::dock::Dock;
use super::drawer::Drawer;
use super::editor::Editor;
use super::guide::{Evidence, GuidedStep};
use super::header::Header;
use super::lesson::TaskLesson;
use super::overlays::Overlays;
use super::play::{Answer, Health};
use super::stage::Stage;
use super::state_view::StateView;
use super::timeline::Timeline;
use super::widgets::Button;

/// The screens that have room for only one panel beside the stage. style.css has the same limit.
const ONE_PANEL: &str = "(max-width: 1100px)";

/// The content of the left panel.
#[derive(Clone, Copy, PartialEq)]
pub enum Panel {
    Editor,
    Step,
    Code,
    Tasks,
}

impl Panel {
    pub fn of(player: &Player) -> Option<Panel> {
        if player.editor().is_some() {
            return Some(Panel::Editor);
        }
        if player.is_guided() {
            return Some(Panel::Step);
        }
        if player.has_code_panel() {
            return Some(Panel::Code);
        }
        (player.has_task_lesson() && !player.has_play_frame()).then_some(Panel::Tasks)
    }

    fn class(self) -> &'static str {
        match self {
            Panel::Editor => "building",
            Panel::Step => "guided",
            Panel::Code => "coding",
            Panel::Tasks => "with-tasks",
        }
    }
}

#[component]
pub fn Page() -> Html {
    // These hooks watch every update, so they are kept apart from the layout, which rarely changes.
    use_focus_recovery();
    use_document_title();

    html! { <PageLayout /> }
}

#[component]
fn PageLayout() -> Html {
    let session = use_session_handle();
    let layout = use_layout();
    let shortcuts = use_shortcuts();
    let panel = use_selector(Panel::of);
    let is_comparing = use_selector(|player| player.pinned().is_some());
    let has_answers = use_selector(Player::has_play_frame);
    let has_tools = use_selector(Player::has_tools);
    let stage = use_stage();
    let page = use_node_ref();

    // The page itself is focusable, so shortcuts work from the start and after a click on empty space.
    // An answer that was focused on the loading screen keeps the focus.
    use_effect_with(page.clone(), |page| {
        if dom::focused_element().is_none() {
            dom::focus_ref(page);
        }
    });
    use_document_theme();
    // Where the drawer takes the place of the left panel, opening a panel closes it.
    let is_cramped = use_media_query(ONE_PANEL);
    let previous_panel = use_mut_ref(|| panel);
    use_effect_with(panel, {
        let session = session.clone();
        move |panel| {
            if previous_panel.replace(*panel) != *panel && panel.is_some() && is_cramped {
                session.dispatch(Action::Tools(false));
            }
        }
    });

    let class = classes!(
        "page",
        panel.map(Panel::class),
        has_tools.then_some("with-tools"),
        is_comparing.then_some("comparing"),
        layout.large_type.then_some("lecture"),
    );
    let skip_to_canvas = Callback::from(move |_| dom::focus_ref(&stage.canvas));
    // A step has its own way to start again, and so has code.
    let can_start_over = panel != Some(Panel::Step) && (panel != Some(Panel::Code) || has_tools);

    html! {
        <div ref={page} {class} tabindex="-1" onkeydown={shortcuts.onkeydown} onclick={shortcuts.onclick}>
            if can_start_over { <Button class="skip" text="Skip to the canvas" onclick={skip_to_canvas} /> }
            <Header />
            if let Some(panel) = panel { <LeftPanel {panel} /> }
            if is_comparing { <PinnedRun /> }
            if has_answers { <Health /> }
            <Stage />
            if has_answers { <Answer /> }
            if panel == Some(Panel::Step) { <Evidence /> }
            if panel == Some(Panel::Code) && !has_tools { <StateView /> }
            if has_tools {
                <Drawer />
                <Dock />
            }
            <Timeline on_start_over={can_start_over.then(|| session.callback::<()>(Action::Restart))} />
            <Overlays has_hint=true />
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct LeftPanelProps {
    panel: Panel,
}

#[component]
fn LeftPanel(&LeftPanelProps { panel }: &LeftPanelProps) -> Html {
    let lang = use_language();
    let aside = use_node_ref();
    let page = use_selector(|player| (player.lesson_step(), player.editor().map(|editor| editor.page())));
    use_effect_with((page, aside.clone()), |(_, aside)| {
        if let Some(aside) = aside.cast::<Element>() {
            aside.set_scroll_top(0);
        }
    });
    let content = match panel {
        Panel::Code => return html! { <CodeWorkspace /> },
        Panel::Editor => html! { <Editor /> },
        Panel::Step => html! { <GuidedStep /> },
        Panel::Tasks => html! { <TaskLesson /> },
    };

    html! { <aside ref={aside} class="lesson" aria-label={lang.attr("Lesson")}>{ content }</aside> }
}
