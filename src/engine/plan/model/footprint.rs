//! Records what happened while a stack was evaluated: which data files it decoded, which variables
//! it lacked and which limits it exceeded. Later stages use this to locate findings and to explain
//! what couldn't be checked.
//!
//! For example, a [`Footprint`] contains the file behind `yamldecode(file("sites.yaml"))`, and
//! lists `env` if a resource name needed `var.env` but the variable had no value.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_language::eval::Location;
use serde::{Deserialize, Serialize};

#[derive(Clone, Default, Debug)]
pub(crate) struct Footprint {
    /// The decoded YAML files, kept so that findings can point into them.
    pub data_files: DataFiles,
    /// The root variables that were needed but have no known value.
    pub unset_variables: BTreeSet<Box<str>>,
    /// The files containing a function call that tried to access a path outside the repository.
    pub outside_readers: BTreeSet<Arc<Path>>,
    pub exceeded_limits: ExceededLimits,
}

/// Whether a stack mentions gantrycd in a way that could set one of its tags.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(crate) enum TagMention {
    /// The stack doesn't mention gantrycd, so most tags don't need to be evaluated.
    #[default]
    None,
    /// The only mentions are in comments and unused locals. The checks on ignore comments still
    /// need the evaluated tags.
    WithoutEffect,
    /// An expression or input variable mentions a gantrycd tag, or a data file may contain one.
    InCode,
}

/// The contents of each data file as saved on disk, keyed by absolute path.
pub type DataFiles = BTreeMap<Arc<Path>, Source>;

/// The first location at which a stack exceeds each limit.
pub type ExceededLimits = BTreeMap<Limit, Location>;

/// The result of searching one stack, which is incomplete if any `limits` were exceeded.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Limited<T> {
    pub found: T,
    pub limits: ExceededLimits,
}
