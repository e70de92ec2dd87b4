//! Reads the `prior_state` section of a JSON plan, which is the state that the plan was made from.
//!
//! The module tree is flattened into a list of [rows](gantrycd_identity::StateRow), skipping
//! ephemeral resources. Along the way we collect the sensitive values that appear in IDs, so that
//! they can be redacted. A malformed resource fails the whole plan.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_identity::ModulePath;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use super::{PlanFileError, secrets};
use crate::state::RecordedRow;
use crate::state::interner::Interner;
use crate::state::json::Field;
use crate::state::show_json::ShowResource;

#[derive(Deserialize)]
pub(super) struct StateEntry<'a> {
    #[serde(borrow)]
    values: Option<ValuesEntry<'a>>,
}

#[derive(Default, Deserialize)]
struct ValuesEntry<'a> {
    #[serde(borrow)]
    root_module: Option<ModuleEntry<'a>>,
    outputs: Option<BTreeMap<ArcStr, IgnoredAny>>,
}

#[derive(Default, Deserialize)]
struct ModuleEntry<'a> {
    #[serde(borrow)]
    address: Option<&'a RawValue>,
    resources: Option<Vec<&'a RawValue>>,
    /// The nested modules. Their depth is bounded by `serde_json`'s recursion limit.
    child_modules: Option<Vec<ModuleEntry<'a>>>,
}

#[derive(Default)]
pub(super) struct PriorState {
    pub rows: Vec<RecordedRow>,
    pub outputs: Vec<ArcStr>,
    pub sensitive_names: BTreeSet<String>,
    interner: Interner,
}

impl PriorState {
    pub(super) fn read(json: &[u8], entry: Option<StateEntry>) -> Result<Self, PlanFileError> {
        let values = entry.and_then(|entry| entry.values).unwrap_or_default();
        let mut state = Self {
            outputs: values.outputs.unwrap_or_default().into_keys().collect(),
            ..Self::default()
        };
        state.add_module(json, values.root_module.unwrap_or_default())?;
        Ok(state)
    }

    fn add_module(&mut self, json: &[u8], module: ModuleEntry) -> Result<(), PlanFileError> {
        let path = match module.address {
            Some(text) => parse_path(text).ok_or_else(|| PlanFileError::malformed(json, text))?,
            None => ModulePath::default(),
        };
        for text in module.resources.unwrap_or_default() {
            self.add_resource(&path, text)
                .ok_or_else(|| PlanFileError::malformed(json, text))?;
        }
        for child in module.child_modules.unwrap_or_default() {
            self.add_module(json, child)?;
        }
        Ok(())
    }

    /// Adds a resource's row and sensitive names. Returns `None` if the resource is malformed.
    fn add_resource(&mut self, module: &ModulePath, text: &RawValue) -> Option<()> {
        let resource = Field::<ShowResource>::deserialize(text).ok()?.get()?;
        if resource.is_ephemeral() || resource.has_sensitive_attribute(secrets::may_be_name) {
            let whole = serde_json::Value::deserialize(text).ok()?;
            let [values, marks, identity] =
                ["values", "sensitive_values", "identity"].map(|key| &whole[key]);
            let names = secrets::find_names(values, marks, identity, |_| false);
            self.sensitive_names.extend(names);
        }
        if !resource.is_ephemeral() {
            let row = resource.into_row(module, &mut self.interner)?;
            self.rows.push(row.into());
        }
        Some(())
    }
}

fn parse_path(text: &RawValue) -> Option<ModulePath> {
    ModulePath::parse(&String::deserialize(text).ok()?)
}
