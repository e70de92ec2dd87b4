//! The `cargo xtask` commands for *the judge*, a differential test. It generates a random change to
//! a few stacks (a *case*), runs the real tools to see what breaks (a *recording*), and checks the
//! findings of gantrycd-ls against that. A *seed* such as `objects-7` determines one case.
//!
//! See `tests/real/tools/provider/judge/README.md` for details.

mod laws;
mod shrink;

use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::packed;

use self::laws::{Laws, judge};
use crate::tools::provider::judge::case::Case;
use crate::tools::provider::judge::recipe::Recipe;
use crate::tools::provider::judge::recording::{Recording, record};
use crate::tools::provider::judge::workspace::{Backend, Workspace};
use crate::tools::provider::judge::{
    RECORDING, case_directory, generate, parse_seeds, replayed_cases, report, require_programs,
};

/// How many cases to record before saving them.
const CASES_PER_BATCH: usize = 400;

/// Writes the committed recording that CI replays, which covers a fixed set of seeds and the saved
/// case files.
pub fn record_the_replayed_changes() {
    packed::write_recording(RECORDING, &load_or_record(&replayed_cases()));
}

/// Records each seed in `GANTRYCD_SEEDS` that has no up-to-date recording.
pub fn record_the_seeds() {
    load_or_record(&generate(&required_env("GANTRYCD_SEEDS")));
}

/// Checks our findings for each seed in `GANTRYCD_SEEDS`, and fails if any are wrong.
///
/// By default, this also checks the other invariants (*laws*), such as that the language server
/// agrees with `check`. Set `GANTRYCD_ONLY_TRUTH` to skip those, which is much faster.
pub fn judge_the_seeds() {
    let recordings = load_or_record(&generate(&required_env("GANTRYCD_SEEDS")));
    let laws = match std::env::var_os("GANTRYCD_ONLY_TRUTH") {
        Some(_) => Laws::OnlyTruth,
        None => Laws::All,
    };
    let violations = report(&recordings, &judge(&recordings, laws));
    assert!(violations.is_empty());
}

/// Reduces each seed in `GANTRYCD_SEEDS` to a minimal case on which gantrycd-ls is still wrong, and
/// saves it as a case file. Panics on a seed whose findings are correct.
pub fn shrink_the_seeds() {
    require_programs();
    for name in parse_seeds(&required_env("GANTRYCD_SEEDS")) {
        let case = shrink::shrink(Recipe::generate(&name));
        let file = format!("{}.txt", name.replace('-', "_"));
        fs::write(case_directory().join(file), case.to_string()).unwrap();
    }
}

/// Writes a repository for each seed to `GANTRYCD_WORKSPACES`, with its state and with the change
/// left uncommitted.
pub fn write_the_seeds() {
    let directory = PathBuf::from(required_env("GANTRYCD_WORKSPACES"));
    for recording in load_or_record(&generate(&required_env("GANTRYCD_SEEDS"))) {
        let workspace = Workspace::create(std::slice::from_ref(&recording), Backend::Local);
        workspace.write(|case| case.after.clone());
        (workspace.files).copy_to(&directory.join(&recording.case.name));
    }
}

fn required_env(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| panic!("set {name}"))
}

/// Loads the cases' recordings from `GANTRYCD_RECORDINGS` or the target directory, after recording
/// any that are missing or outdated.
fn load_or_record(cases: &[Case]) -> Vec<Recording> {
    let default = Path::new(env!("CARGO_TARGET_TMPDIR")).join("judge");
    let directory = std::env::var_os("GANTRYCD_RECORDINGS").map_or(default, PathBuf::from);
    fs::create_dir_all(&directory).unwrap();
    let path = |case: &Case| directory.join(format!("{}.json", case.name));
    let load = |case: &Case| -> Option<Recording> {
        let recording = serde_json::from_slice(&fs::read(path(case)).ok()?).ok();
        recording.filter(|recording: &Recording| recording.case == *case)
    };
    let mut missing = cases.to_vec();
    missing.retain(|case| load(case).is_none());
    for batch in missing.chunks(CASES_PER_BATCH) {
        require_programs();
        for recording in record(batch) {
            let text = serde_json::to_string(&recording).unwrap();
            fs::write(path(&recording.case), text).unwrap();
        }
    }
    cases.iter().map(|case| load(case).unwrap()).collect()
}
