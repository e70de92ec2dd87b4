//! Refuses a rename if the old name would remain in a Terraform file that we don't analyze.
//!
//! A query file (`*.tfquery.hcl`) can refer to anything in the module beside it, and to the outputs
//! of other modules. Terraform Stacks files set the variables and read the outputs of each module
//! that a `component` block names.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_base::files::{self, file_name, normalize};
use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_views::ide::Namespace;

use super::code_index::{CodeIndex, has_word, parent};
use super::refusal::{Obstacle, Outcome};

/// Fails if such a file may use `name` from one of the module `directories`.
pub(super) fn check_unread_files(
    index: &CodeIndex,
    directories: &BTreeSet<&Path>,
    namespace: &Namespace,
    name: &str,
) -> Outcome {
    let snapshot = index.snapshot;
    let unread = snapshot.missing_content.unread_formats.keys();
    let mut users: Vec<_> = unread.filter_map(|path| parse(path)).collect();
    let is_interface = matches!(namespace, Namespace::Variable | Namespace::Output);
    if !is_interface || !users.iter().any(|it| has_component(it, directories)) {
        users.clear();
    }
    let is_visible = |it: &&Path| *namespace == Namespace::Output || directories.contains(it);
    let searched = index.directories().filter(is_visible);
    let entries = searched.flat_map(Path::read_dir).flatten().flatten();
    let queries = entries.filter(|it| file_name(&it.path()).contains(".tfquery."));
    users.extend(queries.filter_map(|it| parse(&it.path())));
    match users.iter().find(|file| has_word(file, name)) {
        Some(file) => Err(Obstacle::UnreadFormat(snapshot.relative(&file.path)).into()),
        None => Ok(()),
    }
}

fn parse(path: &Path) -> Option<ConfigFile> {
    let source = Source::from_bytes(&files::read(path).ok()?).ok()?;
    Some(ConfigFile::parse(path.into(), source))
}

fn has_component(file: &ConfigFile, directories: &BTreeSet<&Path>) -> bool {
    file.blocks().any(|block| {
        let body = file.body(block.id);
        let source = body.attribute("source").and_then(|it| it.literal());
        let directory = source.map(|(it, _)| normalize(&parent(&file.path).join(it)));
        directory.is_some_and(|it| directories.contains(&*it))
    })
}
