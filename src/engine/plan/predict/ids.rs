//! Predicts the id of a new object, and finds recorded objects whose id no longer fits their block.
//!
//! ```hcl
//! # The state has arn:aws:sns:eu-west-1:111122223333:sales.
//! resource "aws_sns_topic" "sales" { name = "orders" }
//! ```
//!
//! The name is a part of the ARN, so the apply replaces the topic. The new ARN follows from the
//! name and the *placement*: the account and the region of the provider.

use std::cell::LazyCell;
use std::sync::Arc;

use gantrycd_identity::{
    Address, Mode, OnConflict, PlacementPart, ProviderRules, RecordedName, ResourceType,
    RowAttributes, StateRow,
};
use gantrycd_language::eval::Value;

use crate::evaluation::{BlockInstance, Evaluation, Evaluations, PlannedObject};
use crate::model::Uncertainty;
use crate::overlaps::KeyNames;

use super::imports::passes_providers;

/// The difference between the id of a recorded object and its configuration.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum IdChange {
    /// This argument forces a replacement.
    Replaces(&'static str),
    /// This argument renames the object.
    Renames(&'static str),
    /// The provider has another placement. Depending on its version and on the type, it then keeps
    /// the object, loses it, or fails.
    OtherPlacement,
}

/// The result of comparing the id of a recorded object with its block.
#[derive(PartialEq, Eq)]
pub(crate) enum IdComparison {
    /// Each argument in the id has its recorded value, or the block ignores it.
    Same,
    Differs(IdChange),
    Unknown(Uncertainty),
}

impl IdComparison {
    pub(crate) fn change(&self) -> Option<IdChange> {
        match self {
            Self::Differs(change) => Some(*change),
            Self::Same | Self::Unknown(_) => None,
        }
    }
}

/// The values that count as proof of another name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NameProof {
    KnownValues,
    /// Also an unknown value whose known parts exclude the recorded name.
    KnownParts,
    /// Names are not compared: the evaluation without defaults has confirmed them.
    Confirmed,
}

/// The attributes with the id of a new object at an address, if that id is certain.
pub(crate) fn predict_attributes(
    evaluations: &Evaluations,
    address: &Address,
) -> Option<RowAttributes> {
    if !evaluations.stack.completeness.is_deployed() || !has_predictable_id(&address.resource_type)
    {
        return None;
    }
    let predict = |evaluation: &Evaluation| evaluation.object_at(address)?.predict_id();
    let attributes = evaluations.prove(Option::is_some, predict)?;
    evaluations
        .is_certainly_created(address)
        .then_some(attributes)
}

/// The result of the apply if the new object at an address already exists. `None` if the result
/// is unknown, or if the stack imports the object.
pub(crate) fn on_conflict(evaluations: &Evaluations, address: &Address) -> Option<OnConflict> {
    let conflict = evaluations
        .with_defaults
        .object_at(address)?
        .on_conflict()?;
    evaluations
        .stack
        .imports_of(address)
        .is_empty()
        .then_some(conflict)
}

pub(crate) fn has_predictable_id(resource_type: &str) -> bool {
    ResourceType::find(resource_type).has_predictable_id()
}

pub(super) fn has_other_id(
    evaluation: &Evaluation,
    row: &StateRow,
    are_names_confirmed: bool,
) -> bool {
    let proof = if are_names_confirmed {
        NameProof::Confirmed
    } else {
        NameProof::KnownValues
    };
    compare_id(evaluation, row, proof, || {
        evaluation.resource_at(&row.address)
    })
    .change()
    .is_some()
        || contradicts_id(evaluation, row)
        || KeyNames::compare(evaluation, row, &row.address) == KeyNames::Different
}

fn contradicts_id(evaluation: &Evaluation, row: &StateRow) -> bool {
    let resource = LazyCell::new(|| evaluation.resource_at(&row.address));
    let argument = |name: &str| match &*resource {
        Some(resource) => evaluation.argument_or_blocks(resource, name),
        None => Value::unknown(),
    };
    let placement = |part| {
        let provider = evaluation.placed_provider(resource.as_ref()?)?;
        provider.configured.get(part).cloned()
    };
    ResourceType::find(&row.address.resource_type).contradicts_id(row, &argument, &placement)
}

/// Compares the id of a row with its block.
pub(crate) fn compare_id<'a>(
    evaluation: &Evaluation,
    row: &StateRow,
    proof: NameProof,
    resource: impl FnOnce() -> Option<BlockInstance<'a>>,
) -> IdComparison {
    let known = ResourceType::find(&row.address.resource_type);
    let mut names = known.recorded_names(row);
    if names.is_empty() || row.address.mode == Mode::Data {
        // No argument is a part of its id.
        return IdComparison::Same;
    }
    if proof == NameProof::Confirmed {
        names.clear();
    }
    let Some(resource) = resource() else {
        return IdComparison::Unknown(Uncertainty::UnknownInstances(
            row.address.to_string().into(),
        ));
    };
    let block = ComparedBlock {
        evaluation,
        row,
        resource,
        proof,
    };
    if block.has_other_placement() {
        return IdComparison::Differs(IdChange::OtherPlacement);
    }
    let mut result = IdComparison::Same;
    for changed in block.changed_arguments(&names) {
        if changed.is_certain && evaluation.has_provider_rules(&block.resource) {
            if !known.renames.contains(&changed.name) {
                return IdComparison::Differs(IdChange::Replaces(changed.name));
            }
            result = IdComparison::Differs(IdChange::Renames(changed.name));
        } else if result == IdComparison::Same {
            result = IdComparison::Unknown(Uncertainty::UnconfirmedArgument(changed.name.into()));
        }
    }
    result
}

/// A recorded row and the instance of its block.
pub(super) struct ComparedBlock<'a> {
    pub evaluation: &'a Evaluation<'a>,
    pub row: &'a StateRow,
    pub resource: BlockInstance<'a>,
    pub proof: NameProof,
}

/// An argument in an id that may no longer have its recorded value.
pub(super) struct ChangedArgument<'a> {
    pub name: &'static str,
    pub recorded: &'a str,
    pub is_certain: bool,
}

impl ComparedBlock<'_> {
    /// Whether the provider has another placement than the object, and the block inherits it.
    fn has_other_placement(&self) -> bool {
        let behavior = ProviderRules::for_type(&self.row.address.resource_type).behavior;
        let provider = self.evaluation.placed_provider(&self.resource);
        let part = provider.and_then(|it| behavior.find_other_placement(self.row, &it.configured));
        part.is_some_and(|part| {
            let argument = behavior.placement_argument(part);
            argument.is_none_or(|name| self.evaluation.argument(&self.resource, name).is_null())
        })
    }

    /// Compares the placement, and then `names`. Leaves out the arguments in `ignore_changes`.
    pub(crate) fn changed_arguments<'s>(
        &'s self,
        names: &'s [RecordedName<'s>],
    ) -> impl Iterator<Item = ChangedArgument<'s>> {
        let behavior = ProviderRules::for_type(&self.row.address.resource_type).behavior;
        let placement = PlacementPart::ALL.into_iter().filter_map(move |part| {
            let name = behavior.placement_argument(part)?;
            self.resource.block.attribute(name)?;
            let recorded = behavior.recorded_placement(self.row, part)?;
            let value = self.evaluation.argument(&self.resource, name);
            let is_same = value.is_null() || value.as_text() == Some(recorded);
            (!is_same).then_some(ChangedArgument {
                name,
                recorded,
                is_certain: value.as_text().is_some(),
            })
        });
        let names = names.iter().filter_map(|recorded| {
            let (name, is_same) = self.compare_name(recorded);
            (is_same != Some(true)).then_some(ChangedArgument {
                name,
                recorded: recorded.text,
                is_certain: is_same.is_some(),
            })
        });
        let block = self.resource.block;
        placement
            .chain(names)
            .filter(move |changed| !block.may_ignore_changes(&|name, _| name == changed.name))
    }

    /// The argument that decides a name, and whether it keeps that name. `None` if that is unknown.
    fn compare_name(&self, name: &RecordedName) -> (&'static str, Option<bool>) {
        let evaluation = self.evaluation;
        let resource = &self.resource;
        if self.proof == NameProof::KnownParts
            && let Some(pattern) = evaluation.argument_pattern(resource, name.argument)
            // Without any text, the value may be null, which stands for the default.
            && pattern.has_text()
        {
            return (name.argument, name.fits_pattern(pattern));
        }
        let value = evaluation.argument_or_blocks(resource, name.argument);
        if value.is_null()
            && let Some(argument) = name.prefix_argument()
            && let Some(prefix) = evaluation.argument_pattern(resource, argument)
            && !evaluation.argument(resource, argument).is_null()
        {
            // A provider that can rename the object need not replace it.
            let can_rename = ResourceType::find(&self.row.address.resource_type)
                .renames
                .contains(&name.argument);
            return (
                argument,
                name.fits_prefix(prefix)
                    .filter(|is_same| *is_same || !can_rename),
            );
        }
        (name.argument, name.fits_value(&value))
    }
}

/// The account or the region that a block sets in place of that of its provider.
pub(crate) fn own_placement(
    evaluations: &Evaluations,
    address: &Address,
    part: PlacementPart,
) -> Option<Arc<str>> {
    let behavior = ProviderRules::for_type(&address.resource_type).behavior;
    let argument = behavior.placement_argument(part)?;
    let resource = evaluations.with_defaults.resource_at(address)?;
    evaluations
        .with_defaults
        .argument(&resource, argument)
        .to_visible_text()
}

/// The account or the region of a resource, or the label of its scope. Without a block, the
/// default configuration of its provider counts, unless a module call passes another.
pub(crate) fn find_placement(
    evaluations: &Evaluations,
    address: &Address,
    part: PlacementPart,
) -> Option<Arc<str>> {
    if let Some(own) = own_placement(evaluations, address, part) {
        return Some(own);
    }
    if evaluations.find_resource(address).is_none() && passes_providers(evaluations, address) {
        return None;
    }
    evaluations.prove(Option::is_some, |evaluation| {
        let provider = evaluation.provider_at(address)?;
        match evaluation.placement(&provider, part) {
            None if part == PlacementPart::Account => {
                evaluation.label(&provider, &address.resource_type)
            }
            placement => placement,
        }
    })
}
