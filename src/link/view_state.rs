//! The state in a link besides the run itself: views, selection, camera, bookmarks and other branches.

use std::rc::Rc;

use crate::scenario::schema::schema;
use crate::scenario::{Document, Layout};
use crate::sim::{SortedMap, Time, Value};
use crate::timeline::{Cursor, Moment, SavedBranch, TimedAction, Timeline};

/// The maximum number of views that a link may open beside the canvas. A link that exceeds it is rejected.
pub const MAX_VIEWS: usize = 2;
/// The views beside the canvas, by their names in links.
pub const VIEWS: [&str; 4] = ["space-time", "log", "trace", "charts"];
/// The name of the state view in links. It does not count toward [`MAX_VIEWS`].
pub const STATE_VIEW: &str = "state";
/// The name in links that makes the run the experiment of its lesson step, shown with all controls.
pub(crate) const LESSON_VIEW: &str = "lesson";
/// Like [`LESSON_VIEW`], but the page shows only what the step needs.
pub(crate) const GUIDED_VIEW: &str = "guided";

/// The name in links that opens the run in Play, with its tools closed.
pub(crate) const PLAY_VIEW: &str = "play";
/// The same for the scenario's playground.
pub(crate) const PLAYGROUND_VIEW: &str = "playground";
/// The name in links that follows the request of the selected message.
pub(crate) const FOLLOW_VIEW: &str = "follow";
/// The drawer of tools is open.
pub(crate) const TOOLS_VIEW: &str = "tools";
/// The pinned run is compared. In Play, it is otherwise the run without a remedy.
pub(crate) const COMPARE_VIEW: &str = "compare";
/// The time ranges of the charts, by their names in links. The first is the default.
pub const RANGES: [&str; 3] = ["20s", "2min", "all"];

/// The run that a comparison uses as its side A. It shares the cursor of side B.
#[derive(Clone, Debug, PartialEq)]
pub struct BaselineRun {
    pub document: Rc<Document>,
    pub seed: u64,
    /// The parameter values set before it starts.
    pub settings: Vec<(String, Value)>,
    /// Its actions, in time order.
    pub actions: Vec<TimedAction>,
}

impl BaselineRun {
    /// Returns the current branch of a timeline, including the actions after its cursor.
    pub fn from_timeline(timeline: &Timeline) -> BaselineRun {
        let (document, seed) = (timeline.document().clone(), timeline.seed());
        BaselineRun { document, seed, settings: timeline.settings().to_vec(), actions: timeline.actions().to_vec() }
    }

    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn from_moment(Moment { document, seed, settings, acts: actions, .. }: Moment) -> BaselineRun {
        BaselineRun { document, seed, settings, actions }
    }

    pub(crate) fn into_moment(self, cursor: Cursor) -> Moment {
        Moment { document: self.document, seed: self.seed, settings: self.settings, acts: self.actions, cursor }
    }

    /// Returns whether a timeline still has these inputs. Documents are compared by identity, so it is cheap.
    pub(crate) fn is_run_of(&self, timeline: &Timeline) -> bool {
        Rc::ptr_eq(&self.document, timeline.document())
            && self.seed == timeline.seed()
            && self.settings == timeline.settings()
            && self.actions == timeline.actions()
    }
}

/// The selected node, link or message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SelectedItem {
    /// A node, by name.
    Node(String),
    /// The network link between two nodes.
    Between(String, String),
    /// A message, by the ID of its send record.
    Message(u64),
}

schema! {
    /// The camera position. It is relative to a node, because narrow screens use a different layout.
    #[derive(Clone, Debug, PartialEq)]
    pub struct CameraFraming {
        /// The node nearest to the center of the view.
        pub near: String,
        /// The zoom factor. At 1, the whole system is in view.
        pub zoom: f64,
        /// The offset of the center from that node, right and down, in canvas units.
        pub off: (i32, i32) = (0, 0),
    }
}

/// The view state that a link restores.
#[derive(Clone, Debug, PartialEq)]
pub struct ViewState {
    /// The sender's digest of the run at the cursor, which shows whether the recipient sees the same run.
    pub digest: Option<u64>,
    /// The playback speed, in simulated seconds per second. Defaults to the document's.
    pub speed: Option<f64>,
    pub selection: Option<SelectedItem>,
    /// The open views, from [`VIEWS`] and [`STATE_VIEW`], and `lesson` or `guided` for the experiment of a lesson step.
    /// With `follow`, the request of the selected message plays hop by hop.
    pub views: Vec<String>,
    /// The open lesson step, counted from 1. Defaults to the first.
    pub step: Option<u32>,
    /// Whether playback continues after reaching the cursor.
    pub playing: bool,
    /// The layout of the nodes. Defaults to the document's.
    pub layout: Option<Layout>,
    /// The positions of the nodes that the user has moved.
    pub moved: SortedMap<String, (i32, i32)>,
    /// A time from which to play up to the cursor. By default, the run opens at the cursor.
    pub from: Option<Time>,
    /// The camera position. By default, the whole scene is visible.
    pub camera: Option<CameraFraming>,
    /// The bookmarked times, in ascending order.
    pub bookmarks: Vec<Time>,
    /// The branches other than the current one.
    pub courses: Vec<SavedBranch>,
    /// The time range of the charts, one of [`RANGES`], unless it is the default.
    pub range: Option<String>,
    /// The plotted series, unless they are the scenario's default.
    pub charts: Vec<String>,
    /// The run to compare with.
    pub pinned: Option<BaselineRun>,
}

impl ViewState {
    /// Removes the bookmarks and the other branches.
    pub fn without_history(self) -> ViewState {
        ViewState { bookmarks: Vec::new(), courses: Vec::new(), ..self }
    }
}

impl Default for ViewState {
    /// Returns the state of a freshly opened scenario, which starts playing.
    fn default() -> ViewState {
        ViewState {
            digest: None,
            speed: None,
            selection: None,
            views: Vec::new(),
            step: None,
            playing: true,
            layout: None,
            moved: SortedMap::new(),
            from: None,
            camera: None,
            bookmarks: Vec::new(),
            courses: Vec::new(),
            range: None,
            charts: Vec::new(),
            pinned: None,
        }
    }
}

impl ViewState {
    pub(crate) fn is_comparison(&self) -> bool {
        self.pinned.is_some() && (!self.is_play() || self.views.iter().any(|view| view == COMPARE_VIEW))
    }

    /// Returns whether the link opens Play.
    pub(crate) fn is_play(&self) -> bool {
        self.views.iter().any(|view| view == PLAY_VIEW || view == PLAYGROUND_VIEW)
    }

    /// Returns whether the link opens the guided screen of a lesson step.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn is_guided(&self) -> bool {
        self.views.iter().any(|view| view == GUIDED_VIEW)
    }
}
