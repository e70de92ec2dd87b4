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
                let mut normalized = PathBuf::new();
                for part in directory.join(name).components() {
                    match part {
                        Component::ParentDir => assert!(normalized.pop()),
                        part => normalized.push(part),
                    }
                }
                let relative = normalized.strip_prefix(in_repository("")).unwrap();
                if !relative.starts_with("src") {
                    found.insert(relative.to_owned());
                }
            }
        }
    }
}

#[test]
fn dockerfile_copies_every_file_embedded_in_the_binary() {
    let mut wanted = BTreeSet::from(["Cargo.toml", "Cargo.lock", "src"].map(PathBuf::from));
    find_included(&in_repository("src"), &mut wanted);
    let (file, ignored) = (read("Dockerfile"), read(".dockerignore"));
    let copied = file
        .lines()
        .filter_map(|it| it.strip_prefix("COPY ")?.rsplit_once(' '))
        .flat_map(|(from, _)| from.split(' '));
    let copied: BTreeSet<_> = copied.collect();
    let not_ignored: BTreeSet<_> = ignored
        .lines()
        .filter_map(|it| it.strip_prefix('!'))
        .collect();
    for path in wanted {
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

/// Both the container image and the GitHub Action build from only these files.
#[test]
fn cargo_resolves_the_workspace_from_only_the_listed_build_inputs() {
    let copy = tempfile::tempdir().unwrap();
    let listed = read(".dockerignore");
    for path in listed.lines().filter_map(|it| it.strip_prefix('!')) {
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
