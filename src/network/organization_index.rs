//! The organization index: a PostgreSQL database with the facts that all repositories publish.
//!
//! This folder knows neither HCL nor stacks of a checkout: keys go in, rows come out. Only `lsp` and
//! `cli` connect. The analysis gets the rows as one more input.
//!
//! Readers see the ids of repositories that are not hidden. A fresh clone needs the recorded id of
//! its own resources to see that a new name replaces an object.

mod answers;
mod audit;
mod connection;
mod login;
mod lookup;
mod password_file;
mod publish;
mod removal;
mod schema;
mod server;
mod tls;

pub use answers::{AnswerFile, IndexAnswer, IndexAnswers, IndexQuery};
pub use audit::ListedStack;
pub use connection::{IndexConnection, IndexError};
pub(crate) use lookup::PublishedVersion;
pub use publish::{Commit, PublishOutcome, PublishSource, RowToPublish, StackToPublish};
pub use removal::PrunableStack;
pub use schema::{SCHEMA_VERSION, setup_script};
pub(crate) use server::SECRET_VARIABLES;
pub use server::{IndexServer, SERVER_VARIABLE, ServerUrlError, hide_server_urls};
