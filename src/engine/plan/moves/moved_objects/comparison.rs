//! Decides whether one new resource can be one object of another stack.
//!
//! ```hcl
//! # app destroys the queue "jobs" in eu-west-1. The stack worker gets its block:
//! provider "aws" { region = "us-east-1" }
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The address and the name fit, but a queue in another region is another object. Another account,
//! realm or id also speaks against a move.

use std::sync::Arc;

use gantrycd_identity::overlap::{OverlapEffect, OverlapRole};
use gantrycd_identity::placeholder::has_placeholder;
use gantrycd_identity::replacement::ArgumentChange;
use gantrycd_identity::template::{at_path, split_path, unknown};
use gantrycd_identity::{
    Address, IdOrigin, ImportEffects, ImportRefusal, OnConflict, PlacementPart, ProviderRules,
    ResourceType, StateRow,
};
use gantrycd_inputs::project::RowId;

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
    /// Describes the move of a row to a new resource, with its evidence. `fingerprint` is the hash of an
    /// id, a name or an address that both have. Returns `None` if the new resource certainly is
    /// another object.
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
        // An ignore comment says that this is another object, as on a second emulator. Elsewhere,
        // it must not hide that the old stack destroys its own.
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

    /// Describes a row and a new resource as one object. [`Self::add_harm`] completes it.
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

    /// Adds the results that do not decide whether a row and a resource are a pair.
    pub(super) fn add_harm(&self, mut object: MovedObject) -> MovedObject {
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

    /// Whether the new block can stand for the object, whatever name it gives: it ignores its name,
    /// or is only known in the workspace `default`.
    fn is_name_open(&self, recorded: &StateRow, address: &Address) -> bool {
        if self.new.awaits_workspace_of(self.old) {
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

    /// Whether the servers or the ids of an old and a new row are known, and differ.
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
        // If an import contradicts its own block, its id may be a typo. The block then decides.
        let import = self.new.imports.by_address.get(&new.address);
        if import.is_some_and(|it| it.replacement.is_some()) {
            return false;
        }
        if let Some((short_id, record)) = new.extras.short_id.zip(self.old.record(row)) {
            // An assumed row has no generated id.
            return self.old.assumed.is_none() && record.row.own_ids().all(|id| id != short_id);
        }
        let claims = self.old.rows[row]
            .recorded_claim()
            .zip(new.recorded_claim().or(new.planned_claim()));
        claims.is_some_and(|(old, new)| {
            let are_comparable = [old, new]
                .iter()
                .all(|it| it.origin == IdOrigin::Discovered && !has_placeholder(&it.id));
            are_comparable && old.id != new.id
        })
    }

    /// Whether the new resource is in another realm, or has another slot or parent. A slot is a
    /// name or a setting that only one resource can have, such as the policy of a bucket.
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
        // A project is its own scope, whichever one its provider has.
        if ResourceType::find(&address.resource_type).is_scope {
            return PlacementMatch::Same;
        }
        let (old, mismatch) = match recorded.filter(|text| !has_placeholder(text)) {
            Some(text) => (Some(text.into()), PlacementMatch::Different),
            // The old block is gone, and has probably set the same value.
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
            // A label may stand for any id.
            Some((old, new)) if has_placeholder(&old) == has_placeholder(&new) => mismatch,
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

/// The slots and parents of a row whose keys have no stand-in.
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

/// The result of creating a row whose id or slot is taken. `None` if it is unknown.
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

/// An argument that the table of replacements shows as changed, against the old state.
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

/// The region that the import id of a block must name, because its provider has another one.
fn find_import_region(evaluations: &Evaluations, address: &Address) -> Option<Arc<str>> {
    let region = own_placement(evaluations, address, PlacementPart::Region)?;
    let provider = evaluations.without_defaults.provider_at(address)?;
    let is_usual = provider.configured.get(PlacementPart::Region) == Some(&region);
    (provider.rules.behavior.imports_with_region() && !is_usual).then_some(region)
}
