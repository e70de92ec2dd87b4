//! Builds the module trees of stacks.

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

/// The module trees for one update. The stacks of one directory share their tree.
pub struct StackTrees<'a> {
    workspace: &'a Workspace,
    modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    trees: HashMap<TreeKey, Arc<ModuleTree>>,
}

/// The directory of a stack, that of its root module, and whether its unit has a gap.
type TreeKey = (Arc<Path>, Arc<Path>, bool);

impl<'a> StackTrees<'a> {
    pub fn new(workspace: &'a Workspace, modules: &'a HashMap<Arc<Path>, Arc<Module>>) -> Self {
        Self {
            workspace,
            modules,
            trees: HashMap::new(),
        }
    }

    /// Reuses the tree of an earlier stack whose modules have not changed.
    pub fn reuse(&mut self, stack: &StackInput) {
        let tree = stack.tree.clone().filter(|it| !it.has_old_copies);
        self.trees.extend(tree_key(stack).zip(tree));
    }

    /// Whether a module that is new in the workspace may belong to the tree of an earlier stack.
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

    /// Reuses the tree of an earlier stack if it was built from the current modules.
    pub fn reuse_if_current(&mut self, stack: &StackInput) {
        let unit = self.workspace.unit(&stack.directory);
        let is_current = |node: &ModuleNode| {
            let directory = &node.module.directory;
            let current = match unit {
                Some(unit) if node.caller.is_none() => Some(&stack.view_unit(unit).module),
                _ => (self.workspace.packages.module(directory)).or(self.modules.get(directory)),
            };
            current.is_some_and(|current| Arc::ptr_eq(current, &node.module))
        };
        let mut nodes = stack.tree.iter().flat_map(|it| it.nodes());
        if nodes.all(is_current) {
            self.reuse(stack);
        }
    }

    /// Builds trees in parallel, so that [`Self::get`] finds them.
    pub fn build_missing(&mut self, stacks: &[StackDefinition]) {
        let keyed = stacks.iter().filter_map(|it| Some((tree_key(it)?, it)));
        let missing: HashMap<_, _> = keyed.filter(|it| !self.trees.contains_key(&it.0)).collect();
        let built: Vec<_> = missing
            .into_par_iter()
            .filter_map(|(key, stack)| Some((key, self.build(stack, Tool::Tofu)?)))
            .collect();
        self.trees.extend(built);
    }

    /// The tree of a stack, without `.tofu` files if Terraform applies it. `None` for a stack
    /// without configuration.
    pub fn get(&mut self, stack: &StackDefinition) -> Option<Arc<ModuleTree>> {
        let key = tree_key(stack)?;
        let known = self.trees.get(&key).cloned();
        let mut tree = known.or_else(|| self.build(stack, Tool::Tofu))?;
        if tree.has_tofu_files {
            let setting =
                stack.tool_setting(&self.workspace.workspace_file.at(&stack.directory).settings);
            let tool = StackTool::find(
                setting,
                self.workspace.top_of(&stack.directory),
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
