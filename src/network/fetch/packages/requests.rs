//! Lists the remote sources of stacks, and those in the downloaded modules.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::packages::{PackageStore, RemoteSource};
use gantrycd_inputs::project::{StackInput, is_path, local_directories, normalize};
use gantrycd_inputs::settings::{StateSettings, Tool, compile_glob};

use crate::fetch::pull::{FailureKind, FetchFailure};
use crate::fetch::targets::{StackFilter, TargetError, unknown_stack};

/// A remote source, and one of the stacks that need it.
#[derive(Clone)]
pub struct PackageRequest {
    pub(super) source: RemoteSource,
    pub(super) stack: Box<str>,
    /// The stack's directory, relative to the workspace.
    pub directory: Box<str>,
    /// The tool that the user has set for the stack.
    pub(super) tool: Option<Tool>,
}

/// The distinct remote sources of some stacks. A name that matches no stack adds none.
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

/// Lists the distinct remote sources of some stacks, which can be from another revision than the
/// snapshot.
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

/// The stacks that match a name, a directory or a glob, with any backend.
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

/// Follows the calls in stored modules. It visits each module once, so cycles end.
#[derive(Default)]
pub(super) struct NestedSources {
    sources: BTreeSet<RemoteSource>,
    directories: BTreeSet<Arc<Path>>,
}

impl NestedSources {
    /// The remote calls in the module of a request, and in the local modules that it calls.
    ///
    /// # Errors
    /// If the package is stored, but lacks the directory of the request.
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
