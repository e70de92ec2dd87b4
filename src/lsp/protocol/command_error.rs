//! Errors from the commands that an editor runs through `workspace/executeCommand`, such as
//! `gantrycd.refresh`, which fetches Terraform state. The messages are shown to the user.

use gantrycd_fetch::TargetError;
use gantrycd_graph::SelectionError;
use gantrycd_views::report::QueryError;

/// Why an editor command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CommandError {
    #[error("no workspace is open")]
    NoWorkspace,
    #[error("this file does not belong to an open workspace")]
    ForeignFile,
    #[error("{0} does not belong to an open workspace")]
    ForeignUri(String),
    #[error("this workspace is not trusted, so gantrycd-ls does not run programs in it")]
    NotTrusted,
    #[error("`stacks` must be \"all\", \"changed\", \"failed\", \"outdated\" or a list of names")]
    InvalidStacks,
    #[error("`workspaces` must be \"all\" or a list of names")]
    InvalidWorkspaces,
    #[error("`answer` must be \"keep\", \"once\" or \"never\"")]
    InvalidAnswer,
    #[error(
        "several repositories are open, so run this command from a file in the one you mean. If \
         you did, upgrade the gantrycd editor plugin"
    )]
    UnclearRepository,
    #[error(
        "the graph is too large to send to the editor. Save it with \
         `gantrycd-ls graph --output FILE`"
    )]
    LargeGraph,
    #[error("there is no cache directory")]
    NoCacheDirectory,
    #[error("{0} could not be written: {1}")]
    Write(String, std::io::Error),
    #[error("the server is shutting down")]
    ShuttingDown,
    #[error(transparent)]
    Query(#[from] QueryError),
    #[error(transparent)]
    Selection(#[from] SelectionError),
    #[error(transparent)]
    Target(#[from] TargetError),
    #[error(transparent)]
    Task(#[from] tokio::task::JoinError),
}
