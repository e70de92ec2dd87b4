//! Tests that the file lists in `Dockerfile`, `.dockerignore` and the pre-commit hook are complete.
//! `.dockerignore` excludes everything by default, so its `!` lines list the inputs of a build.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use gantrycd_support::tools;
use regex::Regex;

use crate::packaging::{in_repository, read};

/// Adds to `found` every file outside `src` that the code in `directory` embeds with `include_str!`
/// or `include_bytes!`.
fn find_included(directory: &Path, found: &mut BTreeSet<PathBuf>) {
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            find_included(&path, found);
            continue;
        }
        let Ok(text) = fs::read_to_string(&path) else {
            continue;
        };
        for (_, rest) in text
            .match_indices("include_")
            .map(|(at, _)| text.split_at(at))
        {
            let Some((macro_name, rest)) = rest.split_once("!(\"") else {
                continue;
            };
            if matches!(macro_name, "include_str" | "include_bytes") {
                let (name, _) = rest.split_once('"').unwrap();
                let normalized = normalize(&directory.join(name));
                let relative = normalized.strip_prefix(in_repository("")).unwrap();
                if !relative.starts_with("src") {
                    found.insert(relative.to_owned());
                }
            }
        }
    }
}

/// Resolves each `..` in a path.
fn normalize(path: &Path) -> PathBuf {
    let mut normalized = PathBuf::new();
    for part in path.components() {
        match part {
            Component::ParentDir => assert!(normalized.pop()),
            part => normalized.push(part),
        }
    }
    normalized
}

#[test]
fn dockerfile_copies_every_file_embedded_in_the_binary() {
    let mut build_inputs = BTreeSet::from(["Cargo.toml", "Cargo.lock", "src"].map(PathBuf::from));
    find_included(&in_repository("src"), &mut build_inputs);
    let (dockerfile, dockerignore) = (read("Dockerfile"), read(".dockerignore"));
    // In `COPY SOURCE... DESTINATION`, every word but the last is a source.
    let copied = dockerfile
        .lines()
        .filter_map(|it| it.strip_prefix("COPY ")?.rsplit_once(' '))
        .flat_map(|(from, _)| from.split(' '));
    let copied: BTreeSet<_> = copied.collect();
    let not_ignored: BTreeSet<_> = dockerignore
        .lines()
        .filter_map(|it| it.strip_prefix('!'))
        .collect();
    // A file is also covered if one of its parent directories is listed.
    for path in build_inputs {
        assert!(
            path.ancestors()
                .any(|it| copied.contains(it.to_str().unwrap())),
            "{path:?}"
        );
        assert!(
            path.ancestors()
                .any(|it| not_ignored.contains(it.to_str().unwrap())),
            "{path:?}"
        );
    }
}

/// Both the container image and the GitHub Action build from only the files that `.dockerignore`
/// lists, so those must include every crate's manifest.
#[test]
fn files_allowed_by_dockerignore_are_enough_for_cargo_to_resolve_all_crates() {
    let copy = tempfile::tempdir().unwrap();
    let listed = read(".dockerignore");
    for path in listed.lines().filter_map(|it| it.strip_prefix('!')) {
        // The Dockerfile has to copy each of them too.
        assert!(read("Dockerfile").contains(&format!(" {path} ")), "{path}");
        let target = copy.path().join(path);
        fs::create_dir_all(target.parent().unwrap()).unwrap();
        tools::run(
            Command::new("cp")
                .arg("-R")
                .args([in_repository(path), target]),
        );
    }
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["tree", "--frozen", "--package=gantrycd-ls"]);
    // `gantrycd-checks` is one of the other crates in the Cargo workspace.
    assert!(tools::run(cargo.current_dir(&copy)).contains("gantrycd-checks"));
}

#[test]
fn pre_commit_hook_matches_every_file_type_that_is_analyzed() {
    let hook = read(".pre-commit-hooks.yaml");
    let pattern = hook
        .lines()
        .find_map(|it| it.trim().strip_prefix("files: '")?.strip_suffix('\''));
    let pattern = Regex::new(pattern.expect("the hook has a pattern")).unwrap();
    for name in [
        "live/web/main.tf",
        "live/web/main.tofu",
        "live/web/main.tf.json",
        "live/web/main.tofu.json",
        "live/web/terraform.tfvars",
        "live/web/a.auto.tfvars.json",
        "live/web/prod.tfbackend",
        "live/web/terraform.tfstate",
        "live/web/.terraform.lock.hcl",
        "gantrycd.hcl",
    ] {
        assert!(pattern.is_match(name), "{name}");
    }
    assert!(!pattern.is_match("package.json"));
}
