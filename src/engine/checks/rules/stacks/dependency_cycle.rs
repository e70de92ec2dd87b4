//! Stacks depend on each other in a cycle.
//!
//! A stack must be applied after the stacks whose objects or states it reads. A cycle has no such
//! order, so you cannot create its stacks in a new account. Remove one of the data sources, or
//! [move its object](../guide/move-a-resource.md) to another stack. Do not just cut and paste the
//! block, because that destroys the object.
//!
//! Before its first apply, a data source counts only if its `arn` argument is known. If your edit
//! removes a cycle, the finding is information until you apply.
//!
//! # Example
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

use petgraph::algo::{astar, tarjan_scc};
use petgraph::graphmap::DiGraphMap;
use rustc_hash::FxBuildHasher;

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::{
    Check, CheckScope, Finding, MAX_RELATED, RelatedLocation, Severity, append_omitted_count,
    no_fixes,
};
use crate::engine::claims::{StackDependency, Timing};
use crate::inputs::project::StackId;
use crate::language::eval::Location;

use unused_reads::{UnusedReads, find_unused_reads};

pub(crate) const CHECK: Check = Check {
    code: "dependency-cycle",
    page: include_str!("../../../../../docs/checks/dependency-cycle.md"),
    severity: Severity::Warning,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

/// More stacks of a cycle than these are only counted.
const MAX_NAMED: usize = 8;

/// The search for a path stops after this many stacks, because it runs for each dependency.
const MAX_SEARCHED: usize = 128;

/// The reader and the owner.
type StackPair = (StackId, StackId);

/// The cycles of the recorded or of the planned dependencies.
struct Cycles<'a> {
    /// One dependency for each pair on a cycle. Prefers one that is both recorded and planned.
    pairs: BTreeMap<StackPair, &'a StackDependency>,
    graph: DiGraphMap<StackId, usize>,
    /// For each stack on a cycle, all stacks of that cycle.
    members: BTreeMap<StackId, Arc<[StackId]>>,
    /// By reader. Filled when a finding needs them.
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
    // Of several dependencies at one location, report one that the next apply does not remove.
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

/// The few dependencies whose reader is on a cycle. Timing is ignored here.
fn find_candidates(snapshot: &Snapshot) -> Vec<&StackDependency> {
    let all = snapshot.dependencies();
    let mut all = Vec::from_iter(all.filter(|it| it.forces_order()));
    let pairs = Vec::from_iter(all.iter().copied().map(stack_pair));
    let members = BTreeSet::from_iter(find_cycles(&pairs).into_iter().flatten());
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
        for cycle in find_cycles(&Vec::from_iter(pairs.keys().copied())) {
            let cycle: Arc<[StackId]> = cycle.into();
            members.extend(cycle.iter().map(|stack| (*stack, cycle.clone())));
        }
        pairs.retain(|(reader, owner), _| {
            reader != owner
                && members
                    .get(reader)
                    .is_some_and(|it| it.binary_search(owner).is_ok())
        });
        // Prefer a path whose dependencies are all both recorded and planned, even if it is longer.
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

    /// The help for a dependency that only unused blocks make.
    fn advise_deletion(&self, snapshot: &Snapshot, (reader, owner): StackPair) -> Option<String> {
        let mut known = self.unused_reads.borrow_mut();
        let reads = known
            .entry(reader)
            .or_insert_with(|| find_unused_reads(snapshot, reader));
        let blocks = reads.get(&owner)?.as_ref()?;
        let blocks = join_briefly(blocks.len(), blocks);
        Some(format!(
            "delete {blocks} in {reader}, which nothing refers to"
        ))
    }

    /// The path from the owner back to the reader. `None` if the search takes too long.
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

/// Finds the stacks that depend on each other, by pairs of reader and owner. Cycles that share a
/// stack are one. The cycles and their stacks are sorted.
pub(crate) fn find_cycles(dependencies: &[(StackId, StackId)]) -> Vec<Vec<StackId>> {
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

/// `an object of STACK` or `the state of STACK`.
fn describe_owner(dependency: &StackDependency) -> String {
    let part = dependency.owner.row().map_or("the state", |_| "an object");
    format!("{part} of {}", dependency.owner.stack)
}

/// The stacks of a cycle in order, from the reader back to it.
fn describe_path(reader: StackId, return_path: &[StackId]) -> String {
    let stacks = std::iter::once(&reader).chain(return_path);
    let mut names: Vec<_> = stacks.map(|it| it.name()).collect();
    let omitted = format!("{} more", names.len().saturating_sub(MAX_NAMED));
    if names.len() > MAX_NAMED {
        names.splice(MAX_NAMED - 1..names.len() - 1, [&*omitted]);
    }
    names.join(" → ")
}

/// `timing` tells when the dependency is on a cycle.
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
    let steps = return_path.iter().flat_map(|path| path.windows(2));
    let steps: Vec<_> = steps.map(|it| cycles.pairs[&(it[0], it[1])]).collect();
    let mut finding = if timing.is_planned() {
        let title = if timing.is_recorded() && steps.iter().all(|it| it.timing.is_recorded()) {
            format!("This stack and {owner} depend on each other")
        } else {
            format!("The next apply causes a cycle with {owner}")
        };
        let mut path = std::iter::once(dependency).chain(steps.iter().copied());
        let deletion = path.find_map(|step| cycles.advise_deletion(snapshot, stack_pair(step)));
        CHECK
            .finding(location, title)
            .with_detail(
                "you cannot create these stacks again, because each needs another one first",
            )
            .with_help(
                deletion
                    .as_deref()
                    .unwrap_or("remove one of these dependencies"),
            )
    } else {
        let title = format!("The next apply resolves the cycle with {owner}");
        CHECK
            .finding(location, title)
            .with_severity(Severity::Information)
    };
    let cycle = match &return_path {
        Some(path) => describe_path(reader, path),
        None => format!("{} stacks depend on each other", members.len()),
    };
    finding.label = Some(format!(
        "{} reads {}, which depends on {reader}: {cycle}",
        snapshot.reader_name(dependency),
        describe_owner(dependency)
    ));
    let related = steps.iter().take(MAX_RELATED).filter_map(|step| {
        let message = format!(
            "{} of {} reads {}",
            snapshot.reader_name(step),
            step.reader.stack,
            describe_owner(step)
        );
        let location = snapshot.reader_location(step)?;
        Some(RelatedLocation { message, location })
    });
    finding.cycle = Some(members.clone());
    finding.related = related.collect();
    let omitted = steps.len().saturating_sub(MAX_RELATED);
    append_omitted_count(&mut finding.related, omitted);
    finding.further_sources = return_path.unwrap_or_else(|| vec![owner, reader]);
    finding.parties = vec![dependency.reader];
    finding.address = Some(snapshot.reader_name(dependency));
    finding
}

#[cfg(test)]
mod tests {
    use crate::fixture::{Fixture, check};

    fn arn(name: &str) -> String {
        format!("arn=arn:aws:sqs:eu-west-1:111122223333:{name}")
    }

    /// A stack with a queue of its name that reads the queues of others.
    fn stack(name: &str, reads: &[&str], mark: &str) -> String {
        let mut configuration =
            format!("#- {name}/main.tf\nresource \"aws_sqs_queue\" \"q\" {{}}\n");
        let mut state = format!(
            "#- {name}/terraform.tfstate\naws_sqs_queue.q {}\n",
            arn(name)
        );
        for other in reads {
            let block = format!("data \"aws_sqs_queue\" \"{other}\"");
            let under = "^".repeat(block.chars().count());
            let mark = if mark.is_empty() {
                String::new()
            } else {
                format!("{under} {mark}\n")
            };
            configuration += &format!("{block} {{}}\n{mark}");
            state += &format!("data.aws_sqs_queue.{other} {}\n", arn(other));
        }
        configuration + &state
    }

    #[test]
    fn two_stacks_that_read_from_each_other() {
        let text = [
            stack(
                "a",
                &["b"],
                "dependency-cycle: data.aws_sqs_queue.b reads an object of b, which depends on a: a → b → a. Note: you cannot create these stacks again, because each needs another one first. Help: remove one of these dependencies.",
            ),
            stack("b", &["a"], "dependency-cycle: b → a → b"),
        ]
        .concat();
        check(&text);
        let findings =
            crate::engine::checks::run(&Fixture::new(&text).snapshot(), &Default::default());
        assert_eq!(findings[0].related.len(), 1);
        assert_eq!(
            findings[0].related[0].message,
            "data.aws_sqs_queue.a of b reads an object of a"
        );
    }

    #[test]
    fn only_stacks_on_the_cycle_are_reported() {
        let text = [
            stack("a", &["b"], "dependency-cycle: a → b → c → a"),
            stack("b", &["c"], "dependency-cycle: b → c → a → b"),
            stack("c", &["a"], "dependency-cycle: c → a → b → c"),
            // reads from the cycle, but no stack of the cycle reads from it
            stack("outside", &["a"], ""),
            stack("line", &["outside"], ""),
        ]
        .concat();
        check(&text);
    }

    #[test]
    fn every_instance_and_module_once() {
        check(&format!(
            r#"
#- a/main.tf
module "m" {{
  source = "../m"
}}
resource "aws_sqs_queue" "q" {{}}
#- a/terraform.tfstate
aws_sqs_queue.q {a}
module.m.data.aws_sqs_queue.é[0] {b}
module.m.data.aws_sqs_queue.é[1] {b}
#- m/main.tf
data "aws_sqs_queue" "é" {{
^^^^^^^^^^^^^^^^^^^^^^^^ dependency-cycle: module.m.data.aws_sqs_queue.é[0] reads an object of b
  count = 2
}}
#- b/main.tf.json
{{"data": {{"aws_sqs_queue": {{"q": {{}}}}}}}}
                            ^^^ dependency-cycle
#- b/terraform.tfstate
aws_sqs_queue.q {b}
data.aws_sqs_queue.q {a}
"#,
            a = arn("a"),
            b = arn("b")
        ));
    }

    #[test]
    fn silent_without_a_cycle() {
        check(
            &[
                stack("a", &["b", "c"], ""),
                stack("b", &["c"], ""),
                stack("c", &[], ""),
            ]
            .concat(),
        );
        // an ignore comment removes the dependency
        let ignored = stack("b", &["a"], "").replace(
            "data \"",
            "# gantrycd:resource-identity: ignore=true\ndata \"",
        );
        check(&[stack("a", &["b"], ""), ignored].concat());
        // different realms
        let apart = stack("b", &["a"], "").replace(
            &format!("a {}\n", arn("a")),
            &format!("a {} realm=x\n", arn("a")),
        );
        check(&[stack("a", &["b"], ""), apart].concat());
        // a stack that reads its own object
        check(&stack("a", &["a"], ""));
    }

    /// The stack `a` reads from `b`. The configuration of `b` decides whether it reads from `a`.
    fn with_edited_b(b: &str, row: &str) -> String {
        let read = format!(
            "#- b/main.tf\nresource \"aws_sqs_queue\" \"q\" {{}}\n{b}\n\
             #- b/terraform.tfstate\naws_sqs_queue.q {}\n{row}\n",
            arn("b")
        );
        [stack("a", &["b"], ""), read].concat()
    }

    /// `severity: message`, sorted.
    fn finding_lines(text: &str) -> Vec<String> {
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Default::default());
        let findings = findings.iter();
        findings
            .map(|finding| format!("{}: {}", finding.severity.as_str(), finding.message()))
            .collect()
    }

    #[test]
    fn edits_close_and_open_a_cycle() {
        let reads = |arn: &str| format!("data \"aws_sqs_queue\" \"x\" {{\n  {arn}\n}}");
        let reads_from = |name: &str| reads(&format!("arn = \"{}\"", &arn(name)["arn=".len()..]));
        let row = format!("data.aws_sqs_queue.x {}", arn("a"));
        let cycle = |title: &str, ending: &str| {
            [("a", "b", "b"), ("b", "x", "a")].map(|(reader, name, owner)| {
                format!(
                    "{}: data.aws_sqs_queue.{name} reads an object of {owner}, which depends on \
                     {reader}: {reader} → {owner} → {reader}.{ending}",
                    title.replace("OWNER", owner)
                )
            })
        };
        let advice = " Note: you cannot create these stacks again, because each needs another one first. Help: remove one of these dependencies.";
        let stays = cycle("This stack and OWNER depend on each other", advice);
        let closes = cycle("The next apply causes a cycle with OWNER", advice);
        let opens = cycle("The next apply resolves the cycle with OWNER", "");
        let warning = |message: [String; 2]| message.map(|it| format!("warning: {it}"));
        assert_eq!(
            finding_lines(&with_edited_b(&reads_from("a"), "")),
            warning(closes)
        );
        assert_eq!(
            finding_lines(&with_edited_b(&reads_from("a"), &row)),
            warning(stays.clone())
        );
        assert_eq!(
            finding_lines(&with_edited_b(&reads(""), &row)),
            warning(stays.clone())
        );
        assert_eq!(finding_lines(&with_edited_b("", "")), [""; 0]);
        let information = opens.map(|it| format!("information: {it}"));
        assert_eq!(
            finding_lines(&with_edited_b(&reads_from("c"), &row)),
            information
        );
        assert_eq!(finding_lines(&with_edited_b("", &row)), information);

        // One block removes the dependency, another keeps it.
        let both = format!(
            "{}\n{}",
            reads_from("c"),
            reads("").replace("\"x\"", "\"y\"")
        );
        let rows = format!("{row}\n{}", row.replace(".x", ".y"));
        let found = finding_lines(&with_edited_b(&both, &rows));
        let severities: Vec<_> = found
            .iter()
            .map(|line| line.split_once(": ").unwrap())
            .collect();
        let severities: Vec<_> = severities
            .iter()
            .map(|(severity, message)| {
                (
                    *severity,
                    message
                        .split(' ')
                        .find(|it| it.starts_with("data."))
                        .unwrap(),
                )
            })
            .collect();
        assert_eq!(
            severities,
            [
                ("warning", "data.aws_sqs_queue.b"),
                ("information", "data.aws_sqs_queue.x"),
                ("warning", "data.aws_sqs_queue.y"),
            ]
        );
    }

    #[test]
    fn path_prefers_recorded_dependencies() {
        // From b there is a short planned path and a long recorded one.
        let short = format!(
            "data \"aws_sqs_queue\" \"x\" {{\n  arn = \"{}\"\n}}\n#- b/terraform",
            &arn("a")["arn=".len()..]
        );
        let text = [
            stack("a", &["b"], ""),
            stack("b", &["c"], "").replace("#- b/terraform", &short),
            stack("c", &["a"], ""),
        ]
        .concat();
        let found = finding_lines(&text);
        assert_eq!(found.len(), 4);
        assert!(found[0].contains("a → b → c → a. Note"), "{found:#?}");
        assert!(
            found[2].contains("causes a cycle with a") && found[2].contains("b → a → b"),
            "{found:#?}"
        );
    }

    #[test]
    fn long_cycle_is_shortened() {
        let names: Vec<String> = (0..30).map(|it| format!("s{it:02}")).collect();
        let text: String = names
            .iter()
            .enumerate()
            .map(|(at, name)| stack(name, &[&names[(at + 1) % 30]], ""))
            .collect();
        let findings =
            crate::engine::checks::run(&Fixture::new(&text).snapshot(), &Default::default());
        assert_eq!(findings.len(), 30);
        assert!(
            findings[0].message().contains("s05 → s06 → 23 more → s00."),
            "{}",
            findings[0].message()
        );
        assert_eq!(findings[0].related.len(), 20);
    }
}
