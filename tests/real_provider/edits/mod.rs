//! Two stacks share objects, and `b` is edited. `check --plan` reports exactly the effects of the
//! real apply on `a`. Without a plan, `check` may be silent, but it is never wrong.

mod edit;
mod rounds;
mod runs;
mod stacks;
mod verdict;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, thread};

use crate::support::example::Example;
use crate::support::programs::{Tool, with_each_tool};
use crate::support::tools;
use crate::{check, cloud, text};

const FEATURE: &str = "edits with the real provider";

/// The stacks share objects of at least this many types.
const SHARED_TYPES: usize = 40;

/// The cases in which the prediction misses an effect. `docs/next-apply.md` counts them.
const SILENT: &[&str] = &[
    "cidr-block",
    "deleted-key-in-default",
    "descriptions",
    "destroy-option",
    "encryption",
    "family",
    "hash-key",
    "port",
    "replace-option",
    "replace-triggered-by",
    "together",
    "var-option",
];

#[test]
fn findings_equal_the_effects_of_real_applies() {
    if !cloud::can_test(FEATURE) {
        return;
    }
    let temporary = Example::empty();
    let kept = std::env::var_os("GANTRYCD_REAL_RUNS").filter(|_| !tools::is_ci());
    let directory = kept.map_or(temporary.root().to_owned(), PathBuf::from);
    with_each_tool(FEATURE, |tool| {
        let cases = directory.join(tool.name());
        save_cases(tool, &cases);
        compare_cases(&cases);
        assert!(count_shared_types(&cases) >= SHARED_TYPES);
    });
}

fn compare_cases(cases: &Path) {
    let mut mistakes = Vec::new();
    for case in fs::read_dir(cases).unwrap().map(Result::unwrap) {
        let name = case.file_name().into_string().unwrap();
        let verdict = verdict::compare(&case.path());
        mistakes.extend(
            verdict
                .mistakes
                .iter()
                .map(|mistake| format!("{name}: {mistake}")),
        );
        if verdict.is_silent != SILENT.contains(&&*name) {
            mistakes.push(format!("{name}: is_silent is {}", verdict.is_silent));
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// The number of types for which the binary finds a duplicate.
fn count_shared_types(cases: &Path) -> usize {
    let workspace = cases.join(rounds::REFUSED).join("workspace");
    let duplicates = check(&workspace, &["--only=duplicate-identity"]);
    let types = duplicates.iter().filter_map(|finding| {
        text(&finding["address"])
            .split('.')
            .find(|part| part.starts_with("aws_"))
    });
    types.collect::<BTreeSet<_>>().len()
}

/// Runs the real programs, unless the directory has the cases of an earlier run.
fn save_cases(tool: Tool, cases: &Path) {
    if cases.exists() {
        return;
    }
    let partial = cases.with_extension("partial");
    thread::scope(|scope| {
        scope.spawn(|| runs::save_destroy_case(tool, &partial));
        runs::save_everyday_cases(tool, &partial);
    });
    fs::rename(partial, cases).unwrap();
}
