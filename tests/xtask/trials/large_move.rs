//! Tests that a large stack built from public modules can be split without losing any objects.

use gantrycd_support::programs::with_each_tool;

use crate::clones;
use crate::tools::provider::moves::{FEW_TYPES, split_stack};

/// Resources and module calls that bring the stack up to at least 40 resource types.
const MANY_TYPES: &str = include_str!("many_types.tf");

pub fn a_large_stack_is_split_without_a_loss() {
    with_each_tool(|tool| {
        let aws = clones::start_cloud(tool);
        let types = split_stack(&aws, tool, &[FEW_TYPES, MANY_TYPES].concat());
        println!("{tool:?} has imported {} types", types.len());
        assert!(types.len() >= 40, "{types:?}");
    });
}
