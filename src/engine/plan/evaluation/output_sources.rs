//! Works out which state a `terraform_remote_state` or `tfe_outputs` data source reads, so that its
//! stack can be linked to the upstream stack that writes that state.
//!
//! ```hcl
//! data "terraform_remote_state" "network" {
//!   backend = "s3"
//!   config  = { bucket = "states", key = "${var.env}/network.tfstate" }
//! }
//! ```
//!
//! This stack depends on the one whose backend uses the same bucket and key. If `env` is unknown,
//! we fall back to a glob: the data source may read any state that matches `*/network.tfstate`.
//!
//! When the state's address can't be determined, an `AddressGap` says why: the backend is
//! unsupported, or an argument is missing or unknown.

use std::path::Path;

use gantrycd_inputs::config::{BackendConfig, MergedBlock};
use gantrycd_inputs::project::{AddressGap, DEFAULT_WORKSPACE, StateAddress};
use gantrycd_language::eval::{Marks, Type, Value, ValueEntry, value_to_json};

use crate::model::{ReadTarget, StackContext};

use super::Evaluation;
use super::blocks::{BlockInstance, ResolvedProviderBlock};
use super::recorded_locations::complete_from_state;

/// A data source type that reads outputs from another stack's state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OutputSource {
    RemoteState,
    TfeOutputs,
}

impl OutputSource {
    pub fn from_type(data_type: &str) -> Option<Self> {
        [Self::RemoteState, Self::TfeOutputs]
            .into_iter()
            .find(|source| source.data_type() == data_type)
    }

    /// Classifies a `data` block. Returns `None` if the block doesn't read outputs, or if an ignore
    /// comment opts it out.
    pub(crate) fn from_block(block: &MergedBlock) -> Option<Self> {
        let header = block.base().block();
        if header.is_opted_out {
            return None;
        }
        Self::from_type(header.label()?)
    }

    pub(crate) fn data_type(self) -> &'static str {
        match self {
            Self::RemoteState => "terraform_remote_state",
            Self::TfeOutputs => "tfe_outputs",
        }
    }

    /// The data source's attributes that expose the outputs as an object.
    pub fn attributes(self) -> &'static [&'static str] {
        match self {
            Self::RemoteState => &["outputs"],
            Self::TfeOutputs => &["values", "nonsensitive_values"],
        }
    }

    /// Returns the address of the state that a data source instance reads, or `None` if it is
    /// unknown.
    pub(crate) fn find_state(
        self,
        stack: &StackContext,
        evaluation: &Evaluation,
        data: &BlockInstance,
    ) -> Option<StateAddress> {
        self.read_location(evaluation, data)?.locate(stack).ok()
    }

    /// Guesses which state a block with a syntax error reads, based on the arguments that could be
    /// parsed.
    pub(crate) fn guess_state(
        self,
        stack: &StackContext,
        evaluation: &Evaluation,
        data: &BlockInstance,
    ) -> Option<StateAddress> {
        let mut location = self.read_arguments(evaluation, data);
        if data.block.attribute("workspace").is_none() {
            location.workspace = Value::text(DEFAULT_WORKSPACE);
        }
        location.locate(stack).ok()
    }

    /// Like `find_state`, but tolerates unknown arguments by writing `*` for each unknown part.
    pub(crate) fn find_state_glob(
        self,
        stack: &StackContext,
        evaluation: &Evaluation,
        data: &BlockInstance,
    ) -> Option<StateAddress> {
        let mut location = self.read_location(evaluation, data)?;
        let to_glob = |value: &Value| Value::text(&value.to_partial_text().to_glob());
        if !location.workspace.is_known() {
            location.workspace = to_glob(&location.workspace);
        }
        if let Err(AddressGap::Arguments { unknown, .. }) = location.locate(stack) {
            let config = Some(&location.config).filter(|config| config.is_known())?;
            let entries = config.entries().iter().map(|entry| {
                if unknown.contains(&&*entry.key) {
                    ValueEntry::new(&entry.key, to_glob(&entry.value))
                } else {
                    entry.clone()
                }
            });
            location.config = Value::object(entries.collect());
        }
        location.locate(stack).ok()
    }

    /// Like [`Self::find_state`], but also reports why the address is unknown, or whether it
    /// depends on a sensitive value.
    pub(crate) fn explain_state(
        self,
        stack: &StackContext,
        evaluation: &Evaluation,
        data: &BlockInstance,
    ) -> ReadTarget {
        let Some(mut location) = self.read_location(evaluation, data) else {
            return ReadTarget::Unreadable;
        };
        match location.locate(stack) {
            Ok(state) => {
                location.forget_sensitive_values();
                let is_sensitive = location.locate(stack).is_err();
                ReadTarget::Known {
                    state,
                    is_sensitive,
                }
            }
            Err(gap) => {
                let references = evaluation.unknown_references(location.unknown_marks(&gap));
                ReadTarget::Gap(gap, references)
            }
        }
    }

    fn read_location(self, evaluation: &Evaluation, data: &BlockInstance) -> Option<StateLocation> {
        // `config` as a nested block is Terraform 0.11 syntax, which we don't read.
        let is_readable = data.block.is_complete() && !data.block.has_blocks(&["config"]);
        if !is_readable {
            return None;
        }
        let location = self.read_arguments(evaluation, data);
        if location.locate(evaluation.stack).is_ok() {
            return Some(location);
        }
        Some(complete_from_state(evaluation, data, &location).unwrap_or(location))
    }

    fn read_arguments(self, evaluation: &Evaluation, data: &BlockInstance) -> StateLocation {
        let workspace = evaluation.argument(data, "workspace");
        let (backend, config) = match self {
            Self::RemoteState => (
                evaluation.argument(data, "backend"),
                replace_null(
                    evaluation.argument(data, "config"),
                    Value::object(Vec::new()),
                ),
            ),
            Self::TfeOutputs => (
                Value::text("remote"),
                tfe_config(evaluation, data, &workspace),
            ),
        };
        StateLocation {
            backend,
            config,
            workspace: replace_null(workspace, Value::text(DEFAULT_WORKSPACE)),
        }
    }
}

/// The `terraform_remote_state` arguments that determine where a state is stored.
pub(super) struct StateLocation {
    pub backend: Value,
    pub config: Value,
    pub workspace: Value,
}

impl StateLocation {
    pub(super) fn locate(&self, stack: &StackContext) -> Result<StateAddress, AddressGap> {
        self.locate_from(&stack.directory)
    }

    /// Converts the arguments into a state address. `directory` is Terraform's working directory,
    /// against which local paths are resolved.
    pub(super) fn locate_from(&self, directory: &Path) -> Result<StateAddress, AddressGap> {
        let unknown = |name| AddressGap::Arguments {
            missing: Vec::new(),
            unknown: vec![name],
        };
        let kind = self.backend.as_text().ok_or_else(|| unknown("backend"))?;
        let workspace = self
            .workspace
            .as_text()
            .ok_or_else(|| unknown("workspace"))?;
        if !self.config.is_known() && self.config.entries().is_empty() {
            return Err(unknown("config"));
        }
        let entries = self.config.entries().iter();
        let backend = BackendConfig {
            kind: kind.into(),
            arguments: entries
                .map(|it| ((*it.key).into(), value_to_json(&it.value)))
                .collect(),
            is_complete: self.config.is_known(),
        };
        StateAddress::locate(&backend, workspace, directory)
    }

    /// Collects the marks of the values responsible for `gap`, so that the caller can trace them
    /// back to the unknown references.
    fn unknown_marks(&self, gap: &AddressGap) -> Marks {
        let AddressGap::Arguments { unknown, .. } = gap else {
            return Marks::default();
        };
        let entries = self
            .config
            .entries()
            .iter()
            .filter(|it| unknown.contains(&&*it.key));
        let values = entries
            .map(|it| &it.value)
            .chain([&self.backend, &self.workspace]);
        values.map(Value::all_marks).collect::<Marks>() | self.config.marks
    }

    fn forget_sensitive_values(&mut self) {
        let hide = |value: &Value| {
            if value.all_marks().is_sensitive() {
                Value::unknown()
            } else {
                value.clone()
            }
        };
        let entries = self
            .config
            .entries()
            .iter()
            .map(|it| ValueEntry::new(&it.key, hide(&it.value)));
        self.config = hide(&Value::object(entries.collect()).with_marks(self.config.marks));
        self.workspace = hide(&self.workspace);
    }
}

/// Builds the `remote` backend `config` that is equivalent to a `tfe_outputs` block. The hostname
/// and the default organization come from the provider block.
fn tfe_config(evaluation: &Evaluation, data: &BlockInstance, workspace: &Value) -> Value {
    let provider = evaluation.provider_of(data);
    let provider = evaluation.resolve_provider_block(data.module_instance, provider.as_ref());
    let [hostname, organization] = ["hostname", "organization"].map(|name| match &provider {
        ResolvedProviderBlock::Known(provider) => evaluation.argument(provider, name),
        ResolvedProviderBlock::Implicit => Value::null(Type::Text),
        ResolvedProviderBlock::Unknown => Value::unknown(),
    });
    let organization = replace_null(evaluation.argument(data, "organization"), organization);
    let workspaces = Value::object(vec![ValueEntry::new("name", workspace.clone())]);
    Value::object(vec![
        ValueEntry::new("hostname", hostname),
        ValueEntry::new("organization", organization),
        ValueEntry::new("workspaces", workspaces),
    ])
}

fn replace_null(value: Value, default: Value) -> Value {
    if value.is_null() { default } else { value }
}
