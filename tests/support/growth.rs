//! Generates workspaces that scale with a single size parameter. Tests count the work needed to
//! analyze them, and a benchmark measures the time.

mod changes;
mod layouts;
mod maps;
mod shapes;

#[allow(unused_imports)] // each binary uses a part of it
pub use layouts::ENVIRONMENTS;
pub use maps::MAPS;
#[allow(unused_imports)]
pub use shapes::{GrowingShape, Usage};

use super::large_inputs;

pub fn list_shapes() -> impl Iterator<Item = &'static GrowingShape> {
    [shapes::SHAPES, layouts::LAYOUTS, changes::CHANGES, MAPS]
        .into_iter()
        .flatten()
}

/// The shapes whose stacks all read one file that grows with them. The page of limits admits them.
pub const WITH_SHARED_FILE: [&str; 2] = ["stacks with one YAML file", "units with one YAML file"];
