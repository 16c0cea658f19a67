//! The page: what stands where, which panel is open, and what everything on it comes to. One component draws it all;
//! the panels are functions from the player to elements.

use std::cell::Cell;
use std::rc::Rc;

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlCanvasElement, HtmlElement};
use yew::virtual_dom::ListenerKind;
use yew::{Component, Context, Html, Properties};

use crate::editor::{Editor, Page};
use crate::player::embedding::Embedding;
use crate::player::{self, Action, Draft, LogFilter, Looking, Player, Save};
use crate::scene::{Target, Theme};
use crate::sim::Time;
use crate::timeline::CourseId;
use crate::views::Kind;

use super::boot::Settings;
use super::breaks::breaks;
use super::dock::{self, DockHands, dock};
use super::dom::{El, Link, active, button, el, find, focus, place_styles, to_top, window_height};
use super::embedding::embedding;
use super::files;
use super::hands::Hands;
use super::header::{self, header};
use super::host::Shared;
use super::inspector::{dials, inspector, vitals};
use super::lesson::{errand, lesson_panel};
use super::log::{self, log};
use super::menu::{MenuAt, MenuOf, menu};
use super::overlay;
use super::promises;
use super::share::{self, Held, Offer, Sharing};
use super::stage::{self, stage};
use super::tape::tape;
use super::watch::Watch;
use super::words;

/// What the app is started with.
#[derive(Properties, PartialEq, Clone)]
pub struct AppProps {
    /// The player in its page.
    pub host: Shared,
    /// How it is shown.
    pub settings: Settings,
}

/// Everything that can happen on the page.
#[derive(Clone, Debug)]
pub enum Msg {
    /// The player has something new to show.
    Refresh,
    /// The player is to do something.
    Do(Action),
    /// The run is to stand at an instant, with what matters then selected.
    GoTo(Time, Option<Target>),
    /// A key on the stage: what it comes to, and whether it was Escape.
    Key(Option<Action>, bool),
    /// A click on the stage.
    Click(Option<Target>),
    /// The hand takes a tool, or puts it down.
    Tool(Option<char>),
    /// The hand takes the end of a new link.
    Wire,
    /// Something is to lie over the page.
    Open(Opens),
    /// Nothing is to lie over the page any more.
    Close,
    /// An entry of the menu was chosen.
    Choose(Action),
    /// Something was asked for in the share dialog.
    Share(Sharing),
    /// This moment is to be saved as a file; without a kind, what the stage shows as pixels.
    Save(Option<Save>),
    /// The link to where a promise was broken is to be copied.
    CopyBroken(usize),
    /// A panel opens or shuts.
    Flip(Fold),
    /// A part of the narrow screen's sheet.
    Show(Tab),
    /// The task that is to be done now, in its lesson.
    Task,
    /// What must hold, and what of it was broken.
    Promises,
    /// The page is to speak another language.
    Speak(&'static str),
    /// Something about the linked views.
    Dock(Rc<DockMsg>),
}

/// What can happen to the linked views.
#[derive(Debug)]
pub enum DockMsg {
    /// They are to be so high, in pixels.
    Height(f64),
    /// The log shows other lines.
    Filter(LogFilter),
    /// The lines of the log are to be copied.
    Copy,
}

/// What can be laid over the page.
#[derive(Clone, Debug)]
pub enum Opens {
    /// The share dialog.
    Share,
    /// The keys.
    Help,
    /// The languages.
    Languages,
    /// A menu.
    Menu(MenuAt),
    /// The breakpoints, and one that is being written.
    Breaks(Draft),
    /// What one copies to put a figure into an article.
    Embedding(Rc<Embedding>),
}

/// What lies over the page.
enum Over {
    Nothing,
    Share(Box<Offer>),
    Help,
    Languages,
    Menu(MenuAt),
    Breaks(Draft),
    Embedding(Rc<Embedding>),
}

/// What is open or shut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fold {
    /// The lesson.
    Lesson,
    /// The right side.
    Side,
    /// Every message in the log.
    AllMessages,
    /// What must hold.
    Promises,
    /// Big type and nothing but the lesson and the stage.
    Lecture,
}

/// The parts of the narrow screen's sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tab {
    /// The lesson.
    Lesson,
    /// What is selected, and the dials.
    Node,
    /// The vital signs.
    Charts,
    /// The log.
    Log,
    /// The linked views.
    Views,
}

const TABS: [(Tab, &str); 5] = [
    (Tab::Lesson, "Lesson"),
    (Tab::Node, "Selected"),
    (Tab::Charts, "Charts"),
    (Tab::Log, "Log"),
    (Tab::Views, "Views"),
];

/// How high the views are at first: in pixels, and of the window at least and at most.
const DOCK: (f64, f64, f64) = (248.0, 0.18, 0.3);

/// The page.
pub struct App {
    hands: Rc<Hands>,
    dock: DockHands,
    /// How high the views are, in pixels.
    height: f64,
    filter: LogFilter,
    watch: Option<Watch>,
    over: Over,
    /// What lies over the page has just come, and wants the focus.
    fresh: bool,
    /// The run stands still for it.
    held: Held,
    open: Vec<Fold>,
    tab: Tab,
    /// What was selected when the panels were last drawn.
    selected: Option<Target>,
    /// Something has just been clicked on the stage.
    tapped: bool,
    /// It was selected by that while the sheet showed the lesson.
    unseen: bool,
    /// What the lesson's panel showed then: of which scenario, which step, or which page of the editor.
    read: Option<(String, usize, Option<Page>)>,
    /// What is to be scrolled to, in which panel.
    seeks: Option<(&'static str, &'static str)>,
    /// The course that ran when the page was last drawn.
    course: CourseId,
    /// What had the focus, for somebody who uses keys, before something was laid over the page: it gets it back.
    opener: Option<Element>,
    theme: Option<Theme>,
    /// Whether something of ours had the focus before the panels were drawn again.
    focused: Cell<bool>,
}

impl Component for App {
    type Message = Msg;
    type Properties = AppProps;

    fn create(ctx: &Context<App>) -> App {
        let (host, link) = (ctx.props().host.clone(), ctx.link().clone());
        let refresh = link.clone();
        host.on_refresh(Box::new(move || refresh.send_message(Msg::Refresh)));
        App {
            dock: DockHands::new(&host),
            height: DOCK.0.clamp(DOCK.1 * window_height(), DOCK.2 * window_height()),
            filter: LogFilter::default(),
            hands: Rc::new(Hands::new(host, link)),
            watch: None,
            over: Over::Nothing,
            fresh: false,
            held: Held::default(),
            open: vec![Fold::Lesson, Fold::Side],
            tab: Tab::Lesson,
            selected: None,
            tapped: false,
            unseen: false,
            read: None,
            seeks: None,
            course: CourseId::default(),
            opener: None,
            theme: None,
            focused: Cell::new(false),
        }
    }

    fn update(&mut self, ctx: &Context<App>, msg: Msg) -> bool {
        let host = &ctx.props().host;
        match msg {
            Msg::Refresh => self.refreshed(host),
            // The player tells when there is something new to show.
            Msg::Do(action) => {
                host.dispatch(action);
                return false;
            }
            Msg::GoTo(at, target) => {
                host.dispatch(Action::Pause);
                host.dispatch(Action::Seek(at));
                if target.is_some() {
                    host.dispatch(Action::Select(target));
                }
            }
            // What lies over the page goes first, also when the focus is beside it.
            Msg::Key(_, true) if !matches!(self.over, Over::Nothing) => self.over = Over::Nothing,
            Msg::Key(_, true) if self.hands.tool.get().is_some() => self.hands.tool.set(None),
            Msg::Key(action, _) => action.into_iter().for_each(|action| host.dispatch(action)),
            // A tool is for one click, so that nobody hits with it what they only want to look at.
            Msg::Click(on) => {
                self.tapped = true;
                if self.hands.click(on) {
                    self.hands.tool.set(None);
                }
            }
            Msg::Tool(tool) => self.take(host, tool),
            Msg::Wire => {
                self.hands.tool.set(None);
                let action = stage::wire(&host.player());
                host.dispatch(action);
            }
            Msg::Open(opens) => self.lay_over(host, opens),
            Msg::Close => self.over = Over::Nothing,
            Msg::Choose(action) => {
                self.over = Over::Nothing;
                host.dispatch(action);
            }
            Msg::Share(what) => {
                if let Over::Share(offer) = &mut self.over {
                    offer.told(what, &host.player(), ctx.link());
                }
            }
            Msg::Save(save) => {
                files::save(host, save, &overlay::page());
                return false;
            }
            Msg::CopyBroken(which) => {
                overlay::copy_broken(&host.player(), which, ctx.link());
                return false;
            }
            Msg::Flip(fold) => match self.open.iter().position(|open| *open == fold) {
                Some(place) => drop(self.open.remove(place)),
                None => self.open.push(fold),
            },
            Msg::Show(tab) => self.show(host, tab),
            Msg::Task => {
                self.show(host, Tab::Lesson);
                self.seeks = Some((".lesson", ".tasks li:not(.done), .tasks li:last-child"));
            }
            Msg::Promises => {
                for fold in [Fold::Promises, Fold::Side] {
                    if !self.is_open(fold) {
                        self.open.push(fold);
                    }
                }
                self.show(host, Tab::Node);
                self.seeks = Some((".side", ".promises"));
            }
            Msg::Speak(language) => {
                self.over = Over::Nothing;
                words::speak(language, ctx.link());
            }
            Msg::Dock(msg) => self.dock_told(host, &msg, ctx.link()),
        }
        self.held.hold(matches!(self.over, Over::Share(_) | Over::Embedding(_)), host);
        true
    }

    fn view(&self, ctx: &Context<App>) -> Html {
        self.focused.set(active().is_some());
        let AppProps { host, settings } = ctx.props();
        let (player, link) = (&*host.player(), ctx.link());
        if settings.embed { self.figure(host, settings, link).into() } else { self.page(player, link).into() }
    }

    fn rendered(&mut self, ctx: &Context<App>, first: bool) {
        let AppProps { host, settings } = ctx.props();
        place_styles();
        let course = host.player().timeline().course().id;
        if std::mem::replace(&mut self.course, course) != course {
            super::courses::show_current();
        }
        if !host.player().views().is_empty() || !host.surfaces.is_empty() {
            dock::attach(host);
        }
        let canvas = find(".stage canvas");
        if first && let Some(canvas) = canvas.clone().and_then(|canvas| canvas.dyn_into::<HtmlCanvasElement>().ok()) {
            self.watch = Some(Watch::new(host, &canvas, settings));
            // Keys work from the beginning; a figure leaves them to its page.
            find(".page").iter().for_each(focus);
        }
        let theme = host.player().view().theme;
        if self.theme.replace(theme) != Some(theme) {
            paint_page(theme);
        }
        if let Some((panel, sought)) = self.seeks.take().and_then(|(panel, sought)| find(panel).zip(find(sought))) {
            // Only the panel: the browser's own way moves the page under it as well.
            let below = sought.get_bounding_client_rect().top() - panel.get_bounding_client_rect().top();
            panel.set_scroll_top(panel.scroll_top() + below as i32);
        }
        let wants = match self.over {
            Over::Nothing => None,
            Over::Share(_) => find(".dialog :is(.copied button, .waits)"),
            Over::Help => find(".dialog .keys"),
            Over::Languages => find(".languages button"),
            Over::Breaks(_) => find(".breaks select"),
            Over::Embedding(_) => find(".embedding select"),
            Over::Menu(_) => find(".menu button:not([aria-disabled=true])"),
        };
        if let Some(wants) = wants.filter(|_| std::mem::take(&mut self.fresh)) {
            focus(&wants);
        } else if self.focused.get()
            && active().is_none()
            && let Some(wants) = find(".editor .search").or_else(|| self.opener()).or(canvas)
        {
            // What had the focus is gone: a menu that closed, a component that was removed. The keys go on working; where
            // one looks for something, they are letters.
            focus(&wants);
        }
    }

    fn destroy(&mut self, ctx: &Context<App>) {
        ctx.props().host.detach();
    }
}

impl App {
    fn refreshed(&mut self, host: &Shared) {
        self.turned(&host.player());
        if let Over::Share(offer) = &mut self.over {
            self.fresh |= offer.catch_up(&host.player());
        }
        let selected = host.player().view().selected;
        // On a narrow screen what is selected is what one wants to see, unless one has tapped it with a task to be done: then
        // its tab says that there is something new.
        let tapped = std::mem::take(&mut self.tapped);
        if selected != self.selected && find(".side:focus-within").is_none() {
            // What is selected is told at the top.
            to_top(".side");
        }
        if selected != self.selected && self.tab != Tab::Views {
            self.unseen = tapped && selected.is_some() && self.tab == Tab::Lesson && host.player().has_task();
            if selected.is_some() && !self.unseen {
                self.tab = Tab::Node;
            }
        }
        self.selected = selected;
        if self.tab == Tab::Views && host.player().views().is_empty() {
            self.tab = Tab::Lesson;
        }
    }

    /// Another step, another lesson and another page of the editor are read from their top.
    fn turned(&mut self, player: &Player) {
        let page = player.editor().map(Editor::page);
        // Whoever writes a name stays where it is written.
        let name = if page.is_none() { player.timeline().document().name.clone() } else { String::new() };
        let now = (name, player.lesson_step(), page);
        let before = self.read.replace(now);
        if before.is_some() && before != self.read {
            self.tab = Tab::Lesson;
            // It may have been out of sight until now.
            self.seeks = Some((".lesson", ".lesson > *"));
        }
    }

    fn show(&mut self, host: &Shared, tab: Tab) {
        if tab != self.tab {
            to_top(".side");
        }
        self.tab = tab;
        self.unseen &= tab != Tab::Node;
        // Views that were out of sight have another size.
        host.wake();
        if tab == Tab::Views && host.player().views().is_empty() {
            host.dispatch(Action::Look(Looking::Open(Kind::SpaceTime)));
        }
    }

    fn dock_told(&mut self, host: &Shared, msg: &DockMsg, link: &Link) {
        match msg {
            DockMsg::Height(height) => self.height = *height,
            DockMsg::Filter(filter) => self.filter = filter.clone(),
            DockMsg::Copy => overlay::copy_text(log::as_text(&host.player(), &self.filter), link),
        }
    }

    /// A tool is taken, in place of another, and waits for a click. What is selected may have been so for long: the stage
    /// offers it by its name.
    fn take(&mut self, host: &Shared, tool: Option<char>) {
        host.dispatch(Action::Wire(None));
        self.hands.tool.set(tool.filter(|_| tool != self.hands.tool.get()));
    }

    fn lay_over(&mut self, host: &Shared, opens: Opens) {
        self.fresh = !matches!(
            (&self.over, &opens),
            (Over::Breaks(_), Opens::Breaks(_)) | (Over::Embedding(_), Opens::Embedding(_))
        );
        if matches!(self.over, Over::Nothing) {
            // After a click the space bar is for the run again.
            self.opener = active().filter(|active| matches!(active.matches(":focus-visible"), Ok(true)));
        }
        self.over = match opens {
            Opens::Breaks(draft) => Over::Breaks(draft),
            Opens::Embedding(figure) => Over::Embedding(figure),
            Opens::Languages => Over::Languages,
            Opens::Help => Over::Help,
            Opens::Share => Over::Share(Box::new(Offer::new(&host.player()))),
            Opens::Menu(at) => {
                let mut empty = false;
                if let MenuOf::Target(target) = at.of {
                    match target {
                        Target::Node(id) if host.player().chosen().contains(&id) => {}
                        Target::Node(_) => host.dispatch(Action::Select(None)),
                        // A component's button would select its component when it has the focus again.
                        _ => drop(self.opener.take_if(|opener| matches!(opener.matches(".stage .unseen *"), Ok(true)))),
                    }
                    host.dispatch(Action::Select(Some(target)));
                    empty = player::menu(&host.player(), target).is_empty();
                }
                self.hands.pressed();
                if empty { Over::Nothing } else { Over::Menu(at) }
            }
        };
    }

    /// What had the focus before, if it is still there.
    fn opener(&mut self) -> Option<HtmlElement> {
        self.opener.take().filter(|opener| opener.is_connected())?.dyn_into().ok()
    }

    fn is_open(&self, fold: Fold) -> bool {
        self.open.contains(&fold)
    }

    /// A figure in an article.
    fn figure(&self, host: &Shared, settings: &Settings, link: &Link) -> El {
        let player = &*host.player();
        let caption = settings.caption.as_ref().unwrap_or(&player.timeline().document().summary);
        let open = overlay::open(host, link);
        let broken = header::promise(player, link).filter(|_| player.timeline().run().broken() > 0);
        el("figure")
            .class("embed-figure")
            .add(stage(player, &self.hands, true, link))
            .all(
                (!player.views().is_empty()).then(|| dock(player, &self.dock, "dock", self.height, &self.filter, link)),
            )
            .all(settings.controls.then(|| tape(player, true, link)))
            .add(el("figcaption").add(el("span").text(caption)).all(broken).add(open))
            .all(self.overlay(player, link))
    }

    fn page(&self, player: &Player, link: &Link) -> El {
        let shown =
            |class: &str, tab: Tab| format!("{class} {}", if self.tab == tab { "sheet-shown" } else { "sheet-hidden" });
        let fold = |fold: Fold, class: &'static str| if self.is_open(fold) { "" } else { class };
        let part = |class: &str, tab: Tab| el("section").class(shown(class, tab));
        let tab = |(tab, name): &(Tab, &str)| {
            let current = *tab == self.tab;
            button(name, link, Msg::Show(*tab))
                .set("role", "tab")
                .set("aria-selected", if current { "true" } else { "false" })
                .class(match *tab {
                    _ if current => "current",
                    Tab::Node if self.unseen => "unread",
                    _ => "",
                })
        };
        let lecture = self.is_open(Fold::Lecture);
        let editor = player.editor();
        let classes = format!(
            "page {} {} {}",
            if editor.is_some() { "building" } else { fold(Fold::Lesson, "no-lesson") },
            fold(Fold::Side, "no-side"),
            if lecture { "lecture" } else { "" }
        );
        let (keys, clicks) = (self.hands.clone(), self.hands.clone());
        el("div")
            .class(classes)
            // So that a click on nothing leaves the focus within, and keys come here.
            .set("tabindex", "-1")
            .asks(ListenerKind::onkeydown, link, move |event| stage::key(&keys, event))
            .asks(ListenerKind::onclick, link, move |event| stage::clicked(&clicks, event))
            .add(header(player, |fold| self.is_open(fold), link))
            .add(el("aside").class(shown("lesson", Tab::Lesson)).label("Lesson").add(match editor {
                Some(editor) => super::editor::editor(player, editor, link),
                None => lesson_panel(player, lecture, link),
            }))
            .add(stage(player, &self.hands, false, link))
            .add(
                el("aside")
                    .class("side")
                    .label("Details")
                    .add(
                        part("part", Tab::Node)
                            .add(inspector(player, link))
                            .all(dials(player, link))
                            .all(promises::panel(player, self.is_open(Fold::Promises), link)),
                    )
                    .add(part("part", Tab::Charts).add(vitals(player)))
                    .add(part("part log", Tab::Log).add(log(player, self.is_open(Fold::AllMessages), link))),
            )
            .all(
                (!player.views().is_empty())
                    .then(|| dock(player, &self.dock, &shown("dock", Tab::Views), self.height, &self.filter, link)),
            )
            .add(tape(player, false, link))
            .add(el("div").class("tabs").set("role", "tablist").all(TABS.iter().map(tab)))
            .all(editor.is_none().then(|| errand(player, link)).flatten())
            .all(self.overlay(player, link))
    }

    fn overlay(&self, player: &Player, link: &Link) -> Vec<El> {
        let mut all = vec![overlay::notices(player, link)];
        match &self.over {
            Over::Nothing => {}
            Over::Share(offer) => all.extend(share::share(offer, &self.hands.host, link)),
            Over::Help => all.extend(overlay::help(link)),
            Over::Languages => all.extend(words::languages(link)),
            Over::Breaks(draft) => all.extend(breaks(player, draft, link)),
            Over::Embedding(figure) => all.extend(embedding(figure, link)),
            Over::Menu(at) => all.extend(menu(at, player, &self.hands, link)),
        }
        all
    }
}

/// The page's colours are the stage's.
fn paint_page(theme: Theme) {
    if let Some(root) = find("html") {
        // Through the object model, which a content security policy allows where it forbids style attributes.
        root.style().set_css_text(&theme.css().replace('\n', " "));
        let _ = root.set_attribute("data-theme", if theme == Theme::Dark { "dark" } else { "light" });
    }
}
