//! Kubernetes, Vault and PostgreSQL judge the rules of their providers. See `README.md`.

mod evidence;
#[path = "../real_provider/packed.rs"]
mod packed;
mod record;
mod replay;
mod scenario;
mod servers;
