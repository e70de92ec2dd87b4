//! Creates and migrates the schema.

use tokio_postgres::types::Type;

use super::{IndexConnection, IndexError};

/// A migration only adds things, and sets the new version.
const MIGRATIONS: [&str; 2] = [
    include_str!("migrations/001.sql"),
    include_str!("migrations/002.sql"),
];

pub const SCHEMA_VERSION: i32 = MIGRATIONS.len() as i32;

/// The first version with the views `current_stack` and `visible_state`.
const VERSION_WITH_BACKENDS: i32 = 2;

/// Roles belong to the server, so they may exist already for another database.
const ROLES: [&str; 3] = ["gantrycd_reader", "gantrycd_publisher", "gantrycd_auditor"];

/// The SQL that creates the roles and the schema on a new server.
pub fn setup_script() -> String {
    let roles = ROLES.map(create_role).concat();
    format!("{roles}\nbegin;\n\n{}\ncommit;\n", MIGRATIONS.join("\n"))
}

fn create_role(name: &str) -> String {
    format!("create role {name} nologin;\n")
}

impl IndexConnection {
    /// Runs the missing migrations in one transaction. Returns the version before them.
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

    /// Whether the index knows which stacks have one state. Otherwise it needs `index init`.
    pub async fn knows_backends(&self) -> Result<bool, IndexError> {
        Ok(self.schema_version().await? >= VERSION_WITH_BACKENDS)
    }

    /// Requires a schema to which this release may write.
    ///
    /// # Errors
    /// This program is too old to write to the index.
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
