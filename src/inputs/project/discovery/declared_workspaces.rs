//! Creates stacks for the Terraform workspaces declared in `gantrycd.hcl`, either in a `workspaces`
//! list or by an exact label such as `stack "live/web@prod"`.
//!
//! A directory's configuration doesn't reveal which workspaces it's applied in. Declaring them lets
//! each one be analyzed as a stack even when no state is available.

use std::collections::{BTreeSet, HashSet};
use std::path::Path;

use gantrycd_base::files::relative;

use super::discover::FoundStack;
use crate::project::{DEFAULT_WORKSPACE, StackOrigin, Workspace};

/// Returns the Terraform workspaces that `stack` labels of the form `DIRECTORY@NAME` declare for a
/// directory.
pub(super) fn find_workspaces_in_labels(
    workspace: &Workspace,
    directory: &Path,
) -> BTreeSet<Box<str>> {
    let base = relative(&workspace.root, directory);
    // The `@` may instead be part of another folder's name.
    let is_folder = |name: &str| {
        let folder = workspace.root.join(format!("{base}@{name}"));
        workspace.has_module_in(&folder) || workspace.unit(&folder).is_some()
    };
    let names = workspace
        .layout
        .blocks_at(directory)
        .named_environments(&base);
    let names = names.filter(|name| *name != DEFAULT_WORKSPACE && !is_folder(name));
    names.map(Box::from).collect()
}

/// Marks the declared workspaces among one directory's stacks, and adds a stack for each one that
/// is missing. The first element of `stacks` must be the `default` workspace.
pub(super) fn add_declared(workspace: &Workspace, stacks: &mut Vec<FoundStack>) {
    let default = &stacks[0];
    // If the directory has backend files, `DIRECTORY@NAME` refers to one of those rather than to a
    // workspace.
    if stacks.iter().any(|it| it.origin.is_backend_file())
        || default
            .backend(workspace)
            .is_some_and(|it| it.has_one_workspace())
    {
        return;
    }
    let base = default.name.clone();
    let directory = default.directory.clone();
    let module = default.module;
    let listed = workspace
        .layout
        .blocks_at(&directory)
        .listed_workspaces(&base);
    let mut names = find_workspaces_in_labels(workspace, &directory);
    names.extend(listed.into_iter().flatten().map(|it| it.as_str().into()));
    for stack in stacks.iter_mut() {
        stack.is_declared = names.remove(stack.origin.workspace());
    }
    for name in names {
        let origin = StackOrigin::in_workspace(&base, &name);
        let mut stack = FoundStack::new(origin, &directory, module, Default::default());
        stack.is_declared = true;
        stacks.push(stack);
    }
}

/// Removes the `default` workspace of each directory that has a `workspaces` list, unless it's in
/// use. Otherwise it would appear to create the other workspaces' objects a second time.
pub(super) fn remove_unused_defaults(workspace: &Workspace, stacks: &mut Vec<FoundStack>) {
    let declared = stacks.iter().filter(|it| it.is_declared);
    let directories: HashSet<_> = declared.map(|it| it.directory.clone()).collect();
    stacks.retain(|stack| {
        !matches!(stack.origin, StackOrigin::Directory(_))
            || !directories.contains(&stack.directory)
            || is_default_used(workspace, stack)
    });
}

fn is_default_used(workspace: &Workspace, stack: &FoundStack) -> bool {
    // A Terragrunt unit keeps its `default` workspace, because that's where other units read its
    // outputs.
    if stack.is_declared || has_content(stack) || workspace.unit(&stack.directory).is_some() {
        return true;
    }
    let blocks = workspace.layout.blocks_at(&stack.directory);
    // A label only declares one workspace. It takes a `workspaces` list to rule out the others.
    blocks.listed_workspaces(&stack.name).is_none()
}

/// Whether a stack's state contains resources or outputs, or is unreadable. Existence alone isn't
/// enough, because some backends create empty state in `default` during `init`.
fn has_content(stack: &FoundStack) -> bool {
    let mut states = stack.state.iter().map(|it| &it.file);
    !stack.unreadable.is_empty()
        || states.any(|state| {
            state.rows.len() + state.malformed_rows > 0
                || state.outputs.as_ref().is_some_and(|it| !it.is_empty())
        })
}
