//! The data files, variables and limits that the plan of a stack has used.
//!
//! For example, it has the file behind `yamldecode(file("sites.yaml"))`, and `env` if a name needed
//! `var.env` and found no value.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_language::eval::Location;
use serde::{Deserialize, Serialize};

#[derive(Clone, Default, Debug)]
pub(crate) struct Footprint {
    /// The decoded YAML files. Findings can be located in them.
    pub data_files: DataFiles,
    /// The root variables that a result needed, and that have no known value.
    pub unset_variables: BTreeSet<Box<str>>,
    /// The files in which a function asks for a path outside of the repository.
    pub outside_readers: BTreeSet<Arc<Path>>,
    pub exceeded_limits: ExceededLimits,
}

/// Where a stack mentions gantrycd.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) enum TagMention {
    /// Most tags need no evaluation.
    #[default]
    None,
    /// Only in comments and unused locals. The checks of ignore comments need the tags.
    WithoutEffect,
    /// An expression or an input variable mentions a gantrycd tag, or a data file may have one.
    InCode,
}

/// The saved text of each data file, by its absolute path.
pub type DataFiles = BTreeMap<Arc<Path>, Source>;

/// The first location at which a stack exceeds each limit.
pub type ExceededLimits = BTreeMap<Limit, Location>;

/// The result of a search in one stack. It is complete only if `limits` is empty.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Limited<T> {
    pub found: T,
    pub limits: ExceededLimits,
}
