//! Builds the module trees of stacks.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use crate::config::Module;
use crate::settings::Tool;

use super::{ModuleTree, StackDefinition, StackInput, StackTool, Workspace};

/// The module trees for one update. The stacks of one directory share their tree.
pub(crate) struct StackTrees<'a> {
    workspace: &'a Workspace,
    modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    /// By the stack's directory and its root module.
    trees: HashMap<[Arc<Path>; 2], Arc<ModuleTree>>,
}

impl<'a> StackTrees<'a> {
    pub(crate) fn new(
        workspace: &'a Workspace,
        modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    ) -> Self {
        Self {
            workspace,
            modules,
            trees: HashMap::new(),
        }
    }

    /// Reuses the tree of an earlier stack whose modules have not changed.
    pub(crate) fn reuse(&mut self, stack: &StackInput) {
        self.trees.extend(tree_key(stack).zip(stack.tree.clone()));
    }

    /// The tree of a stack, without `.tofu` files if Terraform applies it. `None` for a stack
    /// without configuration.
    pub(crate) fn get(&mut self, stack: &StackDefinition) -> Option<Arc<ModuleTree>> {
        let key = tree_key(stack)?;
        let known = self.trees.get(&key).cloned();
        let mut tree = known.or_else(|| self.build(stack, Tool::Tofu))?;
        if tree.has_tofu_files {
            let setting = self.workspace.settings().states.tool(stack.settings_name());
            let tool = StackTool::find(setting, &self.workspace.root, &stack.directory);
            let tool = tool.map_or(Tool::Tofu, |it| it.tool);
            if tool != tree.tool {
                tree = self.build(stack, tool)?;
            }
        }
        self.trees.insert(key, tree.clone());
        Some(tree)
    }

    fn build(&self, stack: &StackDefinition, tool: Tool) -> Option<Arc<ModuleTree>> {
        let root = self.modules.get(stack.root_module.as_ref()?)?;
        let manifest = stack.directory.join(".terraform/modules/modules.json");
        let manifest = self.workspace.manifests.get(&manifest).map(|(_, it)| &**it);
        Some(Arc::new(ModuleTree::new(
            root,
            manifest,
            self.modules,
            tool,
        )))
    }
}

fn tree_key(stack: &StackDefinition) -> Option<[Arc<Path>; 2]> {
    Some([stack.directory.clone(), stack.root_module.clone()?])
}
