//! Works out which remote modules to download.
//!
//! We start with the remote `source` arguments in the selected stacks and Terragrunt units. Once
//! those are downloaded, [`NestedSources`] finds the remote modules that they call in turn.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::packages::{PackageStore, RemoteSource};
use gantrycd_inputs::project::{StackInput, is_path, local_directories, normalize};
use gantrycd_inputs::settings::{StateSettings, Tool, compile_glob};

use crate::pull::{FailureKind, FetchFailure};
use crate::targets::{StackFilter, TargetError, unknown_stack};

/// A remote module source to download, with one of the stacks that needs it.
#[derive(Clone)]
pub struct PackageRequest {
    pub(super) source: RemoteSource,
    pub(super) stack: Box<str>,
    /// The stack's directory, relative to the workspace.
    pub directory: Box<str>,
    /// The stack's `tool` setting, if any.
    pub(super) tool: Option<Tool>,
}

/// Lists the distinct remote sources of the stacks selected by `filter`. Names that match no stack
/// are ignored.
pub fn find_package_requests(
    snapshot: &Snapshot,
    settings: &StateSettings,
    filter: &StackFilter,
) -> Vec<PackageRequest> {
    let stacks: Vec<_> = match filter {
        StackFilter::All | StackFilter::Changed => all_stacks(snapshot).collect(),
        StackFilter::Named(names) => {
            let found = names.iter().filter_map(|it| find_stacks(snapshot, it).ok());
            found.flatten().collect()
        }
    };
    list_package_requests(snapshot, settings, stacks)
}

/// Lists the distinct remote sources of `stacks`, which may come from a different revision than
/// `snapshot`.
pub fn list_package_requests(
    snapshot: &Snapshot,
    settings: &StateSettings,
    stacks: Vec<&StackInput>,
) -> Vec<PackageRequest> {
    let mut by_source = BTreeMap::new();
    for stack in stacks {
        let calls = stack.tree.iter().flat_map(|tree| &tree.remote_calls);
        let of_calls =
            calls.map(|(source, version)| RemoteSource::from_call(source, version.as_deref()));
        let of_unit = stack
            .unit
            .as_ref()
            .and_then(|it| it.remote_source.as_deref().cloned());
        for source in of_calls.chain(of_unit) {
            by_source.entry(source).or_insert(stack);
        }
    }
    let requests = by_source.into_iter().map(|(source, stack)| PackageRequest {
        source,
        stack: stack.name.clone(),
        directory: snapshot.relative(&stack.directory),
        tool: settings.tool(stack.settings_name()),
    });
    requests.collect()
}

fn all_stacks(snapshot: &Snapshot) -> impl Iterator<Item = &StackInput> {
    snapshot
        .stacks
        .iter_lazy()
        .map(|stack| -> &StackInput { stack })
}

/// Finds the stacks that match a name, directory or glob, regardless of their backend.
pub fn find_stacks<'a>(
    snapshot: &'a Snapshot,
    name: &str,
) -> Result<Vec<&'a StackInput>, TargetError> {
    let name = name.trim_end_matches('/');
    let path = normalize(&snapshot.root.join(name));
    let is_named = |stack: &&StackInput| *stack.name == *name || stack.directory.starts_with(&path);
    let mut found: Vec<_> = all_stacks(snapshot).filter(is_named).collect();
    if found.is_empty() {
        let glob = compile_glob(name)?;
        found.extend(all_stacks(snapshot).filter(|stack| glob.is_match(&*stack.name)));
    }
    if found.is_empty() {
        return Err(unknown_stack(snapshot, name));
    }
    Ok(found)
}

/// Follows the module calls in downloaded packages. Each module is visited once, so cycles
/// terminate.
#[derive(Default)]
pub(super) struct NestedSources {
    sources: BTreeSet<RemoteSource>,
    directories: BTreeSet<Arc<Path>>,
}

impl NestedSources {
    /// Returns a request for each remote call in the requested module and in the local modules it
    /// calls.
    ///
    /// # Errors
    /// Fails if the package is stored but doesn't contain the requested subdirectory.
    pub(super) fn find(
        &mut self,
        store: &PackageStore,
        request: &PackageRequest,
    ) -> Result<Vec<PackageRequest>, FetchFailure> {
        let RemoteSource {
            package,
            subdirectory,
        } = &request.source;
        let mut found = Vec::new();
        if store.record(&package.key()).is_none() || !self.sources.insert(request.source.clone()) {
            return Ok(found);
        }
        let copy = store.find(&request.source).ok_or_else(|| {
            let message = format!("the package has no directory `{subdirectory}`");
            FetchFailure::new(FailureKind::Failed, message)
        })?;
        let mut pending: Vec<_> = copy.directory.module().into_iter().collect();
        while let Some(module) = pending.pop() {
            if !self.directories.insert(module.directory.clone()) {
                continue;
            }
            let called = local_directories(module).into_values();
            pending.extend(called.filter_map(|directory| store.module(&directory)));
            let names = module.calls.names();
            for name in names.filter(|name| !module.computed_sources().contains_key(*name)) {
                let source = module.call_source(name).filter(|it| !is_path(it));
                let version = module.call_version(name).map(|it| it.as_str());
                found.extend(source.map(|source| PackageRequest {
                    source: RemoteSource::from_call(source, version),
                    ..request.clone()
                }));
            }
        }
        Ok(found)
    }
}
