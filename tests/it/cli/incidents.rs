//! Provides the *incidents* to other test modules. Each file in `tests/data/cases/incidents`
//! describes a workspace in which one stack is about to break another, or a harmless lookalike.
//! There are no tests here.

use std::sync::{LazyLock, OnceLock};

use gantrycd_support::example::Example;
pub(crate) use gantrycd_support::incidents::read_incident;
use gantrycd_support::incidents::{is_sampled, list_incidents};

use crate::cli::{Run, run};

/// Yields each incident's file name, a fresh copy of its workspace, and the result of running
/// `check --format json` there. Unless slow tests are on, only about one in four is included.
pub(crate) fn incidents() -> impl Iterator<Item = (String, Example, &'static Run)> {
    // `check` runs once per incident, and all tests in the process share the result.
    static CASES: LazyLock<Vec<(String, OnceLock<Run>)>> = LazyLock::new(|| {
        list_incidents()
            .into_iter()
            .filter(|file| is_sampled(file))
            .map(|file| (file, OnceLock::new()))
            .collect()
    });
    CASES.iter().map(|(file, checked)| {
        let (workspace, _) = read_incident(file);
        let checked = checked.get_or_init(|| run(workspace.root(), &["check", "--format", "json"]));
        (file.clone(), workspace, checked)
    })
}
