//! The `index` command, which sets up and inspects the organization index: a PostgreSQL database to
//! which repositories publish their stacks' resources, so that conflicts can be found across
//! repositories.
//!
//! This module also has the shared code for connecting to the index. Its submodules implement
//! `publish`, and the lookups made by `check`, `explain` and `graph`.

mod lists;
pub(super) mod lookup;
pub(super) mod owners;
pub(super) mod publish;
pub(super) mod requirements;

use std::process::ExitCode;
use std::time::Duration;

use clap::Subcommand;
use gantrycd_base::programs::INDEX_VARIABLE;
use gantrycd_base::text::describe_stack;
use gantrycd_fetch::start_runtime;
use gantrycd_organization_index::client::{
    IndexConnection, IndexError, IndexServer, SCHEMA_VERSION, ServerUrlError, setup_script,
};
use gantrycd_organization_index::elsewhere::normalize_repository_name;

use super::OutputFormat;

/// The timeout is generous because listing a whole organization can take minutes, and one publisher
/// may have to wait for another.
const ANSWER_TIMEOUT: Duration = Duration::from_hours(1);

/// Arguments of `index`.
#[derive(clap::Args)]
pub(super) struct IndexArgs {
    #[command(subcommand)]
    command: IndexCommand,
}

#[derive(Subcommand)]
enum IndexCommand {
    /// Create or migrate the schema and roles (run as the database owner)
    Init {
        /// Print the SQL for an administrator to run, without connecting
        #[arg(long)]
        print: bool,
    },
    /// List the published repositories and their stacks (needs the auditor role)
    Status,
    /// List all objects managed by more than one state (needs the auditor role)
    Duplicates {
        /// The output format
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
    /// Remove a repository or one of its stacks from the index (needs the publisher role)
    Forget {
        /// The repository name, such as github.com/acme/payments
        repository: String,
        /// The stack name, relative to the repository root
        stack: Option<String>,
    },
}

pub(super) fn run(arguments: &IndexArgs) -> Result<ExitCode, String> {
    match &arguments.command {
        IndexCommand::Init { print: true } => super::print(&setup_script()),
        IndexCommand::Init { print: false } => init(&require_server()?),
        IndexCommand::Status => lists::print_status(&require_server()?),
        IndexCommand::Duplicates { format } => lists::print_duplicates(&require_server()?, *format),
        IndexCommand::Forget { repository, stack } => {
            let repository = normalize_repository_name(repository);
            forget(&require_server()?, &repository, stack.as_deref())
        }
    }?;
    Ok(ExitCode::SUCCESS)
}

fn init(server: &IndexServer) -> Result<(), String> {
    let opening = IndexConnection::open_unchecked(server, ANSWER_TIMEOUT);
    let result = match run_session(server, opening, IndexConnection::migrate)? {
        0 => "now has",
        SCHEMA_VERSION => "already has",
        _ => "was migrated to",
    };
    super::print(&format!(
        "{server} {result} version {SCHEMA_VERSION} of the index\n"
    ))
}

fn forget(server: &IndexServer, repository: &str, stack: Option<&str>) -> Result<(), String> {
    let name = stack.map_or(repository.to_owned(), |it| {
        format!("{} in {repository}", describe_stack(it))
    });
    if !with_connection(server, async |index| index.forget(repository, stack).await)? {
        return Err(format!(
            "{name} is not in the index. Run `gantrycd-ls index status` to list its contents"
        ));
    }
    super::print(&format!("removed {name}\n"))
}

/// Reads the index server's URL from the environment. Returns `None` if no index is configured.
fn find_server() -> Result<Option<IndexServer>, String> {
    IndexServer::from_environment()
        .map_err(|error: ServerUrlError| format!("{INDEX_VARIABLE} is not valid: {error}"))
}

fn require_server() -> Result<IndexServer, String> {
    let server = find_server()?.map(IndexServer::into_required);
    server.ok_or_else(|| {
        format!("no index is configured. Set {INDEX_VARIABLE} to postgres://USER@HOST/DATABASE")
    })
}

fn new_runtime() -> Result<tokio::runtime::Runtime, String> {
    start_runtime(1, 1).map_err(|error| error.to_string())
}

fn with_connection<T>(
    server: &IndexServer,
    action: impl AsyncFnOnce(&IndexConnection) -> Result<T, IndexError>,
) -> Result<T, String> {
    let opening = IndexConnection::open(server, ANSWER_TIMEOUT);
    run_session(server, opening, action)
}

/// Waits for a connection to open, runs `action` on it, and closes it.
fn run_session<T>(
    server: &IndexServer,
    opening: impl Future<Output = Result<IndexConnection, IndexError>>,
    action: impl AsyncFnOnce(&IndexConnection) -> Result<T, IndexError>,
) -> Result<T, String> {
    let runtime = new_runtime()?;
    let result = runtime.block_on(async {
        let connection = opening.await?;
        let result = action(&connection).await;
        connection.close().await;
        result
    });
    // Don't wait for the runtime, because a pending DNS lookup can't be canceled.
    runtime.shutdown_background();
    result.map_err(|error| format!("{} {error}", server.host()))
}
