//! Tests that `gantrycd-ls finish-move` can split a large stack built from public modules without
//! creating or destroying any object.
//!
//! `split_stack` does the work and makes those assertions: it applies the given blocks against an
//! AWS emulator, moves them to another stack, runs `finish-move`, and applies both stacks.

use gantrycd_support::programs::with_each_tool;

use crate::clones;
use crate::tools::provider::moves::{FEW_TYPES, split_stack};

/// Resources and module calls that, together with the basic fixture `FEW_TYPES`, bring the stack up
/// to at least 40 resource types.
const MANY_TYPES: &str = include_str!("many_types.tf");

pub fn a_large_stack_is_split_without_a_loss() {
    with_each_tool(|tool| {
        let aws = clones::start_cloud(tool);
        let imported_types = split_stack(&aws, tool, &[FEW_TYPES, MANY_TYPES].concat());
        println!("{tool:?} imported {} types", imported_types.len());
        assert!(imported_types.len() >= 40, "{imported_types:?}");
    });
}
