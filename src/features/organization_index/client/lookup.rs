//! Looks up what other repositories have published to the organization index, such as which stacks
//! manage or read a given bucket.
//!
//! Objects, outputs and states are identified by hashed keys. The queries use the
//! `visible_resource` and `visible_state` views, which the reader role can access and which leave
//! out the names and IDs of hidden repositories. Large queries are sent in batches.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::SystemTime;

use gantrycd_inputs::published::sanitize;
use gantrycd_inputs::published::{IndexKey, IndexRow, IndexStack, PublishedObject, RowDetails};
use tokio_postgres::Row;
use tokio_postgres::types::Type;
use uuid::Uuid;

use super::{IndexAnswer, IndexAnswers, IndexConnection, IndexError, IndexQuery};

/// The maximum number of keys to look up in one statement.
const MAX_KEYS: usize = 10_000;

/// The maximum number of rows that one lookup by key returns.
const MAX_ROWS: usize = 20_000;

/// The maximum number of stacks to read in one statement.
const MAX_STACKS: usize = 40;

/// The serial of the Terraform state that a stack last published.
pub struct PublishedVersion {
    pub(crate) stack_key: IndexKey,
    pub state_key: IndexKey,
    pub(crate) backend_key: Option<IndexKey>,
    pub serial: u64,
}

impl IndexQuery {
    /// Returns the SQL that looks up `keys` (`$1`), excluding `own_stacks` (`$2`).
    pub fn statement() -> String {
        format!(
            "select * from gantrycd_index.visible_resource \
             where identity_key = any($1) and stack_key <> all($2) limit {MAX_ROWS}"
        )
    }

    /// Splits a large query into at most `count` parts, to be sent over separate connections.
    pub fn split(self, count: usize) -> Vec<Self> {
        let statements = self.keys.len().div_ceil(MAX_KEYS);
        let count = statements
            .max(self.stacks.len().div_ceil(MAX_STACKS))
            .min(count);
        let share = |keys: &[IndexKey], part| {
            keys[keys.len() * part / count..keys.len() * (part + 1) / count].to_vec()
        };
        let queries = (0..count).map(|part| Self {
            keys: share(&self.keys, part),
            own_stacks: self.own_stacks.clone(),
            stacks: share(&self.stacks, part),
        });
        queries.collect()
    }
}

impl IndexConnection {
    /// Looks up all keys and stacks in `query`. Up to 10,000 keys are sent per round trip.
    pub async fn look_up(&self, query: &IndexQuery) -> Result<IndexAnswers, IndexError> {
        let mut answers = IndexAnswers::default();
        let own_stacks = uuids(&query.own_stacks);
        let mut pending: Vec<_> = query.keys.chunks(MAX_KEYS).collect();
        while let Some(keys) = pending.pop() {
            let wanted = uuids(keys);
            let rows = self
                .query(
                    &IndexQuery::statement(),
                    &[(&wanted, Type::UUID_ARRAY), (&own_stacks, Type::UUID_ARRAY)],
                )
                .await?;
            if rows.len() == MAX_ROWS && keys.len() > 1 {
                // The result may have been truncated, so look up each half separately.
                pending.extend(keys.chunks(keys.len().div_ceil(2)));
            } else {
                let rows = decode_rows(&rows)?;
                answers.by_key.extend(group(keys, rows, |row| row.key));
            }
        }
        for stacks in query.stacks.chunks(MAX_STACKS) {
            let statement =
                "select * from gantrycd_index.visible_resource where stack_key = any($1)";
            let wanted = uuids(stacks);
            let rows = self
                .query(statement, &[(&wanted, Type::UUID_ARRAY)])
                .await?;
            let by_stack = group(stacks, decode_rows(&rows)?, |row| row.stack.stack_key);
            answers.by_stack.extend(by_stack);
        }
        Ok(answers)
    }

    /// Returns every published version of the given states, including copies that share their
    /// lineage.
    pub async fn find_versions(
        &self,
        states: &[IndexKey],
    ) -> Result<Vec<PublishedVersion>, IndexError> {
        let statement = "select * from gantrycd_index.visible_state where state_key = any($1)";
        let states = uuids(states);
        let rows = self
            .query(statement, &[(&states, Type::UUID_ARRAY)])
            .await?;
        let versions = rows.iter().map(|row| {
            let serial: i64 = row.try_get("serial")?;
            Ok(PublishedVersion {
                stack_key: IndexKey(row.try_get("stack_key")?),
                state_key: IndexKey(row.try_get("state_key")?),
                backend_key: decode_backend_key(row)?,
                serial: serial.try_into().unwrap_or_default(),
            })
        });
        versions.collect()
    }
}

fn uuids(keys: &[IndexKey]) -> Vec<Uuid> {
    keys.iter().map(|key| key.0).collect()
}

/// Groups `rows` into one answer per key. Each answer's rows are sorted, so that the same result
/// always compares equal.
fn group(
    keys: &[IndexKey],
    rows: Vec<IndexRow>,
    key_of: fn(&IndexRow) -> IndexKey,
) -> impl Iterator<Item = (IndexKey, IndexAnswer)> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for row in rows {
        groups.entry(key_of(&row)).or_default().push(row);
    }
    let answered_at = SystemTime::now();
    keys.iter().map(move |key| {
        let rows = groups.remove(key).map_or_default(|mut rows| {
            rows.sort_by(|a, b| order(a).cmp(&order(b)));
            rows.into()
        });
        (*key, IndexAnswer { rows, answered_at })
    })
}

fn order(row: &IndexRow) -> impl Ord {
    let stack = &row.stack;
    let name = (&stack.repository, &stack.name, stack.state_key);
    (stack.is_hidden(), name, &row.address, row.key, row.line)
}

/// Decodes database rows that have the columns of `visible_resource`. Skips rows with a kind of
/// usage that only a later release understands.
pub(super) fn decode_rows(rows: &[Row]) -> Result<Vec<IndexRow>, IndexError> {
    let mut decoder = RowDecoder::default();
    let rows = rows
        .iter()
        .filter_map(|row| decoder.decode(row).transpose());
    let rows = rows.collect::<Result<_, _>>();
    rows.map_err(|error| IndexError::Failed(error.to_string().into()))
}

/// Reads the `backend_key` column, which is null if the stack's backend address is unknown.
pub(super) fn decode_backend_key(row: &Row) -> Result<Option<IndexKey>, tokio_postgres::Error> {
    Ok(row.try_get::<_, Option<Uuid>>("backend_key")?.map(IndexKey))
}

/// Decodes database rows, sharing one [`IndexStack`] among all rows from the same stack.
#[derive(Default)]
struct RowDecoder {
    stacks: HashMap<(Uuid, Uuid), Arc<IndexStack>>,
}

impl RowDecoder {
    fn decode(&mut self, row: &Row) -> Result<Option<IndexRow>, tokio_postgres::Error> {
        let text = |column: &str| row.try_get::<_, Option<&str>>(column);
        let Some(details) = RowDetails::from_column(text("details")?, row.try_get("is_lookup")?)
        else {
            return Ok(None);
        };
        let realm = text("cloud_identity_realm")?.map(Box::from);
        let object = text("type")?.zip(text("cloud_identity_id")?);
        let line: Option<i32> = row.try_get("line")?;
        Ok(Some(IndexRow {
            key: IndexKey(row.try_get("identity_key")?),
            stack: self.stack(row)?,
            details,
            address: text("address")?.map(Box::from),
            object: object.map(|(resource_type, id)| PublishedObject {
                resource_type: resource_type.into(),
                id: id.into(),
                realm,
            }),
            has_sensitive_name: false,
            path: text("path")?.map(sanitize),
            line: line.and_then(|line| line.try_into().ok()),
        }))
    }

    fn stack(&mut self, row: &Row) -> Result<Arc<IndexStack>, tokio_postgres::Error> {
        let keys = (row.try_get("stack_key")?, row.try_get("state_key")?);
        if let Some(known) = self.stacks.get(&keys) {
            return Ok(known.clone());
        }
        let text = |column: &str| row.try_get(column).map(|it: Option<&str>| it.map(sanitize));
        let stack = Arc::new(IndexStack {
            stack_key: IndexKey(keys.0),
            state_key: IndexKey(keys.1),
            backend_key: decode_backend_key(row)?,
            published_at: row.try_get("published_at")?,
            contact: text("contact")?,
            repository: text("repository")?,
            name: text("stack")?,
            instance: text("instance")?,
            commit: text("commit_id")?,
            links: text("links")?,
        });
        self.stacks.insert(keys, stack.clone());
        Ok(stack)
    }
}
