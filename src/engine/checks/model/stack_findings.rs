//! Merges the findings that several stacks report at one location.
//!
//! A module used by fifty stacks gives one finding, not fifty. When one stack changes, only its own
//! part is replaced.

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

/// Findings with the same key are merged.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct FindingKey {
    #[serde(deserialize_with = "deserialize_code")]
    code: CheckCode,
    location: Location,
    /// Distinguishes several findings at one location.
    subject: Option<Box<Location>>,
}

/// The result of one stack or file for a location.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
enum Verdict {
    /// A finding, and the number of resources that it was reported for.
    Problem(Box<Finding>, usize),
    /// A finding that counts only if some stack has [`Verdict::Effective`] for the key of its
    /// cause.
    ProblemIfEffective(Box<Finding>, FindingKey),
    /// The code has an effect in this stack.
    Effective,
    /// The code has no effect in this stack. Findings of other stacks still count, but findings of
    /// [`Reporter::File`] do not.
    Harmless,
    /// The code is correct for this stack, so it has no finding at all.
    Suppressed,
}

impl Verdict {
    /// Of two verdicts for one location, the one with the higher rank counts.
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

/// The part of the workspace that gave a verdict.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Reporter {
    /// A stack.
    Stack(StackId),
    /// A file alone. Its verdict counts only if no stack has one.
    File(Arc<Path>),
}

/// Everything that the checks find in one stack, or in one file alone.
#[derive(Serialize, Deserialize)]
pub(crate) struct StackFindings {
    /// The check that is running.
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

    /// Suppresses every finding of this check at a location.
    pub(crate) fn suppress(&mut self, location: Location) {
        let key = self.key(location, None);
        self.verdicts.insert(key, Verdict::Suppressed);
    }

    /// Notes that the code at a location has no effect on a resource or provider of this stack.
    pub(crate) fn mark_harmless(&mut self, location: Location) {
        let key = self.key(location, None);
        self.verdicts.entry(key).or_insert(Verdict::Harmless);
    }

    /// Notes that the code at a location has an effect in this stack.
    pub(crate) fn mark_effective(&mut self, location: Location) {
        self.verdicts
            .insert(self.key(location, None), Verdict::Effective);
    }

    /// Reports a finding. Findings at the same location are merged.
    pub(crate) fn report(&mut self, finding: Finding) {
        self.add(finding, None, 0);
    }

    /// Reports a finding for `count` more resources. If there are several, the message counts them.
    pub(crate) fn report_for_resources(&mut self, finding: Finding, count: usize) {
        self.add(finding, None, count);
    }

    /// Reports a finding that is only merged with others about the same subject.
    pub(crate) fn report_about(&mut self, finding: Finding, subject: Option<Location>) {
        self.add(finding, subject, 0);
    }

    /// Reports a finding like [`Self::report_about`], but it counts only if some stack marks the
    /// code at `cause` as effective.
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

    /// Moves the findings of a unit out of its generated code, so that those of all units merge.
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
        // Several keys can have one written location. Then the last verdict stays.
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

/// The findings of all stacks.
#[derive(Clone, Default)]
pub(crate) struct MergedFindings {
    keys_by_reporter: FxHashMap<Reporter, Vec<FindingKey>>,
    verdicts: FxHashMap<FindingKey, Verdicts>,
    /// The keys with a [`Verdict::ProblemIfEffective`], by its cause.
    conditional_keys: FxHashMap<FindingKey, FxHashSet<FindingKey>>,
}

/// The verdicts for one key, sorted by reporter. Most keys have one, for which a map is too large.
#[derive(Clone, Default)]
struct Verdicts(Vec<(Reporter, Verdict)>);

impl Verdicts {
    fn find(&self, reporter: &Reporter) -> Result<usize, usize> {
        self.0.binary_search_by(|(other, _)| other.cmp(reporter))
    }

    /// Stores the verdict of a reporter, and returns whether it has changed.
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
    /// Whether the stack or file had or has verdicts. Few files do.
    pub(crate) fn is_changed_by(&self, (reporter, findings): &(Reporter, StackFindings)) -> bool {
        !findings.verdicts.is_empty() || self.keys_by_reporter.contains_key(reporter)
    }

    /// Replaces the findings of a stack or file. Returns the keys whose merged finding may have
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

    /// Adds the keys whose findings depend on the verdicts for the changed keys.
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

    /// The finding of the first stack with the related locations of all. `None` if no stack reports
    /// one, or if a stack suppresses it.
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

/// Adds the stack and the related locations of the same finding in another stack or resource.
fn merge(finding: &mut Finding, other: &Finding) {
    finding
        .text
        .related
        .extend(other.text.related.iter().cloned());
    finding.further_sources.extend(&other.further_sources);
    if other.stack() != finding.stack() {
        finding.parties.extend(&other.parties);
    }
}
