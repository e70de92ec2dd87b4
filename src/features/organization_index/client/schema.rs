//! Creates and migrates the PostgreSQL schema of the organization index, for `index init`.
//!
//! Repositories that share an index may run different releases, so the database records both its
//! schema version and the oldest version that a publisher must support in order to write.

use tokio_postgres::types::Type;

use super::{IndexConnection, IndexError};

/// The migrations, in order. Each must only add to the schema, and must set the new version number.
const MIGRATIONS: [&str; 2] = [
    include_str!("migrations/001.sql"),
    include_str!("migrations/002.sql"),
];

pub const SCHEMA_VERSION: i32 = MIGRATIONS.len() as i32;

/// The roles that the schema grants access to. PostgreSQL roles are server-wide, so they may
/// already exist for another database.
const ROLES: [&str; 3] = ["gantrycd_reader", "gantrycd_publisher", "gantrycd_auditor"];

/// Returns the SQL that creates the roles and the schema on a new server.
pub fn setup_script() -> String {
    let roles = ROLES.map(create_role).concat();
    format!("{roles}\nbegin;\n\n{}\ncommit;\n", MIGRATIONS.join("\n"))
}

fn create_role(name: &str) -> String {
    format!("create role {name} nologin;\n")
}

impl IndexConnection {
    /// Creates any missing roles and runs the pending migrations in one transaction. Returns the
    /// previous schema version, or 0 if there was no schema.
    pub async fn migrate(&self) -> Result<i32, IndexError> {
        let version = match self.schema_version().await {
            Err(IndexError::NoSchema) => 0,
            version => version?,
        };
        let missing = MIGRATIONS.get(version as usize..);
        let missing = missing.ok_or(IndexError::NewerSchema)?;
        self.transaction(async || {
            for role in ROLES {
                let statement = "select 1 from pg_roles where rolname = $1";
                let found = self.query(statement, &[(&role, Type::TEXT)]).await?;
                if found.is_empty() {
                    self.execute(&create_role(role)).await?;
                }
            }
            self.execute(&missing.concat()).await
        })
        .await?;
        Ok(version)
    }

    pub async fn schema_version(&self) -> Result<i32, IndexError> {
        self.read_version("version").await
    }

    /// Fails with `OlderSchema` if the index hasn't been migrated to the schema that our queries
    /// need.
    pub(super) async fn require_migrated_schema(&self) -> Result<(), IndexError> {
        if self.schema_version().await? < SCHEMA_VERSION {
            return Err(IndexError::OlderSchema);
        }
        Ok(())
    }

    /// Fails with `NewerSchema` if this release is too old to write to the index.
    pub(super) async fn require_writable_schema(&self) -> Result<(), IndexError> {
        if self.read_version("oldest_writer").await? > SCHEMA_VERSION {
            return Err(IndexError::NewerSchema);
        }
        Ok(())
    }

    async fn read_version(&self, column: &str) -> Result<i32, IndexError> {
        let statement = format!("select {column} from gantrycd_index.version");
        let rows = self.query(&statement, &[]).await?;
        Ok(rows.first().ok_or(IndexError::NoSchema)?.try_get(0)?)
    }
}
