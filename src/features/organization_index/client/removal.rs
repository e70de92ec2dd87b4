//! Removes stacks and repositories from the organization index, where repositories publish what
//! their stacks manage. Otherwise, a deleted or renamed stack would keep causing findings in other
//! repositories.
//!
//! *Pruning* cleans up after a publisher, and leaves alone anything that it published from a newer
//! commit. *Forgetting* removes a stack or repository unconditionally.

use gantrycd_inputs::published::IndexKey;
use tokio_postgres::Row;
use tokio_postgres::types::Type;

use super::{IndexConnection, IndexError, PublishSource};

/// The SQL condition for the stacks that a checkout may prune: those with the same repository and
/// instance that weren't published from a newer commit.
const PRUNABLE: &str = "repository_id in (select id from gantrycd_index.repository where name = \
                        $1) and instance = $2 and commit_at <= $3";

/// Deletes stacks that are published under another repository's name, but hold an older version of
/// one of this repository's states.
const REMOVE_OLD_NAMES: &str = "
delete from gantrycd_index.stack s using gantrycd_index.repository r
where r.id = s.repository_id and r.name <> $1 and s.instance = $2
  and not exists (select 1 from gantrycd_index.current_stack c where c.id = s.id)
  and s.state_key in (
    select state_key from gantrycd_index.stack
    where repository_id in (select id from gantrycd_index.repository where name = $1))
returning s.name || ' in ' || r.name";

/// A published stack that a checkout may prune.
pub struct PrunableStack {
    pub name: String,
    pub state_key: IndexKey,
    pub serial: i64,
    /// Whether the stack was defined by a `-backend-config` file in Git.
    pub(crate) has_backend_file: bool,
}

impl IndexConnection {
    pub async fn list_prunable(
        &self,
        publisher: &PublishSource,
    ) -> Result<Vec<PrunableStack>, IndexError> {
        // A row whose key equals its stack's key marks a backend file, since no other row uses that
        // key.
        let statement = format!(
            "select name, state_key, serial, exists (
               select 1 from gantrycd_index.resource_use u
               where u.identity_key = s.stack_key and u.stack_id = s.id)
             from gantrycd_index.stack s where {PRUNABLE}"
        );
        let rows = self.query_prunable(&statement, publisher, &[]).await?;
        let stacks = rows.iter().map(|row| {
            Ok(PrunableStack {
                name: row.try_get(0)?,
                state_key: IndexKey(row.try_get(1)?),
                serial: row.try_get(2)?,
                has_backend_file: row.try_get(3)?,
            })
        });
        stacks.collect()
    }

    /// Removes the named stacks if `publisher` may prune them, and returns the names of those that
    /// were removed.
    pub async fn prune(
        &self,
        publisher: &PublishSource,
        names: &[&str],
    ) -> Result<Vec<String>, IndexError> {
        if names.is_empty() {
            return Ok(Vec::new());
        }
        let statement = format!(
            "delete from gantrycd_index.stack where {PRUNABLE} and name = any($4) returning name"
        );
        let delete = async || self.query_prunable(&statement, publisher, names).await;
        decode_names(&self.transaction(delete).await?)
    }

    /// Removes the stacks left behind under a repository's former name, and returns
    /// `STACK in REPOSITORY` for each.
    pub async fn prune_old_names(
        &self,
        publisher: &PublishSource,
    ) -> Result<Vec<String>, IndexError> {
        let delete = async || self.query_prunable(REMOVE_OLD_NAMES, publisher, &[]).await;
        decode_names(&self.transaction(delete).await?)
    }

    async fn query_prunable(
        &self,
        statement: &str,
        publisher: &PublishSource,
        names: &[&str],
    ) -> Result<Vec<Row>, IndexError> {
        self.query(
            statement,
            &[
                (&publisher.repository, Type::TEXT),
                (&publisher.instance, Type::TEXT),
                (&publisher.commit.time, Type::TIMESTAMPTZ),
                (&names, Type::TEXT_ARRAY),
            ],
        )
        .await
    }

    /// Removes all instances of `stack`, or the whole repository if `stack` is `None`. Returns
    /// whether anything was removed.
    pub async fn forget(&self, repository: &str, stack: Option<&str>) -> Result<bool, IndexError> {
        self.require_writable_schema().await?;
        let statement = match stack {
            None => "delete from gantrycd_index.repository where name = $1 returning id",
            Some(_) => {
                "delete from gantrycd_index.stack where name = $2 and repository_id in \
                 (select id from gantrycd_index.repository where name = $1) returning id"
            }
        };
        let delete = async || {
            self.query(
                statement,
                &[(&repository, Type::TEXT), (&stack, Type::TEXT)],
            )
            .await
        };
        Ok(!self.transaction(delete).await?.is_empty())
    }
}

fn decode_names(rows: &[Row]) -> Result<Vec<String>, IndexError> {
    rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
}
