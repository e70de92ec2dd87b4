//! `affected`: prints the stacks that a change of some files can affect.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use rayon::prelude::*;

use crate::analysis::Snapshot;
use crate::plan::{Stack, find_read_files};
use crate::project::{
    WORKSPACE_FILE, is_module_file, local_directories, may_set_variables, normalize,
};
use crate::text::escape_control_characters;

use super::refresh::DirectoryArgs;

/// Arguments of `affected`.
#[derive(clap::Args)]
pub(super) struct AffectedArgs {
    /// Files that were changed, added or deleted
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    workspace: DirectoryArgs,
}

pub(super) fn run(arguments: &AffectedArgs) -> Result<ExitCode, String> {
    let current = super::resolve(&arguments.workspace.directory)?;
    let snapshot = super::load_workspace(&current)?.snapshot;
    let files = arguments
        .files
        .iter()
        .map(|file| resolve_directories(&current.join(file)));
    let files: BTreeSet<_> = files.collect();
    let stacks = snapshot
        .stacks
        .par_iter()
        .filter(|it| is_affected(&snapshot, it, &files));
    let lines: String = stacks
        .map(|it| escape_control_characters(&it.name) + "\n")
        .collect();
    super::print(&lines)?;
    Ok(ExitCode::SUCCESS)
}

fn is_affected(snapshot: &Snapshot, stack: &Stack, changed: &BTreeSet<PathBuf>) -> bool {
    let directories = module_directories(stack);
    let links = links_to(&directories, changed);
    let paths = || changed.iter().chain(&links);
    let mut settings_files = stack.tool_files();
    settings_files.push(snapshot.root.join(WORKSPACE_FILE));
    let is_module = |directory: &Path| {
        directories.contains(directory)
            || stack
                .tree
                .iter()
                .any(|it| it.possible_modules.contains(directory))
    };
    let is_configuration = |path: &PathBuf| {
        is_module_file(path) && path.parent().is_some_and(is_module)
            || stack.is_passed(path)
            || may_set_variables(stack, path)
            || settings_files.contains(path)
    };
    stack.tree.is_some()
        && (paths().any(is_configuration)
            || find_read_files(stack)
                .iter()
                .any(|files| paths().any(|it| files.contains(it))))
}

/// The directories of a stack's modules, also of called modules that were deleted.
fn module_directories(stack: &Stack) -> BTreeSet<PathBuf> {
    let mut directories = BTreeSet::new();
    for node in stack.tree.iter().flat_map(|it| it.nodes()) {
        let module = &node.module;
        directories.insert(module.directory.to_path_buf());
        let called = local_directories(module).into_values();
        directories.extend(called.map(|path| path.canonicalize().unwrap_or(path)));
    }
    directories
}

/// The symbolic links in some directories that point to changed files, also to deleted ones.
fn links_to(directories: &BTreeSet<PathBuf>, changed: &BTreeSet<PathBuf>) -> Vec<PathBuf> {
    let entries = directories
        .iter()
        .flat_map(fs::read_dir)
        .flatten()
        .flatten();
    let links = entries.filter(|entry| entry.file_type().is_ok_and(|it| it.is_symlink()));
    let is_changed = |link: &PathBuf| {
        let next = link
            .read_link()
            .map(|target| resolve_directories(&link.with_file_name(target)));
        [next, link.canonicalize()]
            .iter()
            .flatten()
            .any(|it| changed.contains(it))
    };
    links.map(|it| it.path()).filter(is_changed).collect()
}

/// Resolves links in those directories of an absolute path that still exist.
fn resolve_directories(path: &Path) -> PathBuf {
    let resolved = path.ancestors().skip(1).find_map(|directory| {
        Some(
            directory
                .canonicalize()
                .ok()?
                .join(path.strip_prefix(directory).ok()?),
        )
    });
    normalize(resolved.as_deref().unwrap_or(path))
}
