//! Records whether a Terragrunt unit that reads another unit's outputs can really be applied, so
//! that a test can compare that with the findings of gantrycd-ls.
//!
//! Each case in `unit_readers.txt` is a workspace in which the unit `app` depends on the unit
//! `net`, or on the Terragrunt stack `base`. By default, `app` reads an output `subnet_id` that
//! `net` lacks. A case can vary its code by the environment variable `E`, and lists the values to
//! try.

use gantrycd_support::programs;
use gantrycd_support::terraform::write_recorded;

use crate::tools::terraform::unit_readers::{Case, RECORDING, Results, terragrunt};

/// Fragments of Terragrunt's errors for a missing output or unit, the only expected failures.
const EXPECTED_ERRORS: [&str; 3] = [
    "does not have an attribute named \"subnet",
    "has no attribute \"subnet",
    "does not exist",
];

pub fn record_the_readers_of_units() {
    programs::require(&["terragrunt", "opentofu"]);
    let results = Case::all().map(|case| {
        // A line such as `#> E=dev: fails` asks for one apply with `E` set to `dev`. Its expected
        // result is ignored here, and the real one is recorded in the same form.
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
    let upstream = if workspace.path("base").exists() {
        run("base", "stack run apply")
    } else {
        run("net", "apply -auto-approve")
    };
    assert!(upstream.status.success(), "{}: {upstream:?}", case.name());
    let downstream = run("app", "apply -auto-approve");
    if downstream.status.success() {
        return "works";
    }
    let log = String::from_utf8_lossy(&downstream.stderr);
    assert!(EXPECTED_ERRORS.iter().any(|it| log.contains(it)), "{log}");
    "fails"
}
