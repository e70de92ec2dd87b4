//! Lists the edits whose impact couldn't be determined. Without this list, a report with no
//! findings would look like proof that the change is safe.
//!
//! The short form names the edits that may destroy something, as in "deletes `module.cdn` in `web`
//! (no state)", and only counts the rest. The detailed form has a line for each kind of edit and
//! cause, with its remedy.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{ChangeReach, EditEffect, EditObstacle, Gap, Snapshot};
use gantrycd_base::text::{
    capitalize, count_noun, describe_stacks_up_to, join_briefly, join_first, join_with, quote,
    quote_briefly, shell_word,
};
use gantrycd_identity::{Address, ProviderRules};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::GapReason;

use super::remedy::{Advice, GapRemedy};
use super::{Advisor, OutsideFile};
use crate::report::Markup;

/// The maximum number of edits or stacks to name in a line, unless the full list is requested.
const MAX_NAMES: usize = 3;

/// The maximum number of edits that get a line of their own in the short form.
const MAX_LINES: usize = 10;

const HINT: &str = "; see `--details`";

const UNUSED_FILE: &str = "not linked to a stack";

#[derive(Default)]
pub struct UncheckedLines {
    /// The short form, which starts with the most dangerous edit.
    pub summary: Vec<String>,
    /// The remedy for the most dangerous edit, unless the change only has additions and updates.
    pub next_step: Option<String>,
    /// The detailed form, in which each line makes sense on its own.
    pub lines: Vec<String>,
    /// The number of unchecked blocks and files. A block shared by several stacks is counted once.
    pub edit_count: usize,
}

/// The edits that have the same effect and went unchecked for the same reason.
#[derive(Default)]
struct Group {
    /// The edited blocks and files by name, each with the stacks it was edited in. The set is empty
    /// for a file.
    subjects: BTreeMap<String, BTreeSet<StackId>>,
    /// The edited arguments that may force each resource's replacement.
    arguments: BTreeMap<String, BTreeSet<Box<str>>>,
    /// The stacks to which the remedy applies.
    stacks: BTreeSet<StackId>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    File(OutsideFile),
    Gap(GapReason),
    GapElsewhere(GapReason),
    UsesInState,
    UnknownStateAddress,
    SharedState,
    ProviderTarget,
    UnknownSetting,
    NoCaller,
}

impl UncheckedLines {
    pub fn new(
        advisor: &Advisor,
        review: &Snapshot,
        change: &ChangeReach,
        names_all: bool,
    ) -> Self {
        let groups = group_edits(review, change);
        let mut unchecked = Self::default();
        let mut edits = Vec::<Edit>::new();
        let mut positions = BTreeMap::new();
        let mut seen = BTreeSet::new();
        for ((effect, cause), group) in &groups {
            let (reason, remedy) = cause.explain(advisor, review, group);
            unchecked.lines.push(format!(
                "Not checked ({reason}): {} {}{}. {}.",
                name_effect(*effect).0,
                group.name_edits(names_all),
                describe_loss(*effect, group.subjects.len()),
                capitalize(&remedy)
            ));
            if is_dangerous(*effect) {
                unchecked.next_step.get_or_insert(remedy);
            }
            for (subject, stacks) in &group.subjects {
                // In each stack, a block is only listed under its worst effect.
                let others = stacks
                    .iter()
                    .filter(|stack| seen.insert((subject, **stack)));
                let others: BTreeSet<_> = others.copied().collect();
                if others.is_empty() && !stacks.is_empty() {
                    continue;
                }
                let position = *positions.entry((subject, effect)).or_insert(edits.len());
                match edits.get_mut(position) {
                    Some(edit) => edit.stacks.extend(others),
                    None => edits.push(Edit {
                        effect: *effect,
                        subject,
                        stacks: others,
                        arguments: group.arguments.get(subject),
                        reason: cause
                            .explain_briefly(*effect)
                            .unwrap_or_else(|| reason.clone()),
                    }),
                }
            }
        }
        unchecked.edit_count = edits.len();
        unchecked.summary = summarize(&edits);
        unchecked
    }
}

struct Edit<'a> {
    effect: EditEffect,
    subject: &'a str,
    stacks: BTreeSet<StackId>,
    arguments: Option<&'a BTreeSet<Box<str>>>,
    reason: String,
}

/// Gives each dangerous edit a line, and counts the rest. `edits` must be sorted by effect.
fn summarize(edits: &[Edit]) -> Vec<String> {
    let describe = |edit: &Edit, hint: &str| {
        let (verb, _) = name_effect(edit.effect);
        let place = locate_briefly(&edit.stacks);
        // The block itself may be untouched, so say what would replace it.
        let is_replacement = matches!(
            edit.effect,
            EditEffect::Replaces | EditEffect::MayLoseData | EditEffect::MayReplace
        );
        let arguments = edit.arguments.filter(|it| is_replacement && !it.is_empty());
        let cause = arguments.map(describe_replacement).unwrap_or_default();
        let subject = quote(edit.subject);
        let loss = describe_loss(edit.effect, 1);
        format!(
            "{verb} {subject}{place}{loss}{cause} ({}{hint})",
            edit.reason
        )
    };
    let dangerous = edits.partition_point(|it| is_dangerous(it.effect));
    let (named, rest) = edits.split_at(dangerous.min(MAX_LINES));
    let mut lines: Vec<_> = named.iter().map(|edit| describe(edit, "")).collect();
    match rest {
        [] => {}
        [only] if named.is_empty() => lines.push(describe(only, HINT)),
        // Counting them would take as much room, and leave it unclear which reason is whose.
        [first, second] if named.is_empty() && first.reason != second.reason => {
            lines.extend([describe(first, ""), describe(second, HINT)]);
        }
        _ if named.is_empty() => {
            let reason = list_reasons(rest);
            lines.push(format!("{} ({reason}{HINT})", count_edits(rest)));
        }
        _ => lines.push(format!("plus {} (see `--details`)", count_edits(rest))),
    }
    lines
}

/// Points out that a possible replacement would lose data, since no finding says so.
fn describe_loss(effect: EditEffect, block_count: usize) -> &'static str {
    match (effect, block_count) {
        (EditEffect::MayLoseData, 1) => ", losing its data",
        (EditEffect::MayLoseData, _) => ", losing their data",
        _ => "",
    }
}

fn describe_replacement(arguments: &BTreeSet<Box<str>>) -> String {
    if arguments.contains("for_each") {
        ", if its `for_each` keys change".to_owned()
    } else if arguments.contains("ignore_changes") {
        ", because `ignore_changes` covers less".to_owned()
    } else if arguments.contains("count") {
        ", if its `count` changes".to_owned()
    } else {
        format!(", because of {}", quote_briefly(arguments.len(), arguments))
    }
}

/// Counts edits by effect, as in "2 updates and 1 addition in `web`".
fn count_edits(edits: &[Edit]) -> String {
    let (files, blocks): (Vec<_>, Vec<_>) = edits
        .iter()
        .partition(|it| it.stacks.is_empty() && !is_dangerous(it.effect));
    let noun = |edit: &Edit| name_effect(edit.effect).1;
    let by_effect = blocks.chunk_by(|a, b| noun(a) == noun(b));
    let counts = by_effect.map(|it| count_noun(it.len(), noun(it[0])));
    let stacks: BTreeSet<_> = blocks.iter().flat_map(|it| &it.stacks).copied().collect();
    let has_one_place = files.is_empty() && stacks.len() == 1;
    let place = has_one_place.then(|| locate_briefly(&stacks));
    let files = (!files.is_empty()).then(|| count_noun(files.len(), "edited file"));
    join_with("and", counts.chain(files)) + &place.unwrap_or_default()
}

fn list_reasons(edits: &[Edit]) -> String {
    let reasons: BTreeSet<_> = edits.iter().map(|it| it.reason.as_str()).collect();
    match Vec::from_iter(reasons)[..] {
        [only] => only.to_owned(),
        [first, second] => format!("{first}; {second}"),
        _ => "several reasons".to_owned(),
    }
}

fn is_dangerous(effect: EditEffect) -> bool {
    effect < EditEffect::Changes
}

/// Returns the verb for naming an edit, and the noun for counting it.
fn name_effect(effect: EditEffect) -> (&'static str, &'static str) {
    match effect {
        EditEffect::DeletesStack => ("deletes stack", "deletion"),
        EditEffect::Deletes => ("deletes", "deletion"),
        EditEffect::DeletesInstances => ("deletes instances of", "deletion"),
        EditEffect::Replaces => ("replaces", "replacement"),
        EditEffect::Renames => ("renames", "rename"),
        EditEffect::MayDelete => ("may delete", "possible deletion"),
        EditEffect::MayLoseData | EditEffect::MayReplace => ("may replace", "possible replacement"),
        EditEffect::MayRelocate => ("changes", "backend or provider change"),
        EditEffect::Imports => ("imports", "import"),
        EditEffect::Changes => ("changes", "update"),
        EditEffect::Adds => ("adds", "addition"),
    }
}

fn group_edits(review: &Snapshot, change: &ChangeReach) -> BTreeMap<(EditEffect, Cause), Group> {
    let mut groups = BTreeMap::<_, Group>::new();
    for edit in &change.unchecked {
        let own = edit.stack.as_slice();
        let (cause, stacks) = match &edit.obstacle {
            EditObstacle::Gap(gap) => (Cause::Gap(*gap), own),
            EditObstacle::GapElsewhere(gap, others) => (Cause::GapElsewhere(*gap), &others[..]),
            EditObstacle::UsesInState(stacks) => (Cause::UsesInState, &stacks[..]),
            EditObstacle::UnknownStateAddress => (Cause::UnknownStateAddress, own),
            EditObstacle::SharedState => (Cause::SharedState, own),
            EditObstacle::ProviderTarget => (Cause::ProviderTarget, own),
            EditObstacle::UnknownSetting => (Cause::UnknownSetting, own),
            EditObstacle::NoCaller => (Cause::NoCaller, own),
        };
        let group = groups.entry((edit.effect, cause)).or_default();
        group
            .subjects
            .entry(name_block(&edit.subject))
            .or_default()
            .extend(own);
        let arguments = group
            .arguments
            .entry(name_block(&edit.subject))
            .or_default();
        arguments.extend(edit.arguments.iter().cloned());
        group.stacks.extend(stacks);
    }
    for path in &change.unassigned_files {
        if let Some(kind) = OutsideFile::recognize(review, path)
            && let Some(revision) = &review.revision
            && revision.edits_code_in(path)
        {
            let effect = match kind {
                _ if revision.adds_file(path) => EditEffect::Adds,
                OutsideFile::Backend => EditEffect::MayRelocate,
                _ => EditEffect::Changes,
            };
            let group = groups.entry((effect, Cause::File(kind))).or_default();
            group
                .subjects
                .insert(review.relative(path).into(), BTreeSet::new());
        }
    }
    groups
}

/// Drops the instance key from a resource address, so that its block is listed only once.
fn name_block(subject: &str) -> String {
    match Address::parse(subject) {
        Some(address) if address.key.is_some() => Address {
            key: None,
            ..address
        }
        .to_string(),
        _ => subject.to_owned(),
    }
}

impl Group {
    fn advise(&self, advisor: &Advisor, reason: GapReason) -> String {
        let snapshot = advisor.snapshot;
        let stacks = self
            .stacks
            .iter()
            .copied()
            .filter(|it| snapshot.stacks.get_lazy(*it).is_some());
        let gap = Gap::in_stacks(snapshot, reason, stacks.collect());
        let variables: Vec<_> = gap
            .main_causes
            .iter()
            .filter(|it| it.starts_with("var."))
            .collect();
        match advisor.advise(&gap).as_ref().map(Advice::largest) {
            Some(remedy @ GapRemedy::SetVariables) if !variables.is_empty() => {
                let names = variables.iter().map(quote);
                format!(
                    "to provide {}, {remedy}",
                    join_first(MAX_NAMES, variables.len(), names)
                )
            }
            Some(remedy @ GapRemedy::ListWorkspaces) => {
                format!("to resolve the unknown values, {remedy}")
            }
            Some(remedy) => remedy.to_string(),
            // The resource that needed the scope only exists in the base revision. Its state
            // reveals the scope too, so advise fetching that.
            None if reason == GapReason::UnknownScope => self.advise(advisor, GapReason::NoState),
            None => "review the plan yourself".to_owned(),
        }
    }

    /// Returns what the edited resources' provider calls a scope, such as "account", if they agree.
    fn find_scope_noun(&self) -> Option<&'static str> {
        let mut nouns = self.subjects.keys().map(|subject| {
            let resource_type = Address::parse(subject)?.resource_type;
            Some(
                ProviderRules::for_type(&resource_type)
                    .behavior
                    .scope_noun(),
            )
        });
        let first = nouns.next()?;
        first.filter(|_| nouns.all(|it| it == first))
    }

    fn list_providers(&self) -> BTreeSet<String> {
        let addresses = self.subjects.keys().filter_map(|it| Address::parse(it));
        let names = addresses.filter_map(|it| Some(it.resource_type.split_once('_')?.0.into()));
        names.collect()
    }

    /// Lists the group's edits, as in "`module.cdn` and `module.dns` in stack `web`".
    fn name_edits(&self, names_all: bool) -> String {
        let count = self.subjects.len();
        let shown = if names_all { usize::MAX } else { MAX_NAMES };
        let places: BTreeSet<_> = self.subjects.values().collect();
        if places.len() > 1 && count <= shown {
            let names = self
                .subjects
                .iter()
                .map(|(name, stacks)| quote(name) + &locate(stacks, shown));
            return names.collect::<Vec<_>>().join("; ");
        }
        let names = join_first(shown, count, self.subjects.keys().map(quote));
        names + &locate(&places.into_iter().flatten().copied().collect(), shown)
    }
}

fn locate(stacks: &BTreeSet<StackId>, shown: usize) -> String {
    if stacks.is_empty() {
        return String::new();
    }
    format!(" in {}", describe_stacks_up_to(shown, stacks))
}

fn locate_briefly(stacks: &BTreeSet<StackId>) -> String {
    if stacks.is_empty() {
        return String::new();
    }
    let names = stacks.iter().map(|it| Markup::Plain.stack(it.name()));
    format!(" in {}", join_briefly(stacks.len(), names))
}

impl Cause {
    /// Returns the reason to print in the short form, if it differs from the detailed one.
    fn explain_briefly(self, effect: EditEffect) -> Option<String> {
        match self {
            Self::GapElsewhere(gap) if effect == EditEffect::Adds => Some(format!(
                "possible conflict with another stack: {}",
                name_gap(gap)
            )),
            Self::GapElsewhere(gap) => {
                Some(format!("another stack may use it too: {}", name_gap(gap)))
            }
            Self::Gap(GapReason::NoRule) => Some("unsupported resource type".to_owned()),
            // Otherwise, it would seem that the edited argument is the unknown one.
            Self::Gap(GapReason::UnknownValue) if is_dangerous(effect) => {
                Some("the resource has unknown values".to_owned())
            }
            _ => None,
        }
    }

    /// Returns the reason and the remedy to print for the edits in `group`.
    fn explain(self, advisor: &Advisor, review: &Snapshot, group: &Group) -> (String, String) {
        let advise = |reason| group.advise(advisor, reason);
        let (reason, remedy) = match self {
            Self::File(OutsideFile::Variables) if advisor.finds_variable_files() => {
                (UNUSED_FILE, GapRemedy::AddVariableFiles.to_string())
            }
            Self::File(kind) => {
                let file = group.subjects.keys().next().map(quote);
                (UNUSED_FILE, kind.advice(&file.unwrap_or_default()))
            }
            // The base revision may use a different version of the module, which `--since`
            // downloads too.
            Self::Gap(gap @ GapReason::ModuleNotInstalled) => {
                let base = group.stacks.first().and_then(|it| review.base_of(*it));
                let since = shell_word(base.unwrap_or("HEAD"));
                (
                    name_gap(gap),
                    format!("run `gantrycd-ls refresh --modules --since {since}`"),
                )
            }
            Self::Gap(gap @ GapReason::UnknownScope) => {
                let reason = group
                    .find_scope_noun()
                    .map(|noun| format!("unknown {noun}"));
                return (reason.unwrap_or(name_gap(gap).to_owned()), advise(gap));
            }
            Self::Gap(gap @ GapReason::UnsupportedProvider) => {
                let names = group.list_providers();
                let names = quote_briefly(names.len(), &names);
                let reason = format!("{} {names}", name_gap(gap));
                return (reason.trim_end().to_owned(), advise(gap));
            }
            Self::Gap(gap) => (name_gap(gap), advise(gap)),
            Self::GapElsewhere(gap) => {
                let reason = format!(
                    "{}{}, which may use the same object",
                    name_gap(gap),
                    locate(&group.stacks, MAX_NAMES)
                );
                return (reason, advise(gap));
            }
            Self::UsesInState => (
                "stacks without state may also use it",
                advise(GapReason::NoState),
            ),
            Self::UnknownStateAddress => (
                "unresolved backend or remote state",
                "run `gantrycd-ls status` to see which backend arguments or variables are \
                 missing"
                    .to_owned(),
            ),
            Self::SharedState => (
                "another stack has the same backend key",
                "if each uses its own Terraform workspace, set `workspaces` in gantrycd.hcl"
                    .to_owned(),
            ),
            Self::ProviderTarget => (
                "the account, region or server may change",
                GapRemedy::Plan.to_string(),
            ),
            Self::UnknownSetting => (
                "no rule for this setting",
                "confirm that this stack, and each one that reads its state, can still plan after \
                 the apply"
                    .to_owned(),
            ),
            Self::NoCaller => (
                "no known stack uses the module",
                "if the directory is a stack, add a `stack` block for it to gantrycd.hcl. If other \
                 repositories use it as a module, review those"
                    .to_owned(),
            ),
        };
        (reason.to_owned(), remedy)
    }
}

pub(super) fn name_gap(reason: GapReason) -> &'static str {
    match reason {
        GapReason::NoState | GapReason::DeletedStack => "no state",
        GapReason::OldState
        | GapReason::UnknownUses
        | GapReason::UnknownReplacements
        | GapReason::LegacyProvider => "outdated state",
        GapReason::ModuleNotInstalled | GapReason::ModuleInDownload => "module not downloaded",
        GapReason::ModuleNotFound => "module not found",
        GapReason::UnitFiles(_) | GapReason::UnreadUnits => "Terragrunt unit not fully read",
        GapReason::NoConfiguration => "missing configuration",
        GapReason::EmptySubmodule => "empty submodule",
        GapReason::SparseCheckout => "sparse checkout",
        GapReason::EncryptedFile => "encrypted file",
        GapReason::UnreadableFile | GapReason::UnreadableValues | GapReason::UnreadFormat => {
            "invalid or unreadable file"
        }
        GapReason::UnnamedStack | GapReason::StackOrModule => "not a known stack",
        GapReason::UnknownScope | GapReason::UnknownScopeWithoutKey => {
            "unknown account, project or subscription"
        }
        GapReason::UnknownRegion => "unknown region",
        GapReason::UnknownZone => "unknown zone",
        GapReason::UnknownEndpoint => "unknown cluster or server",
        GapReason::UnknownValue
        | GapReason::UnknownRead
        | GapReason::UnknownId
        | GapReason::HiddenParent => "unknown value",
        GapReason::UnconfirmedDefault => "variable values not provided",
        GapReason::InvalidTag => "invalid gantrycd tag",
        GapReason::UnsupportedProvider => "unsupported provider",
        GapReason::NoRule => "no rule for the resource type",
        GapReason::Limit => "analysis limit reached",
        GapReason::MayReplace | GapReason::UnconfirmedImport => "only a plan can tell",
    }
}
