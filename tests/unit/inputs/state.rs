//! Tests for reading state files and saved plans, and for caching state.

mod binary;
mod formats;
mod inventory_writer;
mod outputs;
mod packed_rows;
mod properties;
mod recognize;
mod rows;
mod saved_plan;
mod sensitive;
mod surrogates;
