//! Reads the output of `show -json` for a saved plan.
//!
//! A plan repeats each resource four times, and most resources do not change. So the reader parses
//! only the prior state and the entries that change something.
//!
//! Unlike a state, a plan with a malformed entry is an error: that entry could be the harmful one.

mod changes;
mod configuration;
mod error;
mod outputs;
mod prior_state;
mod reader;
mod secrets;

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fmt::Debug;
use std::io::{BufRead as _, Read};
use std::time::SystemTime;

use arcstr::ArcStr;
use rustc_hash::FxHashSet;

pub use changes::{ChangedObject, ResourceAction, ResourceChange};
pub use configuration::ProviderKeys;
pub use error::PlanFileError;
pub use gantrycd_identity::mention::ID_ATTRIBUTES;

use gantrycd_base::files;
use gantrycd_identity::Address;

use super::{PlannedShape, State};

/// Decides by resource type and name whether a rule reads an argument.
pub type ArgumentFilter = fn(&str, &str) -> bool;

/// The parts of a plan that rules need. It has secrets, so it is never stored.
#[derive(Debug)]
pub struct SavedPlan {
    /// When the plan was made. Terraform writes it since 1.5.
    pub(crate) made_at: Option<SystemTime>,
    /// The managed resources that the apply changes or imports.
    pub changes: Vec<ResourceChange>,
    /// The resources whose objects were deleted outside of this stack.
    pub vanished: FxHashSet<Address>,
    pub outputs: BTreeMap<ArcStr, ResourceAction>,
    /// The shapes of the outputs that the apply changes.
    pub changed_outputs: BTreeMap<ArcStr, PlannedShape>,
    /// The values of the root variables. Provider blocks and tags may need them.
    pub variables: Vec<(Box<str>, serde_json::Value)>,
    pub provider_keys: ProviderKeys,
    /// The sensitive values that are part of an id.
    pub sensitive_names: BTreeSet<String>,
}

/// Reads a plan in any encoding. Skips whole lines around its JSON.
///
/// The state is the one before the apply, with moved addresses. It has an imported object only if the
/// plan also replaces it.
///
/// # Errors
/// The input is not one whole plan, or the plan failed.
pub fn read_plan(
    input: &mut dyn Read,
    is_needed: ArgumentFilter,
) -> Result<(State, SavedPlan), PlanFileError> {
    let mut input = files::decode_stream(input)?;
    let head = input.fill_buf()?;
    if head.starts_with(b"PK\x03\x04") {
        return Err(PlanFileError::Binary);
    }
    files::skip_lines_before(&mut input)?;
    let mut json = Vec::new();
    input.read_to_end(&mut json)?;
    reader::read_document(&json, is_needed)
}

/// Reads a plan with all of its arguments, for the fuzzer.
///
/// # Errors
/// The input is not one whole plan, or the plan failed.
pub fn read_whole_plan(input: &mut dyn Read) -> Result<impl Debug + use<>, impl Error + use<>> {
    read_plan(input, |_, _| true)
}
