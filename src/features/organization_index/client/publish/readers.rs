//! Retrieves a stack's previously published *readers* from the organization index: the rows saying
//! that it reads an object, another stack's state or an output.
//!
//! When the publisher can't determine what a stack reads, it can carry these rows over, so that
//! other repositories don't lose sight of the dependency.

use gantrycd_inputs::published::{IndexKey, IndexUsage, PublishedObject, RowDetails};
use tokio_postgres::Row;
use tokio_postgres::types::Type;

use crate::client::{IndexConnection, IndexError};

use super::{PublishSource, RowToPublish, StackToPublish};

/// Selects the lookup and usage rows last published for a stack. If nothing was published under its
/// current name, it falls back to a former name, meaning a stack with the same lineage and either
/// the same repository or the same backend address.
const READERS: &str = "
with source as (
  select id from gantrycd_index.stack s
  where instance = $1 and (stack_key = $2 or state_key = $3 and (
    repository_id in (select id from gantrycd_index.repository where name = $4)
    or exists (select 1 from gantrycd_index.resource_index \
      where identity_key = $5 and stack_id = s.id)))
  order by stack_key = $2 desc, serial desc limit 1
)
select identity_key, details, address, path, line, type, cloud_identity_id, cloud_identity_realm
from gantrycd_index.resource_lookup where stack_id = (select id from source)
union all
select identity_key, details, address, path, line, null, null, null
from gantrycd_index.resource_use where stack_id = (select id from source)
order by address, identity_key";

impl IndexConnection {
    /// Returns the published rows that record which objects, states and outputs `stack` reads.
    pub async fn read_readers(
        &self,
        publisher: &PublishSource,
        stack: &StackToPublish,
    ) -> Result<Vec<RowToPublish>, IndexError> {
        let mut rows = stack.rows.iter();
        let backend = rows.find(|it| matches!(it.details.usage, IndexUsage::WritesState { .. }));
        let stack_key = IndexKey::for_stack(&publisher.repository, &stack.name);
        let rows = self
            .query(
                READERS,
                &[
                    (&publisher.instance, Type::TEXT),
                    (&stack_key.0, Type::UUID),
                    (&stack.state_key.0, Type::UUID),
                    (&publisher.repository, Type::TEXT),
                    (&backend.map(|row| row.key.0), Type::UUID),
                ],
            )
            .await?;
        let readers = rows.iter().filter_map(|row| decode_reader(row).transpose());
        Ok(readers.collect::<Result<_, _>>()?)
    }
}

/// Decodes a row that records a read of an object, state or output. Returns `None` for any other
/// kind of row.
fn decode_reader(row: &Row) -> Result<Option<RowToPublish>, tokio_postgres::Error> {
    let text = |column: &str| row.try_get::<_, Option<&str>>(column);
    let details = RowDetails::from_column(text("details")?, true);
    let Some(details) = details.filter(|details| details.usage.is_read()) else {
        return Ok(None);
    };
    let realm = text("cloud_identity_realm")?.map(Box::from);
    let object = text("type")?.zip(text("cloud_identity_id")?);
    let line: Option<i32> = row.try_get("line")?;
    let line = line.and_then(|line| line.try_into().ok());
    Ok(Some(RowToPublish {
        key: IndexKey(row.try_get("identity_key")?),
        details,
        object: object.map(|(resource_type, id)| PublishedObject {
            resource_type: resource_type.into(),
            id: id.into(),
            realm,
        }),
        address: row.try_get("address")?,
        position: text("path")?.map(String::from).zip(line),
    }))
}
