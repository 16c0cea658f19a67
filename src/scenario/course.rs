//! The one path through the lessons and exercises, from `static/course.toml`.

#[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "only the gallery shows the chapters"))]
pub(crate) struct Chapter {
    pub title: &'static str,
    /// What its lessons answer.
    pub question: &'static str,
    /// The names of its scenarios and exercises.
    pub lessons: &'static [&'static str],
}

include!(concat!(env!("OUT_DIR"), "/course.rs"));

pub(crate) fn lessons() -> impl Iterator<Item = &'static str> + Clone {
    CHAPTERS.iter().flat_map(|chapter| chapter.lessons).copied()
}

/// Returns the chapter of a lesson with its number from 1, or `None` for a side trip.
pub(crate) fn chapter_of(name: &str) -> Option<(usize, &'static Chapter)> {
    (1..).zip(CHAPTERS).find(|(_, chapter)| chapter.lessons.contains(&name))
}

/// Returns what follows a lesson. An exercise that is a side trip leads to the next exercise, and any other side trip
/// back to the gallery.
#[cfg(any(target_arch = "wasm32", test))]
pub(crate) fn next_after(name: &str) -> Option<&'static str> {
    match chapter_of(name) {
        Some(_) => lessons().skip_while(|other| *other != name).nth(1),
        None => super::exercises().skip_while(|other| *other != name).nth(1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{DEFAULT_SCENARIO, all_builtins};

    #[test]
    fn next_leads_from_the_first_screen_through_every_lesson_to_writing_raft() {
        let path: Vec<&str> = std::iter::successors(Some(DEFAULT_SCENARIO), |name| next_after(name)).take(99).collect();
        assert_eq!(path, lessons().collect::<Vec<_>>());
        assert_eq!(path.last(), Some(&"write-raft"));
        assert!(path.iter().all(|name| all_builtins().any(|builtin| builtin == *name)));
    }

    #[test]
    fn a_side_trip_has_no_next_lesson() {
        assert_eq!(next_after("paxos"), None);
    }
}
