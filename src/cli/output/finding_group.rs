//! Joins the findings about one object, so that the output reports and counts the object once.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::fmt;
use std::hash::Hash;

use gantrycd_base::cache::Digest;
use gantrycd_base::text::{count_noun, join_names};
use gantrycd_language::eval::Location;
use serde::Serialize;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::{Finding, OutputBlockKey, Severity, group_by_key};
use gantrycd_claims::{ConflictSubject, ObjectKey};
use gantrycd_inputs::project::StackId;

/// One problem: all findings about one duplicate object, cycle, move, missing output or shared state, or
/// any other finding alone.
pub(super) struct FindingGroup<'a> {
    /// The first of its most severe findings. One in the stack that does the harm is preferred.
    pub(super) main: &'a Finding,
    /// Its findings at other blocks.
    pub(super) others: Vec<&'a Finding>,
}

impl<'a> FindingGroup<'a> {
    pub(super) fn alone(main: &'a Finding) -> Self {
        Self {
            main,
            others: Vec::new(),
        }
    }

    pub(super) fn findings(&self) -> impl Iterator<Item = &'a Finding> {
        std::iter::once(self.main).chain(self.others.iter().copied())
    }

    /// The findings that say the same as the main one about another resource.
    pub(super) fn repetitions(&self) -> impl Iterator<Item = &'a Finding> {
        let others = self.others.iter().copied();
        others.filter(|it| it.equal_names.is_some() || import_key(it).is_some())
    }

    /// A note with the further resources or stacks that have the problem.
    pub(super) fn describe_others(&self) -> Option<String> {
        if import_key(self.main).is_some() {
            let addresses = Vec::from_iter(self.others.iter().filter_map(|it| it.address.as_ref()));
            let names = join_names(addresses.iter(), ", ");
            return (!addresses.is_empty()).then(|| format!("likewise for {names}"));
        }
        if self.main.equal_names.is_some() {
            let mut stacks = BTreeSet::from_iter(self.others.iter().filter_map(|it| it.stack()));
            stacks.remove(&self.main.stack()?);
            let names = join_names(stacks.iter(), ", ");
            return (!stacks.is_empty()).then(|| format!("likewise in {names}"));
        }
        let owner = |finding: &Finding| Some(finding.conflict.as_ref()?.missing_output()?.owner);
        let first = owner(self.main)?;
        let mut owners = BTreeSet::from_iter(self.others.iter().copied().filter_map(owner));
        owners.remove(&first);
        let names = join_names(owners.iter(), ", ");
        (!owners.is_empty())
            .then(|| format!("likewise in the stacks with the same module: {names}"))
    }

    /// The findings about a missing output whose locations the main finding does not list.
    pub(super) fn further_reads(&self) -> impl Iterator<Item = &Finding> {
        self.others.iter().copied().filter(|finding| {
            let (conflict, mut related) = (finding.conflict.as_ref(), self.main.related.iter());
            conflict.is_some_and(|conflict| conflict.missing_output().is_some())
                && !related.any(|related| related.location == finding.location)
        })
    }
}

/// The subject that the findings of one problem share in a text for people.
#[derive(PartialEq, Eq, Hash)]
enum ProblemKey<'a> {
    Object((&'a ObjectKey, bool)),
    /// The first stack and the severity. A cycle that the next apply resolves stays apart.
    Cycle(StackId, &'static str),
    /// With the cause in its owner, because each owner may have its own edit.
    Output(OutputBlockKey<'a>, Option<usize>),
    /// The first of the stacks that write the state.
    State(StackId),
    /// The old and the new stack. With the title, because each may speak of another object.
    Move(StackId, StackId, &'a str),
    EqualNames(Digest),
    /// The location, the title and the help.
    Import(&'a Location, &'a str, &'a str),
}

fn rank(finding: &Finding) -> impl Ord {
    (
        finding.severity,
        finding.harm(),
        finding.is_cause(),
        finding.has_edited_cause(),
    )
}

/// The duplicate of an object in another repository is a problem of its own.
fn object_key(finding: &Finding) -> Option<(&ObjectKey, bool)> {
    Some((finding.object()?, finding.elsewhere.is_empty()))
}

/// A state that another repository writes is a problem of its own.
fn state_key(finding: &Finding) -> Option<StackId> {
    let conflict = finding.conflict.as_ref()?;
    let is_state = conflict.subject == ConflictSubject::State && finding.elsewhere.is_empty();
    is_state.then(|| conflict.parties().map(|party| party.stack).min())?
}

/// The harmful imports into one block or module call, if they have one remedy.
fn import_key(finding: &Finding) -> Option<ProblemKey<'_>> {
    let is_import = finding.conflict.as_ref()?.subject == ConflictSubject::ReplacedImport;
    let help = finding.help.as_deref()?;
    is_import.then_some(ProblemKey::Import(&finding.location, &finding.title, help))
}

/// Groups findings by object.
pub(super) fn group_findings(findings: &[Finding]) -> Vec<FindingGroup<'_>> {
    group_by(findings, object_key)
}

/// Groups findings by object, by name, by cycle, by shared state, by move, by import and by missing output.
pub(super) fn group_for_reading<'a>(
    snapshot: &'a Snapshot,
    findings: &'a [Finding],
) -> Vec<FindingGroup<'a>> {
    let output = |finding: &'a Finding| {
        let output = finding.conflict.as_ref()?.missing_output()?;
        Some((output.owner, &output.name))
    };
    let causes = findings
        .iter()
        .filter_map(|it| output(it).zip(it.cause_id()));
    let causes: HashMap<_, _> = causes.collect();
    group_by(findings, |finding| {
        if let Some(cycle) = &finding.cycle {
            return Some(ProblemKey::Cycle(cycle[0], finding.severity.as_str()));
        }
        if let Some(names) = finding.equal_names {
            return Some(ProblemKey::EqualNames(names));
        }
        if let Some(stack) = state_key(finding) {
            return Some(ProblemKey::State(stack));
        }
        if let Some(ConflictSubject::Move { from, to, .. }) =
            finding.conflict.as_ref().map(|it| &it.subject)
        {
            return Some(ProblemKey::Move(*from, *to, &finding.title));
        }
        match finding.output_block(snapshot) {
            Some(block) => Some(ProblemKey::Output(
                block,
                causes.get(&output(finding)?).copied(),
            )),
            None => import_key(finding).or_else(|| object_key(finding).map(ProblemKey::Object)),
        }
    })
}

/// The problems have the order of their first findings.
fn group_by<'a, Key: Eq + Hash>(
    findings: &'a [Finding],
    key: impl Fn(&'a Finding) -> Option<Key>,
) -> Vec<FindingGroup<'a>> {
    let problems = group_by_key(findings, key)
        .into_iter()
        .map(|(mut main, mut others)| {
            for other in &mut others {
                if rank(other) > rank(main) {
                    std::mem::swap(&mut main, other);
                }
            }
            FindingGroup { main, others }
        });
    problems.collect()
}

/// The number of problems of each severity.
#[derive(Clone, Copy, Default, Serialize)]
pub(crate) struct ProblemCounts {
    pub(super) errors: usize,
    pub(super) notes: usize,
    pub(super) warnings: usize,
}

impl ProblemCounts {
    pub(crate) fn new(findings: &[Finding]) -> Self {
        Self::from_groups(&group_findings(findings))
    }

    /// Leaves out the duplicates that `reported` has a finding for.
    pub(crate) fn without_reported(
        snapshot: &Snapshot,
        mut findings: Vec<Finding>,
        reported: &[Finding],
    ) -> Self {
        if findings.is_empty() {
            return Self::default();
        }
        let objects: HashSet<_> = reported.iter().filter_map(object_key).collect();
        findings.retain(|it| object_key(it).is_none_or(|key| !objects.contains(&key)));
        Self::from_groups(&group_for_reading(snapshot, &findings))
    }

    pub(super) fn from_groups(problems: &[FindingGroup]) -> Self {
        problems
            .iter()
            .map(|problem| problem.main.severity)
            .collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.total() == 0
    }

    pub(crate) fn total(self) -> usize {
        self.errors + self.warnings + self.notes
    }
}

impl FromIterator<Severity> for ProblemCounts {
    fn from_iter<T: IntoIterator<Item = Severity>>(severities: T) -> Self {
        let mut counts = Self::default();
        for severity in severities {
            *match severity {
                Severity::Error => &mut counts.errors,
                Severity::Warning => &mut counts.warnings,
                Severity::Information | Severity::Hint => &mut counts.notes,
            } += 1;
        }
        counts
    }
}

impl fmt::Display for ProblemCounts {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let errors = count_noun(self.errors, "error");
        let warnings = count_noun(self.warnings, "warning");
        write!(
            f,
            "{errors}, {warnings}, {}",
            count_noun(self.notes, "note")
        )
    }
}
