//! Refuses to rename a resource or module call when a `moved` block wouldn't be enough to leave the
//! deployed objects untouched.
//!
//! That is the case if a stack's Terraform version predates `moved`, if the new name may already be
//! deployed, if a change to `count` hasn't been applied yet, or if a downloaded child module
//! depends on its own path.

use std::collections::BTreeMap;

use gantrycd_analysis::{ModuleNodeRef, locate_deletion};
use gantrycd_identity::{Address, InstanceKey, Mode};
use gantrycd_inputs::config::{ConfigFile, MergedBlock};
use gantrycd_inputs::project::{ModuleTree, NodeId, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind};
use gantrycd_views::ide::Namespace;

use super::Renamer;
use super::refusal::{Obstacle, Outcome};

impl Renamer<'_> {
    /// Refuses the rename if a `moved` block wouldn't work with the state or the Terraform version
    /// of the stack containing `at`.
    ///
    /// `is_reversed` means that the rename restores an earlier name. `has_moves` means that an
    /// existing `moved` block in the module mentions the old name.
    pub(super) fn check_state(
        &self,
        at: ModuleNodeRef,
        is_reversed: bool,
        has_moves: bool,
    ) -> Outcome {
        let stack = self.snapshot.stacks.lazy(at.stack);
        if stack.needs_tool_older_than((1, 1)) {
            return Err(Obstacle::OldTerraform(at.stack).into());
        }
        let Some(tree) = &stack.tree else {
            return Ok(());
        };
        let calls = tree.call_path(at.node);
        let records = stack.temporary_records();
        for address in records
            .unpack_all()
            .iter()
            .map(|record| &record.row.address)
        {
            let name = self.recorded_name(&calls, address);
            if name == Some(self.new) && !is_reversed {
                return Err(Obstacle::NameInState(at.stack).into());
            }
            let first_step = calls.len() + usize::from(has_moves);
            if name == Some(self.old)
                && find_implied_moves(tree, address)
                    .into_iter()
                    .skip(first_step)
                    .any(|it| it)
            {
                return Err(Obstacle::PendingCount(at.stack).into());
            }
        }
        if !is_reversed && self.is_name_in_base(at) {
            return Err(Obstacle::NameInBase.into());
        }
        Ok(())
    }

    /// Whether a block with the new name was deleted since the base revision. It may still be
    /// deployed, even if no cached state shows it.
    fn is_name_in_base(&self, at: ModuleNodeRef) -> bool {
        let header = match self.namespace {
            Namespace::Resource(kind) => vec!["resource", kind, self.new],
            _ => vec!["module", self.new],
        };
        let header: Vec<_> = header.into_iter().map(Box::from).collect();
        let directory = &self.snapshot.module_node(at).module.directory;
        locate_deletion(self.snapshot, directory, &header).is_some()
    }

    /// Returns the resource or call name that `address` has in the renamed namespace, provided that
    /// the address passes through the module at the call path `calls`.
    fn recorded_name<'r>(&self, calls: &[Box<str>], address: &'r Address) -> Option<&'r str> {
        let (above, below) = address.module.steps().split_at_checked(calls.len())?;
        let is_in_module = above
            .iter()
            .zip(calls)
            .all(|((name, _), call)| **name == **call);
        match (self.namespace, below) {
            _ if !is_in_module || address.mode != Mode::Managed => None,
            (Namespace::Call, [(name, _), ..]) => Some(name),
            (Namespace::Resource(kind), []) if **kind == *address.resource_type => {
                Some(&address.name)
            }
            _ => None,
        }
    }

    /// Refuses to rename a module call if a downloaded module below it may store `path.module`.
    /// Terraform names the download directory after the chain of module calls, so the rename would
    /// change that value.
    pub(super) fn check_downloaded_module_paths(&mut self) -> Outcome {
        let mut downloads = BTreeMap::new();
        let mut has_unread_module = false;
        for at in self.nodes() {
            let Some(tree) = &self.snapshot.stacks.lazy(at.stack).tree else {
                continue;
            };
            let mut pending = vec![tree.child(at.node, self.old)];
            while let Some(node) = pending.pop() {
                has_unread_module |= node.is_none();
                let Some(node) = node else { continue };
                let module = &tree.nodes()[node].module;
                pending.extend(module.calls.names().map(|name| tree.child(node, name)));
                downloads.extend(
                    (!is_editable(&module.directory)).then_some((&module.directory, module)),
                );
            }
        }
        let mut files = downloads.values().flat_map(|module| &module.files);
        Obstacle::ModulePath
            .refuse_at(files.find_map(|file| self.find_stored_module_path_use(file)))?;
        self.notes
            .push("Run `init` before the next plan.".to_owned());
        if has_unread_module {
            let note = "A child module couldn't be read. If its resources store `path.module`, \
                        the next plan will show changes to them.";
            self.notes.push(note.to_owned());
        }
        Ok(())
    }

    /// Finds a use of `path.module` whose value may end up in a resource, meaning one that isn't
    /// part of the path passed to a function such as `file` or `templatefile`.
    fn find_stored_module_path_use(&self, file: &ConfigFile) -> Option<Location> {
        let code = self.index.read(file);
        let kept = code.body.find_variables("path").into_iter().find(|path| {
            let is_file_path = path
                .parents
                .iter()
                .filter_map(|parent| path_argument(parent))
                .any(|argument| argument.span.contains(path.expression.span));
            !is_file_path && matches!(path.reference_names().as_deref(), Some([_, ("module", _)]))
        });
        Some(code.location(kept?.expression.span))
    }
}

/// Returns the argument that tells a file function what to read. Other arguments, such as the
/// variables of `templatefile`, can appear in the function's result.
fn path_argument(expression: &Expression) -> Option<&Expression> {
    match &expression.kind {
        ExpressionKind::Call(call) if call.reads_files() => {
            let is_expanded = call.expands_last && call.arguments.len() == 1;
            call.arguments.first().filter(|_| !is_expanded)
        }
        _ => None,
    }
}

/// Returns one flag for each module call in `address` and then one for its resource, indicating
/// whether Terraform would implicitly add or remove `[0]` there because `count` was added or
/// removed. Terraform only does so if no `moved` block covers that step.
fn find_implied_moves(tree: &ModuleTree, address: &Address) -> Vec<bool> {
    let is_implied = |block: Option<&MergedBlock>, key: &Option<InstanceKey>| {
        let block = block.filter(|block| block.attribute("for_each").is_none());
        block.is_some_and(|it| {
            *key == it
                .attribute("count")
                .is_none()
                .then_some(InstanceKey::Index(0))
        })
    };
    let mut node = NodeId::ROOT;
    let mut found = Vec::new();
    for (name, key) in address.module.steps() {
        found.push(is_implied(tree.nodes()[node].module.calls.get(name), key));
        match tree.child(node, name) {
            Some(child) => node = child,
            None => return found,
        }
    }
    let resource =
        tree.nodes()[node]
            .module
            .resource(address.mode, &address.resource_type, &address.name);
    found.push(is_implied(resource, &address.key));
    found
}
