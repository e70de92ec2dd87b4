//! Interprets the words in a variable file's path, which are often the only hint at its purpose.
//!
//! `envs/prod.tfvars` and `prod/terraform.tfvars` are both for `prod`, `common.tfvars` is for every
//! environment, and `examples/prod.tfvars` is for none.

use std::path::Path;

use gantrycd_base::files::file_name;

pub const SEPARATORS: [char; 4] = ['/', '.', '-', '_'];

/// Names that mark a variable file as shared by all environments, as in `common.tfvars`.
pub const COMMON_NAMES: &[&str] = &[
    "all", "base", "common", "defaults", "global", "globals", "shared",
];

/// Words in a variable file's path that aren't part of the environment name.
pub const FILLER_WORDS: &[&str] = &[
    "auto",
    "config",
    "env",
    "environment",
    "environments",
    "envs",
    "input",
    "inputs",
    "json",
    "terraform",
    "tf",
    "tfvars",
    "values",
    "var",
    "variables",
    "vars",
];

/// Words in a path that suggest the variable file is a sample and may never be applied. `test`
/// isn't one of them, because many teams deploy an environment with that name.
pub const SAMPLE_WORDS: &[&str] = &[
    "example",
    "examples",
    "sample",
    "samples",
    "template",
    "templates",
    "tests",
];

/// Words in a file name that mark the file as a template or backup, as in `backend.example.hcl`.
const TEMPLATE_WORDS: &[&str] = &[
    "bak", "dist", "example", "j2", "orig", "sample", "template", "tftpl", "tmpl", "tpl",
];

pub fn words(path: &str) -> impl Iterator<Item = &str> {
    path.split(SEPARATORS)
}

pub fn is_template(path: &Path) -> bool {
    let name = file_name(path);
    name.ends_with('~') || words(name).any(|word| TEMPLATE_WORDS.contains(&word))
}

/// Strips filler words from both ends of a name, so that `terraform-dev.tfvars` becomes `dev`.
pub fn trim_fillers(name: &str) -> &str {
    trim_words(name, &|word| FILLER_WORDS.contains(&word))
}

/// Strips the words that satisfy `is_unwanted` from both ends of a name, but keeps at least one.
pub(super) fn trim_words<'a>(name: &'a str, is_unwanted: &dyn Fn(&str) -> bool) -> &'a str {
    match (name.split_once(SEPARATORS), name.rsplit_once(SEPARATORS)) {
        (Some((word, rest)), _) | (_, Some((rest, word))) if is_unwanted(word) => {
            trim_words(rest, is_unwanted)
        }
        _ => name,
    }
}

/// Lists the names that a path mentions as whole words. Only the longest counts where several
/// overlap, so `dev-api-db.tfvars` mentions `api-db` but not `api`.
pub(super) fn list_mentioned(path: &str, is_name: impl Fn(&str) -> bool) -> Vec<&str> {
    let separators = || path.match_indices(SEPARATORS).map(|(at, _)| at);
    let mut names = Vec::new();
    let mut covered = 0;
    for start in [0].into_iter().chain(separators().map(|at| at + 1)) {
        let ends = separators().chain([path.len()]);
        let ends = ends.filter(|end| *end > start.max(covered));
        if let Some(end) = ends.filter(|end| is_name(&path[start..*end])).last() {
            names.push(&path[start..end]);
            covered = end;
        }
    }
    names
}
