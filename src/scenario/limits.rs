//! The size limits of a document.

pub(crate) use crate::model::user_text::name_error;

/// The maximum size of a document, in bytes. A document that exceeds it is rejected.
pub const MAX_DOCUMENT_BYTES: usize = 262_144;
/// The maximum number of groups. A document that exceeds it is rejected.
pub const MAX_GROUPS: usize = 64;
/// The maximum number of members of a group. A document that exceeds it is rejected.
pub const MAX_MEMBERS: u32 = 20_000;
/// The maximum number of initial nodes. A document that exceeds it is rejected.
pub const MAX_INITIAL_NODES: u32 = 50_000;
/// The maximum number of initial links. A document that exceeds it is rejected.
pub const MAX_INITIAL_LINKS: u64 = 400_000;
/// The maximum length of any other list, such as link rules, events, parameters, steps or tasks.
pub const MAX_LIST_LEN: usize = 256;
/// The maximum total number of conditions, including nested ones. Each is evaluated throughout the run.
pub const MAX_CONDITIONS: usize = 1_000;
/// The maximum length of a text, in characters. A document that exceeds it is rejected.
pub const MAX_TEXT_CHARS: usize = 4_000;
/// The maximum length of a recorded process's name, in characters.
pub const MAX_PROCESS_NAME_CHARS: usize = 160;
/// The maximum number of initial nodes that run code or talk to it.
pub const MAX_CODE_NODES: u32 = 64;
/// The maximum number of seeds on which an exercise is checked.
pub const MAX_SEEDS: u32 = 1_000;
