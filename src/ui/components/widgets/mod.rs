//! Building blocks that several panels use. They translate the English text that they are given.

mod button;
mod dialog;
mod field;
mod icon;
mod prose;
mod seek_progress;
mod select;

pub use button::{Button, FormButton, symbol_button, toggle_button};
pub use dialog::Dialog;
pub use field::{Field, Parameters, format_value};
pub use icon::IconImage;
pub use prose::{Defined, Prose, family_class, kind_classes};
pub use seek_progress::SeekProgress;
pub use select::{Select, SelectOption, options};
