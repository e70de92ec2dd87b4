//! Records whether `terragrunt apply` succeeds in the downstream unit for each case in
//! `unit_readers.txt`.

use gantrycd_support::programs;
use gantrycd_support::terraform::write_recorded;

use crate::tools::terraform::unit_readers::{Case, RECORDING, Results, terragrunt};

/// Fragments of Terragrunt's errors for a missing output or unit, the only expected failures.
const ERRORS: [&str; 3] = [
    "does not have an attribute named \"subnet",
    "has no attribute \"subnet",
    "does not exist",
];

pub fn record_the_readers_of_units() {
    programs::require(&["terragrunt", "opentofu"]);
    let results = Case::all().map(|case| {
        // A line `#> E=VALUE: RESULT` asks for one apply with the variable `E` set to `VALUE`.
        let values = case.lines("#> E=").map(|it| it.split_once(':').unwrap().0);
        let results = values.map(|value| format!("{value}: {}", apply(&case, value)));
        (case.name().to_owned(), results.collect())
    });
    write_recorded(RECORDING, &results.collect::<Results>());
}

/// Applies the upstream unit or stack and then the downstream unit `app`, with the variable `E` set
/// to `value`. Returns whether the second apply `works` or `fails`.
fn apply(case: &Case, value: &str) -> &'static str {
    let workspace = case.workspace();
    let run = |directory, command| terragrunt(&workspace, directory, command, value);
    let owner = if workspace.path("base").exists() {
        run("base", "stack run apply")
    } else {
        run("net", "apply -auto-approve")
    };
    assert!(owner.status.success(), "{}: {owner:?}", case.name());
    let reader = run("app", "apply -auto-approve");
    if reader.status.success() {
        return "works";
    }
    let log = String::from_utf8_lossy(&reader.stderr);
    assert!(ERRORS.iter().any(|it| log.contains(it)), "{log}");
    "fails"
}
