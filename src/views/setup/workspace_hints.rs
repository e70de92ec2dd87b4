//! Finds likely Terraform workspace names in a root module and in scripts, so that
//! `gantrycd-ls init` can propose them without contacting the backend.
//!
//! For example, `local.sizes[terraform.workspace]` suggests that the keys of `sizes` are
//! workspaces, and a script may run `terraform workspace select prod`. The search is a heuristic
//! based on regular expressions, and the `workspaces` module decides which hints to use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use gantrycd_base::files::{file_name, read_text};
use gantrycd_base::limits::Limit;
use gantrycd_inputs::config::Module;
use gantrycd_inputs::project::DEFAULT_WORKSPACE;
use gantrycd_inputs::project::file_names::COMMON_NAMES;
use gantrycd_inputs::settings::is_environment_name;
use rayon::prelude::*;
use regex::Regex;

use super::environment_files::names_environment;
use super::repository::{Repository, StackDirectory};

/// Matches `local.sizes[KEY]` or `lookup(var.sizes, KEY)`.
static MAP_ACCESS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(concat!(
        r"(lookup\(\s*)?\b(local|var)\.([\w.-]+)\s*([\[,])\s*",
        r#"(?:"\$\{)?([\w.-]+)(?:\}")?\s*[\]),]"#
    ))
    .unwrap()
});

/// Matches the path of a JSON or YAML file with an interpolated name, such as
/// `"config/${KEY}.yaml"`.
static FILE_PATH: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#""(?:\$\{path\.\w+\}/)?([\w./-]*)\$\{([\w.-]+)\}([\w./-]*\.(?:json|ya?ml))""#)
        .unwrap()
});

/// Matches a reference, optionally wrapped in calls that only change its spelling, as in
/// `lower(replace(local.env, "_", "-"))`.
static ALIAS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"^(?:"\$\{)?(?:lower\(|replace\()*([\w.-]+)(?:, *"."|\))*(?:\}")?$"#).unwrap()
});

/// The maximum number of local values to follow from a key to `terraform.workspace`.
const MAX_ALIASES: usize = 3;

/// Matches a use of the key `default` as a fallback for missing keys, which means that it probably
/// isn't a workspace name.
static FALLBACK: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"[\[:,]\s*"default"|\b(local|var)\.[\w.-]+\.default\b"#).unwrap()
});

/// Matches a command or `TF_WORKSPACE` assignment that selects a workspace, and captures the name,
/// which may be computed.
static SELECTION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r#"(?:workspace +(?:select|new)(?: +-\S+)* +|TF_WORKSPACE *[:=] *)["']?([^\s"'`;)]+)"#,
    )
    .unwrap()
});

/// Lowercase file name suffixes of scripts, pipelines and documentation.
const SCRIPT_ENDINGS: &[&str] = &[
    ".md",
    ".mk",
    ".ps1",
    ".sh",
    ".yaml",
    ".yml",
    "jenkinsfile",
    "justfile",
    "makefile",
];

/// Collects the map keys and file names that a root module selects with `terraform.workspace`.
pub(super) fn find_keys(repository: &Repository, directory: &StackDirectory) -> BTreeSet<String> {
    let module = directory.module;
    let code: String = module
        .files
        .iter()
        .map(|it| format!("{}\n", it.code()))
        .collect();
    let mut names = BTreeSet::new();
    for access in MAP_ACCESS.captures_iter(&code) {
        if (access.get(1).is_some() || &access[4] == "[") && is_workspace(module, &access[5], 0) {
            names.extend(list_keys(directory, &access[2], &access[3]).unwrap_or_default());
        }
    }
    for path in FILE_PATH
        .captures_iter(&code)
        .filter(|it| is_workspace(module, &it[2], 0))
    {
        let pattern = format!("{}*{}", &path[1], &path[3]);
        let found = repository
            .matcher
            .find(directory.path, &pattern)
            .map(|(name, _)| name);
        names.extend(found.filter(|name| !COMMON_NAMES.contains(&name.as_str())));
    }
    if FALLBACK.is_match(&code) {
        names.remove(DEFAULT_WORKSPACE);
    }
    names.retain(|name| is_environment_name(name));
    names
}

/// Whether `reference` is `terraform.workspace`, or a local value that resolves to it, possibly in
/// just one branch of a conditional.
fn is_workspace(module: &Module, reference: &str, depth: usize) -> bool {
    let local = reference
        .strip_prefix("local.")
        .and_then(|it| module.local(it));
    let local = match local {
        Some(local) if depth < MAX_ALIASES => local,
        _ => return matches!(reference, "terraform.workspace" | "tofu.workspace"),
    };
    let branches = local
        .file
        .source()
        .slice(local.value.span)
        .split(['?', ':']);
    let mut aliases = branches.filter_map(|it| ALIAS.captures(it.trim()));
    aliases.any(|it| is_workspace(module, &it[1], depth + 1))
}

/// Lists the keys of the map at `local.PATH` or `var.PATH`. `root` is `local` or `var`.
fn list_keys(directory: &StackDirectory, root: &str, path: &str) -> Option<Vec<String>> {
    let mut steps = path.split('.');
    let name = steps.next()?;
    let written = if root == "local" {
        directory.module.local(name)?
    } else if let Some(input) = directory.stack.input_variables.input(name) {
        let map = steps.try_fold(&input, |value, step| value.entry_value(step))?;
        return Some(map.entries().iter().map(|it| it.key.to_string()).collect());
    } else {
        directory.module.variables.get(name)?.attribute("default")?
    };
    let map = steps.try_fold(&*written.value, |value, step| value.get(step))?;
    let keys = map.entries().iter().filter_map(|it| it.key.literal());
    Some(keys.map(|(key, _)| key.to_owned()).collect())
}

/// Collects the literal workspace names that scripts select, grouped by the nearest directory above
/// the script that has a stack in or below it. A script that computes the name still creates an
/// entry, but adds no names.
pub(super) fn read_selections(repository: &Repository) -> BTreeMap<PathBuf, BTreeSet<String>> {
    let paths = repository.snapshot.list_all_files();
    let scripts = paths
        .par_iter()
        .filter_map(|path| Some((path, read_selected(path)?)));
    let mut by_home: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (path, names) in scripts.collect::<Vec<_>>() {
        if let Some(home) = path
            .ancestors()
            .find(|it| !repository.directories_in(it).is_empty())
        {
            by_home.entry(home.to_owned()).or_default().extend(names);
        }
    }
    by_home
}

/// Reads the names of the Terraform workspaces that a script selects. Returns `None` if the file
/// isn't a script or doesn't select a workspace.
fn read_selected(path: &Path) -> Option<Vec<String>> {
    let name = file_name(path).to_lowercase();
    if !SCRIPT_ENDINGS.iter().any(|it| name.ends_with(it))
        || path.metadata().ok()?.len() > Limit::ScriptSize.maximum() as u64
    {
        return None;
    }
    let text = read_text(path).ok().filter(|it| SELECTION.is_match(it))?;
    let names = SELECTION.captures_iter(&text).map(|it| it[1].to_owned());
    // Scripts select `default` in order to delete another workspace, and Markdown files use
    // placeholders such as `NAME`.
    let is_real = |found: &String| {
        is_environment_name(found)
            && found != DEFAULT_WORKSPACE
            && (!name.ends_with(".md") || names_environment(found))
    };
    Some(names.filter(is_real).collect())
}
