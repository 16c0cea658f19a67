//! A node's role as conditions and breakpoints name it, which is the same in every language.

use std::rc::Rc;

use crate::i18n::Phrase;

use super::{ComponentKind, Node, find_kind};

/// A component whose role contains values, such as `3 queued`. Any other role is a fixed English text.
pub(crate) trait FormattedRole: ComponentKind {
    fn role(&self, config: &Self::Config) -> Phrase;
}

/// Returns the role of a node that is running a `C`.
pub(super) fn formatted_role<C: FormattedRole>(node: &Node) -> Option<Phrase> {
    let (state, config, _) = node.component::<C>()?;
    Some(state?.role(config))
}

/// Returns a node's role, which is empty while it is down.
pub(crate) fn untranslated_role(node: &Node) -> Rc<str> {
    match find_kind(node.kind).and_then(|kind| kind.formatted_role?(node)) {
        Some(role) => role.untranslated().into(),
        None => node.appearance().role,
    }
}
