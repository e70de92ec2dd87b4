//! Tests that the conflicts gantrycd-ls reports for Kubernetes, Helm, Vault and PostgreSQL
//! resources match what broke in recorded runs against real servers. See `servers/README.md`.

mod evidence;
mod replay;
pub mod scenario;
