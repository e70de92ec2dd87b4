//! Publishes stacks to the organization index, so that other repositories can see which objects and
//! outputs they manage and use. Each of these facts becomes one database row.
//!
//! CI jobs can finish out of order, so the index has to keep the newest state no matter which
//! arrives last. States with the same lineage are ordered by serial and then by commit time, and
//! others by when they were read from the backend. A stack whose digest hasn't changed just has its
//! timestamps and commit updated.

mod readers;
mod tables;

use std::collections::BTreeSet;
use std::time::SystemTime;

use gantrycd_inputs::published::{IndexKey, PublishedObject, RowDetails};
use tokio_postgres::types::Type;
use uuid::Uuid;

use super::{IndexConnection, IndexError};
use tables::ResourceTable;

/// The repository and commit that stacks are published from.
pub struct PublishSource {
    pub repository: String,
    pub contact: Option<String>,
    pub links: Option<String>,
    pub is_hidden: bool,
    /// The value of `--instance`, which distinguishes several states of the same stack. Usually
    /// empty.
    pub instance: String,
    pub commit: Commit,
}

impl PublishSource {
    /// Returns the `state_key` to use for a stack whose state has no lineage.
    pub(crate) fn key_without_lineage(&self, stack: &str) -> IndexKey {
        IndexKey::for_instance(&self.repository, stack, &self.instance)
    }
}

pub struct Commit {
    pub id: String,
    pub time: SystemTime,
}

pub struct StackToPublish {
    /// The stack's name, relative to the repository root.
    pub name: String,
    pub state_key: IndexKey,
    pub serial: i64,
    /// When the state was read from its backend.
    pub read_at: SystemTime,
    /// The rows to publish. Their order must be deterministic, because it affects the stack's
    /// digest.
    pub rows: Vec<RowToPublish>,
}

/// One fact about a stack, such as that one of its resources manages the object identified by
/// `key`.
pub struct RowToPublish {
    pub key: IndexKey,
    pub details: RowDetails,
    /// The type and identity of the object or state. `None` for rows that don't have one, such as
    /// those for outputs, mentioned IDs and overlaps.
    pub object: Option<PublishedObject>,
    pub address: String,
    /// The file path relative to the repository root, and the line number.
    pub position: Option<(String, u32)>,
}

/// The result of publishing one stack.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PublishOutcome {
    /// The stack was written. The fields count the objects that it has started and stopped
    /// managing.
    Published {
        new: usize,
        removed: usize,
    },
    Unchanged,
    /// The index already has the same state with this higher serial.
    KeptSerial(i64),
    /// The index already has the same serial from a newer commit.
    KeptCommit,
    /// The index has a state with a different lineage, which was read more recently.
    KeptState,
    /// The index has a version that was read more recently, and at least one of the two has no
    /// lineage.
    KeptLaterRead,
    /// The index previously replaced this state with one from another lineage, and won't switch
    /// back.
    Refused,
}

impl StackToPublish {
    /// Counts the objects that the stack manages.
    pub fn object_count(&self) -> usize {
        self.rows.iter().filter(|row| row.is_claim()).count()
    }

    fn digest(&self) -> Uuid {
        let rows = self.rows.iter().map(|row| {
            let (path, line) = row.position.clone().unwrap_or_default();
            let details = row.details.to_column().unwrap_or_default();
            let hidden = row.object.as_ref().filter(|object| object.is_hidden());
            let id = hidden.map_or("", |object| &object.id);
            format!(
                "{}\0{}\0{path}\0{line}\0{details}{id}",
                row.key, row.address
            )
        });
        let state = format!("{} {}", self.state_key, self.serial);
        let texts: Vec<_> = rows.chain([state]).collect();
        IndexKey::new(texts.iter().map(String::as_str)).0
    }
}

const WRITE_REPOSITORY: &str = "
insert into gantrycd_index.repository as r (name, contact, links, hidden) values ($1, $2, $3, $4)
on conflict (name) do update
  set contact = excluded.contact, links = excluded.links, hidden = r.hidden or excluded.hidden
returning id";

/// Updates the timestamps and commit of the stacks whose digest hasn't changed. The subquery locks
/// them in a fixed order, so that two publishers can't deadlock.
const RENEW_UNCHANGED: &str = "
update gantrycd_index.stack s set
  published_at = now(),
  read_at = greatest(s.read_at, k.read_at),
  commit_id = case when $7 >= s.commit_at then $6 else s.commit_id end,
  commit_at = greatest(s.commit_at, $7)
from (
  select l.id, n.read_at from gantrycd_index.stack l
  join unnest($3, $4, $5) n(name, digest, read_at) on n.name = l.name and n.digest = l.digest
  where l.repository_id = $1 and l.instance = $2
  order by l.id for no key update of l
) k
where s.id = k.id
returning s.name";

/// Inserts or updates a stack's record and locks it. Returns no row if the index keeps the version
/// that it already has.
///
/// `$11` is the key that the stack's state would have without a lineage. A state without a lineage
/// could be the same as any other, so it can only be ordered by when it was read. Cached state
/// records that time in whole seconds, hence the `>=`.
const WRITE_STACK: &str = "
insert into gantrycd_index.stack as s
  (repository_id, name, instance, stack_key, state_key, serial, read_at, commit_id, commit_at, \
   digest)
values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
on conflict (repository_id, name, instance) do update set
  previous_state_key = case
    when s.state_key = excluded.state_key then s.previous_state_key
    when s.state_key = $11 then nullif(s.previous_state_key, excluded.state_key)
    else s.state_key end,
  state_key = excluded.state_key, serial = excluded.serial, digest = excluded.digest,
  read_at = greatest(s.read_at, excluded.read_at),
  commit_id = excluded.commit_id, commit_at = excluded.commit_at, published_at = now()
where case
  when s.state_key = excluded.state_key
    then (excluded.serial, excluded.commit_at) >= (s.serial, s.commit_at)
  when $11 in (s.state_key, excluded.state_key) then excluded.read_at >= s.read_at
  else excluded.read_at > s.read_at and s.previous_state_key is distinct from excluded.state_key end
returning id";

const READ_STACK: &str = "
select state_key, previous_state_key, serial from gantrycd_index.stack
where repository_id = $1 and name = $2 and instance = $3";

impl IndexConnection {
    /// Publishes `stacks`, writing each changed one in its own transaction. `report` is called with
    /// each outcome as soon as it is known.
    pub async fn publish(
        &self,
        publisher: &PublishSource,
        stacks: &[StackToPublish],
        mut report: impl FnMut(&StackToPublish, PublishOutcome),
    ) -> Result<(), IndexError> {
        self.require_writable_schema().await?;
        let writer = StackWriter {
            connection: self,
            publisher,
            repository_id: self.write_repository(publisher).await?,
        };
        let digests: Vec<_> = stacks.iter().map(StackToPublish::digest).collect();
        let renew = async || writer.renew_unchanged(stacks, &digests).await;
        let unchanged = self.transaction(renew).await?;
        for (stack, digest) in stacks.iter().zip(digests) {
            let outcome = if unchanged.contains(&stack.name) {
                PublishOutcome::Unchanged
            } else {
                let write = async || writer.write(stack, digest).await;
                self.transaction(write).await?
            };
            report(stack, outcome);
        }
        Ok(())
    }

    async fn write_repository(&self, publisher: &PublishSource) -> Result<i64, IndexError> {
        let write = async || {
            self.query(
                WRITE_REPOSITORY,
                &[
                    (&publisher.repository, Type::TEXT),
                    (&publisher.contact, Type::TEXT),
                    (&publisher.links, Type::TEXT),
                    (&publisher.is_hidden, Type::BOOL),
                ],
            )
            .await
        };
        let rows = self.transaction(write).await?;
        Ok(rows.first().ok_or(IndexError::NoSchema)?.try_get(0)?)
    }
}

/// Writes the stacks of one repository.
struct StackWriter<'a> {
    connection: &'a IndexConnection,
    publisher: &'a PublishSource,
    repository_id: i64,
}

impl StackWriter<'_> {
    /// Updates the timestamps and commit of the stacks whose digest matches the one in the index,
    /// and returns their names.
    async fn renew_unchanged(
        &self,
        stacks: &[StackToPublish],
        digests: &[Uuid],
    ) -> Result<BTreeSet<String>, IndexError> {
        let names: Vec<_> = stacks.iter().map(|stack| &stack.name).collect();
        let read_at: Vec<_> = stacks.iter().map(|stack| stack.read_at).collect();
        let rows = self
            .connection
            .query(
                RENEW_UNCHANGED,
                &[
                    (&self.repository_id, Type::INT8),
                    (&self.publisher.instance, Type::TEXT),
                    (&names, Type::TEXT_ARRAY),
                    (&digests, Type::UUID_ARRAY),
                    (&read_at, Type::TIMESTAMPTZ_ARRAY),
                    (&self.publisher.commit.id, Type::TEXT),
                    (&self.publisher.commit.time, Type::TIMESTAMPTZ),
                ],
            )
            .await?;
        rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }

    async fn write(
        &self,
        stack: &StackToPublish,
        digest: Uuid,
    ) -> Result<PublishOutcome, IndexError> {
        let publisher = self.publisher;
        let stack_key = IndexKey::for_stack(&publisher.repository, &stack.name);
        let rows = self
            .connection
            .query(
                WRITE_STACK,
                &[
                    (&self.repository_id, Type::INT8),
                    (&stack.name, Type::TEXT),
                    (&publisher.instance, Type::TEXT),
                    (&stack_key.0, Type::UUID),
                    (&stack.state_key.0, Type::UUID),
                    (&stack.serial, Type::INT8),
                    (&stack.read_at, Type::TIMESTAMPTZ),
                    (&publisher.commit.id, Type::TEXT),
                    (&publisher.commit.time, Type::TIMESTAMPTZ),
                    (&digest, Type::UUID),
                    (&publisher.key_without_lineage(&stack.name).0, Type::UUID),
                ],
            )
            .await?;
        let Some(row) = rows.first() else {
            return self.explain_kept(stack).await;
        };
        let stack_id = row.try_get(0)?;
        let before = self.connection.claimed_keys(stack_id).await?;
        for table in ResourceTable::ALL {
            table.write(self.connection, stack_id, &stack.rows).await?;
        }
        let claims = stack.rows.iter().filter(|row| row.is_claim());
        let after: BTreeSet<_> = claims.map(|row| row.key.0).collect();
        Ok(PublishOutcome::Published {
            new: after.difference(&before).count(),
            removed: before.difference(&after).count(),
        })
    }

    /// Determines why the index kept its existing version instead of accepting `stack`.
    async fn explain_kept(&self, stack: &StackToPublish) -> Result<PublishOutcome, IndexError> {
        let rows = self
            .connection
            .query(
                READ_STACK,
                &[
                    (&self.repository_id, Type::INT8),
                    (&stack.name, Type::TEXT),
                    (&self.publisher.instance, Type::TEXT),
                ],
            )
            .await?;
        let row = rows.first().ok_or(IndexError::NoSchema)?;
        let current: Uuid = row.try_get(0)?;
        let previous: Option<Uuid> = row.try_get(1)?;
        let own = stack.state_key.0;
        let serial = row.try_get(2)?;
        let without_lineage = self.publisher.key_without_lineage(&stack.name).0;
        Ok(
            if [current, own].contains(&without_lineage) && serial != stack.serial {
                PublishOutcome::KeptLaterRead
            } else if current == own && serial > stack.serial {
                PublishOutcome::KeptSerial(serial)
            } else if current == own {
                PublishOutcome::KeptCommit
            } else if previous == Some(own) {
                PublishOutcome::Refused
            } else {
                PublishOutcome::KeptState
            },
        )
    }
}
