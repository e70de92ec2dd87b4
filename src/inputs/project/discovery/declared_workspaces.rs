//! The Terraform workspaces that `gantrycd.hcl` declares, with `workspaces` or with an exact label
//! `DIRECTORY@NAME`. They are stacks also without a state.

use std::collections::{BTreeSet, HashSet};
use std::path::Path;

use gantrycd_base::files::relative;

use super::discover::FoundStack;
use crate::project::{DEFAULT_WORKSPACE, StackOrigin, Workspace};

/// The workspaces that the labels give a directory.
pub(super) fn find_labelled(workspace: &Workspace, directory: &Path) -> BTreeSet<Box<str>> {
    let base = relative(&workspace.root, directory);
    // The `@` can also belong to the name of another folder.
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

/// Adds the declared workspaces to the stacks of one directory. The first stack is that of `default`.
pub(super) fn add_declared(workspace: &Workspace, stacks: &mut Vec<FoundStack>) {
    let default = &stacks[0];
    // Beside backend files, `DIRECTORY@NAME` is the stack of such a file.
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
    let mut names = find_labelled(workspace, &directory);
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

/// Removes `default` beside listed workspaces, unless it is in use. It would seem to create all
/// their objects again.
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
    // Other units read the outputs of a unit in `default`.
    if stack.is_declared || has_content(stack) || workspace.unit(&stack.directory).is_some() {
        return true;
    }
    let blocks = workspace.layout.blocks_at(&stack.directory);
    // A label names one workspace. Only a list says that there is no other.
    blocks.listed_workspaces(&stack.name).is_none()
}

/// Whether the state of a stack has rows or outputs, or cannot be read. Some backends create an
/// empty state in `default` during `init`.
fn has_content(stack: &FoundStack) -> bool {
    let mut states = stack.state.iter().map(|it| &it.file);
    !stack.unreadable.is_empty()
        || states.any(|state| {
            state.rows.len() + state.malformed_rows > 0
                || state.outputs.as_ref().is_some_and(|it| !it.is_empty())
        })
}
