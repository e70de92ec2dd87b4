//! Lists the edits whose impact couldn't be determined. Without this list, a report with no
//! findings would look like proof that the change is safe.
//!
//! The short form only names the edits that may destroy something, as in "deletes `module.cdn` in
//! `web` (no state)", and leaves the rest to the report's count. The detailed form has a line for
//! each kind of edit and cause, with its remedy.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{ChangeReach, EditEffect, EditObstacle, Gap, Snapshot, UncheckedEdit};
use gantrycd_base::text::{
    capitalize, count_noun, describe_stacks, describe_stacks_up_to, join_briefly, join_with, quote,
    quote_briefly, shell_word,
};
use gantrycd_identity::{Address, ProviderRules};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::GapReason;

use super::gap_remedies::{find_remedy, locate_module};
use super::{Advisor, OutsideFile};
use crate::report::Markup;
use crate::report::gap_table::GapRow;
use crate::report::remedy::{ADD_VAR_FILES, CHECK_PLAN, SET_VARIABLES};

/// The maximum number of edits that get a line of their own in the short form.
const MAX_LINES: usize = 10;

#[derive(Default)]
pub struct UncheckedLines {
    /// The short form, which starts with the most dangerous edit. It is empty if no edit is risky.
    pub summary: Vec<String>,
    /// The remedy for the most dangerous edit that has one.
    pub next_step: Option<String>,
    /// The detailed form, in which each line makes sense on its own.
    pub lines: Vec<String>,
    /// The number of unchecked blocks and files. A block shared by several stacks is counted once.
    pub edit_count: usize,
}

/// What the edits in a [`Group`] have in common. The most dangerous kind sorts first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    effect: EditEffect,
    cause: Cause,
    /// The reason as it is printed, in parentheses.
    reason: String,
}

/// What the remedy for an unchecked edit depends on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    File(OutsideFile),
    Gap(GapReason),
    /// A cause that is always remedied by this clause.
    Other(&'static str),
}

/// The edits that have the same effect and went unchecked for the same reason.
#[derive(Default)]
struct Group {
    /// The edited blocks and files by name.
    subjects: BTreeMap<String, Subject>,
    /// The stacks to which the remedy applies.
    stacks: BTreeSet<StackId>,
}

#[derive(Default)]
struct Subject {
    /// The stacks in which a block was edited. Empty for a file.
    stacks: BTreeSet<StackId>,
    /// The edited arguments that may force a resource's replacement.
    arguments: BTreeSet<Box<str>>,
}

impl UncheckedLines {
    pub fn new(advisor: &Advisor, review: &Snapshot, change: &ChangeReach) -> Self {
        let mut unchecked = Self::default();
        let mut seen = BTreeSet::new();
        let mut counted = BTreeSet::new();
        let groups = group_edits(review, change);
        for (kind, group) in &groups {
            let remedy = find_next_step(advisor, review, kind.cause, group);
            unchecked.lines.push(format!(
                "Not checked ({}): {} {}{}. {}.",
                kind.reason,
                name_effect(kind.effect),
                name_edits(&group.subjects),
                describe_loss(kind.effect, group.subjects.len()),
                capitalize(remedy.as_deref().unwrap_or("review the plan yourself"))
            ));
            unchecked.next_step = unchecked.next_step.or(remedy);
            for (name, subject) in &group.subjects {
                // In each stack, a block is only listed under its worst effect.
                let stacks = subject.stacks.iter().filter(|it| seen.insert((name, **it)));
                let stacks: Vec<_> = stacks.map(|it| Markup::Plain.stack(it.name())).collect();
                if stacks.is_empty() && !subject.stacks.is_empty() {
                    continue;
                }
                counted.insert((name, kind.effect));
                if kind.effect < EditEffect::Imports {
                    let line = describe_edit(kind, name, &stacks, &subject.arguments);
                    unchecked.summary.push(line);
                }
            }
        }
        unchecked.edit_count = counted.len();
        if unchecked.summary.len() > MAX_LINES {
            let more = count_noun(unchecked.summary.len() - MAX_LINES, "more risky edit");
            unchecked.summary.truncate(MAX_LINES);
            unchecked
                .summary
                .push(format!("plus {more} (see `--details`)"));
        }
        unchecked
    }
}

fn describe_edit(
    kind: &Kind,
    name: &str,
    stacks: &[String],
    arguments: &BTreeSet<Box<str>>,
) -> String {
    let mut line = format!("{} {}", name_effect(kind.effect), quote(name));
    if !stacks.is_empty() {
        line += &format!(" in {}", join_briefly(stacks.len(), stacks));
    }
    line += describe_loss(kind.effect, 1);
    // The block itself may be untouched, so say what would replace it.
    let is_replacement = matches!(
        kind.effect,
        EditEffect::Replaces
            | EditEffect::MayDeleteData
            | EditEffect::MayLoseData
            | EditEffect::MayReachData
            | EditEffect::MayReplace
    );
    if is_replacement && !arguments.is_empty() {
        line += &format!(", because of {}", quote_briefly(arguments.len(), arguments));
    }
    format!("{line} ({})", kind.reason)
}

/// Points out that an edit may lose data, since no finding says so.
fn describe_loss(effect: EditEffect, block_count: usize) -> &'static str {
    match (effect, block_count) {
        (EditEffect::MayDeleteData | EditEffect::MayLoseData, 1) => ", losing its data",
        (EditEffect::MayDeleteData | EditEffect::MayLoseData, _) => ", losing their data",
        (EditEffect::MayReachData, _) => ", which may lose data",
        _ => "",
    }
}

fn name_effect(effect: EditEffect) -> &'static str {
    match effect {
        EditEffect::DeletesStack => "deletes stack",
        EditEffect::Deletes => "deletes",
        EditEffect::DeletesInstances => "deletes instances of",
        EditEffect::Replaces => "replaces",
        EditEffect::Renames => "renames",
        EditEffect::MayDeleteData | EditEffect::MayDelete => "may delete",
        EditEffect::MayChangeInstances => "may change the instances of",
        EditEffect::MayLoseData | EditEffect::MayReplace => "may replace",
        EditEffect::MayRelocate | EditEffect::MayReachData | EditEffect::Changes => "changes",
        EditEffect::Imports => "imports",
        EditEffect::Reads => "reads",
        EditEffect::Adds => "adds",
    }
}

/// Lists edits with their stacks, as in "`module.cdn` and `module.dns` in stack `web`".
fn name_edits(subjects: &BTreeMap<String, Subject>) -> String {
    let mut by_stacks = BTreeMap::<_, Vec<_>>::new();
    for (name, subject) in subjects {
        by_stacks
            .entry(&subject.stacks)
            .or_default()
            .push(quote(name));
    }
    let parts = by_stacks.into_iter().map(|(stacks, names)| {
        let names = join_with("and", names);
        if stacks.is_empty() {
            return names;
        }
        format!("{names} in {}", describe_stacks_up_to(usize::MAX, stacks))
    });
    parts.collect::<Vec<_>>().join("; ")
}

fn group_edits(review: &Snapshot, change: &ChangeReach) -> BTreeMap<Kind, Group> {
    let mut groups = BTreeMap::<_, Group>::new();
    for edit in &change.unchecked {
        let address = Address::parse(&edit.subject);
        let group = groups.entry(classify(edit, address.as_ref())).or_default();
        group.stacks.extend(match &edit.obstacle {
            EditObstacle::GapElsewhere(_, others) | EditObstacle::UsesInState(others) => others,
            _ => edit.stack.as_slice(),
        });
        // Drop the instance key, so that a block is listed only once.
        let block = address.filter(|it| it.key.is_some());
        let block = block.map(|it| Address { key: None, ..it }.to_string());
        let name = block.unwrap_or_else(|| edit.subject.clone());
        let subject = group.subjects.entry(name).or_default();
        subject.stacks.extend(edit.stack);
        subject.arguments.extend(edit.arguments.iter().cloned());
    }
    for path in &change.unassigned_files {
        if let Some(file) = OutsideFile::recognize(review, path)
            && let Some(revision) = &review.revision
            && revision.edits_code_in(path)
        {
            let effect = match file {
                _ if revision.adds_file(path) => EditEffect::Adds,
                OutsideFile::Backend => EditEffect::MayRelocate,
                _ if change.files_reaching_data.contains(path) => EditEffect::MayReachData,
                _ => EditEffect::Changes,
            };
            let reason = if effect == EditEffect::Changes && change.compared_files.contains(&**path)
            {
                "not linked to a stack, so only checked for data loss"
            } else {
                "not linked to a stack"
            };
            let kind = Kind {
                effect,
                cause: Cause::File(file),
                reason: reason.to_owned(),
            };
            let subjects = &mut groups.entry(kind).or_default().subjects;
            subjects.insert(review.relative(path).into(), Subject::default());
        }
    }
    groups
}

/// `address` is the edit's subject, if that is a resource.
fn classify(edit: &UncheckedEdit, address: Option<&Address>) -> Kind {
    let other = |reason: &str, remedy| (reason.to_owned(), Cause::Other(remedy));
    let (reason, cause) = match &edit.obstacle {
        EditObstacle::Gap(gap) => {
            let rules = address.map(|it| ProviderRules::for_type(&it.resource_type));
            let reason = match rules.filter(|_| *gap == GapReason::UnknownScope) {
                Some(rules) => format!("unknown {}", rules.behavior.scope_noun()),
                None => GapRow::of(*gap).phrase,
            };
            (reason, Cause::Gap(*gap))
        }
        EditObstacle::GapElsewhere(gap, others) => {
            let (phrase, others) = (GapRow::of(*gap).phrase, describe_stacks(others));
            let reason = format!("{phrase} in {others}, which may use the same object");
            (reason, Cause::Gap(*gap))
        }
        EditObstacle::UsesInState(_) => (
            "stacks without state may also use it".to_owned(),
            Cause::Gap(GapReason::NoState),
        ),
        EditObstacle::UnknownStateAddress => other(
            "unresolved backend or remote state",
            "run `gantrycd-ls status` to see which backend arguments or variables are missing",
        ),
        EditObstacle::SharedState => other(
            "another stack has the same backend key",
            "if each uses its own Terraform workspace, set `workspaces` in gantrycd.hcl",
        ),
        EditObstacle::ProviderTarget => {
            other("the account, region or server may change", CHECK_PLAN)
        }
        EditObstacle::UnknownSetting => other(
            "no rule for this setting",
            "confirm that this stack, and each one that reads its state, can still plan after the \
             apply",
        ),
        EditObstacle::UnseenImport => {
            other("the imported object may differ from its block", CHECK_PLAN)
        }
        EditObstacle::UnknownBlock => other("no rule for this block", CHECK_PLAN),
        EditObstacle::UnknownContents => other(
            "objects of this type can hold data",
            "confirm that the objects hold nothing that you still need",
        ),
        EditObstacle::LeftBehind => other(
            "its objects may be left behind",
            "confirm that the deleted stack's objects were destroyed or moved, or are meant to \
             stay",
        ),
        EditObstacle::NoCaller => other(
            "no known stack uses the module",
            "if the directory is a stack, add a `stack` block for it to gantrycd.hcl. If other \
             repositories use it as a module, review those",
        ),
    };
    Kind {
        effect: edit.effect,
        cause,
        reason,
    }
}

/// Returns what would get a group's edits checked, or `None` if nothing would.
fn find_next_step(
    advisor: &Advisor,
    review: &Snapshot,
    cause: Cause,
    group: &Group,
) -> Option<String> {
    let snapshot = advisor.snapshot;
    let reason = match cause {
        Cause::Gap(reason) => reason,
        Cause::Other(remedy) => return Some(remedy.to_owned()),
        Cause::File(kind) => {
            let file = group.subjects.keys().next()?;
            let path = snapshot.root.join(file);
            let is_proposed = kind == OutsideFile::Variables
                && advisor.proposed_var_files().iter().any(|it| it.1 == path);
            let advice = is_proposed.then(|| ADD_VAR_FILES.to_owned());
            return advice.or_else(|| Some(kind.advice(&quote(file))));
        }
    };
    let stacks = group.stacks.iter().copied();
    let stacks = stacks.filter(|it| snapshot.stacks.get_lazy(*it).is_some());
    let gap = Gap::in_stacks(snapshot, reason, stacks.collect());
    let remedy = match reason {
        // The base revision may use a different version of the module, which `--since` downloads
        // too.
        GapReason::ModuleNotInstalled => {
            let base = group.stacks.first().and_then(|it| review.base_of(*it));
            let since = shell_word(base.unwrap_or("HEAD"));
            return Some(format!(
                "run `gantrycd-ls refresh --modules --since {since}`"
            ));
        }
        // The module's call may only exist in the base revision.
        GapReason::ModuleNotFound => {
            let current = gap.stacks.iter().map(|it| snapshot.stacks.lazy(*it));
            let old =
                (gap.stacks.iter()).filter_map(|it| review.revision.as_ref()?.find_edited(*it));
            locate_module(snapshot, current.chain(old).map(|it| &**it))
        }
        // Likewise for the resource that needed the scope. Its state reveals the scope too.
        GapReason::UnknownScope if gap.extent.causes.is_empty() => {
            advisor.advise_on_states(&gap.stacks)?
        }
        _ => find_remedy(advisor, &gap)?,
    };
    let variables = gap.main_causes.iter().filter(|it| it.starts_with("var."));
    let count = variables.clone().count();
    Some(if remedy.is(SET_VARIABLES) && count > 0 {
        format!("to provide {}, {remedy}", quote_briefly(count, variables))
    } else {
        remedy.to_string()
    })
}
