//! The settings that a step's controls offer.

use crate::player::{ParameterModel, Slider};
use crate::scenario::Document;
use crate::sim::{FieldKind, RngStream, Value};

pub type Settings = Vec<(String, Value)>;

pub fn describe(settings: &Settings) -> String {
    let parts: Vec<String> = settings.iter().map(|(name, value)| format!("{name} = {value}")).collect();
    parts.join(", ")
}

/// A parameter with every value that its control offers, in order.
pub struct Control {
    pub name: String,
    pub values: Vec<Value>,
    pub slider: Option<Slider>,
}

impl Control {
    pub fn new(document: &Document, model: &ParameterModel) -> Option<Control> {
        let slider = Slider::of(model.field.kind, model.range);
        let values = match (model.field.kind, slider) {
            (_, Some(slider)) => (0..=slider.last()).map(|notch| slider.value(notch)).collect(),
            (FieldKind::Choice(names), _) => names.iter().map(Value::text).collect(),
            (FieldKind::Flag, _) => vec![Value::Flag(false), Value::Flag(true)],
            _ => return None,
        };
        Some(Control { name: document.dials[model.place].name.clone(), values, slider })
    }

    /// Returns its setting at a position from 0 to 1.
    pub fn at(&self, position: f64) -> (String, Value) {
        (self.name.clone(), self.values[((self.values.len() - 1) as f64 * position) as usize].clone())
    }

    pub fn pick(&self, rng: &mut RngStream) -> (String, Value) {
        (self.name.clone(), self.values[rng.below(self.values.len() as u64) as usize].clone())
    }
}
