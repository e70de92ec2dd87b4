//! Tests for preparing to download state from a backend.

#[cfg(unix)]
mod backend_copy;
