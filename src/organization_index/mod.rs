//! The organization index: a PostgreSQL database with the facts that all repositories publish.
//!
//! This folder knows neither HCL nor stacks of a checkout: keys go in, rows come out. Only `lsp` and
//! `cli` connect. The analysis gets the rows as one more input.

mod answers;
mod audit;
mod connection;
mod key;
mod links;
mod lookup;
mod password_file;
mod publish;
mod removal;
mod row;
mod schema;
mod server;
mod usage;

pub(crate) use answers::AnswerFile;
pub use answers::{IndexAnswer, IndexAnswers, IndexQuery};
pub(crate) use audit::ListedStack;
pub use connection::{IndexConnection, IndexError};
pub use key::IndexKey;
pub(crate) use links::is_web_link;
pub use publish::{Commit, PublishOutcome, PublishSource, RowToPublish, StackToPublish};
pub use row::{IndexRow, IndexStack, PublishedObject};
pub(crate) use schema::{SCHEMA_VERSION, setup_script};
pub use server::{IndexServer, ServerUrlError};
pub(crate) use server::{SECRET_VARIABLES, SERVER_VARIABLE, hide_server_urls};
pub use usage::RowDetails;
pub(crate) use usage::{IndexUsage, PublishedLifecycle, PublishedOverlap, ReadBy};

/// The type under which the state of a stack is published. Its rows are never duplicates.
pub(crate) const STATE_TYPE: &str = "terraform_remote_state";
