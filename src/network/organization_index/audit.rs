//! Lists of the whole organization. They need the auditor's role, and also show hidden repositories.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use tokio_postgres::types::Type;
use uuid::Uuid;

use super::lookup::decode_rows;
use super::{IndexConnection, IndexError};
use crate::inputs::published::sanitize;
use crate::inputs::published::{IndexKey, IndexRow, STATE_TYPE};

/// A stack in the list of all stacks.
pub(crate) struct ListedStack {
    pub repository: Box<str>,
    pub is_hidden: bool,
    /// With the instance, if it has one.
    pub name: Box<str>,
    pub state_key: IndexKey,
    pub published_at: SystemTime,
}

const LIST_STACKS: &str = "
select r.name, r.hidden, s.name, s.instance, s.state_key, s.published_at
from gantrycd_index.stack s join gantrycd_index.repository r on r.id = s.repository_id
order by r.name, s.name, s.instance";

/// Reads only the primary key. A join in the same statement would make it several times slower.
const SHARED_KEYS: &str = "
select identity_key from gantrycd_index.resource_index
group by identity_key having min(stack_id) <> max(stack_id)";

/// Has the columns of [`COLUMNS`](super::lookup::COLUMNS).
const CLAIMS: &str = "
select i.identity_key, false, i.details, i.address, i.path, i.line, i.type, i.cloud_identity_id,
  i.cloud_identity_realm, s.stack_key, s.state_key, s.published_at, r.contact, r.name, s.name,
  s.instance, s.commit_id, r.links
from gantrycd_index.resource_index i
join gantrycd_index.stack s on s.id = i.stack_id
join gantrycd_index.repository r on r.id = s.repository_id
where i.identity_key = any($1) and i.type <> $2
order by r.name, s.name, s.instance, i.address";

impl IndexConnection {
    /// All stacks, sorted by repository and name.
    pub(crate) async fn list_stacks(&self) -> Result<Vec<ListedStack>, IndexError> {
        let rows = self.query(LIST_STACKS, &[]).await?;
        let stacks = rows.iter().map(|row| {
            let name = match (row.try_get::<_, &str>(2)?, row.try_get(3)?) {
                (name, "") => sanitize(name),
                (name, instance) => sanitize(&format!("{name} ({instance})")),
            };
            Ok(ListedStack {
                repository: sanitize(row.try_get(0)?),
                is_hidden: row.try_get(1)?,
                name,
                state_key: IndexKey(row.try_get(4)?),
                published_at: row.try_get(5)?,
            })
        });
        stacks.collect()
    }

    /// The claims on each object that several states manage, sorted by id.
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
            by_object.entry(row.object.clone()).or_default().push(row);
        }
        let duplicates = by_object.into_values().filter(|claims| {
            let states: BTreeSet<_> = claims.iter().map(|claim| claim.stack.state_key).collect();
            states.len() > 1
        });
        Ok(duplicates.collect())
    }
}
