//! The organization index: a PostgreSQL database with the facts that all repositories publish.
//!
//! This folder knows neither HCL nor stacks of a checkout: keys go in, rows come out. Only `lsp` and
//! `cli` connect. The analysis gets the rows as one more input.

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

pub use answers::IndexQuery;
pub(crate) use answers::{AnswerFile, IndexAnswer, IndexAnswers};
pub(crate) use audit::ListedStack;
pub use connection::IndexConnection;
pub(crate) use connection::IndexError;
pub(crate) use lookup::PublishedVersion;
pub(crate) use publish::PublishOutcome;
pub use publish::{Commit, PublishSource, RowToPublish, StackToPublish};
pub(crate) use removal::PrunableStack;
pub(crate) use schema::{SCHEMA_VERSION, setup_script};
pub use server::IndexServer;
pub(crate) use server::{SECRET_VARIABLES, SERVER_VARIABLE, ServerUrlError, hide_server_urls};
