//! Finds the backend of a unit: in `remote_state`, in generated code or in its root module.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_language::eval::{Location, Value, value_to_json};

use crate::config::{BackendConfig, Module};

use super::arguments::{CommandOption, find_options, read_passed_file};
use super::context::UnitContext;
use super::root_module::RootFiles;
use super::sections::{Sections, field};

/// The type of a backend that an unknown value selects. No state address has it.
const UNKNOWN_KIND: &str = "unknown";

/// Finds the backend of a unit, with the options that `init` gets. Returns `None` for Terraform's
/// default, a local state.
pub(super) fn find_backend(
    context: &UnitContext,
    sections: &Sections,
    files: &RootFiles,
    module: &Module,
) -> Option<Arc<BackendConfig>> {
    let generated = files.generated.iter().find_map(|it| it.backend.as_ref());
    let block = generated.or(module.backend().map(|it| &it.config));
    let mut backend = match &sections.remote_state {
        Some(remote_state) => Arc::new(read_remote_state(&remote_state.value, block)),
        None => block?.clone(),
    };
    for option in find_options(&sections.extra_arguments, &["init"], &["backend-config"]) {
        add_option(context, files, Arc::make_mut(&mut backend), &option);
    }
    // Without a source, old versions of Terragrunt run Terraform in the unit's directory.
    let may_run_in_place = sections.source.is_none() && sections.remote_state.is_none();
    if backend.is_local() && (generated.is_some() || !may_run_in_place) {
        forget_relative_paths(Arc::make_mut(&mut backend));
    }
    Some(backend)
}

/// The location of each key in the `config` of `remote_state`.
pub(super) fn locate_backend_arguments(sections: &Sections) -> BTreeMap<Box<str>, Location> {
    let config = sections
        .remote_state
        .as_ref()
        .and_then(|it| field(&it.value, "config"));
    let entries = config.iter().flat_map(Value::entries);
    entries
        .filter_map(|entry| Some((Box::from(&*entry.key), entry.key_location.clone()?)))
        .collect()
}

/// Reads the backend that `remote_state` configures. Without `generate`, Terragrunt passes `config`
/// to `init`, where it completes the `block`.
fn read_remote_state(remote_state: &Value, block: Option<&Arc<BackendConfig>>) -> BackendConfig {
    let kind = remote_state.entry_value("backend").and_then(Value::as_text);
    let mut backend = match (block, field(remote_state, "generate")) {
        (Some(block), None) if kind == Some(&block.kind) => BackendConfig::clone(block),
        _ => BackendConfig {
            kind: kind.unwrap_or(UNKNOWN_KIND).into(),
            arguments: BTreeMap::new(),
            is_complete: true,
        },
    };
    let Some(config) = field(remote_state, "config") else {
        return backend;
    };
    if !config.is_known() {
        backend.add_file(None);
    }
    let arguments = config
        .entries()
        .iter()
        .map(|entry| (Box::from(&*entry.key), value_to_json(&entry.value)));
    backend.arguments.extend(arguments);
    backend
}

fn add_option(
    context: &UnitContext,
    files: &RootFiles,
    backend: &mut BackendConfig,
    option: &CommandOption,
) {
    let CommandOption::Known(_, value) = option else {
        return backend.add_file(None);
    };
    match value.as_text().and_then(|text| text.split_once('=')) {
        Some((name, text)) => _ = backend.arguments.insert(name.into(), Some(text.into())),
        None => backend.add_file(read_passed_file(context, files, value).flatten().as_deref()),
    }
}

/// Makes the relative paths of a `local` backend unknown, because they start in Terragrunt's cache.
fn forget_relative_paths(backend: &mut BackendConfig) {
    for name in ["path", "workspace_dir"] {
        if backend
            .text(name)
            .is_some_and(|path| Path::new(path).is_relative())
        {
            backend.arguments.insert(name.into(), None);
        }
    }
}
