//! Presents a snapshot: explanations, next steps, answers for editors, and the graph.

pub mod graph;
pub mod ide;
pub mod report;
pub mod setup;

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::graph::layout::groups::group_names;
    pub use crate::graph::layout::ranks::{Arc, Ranks};
    pub use crate::graph::layout::{BOX_HEIGHT, Layout, Point, layered};
    pub use crate::ide::action::merge_fixes;
    pub use crate::ide::definition::identity_has_name;
    pub use crate::ide::hints::{MAX_CHARACTERS, elide_middle};
    pub use crate::ide::links::link_at;
    pub use crate::ide::symbols::search::{SearchHit, search};
    pub use crate::report::query::{address_matches, parse_file_line};
}
