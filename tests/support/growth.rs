//! Generates workspaces that scale with a single size parameter, called *shapes*, to catch work
//! that grows faster than the input. `tests/it/cli/growth.rs` counts the work needed to analyze
//! them, and the `growth` benchmark measures time and memory.

mod changes;
mod layouts;
mod maps;
mod shapes;

#[allow(unused_imports)] // Each binary only uses some of these.
pub use layouts::ENVIRONMENTS;
pub use maps::MAPS;
#[allow(unused_imports)]
pub use shapes::{GrowingShape, Usage};

use super::large_inputs;

/// Returns the shapes from all submodules.
pub fn list_shapes() -> impl Iterator<Item = &'static GrowingShape> {
    [shapes::SHAPES, layouts::LAYOUTS, changes::CHANGES, MAPS]
        .into_iter()
        .flatten()
}

/// The names of the shapes in which every stack reads one file that has an entry for each stack.
/// The bytes read grow quadratically, so the test skips these shapes and the benchmark allows them
/// more time.
pub const WITH_SHARED_FILE: [&str; 2] = ["stacks with one YAML file", "units with one YAML file"];
