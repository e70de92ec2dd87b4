//! The data sources that read the outputs of another state.

use serde_json::json;

use crate::config::{BackendConfig, MergedBlock};
use crate::eval::{Type, Value, value_to_json};
use crate::plan::Stack;
use crate::plan::evaluation::{BlockInstance, Evaluation, ServingBlock};
use crate::project::StateAddress;

/// A type of data source that reads the outputs of another state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OutputSource {
    RemoteState,
    TfeOutputs,
}

impl OutputSource {
    pub(crate) fn from_type(data_type: &str) -> Option<Self> {
        let mut all = [Self::RemoteState, Self::TfeOutputs].into_iter();
        all.find(|source| source.data_type() == data_type)
    }

    /// `None` also if an ignore comment opts the `data` block out.
    pub(in crate::plan) fn from_block(block: &MergedBlock) -> Option<Self> {
        let header = block.base().block();
        Self::from_type(header.label()?).filter(|_| !header.is_opted_out)
    }

    pub(super) fn data_type(self) -> &'static str {
        match self {
            Self::RemoteState => "terraform_remote_state",
            Self::TfeOutputs => "tfe_outputs",
        }
    }

    /// The attributes whose value is an object of outputs.
    pub(super) fn attributes(self) -> &'static [&'static str] {
        match self {
            Self::RemoteState => &["outputs"],
            Self::TfeOutputs => &["values", "nonsensitive_values"],
        }
    }

    /// The state that one instance of a block reads. `None` if it is unknown.
    pub(in crate::plan) fn find_state(
        self,
        stack: &Stack,
        evaluation: &Evaluation,
        data: &BlockInstance,
    ) -> Option<StateAddress> {
        // Terraform 0.11 had a `config` block.
        if !data.block.is_complete() || data.block.has_blocks(&["config"]) {
            return None;
        }
        let workspace = evaluation.argument(data, "workspace");
        let backend = match self {
            Self::RemoteState => remote_state_backend(evaluation, data)?,
            Self::TfeOutputs => tfe_backend(evaluation, data, workspace.as_text()?)?,
        };
        let workspace = replace_null(workspace, Value::text("default"));
        StateAddress::new(&backend, workspace.as_text()?, &stack.directory)
    }
}

fn remote_state_backend(evaluation: &Evaluation, data: &BlockInstance) -> Option<BackendConfig> {
    let config = replace_null(
        evaluation.argument(data, "config"),
        Value::object(Vec::new()),
    );
    let entries = config.entries().iter();
    Some(BackendConfig {
        kind: evaluation.argument(data, "backend").as_text()?.into(),
        arguments: entries
            .map(|entry| ((*entry.key).into(), value_to_json(&entry.value)))
            .collect(),
        is_complete: config.is_known(),
    })
}

/// The provider block has the host, and the default for the organization.
fn tfe_backend(
    evaluation: &Evaluation,
    data: &BlockInstance,
    workspace: &str,
) -> Option<BackendConfig> {
    let provider = evaluation.provider_of(data);
    let provider = evaluation.serving_block(data.module_instance, provider.as_ref());
    let [hostname, organization] = ["hostname", "organization"].map(|name| match &provider {
        ServingBlock::Known(provider) => evaluation.argument(provider, name),
        ServingBlock::Implicit => Value::null(Type::Text),
        ServingBlock::Unknown => Value::unknown(),
    });
    let organization = replace_null(evaluation.argument(data, "organization"), organization);
    let arguments = [
        ("hostname", value_to_json(&hostname)?),
        ("organization", value_to_json(&organization)?),
        ("workspaces", json!({ "name": workspace })),
    ];
    Some(BackendConfig {
        kind: "remote".into(),
        arguments: arguments
            .map(|(name, value)| (name.into(), Some(value)))
            .into(),
        is_complete: true,
    })
}

fn replace_null(value: Value, default: Value) -> Value {
    if value.is_null() { default } else { value }
}
