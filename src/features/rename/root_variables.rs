//! Renames a root module's variable wherever it is given a value: in variable files, Terragrunt
//! `inputs` and `gantrycd.hcl`.
//!
//! Terraform doesn't fail when a variable file or the environment sets an undeclared variable, so a
//! missed assignment would leave the renamed variable at its default. The rename is therefore
//! refused if the value may come from somewhere we can't edit, such as a pipeline or HCP Terraform.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_base::files::file_name;
use gantrycd_inputs::config::{ConfigFile, is_variables_file};
use gantrycd_inputs::project::{StackInput, is_loaded_automatically, is_module_file};
use gantrycd_inputs::terragrunt::{Unit, VariableArgument};
use gantrycd_language::eval::{KeyLookup, Location, Value};

use super::Renamer;
use super::code_index::{CodeIndex, check_syntax, find_word, has_word, parent};
use super::refusal::{Obstacle, Outcome};
use super::selections::written_keys;

/// Finds the keys that assign a value to the root module variable `name`.
pub(super) struct InputKeys<'a> {
    index: &'a CodeIndex<'a>,
    name: &'a str,
    /// The variable files that mention `name`, grouped by the nearest enclosing module or stack
    /// directory.
    files: BTreeMap<Option<&'a Path>, Vec<&'a ConfigFile>>,
}

impl<'a> InputKeys<'a> {
    pub(crate) fn new(index: &'a CodeIndex<'a>, name: &'a str) -> Self {
        let stacks: BTreeSet<_> = index
            .snapshot
            .stacks
            .iter_lazy()
            .map(|it| &*it.directory)
            .collect();
        let mut files: BTreeMap<_, Vec<&ConfigFile>> = BTreeMap::new();
        for file in &index.files {
            if is_variables_file(file_name(&file.path)) && has_word(file, name) {
                let home = file
                    .path
                    .ancestors()
                    .find(|it| stacks.contains(it) || index.is_module(it));
                files.entry(home).or_default().push(file);
            }
        }
        Self { index, name, files }
    }

    /// Returns all keys that may set the variable for `stack`, including those overridden by
    /// others.
    pub(crate) fn of_stack(&self, stack: &'a StackInput) -> Vec<Location> {
        let files = self
            .files_of_stack(stack)
            .flat_map(|file| self.in_file(file));
        let inputs = stack.unit.iter().flat_map(|unit| self.in_inputs(unit));
        let settings = self.index.snapshot.settings_at(&stack.directory);
        let objects = stack
            .own_variables(settings)
            .iter()
            .chain(&settings.file_variables.for_all_stacks);
        files
            .chain(inputs)
            .chain(objects.filter_map(|it| self.in_object(it)))
            .collect()
    }

    fn files_of_stack(&self, stack: &'a StackInput) -> impl Iterator<Item = &'a ConfigFile> {
        let passed = stack.var_files.iter().flatten();
        let passed = passed.filter_map(|path| self.index.snapshot.file(path));
        let of_unit = stack.unit.iter().flat_map(|unit| {
            let arguments = unit.arguments.iter().filter_map(|argument| match argument {
                VariableArgument::File(file) => Some(file),
                VariableArgument::Text(..) | VariableArgument::Unknown => None,
            });
            arguments.chain(unit.variable_files.iter().flat_map(|(_, file)| file))
        });
        passed
            .chain(of_unit)
            .map(|file| &**file)
            .chain(self.files_below(Some(&stack.directory)))
    }

    fn files_below(&self, home: Option<&'a Path>) -> impl Iterator<Item = &'a ConfigFile> {
        self.files.get(&home).into_iter().flatten().copied()
    }

    fn in_file(&self, file: &ConfigFile) -> Option<Location> {
        let body = file.top_level();
        let found = body
            .attributes
            .iter()
            .find(|it| it.name.text == self.name)?;
        Some(Location::new(&file.path, found.name.span))
    }

    fn in_inputs(&self, unit: &'a Unit) -> Vec<Location> {
        let mut found = Vec::new();
        for code in self.index.unit_code(unit) {
            let keys = code
                .body
                .attribute("inputs")
                .into_iter()
                .flat_map(|it| written_keys(it));
            let keys = keys.flatten().filter(|(name, _)| *name == self.name);
            found.extend(keys.map(|(_, span)| code.location(span)));
        }
        found
    }

    /// Locates the variable's key in the source of an evaluated object, excluding any quotes.
    fn in_object(&self, object: &Value) -> Option<Location> {
        let KeyLookup::Entry(entry) = object.get(self.name) else {
            return None;
        };
        let key = entry.key_location.as_ref()?;
        find_word(self.index.snapshot.file(&key.path)?, self.name)
            .into_iter()
            .find(|word| key.span.contains(word.span))
    }
}

impl<'a> Renamer<'a> {
    pub(super) fn rename_root_inputs(&mut self) -> Outcome {
        let old = InputKeys::new(self.index, self.old);
        let new = InputKeys::new(self.index, self.new);
        let stacks = self.root_stacks();
        let mut keys = BTreeSet::new();
        for stack in stacks.values() {
            old.files_of_stack(stack).try_for_each(check_syntax)?;
            let own = old.of_stack(stack);
            self.check_stack_input(stack, &old, &own)?;
            Obstacle::NameInUse.refuse_at(new.of_stack(stack).pop())?;
            keys.extend(own);
        }
        // Examples and tests can have variable files even though they aren't stacks.
        for home in self.declaring_directories.iter().copied().map(Some) {
            old.files_below(home).try_for_each(check_syntax)?;
            keys.extend(old.files_below(home).filter_map(|it| old.in_file(it)));
            Obstacle::NameInUse.refuse_at(new.files_below(home).find_map(|it| new.in_file(it)))?;
        }
        self.check_other_stacks(&old, &keys)?;
        keys.iter()
            .try_for_each(|key| self.check_tests_below(key))?;
        if !stacks.is_empty() {
            self.check_indirect_inputs()?;
            let note = "Scripts and pipeline settings weren't searched for the old name.";
            self.notes.push(note.to_owned());
        }
        keys.into_iter()
            .try_for_each(|key| self.visit_name(self.old, key))
    }

    /// Refuses the rename unless the stack's value for the variable is known to come from one of
    /// `keys`.
    fn check_stack_input(&self, stack: &StackInput, old: &InputKeys, keys: &[Location]) -> Outcome {
        if let Some(unit) = &stack.unit {
            self.check_unit_input(unit, old, keys)?;
        }
        let mut paths = keys.iter().map(|key| &key.path);
        // `gantrycd.hcl` only describes values that Terraform receives from elsewhere, so a key
        // there isn't enough.
        let settings = self.snapshot.workspace_file().map(|file| &file.path);
        let is_set = paths.any(|path| Some(path) != settings)
            && stack.input_variables.values.contains_key(self.old);
        if !is_set {
            return Err(Obstacle::UnsetVariable(stack.id).into());
        }
        if stack.backend.as_ref().is_some_and(|it| it.is_cloud()) {
            return Err(Obstacle::CloudVariable(stack.id).into());
        }
        Ok(())
    }

    fn check_unit_input(&self, unit: &Unit, old: &InputKeys, keys: &[Location]) -> Outcome {
        if unit.inputs.entry_value(self.new).is_some() {
            return Err(Obstacle::NameInUse.at(unit.location.clone()));
        }
        let Some(value) = unit.inputs.entry_value(self.old) else {
            return Ok(());
        };
        let key = old.in_object(&unit.inputs);
        let code = self.index.unit_code(unit);
        // A deep merge could combine this value with another whose key is computed.
        let may_be_joined = !value.is_primitive()
            && code.iter().any(|it| has_word(it.file, "deep"))
            && code
                .iter()
                .filter_map(|it| it.body.attribute("inputs"))
                .any(|it| written_keys(it).contains(&None));
        if may_be_joined || key.as_ref().is_none_or(|key| !keys.contains(key)) {
            return Err(Obstacle::IndirectInput.at(key.unwrap_or_else(|| unit.location.clone())));
        }
        Ok(())
    }

    /// Refuses the rename if another stack may depend on one of the edited `keys`, or if a variable
    /// file sets the variable but isn't assigned to any stack and so might be passed to ours.
    fn check_other_stacks(&self, old: &InputKeys<'a>, keys: &BTreeSet<Location>) -> Outcome {
        let real = |key: &Location| {
            Location::new(&self.snapshot.resolve_symlink(&key.path).into(), key.span)
        };
        let edited: BTreeSet<_> = keys.iter().map(real).collect();
        let own = self.root_stacks();
        // A stack's variable files may be kept in the directory of a module above it.
        let above = own.values().flat_map(|it| it.directory.ancestors().skip(1));
        let homes: BTreeSet<_> = above.map(Some).chain([None]).collect();
        let unassigned = homes
            .into_iter()
            .flat_map(|it| old.files_below(it))
            .filter_map(|it| old.in_file(it));
        let mut unassigned = &unassigned.into_iter().collect::<BTreeSet<_>>() - &edited;
        let others = self
            .snapshot
            .stacks
            .iter_lazy()
            .filter(|it| !own.contains_key(&it.id));
        for stack in others.take_while(|_| !edited.is_empty()) {
            let may_declare = stack.module().is_some_and(|module| {
                !module.is_complete()
                    || [self.old, self.new]
                        .iter()
                        .any(|it| module.variables.contains(it))
            });
            if may_declare {
                for key in old.of_stack(stack).iter().map(real) {
                    if edited.contains(&key) {
                        return Err(Obstacle::SharedText(stack.id.to_string()).at(key));
                    }
                    unassigned.remove(&key);
                }
            }
        }
        let may_get_any_file = own
            .values()
            .any(|it| it.var_files.is_none() && it.unit.is_none());
        Obstacle::UnassignedFile.refuse_at(unassigned.pop_first().filter(|_| may_get_any_file))
    }

    /// Refuses to edit a key that a test of another module may need. An automatically loaded
    /// variable file also applies to `run` blocks that test other modules.
    fn check_tests_below(&self, key: &Location) -> Outcome {
        if !is_loaded_automatically(&key.path) {
            return Ok(());
        }
        let directory = parent(&key.path);
        let mut tests = self
            .index
            .test_files()
            .filter(|test| [directory, &directory.join("tests")].contains(&parent(&test.path)));
        tests.try_for_each(|test| self.check_other_runs(test, key))
    }

    /// Refuses the rename if a workflow, Terragrunt file or other non-module file uses the variable
    /// indirectly, by passing it through `TF_VAR_` or `-var` or by reading it from `inputs`.
    fn check_indirect_inputs(&self) -> Outcome {
        let files = self
            .index
            .files
            .iter()
            .filter(|file| !is_module_file(&file.path));
        for file in files {
            let text = file.source().text();
            let is_indirect = |word: &Location| {
                let before = text[..word.span.range().start]
                    .trim_end_matches(|it: char| !it.is_alphanumeric() && it != '{');
                before.ends_with("-var") || before.ends_with(".inputs")
            };
            let variable = |name| find_word(file, &format!("TF_VAR_{name}")).pop();
            let option = || find_word(file, self.old).into_iter().find(is_indirect);
            Obstacle::IndirectInput.refuse_at(variable(self.old).or_else(option))?;
            Obstacle::NameInUse.refuse_at(variable(self.new))?;
        }
        Ok(())
    }
}

/// Finds the nearest module directory at or above a variable file.
pub(super) fn module_above<'p>(index: &CodeIndex, file: &'p Path) -> Option<&'p Path> {
    parent(file).ancestors().find(|it| index.is_module(it))
}
