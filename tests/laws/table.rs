//! Lists all *laws*, the invariants that must hold for every test case. Each law's module explains
//! how it is tested, and `tests/data/cases/README.md` summarizes them all.

use super::law::Group::{Edit, Other, View};
use super::law::Law;
use super::{
    advice_law, allow_law, deployed_advice, deployed_laws, editor_laws, evidence_laws, filter_law,
    followed_law, limit_law, link_laws, listed_law, remedy_law, same_name_laws, scratch_law,
    secret_laws, spelling_laws, typing_law, unrelated_edit_law, verdict_laws, view_laws,
};

/// The columns are the law's group, its name, the minimum number of cases that it must apply to in
/// a full run, and the function that checks one case.
#[rustfmt::skip]
pub const LAWS: &[Law] = &[
    Law::new(View, "stateless", 100, view_laws::an_edit_that_passes_also_passes_in_each_view),
    Law::new(View, "other-account", 100, view_laws::no_finding_blames_an_edit_for_another_account),
    Law::new(View, "remedy", 100, remedy_law::the_advice_of_a_view_is_safe_in_the_whole_case),
    Law::new(View, "deployed", 100, deployed_advice::advice_is_safe_if_more_is_deployed),
    Law::new(View, "listed", 100, listed_law::each_view_has_a_finding_or_lists_the_edit),
    Law::new(View, "toggle", 40, listed_law::switching_a_block_off_has_a_finding_or_lists_the_edit),
    Law::new(View, "unrelated-edit", 200, unrelated_edit_law::something_unrelated_changes_no_verdict),
    Law::new(View, "unread", 200, view_laws::what_was_not_read_is_not_deleted),
    Law::new(View, "knowledge", 100, deployed_laws::a_further_state_plan_or_module_ends_no_warning),
    Law::new(View, "victim", 50, deployed_laws::an_edit_that_warns_with_states_names_its_victim_without_them),
    Law::new(Edit, "behind", 100, deployed_laws::a_branch_that_is_behind_has_the_verdict_of_its_merge),
    Law::new(Edit, "applied", 20, deployed_laws::the_apply_of_the_owner_ends_no_finding),
    Law::new(Edit, "followed", 100, followed_law::following_advice_never_hides_a_loss),
    Law::new(Edit, "review", 200, editor_laws::the_editor_has_each_problem_and_victim_of_a_report),
    Law::new(Edit, "gate", 200, editor_laws::a_report_has_each_problem_of_the_editor),
    Law::new(Edit, "proof", 100, editor_laws::an_assumption_weakens_no_finding),
    Law::new(Edit, "allow", 150, allow_law::a_comment_above_the_shown_line_accepts_the_problem),
    Law::new(Edit, "window", 200, editor_laws::an_unrelated_repository_changes_no_problem),
    Law::new(Edit, "edited-file", 200, editor_laws::each_new_problem_is_in_the_only_edited_file),
    Law::new(Other, "unrelated", 400, spelling_laws::unrelated_code_resources_and_variable_files_change_no_verdict),
    Law::new(Other, "local", 400, spelling_laws::a_value_in_a_local_changes_no_verdict),
    Law::new(Other, "module", 400, spelling_laws::a_value_that_a_module_passes_on_changes_no_verdict),
    Law::new(Other, "input", 350, spelling_laws::a_resource_that_gets_its_values_as_inputs_changes_no_verdict),
    Law::new(Other, "unknown", 400, spelling_laws::an_unknown_value_beside_a_value_changes_no_verdict),
    Law::new(Other, "new-same-name", 140, same_name_laws::creating_the_same_name_elsewhere_changes_nothing),
    Law::new(Other, "old-same-name", 250, same_name_laws::the_same_name_in_other_state_changes_nothing),
    Law::new(Other, "scratch", 100, scratch_law::a_scratch_copy_has_identities_that_change_no_warning),
    Law::new(Other, "plan", 250, evidence_laws::a_plan_that_repeats_the_prediction_changes_no_harm),
    Law::new(Other, "real-plan", 100, evidence_laws::a_real_plan_hides_no_harm_and_adds_none_to_a_right_prediction),
    Law::new(Other, "evidence", 120, evidence_laws::a_state_a_module_or_a_scope_hides_no_harm),
    Law::new(Other, "assumed", 100, deployed_laws::an_assumed_state_agrees_with_the_recorded_one).with_base(),
    Law::new(Other, "stored", 250, verdict_laws::local_stored_and_cached_states_give_one_verdict),
    Law::new(Other, "editor", 200, verdict_laws::the_editor_shows_each_finding_of_check_in_a_source_file),
    Law::new(Other, "three-lines", 200, verdict_laws::a_diagnostic_has_three_lines_and_keeps_its_caveat),
    Law::new(Other, "limit", 50, limit_law::a_case_has_its_findings_or_names_the_limit),
    Law::new(Other, "secret", 250, secret_laws::no_case_depends_on_a_secret),
    Law::new(Other, "filter", 120, filter_law::the_harm_of_an_edit_fails_since_a_baseline_and_the_edited_path),
    Law::new(Other, "advice", 350, advice_law::following_the_advice_of_a_gap_makes_it_smaller),
    Law::new(Other, "graph", 90, link_laws::each_reader_and_user_in_a_finding_is_a_line_of_the_graph),
    Law::new(Other, "destroyed-text", 50, link_laws::a_finding_names_each_stack_whose_state_has_a_destroyed_id_or_name),
    Law::new(Other, "typed-last", 200, typing_law::a_case_has_the_same_verdict_if_any_block_is_typed_last),
];
