//! Reads and edits a tree by path. Paths have the same syntax as in problems: `groups[1].config.rate`.

use crate::scenario::Tree;

/// A segment of a path.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Step<'a> {
    Field(&'a str),
    Item(usize),
}

fn steps(at: &str) -> impl Iterator<Item = Step<'_>> {
    at.split('.').flat_map(|part| part.split('[')).filter(|part| !part.is_empty()).map(|part| {
        match part.strip_suffix(']').map(str::parse) {
            Some(Ok(place)) => Step::Item(place),
            _ => Step::Field(part),
        }
    })
}

/// Returns the segments of a path: a field name, or `None` with a list index.
pub fn walk(at: &str) -> impl Iterator<Item = (Option<&str>, usize)> {
    steps(at).map(|step| match step {
        Step::Field(name) => (Some(name), 0),
        Step::Item(place) => (None, place),
    })
}

/// Returns a path without its list indices.
pub fn trail(at: &str) -> String {
    let names = steps(at).filter_map(|step| if let Step::Field(name) = step { Some(name) } else { None });
    names.collect::<Vec<_>>().join(".")
}

/// Returns the last two names of a path without indices, in order.
pub fn ends(trail: &str) -> (&str, &str) {
    let (before, last) = trail.rsplit_once('.').unwrap_or(("", trail));
    (before.rsplit_once('.').map_or(before, |(_, name)| name), last)
}

/// Returns the parent path: `groups[1]` for `groups[1].count`, and `groups` for `groups[1]`.
pub fn around(at: &str) -> &str {
    at.rfind(['.', '[']).map_or("", |end| &at[..end])
}

/// Returns whether `at` is `other` or a descendant of it.
pub fn within(at: &str, other: &str) -> bool {
    at.strip_prefix(other).is_some_and(|rest| other.is_empty() || rest.is_empty() || rest.starts_with(['.', '[', ',']))
}

/// Returns the path of the item of `list` that contains `at`.
pub fn item_of<'a>(at: &'a str, list: &str) -> Option<&'a str> {
    let rest = at.strip_prefix(list)?.strip_prefix('[')?;
    Some(&at[..list.len() + 2 + rest.find(']')?])
}

/// Returns the value at a path.
pub fn get<'t>(tree: &'t Tree, at: &str) -> Option<&'t Tree> {
    steps(at).try_fold(tree, |tree, step| match (tree, step) {
        (Tree::Fields(fields), Step::Field(name)) => {
            fields.iter().find(|(known, _)| known == name).map(|(_, tree)| tree)
        }
        (Tree::List(items), Step::Item(place)) => items.get(place),
        // A built-in check may be written as just its name.
        (Tree::Text(_), Step::Field("named")) => Some(tree),
        _ => None,
    })
}

/// Returns the string at a path, or an empty string if there is none.
pub fn text<'t>(tree: &'t Tree, at: &str) -> &'t str {
    if let Some(Tree::Text(text)) = get(tree, at) { text } else { "" }
}

/// Returns the value at a path, creating it and its ancestors if necessary.
fn reach<'t>(tree: &'t mut Tree, at: &str) -> &'t mut Tree {
    steps(at).fold(tree, |tree, step| match step {
        Step::Field("named") if matches!(tree, Tree::Text(_)) => tree,
        Step::Field(name) => {
            if !matches!(tree, Tree::Fields(_)) {
                *tree = Tree::Fields(Vec::new());
            }
            let Tree::Fields(fields) = tree else { unreachable!("converted to a table above") };
            let place = fields.iter().position(|(known, _)| known == name).unwrap_or(fields.len());
            if place == fields.len() {
                fields.push((name.to_owned(), Tree::Nothing));
            }
            &mut fields[place].1
        }
        Step::Item(place) => {
            if !matches!(tree, Tree::List(_)) {
                *tree = Tree::List(Vec::new());
            }
            let Tree::List(items) = tree else { unreachable!("converted to a list above") };
            // Grow the list by at most one item, so that a huge index cannot exhaust memory.
            let place = place.min(items.len());
            if place == items.len() {
                items.push(Tree::Nothing);
            }
            &mut items[place]
        }
    })
}

/// Sets the value at a path.
pub fn put(tree: &mut Tree, at: &str, value: Tree) {
    *reach(tree, at) = value;
}

/// Appends a value to the list at a path, creating the list if necessary.
pub fn push(tree: &mut Tree, list: &str, value: Tree) {
    let list = reach(tree, list);
    match list {
        Tree::List(items) => items.push(value),
        _ => *list = Tree::List(vec![value]),
    }
}

/// Returns the list at a path.
pub fn list<'t>(tree: &'t mut Tree, at: &str) -> Option<&'t mut Vec<Tree>> {
    get(tree, at)?;
    if let Tree::List(items) = reach(tree, at) { Some(items) } else { None }
}

/// Removes the value at a path.
pub fn take(tree: &mut Tree, at: &str) {
    if get(tree, at).is_none() {
        return;
    }
    let Some(last) = steps(at).last() else { return };
    match (reach(tree, around(at)), last) {
        (Tree::Fields(fields), Step::Field(name)) => fields.retain(|(known, _)| known != name),
        (Tree::List(items), Step::Item(place)) if place < items.len() => drop(items.remove(place)),
        _ => {}
    }
}
