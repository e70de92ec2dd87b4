//! Finds the names and IDs that a configuration declares for objects that aren't in the state.
//!
//! ```hcl
//! # iam: this stack hasn't been applied yet, or its state hasn't been fetched.
//! resource "aws_iam_role" "worker" { name = "shop-worker" }
//!
//! # app
//! resource "aws_iam_instance_profile" "worker" { role = "shop-worker" }
//! ```
//!
//! Only the block in `iam` shows which stack owns `shop-worker`. Reading the name from the
//! configuration lets us link the two stacks even in a fresh clone.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::mention::{
    Guess, NameForm, OwnName, PlainName, ReferringType, TypeWords, WordHash,
};
use gantrycd_identity::search::TextHash;
use gantrycd_identity::{Address, IdHash, Mode, PlacementPart, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::state::saved_plan::ResourceAction;
use gantrycd_language::eval::{Hole, Location};
use serde::{Deserialize, Serialize};

use crate::evaluation::{Evaluations, Guesses, PlannedObject};
use crate::model::{Action, Place, Stack};

use super::object_names::{ObjectName, RecordedPlaces, complete_by_plan, list_recorded_names};
use super::using_blocks::{UsingBlock, UsingInstance};

/// If a module couldn't be loaded, this is the only input that is taken as the name of its objects.
pub(super) const CALL_NAME: &str = "name";

/// A resource instance or a module call, with the names and IDs that its code gives its objects.
#[derive(Debug, Serialize, Deserialize)]
pub struct WrittenInstance {
    pub block: Arc<LinkedBlock>,
    pub row: Option<RowId>,
    /// Whether the state has these names too, in full. `"jobs-${var.env}"` may be there as `jobs-prod`,
    /// but a stack without state can only be matched with the former.
    pub is_applied: bool,
    /// Never empty.
    pub provides: Box<[ObjectName]>,
}

/// The block instance at either end of a link, which is a reference from one stack to another
/// stack's object.
#[derive(PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct LinkedBlock {
    /// The instance's address, as Terraform would print it.
    pub address: ArcStr,
    pub location: Option<Location>,
}

pub(super) fn link_block(evaluations: &Evaluations, address: &Address) -> Arc<LinkedBlock> {
    let location = evaluations.find_resource(address).and_then(|id| {
        let header = evaluations.resource(id).base().header_location();
        evaluations.tree.editable_location(id.module_node, header)
    });
    Arc::new(LinkedBlock {
        address: address.to_string().into(),
        location,
    })
}

/// Finds the declared names in one stack.
pub(super) struct NameSearch<'a, 's> {
    pub evaluations: &'s Evaluations<'a>,
    pub guesses: &'s Guesses<'a>,
    pub stack: &'s Stack,
}

impl NameSearch<'_, '_> {
    /// Whether a resource instance is in the state and keeps its names.
    pub(super) fn keeps_recorded_names(&self, instance: &UsingInstance) -> bool {
        let (rows, ended_names) = (&self.stack.rows, &self.stack.ended_names);
        instance.row.is_some_and(|row| {
            self.stack.record(row).is_some()
                && !matches!(rows[row].change.action, Action::Replace | Action::Rename)
                && ended_names.binary_search_by_key(&row, |it| it.0).is_err()
        })
    }

    /// Returns the names and predicted IDs that a resource instance declares.
    pub(super) fn find_in_resource(
        &self,
        block: &UsingBlock,
        instance: &UsingInstance,
    ) -> Vec<ObjectName> {
        let address = &instance.address;
        let mut names = self
            .evaluations
            .configured_names(self.guesses, address, block.block);
        names.extend(predict_ids(
            self.evaluations,
            self.guesses,
            address,
            block.block,
            &names,
        ));
        if names.is_empty() {
            return Vec::new();
        }
        let place = self.evaluations.find_place(address, block.block);
        let rules = ReferringType::new(Mode::Managed, &address.resource_type);
        let needs_parent = !rules.list_parent_arguments().is_empty();
        names
            .iter()
            .map(|name| ObjectName {
                has_unknown_parent: needs_parent && name.parent.is_none(),
                ..ObjectName::new(name, address, place)
            })
            .collect()
    }

    /// Guesses the names of the objects in a module that wasn't loaded, based on the call's `name`
    /// input. Their resource type is unknown.
    pub(super) fn find_in_call(
        &self,
        block: &UsingBlock,
        instance: &UsingInstance,
        place: Place,
    ) -> Vec<ObjectName> {
        let names = self
            .evaluations
            .prove_or_guess_names(self.guesses, |evaluation| {
                let Some(call) = evaluation.instance_at(&instance.address, block.block) else {
                    return (Vec::new(), true);
                };
                let value = evaluation.argument(&call, CALL_NAME);
                let mut names = Vec::new();
                if let Some(text) = value.to_visible_text() {
                    // Without a resource type, a single word is too likely to match by chance. A
                    // computed name, such as `"${var.env}logs"`, merely lacks separators.
                    let is_computed = value.origin.as_ref().is_some_and(|it| it.is_computed);
                    let name =
                        PlainName::find(&text).filter(|it| is_computed || it.has_several_parts());
                    names.extend(name.map(|it| evaluation.to_own_name(it, &text, CALL_NAME)));
                    // Network modules put their `name` input in the `Name` tag.
                    let tag = PlainName::for_name_tag(TextHash::new(&text));
                    names.push(evaluation.to_own_name(tag, &text, ""));
                }
                (names, value.is_known())
            });
        let names = names.iter().map(|name| ObjectName {
            words: TypeWords::UNKNOWN,
            ..ObjectName::new(name, &instance.address, place)
        });
        names.collect()
    }
}

/// Predicts the IDs of a new object. The result also contains guessed variants, including ones with
/// a hole for the account, to match consumers whose account is unknown. Since an ID also says what
/// type of object it means, any literal among the object's `configured` names makes it distinctive.
pub(crate) fn predict_ids(
    evaluations: &Evaluations,
    guesses: &Guesses,
    address: &Address,
    block: &MergedBlock,
    configured: &[OwnName],
) -> Vec<OwnName> {
    let known = ResourceType::find(&address.resource_type);
    if !known.owns_predictable_id() {
        return Vec::new();
    }
    let predict = |object: &dyn PlannedObject,
                   placement: &dyn Fn(PlacementPart) -> Option<Arc<str>>| {
        let mut ids = known.fill_names(&|name| object.argument(name), placement);
        ids.extend(known.fill_own_id(&|name| object.argument(name), placement));
        ids
    };
    let certain = evaluations.prove(
        |ids: &Vec<IdHash>| !ids.is_empty(),
        |evaluation| match evaluation.instance_at(address, block) {
            Some(resource) => {
                let object = evaluation.object(resource);
                predict(&object, &|part| object.placement(part))
            }
            None => Vec::new(),
        },
    );
    let mut names: Vec<_> = certain
        .iter()
        .map(|id| to_name(*id, NameForm::Id))
        .collect();
    let evaluation = guesses.equal_inputs();
    if let Some(resource) = evaluation.instance_at(address, block) {
        let object = evaluation.object(resource);
        let placement = |part| {
            object
                .placement(part)
                .or_else(|| evaluation.guess_placement(part))
        };
        let any_account = |part| match part {
            PlacementPart::Account => Some(Hole::SCOPE.as_str().into()),
            _ => placement(part),
        };
        let rules = ReferringType::new(Mode::Managed, &address.resource_type);
        let own = configured.iter().filter(|it| rules.is_own_name(&it.path));
        let holes = own.clone().find_map(|it| match it.form {
            NameForm::Guessed { holes, .. } => Some(holes),
            _ => None,
        });
        let guessed = NameForm::Guessed {
            guess: Guess::EqualInputs,
            holes: holes.unwrap_or_else(|| WordHash::new("")),
            is_distinctive: own
                .clone()
                .any(|it| it.form == NameForm::Common || it.form.is_distinctive()),
        };
        for id in [predict(&object, &placement), predict(&object, &any_account)].concat() {
            if names.iter().all(|name| name.id != id) {
                names.push(to_name(id, guessed));
            }
        }
    }
    names
}

/// Lists the names that a saved plan assigns to new, replaced or renamed objects.
pub(super) fn list_planned_names(stack: &Stack) -> Vec<WrittenInstance> {
    let Some(plan) = stack.saved_plan() else {
        return Vec::new();
    };
    let places = RecordedPlaces::new(stack.records().map(|record| &record.row));
    let mut declared = Vec::new();
    for change in &plan.changes {
        let Some(after) = &change.after else {
            continue;
        };
        let place = complete_by_plan(places.find_for_own_names(&after.row), stack, after);
        let block = Arc::new(LinkedBlock {
            address: change.address.to_string().into(),
            location: None,
        });
        let row = change.row.map(RowId::new);
        let mut names = list_recorded_names(&after.row, place);
        if let (Some(before), false) = (&change.before, change.action == ResourceAction::Replace) {
            let old = list_recorded_names(&before.row, place);
            names.retain(|name| old.iter().all(|it| it.id != name.id));
        }
        // A plan keeps showing the old generated name until the apply.
        names.retain(|name| name.form != NameForm::Generated);
        declared.extend((!names.is_empty()).then(|| WrittenInstance {
            block,
            row,
            is_applied: false,
            provides: names.into(),
        }));
    }
    declared
}

fn to_name(id: IdHash, form: NameForm) -> OwnName {
    OwnName {
        id,
        path: ArcStr::new(),
        form,
        parent: None,
    }
}
