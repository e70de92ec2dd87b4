//! The "In the organization index" section of `explain`, which shows the published resources that
//! manage, read or refer to an object.
//!
//! This answers "who owns this ARN?" even if the owner is in another repository. The module looks
//! up bare IDs, and renders related resources as text or JSON.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_checks::{format_age, published_age};
use gantrycd_claims::{IdRole, IndexSubject, ScopedId};
use gantrycd_identity::{find_ids, normalize_azure_id};
use gantrycd_inputs::published::{IndexKey, IndexRow, IndexUsage};
use gantrycd_inputs::state::merge_objects;
use gantrycd_organization_index::client::IndexQuery;
use gantrycd_plan::known_resource_types;
use gantrycd_views::report::{RelationElsewhere, RowRelation};
use serde_json::{Value, json};

use super::lookup::IndexLookup;

/// Finds the published resources that manage, read or refer to `id`, with owners first. Every known
/// resource type is tried, but objects that have a realm aren't matched.
pub(crate) fn find_users(
    lookup: Option<IndexLookup>,
    id: &str,
) -> Result<Vec<RelationElsewhere>, String> {
    let Some(lookup) = lookup else {
        return Ok(Vec::new());
    };
    let id = normalize_azure_id(id).unwrap_or_else(|_| id.into());
    let mut keys: BTreeSet<_> = known_resource_types()
        .map(|name| IndexKey::for_object(name, None, &id))
        .collect();
    find_ids(&id, &mut |hash, _| {
        let scoped = ScopedId::unscoped(hash);
        keys.extend(scoped.map(|id| IndexSubject::Id(id, IdRole::User).key()));
    });
    let query = IndexQuery {
        keys: keys.into_iter().collect(),
        ..IndexQuery::default()
    };
    let answers = lookup.ask_once(query)?.unwrap_or_default();
    let rows = answers.by_key.values().flat_map(|answer| &*answer.rows);
    let users = rows.map(|row| RelationElsewhere {
        relation: match row.details.usage {
            IndexUsage::Manages { .. } => RowRelation::Owner,
            IndexUsage::MentionsId { .. } => RowRelation::User,
            _ => RowRelation::Reader,
        },
        row: Arc::new(row.clone()),
    });
    let mut users: Vec<_> = users.collect();
    users.sort_by_key(|user| user.relation != RowRelation::Owner);
    Ok(users)
}

/// Renders a heading followed by one line per relation. Returns an empty string if there are no
/// relations.
pub(crate) fn render_text(relations: &[RelationElsewhere]) -> String {
    let lines = relations.iter().map(|related| {
        let phrase = related.relation.phrase();
        let row = describe_with_link(&related.row);
        format!("  {phrase} {row}\n")
    });
    let title = (!relations.is_empty()).then(|| "In the organization index:\n".to_owned());
    title.into_iter().chain(lines).collect()
}

pub(crate) fn relations_json(relations: &[RelationElsewhere]) -> Value {
    let relations = relations.iter().map(|related| {
        let relation = match related.relation {
            RowRelation::Claimant => "duplicate",
            RowRelation::Reader => "reader",
            RowRelation::Owner => "owner",
            RowRelation::Overlapping => "overlap",
            RowRelation::User => "user",
            RowRelation::Used => "used",
        };
        merge_objects([json!({ "relation": relation }), related.row.to_json()])
    });
    relations.collect()
}

/// Describes a published resource, followed by when it was published, whom to ask about it and a
/// link to its source.
pub(super) fn describe_with_link(row: &IndexRow) -> String {
    let age = format_age(published_age(row));
    let ask = row.stack.person_to_ask().map(|it| format!(", ask {it}"));
    let link = row.url().or_else(|| row.position());
    let ask = ask.unwrap_or_default();
    let link = link.unwrap_or_default();
    let text = format!("{} (published {age} ago{ask}) {link}", row.describe());
    text.trim_end().to_owned()
}
