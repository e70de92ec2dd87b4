//! Tests for reading a module's `.tf` files.

mod address_index;
mod backend_arguments;
mod block_outline;
mod body_cache;
mod generator;
mod module;
mod refactoring;
