//! Reads the output of `show -json` for a saved plan, so that checks can use what Terraform or
//! OpenTofu really plans to do instead of our prediction.
//!
//! A plan repeats each resource four times, and most resources don't change, so only the prior
//! state and the entries that change something are parsed in full.
//!
//! Unlike in a state file, a malformed entry is an error, because it could be the one with the
//! breaking change.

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

/// Given a resource type and an argument name, returns whether any rule needs that argument.
pub type ArgumentFilter = fn(&str, &str) -> bool;

/// The parts of a saved plan that the rules need. It contains secrets, so it is never stored.
#[derive(Debug)]
pub struct SavedPlan {
    /// When the plan was created. Terraform includes this since version 1.5.
    pub(crate) made_at: Option<SystemTime>,
    /// The managed resource instances that the apply changes or imports.
    pub changes: Vec<ResourceChange>,
    /// The resources whose objects were deleted outside this stack, according to `resource_drift`.
    pub vanished: FxHashSet<Address>,
    pub outputs: BTreeMap<ArcStr, ResourceAction>,
    /// The new shapes of the outputs that the apply changes.
    pub changed_outputs: BTreeMap<ArcStr, PlannedShape>,
    /// The values of the root module's variables, which provider blocks and tags may depend on.
    pub variables: Vec<(Box<str>, serde_json::Value)>,
    pub provider_keys: ProviderKeys,
    /// The sensitive values that also appear in an ID, in lowercase.
    pub sensitive_names: BTreeSet<String>,
}

/// Reads a JSON plan in any supported encoding, skipping whole lines before and after the JSON.
///
/// Also returns the state before the apply, with `moved` blocks already applied to its addresses.
/// That state only includes an imported object if the plan also replaces it.
///
/// # Errors
/// Fails if the input isn't exactly one complete plan, or if planning failed.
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

/// Reads a plan and keeps all of its arguments. This is the entry point for the fuzzer.
///
/// # Errors
/// Fails if the input isn't exactly one complete plan, or if planning failed.
pub fn read_whole_plan(input: &mut dyn Read) -> Result<impl Debug + use<>, impl Error + use<>> {
    read_plan(input, |_, _| true)
}
