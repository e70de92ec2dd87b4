//! Refuses a rename whose `moved` block would not keep all objects of a stack as they are.

use std::collections::BTreeMap;

use gantrycd_analysis::{ModuleNodeRef, locate_deletion};
use gantrycd_identity::{Address, InstanceKey, Mode};
use gantrycd_inputs::config::{ConfigFile, MergedBlock};
use gantrycd_inputs::project::{ModuleTree, NodeId, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::ExpressionKind;

use crate::ide::namespace::Namespace;

use super::Renamer;
use super::refusal::{Obstacle, Outcome};

impl Renamer<'_> {
    /// Refuses the rename if a `moved` block would not work for the state or the tool of a stack.
    /// `is_reversed` means that the new name is an earlier one, and `has_moves` that a `moved`
    /// block has the old name.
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

    /// Whether the base has a block with the new name, which may be deployed even if no cached
    /// state shows it.
    fn is_name_in_base(&self, at: ModuleNodeRef) -> bool {
        let header = match self.namespace {
            Namespace::Resource(kind) => vec!["resource", kind, self.new],
            _ => vec!["module", self.new],
        };
        let header: Vec<_> = header.into_iter().map(Box::from).collect();
        let directory = &self.snapshot.module_node(at).module.directory;
        locate_deletion(self.snapshot, directory, &header).is_some()
    }

    /// The name that an address has in the renamed namespace of the module behind `calls`.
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

    /// Refuses to rename a call if a downloaded module below it may store `path.module`. Terraform
    /// downloads a module into a directory that is named after the calls above it.
    pub(super) fn check_downloads(&mut self) -> Outcome {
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
        Obstacle::ModulePath.refuse_at(files.find_map(|file| self.find_kept_module_path(file)))?;
        self.notes
            .push("Run `init` before the next plan.".to_owned());
        if has_unread_module {
            let note = "A child module couldn't be read. If its resources store `path.module`, \
                        the next plan will show changes to them.";
            self.notes.push(note.to_owned());
        }
        Ok(())
    }

    /// A use of `path.module` that does more than to read a file.
    fn find_kept_module_path(&self, file: &ConfigFile) -> Option<Location> {
        let code = self.index.read(file);
        let kept = code.body.find_variables("path").into_iter().find(|path| {
            let reads_file = path.parents.iter().any(|parent| {
                matches!(
                    &parent.kind,
                    ExpressionKind::Call(call) if call.name.text.contains("file")
                )
            });
            !reads_file && matches!(path.reference_names().as_deref(), Some([_, ("module", _)]))
        });
        Some(code.location(kept?.expression.span))
    }
}

/// For each call of an address, then for its resource: whether Terraform adds or removes `[0]` by
/// itself. It does so only if no `moved` block covers that step.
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
