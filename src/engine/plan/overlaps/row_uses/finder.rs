//! Collects the overlap uses of all [rows](gantrycd_identity::StateRow) in a stack, and records why
//! some can't be compared with other stacks.
//!
//! A *use* says that a row fills or reads a slot (a bucket's only policy), or takes part in a list
//! (a route table's routes) or a parent (a DNS zone). Uses are matched across stacks by a hashed
//! *key*, which includes the row's *realm* (an optional tag value that separates environments such
//! as emulators). If the key can't be computed, as for a `kubernetes_namespace` in an unknown
//! cluster, we record a [gap](crate::GapReason) so that the resource is reported as not checked.

use std::cell::{Cell, OnceCell, RefCell};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::overlap::{MissingPart, OverlapRole, OverlapRule, OverlapType, RuleId};
use gantrycd_identity::{IdentityRegistry, Mode, ProviderRules};
use gantrycd_inputs::state::InventoryFact;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use crate::model::{
    Action, Endpoint, GapReason, IdentityAfter, KeyGaps, OverlapUse, StackContext, Uncertainty,
};
use crate::overlaps::new_names::NameOwners;
use crate::overlaps::realms::RealmFinder;
use crate::overlaps::{KeyNames, StackConfiguration};

use super::{OverlapRow, RowReader};

/// Finds the overlap uses of a stack's resource instances. Call `add_uses` for each one, then
/// `finish`.
pub(crate) struct OverlapFinder<'a> {
    stack: &'a StackContext,
    pub(in crate::overlaps) registry: &'a IdentityRegistry,
    pub(in crate::overlaps) configuration: Option<&'a StackConfiguration<'a>>,
    pub(in crate::overlaps) realms: RealmFinder<'a>,
    /// The names taken by existing resources, computed on demand for each type that has a new
    /// resource.
    pub(in crate::overlaps) name_owners: FxHashMap<ArcStr, NameOwners>,
    pub gaps: KeyGaps,
    /// The rules for slots that the next apply may fill under an unknown key.
    unknown_slots: Vec<(&'static OverlapRule, Arc<Uncertainty>)>,
}

impl<'a> OverlapFinder<'a> {
    pub(crate) fn new(
        stack: &'a StackContext,
        registry: &'a IdentityRegistry,
        configuration: Option<&'a StackConfiguration<'a>>,
    ) -> Self {
        Self {
            stack,
            registry,
            configuration,
            realms: RealmFinder::new(stack, configuration),
            name_owners: FxHashMap::default(),
            gaps: KeyGaps::default(),
            unknown_slots: Vec::new(),
        }
    }

    /// Appends a resource instance's uses, with their keys qualified by its realm, and records any
    /// gaps.
    pub(crate) fn add_uses(&mut self, row: &OverlapRow, uses: &mut Vec<OverlapUse>) {
        let Some(known) = OverlapType::find(&row.address.resource_type) else {
            return;
        };
        let reader = RowReader {
            stack: self.stack,
            configuration: self.configuration,
            row,
            provider: ProviderRules::for_type(&row.address.resource_type),
            has_lookup: Cell::new(false),
            id_arguments: OnceCell::new(),
            evaluated: RefCell::default(),
        };
        if let Some(published) = self.stack.published_overlaps(row.position) {
            return uses.extend(published.iter().filter_map(|it| reader.published_use(it)));
        }
        let is_reader = row.address.mode == Mode::Data;
        let rules = if is_reader {
            &known.readers
        } else {
            &known.rules
        };
        if rules.is_empty() || !self.is_readable(row) {
            return;
        }
        let mut found = SmallVec::new();
        for &id in rules {
            if is_reader {
                found.extend(reader.find_reads(id));
            } else {
                reader.add_uses(id, &mut found);
                found.extend(reader.find_alternative_key(id, &found));
            }
        }
        if !is_reader && !reader.provider.has_identities() {
            self.note_missing_keys(&reader, known, &found);
        }
        self.note_hidden_parents(row, rules, &found);
        if found.is_empty() {
            return;
        }
        let start = uses.len();
        let tags = self.realms.find(row);
        uses.extend(found.iter().filter_map(|used| tags.as_ref()?.apply(used)));
        let slots = found.iter().filter(|it| it.role() == OverlapRole::Slot);
        if let Some(assumed) = tags.is_none().then(|| self.realms.assume(row)).flatten() {
            uses.extend(slots.filter_map(|used| {
                Some(OverlapUse {
                    uncertainty: Some(Uncertainty::UnknownTags.into()),
                    ..assumed.apply(used)?
                })
            }));
        }
        if let Some(ignored) = self.realms.find_ignored(row) {
            // `Stack::new` later moves these to a separate list of ignored uses.
            uses.extend(
                found
                    .iter()
                    .filter(|used| !used.is_removal())
                    .filter_map(|used| ignored.apply(used)),
            );
        }
        found.retain(|used| used.is_removal());
        if !found.is_empty()
            && let Some(recorded) = self.realms.find_recorded(row)
            && Some(&recorded) != tags.as_ref()
        {
            for used in found.iter().filter_map(|used| recorded.apply(used)) {
                if !uses[start..].contains(&used) {
                    uses.push(used);
                }
            }
        }
    }

    /// Records why a resource from a provider without identities is missing some or all of its
    /// keys.
    fn note_missing_keys(&mut self, reader: &RowReader, known: &OverlapType, found: &[OverlapUse]) {
        let row = reader.row;
        let found: Vec<_> = found.iter().filter(|it| !it.rule().is_for_host()).collect();
        if reader.is_new_object()
            && !found
                .iter()
                .any(|it| it.role() == OverlapRole::Slot && it.stays())
        {
            self.add_unknown_slots(&row.address.resource_type, || {
                Uncertainty::UnknownName(row.address.to_string().into())
            });
        }
        let source = |input| match row.record {
            Some(_) => reader.recorded(input),
            None => reader.planned(input),
        };
        if !found.is_empty() {
            let mut unused = known
                .rules
                .iter()
                .filter(|id| found.iter().all(|it| it.rule != **id));
            let lacks_slot = unused.any(|id| {
                id.rule().role == OverlapRole::Slot
                    && id.rule().find_missing_part(&source).is_some()
            });
            if lacks_slot || found.iter().all(|it| it.stays()) && self.may_get_other_name(row) {
                self.gaps
                    .by_row
                    .insert(row.position, Some(GapReason::UnknownValue));
            }
            return;
        }
        let parts = known
            .rules
            .iter()
            .filter_map(|id| id.rule().find_missing_part(&source));
        let is_old = self
            .stack
            .state
            .iter()
            .any(|it| it.file.missing_facts.contains(&InventoryFact::ProviderKeys));
        let reason = match parts.max() {
            Some(MissingPart::Scope) => match self
                .configuration
                .and_then(|it| it.explain_endpoint(row.address))
            {
                Some(found) if found.endpoint == Endpoint::TurnedOff => None,
                found => {
                    self.gaps
                        .missing_scopes
                        .extend(found.and_then(|it| it.missing_scope));
                    Some(GapReason::UnknownEndpoint)
                }
            },
            Some(MissingPart::Value) if is_old => Some(GapReason::OldState),
            Some(MissingPart::Value) => Some(GapReason::UnknownValue),
            None => return,
        };
        self.gaps.by_row.insert(row.position, reason);
    }

    /// Records a gap if the state marks the name of a resource's parent as sensitive. The name may
    /// be a secret, so we don't even keep its hash, and the resource can't be matched with a
    /// parent.
    fn note_hidden_parents(&mut self, row: &OverlapRow, rules: &[RuleId], found: &[OverlapUse]) {
        let stays = row.resolved.change.identity_after != IdentityAfter::Gone;
        if !stays {
            return;
        }
        let Some(record) = row.record else {
            return;
        };
        for &id in rules {
            if id.rule().role == OverlapRole::Content
                && found.iter().all(|used| used.rule != id)
                && id.rule().has_hidden_name(&record.row.attributes)
                && !self.stack.is_ignored(row.resolved.resource_id)
            {
                self.gaps.hidden_parents.push((id, row.address.clone()));
            }
        }
    }

    /// Whether an existing object's configured name is unknown or differs from the state when
    /// variable defaults are used.
    fn may_get_other_name(&self, row: &OverlapRow) -> bool {
        let configuration = self.configuration.filter(|_| self.stack.plan.is_none());
        configuration
            .zip(row.record)
            .is_some_and(|(configuration, record)| {
                KeyNames::compare(
                    configuration.evaluations.with_defaults,
                    &record.row,
                    row.address,
                ) != KeyNames::Equal
            })
    }

    /// Records that the next apply may create an object of this type under any name.
    pub(crate) fn add_unknown_slots(
        &mut self,
        resource_type: &str,
        uncertainty: impl Fn() -> Uncertainty,
    ) {
        let ids = OverlapType::find(resource_type)
            .into_iter()
            .flat_map(|it| &it.rules);
        for rule in ids
            .map(|id| id.rule())
            .filter(|it| it.role == OverlapRole::Slot)
        {
            if !self
                .unknown_slots
                .iter()
                .any(|(known, _)| std::ptr::eq(*known, rule))
            {
                self.unknown_slots.push((rule, uncertainty().into()));
            }
        }
    }

    /// Marks each destroyed slot as uncertain if the same apply may fill it again, and returns the
    /// gaps.
    pub(crate) fn finish(self, uses: &mut [OverlapUse]) -> KeyGaps {
        for used in uses.iter_mut().filter(|it| it.action == Action::Destroy) {
            if let Some((_, uncertainty)) = self
                .unknown_slots
                .iter()
                .find(|(it, _)| it.may_meet(used.rule()))
            {
                used.uncertainty = Some(uncertainty.clone());
            }
        }
        self.gaps
    }

    /// Whether the resource comes from the provider that the rules were written for and, if it is
    /// in the state, is a current object with the attributes that keys need.
    fn is_readable(&self, row: &OverlapRow) -> bool {
        let applies = |source: &str| self.registry.has_keys(&row.address.resource_type, source);
        if let Some(record) = row.record {
            return applies(&record.row.provider)
                && record.row.deposed.is_none()
                && record.inventory_verdict().is_none()
                && !record.row.attributes.missing.overlaps;
        }
        if let Some(after) = row.change.and_then(|change| change.entry.after.as_ref()) {
            return applies(&after.row.provider);
        }
        self.configured_source(row)
            .is_some_and(|source| applies(&source))
    }

    fn configured_source(&self, row: &OverlapRow) -> Option<String> {
        let id = row.resolved.resource_id?;
        let module = &self.stack.tree.as_ref()?.nodes()[id.module_node].module;
        module.provider_source(&module.provider_of(self.stack.resource(id))?.name)
    }
}
