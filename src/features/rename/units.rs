//! Handles Terragrunt configuration during a rename.
//!
//! A local value in a Terragrunt file can be renamed as long as no other file can see it. When
//! renaming something in a Terraform module, we also check the units that use the module, because
//! they can add references of their own, for example in `generate` blocks.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::{Unit, UnitGap, is_entry_file};
use gantrycd_language::syntax::ExpressionKind;
use gantrycd_views::ide::{Namespace, list_declarations};

use super::Renamer;
use super::code_index::{Code, CodeIndex, check_syntax, find_word, has_word, parent};
use super::refusal::{Obstacle, Outcome};
use super::selections::{Route, find_selections};

impl<'a> CodeIndex<'a> {
    pub(super) fn units(&self) -> impl Iterator<Item = (StackId, &'a Unit)> + use<'a> {
        self.snapshot
            .stacks
            .iter_lazy()
            .filter_map(|stack| Some((stack.id, stack.unit.as_deref()?)))
    }

    /// Returns the unit's own file and the Terragrunt files that it includes or reads, sorted by
    /// path.
    pub(super) fn unit_code(&self, unit: &Unit) -> Vec<Code<'a>> {
        let snapshot = self.snapshot;
        let paths = unit
            .read_files()
            .filter(|it| snapshot.is_terragrunt_file(it));
        let mut code: Vec<_> = paths
            .filter_map(|it| Some(self.read(snapshot.file(it)?)))
            .collect();
        code.sort_by_key(|it| &it.file.path);
        code
    }
}

impl Renamer<'_> {
    pub(super) fn rename_terragrunt_local(&mut self, file: &Arc<ConfigFile>) -> Outcome {
        check_syntax(file)?;
        let mut users = self.snapshot.units_reading(&file.path).peekable();
        if users.peek().is_none() || !users.all(|(_, unit)| self.are_locals_private(unit, file)) {
            return Err(Obstacle::SharedLocals.into());
        }
        let code = self.index.read(file);
        for declared in list_declarations(&code.body) {
            self.visit_name(&declared.name.text, code.location(declared.name.span))?;
        }
        if self.edits.is_empty() {
            return Err(Obstacle::Undeclared.into());
        }
        self.visit_selections(find_selections(&[code], Route::new(["local"])))
    }

    /// Whether the local values of `file` are invisible to the unit's other files. A file that can
    /// see them might pass them all on as inputs, without mentioning any by name.
    fn are_locals_private(&self, unit: &Unit, file: &ConfigFile) -> bool {
        let reference = format!("locals.{}", self.old);
        let may_see_locals = |other: &Code| {
            other
                .body
                .blocks("include")
                .any(|it| it.body.attribute("expose").is_some())
                || other.file.path != file.path && has_word(other.file, &reference)
        };
        if unit.includes.contains(&file.path) {
            return !self.index.unit_code(unit).iter().any(may_see_locals);
        }
        is_entry_file(file_name(&file.path)) && *unit.directory == *parent(&file.path)
    }

    /// Refuses the rename if a unit that uses the module, or might use it, could contain references
    /// that we can't find or edit.
    pub(super) fn check_units(&self) -> Outcome {
        let roots = self.root_stacks();
        let may_be_source = roots.values().all(|stack| stack.unit.is_some());
        let mut files = BTreeMap::new();
        for (stack, unit) in self.index.units() {
            let is_user = roots.contains_key(&stack);
            if let Some(
                gap @ (UnitGap::UnreadableFile | UnitGap::UnknownInclude | UnitGap::Limit(_)),
            ) = unit.gap
                && is_user
            {
                return Err(Obstacle::IncompleteUnit(stack, gap).at(unit.location.clone()));
            }
            let may_be_user = may_be_source && unit.has_unknown_source;
            if may_be_user && matches!(self.namespace, Namespace::Variable | Namespace::Output) {
                return Err(Obstacle::UnknownSource(stack).at(unit.location.clone()));
            }
            if is_user || may_be_user {
                files.extend(
                    self.index
                        .unit_code(unit)
                        .into_iter()
                        .map(|it| (&it.file.path, it)),
                );
            }
        }
        files
            .values()
            .try_for_each(|code| self.check_terragrunt_strings(code))
    }

    /// Refuses the rename if a string in a Terragrunt file contains a reference to the old name.
    /// This catches `generate` blocks that are disabled or can't be evaluated, as well as hook
    /// commands.
    fn check_terragrunt_strings(&self, code: &Code) -> Outcome {
        let mut words = find_word(code.file, &self.namespace.reference(self.old)).into_iter();
        Obstacle::TerragruntText.refuse_at(words.find(|word| {
            let path = code.body.path_at(word.span.start);
            path.is_some_and(|it| matches!(it.expression.kind, ExpressionKind::Template(_)))
        }))
    }
}
