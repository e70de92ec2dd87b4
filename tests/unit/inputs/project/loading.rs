//! Tests for loading and reloading a workspace's files from disk.

#[cfg(unix)]
mod disk;
mod layout;
mod manifest;
mod reload;
