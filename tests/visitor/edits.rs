//! The editor's gestures.

use std::rc::Rc;

use faultline::editor::{EditCommand, PALETTE, RegionEdit};
use faultline::player::{Action, Player};
use faultline::scene::Target;

use crate::offers::{Offers, targets};

pub fn edit(command: EditCommand) -> Action {
    Action::Edit(Rc::new(command))
}

pub fn offer_edits(player: &Player, offers: &mut Offers) {
    let Some(editor) = player.editor() else { return };
    offers.add("Undo", edit(EditCommand::Undo));
    offers.add("Redo", edit(EditCommand::Redo));
    let targets = targets(player);
    for (name, target) in &targets {
        let Target::Node(id) = *target else { continue };
        let Some(group) = player.group_of(id) else { continue };
        let Some(form) = editor.component_form(group, &player.editor_suggestions()) else { continue };
        let mut offer = |label: &str, command| offers.add(format!("{name}: {label}"), edit(command));
        offer("remove", EditCommand::Remove(form.at.clone()));
        offer("rename", EditCommand::Rename(group.to_owned(), format!("new {group}")));
        for count in ["0", "1", "3", "many"] {
            offer(&format!("{count} replicas"), EditCommand::Write(format!("{}.count", form.at), count.to_owned()));
        }
        if !player.is_designing() {
            continue;
        }
        offer("drop a region", EditCommand::Region(RegionEdit::Add { group: Some(group.to_owned()) }));
        for preset in PALETTE {
            offer(&format!("drop {}", preset.title), player.insert_edit(preset.kind, player.node_position(id)));
        }
        for (other_name, other) in &targets {
            if let Target::Node(other) = *other
                && let Some(command) = player.connect_edit(id, other)
            {
                offer(&format!("call {other_name}"), command);
            }
        }
    }
}
