//! Lists the *links* between stacks, where a block in one stack (the *user*) contains the ID or
//! name of an object that another (the *owner*) manages.
//!
//! ```hcl
//! # keys: the owner
//! resource "aws_kms_alias" "data" { name = "alias/data" }
//!
//! # jobs: the user
//! resource "aws_sqs_queue" "jobs" { kms_master_key_id = "alias/data" }
//! ```
//!
//! The link exists whether or not an apply changes the alias. It establishes neither an identity
//! nor a dependency, and only determines who is told about a change. Each end is a
//! [row](gantrycd_identity::StateRow), or a block that has no row.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{IdHash, MentionKind};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;
use gantrycd_plan::uses::LinkedBlock;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::index::ClaimIndex;
use crate::index::keys::KeyKind;
use crate::index::reach::{can_use_id, may_share_objects};
use crate::model::{Ambiguity, Confidence, RowOrStack, RowRef, Timing};
use crate::uses::configured::ConfiguredUses;
use crate::uses::names::{NameOwner, NameUse, choose_named_objects, list_objects_named};
use crate::uses::references::as_user;
use crate::uses::users::{
    User, object_of, rate_id_argument, rate_id_mention, users_of, users_of_name,
};

/// Records that an attribute contains the ID or name of another stack's object.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Link {
    pub user: LinkEnd,
    /// The user's top-level attribute that contains the ID or name.
    pub attribute: ArcStr,
    pub owner: LinkEnd,
    pub confidence: Confidence,
    pub kind: MentionKind,
    pub timing: Timing,
    /// Whether the user's plan fails without the object.
    pub is_read: bool,
    /// Whether the name comes from the owner's configuration, because its state is unavailable or
    /// doesn't contain the name.
    pub is_declared: bool,
}

/// One end of a link: a resource instance, or a block that has no row.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct LinkEnd {
    pub party: RowOrStack,
    /// The block, which is only set if `party` isn't a resource instance.
    pub block: Option<Arc<LinkedBlock>>,
}

impl LinkEnd {
    pub fn new(party: RowOrStack, block: Option<&Arc<LinkedBlock>>) -> Self {
        let block = match party.row {
            Some(_) => None,
            None => block.cloned(),
        };
        Self { party, block }
    }

    pub fn stack(&self) -> StackId {
        self.party.stack
    }

    pub fn row(&self) -> Option<RowRef> {
        self.party.row()
    }
}

impl From<RowRef> for LinkEnd {
    fn from(row: RowRef) -> Self {
        Self::new(row.into(), None)
    }
}

/// Returns the links to one resource instance's object, sorted by user.
pub fn links_to_row(claims: &ClaimIndex, owner: RowRef, configured: &ConfiguredUses) -> Vec<Link> {
    let mut links = links_to_record(claims, owner, configured);
    let declared = list_declared(claims, owner.stack, configured);
    for name in declared.filter(|it| it.row == Some(owner.row)) {
        links.extend(links_to_name(claims, name, configured));
    }
    merge_links(claims, links)
}

/// Returns the links to all of a stack's objects, sorted by user.
pub fn links_to_stack(
    claims: &ClaimIndex,
    stack: StackId,
    configured: &ConfiguredUses,
) -> Vec<Link> {
    let facts = claims.facts(stack);
    let ids = facts.ids.owned.ids.iter().map(|(row, _)| *row);
    let names = facts.ids.owned.names.iter().map(|(row, _)| *row);
    let mut links = Vec::new();
    for row in ids.chain(names).collect::<FxHashSet<_>>() {
        links.extend(links_to_record(claims, facts.row(row), configured));
    }
    for name in list_declared(claims, stack, configured) {
        links.extend(links_to_name(claims, name, configured));
    }
    merge_links(claims, links)
}

/// Returns the links to those blocks in `stack` that have no row and satisfy `is_wanted`.
pub fn links_to_blocks(
    claims: &ClaimIndex,
    stack: StackId,
    configured: &ConfiguredUses,
    is_wanted: impl Fn(&LinkedBlock) -> bool,
) -> Vec<Link> {
    let declared = list_declared(claims, stack, configured)
        .filter(|it| it.row.is_none() && it.block.is_some_and(|block| is_wanted(block)));
    let mut links = Vec::from_iter(declared.flat_map(|it| links_to_name(claims, it, configured)));
    for used in configured.exported_from(stack.into()) {
        if is_wanted(&used.block) && may_share_objects(claims, stack, used.user.stack) {
            let owner = LinkEnd::new(used.owner, Some(&used.block));
            let user = User::Argument(used.user, &used.argument, used.confidence);
            links.extend(to_link(claims, &user, owner, true));
        }
    }
    merge_links(claims, links)
}

fn links_to_record(claims: &ClaimIndex, owner: RowRef, configured: &ConfiguredUses) -> Vec<Link> {
    let users = users_of(claims, &object_of(claims, owner), configured);
    Vec::from_iter(
        users
            .iter()
            .filter_map(|it| to_link(claims, it, owner.into(), false)),
    )
}

fn list_declared<'a>(
    claims: &'a ClaimIndex,
    stack: StackId,
    configured: &'a ConfiguredUses,
) -> impl Iterator<Item = NameOwner<'a>> {
    let names = configured.names_of(stack);
    names.map(move |(it, name)| NameOwner::declared(claims.facts(stack), it, name))
}

fn links_to_name(claims: &ClaimIndex, owner: NameOwner, configured: &ConfiguredUses) -> Vec<Link> {
    let users = users_of_name(claims, owner, configured);
    Vec::from_iter(
        users
            .iter()
            .filter_map(|it| to_link(claims, it, to_end(&owner), true)),
    )
}

/// Returns the links from `stacks` to other stacks, sorted by user.
pub fn links_from(
    claims: &ClaimIndex,
    stacks: &[StackId],
    configured: &ConfiguredUses,
) -> Vec<Link> {
    find_links(claims, stacks, configured, |_| true)
}

/// Returns the links from `users` to the objects in `owners` that satisfy `is_wanted`. Only the
/// names of those objects are resolved, which avoids ranking the candidates for every other name.
pub fn links_between(
    claims: &ClaimIndex,
    users: &[StackId],
    owners: &[StackId],
    configured: &ConfiguredUses,
    is_wanted: impl Fn(&LinkEnd) -> bool,
) -> Vec<Link> {
    let mut wanted = FxHashSet::default();
    for facts in owners.iter().map(|stack| claims.facts(*stack)) {
        let names = facts
            .ids
            .owned
            .names
            .iter()
            .map(|(row, name)| (*row, name.id));
        let recorded = names.chain(facts.ids.owned.ids.iter().copied());
        let recorded = recorded.map(|(row, id)| (LinkEnd::from(facts.row(row)), id));
        let declared =
            list_declared(claims, facts.id, configured).map(|it| (to_end(&it), it.name.id));
        wanted.extend(
            recorded
                .chain(declared)
                .filter_map(|(owner, id)| is_wanted(&owner).then_some(id)),
        );
    }
    let mut links = find_links(claims, users, configured, |id| wanted.contains(&id));
    links.retain(|link| owners.contains(&link.owner.stack()) && is_wanted(&link.owner));
    links
}

fn find_links(
    claims: &ClaimIndex,
    stacks: &[StackId],
    configured: &ConfiguredUses,
    is_wanted: impl Fn(IdHash) -> bool,
) -> Vec<Link> {
    let mut links = links_by_ids(claims, stacks, configured, is_wanted);
    let users: FxHashSet<_> = stacks.iter().collect();
    for used in configured
        .exported
        .iter()
        .filter(|it| users.contains(&it.user.stack))
    {
        if let Some(owner) = used.owner.row().filter(|it| claims.has_stack(it.stack))
            && let Some(user) = as_user(claims, used, claims.facts(owner.stack), owner.row)
        {
            links.extend(to_link(claims, &user, owner.into(), false));
        }
    }
    merge_links(claims, links)
}

/// Returns the links from `stacks` through the IDs and names that satisfy `is_wanted`. The result
/// is unsorted, and links may duplicate each other or a dependency.
pub fn links_by_ids(
    claims: &ClaimIndex,
    stacks: &[StackId],
    configured: &ConfiguredUses,
    is_wanted: impl Fn(IdHash) -> bool,
) -> Vec<Link> {
    let mut links = Vec::new();
    // Many stacks mention the same common names, so list the objects with each name only once.
    let mut by_name = FxHashMap::<_, Vec<_>>::default();
    for &stack in stacks {
        let facts = claims.facts(stack);
        let rows = facts.ids.mentions.iter();
        let rows = rows.map(|it| User::Mention(facts.row(it.row), it, rate_id_mention(it)));
        let arguments = configured.arguments_of(stack).iter();
        let arguments = arguments
            .map(|it| User::Argument(RowOrStack { stack, row: it.row }, it, rate_id_argument(it)));
        for user in rows.chain(arguments) {
            let Some(used) = NameUse::in_user(&user).filter(|it| is_wanted(it.mention.id)) else {
                continue;
            };
            let id = used.mention.id;
            let list = || list_objects_named(claims, id, configured).collect();
            let named = by_name.entry(id).or_insert_with(list).iter().copied();
            for (owner, confidence) in choose_named_objects(claims, &used, named, configured) {
                let user = user.clone().with_confidence(confidence);
                links.extend(to_link(
                    claims,
                    &user,
                    to_end(&owner),
                    owner.block.is_some(),
                ));
            }
            let owners = claims.keys[KeyKind::Id].providers(id.into());
            for owner in owners.iter().filter(|_| used.mention.is_id()) {
                let facts = claims.facts(owner.stack);
                if can_use_id(claims, used.user, facts, owner.row, id) {
                    links.extend(to_link(claims, &user, facts.row(owner.row).into(), false));
                }
            }
        }
    }
    links
}

/// Builds the link from `user` to `owner`. Returns `None` unless `user` certainly mentions an ID or
/// name, either now or after the next apply.
#[deny(clippy::wildcard_enum_match_arm)]
fn to_link(claims: &ClaimIndex, user: &User, owner: LinkEnd, is_declared: bool) -> Option<Link> {
    let confidence = user.confidence()?;
    let is_new = |stack| claims.facts(stack).state.is_known();
    let (user, mention, is_read, is_recorded, is_planned) = match *user {
        User::Mention(row, used, _) => (
            row.into(),
            &used.mention,
            used.is_read,
            used.action != Action::Create,
            used.action != Action::Destroy,
        ),
        User::Argument(party, it, _) if it.gap.is_none() => (
            LinkEnd::new(party, Some(&it.block)),
            &it.mention,
            it.is_read,
            !is_new(party.stack) || it.is_exported || it.row.is_none() && !it.is_new,
            true,
        ),
        User::Argument(..)
        | User::Manager(_)
        | User::IgnoredManager(_)
        | User::Reader(_)
        | User::Search(_)
        | User::Content(..) => return None,
    };
    let is_recorded = is_recorded && !(is_declared && is_new(owner.stack()));
    (is_recorded || is_planned).then(|| Link {
        user,
        attribute: mention.attribute.clone(),
        owner,
        confidence,
        kind: mention.kind,
        timing: Timing::new(is_recorded, is_planned),
        is_read,
        is_declared,
    })
}

/// Sorts the links and keeps the strongest one for each attribute and object. Also drops redundant
/// guesses, and reads that are already dependencies.
fn merge_links(claims: &ClaimIndex, mut links: Vec<Link>) -> Vec<Link> {
    links.sort_unstable();
    links.dedup_by(|a, b| (&a.user, &a.attribute, &a.owner) == (&b.user, &b.attribute, &b.owner));
    // A guess adds nothing if the attribute already has a proven link.
    let known = links
        .iter()
        .filter(|link| link.confidence == Confidence::Proven);
    let known: FxHashSet<_> = known
        .map(|it| (it.user.clone(), it.attribute.clone()))
        .collect();
    links.retain(|link| {
        let is_needless = link.confidence == Confidence::Possible(Ambiguity::UnknownValues)
            && known.contains(&(link.user.clone(), link.attribute.clone()));
        !(is_needless || link.is_read && is_dependency(claims, link))
    });
    links
}

/// Whether the index already contains the same read as a dependency.
fn is_dependency(claims: &ClaimIndex, link: &Link) -> bool {
    claims.dependencies_of(link.user.stack()).iter().any(|it| {
        let has_address = |block: &Arc<LinkedBlock>| {
            let address = it.reader.row().and_then(|row| claims.address(row));
            address.is_some_and(|address| address.to_string() == *block.address)
        };
        it.owner == link.owner.party
            && it.owner.row.is_some()
            && link
                .user
                .block
                .as_ref()
                .map_or(it.reader == link.user.party, has_address)
    })
}

fn to_end(owner: &NameOwner) -> LinkEnd {
    let party = RowOrStack {
        stack: owner.facts.id,
        row: owner.row,
    };
    LinkEnd::new(party, owner.block)
}
