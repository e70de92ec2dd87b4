//! Defines `Law`, an invariant that must hold for every *case* (a test workspace in
//! `tests/data/cases`), such as "moving a value into a local doesn't change the findings".
//! `table.rs` lists all laws.
//!
//! A case can opt out with an `EXCEPT LAW: REASON` line in its description, or with `KNOWN-BUG` if
//! that accepts a wrong result. Its test fails once the exception is no longer needed. The last four
//! functions are tests, which `main.rs` registers.

use std::fs;

use super::case::{CASES, Case, in_repository, list_files};
use super::case_run::CaseRun;
use super::table::LAWS;

const KNOWN_BUG: &str = "KNOWN-BUG ";

/// The number of `KNOWN-BUG` lines. Lower it when you fix one, and never raise it.
const KNOWN_BUGS: usize = 4;

/// The messages that describe how one case violates a law. The list is empty if the law holds, and
/// `None` if it doesn't apply to the case.
pub type Violations = Option<Vec<String>>;

type Check = fn(&CaseRun) -> Violations;

/// A set of laws that run together, as a single test per case.
#[derive(Clone, Copy, PartialEq)]
pub enum Group {
    /// Laws about how an edit is reviewed against its base revision.
    Edit,
    /// Laws about how an edit is reviewed with incomplete information, such as missing state.
    View,
    /// All remaining laws, most of which analyze a single revision.
    Other,
}

impl Group {
    pub fn name(self) -> &'static str {
        match self {
            Self::Edit => "edit_laws",
            Self::View => "view_laws",
            Self::Other => "other_laws",
        }
    }
}

pub struct Law {
    /// The name used in `EXCEPT` lines, `GANTRYCD_LAW` and the README.
    pub name: &'static str,
    pub group: Group,
    /// How many cases the law must apply to in a full run, so that it can't pass vacuously.
    pub minimum: usize,
    pub check: Check,
    /// Whether the law needs the files from before the edit.
    needs_base: bool,
}

impl Law {
    /// Creates a law. Those in [`Group::Edit`] and [`Group::View`] always need the files from
    /// before the edit.
    pub const fn new(group: Group, name: &'static str, minimum: usize, check: Check) -> Self {
        let needs_base = matches!(group, Group::Edit | Group::View);
        Self {
            name,
            group,
            minimum,
            check,
            needs_base,
        }
    }

    /// Marks a law in [`Group::Other`] as needing the files from before the edit.
    pub const fn with_base(mut self) -> Self {
        self.needs_base = true;
        self
    }

    /// Whether to try this law on `case`. Randomly generated edits without a recorded plan only run
    /// the laws that compare two revisions.
    pub fn runs_on(&self, case: &Case) -> bool {
        self.needs_base || !case.is_random_edit_without_plan()
    }
}

/// Combines the violations from several attempts to break a law. If there were no attempts, the law
/// doesn't apply.
pub fn combine_attempts(attempts: Vec<Vec<String>>) -> Violations {
    (!attempts.is_empty()).then(|| attempts.concat())
}

/// Returns a failure message if `case` violates `law` without declaring an exception, or declares
/// one that it doesn't need.
pub fn find_mistake(law: &str, case: &Case, violations: &[String]) -> Option<String> {
    let is_excepted = list_exceptions(case).any(|name| name == law);
    match (violations.is_empty(), is_excepted) {
        (true, true) => Some(format!("{} needs no exception from {law}", case.name)),
        (false, false) => Some(format!(
            "{} violates {law}:\n  {}",
            case.name,
            violations.join("\n  ")
        )),
        (true, false) | (false, true) => None,
    }
}

/// Lists the laws named in a case's `EXCEPT LAW, LAW: REASON` lines.
fn list_exceptions(case: &Case) -> impl Iterator<Item = &str> {
    let lines = case.description.lines();
    let exceptions = lines.filter_map(|line| {
        let line = line.trim_start_matches("# ");
        line.strip_prefix("EXCEPT ")
            .or(line.strip_prefix(KNOWN_BUG))
    });
    exceptions.flat_map(|line| {
        let (laws, _) = line
            .trim_end()
            .split_once(": ")
            .expect("an exception needs a reason");
        laws.split(", ")
    })
}

pub fn every_invariant_is_listed_in_the_readme() {
    let page = fs::read_to_string(in_repository("tests/data/cases/README.md")).unwrap();
    for Law { name, .. } in LAWS {
        let row = format!("\n| `{name}` |");
        assert!(page.contains(&row), "the README lacks the law {name}");
    }
}

pub fn every_except_line_names_an_existing_invariant() {
    for case in &*CASES {
        for name in list_exceptions(case) {
            let is_law = LAWS.iter().any(|law| law.name == name);
            assert!(is_law, "{} names the unknown law {name}", case.name);
        }
    }
}

pub fn number_of_known_bugs_only_falls() {
    let files = list_files(&in_repository("tests/data/cases")).into_iter();
    let texts = files
        .filter(|path| path.extension() == Some("txt".as_ref()))
        .map(|path| fs::read_to_string(path).unwrap());
    let count: usize = texts.map(|text| text.matches(KNOWN_BUG).count()).sum();
    assert_eq!(count, KNOWN_BUGS);
}

pub fn missing_or_unnecessary_except_line_fails_the_case() {
    let case = Case::parse("case", "EXCEPT local, plan: a reason\n#- main.tf\n");
    let broken = ["a violation".to_owned()];
    // The case has an exception from the `plan` law, so it must violate that law.
    assert!(find_mistake("plan", &case, &broken).is_none());
    assert!(find_mistake("plan", &case, &[]).is_some());
    // It has none from the `graph` law, so it must obey that one.
    assert!(find_mistake("graph", &case, &broken).is_some());
    assert!(find_mistake("graph", &case, &[]).is_none());
}
