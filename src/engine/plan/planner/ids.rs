//! Predicts the id of a new object, and finds recorded objects whose id no longer fits their block.

use std::cell::LazyCell;

use smallvec::SmallVec;

use crate::engine::plan::evaluation::{BlockInstance, Evaluation, PlannedObject};
use crate::engine::plan::overlaps::KeyNames;
use crate::identity::{
    Address, Mode, OnConflict, PlacementPart, ProviderBehavior, ProviderRules, RecordedName,
    ResourceType, RowAttributes, StateRow,
};
use crate::language::eval::{Type, Value};

use super::Planner;

/// The difference between the id of a recorded object and its configuration.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IdChange {
    /// This argument forces a replacement.
    Replaces(&'static str),
    /// This argument renames the object.
    Renames(&'static str),
    /// The provider has another placement. Depending on its version and on the type, it then keeps
    /// the object, loses it, or fails.
    OtherPlacement,
    /// No difference is certain, but a name is unknown.
    Unknown,
    /// Each name is the recorded one, or the block ignores it.
    Equal,
}

impl IdChange {
    /// Whether the block certainly gives another id.
    pub(super) fn is_difference(self) -> bool {
        !matches!(self, Self::Unknown | Self::Equal)
    }
}

/// The values that count as proof of another name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NameProof {
    KnownValues,
    /// Also an unknown value whose known parts exclude the recorded name.
    KnownParts,
    /// Names are not compared: the evaluation without defaults has confirmed them.
    Confirmed,
}

impl Planner<'_> {
    /// The attributes with the id of a new object at an address, if that id is certain.
    pub(super) fn predict_attributes(&self, address: &Address) -> Option<RowAttributes> {
        if !self.stack.completeness.is_deployed() || !has_predictable_id(&address.resource_type) {
            return None;
        }
        let predict = |evaluation: &Evaluation| evaluation.object_at(address)?.predict_id();
        let attributes = self.evaluations.prove(Option::is_some, predict);
        attributes.filter(|_| self.is_certainly_created(address))
    }

    /// The result of the apply if the new object at an address already exists. `None` if the result
    /// is unknown, or if the stack imports the object.
    pub(super) fn on_conflict(&self, address: &Address) -> Option<OnConflict> {
        let conflict = self.evaluation.object_at(address)?.on_conflict();
        conflict.filter(|_| self.stack.imports_of(address).is_empty())
    }
}

pub(super) fn has_predictable_id(resource_type: &str) -> bool {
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
    find_id_change(evaluation, row, proof, || {
        evaluation.resource_at(&row.address)
    })
    .is_some_and(IdChange::is_difference)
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

/// Compares the id of a row with its block. `None` without names, a block or a provider.
pub(super) fn find_id_change<'a>(
    evaluation: &Evaluation,
    row: &StateRow,
    proof: NameProof,
    resource: impl FnOnce() -> Option<BlockInstance<'a>>,
) -> Option<IdChange> {
    let behavior = ProviderRules::for_type(&row.address.resource_type).behavior;
    let known = ResourceType::find(&row.address.resource_type);
    let mut names = SmallVec::new();
    if proof != NameProof::Confirmed {
        names = known.recorded_names(row);
        if names.is_empty() || row.address.mode == Mode::Data {
            return None;
        }
    }
    let comparison = IdComparison {
        evaluation,
        behavior,
        row,
        resource: resource()?,
        proof,
    };
    let provider = evaluation.placed_provider(&comparison.resource)?;
    let other_part = behavior.find_other_placement(row, &provider.configured);
    if other_part.is_some_and(|part| !comparison.overrides(part)) {
        return Some(IdChange::OtherPlacement);
    }
    let moving = PlacementPart::ALL
        .into_iter()
        .filter_map(|part| comparison.moving_argument(part));
    let mut has_unknown_name = false;
    let changed = names.iter().filter(|name| {
        let differs = comparison.has_other_name(name);
        has_unknown_name |= differs.is_none();
        differs == Some(true)
    });
    let mut rename = None;
    for argument in moving.chain(changed.map(|name| name.argument)) {
        if comparison
            .resource
            .block
            .may_ignore_changes(&|name, _| name == argument)
        {
            continue;
        }
        if !known.renames.contains(&argument) {
            return Some(IdChange::Replaces(argument));
        }
        rename = Some(IdChange::Renames(argument));
    }
    rename.or(Some(if has_unknown_name {
        IdChange::Unknown
    } else {
        IdChange::Equal
    }))
}

/// A recorded row and the instance of its block.
struct IdComparison<'a> {
    evaluation: &'a Evaluation<'a>,
    behavior: &'static dyn ProviderBehavior,
    row: &'a StateRow,
    resource: BlockInstance<'a>,
    proof: NameProof,
}

impl IdComparison<'_> {
    /// Whether the block may override a part of the placement of its provider.
    fn overrides(&self, part: PlacementPart) -> bool {
        let argument = self.behavior.placement_argument(part);
        argument.is_some_and(|name| !self.evaluation.argument(&self.resource, name).is_null())
    }

    /// The argument that sets a part of the placement to another value than the recorded one.
    fn moving_argument(&self, part: PlacementPart) -> Option<&'static str> {
        let name = self.behavior.placement_argument(part)?;
        self.resource.block.attribute(name)?;
        let value = self.evaluation.argument(&self.resource, name);
        (value.as_text()? != self.behavior.recorded_placement(self.row, part)?).then_some(name)
    }

    /// `None` if it is unknown.
    fn has_other_name(&self, name: &RecordedName) -> Option<bool> {
        let (evaluation, resource) = (self.evaluation, &self.resource);
        if self.proof == NameProof::KnownParts
            && let Some(pattern) = evaluation.argument_pattern(resource, name.argument)
            // A pattern cannot show a null value, which stands for the default.
            && (pattern.has_text() || !name.differs_from(&Value::null(Type::Unknown)))
        {
            let is_known = pattern.as_whole_text().is_some();
            let differs = name.is_excluded_by(pattern) && resource.block.is_complete();
            return (differs || is_known).then_some(differs);
        }
        let value = evaluation.argument_or_blocks(resource, name.argument);
        let differs = name.differs_from(&value);
        (differs || value.is_wholly_known()).then_some(differs)
    }
}
