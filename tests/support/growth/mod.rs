//! Workspaces that grow with one number. Tests count the work for them, and a benchmark times it.

mod changes;
mod layouts;
mod shapes;

#[allow(unused_imports)] // each binary uses a part of it
pub use layouts::ENVIRONMENTS;
#[allow(unused_imports)]
pub use shapes::{GrowingShape, Usage};

use super::large_inputs;

pub fn list_shapes() -> impl Iterator<Item = &'static GrowingShape> {
    [shapes::SHAPES, layouts::LAYOUTS, changes::CHANGES]
        .into_iter()
        .flatten()
}
