//! Tests the rules for the Kubernetes, Vault and PostgreSQL providers against results recorded from
//! real servers. See `servers/README.md`.

mod evidence;
mod replay;
pub mod scenario;
