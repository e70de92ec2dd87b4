//! Runs the cases (test workspaces) in `tests/data/cases` as named tests. The README in that folder
//! describes their format.
//!
//! A case is checked against its expected findings, and against the *laws*: invariants such as
//! "adding a comment never changes a finding", which need no expected output. `table.rs` lists
//! them. The cases are read at run time, so this binary uses `libtest-mimic` instead of `#[test]`.

mod advice_law;
mod allow_law;
mod case;
mod case_files;
mod case_run;
mod deployed_advice;
mod deployed_laws;
mod doubts;
mod edit;
mod editor_laws;
mod editor_view;
mod environments_law;
mod evidence_laws;
mod failures;
mod filter_law;
mod followed_law;
mod id_form_law;
mod incidents;
mod law;
mod law_trials;
mod limit_law;
mod link_laws;
mod listed_law;
mod loss_laws;
mod older_texts;
mod owner_laws;
mod predicted_plan;
mod recordings;
mod remedy_law;
mod same_name_laws;
mod scratch_law;
mod secret_laws;
mod spelling_laws;
mod surface_law;
mod table;
mod toggles;
mod twin_law;
mod typing_law;
mod uncertain_links;
mod unknown_values;
mod unrelated_edit_law;
mod verdict;
mod verdict_laws;
mod version_law;
mod view_laws;
mod views;

use std::process::ExitCode;
use std::{env, fs};

use libtest_mimic::{Arguments, FormatSetting, Trial};

use case::{in_repository, list_files};
use failures::{catch_panic, install_panic_hook};
use law::Group;

/// The allocator that the product uses. The laws would otherwise spend a tenth of their time in the
/// system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Turns each function into a test (a `Trial`, in `libtest-mimic`) that is named after its path.
macro_rules! trials {
    ($($test:path,)*) => {
        vec![$(Trial::test(stringify!($test), || Ok(catch_panic($test)?))),*]
    };
}

fn main() -> ExitCode {
    // The `limit` law restarts this binary to analyze one workspace with lowered limits.
    if let Some(root) = env::var_os(limit_law::ROOT_VARIABLE) {
        limit_law::print_child_report(root.as_ref());
        return ExitCode::SUCCESS;
    }
    install_panic_hook();
    let mut arguments = Arguments::from_args();
    // An unfiltered run has too many tests to print a line for each.
    if arguments.filter.is_none() {
        arguments.format.get_or_insert(FormatSetting::Terse);
    }
    let conclusion = libtest_mimic::run(&arguments, list_trials(&arguments));
    if conclusion.num_ignored > 0 {
        eprintln!(
            "A case is ignored if no law applies to it, or if it isn't in the default sample. \
             Pass `--include-ignored` to run all cases."
        );
    }
    conclusion.exit_code()
}

/// Lists every test: first the standalone ones, then those generated for each case.
fn list_trials(arguments: &Arguments) -> Vec<Trial> {
    let mut trials = trials![
        no_file_uses_the_test_attribute_that_this_runner_ignores,
        case_files::case_fails_unless_it_lists_exactly_the_expected_gaps,
        id_form_law::recorded_arns_fit_the_forms_of_their_types,
        law::missing_or_unnecessary_except_line_fails_the_case,
        law::every_except_line_names_an_existing_invariant,
        law::number_of_known_bugs_only_falls,
        law::every_invariant_is_listed_in_the_readme,
        law_trials::invariant_that_applies_to_too_few_cases_fails_the_run,
        secret_laws::secrets_in_recorded_state_never_affect_cached_state_or_index_rows,
        secret_laws::sensitive_attributes_never_affect_cached_state_or_index_rows,
        secret_laws::cached_state_depends_on_a_url_host_but_not_its_path,
    ];
    // These compare each case with its expected findings.
    trials.extend(case_files::list_trials());
    trials.extend(incidents::list_trials());
    // These check each case against the laws, with one test per case and group of laws.
    trials.extend(law_trials::list_trials(Group::Edit, arguments));
    trials.extend(law_trials::list_trials(Group::View, arguments));
    trials.extend(law_trials::list_trials(Group::Other, arguments));
    trials
}

/// Without the standard test harness, the compiler silently drops a `#[test]` function, so it would
/// never run.
fn no_file_uses_the_test_attribute_that_this_runner_ignores() {
    let files = list_files(&in_repository("tests/laws"));
    for path in files
        .iter()
        .filter(|it| it.extension() == Some("rs".as_ref()))
    {
        let code = fs::read_to_string(path).unwrap();
        let has_test = code.lines().any(|line| line.trim() == "#[test]");
        assert!(!has_test, "list the tests of {path:?} in main.rs");
    }
}
