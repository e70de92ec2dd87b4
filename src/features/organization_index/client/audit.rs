//! Organization-wide reports from the index that repositories publish their stacks to: a list of
//! all stacks, and a list of the objects that more than one state manages.
//!
//! These queries bypass the views that ordinary readers use, so they need the auditor role and
//! include hidden repositories. A *claim* is a published row saying that a stack manages an object.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use gantrycd_inputs::published::sanitize;
use gantrycd_inputs::published::{IndexKey, IndexRow, STATE_TYPE};
use tokio_postgres::types::Type;
use uuid::Uuid;

use super::lookup::{decode_backend_key, decode_rows};
use super::{IndexConnection, IndexError};

/// A published stack, as returned by `list_stacks`.
pub struct ListedStack {
    pub repository: Box<str>,
    pub is_hidden: bool,
    /// The stack's name, followed by its instance in parentheses if it has one.
    pub name: Box<str>,
    pub state_key: IndexKey,
    pub backend_key: Option<IndexKey>,
    pub published_at: SystemTime,
}

/// Lists all stacks with their repositories.
const STACKS: &str = "
select r.name as repository, r.hidden, s.*
from gantrycd_index.located_stack s join gantrycd_index.repository r on r.id = s.repository_id
order by r.name, s.name, s.instance";

/// Finds the keys that appear in more than one stack. This only reads primary key columns, because
/// adding a join would make it several times slower.
const SHARED_KEYS: &str = "
select identity_key from gantrycd_index.resource_index
group by identity_key having min(stack_id) <> max(stack_id)";

/// Reads the claims for the keys in `$1`. It returns the same columns as the `visible_resource`
/// view, but doesn't mask hidden repositories.
const CLAIMS: &str = "
select i.*, false as is_lookup, s.stack_key, s.state_key, s.backend_key,
  least(s.published_at, s.read_at) as published_at, r.contact, r.name as repository,
  s.name as stack, s.instance, s.commit_id, r.links
from gantrycd_index.resource_index i
join gantrycd_index.current_stack s on s.id = i.stack_id
join gantrycd_index.repository r on r.id = s.repository_id
where i.identity_key = any($1) and i.type <> $2
order by r.name, s.name, s.instance, i.address";

impl IndexConnection {
    /// Lists all published stacks, sorted by repository and name.
    pub async fn list_stacks(&self) -> Result<Vec<ListedStack>, IndexError> {
        let rows = self.query(STACKS, &[]).await?;
        let stacks = rows.iter().map(|row| {
            let name = match (row.try_get::<_, &str>("name")?, row.try_get("instance")?) {
                (name, "") => sanitize(name),
                (name, instance) => sanitize(&format!("{name} ({instance})")),
            };
            let published_at: SystemTime = row.try_get("published_at")?;
            Ok(ListedStack {
                repository: sanitize(row.try_get("repository")?),
                is_hidden: row.try_get("hidden")?,
                name,
                state_key: IndexKey(row.try_get("state_key")?),
                backend_key: decode_backend_key(row)?,
                published_at: published_at.min(row.try_get("read_at")?),
            })
        });
        stacks.collect()
    }

    /// Finds the objects that more than one state manages, and returns the claims on each, sorted
    /// by object ID.
    pub async fn list_duplicates(&self) -> Result<Vec<Vec<IndexRow>>, IndexError> {
        let keys = self.query(SHARED_KEYS, &[]).await?;
        let keys = keys.iter().map(|row| row.try_get(0));
        let keys: Vec<Uuid> = keys.collect::<Result<_, _>>()?;
        let rows = self
            .query(
                CLAIMS,
                &[(&keys, Type::UUID_ARRAY), (&STATE_TYPE, Type::TEXT)],
            )
            .await?;
        let mut by_object: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for row in decode_rows(&rows)? {
            by_object.entry(row.key).or_default().push(row);
        }
        let duplicates = by_object.into_values().filter(|claims| {
            let stacks = || claims.iter().map(|claim| &claim.stack);
            let lineages: BTreeSet<_> = stacks().map(|stack| stack.state_key).collect();
            // A copied state keeps its lineage, but has a different backend address.
            let backends: BTreeSet<_> = stacks().filter_map(|stack| stack.backend_key).collect();
            lineages.len() > 1 || backends.len() > 1
        });
        let mut duplicates: Vec<_> = duplicates.collect();
        duplicates
            .iter_mut()
            .for_each(|claims| propagate_hidden_id(claims));
        duplicates.sort_by(|a, b| a[0].object.cmp(&b[0].object));
        Ok(duplicates)
    }
}

/// Hides the ID in all claims on an object if any publisher has hidden it.
fn propagate_hidden_id(claims: &mut [IndexRow]) {
    let mut objects = claims.iter().filter_map(|claim| claim.object.as_ref());
    if let Some(hidden) = objects.find(|object| object.is_hidden()).cloned() {
        claims
            .iter_mut()
            .for_each(|claim| claim.object = Some(hidden.clone()));
    }
}
