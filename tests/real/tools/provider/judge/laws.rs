//! Runs gantrycd-ls on generated changes in many ways, such as with plans, with a cache or in an
//! editor, and collects the invariants (*laws*) that it violates.
//!
//! What one run reports for a case is an [`Answer`]. Comparing it with the stacks that really broke
//! gives a [`Verdict`]:
//!
//! - A breaking change is `Found`, `Missed`, or a `Gap` if the report says it wasn't checked.
//! - A harmless change is `Quiet`, a `FalseAlarm`, or `Doubted` if it only gets uncertain warnings.
//!
//! A plain `check` must not produce `Missed` or `FalseAlarm`, and every other run must be
//! consistent with it. `README.md` lists the invariants by the names that are passed to
//! [`require`].

use std::collections::BTreeMap;

use rayon::prelude::*;

use super::answer::{Answer, Verdict, find_harms};
use super::case::{Case, Files, mark, stacks};
use super::recording::{Harms, Recording};
use super::workspace::{Backend, Workspace};

/// The number of cases in one workspace.
pub const BATCH_SIZE: usize = 80;

/// How gantrycd-ls did on one case.
pub struct Judgement {
    /// The stacks that really break when applied in the order that `affected --order` recommends.
    pub harms: Harms,
    /// The offending answer for each violated invariant.
    pub violations: BTreeMap<&'static str, String>,
    /// The case's directory in the workspace.
    directory: String,
    /// The answer from a plain `check` with local state, which other answers are compared with.
    answer: Answer,
}

/// Records a violation of the invariant `name` for each case whose answer doesn't satisfy `law`.
fn require(judgements: &mut [Judgement], name: &'static str, law: Law, answers: &[Answer]) {
    for (judgement, answer) in judgements.iter_mut().zip(answers) {
        if !law(judgement, answer) {
            judgement.violations.insert(name, answer.to_string());
        }
    }
}

impl Judgement {
    pub fn verdict(&self) -> Verdict {
        self.judge(&self.answer)
    }

    fn judge(&self, answer: &Answer) -> Verdict {
        answer.judge(&self.harms, &self.directory)
    }
}

/// Decides whether another answer is consistent with the judgement of the plain `check`.
type Law = fn(&Judgement, &Answer) -> bool;

/// Whether `other` neither misses a broken stack nor reports a false positive.
fn is_right(plain: &Judgement, other: &Answer) -> bool {
    !matches!(plain.judge(other), Verdict::Missed | Verdict::FalseAlarm)
}

fn passes(_: &Judgement, other: &Answer) -> bool {
    !other.fails()
}

/// Whether both answers fail, or both pass.
fn agrees(plain: &Judgement, other: &Answer) -> bool {
    other.fails() == plain.answer.fails()
}

/// Whether `other` agrees with the plain `check` or names every broken stack. This is for the
/// language server with a base revision, which can reveal more than the plain `check` sees.
fn agrees_or_finds_the_break(plain: &Judgement, other: &Answer) -> bool {
    agrees(plain, other) || plain.judge(other) == Verdict::Found
}

/// Whether `other` still fails if the plain `check` found the breaking change, and otherwise makes
/// no new mistake.
fn is_no_worse(plain: &Judgement, other: &Answer) -> bool {
    match plain.verdict() {
        Verdict::Found => other.fails(),
        Verdict::Gap | Verdict::Quiet | Verdict::Doubted => is_right(plain, other),
        // The plain `check` is itself wrong, which is already reported as a violation.
        Verdict::Missed | Verdict::FalseAlarm => true,
    }
}

/// Whether `other` checks everything that the plain `check` does. Stacks for which the plain
/// `check` had no state are exempt, because their resources may now go unchecked for a different
/// reason.
fn has_no_further_gap(plain: &Judgement, other: &Answer) -> bool {
    let known = &plain.answer.gaps;
    let mut further = other.gaps.difference(known);
    further.all(|(stack, _)| known.contains(&(stack.clone(), "no-state".to_owned())))
}

/// Checks every invariant, and returns one judgement per recording, in the same order.
pub fn judge(recordings: &[Recording]) -> Vec<Judgement> {
    let batches = recordings.par_chunks(BATCH_SIZE).flat_map(|batch| {
        let local = Workspace::create(batch, Backend::Local);
        let mut judgements = compare_with_truth(batch, &local, &[]);
        check_interfaces(&mut judgements, &local);
        check_plans(&mut judgements, batch, &local);
        check_variants(&mut judgements, &local);
        check_fetched_states(&mut judgements, &Workspace::create(batch, Backend::S3));
        judgements
    });
    batches.collect()
}

/// Checks only the `truth` invariant: the findings must match what really broke. `plans` holds the
/// `--plan` options, if any.
pub fn compare_with_truth(
    recordings: &[Recording],
    workspace: &Workspace,
    plans: &[String],
) -> Vec<Judgement> {
    workspace.write(|case| case.after.clone());
    let answers = workspace.check(plans);
    let mut judgements = Vec::new();
    for (number, order) in workspace.orders(plans).iter().enumerate() {
        judgements.push(Judgement {
            harms: find_harms(&recordings[number], order),
            violations: BTreeMap::new(),
            answer: answers[number].clone(),
            directory: mark(number),
        });
    }
    require(&mut judgements, "truth", is_right, &answers);
    judgements
}

/// Checks that the cache, the language server, `graph` and the report filters agree with `check`.
fn check_interfaces(judgements: &mut [Judgement], workspace: &Workspace) {
    workspace.write(|case| case.before.clone());
    require(
        judgements,
        "unedited",
        passes,
        &workspace.check_with_cache(),
    );
    let baseline = workspace.write_baseline();
    workspace.write(|case| case.after.clone());
    // The first run finds the cache from before the change, and updates it for the second.
    for name in ["outdated-cache", "current-cache"] {
        require(judgements, name, agrees, &workspace.check_with_cache());
    }
    for (number, stack) in workspace.find_missing_edges() {
        judgements[number].violations.insert("graph", stack);
    }
    // The argument is the language server's `since` setting, which is the base revision.
    require(judgements, "editor", agrees, &workspace.ask_server("off"));
    let answers = workspace.ask_server("HEAD");
    require(
        judgements,
        "editor-since",
        agrees_or_finds_the_break,
        &answers,
    );
    require(judgements, "since", is_no_worse, &workspace.check_since());
    for (name, options) in [
        ("baseline", vec![baseline]),
        ("edited-files", workspace.edited_files()),
        ("edited-directories", workspace.edited_directories()),
    ] {
        require(judgements, name, is_no_worse, &workspace.check(&options));
    }
}

/// Checks the cases again with their real plans. Plans can change the recommended apply order, and
/// therefore what breaks, so this needs a separate comparison with the recording.
fn check_plans(judgements: &mut [Judgement], recordings: &[Recording], workspace: &Workspace) {
    let plans = workspace.write_plans();
    if plans.is_empty() {
        return;
    }
    let with_plans = compare_with_truth(recordings, workspace, &plans);
    for ((plain, planned), recording) in judgements.iter_mut().zip(with_plans).zip(recordings) {
        if recording.plans.is_empty() {
            continue;
        }
        let plans_hide_finding =
            plain.verdict() == Verdict::Found && planned.verdict() == Verdict::Gap;
        if plans_hide_finding || !planned.violations.is_empty() {
            plain.violations.insert("plans", planned.answer.to_string());
        }
    }
}

/// Checks that equivalent configurations produce the same result.
fn check_variants(judgements: &mut [Judgement], workspace: &Workspace) {
    workspace.write(add_unrelated_edits);
    require(judgements, "unrelated-edit", agrees, &workspace.check(&[]));
    let answers = workspace.check_since();
    require(judgements, "unrelated-edit-since", is_no_worse, &answers);
    workspace.write(|case| case.respelled.clone());
    require(judgements, "spelling", agrees, &workspace.check(&[]));
    workspace.write(reveal_variables);
    let answers = workspace.check(&[]);
    require(judgements, "variables", is_no_worse, &answers);
}

/// Checks that state fetched by `refresh` works as well as local state.
fn check_fetched_states(judgements: &mut [Judgement], workspace: &Workspace) {
    workspace.write(|case| case.after.clone());
    let without_states = workspace.check_since();
    workspace.fetch_states();
    let answers = workspace.check(&[]);
    require(judgements, "stored-states", agrees, &answers);
    require(
        judgements,
        "refresh-closes-gap",
        has_no_further_gap,
        &answers,
    );
    // A breaking change that `--since` finds without state must still fail the check with state.
    let pairs = without_states.iter().zip(workspace.check_since());
    for (judgement, (without, with)) in judgements.iter_mut().zip(pairs) {
        if judgement.judge(without) == Verdict::Found && !with.fails() {
            (judgement.violations).insert("states-hide-harm", with.to_string());
        }
    }
}

/// Returns the edited files, with a comment added to each file and a resource added to each stack.
fn add_unrelated_edits(case: &Case) -> Files {
    let mut files = case.after.clone();
    for (path, text) in &mut files {
        if path.ends_with(".tf") || path.ends_with(".hcl") {
            text.insert_str(0, "# unrelated\n\n");
        }
    }
    for stack in stacks(&case.after) {
        let resource = r#"resource "terraform_data" "unrelated" {}"#;
        files.insert(format!("{stack}/unrelated.tf"), format!("{resource}\n"));
    }
    files
}

/// Makes the case's variable files visible to gantrycd-ls, as if the user had supplied values for
/// the unset variables. Files named `hidden-…` are normally only given to the real tools.
fn reveal_variables(case: &Case) -> Files {
    let files = case.after.iter();
    (files.map(|(path, text)| (path.replace("/hidden-", "/given-"), text.clone()))).collect()
}
