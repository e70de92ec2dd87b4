//! Determines a Terragrunt unit's backend, which tells us where its state is stored.
//!
//! In order of precedence, the backend comes from `remote_state`, from a `backend` block in a
//! generated file, or from one in the root module. Any `-backend-config` options that
//! `extra_arguments` passes to `init` are applied on top.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_language::eval::{Location, Value, value_to_json};

use crate::config::{BackendConfig, Module};

use super::arguments::{CommandOption, find_options, read_passed_file};
use super::context::UnitContext;
use super::root_module::RootFiles;
use super::sections::{Sections, field};

/// The placeholder backend type for a `remote_state` whose `backend` is unknown. It doesn't match
/// any real state address.
const UNKNOWN_KIND: &str = "unknown";

/// Returns a unit's backend, including the `-backend-config` options passed to `init`. Returns
/// `None` if no backend is configured, in which case Terraform defaults to local state.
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
    // Older versions of Terragrunt run Terraform in the unit's own directory if there is no
    // `source`, so relative paths may still be meaningful in that case.
    let may_run_in_place = sections.source.is_none() && sections.remote_state.is_none();
    if backend.is_local() && (generated.is_some() || !may_run_in_place) {
        forget_relative_paths(Arc::make_mut(&mut backend));
    }
    Some(backend)
}

/// Returns the location of each key in the `config` argument of `remote_state`.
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

/// Reads the backend that `remote_state` configures. Unless `generate` is set, Terragrunt passes
/// `config` to `init`, which merges it into the existing `backend` block, `block`.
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

/// Marks a `local` backend's relative paths as unknown, because they are resolved inside
/// Terragrunt's cache.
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
