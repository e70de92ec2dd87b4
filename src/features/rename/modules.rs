//! The first stage of a rename: updates the declarations and references inside the module itself.
//!
//! If the module shares an edited file with other modules, through a symbolic link or Terragrunt,
//! the rename spreads to those too. This file also finds the module's callers and the stacks that
//! use it, which the later stages need.

use std::collections::BTreeMap;
use std::path::Path;

use gantrycd_analysis::ModuleNodeRef;
use gantrycd_base::files::file_name;
use gantrycd_base::text::quote;
use gantrycd_inputs::project::{StackId, is_editable, is_module_file, real_path, source_patterns};
use gantrycd_plan::LazyStack;
use gantrycd_views::ide::{Namespace, list_declarations};

use super::Renamer;
use super::code_index::{Code, LocalCall, check_syntax, has_word, parent};
use super::refusal::{Obstacle, Outcome};
use super::selections::{Route, SelectionKind, find_selections};

impl<'a> Renamer<'a> {
    /// Renames declarations and references, beginning with the module at `start`. Whenever a file
    /// is edited, the rename continues in every module that shares that file.
    pub(super) fn rename_within_modules(&mut self, start: &'a Path) -> Outcome {
        if !is_editable(start) {
            return Err(Obstacle::InstalledModule.into());
        }
        let mut pending: Vec<_> = self.index.joined_directories(start).into_iter().collect();
        while let Some(directory) = pending.pop() {
            if !self.directories.insert(directory) {
                continue;
            }
            for code in self.index.code(directory)? {
                let edit_count = self.edits.len();
                self.rename_in_code(directory, &code)?;
                if self.edits.len() > edit_count && !code.is_test() {
                    self.check_editable(&self.edits[edit_count].location)?;
                    pending.extend(self.index.paths_to_file(&code.file.path).map(parent));
                    pending.extend(self.index.joined_directories(directory));
                }
            }
        }
        if self.declarations.is_empty() {
            return Err(Obstacle::Undeclared.into());
        }
        self.check_linked_directories()
    }

    /// Refuses the rename if the module's directory is also known under another path, through a
    /// symbolic link. A Terragrunt unit or an open document can introduce such a path, which may
    /// have callers of its own.
    fn check_linked_directories(&self) -> Outcome {
        let resolve = |directory: &Path| real_path(&self.snapshot.root, directory);
        let own: Vec<_> = self
            .directories
            .iter()
            .filter_map(|it| resolve(it))
            .collect();
        for other in self.index.directories() {
            if !self.directories.contains(other)
                && resolve(other).is_some_and(|it| own.contains(&it))
            {
                return Err(Obstacle::SharedText(quote(self.snapshot.relative(other))).into());
            }
        }
        Ok(())
    }

    fn rename_in_code(&mut self, directory: &'a Path, code: &Code) -> Outcome {
        let mut declarations = list_declarations(&code.body);
        declarations.retain(|declared| declared.namespace == *self.namespace);
        for name in declarations.iter().map(|declared| declared.name) {
            if name.text == self.old && !code.is_test() {
                self.declarations.push(code.location(name.span));
                self.declaring_directories.insert(directory);
            }
            self.visit_name(&name.text, code.location(name.span))?;
        }
        let route = Route::new(self.namespace.prefix());
        let is_resource = matches!(self.namespace, Namespace::Resource(_));
        let long_form = is_resource.then(|| route.clone().behind("resource"));
        for route in long_form.into_iter().chain([route]) {
            let mut selections = find_selections(std::slice::from_ref(code), route);
            // Terraform doesn't allow a prefix such as `var` to be used on its own or with a
            // computed key, so any such match must be something else.
            selections.retain(|it| matches!(it.kind, SelectionKind::Name(_)));
            self.visit_selections(selections)?;
        }
        Ok(())
    }

    /// Returns every occurrence of the declaring modules in the stacks' module trees.
    pub(super) fn nodes(&self) -> impl Iterator<Item = ModuleNodeRef> {
        self.declaring_directories
            .iter()
            .flat_map(|it| self.snapshot.nodes_of_directory(it))
            .copied()
    }

    /// Returns the stacks whose root module declares the name.
    pub(super) fn root_stacks(&self) -> BTreeMap<StackId, &'a LazyStack> {
        let stacks = self
            .declaring_directories
            .iter()
            .flat_map(|it| self.index.root_stacks(it));
        stacks.map(|stack| (stack.id, stack)).collect()
    }

    /// Finds all `module` blocks that call a declaring module. Refuses the rename if a syntax error
    /// or a computed `source` could be hiding another call.
    pub(super) fn find_calls(&self) -> Outcome<Vec<LocalCall<'a>>> {
        let index = self.index;
        for directory in &self.declaring_directories {
            self.check_broken_files(file_name(directory))?;
        }
        self.check_computed_calls()?;
        let calls = index.directories().flat_map(|it| index.calls(it));
        Ok(calls
            .filter(|call| self.is_declaring(&call.called))
            .collect())
    }

    pub(super) fn is_declaring(&self, directory: &Path) -> bool {
        self.declaring_directories.contains(directory)
    }

    fn check_computed_calls(&self) -> Outcome {
        for node in self.nodes().map(|at| self.snapshot.module_node(at)) {
            if let Some((_, block)) = &node.caller {
                let call = self
                    .index
                    .find_call(parent(&block.base().file.path), &node.name);
                if call.is_none_or(|call| !self.is_declaring(&call.called)) {
                    return Err(Obstacle::UnknownCall.at(block.base().header_location()));
                }
            }
        }
        let mut modules = self
            .index
            .directories()
            .flat_map(|it| self.index.modules(it));
        let caller = modules.find(|module| {
            source_patterns(module).any(|pattern| {
                self.declaring_directories
                    .iter()
                    .any(|it| pattern.matches(it))
            })
        });
        let call = caller.and_then(|it| it.calls.get(it.computed_sources().keys().next()?));
        Obstacle::UnknownCall.refuse_at(call.map(|it| it.base().header_location()))
    }

    /// Refuses the rename if a file with a syntax error contains both the old name and `hint`, a
    /// word suggesting that the file uses the renamed module or its outputs. The error could be
    /// hiding an entire module call or remote state block.
    pub(super) fn check_broken_files(&self, hint: &str) -> Outcome {
        let broken = self
            .index
            .files
            .iter()
            .filter(|file| !file.is_complete() && is_module_file(&file.path));
        broken
            .filter(|file| has_word(file, self.old) && has_word(file, hint))
            .try_for_each(|file| check_syntax(file))
    }

    /// Adds a note that callers we can't see, such as those in other repositories, still use the
    /// old variable or output name. The note is skipped for root modules.
    pub(super) fn note_unknown_callers(&mut self) {
        let mut roots = self.root_stacks().into_values();
        if !roots.any(|stack| stack.completeness.is_root_module()) {
            let note = "Calls to this module from other repositories, or through a remote source, \
                        still use the old name.";
            self.notes.push(note.to_owned());
        }
    }
}
