//! The panels and charts that a guided step shows beside its canvas. Both are drawn by the state view.

use crate::model::state::{Band, Hue, Panel, PanelPriority, Plot, PlotMarks, Series, Widget};
use crate::scenario::{LessonStep, Screen};
use crate::scene::Target;
use crate::sim::{Micros, Time};
use crate::story::Story;
use crate::timeline::Timeline;

use super::small_charts::{ChartModel, charts, experiment_range};
use super::state_view;

/// The ID of a chart as a panel. A step names it by its title.
const CHART_PANEL: &str = "chart";
/// The colors of a chart's lines. None is that of a fault, because a line may show goodput.
const LINE_HUES: [Hue; 5] = [Hue::Series(0), Hue::Series(3), Hue::Series(2), Hue::Series(1), Hue::Series(4)];

/// The position of a step's panels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PanelPlace {
    Below,
    /// Below, as the step's subject.
    LargeBelow,
    Beside,
    BesideCards,
    Center,
}

impl PanelPlace {
    /// What has a time axis goes below the canvas, where it is wide. A panel that only stands in for the cards does not
    /// count, because whether it is needed depends on the place.
    pub fn of(step: &LessonStep, panels: &[Panel]) -> PanelPlace {
        let story = step.story.clone().unwrap_or_default();
        let mut own = panels.iter().filter(|panel| Some(panel.id) != story.cards.as_deref()).peekable();
        let has_view = step.screen.as_ref().is_some_and(|screen| screen.view.is_some());
        let has_any = own.peek().is_some() || has_view;
        let is_wide = |panel: &Panel| matches!(panel.widget, Widget::Plot(_) | Widget::Lanes(_) | Widget::Histogram(_));
        if has_any && own.all(is_wide) && !story.beside {
            return if story.center.is_some() || has_view { PanelPlace::LargeBelow } else { PanelPlace::Below };
        }
        if story.center.is_some() {
            return PanelPlace::Center;
        }
        if story.cards.is_some() { PanelPlace::BesideCards } else { PanelPlace::Beside }
    }

    /// Returns the class by which guided.css sizes the panels.
    pub fn class(self) -> &'static str {
        match self {
            PanelPlace::Below => "under",
            PanelPlace::LargeBelow => "under large",
            PanelPlace::Beside => "",
            PanelPlace::BesideCards => "beside-cards",
            PanelPlace::Center => "center",
        }
    }

    /// Returns whether the panels are below the canvas. On a phone, they always are.
    pub fn is_below(self, is_narrow: bool) -> bool {
        is_narrow || matches!(self, PanelPlace::Below | PanelPlace::LargeBelow)
    }

    /// Returns the share of the pictures' room that they get: of the height if they are below, and otherwise of the width.
    pub fn share(self, is_narrow: bool) -> f32 {
        let (wide, narrow) = match self {
            PanelPlace::Below => (0.3, 0.3),
            PanelPlace::LargeBelow => (0.45, 0.4),
            PanelPlace::Beside => (0.38, 0.36),
            PanelPlace::BesideCards => (0.315, 0.3),
            PanelPlace::Center => (0.565, 0.48),
        };
        if is_narrow { narrow } else { wide }
    }
}

pub struct StepPanels<'a> {
    pub timeline: &'a Timeline,
    /// The run at the moment that the canvas shows, if that is not the cursor. Plots still reach up to the cursor.
    pub shown: Option<&'a Timeline>,
    /// The story of the result, once the canvas holds it.
    pub story: Option<&'a Story>,
    pub selected: Option<Target>,
    /// The templates of the hidden groups.
    pub hidden: &'a [u32],
    /// Whether the canvas has room for the step's cards, which replace the panel that they come from.
    pub has_cards: bool,
}

fn is_named(panel: &Panel, name: &str) -> bool {
    name == if panel.id == CHART_PANEL { &panel.title } else { panel.id }
}

impl StepPanels<'_> {
    /// Returns the step's panels and then its charts, except that the one in the middle comes first.
    pub fn build(&self) -> Vec<Panel> {
        let Some((step, screen)) = self.timeline.step_of_lesson().and_then(|step| Some((step, step.screen.as_ref()?)))
        else {
            return Vec::new();
        };
        let story = step.story.as_ref();
        let mut panels = self.named_panels(screen, story.and_then(|story| story.cards.as_deref()));
        panels.extend(charts(self.timeline, None, Some(screen)).iter().map(|chart| self.chart_panel(chart)));
        let center = story.and_then(|story| story.center.as_ref());
        if let Some(index) = center.and_then(|name| panels.iter().position(|panel| is_named(panel, name))) {
            panels[..=index].rotate_right(1);
        }
        panels.iter_mut().for_each(|panel| self.add_marks(panel, step));
        panels
    }

    fn named_panels(&self, screen: &Screen, cards: Option<&str>) -> Vec<Panel> {
        let ids: Vec<&String> =
            screen.panels.iter().filter(|id| !self.has_cards || Some(id.as_str()) != cards).collect();
        if ids.is_empty() {
            return Vec::new();
        }
        let panels_of = |timeline| state_view::panels_without(timeline, self.selected, self.hidden);
        let (latest, earlier) = (panels_of(self.timeline), self.shown.map(panels_of));
        let mut panels = Vec::new();
        for id in ids {
            let is_plot = latest.iter().any(|panel| panel.id == id && matches!(panel.widget, Widget::Plot(_)));
            let source = earlier.as_ref().filter(|_| !is_plot).unwrap_or(&latest);
            // The step's own button is its only control.
            panels.extend(
                source.iter().filter(|panel| panel.id == id).map(|panel| Panel { control: None, ..panel.clone() }),
            );
        }
        panels
    }

    fn chart_panel(&self, chart: &ChartModel) -> Panel {
        let (unit, factor) = if chart.unit == " ms" { ("µs", 1e3) } else { (chart.unit.trim_start(), 1.0) };
        let time = |seconds: f64| Time(Micros::from_f64(seconds * 1e6).0);
        let mut series = Vec::new();
        for (line, hue) in chart.lines.iter().zip(LINE_HUES.into_iter().cycle()) {
            let points = |part: &[(f64, Option<f64>)]| {
                part.iter().filter_map(|(at, value)| Some((time(*at), (*value)? * factor))).collect()
            };
            let parts = line.points.chunk_by(|a, b| a.1.is_some() == b.1.is_some()).map(points);
            // A line without samples still has its place in the legend.
            series.extend([Vec::new()].into_iter().chain(parts).map(|points| Series {
                name: line.name.clone(),
                hue,
                points,
                is_line: true,
            }));
        }
        let (from, to) = (time(chart.span.0), time(chart.span.1));
        let plot = Widget::Plot(Plot { from, to, unit, series, faults: Vec::new() });
        let bands = state_view::scope(self.timeline, None).without(self.hidden).bands(from);
        Panel { bands, ..Panel::new(CHART_PANEL, PanelPriority::Main, &chart.title, "", plot) }
    }

    /// Labels the reader's actions on a plot, and adds what the step's story points out.
    fn add_marks(&self, panel: &mut Panel, step: &LessonStep) {
        let Widget::Plot(plot) = &mut panel.widget else { return };
        // All plots of a step show the time around its experiment, and no more.
        if let Some((from, to, _)) = experiment_range(self.timeline)
            && step.result.is_some()
        {
            plot.from = plot.from.max(from);
            plot.to = plot.to.min(to).max(plot.from + Micros(1));
            for series in &mut plot.series {
                series.points.retain(|(at, _)| *at >= plot.from);
            }
            panel.bands.retain(|band| band.to >= plot.from);
        }
        let story = step.story.clone().unwrap_or_default();
        let is_as_scripted = self.timeline.run().experiment().is_some_and(|own| own.other_actions().is_empty());
        for (index, moment) in self.timeline.reader_actions().chunk_by(|a, b| a.at == b.at).enumerate() {
            let at = moment[0].at;
            let label = match story.actions.get(index) {
                Some(text) if is_as_scripted && !text.contains("{node}") => tr!("{}", text),
                _ => self.timeline.narrate_action(&moment[0]),
            };
            if at >= plot.from && !label.is_empty() && panel.bands.iter().all(|band| band.from != at) {
                panel.bands.push(Band { from: at, to: at, label });
            }
        }
        let Widget::Plot(plot) = &panel.widget else { return };
        let lines = story.lines.iter().filter(|line| is_named(panel, &line.on));
        let lines = lines.filter_map(|line| Some((line.value().ok()?, line.label.clone()))).collect();
        let finished = self.timeline.run().experiment().filter(|experiment| experiment.outcome().is_some());
        let since = finished.and_then(|experiment| experiment.started_at());
        let since = since.filter(|_| story.peaks.iter().any(|name| is_named(panel, name)));
        let points = plot
            .series
            .iter()
            .flat_map(|series| &series.points)
            .filter(|(at, _)| since.is_some_and(|since| *at >= since));
        let peak = points.copied().reduce(|peak, point| if point.1 > peak.1 { point } else { peak });
        let events = self.story.iter().flat_map(|story| story.evidence()).map(|event| (event.until, event.is_fault));
        panel.marks = PlotMarks { lines, peak, events: events.collect() };
        if step.result.is_some() && panel.id == crate::model::state::LATENCY_PANEL {
            // It covers another interval than the values of the result, and would read as a contradiction.
            panel.note.clear();
        }
    }
}
