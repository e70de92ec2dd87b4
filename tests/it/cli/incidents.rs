//! Provides the workspaces in `tests/data/cases/incidents`, in which one stack is about to break
//! another, along with a `check` result for each that several tests share.

use std::sync::{LazyLock, OnceLock};

use gantrycd_support::example::Example;
pub(crate) use gantrycd_support::incidents::read_incident;
use gantrycd_support::incidents::{is_sampled, list_incidents};

use crate::cli::{Run, run};

/// Returns the name, a fresh workspace and the result of `check --format json` for each incident.
/// That check only runs once per process. Unless slow tests are on, only a sample is returned.
pub(crate) fn incidents() -> impl Iterator<Item = (String, Example, &'static Run)> {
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
