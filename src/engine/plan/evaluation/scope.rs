//! Connects the generic HCL evaluator to a stack by implementing its `Scope` trait.
//!
//! The evaluator knows nothing about modules or directories. It calls into this file to resolve
//! references such as `var.env`, `each.key` and `path.module`, and to read files for calls such as
//! `file("policy.json")`. File access is confined to the repository, and is logged so that results
//! are recomputed when those files change.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{clean_path, is_encrypted, path_text};
use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use gantrycd_identity::mention::Guess;
use gantrycd_identity::{InstanceKey, Mode};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::{NodeId, is_local, normalize};
use gantrycd_inputs::settings::Tool;
use gantrycd_language::eval::{
    Budget, Location, Marks, ResolvedReference, Scope, Value, ValueEntry,
};
use gantrycd_language::syntax::Expression;

use super::holes::name_hole;
use crate::model::UnknownReference;

use super::instances::Repetition;
use super::stored_paths::{install_path, stored_path};
use super::{Evaluation, InstanceId, ModuleSymbol};

/// The evaluation steps charged to the budget for each entry in a directory listing.
const STEPS_PER_ENTRY: usize = 20;

/// The context in which an expression is evaluated: its module instance, block instance, file and
/// loop variables.
#[derive(Clone, Copy)]
pub(crate) struct EvaluationScope<'a> {
    pub(crate) evaluation: &'a Evaluation<'a>,
    pub(crate) instance: InstanceId,
    pub(crate) repetition: &'a Repetition,
    pub(crate) file: &'a ConfigFile,
    /// The variables of the enclosing `dynamic` blocks and `for` expressions, with the innermost
    /// last.
    pub(crate) loop_variables: &'a [ValueEntry],
}

impl Scope for EvaluationScope<'_> {
    fn resolve(&self, root: &str, names: &[&str]) -> Option<ResolvedReference> {
        let evaluation = self.evaluation;
        let mut variables = self.loop_variables.iter();
        if let Some(variable) = variables.rfind(|variable| *variable.key == *root) {
            return Some(ResolvedReference::new(variable.value.clone(), 0));
        }
        if matches!(root, "each" | "count") {
            evaluation.key_reads.update(|reads| reads + 1);
        }
        let one = |value| Some(ResolvedReference::new(value, 1));
        match (root, names) {
            ("var", [name, ..]) => {
                one(evaluation
                    .symbol_value(self.instance, ModuleSymbol::Variable((*name).into()))?)
            }
            ("local", [name, ..]) => {
                one(evaluation.symbol_value(self.instance, ModuleSymbol::Local((*name).into()))?)
            }
            ("each", ["key", ..]) => match self.repetition {
                Repetition::Keyed(InstanceKey::Name(name), each) => one(Value {
                    origin: each.as_ref().and_then(|it| it.key_origin.clone()),
                    ..Value::text(name)
                }),
                _ => None,
            },
            ("each", ["value", ..]) => match self.repetition {
                Repetition::Keyed(InstanceKey::Name(_), each) => one(each
                    .as_ref()
                    .map_or_else(Value::unknown, |it| it.value.clone())),
                _ => None,
            },
            ("count", ["index", ..]) => match self.repetition {
                Repetition::Keyed(InstanceKey::Index(index), _) => one(Value::integer(*index)),
                _ => None,
            },
            ("path", ["module", ..]) => {
                let node = evaluation.instance_data(self.instance).module_node;
                one(Value::text(&evaluation.module_path(node)?))
            }
            ("path", ["root", ..]) => one(Value::text(".")),
            ("path", ["cwd", ..]) => one(Value::path(self.working_directory()?)),
            ("terraform" | "tofu", ["workspace", ..]) => one(Value::text(evaluation.workspace()?)),
            ("module", [call, rest @ ..]) => evaluation.module_output(self.instance, call, rest),
            ("data", [resource_type, name, rest @ ..]) => evaluation.resource_value(
                self.instance,
                (Mode::Data, resource_type, name),
                rest.first().copied(),
            ),
            ("self" | "path" | "terraform" | "each" | "count" | "data" | "var" | "local", _) => {
                None
            }
            (resource_type, [name, rest @ ..]) => evaluation.resource_value(
                self.instance,
                (Mode::Managed, resource_type, name),
                rest.first().copied(),
            ),
            _ => None,
        }
    }

    fn name_hole(&self, expression: &Expression, is_secret: bool) -> Option<String> {
        name_hole(self, expression, is_secret)
    }

    fn has_opaque_inputs(&self) -> bool {
        self.evaluation.guess == Some(Guess::EqualInputs)
    }

    fn fill_hole(&self, span: Span) -> Option<Value> {
        self.evaluation.generated_address(&self.file.path, span)
    }

    fn mark_literal(&self) -> Marks {
        self.evaluation.mark_file(&self.file.path)
    }

    fn mark_unknown(&self, root: &str, names: &[&str], span: Span) -> Marks {
        self.collect_reference(root, names, span)
    }

    fn mark_unknown_call(&self, name: &str, span: Span) -> Marks {
        self.collect_unknown(UnknownReference::from_call(
            name,
            Location::new(&self.file.path, span),
        ))
    }

    fn budget(&self) -> Option<&Budget> {
        Some(self.evaluation.budget())
    }

    fn report_limit(&self, limit: Limit, span: Span) {
        let location = Location::new(&self.file.path, span);
        self.evaluation.report_limit(limit, self.instance, location);
    }

    fn file_size(&self, path: &str) -> Option<usize> {
        self.find_file(path).map(|(_, size)| size)
    }

    fn has_file(&self, path: &str) -> bool {
        self.find_file(path).is_some()
    }

    /// Reads a file for a function such as `file`. A missing file is treated as unknown instead of
    /// an error, because it may be created before Terraform runs. Oversized and encrypted files are
    /// unknown too.
    fn file(&self, path: &str) -> Option<Arc<[u8]>> {
        let (path, size) = self.find_file(path)?;
        if !self.evaluation.budget().check(Limit::FileSize, size) {
            return None;
        }
        let bytes = self.evaluation.stack.overlay.read(&path).ok()?;
        (!is_encrypted(&bytes)).then(|| bytes.into())
    }

    fn add_data_file(&self, path: &str, source: &Source) -> Option<Arc<Path>> {
        let path: Arc<Path> = normalize(&self.evaluation.locate_file(path)).into();
        let mut files = self.evaluation.data_files.borrow_mut();
        files.insert(path.clone(), source.clone());
        Some(path)
    }

    fn files_below(&self, directory: &str, depth: usize) -> Option<Vec<String>> {
        let root = self.evaluation.working_directory();
        let start = join_path(root, directory);
        let start = stored_path(self.evaluation.tree, &start).unwrap_or(start);
        if let Some(unit) = &self.evaluation.stack.unit
            && *unit.directory != *root
        {
            // Terragrunt merges the unit's directory with the module's, so give up if the unit
            // contains this directory too.
            let beside = unit.directory.join(directory);
            self.evaluation.depend_on(&beside);
            (!beside.exists()).then_some(())?;
        }
        self.evaluation.depend_on(&start);
        self.check_boundary(&start)?;
        let budget = self.evaluation.budget();
        // A stack loaded from the cache must see the same directory listings as when it was first
        // planned.
        if let Some((files, count)) = self
            .evaluation
            .stack
            .overlay
            .list_files_below(&start, depth)
        {
            let fits = budget.check(Limit::ListedFiles, count)
                && budget.spend_stack_steps((count + 1) * STEPS_PER_ENTRY);
            return fits.then_some(files);
        }
        let mut walk = ignore::WalkBuilder::new(&start);
        walk.standard_filters(false)
            .follow_links(true)
            .max_depth(Some(depth));
        let mut files = Vec::new();
        for (count, entry) in walk.build().enumerate() {
            if !budget.check(Limit::ListedFiles, count)
                || !budget.spend_stack_steps(STEPS_PER_ENTRY)
            {
                return None;
            }
            let entry = entry.ok()?;
            if !entry.file_type()?.is_dir() {
                let path = entry.path().strip_prefix(&start).ok()?;
                files.push(path.to_str().map(|_| path_text(path).into_owned())?);
            } else if entry.depth() < depth {
                self.evaluation.depend_on(entry.path());
                if entry.path_is_symlink() {
                    self.check_boundary(entry.path())?;
                }
            }
        }
        (self.evaluation.stack.overlay).apply_to_listing(&start, depth, &mut files);
        Some(files)
    }

    fn is_inspection(&self) -> bool {
        self.evaluation.is_inspection
    }

    fn predicts_apply_errors(&self) -> bool {
        self.evaluation.simulated_inputs.is_some()
    }

    fn is_opentofu(&self) -> bool {
        self.evaluation
            .stack
            .tool()
            .is_some_and(|it| it.tool == Tool::Tofu)
    }

    fn working_directory(&self) -> Option<&Path> {
        // Terragrunt runs Terraform in a copy of the module, whose path we don't know.
        let is_known = self.evaluation.stack.unit.is_none();
        is_known.then(|| self.evaluation.working_directory())
    }
}

impl EvaluationScope<'_> {
    /// Returns the path and size of a file, provided that it is a regular file within the
    /// repository.
    fn find_file(&self, path: &str) -> Option<(PathBuf, usize)> {
        let path = self.evaluation.locate_file(path);
        self.evaluation.depend_on(&path);
        self.check_boundary(&path)?;
        let stamp = self.evaluation.stack.overlay.stamp(&path)?;
        Some((path, usize::try_from(stamp.length).unwrap_or(usize::MAX)))
    }

    /// Checks that file functions may read `path`. A path outside the repository yields `None`, and
    /// is recorded so that the coverage report can list it as not checked.
    fn check_boundary(&self, path: &Path) -> Option<()> {
        if self.evaluation.may_read(path) {
            return Some(());
        }
        (self.evaluation).report_outside_read(self.instance, &self.file.path);
        None
    }
}

impl Evaluation<'_> {
    /// Resolves the path passed to a file function to an absolute path. In a Terragrunt unit, a
    /// file next to `terragrunt.hcl` takes precedence over the one in the module source.
    fn locate_file(&self, path: &str) -> PathBuf {
        let in_module = join_path(self.working_directory(), path);
        if let Some(stored) = stored_path(self.tree, &in_module) {
            return stored;
        }
        if path.contains("..") {
            return in_module;
        }
        let Some(unit) = self.stack.unit.as_ref() else {
            return in_module;
        };
        let beside = unit.directory.join(path);
        self.depend_on(&beside);
        if self.stack.overlay.is_file(&beside) {
            beside
        } else {
            in_module
        }
    }

    /// Returns the marks for the values that are written in a file.
    pub(super) fn mark_file(&self, path: &Path) -> Marks {
        if self.stack.external_files.contains(path) {
            Marks::EXTERNAL
        } else {
            Marks::default()
        }
    }

    /// Records that the stack's results depend on a file or directory.
    fn depend_on(&self, path: &Path) {
        self.stack.read_log.record(path);
    }

    /// Computes `path.module`: the joined `source` paths for a local module, or the installation
    /// directory for a remote one.
    fn module_path(&self, node: NodeId) -> Option<String> {
        let module_node = &self.tree.nodes()[node];
        let Some((caller, _)) = module_node.caller else {
            return Some(".".to_owned());
        };
        match module_node.source.as_deref().filter(|it| is_local(it)) {
            Some(source) => Some(join_module_path(&self.module_path(caller)?, source)),
            None => install_path(self.tree, node).or_else(|| {
                let root = &self.tree.root_module().directory;
                let below = module_node.module.directory.strip_prefix(root).ok()?;
                Some(path_text(below).into_owned())
            }),
        }
    }

    /// The directory in which Terraform runs.
    fn working_directory(&self) -> &Path {
        &self.tree.root_module().directory
    }
}

/// Appends a module `source` to `base` and normalizes the result, without accessing the file
/// system.
pub fn join_module_path(base: &str, source: &str) -> String {
    clean_path(&format!("{base}/{}", source.replace('\\', "/")))
}

/// Joins `path` to a stack's `directory`. The file system can't follow `..` out of a directory that
/// the change deletes, so that is done here.
fn join_path(directory: &Path, path: &str) -> PathBuf {
    match directory.join(path) {
        joined if path.contains("..") && !directory.exists() => normalize(&joined),
        joined => joined,
    }
}
