//! Finds data source lookups by tags or filters (*searches*) that will no longer match anything
//! after another stack is applied.
//!
//! ```hcl
//! # network: the tag changes from "main" to "core".
//! resource "aws_vpc" "main" { tags = { Name = "core" } }
//!
//! # app: its plan fails once network is applied.
//! data "aws_vpc" "main" { tags = { Name = "main" } }
//! ```
//!
//! The `ClaimIndex` knows which objects each lookup has found. A lookup's criteria are only
//! evaluated if an apply changes all of those objects, and are then matched against the objects
//! that will exist after the apply.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_claims::HarmUncertainty::Successor;
use gantrycd_claims::{
    AffectedConsumer, Conflict, ConflictSubject, RowRef, Timing, WaitReason, is_searched,
    searches_of, stacks_providing,
};
use gantrycd_identity::search::{FILTER_BLOCK, SearchType};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::uses::{
    Criterion, ObjectProperties, SearchableObject, find_search, find_unread_successor,
    recorded_scope, searchable_objects,
};
use gantrycd_plan::{LazyStack, ObjectScope};
use rustc_hash::FxHashMap;

use crate::snapshot::Snapshot;

/// A lookup's criteria and the objects it has found. This is the key under which identical lookups
/// share a result.
#[derive(PartialEq, Eq, Hash)]
struct SearchQuestion {
    owners: Vec<RowRef>,
    object_type: &'static str,
    criteria: Vec<Criterion>,
    scope: ObjectScope,
}

/// Adds the lookups in `endangered` that will no longer find any object to `conflicts`, which holds
/// `owner`'s conflicts so far.
pub(super) fn add_broken_searches(
    snapshot: &Snapshot,
    owner: RowRef,
    endangered: Vec<(RowRef, Vec<RowRef>)>,
    conflicts: &mut Vec<Conflict>,
) {
    // Many stacks perform the same lookup, so cache the results.
    let mut results = FxHashMap::default();
    let resource_type = &snapshot.address(owner).resource_type;
    let successor = LazyCell::new(|| find_unread_successor(snapshot.stack(owner), resource_type));
    let mut consumers: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (reader, owners) in endangered {
        let Some(search_type) = SearchType::find(&snapshot.address(reader).resource_type) else {
            continue;
        };
        let is_removed = snapshot.row(owner).change.action.removes_object();
        // These data sources are already reported as readers of the removed object.
        if is_removed
            && (search_type.has_further_arguments
                || snapshot.row(reader).extras.lookup_name.is_some())
        {
            continue;
        }
        let Some(search) = find_search(snapshot.stack(reader), reader.row) else {
            continue;
        };
        let question = SearchQuestion {
            owners: owners.clone(),
            object_type: search_type.finds,
            criteria: search.criteria,
            scope: search.scope,
        };
        let answer = results.entry(question);
        let Some(lost) = answer.or_insert_with_key(|it| find_lost_part(snapshot, it)) else {
            continue;
        };
        let facts = snapshot.claims.facts(reader.stack);
        let uncertainty = facts.reader_uncertainty(search.uncertainty.as_ref());
        let joins_users = is_removed && !search_type.is_list;
        consumers
            .entry((joins_users, owners))
            .or_default()
            .push(AffectedConsumer {
                part: Some(lost.clone()),
                uncertainty: uncertainty.or_else(|| successor.clone().map(Successor)),
                ..AffectedConsumer::new(reader, false)
            });
    }
    for ((joins_users, owners), consumers) in consumers {
        let has_users = |conflict: &&mut Conflict| {
            matches!(
                conflict.subject,
                ConflictSubject::ReadObject(_) | ConflictSubject::UsedObject
            ) && conflict.timing == Timing::AfterApply
        };
        match conflicts.iter_mut().find(has_users) {
            Some(conflict) if joins_users => conflict.add_users(consumers),
            _ => conflicts.extend(Conflict::with_searches(&owners, consumers)),
        }
    }
}

/// Why a lookup no longer finds an object.
#[derive(Clone, Copy)]
enum SearchLoss<'a> {
    Removed,
    /// The object still exists, but no longer meets this criterion.
    Mismatch(&'a Criterion),
}

/// Names the part of the lookup that its first object no longer matches. Returns `None` if the
/// lookup may still find an object.
fn find_lost_part(snapshot: &Snapshot, question: &SearchQuestion) -> Option<ArcStr> {
    let mut losses = question
        .owners
        .iter()
        .map(|owner| find_loss(snapshot, *owner, &question.criteria));
    let first = losses.next()??;
    if losses.any(|loss| loss.is_none()) || finds_other_object(snapshot, question) {
        return None;
    }
    let label = match first {
        SearchLoss::Removed => None,
        SearchLoss::Mismatch(criterion) => criterion.label.as_deref(),
    };
    Some(label.unwrap_or(FILTER_BLOCK).into())
}

/// Finds the reason why `owner`'s object stops meeting the criteria. Returns `None` if it may still
/// match, or didn't match before either.
fn find_loss<'a>(
    snapshot: &Snapshot,
    owner: RowRef,
    criteria: &'a [Criterion],
) -> Option<SearchLoss<'a>> {
    let stack = snapshot.stack(owner);
    let before = ObjectProperties::recorded(&stack.record(owner.row)?.row);
    if criteria.iter().any(|it| it.is_contradicted_by(&before)) {
        return None;
    }
    let objects = &searchable_objects(stack).all;
    let Some(after) = objects.iter().find(|object| object.row == Some(owner.row)) else {
        return Some(SearchLoss::Removed);
    };
    let is_lost = |criterion: &&Criterion| criterion.is_lost(&before, &after.properties);
    criteria.iter().find(is_lost).map(SearchLoss::Mismatch)
}

/// Whether the lookup will find some other object. In a stack that owns one of the previous
/// results, a possible match is enough. In any other stack, the match must be certain and in the
/// same account and region, because environments tend to use the same tags.
fn finds_other_object(snapshot: &Snapshot, question: &SearchQuestion) -> bool {
    let first = question.owners[0];
    let record = snapshot.stack(first).record(first.row);
    let scope = record.map_or_default(|it| recorded_scope(&it.row));
    let any_object = |stack: &LazyStack, is_found: &dyn Fn(&SearchableObject) -> bool| {
        searchable_objects(stack.force())
            .all
            .iter()
            .any(|object| object.object_type == question.object_type && is_found(object))
    };
    let criteria = || question.criteria.iter();
    let may_match = |object: &SearchableObject| {
        // The data source may be moving to another region along with its object.
        let is_followed = differs_in_scope(&question.scope, &scope)
            && !differs_in_scope(&question.scope, &object.scope);
        (is_followed || !differs_in_scope(&object.scope, &scope))
            && criteria().all(|it| it.matches(&object.properties) != Some(false))
    };
    let matches = |object: &SearchableObject| {
        object.scope == scope && criteria().all(|it| it.matches(&object.properties) == Some(true))
    };
    let owners: BTreeSet<_> = question.owners.iter().map(|owner| owner.stack).collect();
    let is_exact = criteria().len() > 0
        && criteria().all(|criterion| criterion.values.is_some())
        && scope.iter().all(Option::is_some);
    let others = stacks_providing(&snapshot.claims, question.object_type).into_iter();
    let mut others = others.map(|id| snapshot.stacks.lazy(id)).filter(|stack| {
        !snapshot.is_same_state(stack.id, first.stack) && may_be_in_scope(stack, &scope)
    });
    let has_match = |&stack: &StackId| {
        let is_found = |object: &SearchableObject| {
            may_match(object) && !was_unmatched_by_last_search(snapshot, question, stack, object)
        };
        any_object(snapshot.stacks.lazy(stack), &is_found)
    };
    owners.iter().any(has_match) || is_exact && others.any(|stack| any_object(stack, &matches))
}

/// Whether an unchanged object was not among the lookup's previous results. Wildcards can't be
/// matched against cached state, which doesn't keep the tag values, but a tag that didn't match
/// before still won't.
fn was_unmatched_by_last_search(
    snapshot: &Snapshot,
    question: &SearchQuestion,
    stack: StackId,
    object: &SearchableObject,
) -> bool {
    let Some(row) = object.row else {
        return false;
    };
    let mut tags = question.criteria.iter().filter(|it| it.is_about_tag());
    let record = snapshot.stacks.plan(stack).record(row);
    !question.owners.contains(&RowRef { stack, row })
        && tags.any(|tag| tag.matches(&object.properties).is_none())
        && record.is_some_and(|it| ObjectProperties::recorded(&it.row) == object.properties)
}

/// Finds the edited lookups that will only match their object in `stack` once `stack` has been
/// applied.
pub(crate) fn waiting_for_tags(snapshot: &Snapshot, stack: &LazyStack) -> Vec<Conflict> {
    let mut conflicts = Vec::new();
    if !is_searched(&snapshot.claims, stack.id) {
        return conflicts;
    }
    for &row in stack.search_changes().leaving.found.iter() {
        let owner = RowRef {
            stack: stack.id,
            row,
        };
        for reader in searches_of(&snapshot.claims, owner).collect::<BTreeSet<_>>() {
            let mut objects = searchable_objects(stack.force()).all.iter();
            let mut searches = snapshot.stacks.lazy(reader.stack).written_searches().iter();
            if let Some(after) = objects.find(|object| object.row == Some(row))
                && let Some(before) = stack.force().record(row)
                && let Some(search) = searches.find(|it| {
                    it.matches(&after.properties)
                        && !it.may_match(&ObjectProperties::recorded(&before.row))
                })
                && search.address == *snapshot.planned_address(reader)
            {
                conflicts.extend(Conflict::waiting(
                    WaitReason::NewTags,
                    reader.into(),
                    vec![owner.into()],
                ));
            }
        }
    }
    conflicts
}

pub(super) fn differs_in_scope(one: &ObjectScope, other: &ObjectScope) -> bool {
    one.iter()
        .zip(other)
        .any(|(one, other)| one.is_some() && other.is_some() && one != other)
}

/// Whether a stack may have objects in `scope`. This doesn't plan the stack.
fn may_be_in_scope(stack: &LazyStack, scope: &ObjectScope) -> bool {
    let records = stack.temporary_records();
    let records = records.unpack_all();
    records.is_empty()
        || (records.iter()).any(|it| !differs_in_scope(&recorded_scope(&it.row), scope))
}
