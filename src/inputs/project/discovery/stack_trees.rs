//! Builds and caches each stack's module tree, which is its root module plus all the modules it
//! calls.
//!
//! Stacks in the same directory, such as its Terraform workspaces, normally share one tree. After
//! an edit, trees from the previous analysis are reused as long as their modules haven't changed.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use rayon::prelude::*;

use crate::config::Module;
use crate::packages::package_root;
use crate::settings::Tool;

use super::called_modules::AvailableModules;
use super::computed_calls::CallEvaluator;
use crate::project::loading::downloaded_modules::read_called_modules;
use crate::project::{
    ModuleNode, ModuleTree, StackDefinition, StackInput, StackTool, Workspace, is_editable,
};

/// The module trees built or reused during one update of the analysis. Stacks in the same directory
/// share a tree.
pub struct StackTrees<'a> {
    workspace: &'a Workspace,
    modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    trees: HashMap<TreeKey, Arc<ModuleTree>>,
}

/// The stack's directory, its root module's directory, and whether its Terragrunt unit is only
/// partly known.
type TreeKey = (Arc<Path>, Arc<Path>, bool);

impl<'a> StackTrees<'a> {
    pub fn new(workspace: &'a Workspace, modules: &'a HashMap<Arc<Path>, Arc<Module>>) -> Self {
        Self {
            workspace,
            modules,
            trees: HashMap::new(),
        }
    }

    /// Reuses a stack's tree from the previous analysis. The caller must know that its modules
    /// haven't changed. A tree in which the stack's state has made downloads outdated isn't reused.
    pub fn reuse(&mut self, stack: &StackInput) {
        let tree = stack.tree.clone().filter(|it| !it.has_old_copies);
        self.trees.extend(tree_key(stack).zip(tree));
    }

    /// Whether a module newly added to the workspace could belong in a stack's existing tree,
    /// because of a computed source or an unresolved call.
    pub fn may_gain_module(&self, stack: &StackInput) -> bool {
        let Some(tree) = &stack.tree else {
            return false;
        };
        let may_be_installed = self.workspace.manifest(&stack.directory).is_some();
        tree.nodes().iter_enumerated().any(|(id, node)| {
            let calls = node.module.calls.names();
            let mut unread = calls.filter(|name| tree.child(id, name).is_none());
            !node.module.computed_sources().is_empty()
                || unread.any(|name| may_be_installed || !tree.is_remote_call(id, name))
        })
    }

    /// Reuses a stack's tree from the previous analysis, provided that all of its modules are still
    /// current.
    pub fn reuse_if_current(&mut self, stack: &StackInput) {
        let unit = self.workspace.unit(&stack.directory);
        let is_current = |node: &ModuleNode| {
            let directory = &node.module.directory;
            let current = match unit {
                Some(unit) if node.caller.is_none() => {
                    Some(&stack.unit_marked_if_outdated(unit).module)
                }
                _ => (self.workspace.packages.module(directory)).or(self.modules.get(directory)),
            };
            current.is_some_and(|current| Arc::ptr_eq(current, &node.module))
        };
        let mut nodes = stack.tree.iter().flat_map(|it| it.nodes());
        if nodes.all(is_current) {
            self.reuse(stack);
        }
    }

    /// Builds any missing trees for `stacks` in parallel, so that [`Self::get`] finds them ready.
    pub fn build_missing(&mut self, stacks: &[StackDefinition]) {
        let keyed = stacks.iter().filter_map(|it| Some((tree_key(it)?, it)));
        let missing: HashMap<_, _> = keyed.filter(|it| !self.trees.contains_key(&it.0)).collect();
        let built: Vec<_> = missing
            .into_par_iter()
            .filter_map(|(key, stack)| Some((key, self.build(stack, Tool::Tofu)?)))
            .collect();
        self.trees.extend(built);
    }

    /// Returns a stack's tree, building it if necessary, or `None` for a stack without
    /// configuration. `.tofu` files are left out if the stack is applied with Terraform.
    pub fn get(&mut self, stack: &StackDefinition) -> Option<Arc<ModuleTree>> {
        let key = tree_key(stack)?;
        let known = self.trees.get(&key).cloned();
        let mut tree = known.or_else(|| self.build(stack, Tool::Tofu))?;
        if tree.has_tofu_files {
            let setting =
                stack.tool_setting(&self.workspace.workspace_file.at(&stack.directory).settings);
            let tool = StackTool::find(
                setting,
                self.workspace.top_directory_of(&stack.directory),
                &stack.directory,
            );
            let tool = tool.map_or(Tool::Tofu, |it| it.tool);
            if tool != tree.tool {
                tree = self.build(stack, tool)?;
            }
        }
        self.trees.insert(key, tree.clone());
        Some(tree)
    }

    fn build(&self, stack: &StackDefinition, tool: Tool) -> Option<Arc<ModuleTree>> {
        build_tree(self.workspace, self.modules, stack, tool, None)
    }
}

/// Builds the module tree of a stack. Returns `None` for a stack without configuration.
pub(super) fn build_tree(
    workspace: &Workspace,
    modules: &HashMap<Arc<Path>, Arc<Module>>,
    stack: &StackDefinition,
    tool: Tool,
    evaluator: Option<&CallEvaluator>,
) -> Option<Arc<ModuleTree>> {
    let root = match &stack.unit {
        Some(unit) => &unit.module,
        None => modules.get(stack.root_module.as_ref()?)?,
    };
    let is_download = stack.unit.is_some()
        && !root.calls.is_empty()
        && !is_editable(&root.directory)
        && package_root(&root.directory).is_none();
    let downloaded = is_download.then(|| read_called_modules(root));
    let (modules, manifest) = match &downloaded {
        Some((modules, manifest)) => (modules, Some(manifest)),
        None => (modules, workspace.manifest(&stack.directory)),
    };
    let available = AvailableModules {
        modules,
        manifest,
        packages: &workspace.packages,
    };
    Some(ModuleTree::new(root, &available, tool, evaluator).into())
}

fn tree_key(stack: &StackDefinition) -> Option<TreeKey> {
    let has_gap = stack.unit.as_ref().is_some_and(|it| it.gap.is_some());
    Some((stack.directory.clone(), stack.root_module.clone()?, has_gap))
}
