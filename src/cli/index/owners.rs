//! The part of `explain` that comes from the organization index.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::engine::checks::{format_age, published_age};
use crate::engine::claims::{IdRole, IndexSubject, ScopedId};
use crate::engine::plan::known_resource_types;
use crate::identity::{find_ids, normalize_azure_id};
use crate::inputs::published::{IndexKey, IndexRow, IndexUsage};
use crate::inputs::state::merge_objects;
use crate::network::organization_index::IndexQuery;
use crate::views::report::{RelationElsewhere, RowRelation};

use super::lookup::IndexLookup;

/// The stacks that manage, read or use an id without a realm, whatever its type is.
pub(in crate::cli) fn find_users(
    lookup: Option<IndexLookup>,
    id: &str,
) -> Result<Vec<RelationElsewhere>, String> {
    let Some(lookup) = lookup else {
        return Ok(Vec::new());
    };
    let id = normalize_azure_id(id).unwrap_or_else(|_| id.into());
    let keys = known_resource_types().map(|name| IndexKey::for_object(name, None, &id));
    let mut keys = BTreeSet::from_iter(keys);
    find_ids(&id, &mut |hash, _| {
        let scoped = ScopedId::unscoped(hash);
        keys.extend(scoped.map(|id| IndexSubject::Id(id, IdRole::User).key()));
    });
    let query = IndexQuery {
        keys: Vec::from_iter(keys),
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

/// Nothing if there are no relations.
pub(in crate::cli) fn render_text(relations: &[RelationElsewhere]) -> String {
    let lines = relations.iter().map(|related| {
        let (phrase, row) = (related.relation.phrase(), describe_with_link(&related.row));
        format!("  {phrase} {row}\n")
    });
    let title = (!relations.is_empty()).then(|| "In the organization index:\n".to_owned());
    title.into_iter().chain(lines).collect()
}

pub(in crate::cli) fn relations_json(relations: &[RelationElsewhere]) -> Value {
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

/// `aws_sqs_queue.a of live/a in github.com/acme/a (published 3 days ago, ask #team) https://…`
pub(super) fn describe_with_link(row: &IndexRow) -> String {
    let age = format_age(published_age(row));
    let ask = row.stack.person_to_ask().map(|it| format!(", ask {it}"));
    let link = row.url().or_else(|| row.position());
    let (ask, link) = (ask.unwrap_or_default(), link.unwrap_or_default());
    let text = format!("{} (published {age} ago{ask}) {link}", row.describe());
    text.trim_end().to_owned()
}
