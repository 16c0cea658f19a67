//! Reads and edits a tree by path. Paths have the same syntax as in problems: `groups[1].config.rate`.

use crate::scenario::Tree;

/// A segment of a path.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Segment<'a> {
    Field(&'a str),
    Item(usize),
}

fn segments(path: &str) -> impl Iterator<Item = Segment<'_>> {
    path.split('.').flat_map(|piece| piece.split('[')).filter(|piece| !piece.is_empty()).map(|piece| {
        match piece.strip_suffix(']').map(str::parse) {
            Some(Ok(index)) => Segment::Item(index),
            _ => Segment::Field(piece),
        }
    })
}

/// Returns the segments of a path: a field name, or `None` with a list index.
pub fn split(path: &str) -> impl Iterator<Item = (Option<&str>, usize)> {
    segments(path).map(|segment| match segment {
        Segment::Field(name) => (Some(name), 0),
        Segment::Item(index) => (None, index),
    })
}

/// Returns a path without its list indices.
pub fn without_indices(path: &str) -> String {
    let names = segments(path).filter_map(|segment| if let Segment::Field(name) = segment { Some(name) } else { None });
    names.collect::<Vec<_>>().join(".")
}

/// Returns the last two names of a path without indices, in order.
pub fn last_two_keys(key_path: &str) -> (&str, &str) {
    let (prefix, last) = key_path.rsplit_once('.').unwrap_or(("", key_path));
    (prefix.rsplit_once('.').map_or(prefix, |(_, name)| name), last)
}

/// Returns the parent path: `groups[1]` for `groups[1].count`, and `groups` for `groups[1]`.
pub fn parent(path: &str) -> &str {
    path.rfind(['.', '[']).map_or("", |end| &path[..end])
}

/// Returns whether `path` is `ancestor` or a descendant of it.
pub fn is_within(path: &str, ancestor: &str) -> bool {
    path.strip_prefix(ancestor)
        .is_some_and(|rest| ancestor.is_empty() || rest.is_empty() || rest.starts_with(['.', '[', ',']))
}

/// Returns the path of the item of `list` that contains `path`.
pub fn item_of<'a>(path: &'a str, list: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(list)?.strip_prefix('[')?;
    Some(&path[..list.len() + 2 + rest.find(']')?])
}

/// Returns the value at a path.
pub fn get<'t>(tree: &'t Tree, path: &str) -> Option<&'t Tree> {
    segments(path).try_fold(tree, |tree, segment| match (tree, segment) {
        (Tree::Fields(fields), Segment::Field(name)) => {
            fields.iter().find(|(key, _)| key == name).map(|(_, tree)| tree)
        }
        (Tree::List(items), Segment::Item(index)) => items.get(index),
        // A built-in check may be written as just its name.
        (Tree::Text(_), Segment::Field("named")) => Some(tree),
        _ => None,
    })
}

/// Returns the string at a path, or an empty string if there is none.
pub fn text<'t>(tree: &'t Tree, path: &str) -> &'t str {
    if let Some(Tree::Text(text)) = get(tree, path) { text } else { "" }
}

/// Returns the items of the list at a path, or none if there is no list.
pub fn items<'t>(tree: &'t Tree, path: &str) -> &'t [Tree] {
    if let Some(Tree::List(items)) = get(tree, path) { items } else { &[] }
}

/// Returns the value at a path, creating it and its ancestors if necessary.
fn get_or_insert<'t>(tree: &'t mut Tree, path: &str) -> &'t mut Tree {
    segments(path).fold(tree, |tree, segment| match segment {
        Segment::Field("named") if matches!(tree, Tree::Text(_)) => tree,
        Segment::Field(name) => {
            if !matches!(tree, Tree::Fields(_)) {
                *tree = Tree::Fields(Vec::new());
            }
            let Tree::Fields(fields) = tree else { unreachable!("converted to a table above") };
            let index = fields.iter().position(|(key, _)| key == name).unwrap_or(fields.len());
            if index == fields.len() {
                fields.push((name.to_owned(), Tree::Nothing));
            }
            &mut fields[index].1
        }
        Segment::Item(index) => {
            if !matches!(tree, Tree::List(_)) {
                *tree = Tree::List(Vec::new());
            }
            let Tree::List(items) = tree else { unreachable!("converted to a list above") };
            // Grow the list by at most one item, so that a huge index cannot exhaust memory.
            let index = index.min(items.len());
            if index == items.len() {
                items.push(Tree::Nothing);
            }
            &mut items[index]
        }
    })
}

/// Sets the value at a path.
pub fn set(tree: &mut Tree, path: &str, value: Tree) {
    *get_or_insert(tree, path) = value;
}

/// Appends a value to the list at a path, creating the list if necessary.
pub fn push(tree: &mut Tree, list: &str, value: Tree) {
    let list = get_or_insert(tree, list);
    match list {
        Tree::List(items) => items.push(value),
        _ => *list = Tree::List(vec![value]),
    }
}

/// Returns the list at a path.
pub fn list_mut<'t>(tree: &'t mut Tree, path: &str) -> Option<&'t mut Vec<Tree>> {
    get(tree, path)?;
    if let Tree::List(items) = get_or_insert(tree, path) { Some(items) } else { None }
}

/// Removes the value at a path.
pub fn remove(tree: &mut Tree, path: &str) {
    if get(tree, path).is_none() {
        return;
    }
    let Some(last) = segments(path).last() else { return };
    match (get_or_insert(tree, parent(path)), last) {
        (Tree::Fields(fields), Segment::Field(name)) => fields.retain(|(key, _)| key != name),
        (Tree::List(items), Segment::Item(index)) if index < items.len() => drop(items.remove(index)),
        _ => {}
    }
}
