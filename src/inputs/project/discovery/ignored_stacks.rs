//! Decides whether a Git-ignored directory contains a real stack or just a copy of one.
//!
//! Ignored directories can't simply be skipped, because tools such as CDKTF generate real stacks
//! there. But they also hold backups and editor history, which would duplicate every resource of
//! the original. A copy gives itself away by having the same backend or state as a stack that isn't
//! ignored.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{file_name, relative};

use crate::config::{BackendConfig, Module};
use crate::project::{DEFAULT_WORKSPACE, StackDefinition, StateAddress, Workspace};

/// A way of identifying which state a stack uses.
#[derive(PartialEq, Eq, Hash)]
enum StateIdentifier<'a> {
    Address(StateAddress),
    Lineage(&'a str),
    /// The path of a state file that has no readable lineage.
    File(&'a Path),
    /// The backend configuration itself. This is the fallback if the state address is incomplete,
    /// or is a path that would resolve differently in a copy.
    Backend(Arc<BackendConfig>),
}

/// The Git-ignored directories whose stacks were dropped.
#[derive(Default)]
pub(super) struct IgnoredCopies {
    pub skipped: BTreeSet<Arc<Path>>,
    /// The subset of `skipped` that only looks like a copy, and may actually have its own remote
    /// state.
    pub unproven: BTreeSet<Arc<Path>>,
}

/// Removes the stacks in each Git-ignored directory, unless it has state of its own or is
/// referenced by a `stack` block, a plan or a Terragrunt dependency.
pub(super) fn remove_ignored_copies(
    workspace: &Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
    stacks: &mut Vec<StackDefinition>,
) -> IgnoredCopies {
    let is_ignored = |it: &&StackDefinition| {
        workspace
            .listing
            .ignored_directories
            .contains(&*it.directory)
    };
    let (ignored, others): (Vec<_>, Vec<_>) = stacks.iter().partition(is_ignored);
    let mut skipped: BTreeSet<_> = ignored.iter().map(|it| it.directory.clone()).collect();
    if skipped.is_empty() {
        return IgnoredCopies::default();
    }
    let taken: HashSet<_> = others
        .iter()
        .flat_map(|it| list_identifiers(workspace, modules, it))
        .collect();
    let mut unproven = BTreeSet::new();
    for stack in ignored {
        let is_own_stack = match list_identifiers(workspace, modules, stack).next() {
            Some(identifier) if !taken.contains(&identifier) => true,
            // Identical backend blocks don't prove a copy, because a pipeline can pass each a
            // different key.
            Some(StateIdentifier::Backend(backend)) if !backend.is_local() => {
                unproven.insert(stack.directory.clone());
                !has_path_of_copy(workspace, stack, &others)
            }
            _ => false,
        };
        if is_own_stack || is_named(workspace, stack) {
            skipped.remove(&stack.directory);
        }
    }
    for dependency in others
        .iter()
        .flat_map(|it| &it.unit)
        .flat_map(|it| &it.dependencies)
    {
        skipped.remove(&dependency.directory);
    }
    stacks.retain(|stack| !skipped.contains(&stack.directory));
    IgnoredCopies {
        unproven: &unproven & &skipped,
        skipped,
    }
}

/// Whether a stack's path suggests a copy: it's in a hidden folder such as an editor's `.history`,
/// or is named after another stack, as in `backup/shop` or `shop.old`.
fn has_path_of_copy(
    workspace: &Workspace,
    stack: &StackDefinition,
    others: &[&StackDefinition],
) -> bool {
    let is_original = |other: &&StackDefinition| {
        let suffix = file_name(&stack.directory).strip_prefix(file_name(&other.directory));
        suffix.is_some_and(|suffix| !suffix.starts_with(char::is_alphanumeric))
    };
    let path = relative(
        workspace.top_directory_of(&stack.directory),
        &stack.directory,
    );
    path.split('/').any(|step| step.starts_with('.')) || others.iter().any(is_original)
}

/// Whether the user explicitly refers to an ignored stack, by passing a plan for it or with a
/// `stack` block whose label points into the ignored directory tree.
fn is_named(workspace: &Workspace, stack: &StackDefinition) -> bool {
    let ignored = &workspace.listing.ignored_directories;
    let blocks = workspace.layout.blocks_at(&stack.directory);
    let tree = stack
        .directory
        .ancestors()
        .take_while(|it| ignored.contains(*it))
        .last();
    let has_block = blocks.for_directory(stack.base_name()).next().is_some()
        || blocks.has_scopes_for(&stack.name);
    stack.given_plan().is_some()
        || has_block && tree.is_some_and(|it| blocks.has_label_in(&relative(&workspace.root, it)))
}

/// Lists the identifiers of a stack's state, such as its address and lineage, starting with the
/// most reliable.
fn list_identifiers<'a>(
    workspace: &Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
    stack: &'a StackDefinition,
) -> impl Iterator<Item = StateIdentifier<'a>> + use<'a> {
    let module = stack.root_module.as_ref().and_then(|it| modules.get(it));
    let written = match &stack.unit {
        Some(unit) => unit.backend.clone(),
        None => module.and_then(|it| Some(it.backend()?.config.clone())),
    };
    let mut backend = written.clone();
    if let Some(backend) = &mut backend {
        stack.add_backend_options(backend, |path| {
            Some(workspace.config_files.get(path)?.file()?)
        });
    }
    let remote = backend.as_ref().filter(|it| !it.is_local());
    // Compare the `default` workspace's address, because a copy may not have the same Terraform
    // workspaces as its original.
    let address = remote.and_then(|it| StateAddress::new(it, DEFAULT_WORKSPACE, &stack.directory));
    let state = stack.local_state().map(|it| {
        it.lineage()
            .map_or(StateIdentifier::File(&it.path), StateIdentifier::Lineage)
    });
    let unreadable = stack
        .unreadable
        .first()
        .map(|it| StateIdentifier::File(&it.path));
    let identifiers = [address.map(StateIdentifier::Address), state, unreadable];
    identifiers.into_iter().flatten().chain(
        backend
            .into_iter()
            .chain(written)
            .map(StateIdentifier::Backend),
    )
}
