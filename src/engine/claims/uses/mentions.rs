//! Joins the ids that rows mention with the rows that own them.
//!
//! ```hcl
//! # network: the block is deleted, so its row loses the id sg-0a1b2c3d4e5f60718.
//! resource "aws_security_group" "web" { name = "web" }
//!
//! # app: the state has that id in an attribute, which is a mention.
//! resource "aws_lb" "web" { security_groups = ["sg-0a1b2c3d4e5f60718"] }
//! ```
//!
//! A row is one resource instance. No data source ties `app` to `network`, so only the id shows
//! that the load balancer needs the group. Most users suffer no harm if a new object, the
//! successor, gets the same id.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_identity::{IdHash, MentionKind, Realm, ResourceType, find_ids};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::uses::{LostIds, RowMention, StackIds};
use gantrycd_plan::{Action, LookupName};
use rustc_hash::FxHashSet;

use crate::index::FactsChange;
use crate::index::table::{ClaimEntry, SortedEntries};
use crate::reads::readers::Succession;
use crate::{ClaimIndex, ObjectKey, RowOrStack, RowRef, SharedKey, StackFacts, Victim};

impl ClaimIndex {
    /// Updates the table of mentioned and lost ids.
    pub(crate) fn update_mentions(&mut self, changes: &[FactsChange]) {
        let none = StackIds::default();
        let changes: Vec<_> = changes
            .iter()
            .filter(|change| {
                let [old, new] = [&change.old, &change.new]
                    .map(|facts| facts.as_ref().map_or(&none, |it| &it.ids));
                old != new
            })
            .collect();
        let old = changes.iter().filter_map(|change| change.old.as_deref());
        let new = changes.iter().filter_map(|change| change.new.as_deref());
        self.id_entries.replace(
            &SortedEntries::new(old.flat_map(id_entries).collect()),
            &SortedEntries::new(new.flat_map(id_entries).collect()),
        );
        if changes.iter().any(|change| has_other_mentions(change)) {
            self.pointing_mentions = Arc::default();
        }
        for change in &changes {
            change.update_set(&mut self.losing_stacks, |facts| !facts.ids.lost.is_empty());
        }
    }

    /// The rows of other stacks that mention one id of an owner.
    pub(crate) fn mentions_of(
        &self,
        owner: RowRef,
        id: IdHash,
    ) -> impl Iterator<Item = (RowRef, &RowMention)> {
        self.mentions_of_id(self.facts(owner.stack), owner.row, id)
    }

    pub(crate) fn mentions_of_id<'a>(
        &'a self,
        owner: &StackFacts,
        row: RowId,
        id: IdHash,
    ) -> impl Iterator<Item = (RowRef, &'a RowMention)> {
        let mentions = self.rows_mentioning(id);
        mentions.filter(move |(user, _)| self.can_use_id((*user).into(), owner, row, id))
    }

    /// The rows of all stacks that have an id or a name.
    pub fn rows_mentioning(&self, id: IdHash) -> impl Iterator<Item = (RowRef, &RowMention)> {
        self.mention_entries(id)
            .iter()
            .map(|entry| self.mention_at(entry))
    }

    pub(crate) fn mention_entries(&self, id: IdHash) -> &[ClaimEntry] {
        let entries = self.id_entries.with_hash(id.into());
        &entries[entries.partition_point(|entry| !entry.is_reader)..]
    }

    pub(crate) fn mention_at(&self, entry: &ClaimEntry) -> (RowRef, &RowMention) {
        let facts = self.facts(entry.stack);
        let used = &facts.ids.mentions[entry.row.index()];
        (facts.row(used.row), used)
    }

    /// Whether an id in a stack means the object of `owner`, and that stack does not manage it.
    pub fn can_use(&self, user: RowOrStack, owner: RowRef, id: IdHash) -> bool {
        self.can_use_id(user, self.facts(owner.stack), owner.row, id)
    }

    pub(crate) fn can_use_id(
        &self,
        user: RowOrStack,
        owner: &StackFacts,
        row: RowId,
        id: IdHash,
    ) -> bool {
        self.may_mean_object(user, owner, row, id)
            && owner.may_be_in_realm_of(Some(row), self.facts(user.stack))
    }

    /// Like [`Self::can_use`], whatever the realms are.
    pub(crate) fn may_mean_object(
        &self,
        user: RowOrStack,
        owner: &StackFacts,
        row: RowId,
        id: IdHash,
    ) -> bool {
        let own_ids = &self.facts(user.stack).ids.owned;
        self.can_reach(user, owner, row)
            && !(id.is_regional() && own_ids.is_apart_from(&owner.ids.owned))
    }

    /// Whether the state of another stack has found or mentions one of its objects.
    pub fn is_linked_by_state(&self, stack: StackId) -> bool {
        let owned = &self.facts(stack).ids.owned;
        let mut ids = (owned.ids.iter().map(|(_, id)| *id))
            .chain(owned.names.iter().map(|(_, name)| name.id));
        self.is_searched(stack)
            || ids.any(|id| {
                self.rows_mentioning(id)
                    .any(|(user, _)| user.stack != stack)
            })
    }

    /// All rows that lose ids.
    pub fn losses(&self) -> impl Iterator<Item = (RowRef, &LostIds)> {
        let stacks = self.losing_stacks.iter().map(|stack| self.facts(*stack));
        stacks.flat_map(|facts| facts.ids.lost.iter().map(|it| (facts.row(it.row), it)))
    }

    /// The key under which the harm of a row's lost ids is found. A removed object with an identity
    /// has one key for its readers and its users.
    pub fn loss_key(&self, owner: RowRef) -> SharedKey {
        let key = self.removed_object(owner);
        key.map_or(SharedKey::LostIds(owner), SharedKey::Object)
    }

    /// The rows whose loss is found under a key.
    pub fn losing_rows(&self, key: &SharedKey) -> Vec<RowRef> {
        match key {
            SharedKey::Object(key) if self.removed_objects.contains(key) => {
                let removing = self
                    .managers_of(key)
                    .into_iter()
                    .filter(|manager| manager.role.action.removes_object());
                removing.map(|manager| manager.row()).collect()
            }
            // After an edit, the row may be gone or have another key.
            SharedKey::LostIds(row) if self.has_stack(row.stack) && self.loss_key(*row) == *key => {
                vec![*row]
            }
            _ => Vec::new(),
        }
    }

    /// The keys of the losses that a stack causes, or whose ids or aliases it may use.
    pub(crate) fn loss_keys_of(&self, stack: StackId) -> BTreeSet<SharedKey> {
        if self.losing_stacks.is_empty() || !self.has_stack(stack) {
            return BTreeSet::new();
        }
        let facts = self.facts(stack);
        let mentions = facts.ids.mentions.iter().map(|used| used.mention.id);
        // A name can mean its object in place of a removed one.
        let names = facts.ids.owned.names.iter().map(|(_, name)| name.id);
        let ids: FxHashSet<_> = mentions.chain(names).collect();
        let mentioned = ids.into_iter().flat_map(|id| self.loss_keys_of_id(id));
        let own = facts
            .ids
            .lost
            .iter()
            .map(|lost| self.loss_key(facts.row(lost.row)));
        own.chain(mentioned)
            .chain(self.aliases_for(facts))
            .collect()
    }

    /// The keys of the rows that lose an id.
    pub fn loss_keys_of_id(&self, id: IdHash) -> impl Iterator<Item = SharedKey> {
        self.rows_losing(id).map(|owner| self.loss_key(owner))
    }

    pub fn rows_losing(&self, id: IdHash) -> impl Iterator<Item = RowRef> {
        let owners = self
            .id_entries
            .with_hash(id.into())
            .iter()
            .take_while(|entry| !entry.is_reader);
        owners.map(|entry| self.facts(entry.stack).row(entry.row))
    }

    /// The ids that a row loses. `None` if an equal new object gets them, and serves all users.
    pub fn lost_ids(&self, owner: RowRef) -> Option<&LostIds> {
        let lost = self.facts(owner.stack).ids.lost_by_row(owner.row)?;
        let Some(key) = self.removed_object(owner) else {
            return Some(lost);
        };
        let can_be_held = !ResourceType::find(&key.resource_type).held_by.is_empty();
        let is_bound = || {
            let mut mentions = lost.ids.iter().flat_map(|id| self.mentions_of(owner, *id));
            mentions.any(|(_, used)| used.mention.kind == MentionKind::Binding)
        };
        (can_be_held || !self.has_equal_successor(owner, &key) || is_bound()).then_some(lost)
    }

    fn has_equal_successor(&self, owner: RowRef, key: &ObjectKey) -> bool {
        // If another stack creates it again, its users run without it between the two applies.
        let mut managers = self.managers_of(key);
        managers.retain(|manager| manager.stack.id == owner.stack);
        let claimant = managers.iter().find(|manager| manager.row() == owner);
        claimant.is_none_or(|claimant| claimant.has_equal_successor(&managers))
    }

    /// Whether the cloud refuses to delete the object of a row while this user has its id.
    pub fn is_held_by(&self, owner: RowRef, user: &Victim) -> bool {
        let (Some(key), Some(attribute)) = (self.removed_object(owner), &user.part) else {
            return false;
        };
        let held_by = &ResourceType::find(&key.resource_type).held_by;
        !user.is_new && held_by.iter().any(|name| *name == attribute.as_str())
    }

    /// Whether a user makes the cloud refuse to delete the object of a row.
    pub fn holds_object(&self, owner: RowRef, used: &RowMention) -> bool {
        let Some(key) = self.removed_object(owner) else {
            return false;
        };
        let held_by = &ResourceType::find(&key.resource_type).held_by;
        used.action == Action::Keep
            && !used.is_read
            && held_by.contains(&used.mention.attribute.as_str())
    }

    /// Whether the state of a user is [bound](MentionKind::Binding) to the object of a row.
    pub fn is_bound_to(&self, owner: RowRef, user: &Victim) -> bool {
        self.lost_mentions(owner, user)
            .any(|it| it.action != Action::Create && it.mention.kind == MentionKind::Binding)
    }

    /// Whether a user has the id of a row's object, and not only one of its names.
    fn has_full_id(&self, owner: RowRef, user: &Victim) -> bool {
        let lost = self.facts(owner.stack).ids.lost_by_row(owner.row);
        let mut ids = Vec::new();
        if let Some(text) = lost.and_then(|it| it.full_id.as_ref()) {
            find_ids(text, &mut |id, _| ids.push(id));
        }
        let mut mentions = self.lost_mentions(owner, user).peekable();
        mentions.peek().is_none() || mentions.any(|it| ids.contains(&it.mention.id))
    }

    /// The mentions of a row's lost ids in the harmed attribute of a user.
    fn lost_mentions(&self, owner: RowRef, user: &Victim) -> impl Iterator<Item = &RowMention> {
        let lost = self.facts(owner.stack).ids.lost_by_row(owner.row);
        let ids = &self.facts(user.party.stack).ids;
        let mentions = user.party.row.map(|row| ids.mentions_of_row(row));
        mentions.into_iter().flatten().filter(move |used| {
            user.part.as_ref() == Some(&used.mention.attribute)
                && lost.is_some_and(|lost| lost.ids.contains(&used.mention.id))
        })
    }

    /// Whether a new object certainly gets the id of a row's object, and needs no data of it.
    pub fn has_successor(&self, owner: RowRef) -> bool {
        self.succession(owner) == Succession::Certain
    }

    /// Decides whether a new object gets the id of a row's object.
    fn succession(&self, owner: RowRef) -> Succession {
        let facts = self.facts(owner.stack);
        let key = self.removed_object(owner);
        if (key.as_ref()).is_some_and(|key| self.has_equal_successor(owner, key)) {
            return Succession::Certain;
        }
        let lost = facts.ids.lost_by_row(owner.row);
        // Only an object whose name decides its id can get the id of another.
        let key = key.filter(|key| ResourceType::find(&key.resource_type).has_predictable_id());
        match key.zip(lost.and_then(|it| it.full_id.clone())) {
            Some((key, id)) if !self.empties_object(owner) => {
                facts.succession(owner.row, &key, &LookupName::certain(id))
            }
            _ => Succession::Impossible,
        }
    }

    /// Removes the users that suffer no harm from a loss, or that another finding names. Adds the
    /// doubts that the facts show.
    pub fn harmed_users(&self, owner: RowRef, mut users: Vec<Victim>) -> Vec<Victim> {
        let overlaps = self.overlaps_caused_by(owner);
        let mut named: BTreeSet<_> = overlaps.flat_map(|it| it.victim_stacks()).collect();
        let key = self.removed_object(owner);
        let managers = key.iter().flat_map(|key| self.managers_of(key));
        named.extend(managers.map(|manager| manager.stack.id));
        users.retain(|user| !named.contains(&user.party.stack));

        let succession = self.succession(owner);
        let needs_old_object =
            |user: &Victim| self.is_held_by(owner, user) || self.is_bound_to(owner, user);
        users.retain(|user| succession != Succession::Certain || needs_old_object(user));
        if self.passes_name_on(owner) {
            users.retain(|user| needs_old_object(user) || self.has_full_id(owner, user));
        }
        let successor = succession.into_doubt();
        for user in &mut users {
            let empty = self.facts(user.party.stack).reader_doubt(None);
            let successor = successor.clone().filter(|_| !needs_old_object(user));
            user.doubt = empty.or(user.doubt.take()).or(successor);
        }
        users
    }

    pub fn removed_object(&self, owner: RowRef) -> Option<ObjectKey> {
        self.facts(owner.stack)
            .uses_of_row(owner.row)
            .iter()
            .find(|used| used.removes_object())
            .map(|it| it.key())
    }
}

fn has_other_mentions(change: &FactsChange) -> bool {
    let [old, new] = [&change.old, &change.new].map(|facts| {
        let mentions = facts.iter().flat_map(|it| &it.ids.mentions);
        mentions.map(|used| &used.mention)
    });
    !old.eq(new)
}

/// Lists the table entries for the ids that a stack loses or mentions. A lost id sorts before its
/// mentions. The entry of a mention has its position in place of its row: 100,000 rows can have one
/// text, and a search in each stack would take most of the time.
fn id_entries(facts: &StackFacts) -> impl Iterator<Item = ClaimEntry> {
    let entry = |row, id, is_reader| ClaimEntry::for_id(facts.id, row, id, is_reader);
    let lost = facts.ids.lost.iter();
    let lost = lost.flat_map(move |lost| {
        lost.ids_and_names()
            .map(move |id| entry(lost.row, id, false))
    });
    let mentions = facts.ids.mentions.iter().enumerate();
    lost.chain(mentions.map(move |(at, used)| entry(RowId::new(at), used.mention.id, true)))
}

impl StackFacts {
    pub(crate) fn row(&self, row: RowId) -> RowRef {
        RowRef {
            stack: self.id,
            row,
        }
    }

    /// An id in an attribute has no realm of its own, so it can be in each realm of its stack. The
    /// same holds for an object without an identity.
    pub(crate) fn may_be_in_realm_of(&self, row: Option<RowId>, user: &Self) -> bool {
        match row.and_then(|row| self.objects.keys_of(row).first()) {
            Some(key) => user.has_realm(self.objects.realm(key)),
            None => self.realms().any(|realm| user.has_realm(realm)),
        }
    }

    pub(crate) fn has_realm(&self, wanted: Option<&Realm>) -> bool {
        self.realms().any(|realm| realm == wanted)
    }

    /// The realms of its managed objects. A stack without objects has no realm.
    fn realms(&self) -> impl Iterator<Item = Option<&Realm>> {
        let realms = self
            .objects
            .managed_realms()
            .iter()
            .chain(&self.ids.published_realms);
        let mut realms = realms.map(Option::as_ref);
        std::iter::once(realms.next().flatten()).chain(realms)
    }
}
