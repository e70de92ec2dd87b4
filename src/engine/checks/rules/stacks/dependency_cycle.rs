//! Stacks depend on each other in a cycle.
//!
//! Each stack must be applied after its dependencies. A cycle makes that impossible, so you
//! couldn't recreate these stacks in a new account.
//!
//! # Example
//!
//! Both stacks have been applied, and each looks up the other's object:
//!
//! ```hcl
//! #- network/main.tf
//! resource "aws_vpc" "main" {}
//!
//! data "aws_lb" "public" {}
//! ^^^^^^^^^^^^^^^^^^^^^^ dependency-cycle
//!
//! #- network/terraform.tfstate
//! aws_vpc.main arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
//! data.aws_lb.public arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/public/1
//!
//! #- web/main.tf
//! resource "aws_lb" "public" {}
//!
//! data "aws_vpc" "main" {}
//! ^^^^^^^^^^^^^^^^^^^^^ dependency-cycle
//!
//! #- web/terraform.tfstate
//! aws_lb.public arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/public/1
//! data.aws_vpc.main arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
//! ```
//!
//! # Fixed
//!
//! Remove one of the data sources and apply, or
//! [move the object](../guide/changes.md#move-a-resource-to-another-stack) to another stack. Don't
//! just cut and paste its block, which would destroy the object.
//!
//! ```hcl
//! #- network/main.tf
//! resource "aws_vpc" "main" {}
//!
//! #- network/terraform.tfstate
//! aws_vpc.main arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
//! ```

mod unused_reads;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_resource, quote};
use gantrycd_claims::{StackDependency, Timing};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use petgraph::algo::{astar, tarjan_scc};
use petgraph::graphmap::DiGraphMap;
use rustc_hash::FxBuildHasher;

use crate::model::steps::{Add, ConsumerUpdate};
use crate::model::{
    Check, CheckScope, Finding, MAX_RELATED, RelatedLocation, Severity, append_omitted_count,
    no_fixes,
};
use unused_reads::{UnusedReads, find_unused_reads};

pub(crate) const CHECK: Check = Check {
    code: "dependency-cycle",
    page: include_str!("../../../../../docs/checks/dependency-cycle.md"),
    severity: Severity::Warning,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

/// The maximum number of stack names shown in a cycle's path. The rest are summarized as a count.
const MAX_NAMED: usize = 8;

/// The maximum number of stacks to visit when searching for a path around a cycle. The search runs
/// for every dependency, so it has to be cheap.
const MAX_SEARCHED: usize = 128;

/// A dependency edge: the downstream stack (the reader), followed by the upstream stack (the
/// owner).
type StackPair = (StackId, StackId);

/// The dependency cycles at one point in time: either as recorded in the state, or as planned for
/// after the next apply.
struct Cycles<'a> {
    /// A representative dependency for each edge on a cycle, preferably one that exists both before
    /// and after the next apply.
    pairs: BTreeMap<StackPair, &'a StackDependency>,
    graph: DiGraphMap<StackId, usize>,
    /// Maps each stack on a cycle to the sorted list of that cycle's stacks.
    members: BTreeMap<StackId, Arc<[StackId]>>,
    /// The unused `terraform_remote_state` blocks of each downstream stack, computed on demand.
    unused_reads: RefCell<BTreeMap<StackId, UnusedReads>>,
}

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let candidates = find_candidates(snapshot);
    let planned = Cycles::new(&candidates, Timing::is_planned);
    let recorded = Cycles::new(&candidates, Timing::is_recorded);
    let pairs = planned.pairs.keys().chain(recorded.pairs.keys());
    let readers: BTreeSet<_> = pairs.map(|(reader, _)| *reader).collect();
    let mut dependencies: Vec<_> = readers
        .into_iter()
        .flat_map(|reader| snapshot.dependencies_of(reader))
        .filter(|dependency| dependency.forces_order())
        .collect();
    // If several dependencies share a location, prefer reporting one that survives the next apply.
    dependencies.sort_by_key(|dependency| !dependency.timing.is_planned());
    let mut reported: BTreeSet<(Location, StackId)> = BTreeSet::new();
    let mut findings = Vec::new();
    for dependency in dependencies {
        let pair = stack_pair(dependency);
        let is_recorded = dependency.timing.is_recorded() && recorded.pairs.contains_key(&pair);
        let is_planned = dependency.timing.is_planned() && planned.pairs.contains_key(&pair);
        if (is_recorded || is_planned)
            && let Some(location) = snapshot.reader_location(dependency)
            && reported.insert((location.clone(), dependency.owner.stack))
        {
            let (cycles, timing) = match (is_recorded, is_planned) {
                (true, true) => (&planned, Timing::Always),
                (false, _) => (&planned, Timing::AfterApply),
                (true, false) => (&recorded, Timing::UntilApply),
            };
            findings.push(finding(snapshot, dependency, location, cycles, timing));
        }
    }
    findings
}

/// Narrows the dependencies down to those whose downstream stack is on a cycle, without
/// distinguishing between before and after the next apply.
fn find_candidates(snapshot: &Snapshot) -> Vec<&StackDependency> {
    let all = snapshot.dependencies();
    let mut all: Vec<_> = all.filter(|it| it.forces_order()).collect();
    let pairs: Vec<_> = all.iter().copied().map(stack_pair).collect();
    let members: BTreeSet<_> = find_cycles(&pairs).into_iter().flatten().collect();
    all.retain(|dependency| members.contains(&dependency.reader.stack));
    all
}

impl<'a> Cycles<'a> {
    /// Finds the cycles among the dependencies whose timing passes `is_included`.
    fn new(dependencies: &[&'a StackDependency], is_included: fn(Timing) -> bool) -> Self {
        let mut pairs = BTreeMap::new();
        for &dependency in dependencies.iter().filter(|it| is_included(it.timing)) {
            let known = pairs.entry(stack_pair(dependency)).or_insert(dependency);
            if known.timing != Timing::Always && dependency.timing == Timing::Always {
                *known = dependency;
            }
        }
        let mut members = BTreeMap::new();
        for cycle in find_cycles(&pairs.keys().copied().collect::<Vec<_>>()) {
            let cycle: Arc<[StackId]> = cycle.into();
            members.extend(cycle.iter().map(|stack| (*stack, cycle.clone())));
        }
        pairs.retain(|(reader, owner), _| {
            reader != owner
                && members
                    .get(reader)
                    .is_some_and(|it| it.binary_search(owner).is_ok())
        });
        // Weight the edges so that a path which exists both before and after the next apply wins,
        // even if it is longer.
        let max_weight = pairs.len() + 1;
        let edges = pairs.iter().map(|((reader, owner), dependency)| {
            let is_always = dependency.timing == Timing::Always;
            (*reader, *owner, if is_always { 1 } else { max_weight })
        });
        Self {
            graph: edges.collect(),
            members,
            pairs,
            unused_reads: RefCell::default(),
        }
    }

    /// Returns the advice to delete unused `terraform_remote_state` blocks, if they are the only
    /// reason that `reader` depends on `owner`.
    fn advise_deletion(&self, snapshot: &Snapshot, (reader, owner): StackPair) -> Option<Add> {
        let mut known = self.unused_reads.borrow_mut();
        let reads = known
            .entry(reader)
            .or_insert_with(|| find_unused_reads(snapshot, reader));
        let blocks = reads.get(&owner)?.as_ref()?;
        Some(Add::Update(
            vec![reader],
            ConsumerUpdate::UnusedReads(blocks.clone()),
        ))
    }

    /// Finds a path from `owner` back to `reader`, including both ends. Returns `None` if the
    /// search reaches [`MAX_SEARCHED`] stacks.
    fn return_path(&self, (reader, owner): StackPair) -> Option<Vec<StackId>> {
        let direct = self.graph.edge_weight(owner, reader);
        if direct == Some(&1) || direct.is_some() && self.members[&owner].len() > MAX_SEARCHED {
            return Some(vec![owner, reader]);
        }
        let mut searched = 0;
        let is_end = |stack| {
            searched += 1;
            stack == reader || searched == MAX_SEARCHED
        };
        let (_, path) = astar(&self.graph, owner, is_end, |(_, _, weight)| *weight, |_| 0)?;
        (path.last() == Some(&reader)).then_some(path)
    }
}

/// Finds the groups of stacks that depend on each other, given `(downstream, upstream)` pairs. The
/// groups are strongly connected components, so cycles that share a stack are merged. Both the
/// groups and their stacks are sorted.
pub fn find_cycles(dependencies: &[(StackId, StackId)]) -> Vec<Vec<StackId>> {
    let graph: DiGraphMap<StackId, (), FxBuildHasher> = dependencies.iter().copied().collect();
    let mut cycles = tarjan_scc(&graph);
    cycles.retain(|cycle| cycle.len() > 1);
    cycles.iter_mut().for_each(|it| it.sort_unstable());
    cycles.sort_unstable();
    cycles
}

fn stack_pair(dependency: &StackDependency) -> StackPair {
    (dependency.reader.stack, dependency.owner.stack)
}

/// Describes the target of a dependency as `an object in STACK` or `the state of STACK`.
fn describe_owner(dependency: &StackDependency) -> String {
    let part = dependency
        .owner
        .row()
        .map_or("the state of", |_| "an object in");
    format!("{part} {}", dependency.owner.stack)
}

/// Formats a cycle as `a → b → a`, starting and ending at `reader`. Long cycles are abbreviated.
fn describe_path(reader: StackId, return_path: &[StackId]) -> String {
    let stacks = std::iter::once(&reader).chain(return_path);
    let mut names: Vec<_> = stacks.map(|stack| stack.label()).collect();
    let omitted = format!("{} more", names.len().saturating_sub(MAX_NAMED));
    if names.len() > MAX_NAMED {
        names.splice(MAX_NAMED - 1..names.len() - 1, [omitted]);
    }
    names.join(" → ")
}

/// Builds the finding for one dependency, including the path that leads back to its downstream
/// stack. `timing` says whether the dependency is on a cycle before the next apply, after it, or
/// both.
fn finding(
    snapshot: &Snapshot,
    dependency: &StackDependency,
    location: Location,
    cycles: &Cycles,
    timing: Timing,
) -> Finding {
    let (reader, owner) = stack_pair(dependency);
    let members = &cycles.members[&reader];
    let return_path = cycles.return_path((reader, owner));
    let steps = return_path.iter().flat_map(|path| path.array_windows());
    let steps: Vec<_> = steps.map(|&[from, to]| cycles.pairs[&(from, to)]).collect();
    let mut finding = if timing.is_planned() {
        let title = if timing.is_recorded() && steps.iter().all(|it| it.timing.is_recorded()) {
            format!("This stack and {owner} depend on each other")
        } else {
            format!("The next apply creates a dependency cycle with {owner}")
        };
        let deletion = std::iter::once(dependency)
            .chain(steps.iter().copied())
            .find_map(|step| cycles.advise_deletion(snapshot, stack_pair(step)));
        CHECK
            .finding(location, title)
            .with_note(
                "you cannot create these stacks from scratch, because each needs another one first",
            )
            .with_step(
                deletion.unwrap_or_else(|| {
                    Add::Update(vec![reader], ConsumerUpdate::Dependency(owner))
                }),
            )
    } else {
        let title = format!("The next apply resolves the dependency cycle with {owner}");
        CHECK
            .finding(location, title)
            .with_severity(Severity::Information)
    };
    let cycle = match &return_path {
        Some(path) => describe_path(reader, path),
        None => format!("{} stacks depend on each other", members.len()),
    };
    finding.text.label = Some(format!(
        "{} reads {}, which depends on {reader}: {cycle}",
        quote(snapshot.reader_name(dependency)),
        describe_owner(dependency)
    ));
    let related = steps.iter().take(MAX_RELATED).filter_map(|step| {
        let message = format!(
            "{} reads {}",
            describe_resource(snapshot.reader_name(step), step.reader.stack.name()),
            describe_owner(step)
        );
        let location = snapshot.reader_location(step)?;
        Some(RelatedLocation::new(message, location))
    });
    finding.cycle = Some(members.clone());
    finding.text.related = related.collect();
    let omitted = steps.len().saturating_sub(MAX_RELATED);
    append_omitted_count(&mut finding.text.related, omitted);
    finding.other_evidence_stacks = return_path.unwrap_or_else(|| vec![owner, reader]);
    finding.parties = vec![dependency.reader];
    finding.address = Some(snapshot.reader_name(dependency));
    finding
}
