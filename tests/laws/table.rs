//! Lists all *laws*: invariants that must hold for every *case*, a test workspace in
//! `tests/data/cases`. Each law's module explains how it is tested, and
//! `tests/data/cases/README.md` summarizes them all.

use super::law::Group::{Edit, Other, View};
use super::law::Law;
use super::{
    advice_law, allow_law, deployed_advice, deployed_laws, editor_laws, environments_law,
    evidence_laws, filter_law, followed_law, id_form_law, limit_law, link_laws, listed_law,
    loss_laws, owner_laws, remedy_law, same_name_laws, scratch_law, secret_laws, spelling_laws,
    surface_law, twin_law, typing_law, unrelated_edit_law, verdict_laws, version_law, view_laws,
};

/// The arguments of `Law::new` are:
///
/// - The law's group: `View`, `Edit` or `Other`, as described in the comments below. Each case has
///   one test per group, which runs all of that group's laws.
/// - Its short name, by which a case can opt out of it and `GANTRYCD_LAW` can select it.
/// - The minimum number of cases that it must apply to in a full run, so that it can't pass
///   vacuously.
/// - The function that checks one case.
///
/// `with_base` marks a law in `Other` that needs the case's files from before its edit.
#[rustfmt::skip]
pub const LAWS: &[Law] = &[
    // These check a case's unapplied edit in each *view*: a variant of the case that withholds some
    // information, such as one stack's state.
    Law::new(View, "stateless", 100, view_laws::harmless_edit_also_passes_with_less_information),
    Law::new(View, "other-account", 100, view_laws::edit_is_not_reported_as_affecting_another_account),
    Law::new(View, "remedy", 100, remedy_law::advice_based_on_partial_information_is_safe),
    Law::new(View, "deployed", 100, deployed_advice::advice_is_safe_if_more_is_deployed_than_state_shows),
    Law::new(View, "listed", 100, listed_law::harmful_edit_is_reported_or_listed_as_not_checked),
    Law::new(View, "toggle", 40, listed_law::switched_off_block_is_reported_or_listed_as_not_checked),
    Law::new(View, "unrelated-edit", 200, unrelated_edit_law::unrelated_change_does_not_affect_the_report),
    Law::new(View, "unread", 200, view_laws::unreadable_code_is_not_mistaken_for_a_deletion),
    Law::new(View, "knowledge", 100, deployed_laws::more_information_never_removes_a_warning),
    Law::new(View, "victim", 50, deployed_laws::affected_stack_is_still_named_without_state),
    Law::new(View, "setup", 40, owner_laws::setup_never_removes_a_warning_about_an_assumed_link),
    Law::new(View, "bystander", 40, owner_laws::unrelated_stack_does_not_hide_a_breaking_change),
    Law::new(View, "directory", 40, owner_laws::deleting_a_directory_fails_whenever_deleting_its_blocks_does),
    // These check what the editor and `check --since` report for a case's edit.
    Law::new(Edit, "behind", 100, deployed_laws::outdated_branch_has_the_same_findings_as_its_merge),
    Law::new(Edit, "applied", 20, deployed_laws::affected_stack_is_still_named_after_the_apply),
    Law::new(Edit, "followed", 100, followed_law::following_advice_never_hides_a_loss),
    Law::new(Edit, "review", 200, editor_laws::editor_shows_everything_that_check_since_reports),
    Law::new(Edit, "gate", 200, editor_laws::check_since_reports_everything_that_the_editor_shows),
    Law::new(Edit, "proof", 100, editor_laws::assumed_state_never_downgrades_a_finding),
    Law::new(Edit, "allow", 150, allow_law::allow_comment_above_the_reported_line_suppresses_the_problem),
    Law::new(Edit, "loss", 40, loss_laws::loss_of_data_fails_the_check_in_every_view),
    Law::new(Edit, "environments", 40, environments_law::undeclared_environments_lose_the_same_data),
    Law::new(Edit, "twin", 40, twin_law::respelling_a_name_loses_no_data),
    Law::new(Edit, "version", 200, version_law::edit_gets_the_same_verdict_on_every_provider_version),
    Law::new(Edit, "accept", 30, loss_laws::following_the_report_accepts_a_loss_until_it_is_applied),
    Law::new(Edit, "old-allow", 150, loss_laws::old_allow_comment_does_not_hide_a_new_loss),
    Law::new(Edit, "window", 200, editor_laws::unrelated_repository_in_the_window_does_not_affect_problems),
    Law::new(Edit, "edited-file", 200, editor_laws::new_problems_are_shown_in_the_edited_file),
    // These rewrite or extend a case in ways that must not affect its results.
    Law::new(Other, "unrelated", 400, spelling_laws::unrelated_code_does_not_change_the_results),
    Law::new(Other, "local", 400, spelling_laws::moving_values_into_locals_does_not_change_the_results),
    Law::new(Other, "module", 400, spelling_laws::passing_values_through_a_module_does_not_change_the_results),
    Law::new(Other, "input", 350, spelling_laws::wrapping_resources_in_modules_does_not_change_the_results),
    Law::new(Other, "unknown", 400, spelling_laws::unknown_sibling_value_does_not_change_the_results),
    Law::new(Other, "new-same-name", 140, same_name_laws::creating_the_same_name_elsewhere_does_not_affect_conflicts),
    Law::new(Other, "old-same-name", 250, same_name_laws::same_name_in_another_state_does_not_affect_conflicts),
    Law::new(Other, "scratch", 100, scratch_law::scratch_copy_has_identities_but_does_not_affect_warnings),
    // These compare the results with and without evidence such as a plan or state.
    Law::new(Other, "plan", 250, evidence_laws::plan_that_matches_the_prediction_reports_the_same_conflicts),
    Law::new(Other, "real-plan", 100, evidence_laws::recorded_plan_confirms_the_predicted_conflicts),
    Law::new(Other, "evidence", 120, evidence_laws::more_evidence_never_hides_a_conflict),
    Law::new(Other, "assumed", 100, deployed_laws::assumed_state_agrees_with_the_real_state).with_base(),
    Law::new(Other, "id-form", 100, id_form_law::recorded_id_fits_the_form_shown_without_state),
    // These cover caching, limits, secrets and how the results are presented.
    Law::new(Other, "stored", 250, verdict_laws::results_do_not_depend_on_where_state_is_stored),
    Law::new(Other, "editor", 200, verdict_laws::editor_shows_every_finding_in_a_source_file),
    Law::new(Other, "surfaces", 400, surface_law::every_surface_gives_the_same_answer).with_base(),
    Law::new(Other, "three-lines", 200, verdict_laws::diagnostic_fits_in_three_lines_even_with_a_caveat),
    Law::new(Other, "limit", 50, limit_law::limit_that_hides_a_finding_is_reported),
    Law::new(Other, "secret", 250, secret_laws::no_case_depends_on_a_secret),
    Law::new(Other, "filter", 120, filter_law::output_filters_never_hide_a_new_conflict),
    Law::new(Other, "advice", 350, advice_law::following_the_advice_for_a_coverage_gap_shrinks_it),
    Law::new(Other, "graph", 90, link_laws::every_dependency_in_a_finding_is_an_edge_in_the_graph),
    Law::new(Other, "destroyed-text", 50, link_laws::stack_whose_state_contains_a_destroyed_id_is_reported),
    Law::new(Other, "typed-last", 200, typing_law::incremental_analysis_matches_a_fresh_one),
];
