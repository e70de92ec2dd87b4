//! Decides whether a particular new resource could be an object that is leaving another stack, and
//! rates the evidence.
//!
//! ```hcl
//! # Stack `app` destroys the queue "jobs" in eu-west-1, and its block moves to stack `worker`:
//! provider "aws" { region = "us-east-1" }
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The address and name match, but a queue in another region is a different object. A different
//! account, ID or realm (a tag value that tells apart objects with equal IDs) is also evidence
//! against a move.

use std::sync::Arc;

use gantrycd_identity::overlap::{OverlapEffect, OverlapRole};
use gantrycd_identity::replacement::ArgumentChange;
use gantrycd_identity::template::{at_path, split_path, unknown};
use gantrycd_identity::{
    Address, IdOrigin, ImportEffects, ImportRefusal, OnConflict, PlacementPart, ProviderRules,
    ResourceType, StateRow,
};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::has_holes;

use super::MoveSearch;
use super::loss::find_loss;
use crate::evaluation::Evaluations;
use crate::model::{
    Action, ImportRisks, OverlapUse, PendingImport, Stack, Uncertainty, overlap_uses_of_row,
};
use crate::moves::fingerprints::MoveFingerprint;
use crate::moves::moved_object::{
    DestinationAction, Mismatch, MoveEvidence, MovedObject, PlacementMatch,
};
use crate::moves::similarity::compare_arguments;
use crate::predict::{
    explain_regenerated_name, explain_replacement, find_import_risks, find_placement, on_conflict,
    own_placement,
};

impl MoveSearch<'_, '_, '_> {
    /// Describes the move of `row` to the new resource at `address`, or returns `None` if that is
    /// certainly a different object. `fingerprint` is the hash of an ID, name or address that both
    /// share.
    pub(super) fn compare(
        &self,
        row: RowId,
        address: &Address,
        fingerprint: Option<MoveFingerprint>,
    ) -> Option<MovedObject> {
        let evaluations = self.new_evaluations;
        let recorded = &self.old.record(row)?.row;
        let new_row = self.free.get(address).copied().flatten();
        let placement @ [scope, _] = [PlacementPart::Account, PlacementPart::Region]
            .map(|part| self.compare_placement(recorded, address, part));
        let has_id = matches!(fingerprint, Some(MoveFingerprint::Id(_)));
        let is_name_open =
            fingerprint.is_some_and(|it| it.is_block()) && self.is_name_open(recorded, address);
        if !is_name_open && self.has_different_id(row, new_row)
            || !has_id && placement.contains(&PlacementMatch::Different)
        {
            return None;
        }
        let new_block = evaluations.find_resource(address);
        let mut uncertainty = None;
        let mut evidence = match fingerprint {
            Some(MoveFingerprint::Id(_)) => MoveEvidence::Id,
            Some(MoveFingerprint::ImportId(_)) if scope == PlacementMatch::Same => MoveEvidence::Id,
            Some(MoveFingerprint::ImportId(_)) => MoveEvidence::Name,
            _ if is_name_open => MoveEvidence::Address,
            _ if self.has_other_keys(row, new_row) => return None,
            Some(
                MoveFingerprint::Name(_) | MoveFingerprint::Block(_) | MoveFingerprint::Type(_),
            )
            | None => {
                let similarity = compare_arguments(evaluations, recorded, address)?;
                if similarity.has_unknown_name {
                    uncertainty = Some(Uncertainty::UnknownName(address.to_string().into()));
                }
                match (fingerprint, similarity.is_named) {
                    (None, _) => MoveEvidence::AccompaniesMove,
                    (Some(_), true) => MoveEvidence::Name,
                    (Some(_), false) => MoveEvidence::Address,
                }
            }
        };
        // An ignore comment declares this to be a different object, for example on a second
        // emulator. Without an emulator, the comment must not hide that the old stack destroys its
        // object.
        let is_other_object = self.new.is_ignored(new_block)
            && (self.new.uses_emulator || self.old.rows[row].change.action == Action::Forget);
        if !has_id && placement.contains(&PlacementMatch::Unlikely) || is_other_object {
            evidence = MoveEvidence::AccompaniesMove;
        }
        Some(MovedObject {
            uncertainty,
            ..self.describe_pair(row, recorded, address, evidence)
        })
    }

    /// Builds the `MovedObject` for a pair. [`Self::add_loss_and_import_risks`] fills in the
    /// remaining fields later.
    pub(super) fn describe_pair(
        &self,
        row: RowId,
        recorded: &StateRow,
        address: &Address,
        evidence: MoveEvidence,
    ) -> MovedObject {
        let placement = match self.compare_placement(recorded, address, PlacementPart::Region) {
            PlacementMatch::Different => PlacementMatch::Different,
            _ => self.compare_placement(recorded, address, PlacementPart::Account),
        };
        MovedObject {
            old_row: row,
            is_destroyed: self.old.rows[row].change.action != Action::Forget
                && !self.old.has_only_state(),
            new_address: address.clone(),
            arrival: self.find_arrival(recorded, address),
            evidence,
            placement,
            import_id: find_import_id(self.new_evaluations, recorded, address),
            uncertainty: None,
            mismatch: None,
            risks: ImportRisks::default(),
            loss: None,
        }
    }

    /// Adds the details that don't affect pairing: what could be lost, the risks of importing, and
    /// whether the import forces replacement.
    pub(super) fn add_loss_and_import_risks(&self, mut object: MovedObject) -> MovedObject {
        let evaluations = self.new_evaluations;
        let address = &object.new_address;
        object.loss = find_loss(evaluations, address);
        object.risks = match self.new.imports.by_address.get(address) {
            Some(import) if self.new.plan.is_some() => import.risks.clone(),
            _ => {
                let record = self.old.record(object.old_row);
                find_import_risks(evaluations, address, record.map(|it| &it.row))
            }
        };
        if object.arrival == DestinationAction::Imported
            && self.new.plan.is_none()
            && let Some(record) = self.old.record(object.old_row)
            && let Some(path) = find_replacing_argument(evaluations, &record.row, address)
        {
            object.arrival = DestinationAction::Replaced(format!("`{path}` changes"));
            object.mismatch = Some(Mismatch::OtherValues);
        }
        if object.arrival == DestinationAction::Imported && !object.risks.unread.is_empty() {
            object.arrival = DestinationAction::ImportedInPart;
        }
        object
    }

    /// Whether the new block could manage the object regardless of its configured name. This is the
    /// case if `ignore_changes` may cover the name, or if the stack depends on its workspace name
    /// and we can only evaluate it for `default`.
    fn is_name_open(&self, recorded: &StateRow, address: &Address) -> bool {
        if self.new.needs_named_workspace_like(self.old) {
            return true;
        }
        let Some(id) = self.new_evaluations.find_resource(address) else {
            return false;
        };
        let names = ResourceType::find(&address.resource_type).recorded_names(recorded);
        !names.is_empty()
            && names
                .iter()
                .all(|it| self.new.resource(id).may_ignore_path(it.argument))
    }

    /// Whether the old and new resource instances are known to have different servers or IDs.
    fn has_different_id(&self, row: RowId, new_row: Option<RowId>) -> bool {
        let Some(new_row) = new_row else {
            return false;
        };
        if self
            .old
            .servers
            .get(row)
            .is_apart_from(self.new.servers.get(new_row))
        {
            return true;
        }
        let new = &self.new.rows[new_row];
        // If an import contradicts its own resource block, its ID may be a typo, so let the block
        // decide.
        let import = self.new.imports.by_address.get(&new.address);
        if import.is_some_and(|it| it.replacement.is_some()) {
            return false;
        }
        if let Some((short_id, record)) = new.extras.short_id.zip(self.old.record(row)) {
            // Assumed state is derived from the base revision's configuration, so it lacks
            // generated IDs.
            return self.old.assumed.is_none() && record.row.own_ids().all(|id| id != short_id);
        }
        let claims = self.old.rows[row]
            .recorded_claim()
            .zip(new.recorded_claim().or(new.planned_claim()));
        claims.is_some_and(|(old, new)| {
            let are_comparable = [old, new]
                .iter()
                .all(|it| it.origin == IdOrigin::Discovered && !has_holes(&it.id));
            are_comparable && old.id != new.id
        })
    }

    /// Whether the new resource has a different realm, slot or parent than the old one. A slot is a
    /// name or setting that only one resource can own, such as a bucket's policy.
    fn has_other_keys(&self, row: RowId, new_row: Option<RowId>) -> bool {
        let realm = self.old.rows[row]
            .recorded_claim()
            .and_then(|claim| claim.realm.as_ref());
        if let Some(realm) = realm
            && !self.new.realms.contains(realm)
        {
            let mut others = self.new.realms_without_row(self.registry);
            if others.all(|(other, _)| other != realm.as_str()) {
                return true;
            }
        }
        let Some(new_row) = new_row else {
            return false;
        };
        if self.new.rows[new_row]
            .planned_claim()
            .is_some_and(|claim| claim.realm.as_ref() != realm)
        {
            return true;
        }
        let old: Vec<_> = known_keys(self.old, row).collect();
        known_keys(self.new, new_row).any(|new| {
            old.iter().any(|old| old.rule == new.rule) && old.iter().all(|old| old.key != new.key)
        })
    }

    pub(super) fn compare_placement(
        &self,
        row: &StateRow,
        address: &Address,
        part: PlacementPart,
    ) -> PlacementMatch {
        let behavior = ProviderRules::for_type(&address.resource_type).behavior;
        let recorded = match part {
            PlacementPart::Account => row.object_scope(),
            _ => behavior.recorded_placement(row, part),
        };
        // A project is its own scope, regardless of the provider's project.
        if ResourceType::find(&address.resource_type).is_scope {
            return PlacementMatch::Same;
        }
        let (old, mismatch) = match recorded.filter(|text| !has_holes(text)) {
            Some(text) => (Some(text.into()), PlacementMatch::Different),
            // The new block sets its own account. The old block is gone, but probably set the same
            // one.
            None if own_placement(self.new_evaluations, address, part).is_some()
                && part == PlacementPart::Account =>
            {
                return PlacementMatch::Unknown;
            }
            None => {
                let usual = self
                    .old_evaluations
                    .and_then(|it| find_placement(it, &row.address, part));
                (usual, PlacementMatch::Unlikely)
            }
        };
        match old.zip(find_placement(self.new_evaluations, address, part)) {
            Some((old, new)) if old == new => PlacementMatch::Same,
            // A scope label could stand for any ID, so it can't be compared with a real one.
            Some((old, new)) if has_holes(&old) == has_holes(&new) => mismatch,
            _ => PlacementMatch::Unknown,
        }
    }

    fn find_arrival(&self, recorded: &StateRow, address: &Address) -> DestinationAction {
        let imports = &self.new.imports;
        match imports.by_address.get(address) {
            Some(PendingImport {
                replacement: Some(cause),
                ..
            }) => DestinationAction::Replaced(cause.clone()),
            Some(_) if self.new.plan.is_some() => DestinationAction::Imported,
            Some(_) => {
                let evaluations = self.new_evaluations;
                let cause = explain_replacement(evaluations, recorded, address).or_else(|| {
                    explain_regenerated_name(evaluations, recorded, address, &self.regenerated)
                });
                cause.map_or(DestinationAction::Imported, DestinationAction::Replaced)
            }
            None if imports.is_partial && !self.new.imports_of(address).is_empty() => {
                DestinationAction::Imported
            }
            None => {
                let new_row = self.free.get(address).copied().flatten();
                let of_row = new_row.and_then(|row| find_conflict(self.new, row));
                DestinationAction::Created(
                    of_row.or_else(|| on_conflict(self.new_evaluations, address)),
                )
            }
        }
    }
}

/// Returns the slots and parents of a resource instance whose keys contain no hole.
fn known_keys(stack: &Stack, row: RowId) -> impl Iterator<Item = &OverlapUse> {
    overlap_uses_of_row(&stack.overlap_uses, row)
        .iter()
        .filter(|used| {
            matches!(used.role(), OverlapRole::Slot | OverlapRole::Content)
                && !used.rule().is_for_larger_ranges()
                && !used.has_label()
                && !used.has_lookup()
        })
}

/// Returns what happens when a resource is created although its ID or slot is already taken, or
/// `None` if that is unknown.
fn find_conflict(stack: &Stack, row: RowId) -> Option<OnConflict> {
    stack.rows[row].change.on_conflict.or_else(|| {
        let mut uses = overlap_uses_of_row(&stack.overlap_uses, row).iter();
        Some(
            match uses.find(|used| used.role() == OverlapRole::Slot)?.effect {
                OverlapEffect::Fails => OnConflict::Fails,
                _ => OnConflict::Adopts,
            },
        )
    })
}

/// Finds an argument that differs from the old state and is known to force replacement.
fn find_replacing_argument(
    evaluations: &Evaluations,
    row: &StateRow,
    address: &Address,
) -> Option<&'static str> {
    let resource = evaluations.without_defaults.resource_at(address)?;
    let mut compared = evaluations
        .without_defaults
        .compare_arguments(&resource, row);
    Some(
        compared
            .find(|it| it.change == ArgumentChange::Replaces)?
            .path,
    )
}

fn find_import_id(
    evaluations: &Evaluations,
    row: &StateRow,
    address: &Address,
) -> Result<String, ImportRefusal> {
    let evaluation = evaluations.without_defaults;
    let block = evaluations.without_defaults.resource_at(address);
    let id = row.import_id_for_block(&|path| {
        let (name, rest) = split_path(path);
        let value = block
            .as_ref()
            .map(|it| evaluation.argument_or_blocks(it, name));
        value.map_or_else(unknown, |value| at_path(&value, rest))
    })?;
    let rules = ProviderRules::for_type(&address.resource_type);
    if let Some(version) = ImportEffects::find(&address.resource_type).and_then(|it| it.since)
        && evaluations.stack.needs_provider_older_than(rules, version)
    {
        return Err(ImportRefusal::OldProvider(version));
    }
    Ok(match find_import_region(evaluations, address) {
        Some(region) => format!("{id}@{region}"),
        None => id,
    })
}

/// Returns the region that must be appended to the import ID, because the block overrides its
/// provider's region.
fn find_import_region(evaluations: &Evaluations, address: &Address) -> Option<Arc<str>> {
    let region = own_placement(evaluations, address, PlacementPart::Region)?;
    let provider = evaluations.without_defaults.provider_at(address)?;
    let is_usual = provider.configured.get(PlacementPart::Region) == Some(&region);
    (provider.rules.behavior.imports_with_region() && !is_usual).then_some(region)
}
