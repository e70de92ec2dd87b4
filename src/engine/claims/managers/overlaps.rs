//! Finds the resources of different stacks that harm each other without having one identity.
//!
//! ```hcl
//! # billing
//! resource "aws_s3_bucket_notification" "invoices" { bucket = "acme-uploads" }
//!
//! # media
//! resource "aws_s3_bucket_notification" "thumbnails" { bucket = "acme-uploads" }
//! ```
//!
//! A bucket has one set of notifications, so each apply overwrites that of the other stack.
//! If both states record one identity for these resources, they are a duplicate. Otherwise only
//! `bucket` shows the harm. Such an overlap has one of three forms:
//!
//! - A **slot** holds one thing, such as these notifications or a unique name. A data source can be
//!   its **reader**.
//! - A **list** owns all **children** of an object. The `route` blocks of an `aws_route_table`
//!   delete the `aws_route` of another stack.
//! - A **parent** has **contents**. Deleting a DNS zone deletes the records of another stack, or
//!   fails because of them.
//!
//! The plan of a stack gives a row (a resource instance) one use for each of these roles that it
//! has. The use has a **key**: a hash of the attributes that name the slot, list or parent, here
//! `bucket`. The search has three steps:
//!
//! 1. `update_overlaps` selects the keys that an update touches and that several stacks use.
//! 2. `find_overlaps` collects all uses of one key, and tries each of them as the cause.
//! 3. `slot_overlap`, `list_overlap`, `parent_overlap` and `read_overlap` choose the harm and the
//!    victims of that cause.

use std::cell::{LazyCell, OnceCell};
use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::overlap::{OverlapEffect, OverlapKey, OverlapRole};
use gantrycd_inputs::project::{OtherClaim, StackId, StateIdentity};
use gantrycd_plan::{Action, OnConflict, OverlapUse, overlap_uses_of_row};
use rayon::prelude::*;

use crate::index::facts::{ObjectUse, StackFacts, UseRole};
use crate::index::packed_uses::UseKey;
use crate::index::table::{ClaimEntry, SortedEntries};
use crate::index::{ClaimIndex, FactsChange, OptionalFacts};
use crate::model::{
    AffectedConsumer, AffectedConsumers, Conflict, ConflictSubject, Harm, HarmUncertainty, RowRef,
    Timing, Usage, harm,
};

/// Up to this number of users of a key, comparing their states in pairs is fastest.
const MAX_PAIRED_USERS: usize = 16;

/// One resource or data source in a slot, a list or a parent, with the facts of its stack.
#[derive(Clone, Copy)]
pub(crate) struct KeyUser<'a> {
    pub(crate) stack: &'a StackFacts,
    pub(crate) used: &'a OverlapUse,
    /// The objects of its row.
    objects: &'a [UseKey],
    /// Whether this stack certainly shares its state with no other user of the key.
    has_own_state: bool,
    /// Whether its block has an ignore comment.
    is_ignored: bool,
}

/// All uses of one key, such as a DNS zone and its records in all stacks. They are sorted by stack
/// and row, and the search names them by their positions in `all`.
struct KeyUsers<'a> {
    all: Vec<KeyUser<'a>>,
    /// The uses by resources that a stack may still have after its next apply.
    staying: Vec<usize>,
    /// The uses by data sources that a stack may still have then.
    readers: Vec<usize>,
    /// Each use as a victim: first without its doubt, then with it. All conflicts of the key share
    /// these two lists.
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

    /// Selects the `candidates` that a cause can meet, and that `is_harmed` accepts.
    fn find_harmed(
        &self,
        cause: &KeyUser<'a>,
        candidates: &[usize],
        is_harmed: impl Fn(&KeyUser<'a>) -> bool,
    ) -> Vec<usize> {
        let mut harmed = candidates.to_vec();
        harmed.retain(|at| is_harmed(&self.all[*at]) && cause.can_meet(&self.all[*at]));
        harmed
    }

    /// Turns the harmed uses into one victim for each row. A victim is new only if all its harmed
    /// uses are.
    fn select_consumers(&self, harm: Harm, mut harmed: Vec<usize>) -> AffectedConsumers {
        harmed.dedup_by(|next, kept| {
            let is_same_row = self.all[*next].row() == self.all[*kept].row();
            if is_same_row && self.all[*kept].used.is_new() {
                *kept = *next;
            }
            is_same_row
        });
        // If both states have a slot, a victim that drops it destroys the object of the cause.
        let has_uncertainties = harm != Harm::Overwrites;
        let to_affected_consumer = |user: &KeyUser| {
            let uncertainty = if has_uncertainties {
                user.used.uncertainty.as_deref()
            } else {
                None
            };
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

/// Updates the table of keys and the overlaps. The facts must be the new ones already. Returns
/// the keys whose overlaps changed.
pub(crate) fn update_overlaps(claims: &mut ClaimIndex, changes: &[FactsChange]) -> Vec<OverlapKey> {
    let old = changes
        .iter()
        .flat_map(|it| differing_entries(&it.old, &it.new));
    let new = changes
        .par_iter()
        .map(|it| differing_entries(&it.new, &it.old).collect::<Vec<_>>());
    let old_entries = SortedEntries::new(old.clone().collect());
    let new_entries = SortedEntries::new(new.collect::<Vec<_>>().concat());
    claims.key_entries.replace(&old_entries, &new_entries);

    // A changed key needs a search if several stacks use it, or if it had an overlap before.
    let old_keys = old.map(|entry| entry.hash.into());
    let shared = [old_entries, new_entries].map(|it| claims.key_entries.filter_shared(&it));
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

/// The keys of a stack that have an overlap, also one between other stacks.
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
    let entries = claims.key_entries.with_hash(key.into());
    entries.first().map(|it| it.stack) != entries.last().map(|it| it.stack)
}

pub(crate) fn overlaps_of_key(claims: &ClaimIndex, key: OverlapKey) -> &[Conflict] {
    claims.overlaps.get(&key).map_or(&[], |overlaps| overlaps)
}

/// Sorted by stack and row.
pub(crate) fn key_users(claims: &ClaimIndex, key: OverlapKey) -> impl Iterator<Item = KeyUser<'_>> {
    users_of_entries(claims, key, claims.key_entries.with_hash(key.into()))
}

/// The [users of a key](key_users) in one stack.
pub(crate) fn key_users_in(
    claims: &ClaimIndex,
    key: OverlapKey,
    stack: StackId,
) -> impl Iterator<Item = KeyUser<'_>> {
    let all = claims.key_entries.with_hash(key.into());
    let rest = &all[all.partition_point(|entry| entry.stack < stack)..];
    users_of_entries(
        claims,
        key,
        &rest[..rest.partition_point(|entry| entry.stack == stack)],
    )
}

/// The further users of a key, which have an ignore comment.
pub(crate) fn ignored_key_users(
    claims: &ClaimIndex,
    key: OverlapKey,
) -> impl Iterator<Item = KeyUser<'_>> {
    claims
        .key_entries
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

/// All users of a key, if an apply removes it and some of them have an ignore comment.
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

/// Finds all overlaps of one key, sorted by cause. Each use is tried as the cause, by the rule
/// for its role.
fn find_overlaps(claims: &ClaimIndex, key: OverlapKey) -> Vec<Conflict> {
    let users: Vec<_> = key_users(claims, key).collect();
    let with_ignored = users_with_ignored(claims, key, &users);
    // If all rows have one identity, another check reports them.
    if with_ignored.is_none()
        && users
            .iter()
            .all(|user| user.has_only_identity_of(&users[0]))
    {
        return Vec::new();
    }
    // Thousands of subnets can share a slot, because they have one VPC.
    if with_ignored.is_none()
        && users
            .iter()
            .all(|user| user.used.has_entry_of(users[0].used))
    {
        return Vec::new();
    }
    let users = KeyUsers::new(users);
    // Hundreds of stacks can share a slot without harm. They need no comparison in pairs.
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

/// The entries of the rows whose overlaps may differ between two versions of a stack.
fn differing_entries<'a>(
    facts: &'a OptionalFacts,
    other: &'a OptionalFacts,
) -> impl Iterator<Item = ClaimEntry> + Clone {
    facts.iter().flat_map(move |facts| {
        let other = other
            .as_ref()
            .filter(|it| it.has_same_state_and_servers(facts));
        // The identity of a row decides too, so equal uses can have other results.
        let is_same = move |row| {
            other.is_some_and(|other| {
                let has_same =
                    |own, others| overlap_uses_of_row(own, row) == overlap_uses_of_row(others, row);
                has_same(&facts.overlap_uses, &other.overlap_uses)
                    && has_same(&facts.ignored_overlap_uses, &other.ignored_overlap_uses)
                    && other.objects.has_same_uses(&facts.objects, row)
                    && other
                        .ignored_objects
                        .has_same_uses(&facts.ignored_objects, row)
            })
        };
        let rows = [&facts.overlap_uses, &facts.ignored_overlap_uses]
            .into_iter()
            .flat_map(|uses| uses.chunk_by(|a, b| a.row == b.row));
        rows.filter(move |uses| !is_same(uses[0].row))
            .flatten()
            .map(|used| ClaimEntry {
                hash: used.key.into(),
                is_reader: false,
                stack: facts.id,
                row: used.row,
            })
    })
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

    /// Finds the harm that this resource does to the `candidates` in its slot. A new resource fails
    /// or takes the slot over, an applied one overwrites the others, and a deleted one empties the
    /// slot for all.
    fn slot_overlap(&self, users: &KeyUsers<'a>, candidates: &[usize]) -> Option<Conflict> {
        let action = self.used.action;
        let effect = self.used.effect;
        let is_loss = action == Action::Destroy;
        // A stack that fills the slot again has no certain order for the two steps.
        if is_loss && (self.used.is_renamed() || self.starts_again(&users.all))
            || !is_loss && effect == OverlapEffect::Shares
        {
            return None;
        }
        let on_conflict = Some(match effect {
            OverlapEffect::Fails => OnConflict::Fails,
            _ => OnConflict::Adopts,
        });
        // A replacement fills the slot again, so the others are only overwritten.
        let action = if action == Action::Replace {
            Action::Update
        } else {
            action
        };
        let harm = harm(action, Usage::Manages { on_conflict })?;
        let others = users.find_harmed(self, candidates, |other| match action {
            Action::Create | Action::Import => true,
            _ if other.used.action == Action::Import => is_loss,
            // Two objects cannot have one unique name, so one of the states is outdated.
            _ if effect == OverlapEffect::Fails && self.has_id() && other.has_id() => false,
            _ => !other.used.is_new(),
        });
        self.overlap(users, harm, others)
    }

    /// Finds the resources with an ignore comment whose object this use destroys. The comment hides
    /// every other overlap.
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

    /// Finds the data sources that read the slot which this resource empties. They are not harmed
    /// if a new resource fills the slot again.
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
            .filter(|it| self.can_meet(it));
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

    /// Finds the resources with an entry that this list lacks, and that its apply therefore
    /// deletes. An example is an `aws_route` that is not among the `route` blocks of its table.
    fn list_overlap(&self, users: &KeyUsers<'a>) -> Option<Conflict> {
        if self.used.action == Action::Destroy && self.starts_again(&users.all) {
            return None;
        }
        let listed = self.used.entries();
        let others = users.find_harmed(self, &users.staying, |other| {
            let mut entries = other.used.entries().iter();
            (self.used.stays() || !other.used.is_new())
                && entries.any(|entry| !listed.iter().any(|it| it.may_equal(entry)))
        });
        self.overlap(users, Harm::Destroys, others)
    }

    /// Finds the contents of other stacks in this parent, if the apply destroys or replaces it.
    /// They are destroyed with it, make the apply fail, or stay and stop working.
    fn parent_overlap(&self, users: &KeyUsers<'a>) -> Option<Conflict> {
        if !matches!(self.used.action, Action::Destroy | Action::Replace) {
            return None;
        }
        // The finding of a duplicate says that these stacks lose the parent itself.
        let managers = users
            .all
            .iter()
            .filter(|user| user.used.role() == OverlapRole::Parent);
        let managers = managers.filter(|user| user.used.stays() && user.has_identity_of(self));
        let managers: BTreeSet<_> = managers.map(|user| user.stack.id).collect();
        // A new content can go into a successor of the parent.
        let has_successor = users
            .staying
            .iter()
            .any(|at| users.all[*at].used.role() == OverlapRole::Parent);
        let mut contents = users.find_harmed(self, &users.staying, |other| {
            other.used.role() == OverlapRole::Content
                // An imported object exists already.
                && (other.used.action != Action::Create
                    || !has_successor && other.used.uncertainty.is_none())
                && (other.used.effect != OverlapEffect::Breaks || !has_successor)
                && !managers.contains(&other.stack.id)
        });
        // A stack with an empty state may never be applied again, so it only gets a note.
        let is_in_use = |at: &usize| !users.all[*at].stack.has_empty_state;
        if contents.iter().any(is_in_use) {
            contents.retain(is_in_use);
        }
        // The effects of the contents decide the harm. One content is enough for the cloud to
        // refuse.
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

    /// Builds the conflict with this use as its cause. Returns `None` if no use is harmed.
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

    /// Whether a use belongs to another stack on the same server, and to no duplicate of this
    /// resource.
    pub(crate) fn can_meet(&self, other: &Self) -> bool {
        let has_other_state = if self.has_own_state && other.has_own_state {
            !std::ptr::eq(self.stack, other.stack)
        } else {
            !other.stack.state.is_same(&self.stack.state)
                && !self.may_repeat(other)
                && !other.may_repeat(self)
        };
        // If both are new or both are recorded, their usual keys meet.
        let is_repeated = self.used.is_further_key()
            && other.used.is_further_key()
            && self.used.is_new() == other.used.is_new();
        has_other_state
            && !is_repeated
            && !self
                .stack
                .is_apart(self.used.row, other.stack, other.used.row)
            && !self.has_identity_of(other)
            && !self.used.has_entry_of(other.used)
    }

    /// Whether another resource of this stack starts the same use.
    pub(crate) fn starts_again(&self, users: &[Self]) -> bool {
        users.iter().any(|user| {
            user.stack.id == self.stack.id
                && user.used.is_new()
                && user.used.role() == self.used.role()
        })
    }

    /// Whether this is a new resource of a stack that may be the other stack under another name.
    fn may_repeat(&self, other: &Self) -> bool {
        let claim = OtherClaim {
            // Facts have no address for a use, so this assumes the case without a finding.
            has_same_address: true,
            is_recorded: !other.used.is_new(),
            is_declared: false,
        };
        self.used.is_new() && self.stack.state.may_repeat(&other.stack.state, claim)
    }

    /// Whether it is a recorded object that keeps a unique name. Two of these never harm each
    /// other.
    fn keeps_unique_name(&self) -> bool {
        let used = self.used;
        used.effect == OverlapEffect::Fails && used.stays() && !used.is_new() && self.has_id()
    }

    /// Whether `other` has exactly one identity, and this row has it too.
    fn has_only_identity_of(&self, other: &Self) -> bool {
        other.objects.len() == 1 && self.has_identity_of(other)
    }

    fn has_id(&self) -> bool {
        !self.objects.is_empty()
    }

    /// Whether both rows claim one object, or ask for it by name, so that another check reports them.
    pub(crate) fn has_identity_of(&self, other: &Self) -> bool {
        let is_named = |object: &&ObjectUse| match &object.role {
            UseRole::Manager(_) => true,
            UseRole::Reader(reader) => reader.name.is_some(),
        };
        let has_hash = |own: &UseKey| other.objects.iter().any(|it| it.hash == own.hash);
        // Only rows with one hash are unpacked.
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
