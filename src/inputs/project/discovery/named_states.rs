//! Gives a directory its only state file, whatever that file is called.
//!
//! After `apply -state=dev.tfstate`, the file would otherwise look like a second stack that manages
//! all of the directory's objects.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::relative;

use super::discover::FoundStack;
use super::root_modules::RootModules;
use crate::config::Module;
use crate::project::{StackOrigin, Workspace};
use crate::state::StateFormat;

/// Moves each state without configuration to the code beside it, if that code has no backend and no
/// other state. Copies of another stack's state must already have been removed.
pub(super) fn attach_named_states<'a>(
    workspace: &Workspace,
    (modules, root_modules): (&'a HashMap<Arc<Path>, Arc<Module>>, &RootModules),
    stacks: &mut Vec<FoundStack<'a>>,
) {
    let named = stacks.iter().filter(|it| has_named_file(it));
    let directories: Vec<_> = named.map(|it| it.directory.clone()).collect();
    for directory in directories {
        let Some(module) = modules.get(&directory).filter(|module| {
            let backend = module.backend().map(|it| &it.config);
            backend.is_none_or(|it| it.is_local() && !it.has_local_path())
                && workspace.unit(&directory).is_none()
                && !root_modules.is_called(module)
        }) else {
            continue;
        };
        let origin = StackOrigin::Directory(relative(&workspace.root, &directory));
        let is_stateless = |it: &FoundStack| it.origin == origin && !it.has_state_file();
        let beside = stacks.iter().filter(|it| it.directory == directory);
        if beside.filter(|it| !is_stateless(it)).count() > 1 {
            continue;
        }
        let stateless = stacks.extract_if(.., |it| is_stateless(it)).next();
        for stack in stacks.iter_mut().filter(|it| it.directory == directory) {
            stack.name = origin.to_string().into();
            stack.origin = origin.clone();
            stack.module = Some(module);
            stack.is_declared = stateless.as_ref().is_some_and(|it| it.is_declared);
        }
    }
    // Next to other state or a backend, raw state in a JSON file is most likely a download.
    stacks.retain(|stack| {
        let mut paths = stack.state.iter().map(|it| &it.path);
        !(has_named_file(stack) && paths.any(|it| it.extension() == Some("json".as_ref())))
    });
}

fn has_named_file(stack: &FoundStack) -> bool {
    let mut states = stack.state.iter();
    matches!(stack.origin, StackOrigin::StateOnly(_))
        && states.any(|it| it.file.format == StateFormat::StateV4)
}
