//! Kubernetes, Vault and PostgreSQL judge the rules of their providers. See `README.md`.

mod evidence;
mod replay;
pub mod scenario;
