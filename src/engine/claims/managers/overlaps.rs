//! Finds *overlaps*: resources in different stacks that interfere with each other even though they
//! don't share an identity.
//!
//! ```hcl
//! # billing
//! resource "aws_s3_bucket_notification" "invoices" { bucket = "acme-uploads" }
//!
//! # media
//! resource "aws_s3_bucket_notification" "thumbnails" { bucket = "acme-uploads" }
//! ```
//!
//! A bucket has a single notification configuration, so each apply overwrites the other stack's. If
//! both states recorded the same identity for these resources, they would be a duplicate. Without
//! one, only the `bucket` argument reveals the conflict. Overlaps come in three forms:
//!
//! - A **slot** holds one thing, such as these notifications or a unique name. A data source that
//!   looks it up is a **reader**.
//! - A **list** is authoritative for all **children** of an object. The `route` blocks in an
//!   `aws_route_table` delete another stack's `aws_route`.
//! - A **parent** has **contents**. Deleting a DNS zone either deletes another stack's records or
//!   fails because of them.
//!
//! Planning produces an `OverlapUse` for each of these roles that a
//! [row](gantrycd_identity::StateRow) plays. Its **key** is a hash of the attributes that identify
//! the slot, list or parent, in this case `bucket`. Detection then takes three steps:
//!
//! 1. `update_overlaps` selects the changed keys that several stacks use.
//! 2. `find_overlaps` collects all uses of one key, and tries each of them as the cause.
//! 3. `slot_overlap`, `list_overlap`, `parent_overlap` and `read_overlap` determine what that cause
//!    does, and to which resources.

use std::cell::{LazyCell, OnceCell};
use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::overlap::{OverlapEffect, OverlapKey, OverlapRole};
use gantrycd_inputs::project::{OtherClaim, StackId, StateIdentity};
use gantrycd_plan::{Action, OnConflict, OverlapUse, overlap_uses_of_row};
use rayon::prelude::*;

use crate::index::ClaimIndex;
use crate::index::facts::{ObjectUse, StackFacts, UseRole};
use crate::index::keys::{ChangedKeys, KeyKind};
use crate::index::packed_uses::UseKey;
use crate::index::table::ClaimEntry;
use crate::model::{
    AffectedConsumer, AffectedConsumers, Conflict, ConflictSubject, Harm, HarmUncertainty, RowRef,
    Timing, Usage, harm,
};

/// For keys with at most this many users, comparing their states pairwise is faster than
/// precomputing which states are distinct.
const MAX_PAIRED_USERS: usize = 16;

/// A resource or data source that uses a slot, list or parent, together with its stack's facts.
#[derive(Clone, Copy)]
pub(crate) struct KeyUser<'a> {
    pub(crate) stack: &'a StackFacts,
    pub(crate) used: &'a OverlapUse,
    /// The objects that the resource instance manages or reads. Empty if it has no identity.
    objects: &'a [UseKey],
    /// Whether the stack is known not to share its state with any other user of the key. Only
    /// computed for keys with many users.
    has_own_state: bool,
    /// Whether the resource has an ignore comment.
    is_ignored: bool,
}

/// All uses of one key across all stacks, such as a DNS zone and its records. `all` is sorted by
/// stack and row, and the other fields refer to uses by their index in it.
struct KeyUsers<'a> {
    all: Vec<KeyUser<'a>>,
    /// The uses by resources that may still exist after their stack's next apply.
    staying: Vec<usize>,
    /// The uses by data sources that may still exist after their stack's next apply.
    readers: Vec<usize>,
    /// `all` converted to affected consumers, without each use's uncertainty (index 0) and with it
    /// (index 1). The conflicts for this key share these two lists.
    consumers: [OnceCell<Arc<[AffectedConsumer]>>; 2],
}

impl<'a> KeyUsers<'a> {
    fn new(mut all: Vec<KeyUser<'a>>) -> Self {
        if all.len() > MAX_PAIRED_USERS {
            let by_stack = all.chunk_by(|a, b| a.stack.id == b.stack.id);
            let states: Vec<_> = by_stack.map(|users| &users[0].stack.state).collect();
            let separate = StateIdentity::find_separate(states.into_iter());
            for (users, is_separate) in all
                .chunk_by_mut(|a, b| a.stack.id == b.stack.id)
                .zip(separate)
            {
                for user in users {
                    user.has_own_state = is_separate;
                }
            }
        }
        let staying = (0..all.len()).filter(|at| all[*at].used.stays());
        let (readers, staying) =
            staying.partition(|at| all[*at].used.role() == OverlapRole::Reader);
        Self {
            staying,
            readers,
            consumers: Default::default(),
            all,
        }
    }

    /// Returns the `candidates` that satisfy `is_harmed` and can conflict with `cause`.
    fn find_harmed(
        &self,
        cause: &KeyUser<'a>,
        candidates: &[usize],
        is_harmed: impl Fn(&KeyUser<'a>) -> bool,
    ) -> Vec<usize> {
        let mut harmed = candidates.to_vec();
        harmed.retain(|at| is_harmed(&self.all[*at]) && cause.can_conflict_with(&self.all[*at]));
        harmed
    }

    /// Converts the `harmed` uses into one affected consumer per row. A consumer is only marked as
    /// new if all of its affected uses are new.
    fn select_consumers(&self, harm: Harm, mut harmed: Vec<usize>) -> AffectedConsumers {
        harmed.dedup_by(|next, kept| {
            let is_same_row = self.all[*next].row() == self.all[*kept].row();
            if is_same_row && self.all[*kept].used.is_new() {
                *kept = *next;
            }
            is_same_row
        });
        // When two stacks overwrite a slot, it doesn't help that the consumer may drop its
        // resource: doing so would destroy the object for the cause as well.
        let has_uncertainties = harm != Harm::Overwrites;
        let to_affected_consumer = |user: &KeyUser| {
            // Unknown tags put the whole conflict in doubt, rather than this consumer's need.
            let uncertainty = (user.used.uncertainty.as_deref())
                .filter(|_| has_uncertainties && !user.used.has_unknown_tags());
            AffectedConsumer {
                uncertainty: match user.used.role() {
                    _ if user.is_ignored => Some(HarmUncertainty::Ignored),
                    OverlapRole::Content => user.stack.reader_uncertainty(uncertainty),
                    _ => uncertainty.cloned().map(HarmUncertainty::Use),
                },
                ..AffectedConsumer::new(user.row(), user.used.is_new())
            }
        };
        let list = self.consumers[usize::from(has_uncertainties)]
            .get_or_init(|| self.all.iter().map(to_affected_consumer).collect());
        AffectedConsumers::select(list, &harmed)
    }
}

/// Recomputes the overlaps of the `changed` keys, and returns those whose overlaps are different
/// now.
pub(crate) fn update_overlaps(claims: &mut ClaimIndex, changed: &ChangedKeys) -> Vec<OverlapKey> {
    // A changed key must be examined if several stacks use it, or if it had an overlap before.
    let old_keys = changed.old.iter().map(|entry| entry.hash.into());
    let shared =
        [&changed.old, &changed.new].map(|it| claims.keys[KeyKind::Overlap].filter_shared(it));
    let shared = shared
        .iter()
        .flat_map(|it| it.chunk_by(|a, b| a.hash == b.hash));
    let shared = shared.map(|entries| entries[0].hash.into());
    let keys: BTreeSet<_> = shared
        .filter(|key| has_several_stacks(claims, *key))
        .chain(old_keys.filter(|key| claims.overlaps.contains_key(key)))
        .collect();
    let changed: Vec<_> = keys
        .into_par_iter()
        .map(|key| (key, find_overlaps(claims, key)))
        .filter(|(key, overlaps)| overlaps_of_key(claims, *key) != overlaps)
        .collect();
    let mut keys = Vec::new();
    for (key, overlaps) in changed {
        if overlaps.is_empty() {
            claims.overlaps.remove(&key);
        } else {
            claims.overlaps.insert(key, overlaps.into());
        }
        keys.push(key);
    }
    keys
}

/// Returns the keys used by a stack that have an overlap, even if it is between other stacks.
pub(crate) fn overlapping_keys(
    claims: &ClaimIndex,
    facts: &StackFacts,
) -> impl Iterator<Item = OverlapKey> {
    let keys = facts
        .overlap_uses
        .iter()
        .chain(&*facts.ignored_overlap_uses)
        .map(|used| used.key);
    keys.filter(|key| claims.overlaps.contains_key(key))
}

pub(crate) fn has_several_stacks(claims: &ClaimIndex, key: OverlapKey) -> bool {
    let entries = claims.keys[KeyKind::Overlap].with_hash(key.into());
    entries.first().map(|it| it.stack) != entries.last().map(|it| it.stack)
}

pub(crate) fn overlaps_of_key(claims: &ClaimIndex, key: OverlapKey) -> &[Conflict] {
    claims.overlaps.get(&key).map_or(&[], |overlaps| overlaps)
}

/// Returns the users of a key, sorted by stack and row. Resources with an ignore comment are
/// excluded.
pub(crate) fn key_users(claims: &ClaimIndex, key: OverlapKey) -> impl Iterator<Item = KeyUser<'_>> {
    users_of_entries(
        claims,
        key,
        claims.keys[KeyKind::Overlap].with_hash(key.into()),
    )
}

/// Returns the [users of a key](key_users) within one stack.
pub(crate) fn key_users_in(
    claims: &ClaimIndex,
    key: OverlapKey,
    stack: StackId,
) -> impl Iterator<Item = KeyUser<'_>> {
    let all = claims.keys[KeyKind::Overlap].with_hash(key.into());
    let rest = &all[all.partition_point(|entry| entry.stack < stack)..];
    users_of_entries(
        claims,
        key,
        &rest[..rest.partition_point(|entry| entry.stack == stack)],
    )
}

/// Returns the users of a key that have an ignore comment.
pub(crate) fn ignored_key_users(
    claims: &ClaimIndex,
    key: OverlapKey,
) -> impl Iterator<Item = KeyUser<'_>> {
    claims.keys[KeyKind::Overlap]
        .with_hash(key.into())
        .iter()
        .flat_map(move |entry| {
            let stack = claims.facts(entry.stack);
            overlap_uses_of_row(&stack.ignored_overlap_uses, entry.row)
                .iter()
                .filter(move |used| used.key == key)
                .map(move |used| KeyUser {
                    objects: stack.ignored_objects.keys_of(used.row),
                    is_ignored: true,
                    ..KeyUser::new(stack, used)
                })
        })
}

/// Extends `users` with the ignored resources whose object already exists. Returns `None` if there
/// are none, or if no user removes the slot, list or parent.
fn users_with_ignored<'a>(
    claims: &'a ClaimIndex,
    key: OverlapKey,
    users: &[KeyUser<'a>],
) -> Option<KeyUsers<'a>> {
    users.iter().find(|user| user.used.is_removal())?;
    let ignored = ignored_key_users(claims, key);
    let mut all: Vec<_> = ignored
        .filter(|user| user.used.action != Action::Create)
        .collect();
    if all.is_empty() {
        return None;
    }
    all.extend(users);
    all.sort_by_key(KeyUser::row);
    Some(KeyUsers::new(all))
}

fn users_of_entries<'a>(
    claims: &'a ClaimIndex,
    key: OverlapKey,
    entries: &'a [ClaimEntry],
) -> impl Iterator<Item = KeyUser<'a>> {
    entries.iter().flat_map(move |entry| {
        let stack = claims.facts(entry.stack);
        overlap_uses_of_row(&stack.overlap_uses, entry.row)
            .iter()
            .filter(move |used| used.key == key)
            .map(move |used| KeyUser::new(stack, used))
    })
}

/// Finds all overlaps under one key, sorted by cause. Each use is tried as the cause, with the
/// logic for its role.
fn find_overlaps(claims: &ClaimIndex, key: OverlapKey) -> Vec<Conflict> {
    let users: Vec<_> = key_users(claims, key).collect();
    let with_ignored = users_with_ignored(claims, key, &users);
    // If all rows share one identity, the checks for duplicates and broken readers cover them.
    if with_ignored.is_none()
        && users
            .iter()
            .all(|user| user.has_only_identity_of(&users[0]))
    {
        return Vec::new();
    }
    // Uses with equal entries may share a slot, as thousands of subnets in the same VPC do.
    if with_ignored.is_none()
        && users
            .iter()
            .all(|user| user.used.shares_slot_with(users[0].used))
    {
        return Vec::new();
    }
    let users = KeyUsers::new(users);
    // Hundreds of stacks can hold the same unique name without conflict. Leaving them out of each
    // other's candidates avoids a quadratic comparison.
    let unsettled = users
        .staying
        .iter()
        .filter(|at| !users.all[**at].keeps_unique_name());
    let unsettled = LazyCell::new(|| unsettled.copied().collect::<Vec<_>>());
    let conflicts = users.all.iter().flat_map(|cause| {
        let conflict = match cause.used.role() {
            OverlapRole::Slot if cause.keeps_unique_name() => {
                cause.slot_overlap(&users, &unsettled)
            }
            OverlapRole::Slot => cause.slot_overlap(&users, &users.staying),
            OverlapRole::List => cause.list_overlap(&users),
            OverlapRole::Parent => cause.parent_overlap(&users),
            OverlapRole::Child | OverlapRole::Content | OverlapRole::Reader => None,
        };
        let conflict = conflict.or_else(|| cause.ignored_loss(with_ignored.as_ref()?));
        conflict.into_iter().chain(cause.read_overlap(&users))
    });
    conflicts.collect()
}

impl<'a> KeyUser<'a> {
    pub(crate) fn new(stack: &'a StackFacts, used: &'a OverlapUse) -> Self {
        let objects = stack.objects.keys_of(used.row);
        Self {
            stack,
            used,
            objects,
            has_own_state: false,
            is_ignored: false,
        }
    }

    pub(crate) fn row(&self) -> RowRef {
        RowRef {
            stack: self.stack.id,
            row: self.used.row,
        }
    }

    /// Determines how this resource affects the `candidates` in the same slot. Creating it either
    /// fails or takes the slot over, keeping it overwrites the others, and deleting it empties the
    /// slot for everyone.
    fn slot_overlap(&self, users: &KeyUsers<'a>, candidates: &[usize]) -> Option<Conflict> {
        let action = self.used.action;
        let effect = self.used.effect;
        let is_loss = action == Action::Destroy;
        // If the same stack fills the slot again, the order of deletion and creation is unknown, so
        // the slot may not end up empty.
        if is_loss && (self.used.is_renamed() || self.is_recreated_in_same_stack(&users.all))
            || !is_loss && effect == OverlapEffect::Shares
        {
            return None;
        }
        let on_conflict = Some(match effect {
            OverlapEffect::Fails => OnConflict::Fails,
            _ => OnConflict::Adopts,
        });
        // A replacement fills the slot again, so for the other stacks it amounts to an overwrite.
        let action = if action == Action::Replace {
            Action::Update
        } else {
            action
        };
        let harm = harm(action, Usage::Manages { on_conflict })?;
        let others = users.find_harmed(self, candidates, |other| match action {
            Action::Create | Action::Import => true,
            _ if other.used.action == Action::Import => is_loss,
            // Two existing objects can't have the same unique name, so one of the states must be
            // outdated.
            _ if effect == OverlapEffect::Fails && self.has_id() && other.has_id() => false,
            _ => !other.used.is_new(),
        });
        self.overlap(users, harm, others)
    }

    /// Finds the resources with an ignore comment whose object is destroyed by this use. The
    /// comment suppresses every other kind of overlap.
    fn ignored_loss(&self, users: &KeyUsers<'a>) -> Option<Conflict> {
        let conflict = match self.used.role() {
            _ if !self.used.is_removal() => None,
            OverlapRole::Slot => self.slot_overlap(users, &users.staying),
            OverlapRole::Parent => self.parent_overlap(users),
            OverlapRole::List => self.list_overlap(users),
            OverlapRole::Child | OverlapRole::Content | OverlapRole::Reader => None,
        };
        conflict.filter(|conflict| conflict.harm == Some(Harm::Destroys))
    }

    /// Finds the data sources that read the slot this resource empties. They are unaffected if a
    /// new resource fills the slot again.
    fn read_overlap(&self, users: &KeyUsers<'a>) -> Option<Conflict> {
        let is_emptied =
            self.used.action == Action::Destroy && self.used.role() == OverlapRole::Slot;
        let is_filled_again = || {
            users
                .staying
                .iter()
                .any(|at| users.all[*at].used.action == Action::Create)
        };
        if !is_emptied || users.readers.is_empty() || is_filled_again() {
            return None;
        }
        let readers = users
            .readers
            .iter()
            .map(|at| &users.all[*at])
            .filter(|it| self.can_conflict_with(it));
        let uncertainty = |user: &Self| user.used.uncertainty.as_deref().cloned();
        let consumers: Vec<_> = readers
            .clone()
            .map(|reader| AffectedConsumer {
                uncertainty: (reader
                    .stack
                    .has_empty_state
                    .then_some(HarmUncertainty::EmptyState))
                .or_else(|| uncertainty(reader).map(HarmUncertainty::Use))
                .or_else(|| uncertainty(self).map(HarmUncertainty::Successor)),
                ..AffectedConsumer::new(reader.row(), reader.used.is_new())
            })
            .collect();
        let effects = readers.map(|reader| reader.used.effect);
        let effect = effects.max_by_key(|effect| *effect == OverlapEffect::Fails)?;
        Some(Conflict {
            subject: ConflictSubject::Overlap(OverlapUse {
                effect,
                ..self.used.clone()
            }),
            causes: [self.row().into()].into(),
            harm: Some(Harm::Breaks),
            consumers: consumers.into(),
            timing: Timing::AfterApply,
        })
    }

    /// Finds the resources whose entries are missing from this list, and are therefore deleted when
    /// the list is applied. An example is an `aws_route` that isn't among its table's `route`
    /// blocks.
    fn list_overlap(&self, users: &KeyUsers<'a>) -> Option<Conflict> {
        if self.used.action == Action::Destroy && self.is_recreated_in_same_stack(&users.all) {
            return None;
        }
        let listed = self.used.entries();
        let others = users.find_harmed(self, &users.staying, |other| {
            let mut entries = other.used.entries().iter();
            entries.any(|entry| !listed.iter().any(|it| it.may_equal(entry)))
                && !self.competes_for_slot_with(other)
        });
        self.overlap(users, Harm::Destroys, others)
    }

    /// If the apply destroys or replaces this parent, finds what other stacks have inside it. Those
    /// contents are either destroyed with it, make the apply fail, or remain but stop working.
    fn parent_overlap(&self, users: &KeyUsers<'a>) -> Option<Conflict> {
        if !matches!(self.used.action, Action::Destroy | Action::Replace) {
            return None;
        }
        // Skip stacks that manage the parent too. The duplicate finding already says that they lose
        // it.
        let managers = users
            .all
            .iter()
            .filter(|user| user.used.role() == OverlapRole::Parent);
        let managers = managers.filter(|user| user.used.stays() && user.has_identity_of(self));
        let managers: BTreeSet<_> = managers.map(|user| user.stack.id).collect();
        // If some resource still provides a parent with this key, new contents can go into that
        // one.
        let has_successor = users
            .staying
            .iter()
            .any(|at| users.all[*at].used.role() == OverlapRole::Parent);
        let mut contents = users.find_harmed(self, &users.staying, |other| {
            other.used.role() == OverlapRole::Content
                // Imported contents already exist, so only those that are yet to be created can
                // avoid the loss.
                && (other.used.action != Action::Create
                    || !has_successor && other.used.uncertainty.is_none())
                && (other.used.effect != OverlapEffect::Breaks || !has_successor)
                && !managers.contains(&other.stack.id)
        });
        // A stack with an empty state may never be applied again. It only warrants a note, and is
        // left out if other stacks are affected.
        let is_in_use = |at: &usize| !users.all[*at].stack.has_empty_state;
        if contents.iter().any(is_in_use) {
            contents.retain(is_in_use);
        }
        // The outcome depends on the contents. A single one that blocks deletion makes the apply
        // fail.
        let has_content = |effect| {
            contents
                .iter()
                .any(|at| users.all[*at].used.effect == effect)
        };
        let may_refuse = has_content(OverlapEffect::DeletesOrFails);
        let is_refused = has_content(OverlapEffect::Fails)
            || may_refuse && self.used.effect == OverlapEffect::Fails;
        let is_user = |at: &usize| users.all[*at].used.effect == OverlapEffect::Breaks;
        if self.used.is_renamed() || contents.iter().all(is_user) {
            return self.overlap(users, Harm::Breaks, contents);
        }
        let harm = if is_refused {
            Harm::Fails
        } else {
            Harm::Destroys
        };
        let mut conflict = self.overlap(users, harm, contents)?;
        if may_refuse && self.used.rule().protected_by.is_none() {
            conflict.subject = ConflictSubject::Overlap(OverlapUse {
                effect: OverlapEffect::DeletesOrFails,
                ..self.used.clone()
            });
        }
        Some(conflict)
    }

    /// Builds a conflict with this use as its cause, or returns `None` if `harmed` is empty.
    fn overlap(&self, users: &KeyUsers, harm: Harm, harmed: Vec<usize>) -> Option<Conflict> {
        let is_recorded =
            !self.used.is_new() && harmed.iter().any(|at| !users.all[*at].used.is_new());
        (!harmed.is_empty()).then(|| Conflict {
            subject: ConflictSubject::Overlap(self.used.clone()),
            causes: [self.row().into()].into(),
            harm: Some(harm),
            consumers: users.select_consumers(harm, harmed),
            timing: Timing::new(is_recorded, true),
        })
    }

    /// Whether this use can form an overlap with `other`. They must be in different states and
    /// possibly on the same API server, and must share neither an identity nor an entry that lets
    /// them share the slot.
    pub(crate) fn can_conflict_with(&self, other: &Self) -> bool {
        let has_other_state = if self.has_own_state && other.has_own_state {
            !std::ptr::eq(self.stack, other.stack)
        } else {
            !other.stack.state.is_same(&self.stack.state)
                && !self.may_repeat(other)
                && !other.may_repeat(self)
        };
        // A secondary key only exists to match a new resource with a recorded one. Two new or two
        // recorded resources already match through their primary keys.
        let is_repeated = self.used.is_alternative_key()
            && other.used.is_alternative_key()
            && self.used.is_new() == other.used.is_new();
        has_other_state
            && !is_repeated
            && !self
                .stack
                .is_apart(self.used.row, other.stack, other.used.row)
            && !self.has_identity_of(other)
            && !self.used.shares_slot_with(other.used)
    }

    /// Whether this use's own stack creates or imports a resource with the same role among `users`,
    /// for example to fill the slot again.
    pub(crate) fn is_recreated_in_same_stack(&self, users: &[Self]) -> bool {
        users.iter().any(|user| {
            user.stack.id == self.stack.id
                && user.used.is_new()
                && user.used.role() == self.used.role()
        })
    }

    /// Whether this list and `other` also overwrite each other's slot, as two IAM bindings for one
    /// role do. That conflict is reported instead, because no list entry can resolve it.
    fn competes_for_slot_with(&self, other: &Self) -> bool {
        let slots = |user: &Self| {
            let uses = overlap_uses_of_row(&user.stack.overlap_uses, user.used.row).iter();
            uses.filter(|it| it.role() == OverlapRole::Slot && it.effect == OverlapEffect::Adopts)
        };
        other.used.role() == OverlapRole::List
            && slots(self).any(|own| slots(other).any(|it| it.key == own.key))
    }

    /// Whether this is a new resource that may really be `other`, because the two stacks may turn
    /// out to write the same state.
    fn may_repeat(&self, other: &Self) -> bool {
        let claim = OtherClaim {
            // Overlap uses don't store an address, so make the assumption that avoids a finding.
            has_same_address: true,
            is_recorded: !other.used.is_new(),
            is_declared: false,
        };
        self.used.is_new() && self.stack.state.may_repeat(&other.stack.state, claim)
    }

    /// Whether this is an existing object that keeps its unique name. Two such uses never conflict
    /// with each other.
    fn keeps_unique_name(&self) -> bool {
        let used = self.used;
        used.effect == OverlapEffect::Fails && used.stays() && !used.is_new() && self.has_id()
    }

    /// Whether `other` has exactly one identity, and this resource shares it.
    fn has_only_identity_of(&self, other: &Self) -> bool {
        other.objects.len() == 1 && self.has_identity_of(other)
    }

    fn has_id(&self) -> bool {
        !self.objects.is_empty()
    }

    /// Whether both resource instances manage the same object or look it up by name, in which case
    /// another check reports them.
    pub(crate) fn has_identity_of(&self, other: &Self) -> bool {
        let is_named = |object: &&ObjectUse| match &object.role {
            UseRole::Manager(_) => true,
            UseRole::Reader(reader) => reader.name.is_some(),
        };
        let has_hash = |own: &UseKey| other.objects.iter().any(|it| it.hash == own.hash);
        // Compare hashes first, to avoid unpacking rows that can't match.
        if !self.objects.iter().any(has_hash) {
            return false;
        }
        let [own, others] = [self, other].map(|user| {
            if user.is_ignored {
                user.stack.ignored_objects.of_row(user.used.row)
            } else {
                user.stack.uses_of_row(user.used.row)
            }
        });
        own.iter().filter(is_named).any(|own| {
            others
                .iter()
                .filter(is_named)
                .any(|it| it.id == own.id && it.key() == own.key())
        })
    }
}
