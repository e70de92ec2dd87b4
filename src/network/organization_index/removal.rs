//! Removes stacks and repositories from the index.

use tokio_postgres::Row;
use tokio_postgres::types::Type;

use super::{IndexConnection, IndexError, PublishSource};

/// The stacks that a checkout may prune: those of its instance, and not from a newer commit.
const PRUNABLE: &str = "repository_id in (select id from gantrycd_index.repository where name = $1) \
                        and instance = $2 and commit_at <= $3";

impl IndexConnection {
    /// Removes the stacks that `is_gone` selects by name, and returns their sorted names.
    pub(crate) async fn prune(
        &self,
        publisher: &PublishSource,
        is_gone: impl Fn(&str) -> bool,
    ) -> Result<Vec<String>, IndexError> {
        let run = async |statement: &str, names: &[String]| {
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
        };
        let list = format!("select name from gantrycd_index.stack where {PRUNABLE}");
        let mut gone = sorted_names(&run(&list, &[]).await?)?;
        gone.retain(|name| is_gone(name));
        let delete = format!(
            "delete from gantrycd_index.stack where {PRUNABLE} and name = any($4) returning name"
        );
        let deleted = self.transaction(async || run(&delete, &gone).await).await?;
        sorted_names(&deleted)
    }

    /// Removes all instances of a stack, or a whole repository. Returns whether the index had it.
    pub(crate) async fn forget(
        &self,
        repository: &str,
        stack: Option<&str>,
    ) -> Result<bool, IndexError> {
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

fn sorted_names(rows: &[Row]) -> Result<Vec<String>, IndexError> {
    let names = rows.iter().map(|row| row.try_get(0));
    let mut names: Vec<String> = names.collect::<Result<_, _>>()?;
    names.sort();
    Ok(names)
}
