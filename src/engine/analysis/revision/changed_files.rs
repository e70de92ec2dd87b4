//! Works out which stacks and variables are affected by changed files outside of modules, such as
//! variable files and Terragrunt files. The report uses this to list edits whose effect couldn't be
//! checked.
//!
//! ```hcl
//! # terragrunt.hcl: the reference changes from `outputs.name` to `outputs.id`.
//! inputs = { bucket = dependency.storage.outputs.id }
//! ```
//!
//! Without state, `var.bucket` is unknown in both revisions, so comparing its values reveals
//! nothing. Comparing the source text does.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{
    CandidateFile, is_module_file, is_variables_file, may_set_variables,
};
use gantrycd_language::syntax::{Body, Expression};
use gantrycd_plan::LazyStack;
use gantrycd_plan::causes::InputEdits;

use super::code_losses::environment_outcomes;
use super::environments::candidate_files;
use super::unchecked_edits::reaches_store;
use crate::snapshot::Snapshot;
use crate::snapshot::revision::Revision;

pub(crate) struct ChangedFiles {
    /// The changed files, except for lock files and loaded files in which only comments or
    /// formatting changed.
    pub(super) paths: BTreeSet<PathBuf>,
    /// The deleted files that declared resources or module calls.
    pub(super) deleted_with_resources: BTreeSet<PathBuf>,
    /// For each loaded file that isn't part of a module, the names whose definition was added,
    /// removed or edited.
    edited_names: BTreeMap<Arc<Path>, BTreeSet<Box<str>>>,
}

impl ChangedFiles {
    pub(super) fn new(snapshot: &Snapshot) -> Self {
        let mut paths = BTreeSet::new();
        let mut deleted_with_resources = BTreeSet::new();
        let mut edited_names = BTreeMap::new();
        for (path, files) in snapshot
            .revision
            .iter()
            .flat_map(|it| it.edited_files.versions())
        {
            let is_loaded = files.old.is_some() || files.new.is_some();
            if is_loaded && has_same_code(files.old, files.new)
                || path.ends_with(".terraform.lock.hcl")
            {
                continue;
            }
            paths.insert(path.to_path_buf());
            if files.new.is_none() && files.old.is_none_or(declares_resources) {
                deleted_with_resources.insert(path.to_path_buf());
            }
            if is_loaded && !is_module_file(path) {
                let [old, new] =
                    [files.old, files.new].map(|it| it.map_or_default(list_definitions));
                let names = old.keys().chain(new.keys());
                let edited = names.filter(|name| old.get(*name) != new.get(*name));
                edited_names.insert(path.clone(), edited.cloned().collect());
            }
        }
        Self {
            paths,
            deleted_with_resources,
            edited_names,
        }
    }

    /// Whether the change edits what a loaded file outside of modules defines.
    pub(super) fn has(&self, path: &Path) -> bool {
        self.edited_names.contains_key(path)
    }

    pub(super) fn list_edited_names(&self, path: &Path) -> impl Iterator<Item = &str> {
        let names = self.edited_names.get(path).into_iter().flatten();
        names.map(|it| &**it)
    }

    pub(super) fn list_variable_files(&self) -> impl Iterator<Item = &Path> {
        let paths = self.edited_names.keys().map(|it| &**it);
        paths.filter(|it| is_variables_file(file_name(it)))
    }

    /// Whether `stack` takes values from an edited variable, backend or Terragrunt file.
    pub(super) fn has_values_of(&self, stack: &LazyStack) -> bool {
        self.edited_names
            .keys()
            .any(|it| stack.takes_values_from(it))
    }

    /// Finds the edits outside a stack's modules that may have changed its inputs.
    pub(super) fn find_input_edits(
        &self,
        snapshot: &Snapshot,
        old: &LazyStack,
        new: &LazyStack,
    ) -> InputEdits {
        let files = self
            .edited_names
            .iter()
            .filter(|(path, _)| new.takes_values_from(path));
        let edited = files.clone().flat_map(|(_, names)| names.clone());
        let mut variables: BTreeSet<_> = edited.collect();
        if let Some(unit) = new.unit.as_ref().filter(|_| !variables.is_empty()) {
            let files = unit.read_files().filter_map(|path| snapshot.file(path));
            add_dependents(
                &mut variables,
                files.flat_map(|it| list_definitions(it)).collect(),
            );
        }
        // Deleting a variable's only value makes it unknown, which is reported separately.
        let files = files.filter_map(|(path, _)| snapshot.file(path));
        let assigned: BTreeMap<_, _> = files.flat_map(|it| list_definitions(it)).collect();
        let is_known = |stack: &LazyStack, name: &str| {
            let value = stack.input_variables.values.get(name);
            value.is_some_and(|it| it.is_wholly_known())
        };
        variables.retain(|name| {
            assigned.contains_key(name) || !is_known(old, name) || is_known(new, name)
        });
        InputEdits {
            variables,
            has_data_files: new.reads_from(&old.overlay),
        }
    }

    /// Lists the edited variables in files that some stack loads from outside its own directory. A
    /// pipeline may also pass such a shared file to stacks that have no `var_files` setting.
    pub(super) fn list_shared_variables(&self, snapshot: &Snapshot) -> BTreeSet<&str> {
        let is_shared = |path: &Path| {
            snapshot.stacks.iter_lazy().any(|stack| {
                stack.unit.is_none()
                    && stack.takes_values_from(path)
                    && !path.starts_with(&stack.directory)
            })
        };
        self.edited_names
            .iter()
            .filter(|(path, _)| is_shared(path))
            .flat_map(|(_, names)| names.iter().map(|name| &**name))
            .collect()
    }

    /// Whether a variable file that no stack is known to use edits a variable that a store depends
    /// on, unless the stack was compared with that file. A file inside a stack's directory is only
    /// matched with that stack.
    pub(super) fn may_reach_store(&self, snapshot: &Snapshot, path: &Path) -> bool {
        let Some(names) = self.edited_names.get(path) else {
            return false;
        };
        let (files, outcomes) = (candidate_files(snapshot), environment_outcomes(snapshot));
        let is_placed = files.get(path).is_some_and(CandidateFile::names_stack)
            || outcomes.values().any(|it| it.files.compared.contains(path));
        let stacks = snapshot.stacks.iter_lazy().filter(|it| {
            it.var_files.is_none()
                && it.plan.is_none()
                && (!is_placed || files.may_be_for(path, it))
        });
        let (own, others): (Vec<_>, Vec<_>) = stacks.partition(|it| may_set_variables(it, path));
        let mut candidates = if own.is_empty() { others } else { own };
        candidates.retain(|stack| {
            let files = outcomes.get(&stack.id).map(|it| &it.files);
            files.is_none_or(|it| {
                !it.compared.contains(path) && !(is_placed && it.ruled_out.contains(path))
            })
        });
        (candidates.iter()).any(|stack| names.iter().any(|name| reaches_store(stack, name)))
    }

    /// Lists the changed files that are neither part of a module nor known to supply values to any
    /// stack.
    pub(super) fn list_unassigned(&self, snapshot: &Snapshot) -> Vec<PathBuf> {
        let revision = snapshot.revision.iter();
        let older = revision.flat_map(|it| it.edited.values().chain(it.deleted.values()));
        let stacks: Vec<_> = older.chain(snapshot.stacks.iter_lazy()).collect();
        let unassigned = self.paths.iter().filter(|path| {
            let is_excluded = |directory| {
                snapshot
                    .sources
                    .layout
                    .is_excluded(&snapshot.root, directory)
            };
            path.starts_with(&snapshot.root)
                && !path
                    .parent()
                    .is_some_and(|it| is_excluded(it) || !it.exists())
                && !is_module_file(path)
                && !stacks.iter().any(|it| it.takes_values_from(path))
        });
        // A saved plan already reflects the variable files that were passed to it.
        let is_planned = |path: &Path| {
            let mut candidates = stacks
                .iter()
                .filter(|it| may_set_variables(it, path))
                .peekable();
            candidates.peek().is_some() && candidates.all(|it| it.plan.is_some())
        };
        unassigned.filter(|it| !is_planned(it)).cloned().collect()
    }
}

impl Revision {
    /// Whether a changed file is missing from the base revision.
    pub fn adds_file(&self, path: &Path) -> bool {
        (self.overlay.read(path)).is_err_and(|it| it.kind() == ErrorKind::NotFound)
    }

    /// Whether a changed HCL file differs from the base revision in more than comments and
    /// formatting. Also returns `true` if neither version can be read.
    pub fn edits_code_in(&self, path: &Path) -> bool {
        let [old, new] = [self.overlay.read(path), gantrycd_base::files::read(path)].map(|bytes| {
            let source = Source::from_bytes(&bytes.ok()?).ok()?;
            Some(ConfigFile::parse(path.into(), source))
        });
        old.is_none() && new.is_none() || !has_same_code(old.as_ref(), new.as_ref())
    }
}

fn declares_resources(file: &ConfigFile) -> bool {
    let mut blocks = file.blocks();
    blocks.any(|it| matches!(it.keyword, "resource" | "module"))
}

fn has_same_code(old: Option<&ConfigFile>, new: Option<&ConfigFile>) -> bool {
    let [old, new] = [old, new].map(|file| file.map_or_default(|it| without_spaces(&it.code())));
    old == new
}

/// Removes whitespace outside of quoted strings, so that reformatted code compares equal.
fn without_spaces(code: &str) -> String {
    let mut kept = String::new();
    for (position, part) in code
        .lines()
        .flat_map(|line| line.split_inclusive('"').enumerate())
    {
        if position % 2 == 0 {
            kept.extend(part.split_whitespace());
        } else {
            kept += part;
        }
    }
    kept
}

/// Extends `names` with every definition that refers to one of them, directly or indirectly,
/// through an expression such as `local.NAME`.
fn add_dependents(names: &mut BTreeSet<Box<str>>, mut definitions: Vec<(Box<str>, String)>) {
    let mut pending: Vec<_> = names.iter().cloned().collect();
    while let Some(edited) = pending.pop() {
        let reference = format!(".{edited}");
        for (name, _) in definitions.extract_if(.., |(_, code)| code.contains(&reference)) {
            if names.insert(name.clone()) {
                pending.push(name);
            }
        }
    }
}

/// Maps the name of each argument, object entry and labeled block in a file to its code, without
/// whitespace. Definitions that share a name are concatenated.
fn list_definitions(file: &ConfigFile) -> BTreeMap<Box<str>, String> {
    let code = file.code();
    let mut definitions = BTreeMap::<_, String>::new();
    visit_body(&file.whole_body(), &mut |name, span| {
        let text = without_spaces(code.get(span.range()).unwrap_or_default());
        definitions.entry(name.into()).or_default().push_str(&text);
    });
    definitions
}

fn visit_body(body: &Body, visit: &mut dyn FnMut(&str, Span)) {
    for attribute in &body.attributes {
        visit(&attribute.name.text, attribute.value.span);
        visit_entries(&attribute.value, visit);
    }
    for block in &body.blocks {
        match block.labels.first() {
            // Ignore Terragrunt's mock outputs, which are only a substitute for missing state.
            Some(label) => {
                let arguments = block
                    .body
                    .attributes
                    .iter()
                    .filter(|it| !it.name.text.starts_with("mock_"));
                arguments.for_each(|it| visit(&label.text, it.value.span));
            }
            None => visit_body(&block.body, visit),
        }
    }
}

fn visit_entries(expression: &Expression, visit: &mut dyn FnMut(&str, Span)) {
    for entry in expression.entries() {
        if let Some((key, _)) = entry.key.literal() {
            visit(key, entry.value.span);
        }
    }
    for child in expression.children() {
        visit_entries(child, visit);
    }
}
