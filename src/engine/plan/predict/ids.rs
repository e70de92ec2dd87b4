//! Predicts the IDs of new objects, and detects edits that change the ID of an existing one.
//!
//! ```hcl
//! # In the state, this topic's ARN is arn:aws:sns:eu-west-1:111122223333:sales.
//! resource "aws_sns_topic" "sales" { name = "orders" }
//! ```
//!
//! The name is part of the ARN, so changing it forces replacement. The new ARN can be built from
//! the name and the *placement*: the provider's account and region.
//!
//! We never fill in a missing part from environment variables such as `GOOGLE_PROJECT`, because the
//! analysis must produce the same result in every shell.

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

/// How an existing object's ID conflicts with its configuration.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum IdChange {
    /// Changing the named argument forces replacement.
    Replaces(&'static str),
    /// Changing the named argument renames the object in place.
    Renames(&'static str),
    /// The provider is configured for a different account or region. Depending on the provider
    /// version and resource type, the apply keeps the object, loses track of it or fails.
    OtherPlacement,
}

/// The result of comparing an object's ID in the state with its block.
#[derive(PartialEq, Eq)]
pub(crate) enum IdComparison {
    /// Every argument in the ID matches the state or is covered by `ignore_changes`.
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

/// Which evidence is accepted as proof that a name has changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NameProof {
    KnownValues,
    /// Known values, as well as partly known ones whose known parts rule out the name in the state.
    KnownParts,
    /// Names are skipped, because the evaluation without defaults has already confirmed them.
    Confirmed,
}

/// Predicts the attributes that hold a new object's ID. Returns `None` unless both the ID and the
/// object's creation are certain.
pub(crate) fn predict_attributes(
    evaluations: &Evaluations,
    address: &Address,
) -> Option<RowAttributes> {
    if !evaluations.stack.completeness.is_deployed() || !has_predictable_id(&address.resource_type)
    {
        return None;
    }
    let has_external_files = !evaluations.stack.external_files.is_empty();
    let predict = |evaluation: &Evaluation| {
        let object = evaluation.object_at(address)?;
        (object.predict_id()).or_else(|| has_external_files.then(|| object.predict_hidden_id())?)
    };
    let attributes = evaluations.prove(Option::is_some, predict)?;
    evaluations
        .is_certainly_created(address)
        .then_some(attributes)
}

/// Predicts what the apply does if the object it tries to create already exists. Returns `None` if
/// that is unknown or the stack imports the object.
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

/// Whether `evaluation` contradicts a resource instance's ID or names in the state. This is how we
/// detect that a pipeline overrides variable defaults.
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

/// Compares a resource instance's ID in the state with its block, which `resource` looks up on
/// demand.
pub(crate) fn compare_id<'a>(
    evaluation: &Evaluation,
    row: &StateRow,
    proof: NameProof,
    resource: impl FnOnce() -> Option<BlockInstance<'a>>,
) -> IdComparison {
    let known = ResourceType::find(&row.address.resource_type);
    let mut names = known.recorded_names(row);
    if names.is_empty() || row.address.mode == Mode::Data {
        // The ID doesn't depend on any argument, or this is a data source.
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

/// A resource instance in the state, paired with the block instance to compare it with.
pub(super) struct ComparedBlock<'a> {
    pub evaluation: &'a Evaluation<'a>,
    pub row: &'a StateRow,
    pub resource: BlockInstance<'a>,
    pub proof: NameProof,
}

/// An argument that is part of an ID and may differ from its value in the state.
pub(super) struct ChangedArgument<'a> {
    pub name: &'static str,
    pub recorded: &'a str,
    pub is_certain: bool,
}

impl ComparedBlock<'_> {
    /// Whether the block inherits an account or region from its provider that differs from the
    /// object's.
    fn has_other_placement(&self) -> bool {
        let behavior = ProviderRules::for_type(&self.row.address.resource_type).behavior;
        let provider = self.evaluation.placed_provider(&self.resource);
        let part = provider.and_then(|it| behavior.find_other_placement(self.row, &it.configured));
        part.is_some_and(|part| {
            let argument = behavior.placement_argument(part);
            argument.is_none_or(|name| self.evaluation.argument(&self.resource, name).is_null())
        })
    }

    /// Lists the arguments that may have changed: first those that set the placement, then those in
    /// `names`. Arguments in `ignore_changes` are skipped.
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
            .filter(move |changed| !block.may_ignore_path(changed.name))
    }

    /// Returns the argument that determines a name, and whether the name is unchanged (`None` if
    /// unknown).
    fn compare_name(&self, name: &RecordedName) -> (&'static str, Option<bool>) {
        let evaluation = self.evaluation;
        let resource = &self.resource;
        if self.proof == NameProof::KnownParts
            && let Some(pattern) = evaluation.argument_text(resource, name.argument)
            // With no known text, the value may be null, which selects the default.
            && pattern.has_text()
        {
            return (name.argument, name.fits_pattern(pattern));
        }
        let value = evaluation.argument_or_blocks(resource, name.argument);
        if value.is_null()
            && let Some(argument) = name.prefix_argument()
            && let Some(prefix) = evaluation.argument_text(resource, argument)
            && !evaluation.argument(resource, argument).is_null()
        {
            // A different prefix proves no replacement if the provider can rename the object.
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

/// Returns the account or region that a resource block sets itself, overriding its provider's.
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

/// Returns a resource's account or region, using the scope's label if the account is unknown. A
/// resource without a block is assumed to use the default provider configuration, unless a module
/// call sets `providers`.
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
