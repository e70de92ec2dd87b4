//! Applies a resource type's overlap rules to one [row](gantrycd_identity::StateRow), to find out
//! what it may conflict with in other stacks, before and after the next apply.
//!
//! ```hcl
//! # Before the edit, the bucket was "acme-logs".
//! resource "aws_s3_bucket_policy" "main" { bucket = "acme-audit" }
//! ```
//!
//! A bucket has only one policy, so the policy fills a *slot*, identified by a *key* hashed from
//! the bucket name. This edit produces two *uses*, each pairing a key with an action: the apply
//! destroys the old bucket's policy and creates one for the new bucket. Either can affect another
//! stack with the same key.
//!
//! The same mechanism covers *lists* that own all of an object's children (a route table's inline
//! routes), and *parents* with their *contents* (a DNS zone and its records).

mod alternative_keys;
mod dns_names;
mod finder;
mod readers;

use std::cell::{Cell, OnceCell, RefCell};
use std::sync::Arc;

use gantrycd_identity::overlap::{
    KeyInput, KeySource, KeyValues, ListEntry, OverlapEffect, OverlapKey, OverlapRole, OverlapRule,
    OverlapType, RuleId,
};
use gantrycd_identity::template::as_flag;
use gantrycd_identity::{
    Address, IdHash, OnConflict, PlacementPart, ProviderRules, ResourceType, SENSITIVE, find_ids,
};
use gantrycd_inputs::project::RowId;
use gantrycd_inputs::published::PublishedOverlap;
use gantrycd_inputs::state::RecordedRow;
use gantrycd_inputs::state::saved_plan::ResourceChange;
use gantrycd_language::eval::{Hole, HoleKind, has_hole_of, has_holes};
use smallvec::SmallVec;

use super::configuration::may_ignore_list;
use crate::evaluation::PlannedObject;
use crate::model::{
    Action, IdentityAfter, KeyScope, OverlapUse, ResolvedRow, StackContext, UseDetails,
    planned_argument,
};

use super::{StackConfiguration, values};

pub(crate) use finder::OverlapFinder;

type Keys = SmallVec<OverlapKey, 1>;

/// A resource instance, with everything known about its next apply.
pub(crate) struct OverlapRow<'a> {
    pub position: RowId,
    /// The address after applying `moved` blocks.
    pub address: &'a Address,
    pub resolved: &'a ResolvedRow,
    pub record: Option<&'a RecordedRow>,
    pub change: Option<PlannedChange<'a>>,
    /// Whether to resolve references to other objects when checking if a key was edited. This is
    /// off by default because it is slow.
    pub resolves_references: bool,
}

impl<'a> OverlapRow<'a> {
    pub(crate) fn new(stack: &'a StackContext, position: RowId, resolved: &'a ResolvedRow) -> Self {
        Self {
            position,
            address: resolved.planned_address(),
            resolved,
            record: stack.record(position),
            change: None,
            resolves_references: false,
        }
    }
}

/// A resource's entry in a saved Terraform or OpenTofu plan.
#[derive(Clone, Copy)]
pub(crate) struct PlannedChange<'a> {
    pub entry: &'a ResourceChange,
    pub object: &'a dyn PlannedObject,
}

/// Computes one resource instance's overlap keys from its state, its configuration or a saved plan.
struct RowReader<'a, 'c> {
    stack: &'a StackContext,
    configuration: Option<&'a StackConfiguration<'c>>,
    row: &'a OverlapRow<'a>,
    provider: &'static ProviderRules,
    /// Whether a hole for a data source result was needed. See [`UseDetails::has_lookup`].
    has_lookup: Cell<bool>,
    /// The names of the arguments that make up the ID in the state.
    id_arguments: OnceCell<SmallVec<&'static str, 4>>,
    /// A cache of evaluated inputs, since a type's rules read the same few arguments repeatedly.
    evaluated: RefCell<SmallVec<(KeyInput, KeyValues<'a>), 4>>,
}

impl<'a> RowReader<'a, '_> {
    /// Adds a use for each key that the resource has under one rule, before or after the apply.
    fn add_uses(&self, id: RuleId, uses: &mut SmallVec<OverlapUse, 4>) {
        let rule = id.rule();
        let action = self.row.resolved.change.action;
        // Exit early, since few resources that support an inline list actually set one.
        let list = self.list_entries(rule);
        if rule.role == OverlapRole::List && list.is_none() && !rule.clears {
            return;
        }
        let recorded = |it| self.recorded(it);
        let planned = |it| self.planned(it);
        let mut old = match self.row.record {
            Some(_) => rule.keys(&recorded),
            None => Keys::new(),
        };
        let hidden = self.find_hidden_ids(rule, old.is_empty());
        old.extend(hidden.iter().map(|id| rule.key_of_hidden_id(*id)));
        if old.is_empty() && !self.is_new_object() {
            return;
        }
        let new = match action {
            _ if self.row.resolved.change.identity_after == IdentityAfter::Gone => Keys::new(),
            _ if self.is_new_object() => rule.keys(&planned),
            _ if rule.role == OverlapRole::Parent && self.gets_generated_id() => Keys::new(),
            _ if self.is_replaced_by_non_key_argument(rule) => Keys::new(),
            _ if rule.role == OverlapRole::Content && !hidden.is_empty() => self
                .find_other_parent(rule, &hidden)
                .unwrap_or_else(|| old.clone()),
            _ if self.may_change(rule) => {
                self.edited_keys(rule, &old).unwrap_or_else(|| old.clone())
            }
            _ => old.clone(),
        };
        let started = new.iter().filter(|key| !old.contains(key));
        for &key in old.iter().chain(started) {
            let is_renamed = !new.contains(&key) && self.is_renamed(rule, key);
            let (action, source): (_, KeySource) = match (old.contains(&key), new.contains(&key)) {
                (true, true) => (action, &planned),
                (true, false) if is_renamed => (Action::Destroy, &recorded),
                (true, false) => (self.removed_key_action(rule), &recorded),
                (false, _) if action == Action::Import => (action, &planned),
                (false, _) => (Action::Create, &planned),
            };
            let is_ignored_list = new.contains(&key) && self.leaves_list_alone(rule, action);
            let entries = match (rule.role, &list) {
                (OverlapRole::List, Some(entries)) if is_ignored_list && entries.is_empty() => {
                    continue;
                }
                (OverlapRole::List, Some(entries)) if new.contains(&key) => entries.clone(),
                (OverlapRole::List, _) if action == Action::Destroy && rule.clears => Vec::new(),
                (OverlapRole::List, _) => continue,
                (OverlapRole::Child, _) => rule.entries(source).into_vec(),
                (OverlapRole::Slot, _) if rule.has_entries() => rule.entries(source).into_vec(),
                _ => Vec::new(),
            };
            let description = (!old.contains(&key)).then(|| self.describe(rule, source));
            let scope = self.find_scope(
                rule,
                if old.contains(&key) {
                    &recorded
                } else {
                    source
                },
            );
            let has_details =
                description.is_some() || !entries.is_empty() || scope.is_some() || is_renamed;
            let details = has_details.then(|| UseDetails {
                scope,
                entries: entries.into(),
                description: description.unwrap_or_default().into(),
                has_lookup: self.has_lookup.get(),
                is_alternative_key: false,
                is_renamed,
                is_ignored_list,
            });
            uses.push(OverlapUse {
                row: self.row.position,
                key,
                rule: id,
                action: if is_renamed {
                    action
                } else {
                    self.limit_removal(rule, action)
                },
                effect: self.effect(rule, action),
                details: details.map(Arc::new),
                uncertainty: None,
            });
        }
    }

    /// Extracts the scope, such as the account, from a rule's key. See [`UseDetails::scope`].
    fn find_scope(&self, rule: &OverlapRule, source: KeySource) -> Option<KeyScope> {
        let is_slot = rule.role == OverlapRole::Slot;
        // Even without scope settings here, an endpoint that points to another stack's cluster can
        // inherit that stack's label.
        let may_have_label = !self.stack.scopes.is_empty() || !self.provider.has_identities();
        if !is_slot && !may_have_label || !rule.has_scope() {
            return None;
        }
        let scope = Cell::new(None);
        let keys = rule.keys(&|input| {
            if !self.is_scope(input) {
                return source(input);
            }
            scope.set(source(input).into_iter().next().flatten());
            values::known(Some(Hole::SCOPE.as_str()))
        });
        let scope = self
            .declared_label()
            .map(Into::into)
            .or(scope.take())
            .filter(|it| is_slot || has_holes(it))?;
        Some(KeyScope {
            scope: scope.into(),
            unscoped_key: if is_slot { keys.first().copied() } else { None },
        })
    }

    /// Returns a hole for the endpoint's label, if the user set one. The hole keeps
    /// the key local to this repository, even if the label could also be an owner's name.
    fn declared_label(&self) -> Option<String> {
        self.provider.endpoint()?;
        let value = self.placement(PlacementPart::Declared).pop()??;
        (!self.provider.behavior.is_scope_id(&value)).then(|| HoleKind::Label.hole(&value))
    }

    fn is_scope(&self, input: KeyInput) -> bool {
        input == KeyInput::Placement(PlacementPart::Account)
            || matches!(
                input,
                KeyInput::Provider(path) if self.provider.behavior.is_scope_argument(path)
            )
    }

    /// Returns the ID hashes that match a parent with contents whose state marks the parent's ID as
    /// sensitive. A parent only needs them if it is being removed.
    fn find_hidden_ids(&self, rule: &OverlapRule, lacks_keys: bool) -> Vec<IdHash> {
        let Some(RecordedRow { row, .. }) = self.row.record else {
            return Vec::new();
        };
        let is_hidden = |name: &str| {
            row.attributes.text(name).is_some_and(|it| it == SENSITIVE)
                && rule.naming_attributes().any(|it| it == name)
        };
        match rule.role {
            OverlapRole::Parent if self.row.resolved.change.action.removes_object() => {
                row.own_ids().collect()
            }
            OverlapRole::Content if lacks_keys && rule.is_unconditional() => {
                let mentions = row.attributes.mentioned_ids();
                let hidden = mentions.filter(|mention| is_hidden(&mention.attribute));
                hidden.map(|mention| mention.id).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the new keys of a contained resource whose parent ID is sensitive in the state, if
    /// its block definitely names a different parent. Only the hashes of the two IDs can be
    /// compared.
    fn find_other_parent(&self, rule: &OverlapRule, hidden: &[IdHash]) -> Option<Keys> {
        let mut ids = Vec::new();
        for path in rule.naming_attributes() {
            if self.recorded(KeyInput::Attribute(path)).contains(&None) {
                for text in self.edited_argument(path)? {
                    find_ids(&text?, &mut |id, _| ids.push(id));
                }
            }
        }
        // A plain name yields no ID hash, so it may still refer to the same parent.
        if ids.is_empty() || ids.iter().any(|id| hidden.contains(id)) {
            return None;
        }
        Some(rule.keys(&|input| match input {
            KeyInput::Attribute(path) => self.new_argument(path),
            _ => self.planned(input),
        }))
    }

    /// Builds a use from an overlap published to the organization index. The index holds no
    /// attributes, so edits to the key can't be detected.
    fn published_use(&self, published: &PublishedOverlap) -> Option<OverlapUse> {
        let resolved = self.row.resolved;
        let mut used = OverlapUse::from_published(self.row.position, published)?;
        let rule = used.rule();
        let action = match resolved.change.identity_after {
            IdentityAfter::Gone => self.removed_key_action(rule),
            _ => resolved.change.action,
        };
        if rule.role == OverlapRole::List {
            let cleared = (action == Action::Destroy && rule.clears).then(Vec::new);
            let written = self.list_entries(rule);
            let written = written.filter(|_| !self.leaves_list_alone(rule, action));
            used.details = Some(Arc::new(UseDetails {
                entries: written.or(cleared)?.into(),
                ..UseDetails::default()
            }));
        }
        used.action = self.limit_removal(rule, action);
        used.effect = self.effect(rule, action);
        (used.is_removal() || !self.stack.is_ignored(resolved.resource_id)).then_some(used)
    }

    /// Whether the keys after the apply may differ from those in the state.
    fn may_change(&self, rule: &OverlapRule) -> bool {
        let Some(record) = self.row.record else {
            return true;
        };
        // The planner has already compared the arguments that make up the ID.
        let find = || {
            let names =
                ResourceType::find(&record.row.address.resource_type).recorded_names(&record.row);
            names.iter().map(|name| name.argument).collect()
        };
        let is_compared = |name| self.id_arguments.get_or_init(find).contains(&name);
        (rule.role != OverlapRole::Parent || !self.provider.has_identities())
            && (self.row.resolves_references || !rule.naming_arguments().all(is_compared))
    }

    /// Returns the new keys of an existing object, or `None` unless an edit definitely changes them
    /// from `recorded`.
    fn edited_keys(&self, rule: &OverlapRule, recorded: &Keys) -> Option<Keys> {
        let edited = rule.keys(&|input| self.planned(input));
        if edited.is_empty() || edited == *recorded {
            return None;
        }
        // Prefer the configuration alone, because an edit makes computed attributes in the state
        // stale.
        let configured = rule.keys(&|input| match input {
            KeyInput::Attribute(path) => self.new_argument(path),
            _ => self.planned(input),
        });
        Some(if configured.is_empty() {
            edited
        } else {
            configured
        })
    }

    /// Whether the replacement tables predict that the object is replaced by one with an unknown
    /// ID.
    fn gets_generated_id(&self) -> bool {
        let change = &self.row.resolved.change;
        change.replacement().is_some() && change.identity_after == IdentityAfter::UnknownId
    }

    /// Whether the apply produces a new object, whose keys can't be derived from the state.
    fn is_new_object(&self) -> bool {
        let change = &self.row.resolved.change;
        if change.replacement().is_some() {
            // Most arguments survive a replacement, so the state is still the best evidence for
            // unknown ones.
            return matches!(change.identity_after, IdentityAfter::Changed(_));
        }
        self.row.record.is_none()
            || matches!(
                change.action,
                Action::Replace | Action::Rename | Action::Create
            )
            || change.action == Action::Forget && change.identity_after != IdentityAfter::Unchanged
    }

    /// Decides whether a key that the resource gives up is destroyed or merely forgotten.
    fn removed_key_action(&self, rule: &OverlapRule) -> Action {
        let is_protected = || {
            let block = self
                .row
                .resolved
                .resource_id
                .map(|id| self.stack.resource(id));
            let flags = ["prevent_destroy", "destroy"];
            self.row
                .record
                .is_some_and(|record| record.row.attributes.survives_destroy)
                || block.is_some_and(|it| flags.iter().any(|flag| it.lifecycle(flag).is_some()))
        };
        match self.row.resolved.change.action {
            Action::Destroy | Action::Replace => Action::Destroy,
            // The edited argument forces replacement, which the planner hasn't detected.
            Action::Keep | Action::Update if self.is_replaced(rule) && !is_protected() => {
                Action::Destroy
            }
            _ => Action::Forget,
        }
    }

    /// Whether the edit to a key forces the provider to replace the object.
    fn is_replaced(&self, rule: &OverlapRule) -> bool {
        let is_edited = |path: &&'static str| {
            let input = KeyInput::Attribute(path);
            OverlapType::find(&rule.resource_type).is_some_and(|known| {
                known.normalize(path, self.planned(input))
                    != known.normalize(path, self.recorded(input))
            })
        };
        let mut in_key = rule.replaced_by.iter().filter(|it| rule.is_named_by(it));
        rule.replaces() || self.is_replaced_by_non_key_argument(rule) || in_key.any(is_edited)
    }

    /// Whether an edit to an attribute outside the key forces replacement, as a new name does for
    /// an object keyed by its generated ID.
    fn is_replaced_by_non_key_argument(&self, rule: &OverlapRule) -> bool {
        rule.replacing_attributes_beside_key().any(|path| {
            let Some(keys) = OverlapType::find(&rule.resource_type) else {
                return false;
            };
            let input = KeyInput::Attribute(path);
            let old = keys.normalize(path, self.recorded(input));
            let new = keys.normalize(path, self.planned(input));
            // Which of these attributes exists can depend on the provider version.
            let ([Some(old)], [Some(new)]) = (&old[..], &new[..]) else {
                return false;
            };
            // The provider may store a domain name in a different case or encoding.
            old.is_ascii() && new.is_ascii() && !old.eq_ignore_ascii_case(new)
        })
    }

    /// Whether a key disappears only because the object is renamed in place.
    fn is_renamed(&self, rule: &OverlapRule, key: OverlapKey) -> bool {
        rule.renames
            && matches!(
                self.row.resolved.change.action,
                Action::Keep | Action::Update
            )
            && !self.is_replaced(rule)
            // A key based on a generated ID survives the rename.
            && !rule.keys(&|input| self.planned(input)).contains(&key)
    }

    /// Downgrades a destroy or replace action if the slot or parent may survive it.
    fn limit_removal(&self, rule: &OverlapRule, action: Action) -> Action {
        let may_be = |value: bool| {
            move |name| as_flag(&self.recorded(KeyInput::Attribute(name))) != Some(!value)
        };
        let survives = || {
            rule.survives
                || rule.destroys_with.is_some_and(may_be(false))
                || rule.survives_with.is_some_and(may_be(true))
        };
        match action {
            Action::Destroy if survives() => Action::Forget,
            Action::Replace if rule.role == OverlapRole::Parent && survives() => Action::Update,
            _ => action,
        }
    }

    /// Determines what happens when this action meets another stack's resource with the same key,
    /// such as whether the apply fails or adopts the object.
    fn effect(&self, rule: &OverlapRule, action: Action) -> OverlapEffect {
        if rule.role == OverlapRole::Slot && action == Action::Create && !rule.has_entries() {
            let known = ResourceType::find(&rule.resource_type);
            return match known.adopts(&|input| self.planned(input)) {
                Some(true) => OverlapEffect::Adopts,
                Some(false) => rule.effect,
                None => OverlapEffect::AdoptsIfEqual,
            };
        }
        if !action.removes_object() {
            return rule.effect;
        }
        let Some(path) = rule.protected_by else {
            return rule.effect;
        };
        let setting = self.planned(KeyInput::Provider(path));
        match as_flag(&setting) {
            Some(false) if !setting.is_empty() => OverlapEffect::Deletes,
            Some(_) => OverlapEffect::Fails,
            None => OverlapEffect::DeletesOrFails,
        }
    }

    /// Whether `ignore_changes` keeps the apply from removing other entries from a rule's list.
    ///
    /// Terraform disregards `ignore_changes` when it creates a resource, so a new IAM binding still
    /// replaces the role's members. That takes state to prove, and is harmless if the resource can
    /// only create a new object, whose list starts out empty.
    fn leaves_list_alone(&self, rule: &OverlapRule, action: Action) -> bool {
        let block = self.row.resolved.resource_id;
        if !block.is_some_and(|id| may_ignore_list(self.stack.resource(id), rule)) {
            return false;
        }
        let has_state = self.stack.knows_all_rows() || self.stack.assumed.is_some();
        let mut rules = ResourceType::find(&rule.resource_type).keys.rules.iter();
        let needs_new_object = self.row.resolved.change.on_conflict == Some(OnConflict::Fails)
            || rules.any(|id| {
                id.rule().role == OverlapRole::Slot && id.rule().effect == OverlapEffect::Fails
            });
        action != Action::Create || !has_state || needs_new_object
    }

    /// Returns the entries that the resource puts in a rule's list, or `None` unless it definitely
    /// owns that list after the next apply.
    fn list_entries(&self, rule: &OverlapRule) -> Option<Vec<ListEntry>> {
        let name = rule.list?;
        let row = self.row.resolved;
        if row.change.action == Action::Unknown || row.change.identity_after == IdentityAfter::Gone
        {
            return None;
        }
        if let Some(id) = row.resource_id {
            return self
                .configuration?
                .list(self.stack.resource(id), self.row.address, rule);
        }
        // Without the block, only a planned change proves that the list is configured rather than
        // computed.
        let entry = self.row.change?.entry;
        let after = entry.after.as_ref()?;
        let before = entry.before.as_ref().and_then(|it| it.arguments.get(name));
        let is_list = after.arguments.get(name)?.as_ref()?.is_array();
        let is_changed = is_list && before != after.arguments.get(name);
        is_changed.then(|| values::list_entries(rule, &planned_argument(after, name)))?
    }

    /// Returns the values of one key input before the apply.
    fn recorded(&self, input: KeyInput) -> KeyValues<'a> {
        let Some(record) = self.row.record else {
            return KeyValues::new();
        };
        let own = values::recorded(&record.row, self.row.resolved.recorded_claim(), input);
        match input {
            KeyInput::Placement(part) if own.is_empty() => self.placement(part),
            // Provider arguments are only repeated in a cloud resource's real state, so otherwise
            // read them from the configuration.
            KeyInput::Provider(_)
                if !self.provider.has_identities() || self.stack.assumed.is_some() =>
            {
                self.planned(input)
            }
            KeyInput::Written(path) => self.written_argument(path).unwrap_or(own),
            KeyInput::Service => self.planned(input),
            KeyInput::Host => self.evaluate_once(input, || {
                let host = self.configuration.and_then(|it| it.host(self.row.address));
                values::known(host.as_deref().map(String::from))
            }),
            _ => own,
        }
    }

    /// Returns the values of one key input after the apply.
    fn planned(&self, input: KeyInput) -> KeyValues<'a> {
        let address = self.row.address;
        match input {
            KeyInput::Provider(_) if !self.stack.scopes.is_empty() && self.is_scope(input) => {
                self.placement(PlacementPart::Account)
            }
            KeyInput::Provider(path) => self
                .configuration
                .map_or_else(values::unknown, |it| it.provider_argument(address, path)),
            KeyInput::Attribute(path) if self.is_new_object() => {
                self.evaluate_once(input, || self.new_argument(path))
            }
            KeyInput::Placement(part) if self.is_new_object() => self.placement(part),
            KeyInput::Id if self.is_new_object() => {
                values::provider_id(self.row.resolved.planned_claim())
            }
            KeyInput::Attribute(path) => self.evaluate_once(input, || {
                let recorded = self.recorded(input);
                let edited = self.edited_argument(path);
                // The resolved reference may be the very value that the state hides.
                if self.row.resolves_references && recorded.contains(&None) {
                    return recorded;
                }
                edited
                    .filter(|it| values::differs(it, &recorded))
                    .unwrap_or(recorded)
            }),
            KeyInput::Written(path) if self.row.record.is_none() => {
                self.written_argument(path).unwrap_or_else(values::unknown)
            }
            KeyInput::Service => values::known(address.resource_type.split('_').nth(1)),
            KeyInput::Placement(_) | KeyInput::Id | KeyInput::Written(_) | KeyInput::Host => {
                self.recorded(input)
            }
        }
    }

    /// Evaluates an argument without using variable defaults. Returns `None` if the resource has no
    /// block.
    fn written_argument(&self, path: &str) -> Option<KeyValues<'a>> {
        let block = self.stack.resource(self.row.resolved.resource_id?);
        Some(
            self.configuration?
                .certain_argument(block, self.row.address, path),
        )
    }

    fn new_argument(&self, path: &str) -> KeyValues<'a> {
        if let Some(host) = self.predict_host(path) {
            return values::known(Some(host));
        }
        let configured = || Some(self.configuration?.argument(self.row.address, path));
        let planned = self.argument_in_plan(path).filter(|it| !it.contains(&None));
        let found = planned.or_else(configured).unwrap_or_else(values::unknown);
        if found
            .iter()
            .flatten()
            .any(|it| has_hole_of(HoleKind::Lookup, it))
        {
            self.has_lookup.set(true);
        }
        found
    }

    /// Evaluates an argument of an existing object. Returns `None` if there is nothing to read it
    /// from, or if `ignore_changes` may cover it.
    fn edited_argument(&self, path: &str) -> Option<KeyValues<'a>> {
        if self.stack.plan.is_some() {
            return self.argument_in_plan(path);
        }
        let block = self.stack.resource(self.row.resolved.resource_id?);
        if block.may_ignore_path(path) {
            return None;
        }
        if self.row.resolves_references {
            return self
                .configuration?
                .resolved_argument(self.row.address, path);
        }
        self.written_argument(path)
    }

    fn argument_in_plan(&self, path: &str) -> Option<KeyValues<'a>> {
        let (name, rest) = values::split_path(path);
        let after = self.row.change?.entry.after.as_ref()?;
        if after.known_paths.contains(&path) {
            return Some(OverlapType::recorded_values(&after.row.attributes, path));
        }
        if after.sensitive_arguments.iter().any(|it| **it == *name) {
            return Some(
                self.find_sensitive_id(path)
                    .map_or_else(values::unknown, |(text, _)| text),
            );
        }
        Some(values::at_path(&planned_argument(after, name), rest))
    }

    fn placement(&self, part: PlacementPart) -> KeyValues<'a> {
        self.evaluate_once(KeyInput::Placement(part), || {
            let planned = self.row.change.and_then(|it| it.object.placement(part));
            let value = planned.or_else(|| self.configuration?.placement(self.row.address, part));
            values::known(value.as_deref().map(String::from))
        })
    }

    fn evaluate_once(
        &self,
        input: KeyInput,
        evaluate: impl FnOnce() -> KeyValues<'a>,
    ) -> KeyValues<'a> {
        if let Some((_, known)) = self.evaluated.borrow().iter().find(|(it, _)| *it == input) {
            return known.clone();
        }
        let found = evaluate();
        self.evaluated.borrow_mut().push((input, found.clone()));
        found
    }
}
