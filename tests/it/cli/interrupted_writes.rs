//! Tests that no file is lost or left half written if the process is killed or the disk fills up
//! during a write. The tests run the real binary under `strace`, which injects a fault into the
//! first matching system call, then into the second, and so on until the command succeeds.
//!
//! `two_stacks()` creates the stacks `a` and `b`, and `state("b")` returns a state file with one
//! bucket, named `files-one`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use indoc::indoc;

use crate::cli::inputs::{state, two_stacks};
use crate::cli::{binary, run};

/// The system calls that create, write or rename a file. To `strace`, a leading `/` starts a regex.
const CALLS: [&str; 5] = ["write", "fsync", "fchmod", "/^mkdir", "/^rename"];

/// Returns the content of each file, leaving out temporary files and `cached_at` timestamps.
fn read_files(workspace: &Example) -> BTreeMap<PathBuf, String> {
    let time = regex::Regex::new(r#"cached_at":\d+"#).unwrap();
    let walk = ignore::WalkBuilder::new(workspace.root())
        .standard_filters(false)
        .build();
    let paths = walk.map(|entry| entry.unwrap().into_path());
    let is_permanent = |path: &PathBuf| !path.to_str().unwrap().contains("/.gantrycd-ls-");
    let read = |path: PathBuf| {
        let text = time
            .replace_all(&fs::read_to_string(&path).unwrap(), "")
            .into_owned();
        (
            path.strip_prefix(workspace.root()).unwrap().to_owned(),
            text,
        )
    };
    paths
        .filter(|path| path.is_file())
        .filter(is_permanent)
        .map(read)
        .collect()
}

/// Asserts that every file has either its old or its new content, wherever the command is
/// interrupted.
fn assert_loses_nothing(original: &Example, arguments: &[&str]) {
    tools::require(&["strace"]);
    let finished = Example::copy_of(original.root());
    let normal_code = run(finished.root(), arguments).code;
    let (old, new) = (read_files(original), read_files(&finished));
    // The command has to write something, or there would be nothing to interrupt.
    assert_ne!(old, new);
    let program = binary(Path::new("."), &[]).get_program().to_owned();
    let mut interruptions = 0;
    for (call, fault) in CALLS
        .iter()
        .flat_map(|call| [(call, "signal=KILL"), (call, "error=ENOSPC")])
    {
        for number in 1.. {
            let workspace = Example::copy_of(original.root());
            let done = Command::new("strace")
                .args([
                    "-f",
                    "-o",
                    "/dev/null",
                    "-e",
                    &format!("inject={call}:{fault}:when={number}"),
                ])
                .arg(&program)
                .args(arguments)
                .current_dir(workspace.root())
                .env("GANTRYCD_LS_NO_CACHE", "1")
                .output()
                .unwrap();
            let found = read_files(&workspace);
            let context = format!("{call} {number}, {fault}: {done:?}");
            for path in old.keys().chain(found.keys()) {
                let content = found.get(path);
                assert!(
                    content == old.get(path) || content == new.get(path),
                    "{path:?}, {context}"
                );
            }
            if found == new {
                break;
            }
            // The write is incomplete, so the command must have been killed (no exit code), or have
            // failed with the exit code 2, which an uninterrupted run doesn't return.
            assert!(
                done.status
                    .code()
                    .is_none_or(|it| it == 2 && Some(it) != normal_code),
                "{context}"
            );
            // Fail instead of looping forever if the command never finishes its writes.
            assert!(number < 100, "{context}");
            interruptions += 1;
        }
    }
    // Guard against passing only because `strace` injected no faults.
    assert!(interruptions >= 6, "{interruptions}");
}

#[test]
#[ignore = "needs strace"]
fn interrupted_import_state_never_leaves_a_half_written_cache_file() {
    let workspace = two_stacks();
    workspace.write("saved", state("b"));
    assert_loses_nothing(&workspace, &["import-state", "b", "saved"]);
    // Now replace existing cached state with a much larger one.
    run(workspace.root(), &["import-state", "b", "saved"]);
    workspace.write(
        "saved",
        state("b").replace("files-one", &"long".repeat(5000)),
    );
    assert_loses_nothing(&workspace, &["import-state", "b", "saved"]);
}

#[test]
#[ignore = "needs strace"]
fn interrupted_check_fix_never_leaves_a_half_written_source_file() {
    let workspace = two_stacks();
    // `--fix` rewrites a `null` identity tag, so it has to change both of these files.
    let text = indoc! {r#"
        resource "aws_vpc" "v" {
          tags = { "gantrycd:resource-identity" = null }
        }
    "#};
    workspace.write("a/vpc.tf", text);
    workspace.write("b/vpc.tf", text);
    assert_loses_nothing(&workspace, &["check", "--fix", "--quiet"]);
}

#[test]
#[ignore = "needs strace"]
fn interrupted_write_never_leaves_a_partial_baseline_or_graph_file() {
    let workspace = two_stacks();
    // The first round creates the output file, and the second overwrites it.
    for _ in ["new", "existing"] {
        assert_loses_nothing(&workspace, &["check", "--write-baseline", "output"]);
        assert_loses_nothing(
            &workspace,
            &["graph", "--format", "dot", "--output", "output"],
        );
        workspace.write("output", "old");
    }
}
