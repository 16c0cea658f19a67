//! Controls for component settings and scenario parameters.

use crate::model::KindInfo;
use crate::player::Player;
use crate::scenario::parameter_range;
use crate::sim::{Field, FieldKind, Value};

/// A component setting and its current value.
#[derive(Clone, Debug, PartialEq)]
pub struct FieldModel {
    /// The setting's key in documents.
    pub name: &'static str,
    /// The name to display: the standard name with spaces for underscores. [`field_model`] defaults it to `name`.
    pub label: String,
    pub help: String,
    pub unit: &'static str,
    pub value: Value,
    /// The type and range of accepted values.
    pub kind: FieldKind,
    /// The explanation of each value of a choice.
    pub choices: &'static [&'static str],
}

impl FieldModel {
    /// Returns the explanation of the current value, if the setting is a choice.
    pub fn choice_help(&self) -> Option<&'static str> {
        let FieldKind::Choice(names) = self.kind else { return None };
        let index = names.iter().position(|name| *name == self.value.to_string())?;
        self.choices.get(index).map(|help| help.trim())
    }
}

/// A scenario parameter and its current value.
#[derive(Clone, Debug, PartialEq)]
pub struct ParameterModel {
    /// The parameter's index in the document.
    pub place: usize,
    pub title: String,
    /// The setting that the parameter controls.
    pub field: FieldModel,
    /// The slider's minimum and maximum. Durations are in seconds.
    pub range: Option<(f64, f64)>,
}

/// Combines a setting's definition with a value.
pub fn field_model(field: &Field, value: Value) -> FieldModel {
    let help = field.help.trim().to_owned();
    FieldModel {
        name: field.name,
        label: field.name.to_owned(),
        help,
        unit: field.unit,
        value,
        kind: (field.kind)(),
        choices: field.choices,
    }
}

/// Like [`field_model`], but labeled with the standard name that the setting has in `kind`.
pub(super) fn setting_model(kind: &KindInfo, field: &Field, value: Value) -> FieldModel {
    FieldModel { label: kind.setting_name(field.name).replace('_', " "), ..field_model(field, value) }
}

/// Returns the scenario's parameters with their values at the cursor.
pub fn parameters(player: &Player) -> Vec<ParameterModel> {
    let timeline = player.timeline();
    let (world, document) = (&timeline.run().world, timeline.document());
    let model = |(index, parameter): (usize, &crate::scenario::Parameter)| {
        let template = world.find_template(&parameter.group)?;
        let kind = document.kind_of(&parameter.group)?;
        let field = kind.fields().iter().find(|field| field.name == parameter.field)?;
        let member = world.nodes_of(template).next();
        // An empty group shows the value that its next member would get.
        let current = member.map_or_else(|| world.preset(template.raw(), field.name), |node| node.get(field.name));
        let value = current.unwrap_or_else(|| (field.default)());
        let range = parameter_range(parameter, &(field.kind)());
        Some(ParameterModel {
            place: index,
            title: parameter.title.clone(),
            field: setting_model(kind, field, value),
            range,
        })
    };
    document.dials.iter().enumerate().filter_map(model).collect()
}
