//! One QuickJS heap with a program in it.

/// The files of a program.
pub(crate) struct Sources {
    pub main: String,
    /// The relative path and the text of each file.
    pub files: Vec<(String, String)>,
}

pub(super) struct Vm;

impl Vm {
    /// Creates a heap. The program is not loaded until the first turn.
    pub fn new(_: &Sources) -> Vm {
        Vm
    }

    /// Takes one turn, in the text format of `turn.rs`.
    pub fn turn(&mut self, _: &str) -> String {
        "X\tunavailable the JavaScript engine is not loaded".to_owned()
    }
}
