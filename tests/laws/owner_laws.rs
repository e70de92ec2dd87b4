//! Tests three invariants about *assumed links*, where neither state nor a full ID proves which
//! stack's object a consumer refers to.
//!
//! Suppose that stack `a` (the *owner*) deletes the queue `"jobs-${var.env}"`, which stack `b` (the
//! *consumer*) looks up. If `check --since` warns about that in a fresh clone, it must still warn
//! after fetching some state or running `init`, next to unrelated stacks, and if all of `a` is
//! deleted.
//!
//! Few cases have such links as written, so `uncertain_links.rs` derives them.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use gantrycd_base::files::FileVersion;
use gantrycd_checks::{Finding, Severity};
use gantrycd_inputs::project::StackId;
use gantrycd_support::paths;

use crate::case_run::CaseRun;
use crate::deployed_laws::{Pair, describe_unreported, list_consumer_pairs, pairs_without_warning};
use crate::edit::Edit;
use crate::law::{Violations, combine_attempts};
use crate::uncertain_links::{
    add_bystanders, add_environments, delete_blocks, delete_directory, with_unknown_names,
};
use crate::views::View;

/// The ways to write a case without state, from the most to the least informative.
#[derive(Clone, Copy, Debug)]
enum Stateless {
    Accounts,
    Profiles,
    UnknownNames,
}

impl Stateless {
    const ALL: [Self; 3] = [Self::Accounts, Self::Profiles, Self::UnknownNames];

    fn write(self, case: &CaseRun) -> Option<Edit> {
        let complete = case.complete_review()?;
        match self {
            Self::Accounts => View::WithoutStates.write(case, complete),
            Self::Profiles => View::ProfilesWithoutStates.write(case, complete),
            Self::UnknownNames => with_unknown_names(Self::Profiles.write(case)?),
        }
    }

    /// Returns the real dependencies that the edit breaks and that are also found in this variant,
    /// or `None` if there are none.
    fn find_pairs(self, case: &CaseRun) -> Option<BTreeSet<Pair>> {
        let real = list_real_pairs(case)?;
        let found = list_consumer_pairs(&self.write(case)?.new_findings());
        Some(&real & &found).filter(|it| !it.is_empty())
    }
}

fn list_real_pairs(case: &CaseRun) -> Option<BTreeSet<Pair>> {
    Some(list_consumer_pairs(&case.complete_review()?.new_findings)).filter(|it| !it.is_empty())
}

/// `setup`: fetching the state of some stacks, or running `init`, never removes a true warning.
pub fn setup_never_removes_a_warning_about_an_assumed_link(case: &CaseRun) -> Violations {
    let complete = case.complete_review()?;
    let mut attempts = Vec::new();
    if let Some(pairs) = Stateless::UnknownNames.find_pairs(case) {
        let partial = [View::Profiles, View::ProfilesWithoutOwner]
            .map(|view| (format!("{view:?}"), view.write(case, complete)));
        let all = ("all state".to_owned(), Edit::new(case));
        for (name, edit) in partial.into_iter().chain([all]) {
            attempts.extend(edit.and_then(with_unknown_names).map(|edit| {
                describe_unreported(name, pairs_without_warning(&edit.new_findings(), &pairs))
            }));
        }
    }
    if list_real_pairs(case).is_some()
        && let Some(edit) = Edit::without_setup(case).and_then(add_environments)
    {
        let before = list_affected_directories(&edit.new_findings());
        let mut init = Command::new(paths::binary());
        init.arg("init")
            .current_dir(edit.fixture.path(""))
            .env("GANTRYCD_LS_NO_CACHE", "1");
        assert!(init.output().unwrap().status.success());
        let after = list_affected_directories(&edit.new_findings());
        let lost = before.difference(&after);
        attempts.push(lost.map(|it| format!("`init` hides {it}")).collect());
    }
    combine_attempts(attempts)
}

/// Lists the directories of the stacks that a warning names as affected consumers.
fn list_affected_directories(findings: &[Finding]) -> BTreeSet<&'static str> {
    let names = list_consumer_pairs(findings).into_iter();
    names
        .filter_map(|(_, consumer)| consumer.name().split('@').next())
        .collect()
}

/// `bystander`: a stack that can't own what a consumer refers to changes no verdict, however
/// similar its name is to the consumer's. Neither does a new call to an unrelated module.
pub fn unrelated_stack_does_not_hide_a_breaking_change(case: &CaseRun) -> Violations {
    let attempts = Stateless::ALL.into_iter().filter_map(|variant| {
        let pairs = variant.find_pairs(case)?;
        let edit = add_bystanders(variant.write(case)?, *pairs.first()?)?;
        let missed = pairs_without_warning(&edit.new_findings(), &pairs);
        Some(describe_unreported(variant, missed))
    });
    combine_attempts(attempts.collect())
}

/// `directory`: if deleting a stack's blocks breaks a consumer, so does deleting its directory.
pub fn deleting_a_directory_fails_whenever_deleting_its_blocks_does(case: &CaseRun) -> Violations {
    let (owner, _) = *list_real_pairs(case)?.first()?;
    let attempts = Stateless::ALL.into_iter().filter_map(|variant| {
        let [by_blocks, by_directory] = [delete_blocks, delete_directory].map(|delete| {
            let edit = delete(revert(variant.write(case)?), owner)?;
            Some(list_failing_stacks(&edit.new_findings(), owner))
        });
        let (by_blocks, by_directory) = (by_blocks?, by_directory?);
        let missed = by_blocks.difference(&by_directory).map(|it| (owner, *it));
        (!by_blocks.is_empty()).then(|| describe_unreported(variant, missed.collect()))
    });
    combine_attempts(attempts.collect())
}

/// Undoes the case's own edit.
fn revert(mut edit: Edit) -> Edit {
    for (path, version) in std::mem::take(&mut edit.base_files) {
        match version {
            FileVersion::Content(bytes) => {
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, bytes).unwrap();
            }
            _ => _ = fs::remove_file(path),
        }
    }
    edit
}

/// Lists the stacks besides `owner` that an error or warning about a broken dependency names.
fn list_failing_stacks(findings: &[Finding], owner: StackId) -> BTreeSet<StackId> {
    const CODES: [&str; 4] = [
        "breaks-reader",
        "destroys-parent",
        "missing-output",
        "missing-stack",
    ];
    let mut stacks = BTreeSet::new();
    for finding in findings {
        if finding.severity >= Severity::Warning && CODES.contains(&finding.code) {
            let consumers = finding.conflict.iter().flat_map(|it| it.consumers.iter());
            let harmed = consumers.filter(|it| it.is_harmed());
            stacks.extend(harmed.map(|it| it.party.stack));
            stacks.extend(finding.parties.iter().map(|it| it.stack));
        }
    }
    stacks.remove(&owner);
    stacks
}
