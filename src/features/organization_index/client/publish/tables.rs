//! Replaces the rows that one stack has published to the organization index. Each row says how the
//! stack uses an object, state or output, which is identified by a hashed key.
//!
//! Within a stack and table, a row is identified by its key and its `ordinal` among the rows with
//! that key. Rows that are gone are deleted, new and changed ones are upserted, and unchanged ones
//! aren't written.

use std::collections::{BTreeSet, HashMap};

use gantrycd_inputs::published::{IndexUsage, STATE_TYPE};
use tokio_postgres::types::{ToSql, Type};
use uuid::Uuid;

use crate::client::{IndexConnection, IndexError};

use super::RowToPublish;

/// One of the tables that store published rows. `Index` holds the objects that stacks manage and
/// the states they write, `Lookup` the objects and states they read, and `Use` everything else,
/// such as outputs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ResourceTable {
    Index,
    Lookup,
    Use,
}

impl RowToPublish {
    pub(super) fn is_claim(&self) -> bool {
        matches!(self.details.usage, IndexUsage::Manages { .. })
    }

    fn table(&self) -> ResourceTable {
        match self.details.usage {
            IndexUsage::Manages { .. } | IndexUsage::WritesState { .. } => ResourceTable::Index,
            IndexUsage::Reads { .. } | IndexUsage::ReadsState => ResourceTable::Lookup,
            IndexUsage::DeclaresOutput
            | IndexUsage::ReadsOutput { .. }
            | IndexUsage::HasBackendFile
            | IndexUsage::OwnsId { .. }
            | IndexUsage::MentionsId { .. }
            | IndexUsage::OwnsName { .. }
            | IndexUsage::MentionsName { .. }
            | IndexUsage::Overlaps(_) => ResourceTable::Use,
        }
    }
}

/// A set of rows transposed into one array per column, for passing to `unnest`.
#[derive(Default)]
struct TableColumns<'a> {
    keys: Vec<Uuid>,
    ordinals: Vec<i32>,
    lines: Vec<Option<i32>>,
    addresses: Vec<&'a str>,
    paths: Vec<Option<&'a str>>,
    details: Vec<Option<String>>,
    types: Vec<Option<&'a str>>,
    ids: Vec<Option<&'a str>>,
    realms: Vec<Option<&'a str>>,
}

impl<'a> TableColumns<'a> {
    fn new(rows: impl Iterator<Item = &'a RowToPublish>) -> Self {
        let mut columns = Self::default();
        let mut counts = HashMap::new();
        for row in rows {
            let position = row.position.as_ref();
            let object = row.object.as_ref();
            let count = counts.entry(row.key).or_insert(0);
            columns.keys.push(row.key.0);
            columns.ordinals.push(*count);
            *count += 1;
            columns.lines.push(position.map(|(_, line)| *line as i32));
            columns.addresses.push(&row.address);
            columns.paths.push(position.map(|(path, _)| &**path));
            columns.details.push(row.details.to_column());
            columns.types.push(object.map(|it| &*it.resource_type));
            columns.ids.push(object.map(|it| &*it.id));
            columns
                .realms
                .push(object.and_then(|it| it.realm.as_deref()));
        }
        columns
    }
}

impl ResourceTable {
    pub(super) const ALL: [Self; 3] = [Self::Index, Self::Lookup, Self::Use];

    /// Replaces the stack's rows in this table with those of `rows` that belong here.
    pub(super) async fn write(
        self,
        connection: &IndexConnection,
        stack_id: i64,
        rows: &[RowToPublish],
    ) -> Result<(), IndexError> {
        let columns = TableColumns::new(rows.iter().filter(|row| row.table() == self));
        let parameters: [(&(dyn ToSql + Sync), Type); _] = [
            (&stack_id, Type::INT8),
            (&columns.keys, Type::UUID_ARRAY),
            (&columns.ordinals, Type::INT4_ARRAY),
            (&columns.lines, Type::INT4_ARRAY),
            (&columns.addresses, Type::TEXT_ARRAY),
            (&columns.paths, Type::TEXT_ARRAY),
            (&columns.details, Type::TEXT_ARRAY),
            (&columns.types, Type::TEXT_ARRAY),
            (&columns.ids, Type::TEXT_ARRAY),
            (&columns.realms, Type::TEXT_ARRAY),
        ];
        connection.query(&self.delete(), &parameters[..3]).await?;
        if !columns.keys.is_empty() {
            connection.query(&self.insert(), &parameters).await?;
        }
        Ok(())
    }

    fn name(self) -> &'static str {
        match self {
            Self::Index => "gantrycd_index.resource_index",
            Self::Lookup => "gantrycd_index.resource_lookup",
            Self::Use => "gantrycd_index.resource_use",
        }
    }

    fn delete(self) -> String {
        format!(
            "delete from {} i where stack_id = $1 and not exists (
               select 1 from unnest($2, $3) k(identity_key, ordinal)
               where k.identity_key = i.identity_key and k.ordinal = i.ordinal)",
            self.name()
        )
    }

    /// Builds the SQL that inserts or updates a stack's rows. The `where not exists` clause filters
    /// out unchanged rows, which `on conflict` would otherwise lock.
    fn insert(self) -> String {
        const COMMON: &str = "identity_key, ordinal, line, address, path, details";
        const OBJECT: &str = ", type, cloud_identity_id, cloud_identity_realm";
        let table = self.name();
        let object = if self == Self::Use { "" } else { OBJECT };
        // The ID can change while the key stays the same, because it is replaced with a placeholder
        // when the object's name becomes sensitive.
        let (same_id, set_id) = match self {
            Self::Use => ("", ""),
            Self::Index | Self::Lookup => (
                " and i.cloud_identity_id = k.cloud_identity_id",
                ", cloud_identity_id = excluded.cloud_identity_id",
            ),
        };
        format!(
            "insert into {table} (stack_id, {COMMON}{object})
             select $1, {COMMON}{object}
             from unnest($2, $3, $4, $5, $6, $7, $8, $9, $10) k({COMMON}{OBJECT})
             where not exists (
               select 1 from {table} i
               where (i.identity_key, i.stack_id, i.ordinal) = (k.identity_key, $1, k.ordinal)
                 and (i.line, i.address, i.path, i.details)
                   is not distinct from (k.line, k.address, k.path, k.details){same_id})
             on conflict (identity_key, stack_id, ordinal) do update set line = excluded.line,
               address = excluded.address, path = excluded.path, details = excluded.details{set_id}"
        )
    }
}

impl IndexConnection {
    /// Returns the keys of the objects that a stack manages, according to the index.
    pub(super) async fn claimed_keys(&self, stack_id: i64) -> Result<BTreeSet<Uuid>, IndexError> {
        let statement = "select identity_key from gantrycd_index.resource_index \
                         where stack_id = $1 and type <> $2";
        let rows = self
            .query(
                statement,
                &[(&stack_id, Type::INT8), (&STATE_TYPE, Type::TEXT)],
            )
            .await?;
        rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }
}
