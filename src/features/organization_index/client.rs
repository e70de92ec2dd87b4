//! The client for the organization index, a PostgreSQL database where repositories publish which
//! objects and outputs their stacks manage and use. It makes it possible to find conflicts with
//! stacks in other repositories.
//!
//! This module knows nothing about HCL or the local stacks: it takes hashed keys and returns
//! database rows. Only `lsp` and `cli` connect, and they pass the rows to the analysis as another
//! input.
//!
//! Users with the reader role can see object IDs, except in hidden repositories. That is
//! deliberate: a fresh clone has no state, so it needs the published IDs of its own resources to
//! tell that a new name forces replacement.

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
pub use server::{IndexServer, ServerUrlError, hide_server_urls};
