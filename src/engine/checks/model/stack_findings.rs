//! Merges the findings that different stacks report at the same location, so that a mistake in a
//! module used by fifty stacks produces one finding instead of fifty.
//!
//! Each stack records a [`Verdict`] per location in its [`StackFindings`], and [`MergedFindings`]
//! combines them. A verdict can also say that the code is fine, since a tag that is useless for one
//! caller may be needed by another. When a stack changes, only its own verdicts are replaced.

use std::cmp::Reverse;
use std::collections::hash_map::Entry;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::count_noun;
use gantrycd_claims::RowOrStack;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use super::finding::{CheckCode, deserialize_code};
use super::{Finding, limit_related};

/// Identifies the findings that are merged into one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct FindingKey {
    #[serde(deserialize_with = "deserialize_code")]
    code: CheckCode,
    location: Location,
    /// Distinguishes findings from the same check at the same location.
    subject: Option<Box<Location>>,
}

/// What one stack or file concludes about a location.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
enum Verdict {
    /// A finding, and the number of resources it was reported for.
    Problem(Box<Finding>, usize),
    /// A finding that is only reported if some stack has [`Verdict::Effective`] for the given key,
    /// which identifies its cause.
    ProblemIfEffective(Box<Finding>, FindingKey),
    /// The code takes effect in this stack.
    Effective,
    /// The code has no effect in this stack. This overrides findings from [`Reporter::File`], but
    /// not those from other stacks.
    Harmless,
    /// The code is correct for this stack, which suppresses the finding for all stacks.
    Suppressed,
}

impl Verdict {
    /// Returns the verdict's precedence. When one stack has two verdicts for the same location, the
    /// higher rank wins.
    fn rank(&self) -> u8 {
        match self {
            Self::Harmless => 0,
            Self::ProblemIfEffective(..) => 1,
            Self::Effective => 2,
            Self::Problem(..) => 3,
            Self::Suppressed => 4,
        }
    }
}

/// The source of a verdict.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Reporter {
    Stack(StackId),
    /// A file checked on its own. Its verdict only applies if no stack has one.
    File(Arc<Path>),
}

/// The verdicts of all checks for one stack, or for one file checked on its own.
#[derive(Serialize, Deserialize)]
pub(crate) struct StackFindings {
    /// The code of the check that is currently running.
    #[serde(skip)]
    pub(crate) code: CheckCode,
    stack: Option<StackId>,
    verdicts: FxHashMap<FindingKey, Verdict>,
}

impl StackFindings {
    pub(crate) fn new(stack: Option<StackId>) -> Self {
        Self {
            code: "",
            stack,
            verdicts: FxHashMap::default(),
        }
    }

    /// Suppresses the current check's finding at `location`, for all stacks.
    pub(crate) fn suppress(&mut self, location: Location) {
        let key = self.key(location, None);
        self.verdicts.insert(key, Verdict::Suppressed);
    }

    /// Records that the code at `location` has no effect on a resource or provider in this stack.
    pub(crate) fn mark_harmless(&mut self, location: Location) {
        let key = self.key(location, None);
        self.verdicts.entry(key).or_insert(Verdict::Harmless);
    }

    /// Records that the code at `location` takes effect in this stack.
    pub(crate) fn mark_effective(&mut self, location: Location) {
        self.verdicts
            .insert(self.key(location, None), Verdict::Effective);
    }

    /// Reports a finding, merging it with any others from the same check and location.
    pub(crate) fn report(&mut self, finding: Finding) {
        self.add(finding, None, 0);
    }

    /// Reports a finding that applies to `count` more resources. If the total exceeds one, the
    /// merged finding mentions it in a note.
    pub(crate) fn report_for_resources(&mut self, finding: Finding, count: usize) {
        self.add(finding, None, count);
    }

    /// Reports a finding that is only merged with others that have the same `subject`.
    pub(crate) fn report_about(&mut self, finding: Finding, subject: Option<Location>) {
        self.add(finding, subject, 0);
    }

    /// Like [`Self::report_about`], but the finding is only shown if some stack marks the code at
    /// `cause` as effective.
    pub(crate) fn report_if_effective(
        &mut self,
        finding: Finding,
        subject: Option<Location>,
        cause: Location,
    ) {
        let key = self.key(finding.location.clone(), subject);
        let verdict = Verdict::ProblemIfEffective(finding.into(), self.key(cause, None));
        self.verdicts.entry(key).or_insert(verdict);
    }

    fn add(&mut self, mut finding: Finding, subject: Option<Location>, resources: usize) {
        if finding.parties.is_empty() {
            finding.parties.extend(self.stack.map(RowOrStack::from));
        }
        let key = self.key(finding.location.clone(), subject);
        match self.verdicts.entry(key).or_insert(Verdict::Harmless) {
            Verdict::Problem(first, count) => {
                merge(first, &finding);
                *count += resources;
            }
            Verdict::Suppressed => {}
            verdict => *verdict = Verdict::Problem(finding.into(), resources),
        }
    }

    /// Maps verdicts in Terragrunt-generated code back to the source that the user wrote, so that
    /// they merge across units. `move_finding` does the same for each finding.
    pub(crate) fn into_written(
        self,
        snapshot: &Snapshot,
        move_finding: impl Fn(&mut Finding),
    ) -> Self {
        let written = |key: FindingKey| FindingKey {
            code: key.code,
            location: snapshot.written_location(key.location),
            subject: key
                .subject
                .map(|it| Box::new(snapshot.written_location(*it))),
        };
        let mut verdicts: Vec<_> = self.verdicts.into_iter().collect();
        // Several keys can map to the same written location. The last one wins, so sort by rank.
        verdicts.sort_by(|a, b| (a.1.rank(), &b.0).cmp(&(b.1.rank(), &a.0)));
        let verdicts = verdicts.into_iter().map(|(key, mut verdict)| {
            if let Verdict::Problem(finding, _) | Verdict::ProblemIfEffective(finding, _) =
                &mut verdict
            {
                move_finding(finding);
            }
            if let Verdict::ProblemIfEffective(_, cause) = &mut verdict {
                *cause = written(cause.clone());
            }
            (written(key), verdict)
        });
        Self {
            verdicts: verdicts.collect(),
            ..self
        }
    }

    fn key(&self, location: Location, subject: Option<Location>) -> FindingKey {
        FindingKey {
            code: self.code,
            location,
            subject: subject.map(Box::new),
        }
    }
}

/// The verdicts of all stacks and files, updated incrementally.
#[derive(Clone, Default)]
pub(crate) struct MergedFindings {
    keys_by_reporter: FxHashMap<Reporter, Vec<FindingKey>>,
    verdicts: FxHashMap<FindingKey, Verdicts>,
    /// Maps each cause to the keys that have a [`Verdict::ProblemIfEffective`] depending on it.
    conditional_keys: FxHashMap<FindingKey, FxHashSet<FindingKey>>,
}

/// The verdicts for one key, sorted by reporter. Most keys have just one, so a map would waste
/// memory.
#[derive(Clone, Default)]
struct Verdicts(Vec<(Reporter, Verdict)>);

impl Verdicts {
    fn find(&self, reporter: &Reporter) -> Result<usize, usize> {
        self.0.binary_search_by(|(other, _)| other.cmp(reporter))
    }

    /// Stores a reporter's verdict, and returns whether it changed.
    fn set(&mut self, reporter: &Reporter, verdict: Verdict) -> bool {
        match self.find(reporter) {
            Ok(position) if self.0[position].1 == verdict => return false,
            Ok(position) => self.0[position].1 = verdict,
            Err(_) if self.0.is_empty() => self.0 = vec![(reporter.clone(), verdict)],
            Err(position) => self.0.insert(position, (reporter.clone(), verdict)),
        }
        true
    }

    fn remove(&mut self, reporter: &Reporter) -> Option<Verdict> {
        Some(self.0.remove(self.find(reporter).ok()?).1)
    }
}

impl MergedFindings {
    /// Whether the reporter has any old or new verdicts, and therefore needs to be passed to
    /// [`Self::replace`]. Few files do.
    pub(crate) fn is_changed_by(&self, (reporter, findings): &(Reporter, StackFindings)) -> bool {
        !findings.verdicts.is_empty() || self.keys_by_reporter.contains_key(reporter)
    }

    /// Replaces all verdicts from `reporter`, and returns the keys whose merged finding may have
    /// changed.
    pub(crate) fn replace(
        &mut self,
        reporter: &Reporter,
        findings: StackFindings,
    ) -> Vec<FindingKey> {
        let mut changed = Vec::new();
        let old_keys = self.keys_by_reporter.remove(reporter);
        if !findings.verdicts.is_empty() {
            let keys = findings.verdicts.keys().cloned().collect();
            self.keys_by_reporter.insert(reporter.clone(), keys);
        }
        for key in old_keys.unwrap_or_default() {
            if findings.verdicts.contains_key(&key) {
                continue;
            }
            if let Some(verdicts) = self.verdicts.get_mut(&key) {
                let removed = verdicts.remove(reporter);
                if verdicts.0.is_empty() {
                    self.verdicts.remove(&key);
                    if let Some(Verdict::ProblemIfEffective(_, cause)) = removed {
                        self.remove_conditional_key(cause, &key);
                    }
                }
            }
            changed.push(key);
        }
        for (key, verdict) in findings.verdicts {
            if let Verdict::ProblemIfEffective(_, cause) = &verdict {
                self.conditional_keys
                    .entry(cause.clone())
                    .or_default()
                    .insert(key.clone());
            }
            let verdicts = self.verdicts.entry(key.clone()).or_default();
            if verdicts.set(reporter, verdict) {
                changed.push(key);
            }
        }
        changed
    }

    fn remove_conditional_key(&mut self, cause: FindingKey, key: &FindingKey) {
        if let Entry::Occupied(mut keys) = self.conditional_keys.entry(cause) {
            keys.get_mut().remove(key);
            if keys.get().is_empty() {
                keys.remove();
            }
        }
    }

    /// Extends `changed` with the keys of conditional findings that depend on a changed key.
    pub(crate) fn add_dependent_keys(&self, changed: &mut FxHashSet<FindingKey>) {
        let dependent = changed
            .iter()
            .filter_map(|key| self.conditional_keys.get(key));
        let dependent: Vec<_> = dependent.flatten().cloned().collect();
        changed.extend(dependent);
    }

    fn is_effective(&self, key: &FindingKey) -> bool {
        let mut verdicts = self.verdicts.get(key).into_iter().flat_map(|it| &it.0);
        verdicts.any(|(_, verdict)| *verdict == Verdict::Effective)
    }

    /// Returns the first of the most severe findings for `key`, extended with the parties and related
    /// locations from the other stacks. Returns `None` if nothing reports a finding, or if any stack
    /// suppresses it.
    pub(crate) fn merged(&self, key: &FindingKey) -> Option<Finding> {
        let Verdicts(verdicts) = self.verdicts.get(key)?;
        let mut findings = Vec::new();
        let mut resources = 0;
        let mut stacks = 0;
        for (reporter, verdict) in verdicts {
            match verdict {
                _ if matches!(reporter, Reporter::File(_)) && verdicts.len() > 1 => {}
                Verdict::Problem(finding, count) => {
                    findings.push(finding);
                    resources += count;
                    stacks += usize::from(*count > 0);
                }
                Verdict::ProblemIfEffective(finding, cause) if self.is_effective(cause) => {
                    findings.push(finding)
                }
                Verdict::ProblemIfEffective(..) | Verdict::Effective | Verdict::Harmless => {}
                Verdict::Suppressed => return None,
            }
        }
        findings.sort_by_key(|it| Reverse(it.severity));
        let (first, others) = findings.split_first()?;
        let mut merged = Finding::clone(first);
        others.iter().for_each(|it| merge(&mut merged, it));
        if resources > 1 {
            let stacks = count_noun(stacks, "stack");
            let note = format!("this affects {resources} resources in {stacks}");
            merged.text.add_caveat(note);
        }
        let mut seen = FxHashSet::default();
        let related = merged.text.related.into_iter();
        let distinct = related.filter(|related| seen.insert(related.location.clone()));
        merged.text.related = limit_related(distinct, |related| related);
        Some(merged)
    }
}

/// Merges `other`, the same finding for a different stack or resource, into `finding` by adding its
/// parties, source stacks and related locations.
fn merge(finding: &mut Finding, other: &Finding) {
    finding
        .text
        .related
        .extend(other.text.related.iter().cloned());
    finding
        .other_evidence_stacks
        .extend(&other.other_evidence_stacks);
    if other.stack() != finding.stack() {
        finding.parties.extend(&other.parties);
    }
}
