//! Tests for reading the GitHub settings file, the cached data from GitHub, and Actions workflows.

mod cache;
mod file;
mod inputs;
mod names;
mod workflows;
