//! The organization index: a PostgreSQL database with the facts that all repositories publish.
//!
//! This folder knows neither HCL nor stacks of a checkout: keys go in, rows come out. Only `lsp` and
//! `cli` connect. The analysis gets the rows as one more input.

mod answers;
mod audit;
mod connection;
mod lookup;
mod password_file;
mod publish;
mod removal;
mod schema;
mod server;

pub(crate) use answers::AnswerFile;
pub use answers::{IndexAnswer, IndexAnswers, IndexQuery};
pub(crate) use audit::ListedStack;
pub use connection::{IndexConnection, IndexError};
pub use publish::{Commit, PublishOutcome, PublishSource, RowToPublish, StackToPublish};
pub(crate) use schema::{SCHEMA_VERSION, setup_script};
pub use server::{IndexServer, ServerUrlError};
pub(crate) use server::{SECRET_VARIABLES, SERVER_VARIABLE, hide_server_urls};
