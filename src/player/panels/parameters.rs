//! Controls for component settings and scenario parameters.

use crate::components::kind;
use crate::player::Player;
use crate::scenario::dial_range;
use crate::sim::{Field, FieldKind, Value};

/// A setting, ready for a control.
#[derive(Clone, Debug, PartialEq)]
pub struct FieldModel {
    /// Its name in documents.
    pub name: &'static str,
    /// What it means.
    pub help: String,
    /// Its unit.
    pub unit: &'static str,
    /// Its value now.
    pub value: Value,
    /// What it accepts.
    pub kind: FieldKind,
}

/// A dial of the document, ready for a control.
#[derive(Clone, Debug, PartialEq)]
pub struct DialModel {
    /// Its place in the document.
    pub place: usize,
    /// Its title.
    pub title: String,
    /// The setting that it turns, with the value that the group has now.
    pub field: FieldModel,
    /// Its ends, for a slider; seconds for lengths of time.
    pub range: Option<(f64, f64)>,
}

/// A setting with a value, ready for a control.
pub fn field_model(field: &Field, value: Value) -> FieldModel {
    let help = field.help.trim().to_owned();
    FieldModel { name: field.name, help, unit: field.unit, value, kind: (field.kind)() }
}

/// The dials of the document, with the values that they have now.
pub fn dials(player: &Player) -> Vec<DialModel> {
    let timeline = player.timeline();
    let (world, document) = (&timeline.run().world, timeline.document());
    let model = |(place, dial): (usize, &crate::scenario::Dial)| {
        let group = document.groups.iter().position(|group| group.name == dial.group)?;
        let kind = kind(&document.groups[group].kind)?;
        let field = kind.fields().iter().find(|field| field.name == dial.field)?;
        let member = world.nodes().find(|(_, node)| node.template as usize == group);
        // Of a group in which there is nobody, what the next will have.
        let now = member.map_or_else(|| world.newcomers(group as u32, field.name), |(_, node)| node.get(field.name));
        let value = now.unwrap_or_else(|| (field.default)());
        let range = dial_range(dial, &(field.kind)());
        Some(DialModel { place, title: dial.title.clone(), field: field_model(field, value), range })
    };
    document.dials.iter().enumerate().filter_map(model).collect()
}
