//! Stacks depend on each other in a cycle.
//!
//! gantrycd applies a stack after the stacks whose objects it reads. For the stacks of a cycle
//! there is no such order. Remove one of the data sources, or move the object that it reads to
//! another stack.
//!
//! A `terraform_remote_state` data source is a dependency on the stack whose state it reads.
//!
//! A new data source counts before its first apply if the value of its `arn` argument is known. If
//! your edit removes a cycle, the finding becomes information until you apply.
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
//!
//! #- web/main.tf
//! resource "aws_lb" "public" {}
//!
//! data "aws_vpc" "main" {}
//!
//! #- web/terraform.tfstate
//! aws_lb.public arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/public/1
//! data.aws_vpc.main arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
//! ```

use std::collections::{BTreeMap, BTreeSet};

use petgraph::algo::{astar, tarjan_scc};
use petgraph::graphmap::DiGraphMap;

use crate::analysis::Snapshot;
use crate::checks::{
    Check, CheckScope, Finding, RelatedLocation, Severity, limit_related, no_fixes,
};
use crate::claims::{StackDependency, Timing};
use crate::eval::Location;
use crate::project::StackId;

pub(super) const CHECK: Check = Check {
    code: "dependency-cycle",
    page: include_str!("../../../docs/checks/dependency-cycle.md"),
    severity: Severity::Warning,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

/// More stacks of a cycle than these are only counted.
const MAX_NAMED: usize = 8;

/// The reader and the owner.
type StackPair = (StackId, StackId);

/// For each dependency on a cycle, the path from the owner back to the reader.
type ReturnPaths = BTreeMap<StackPair, Vec<StackId>>;

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let planned = return_paths(snapshot, Timing::is_planned);
    let recorded = return_paths(snapshot, Timing::is_recorded);
    let pairs = planned.keys().chain(recorded.keys());
    let readers: BTreeSet<_> = pairs.map(|(reader, _)| *reader).collect();
    let mut dependencies: Vec<_> = readers
        .into_iter()
        .flat_map(|reader| snapshot.dependencies_of(reader))
        .collect();
    // Of several dependencies at one location, report one that the next apply does not remove.
    dependencies.sort_by_key(|dependency| !dependency.timing.is_planned());
    let mut reported: BTreeSet<(Location, StackId)> = BTreeSet::new();
    let mut findings = Vec::new();
    for dependency in dependencies {
        let pair = stack_pair(dependency);
        let planned = planned
            .get(&pair)
            .filter(|_| dependency.timing.is_planned());
        let recorded = recorded
            .get(&pair)
            .filter(|_| dependency.timing.is_recorded());
        if let Some(path) = planned.or(recorded)
            && let Some(location) = snapshot.target_location(dependency.reader)
            && reported.insert((location.clone(), dependency.owner.stack))
        {
            let is_planned = planned.is_some();
            findings.push(finding(snapshot, dependency, location, path, is_planned));
        }
    }
    findings
}

/// Finds the cycles of the dependencies whose timing is included.
fn return_paths(snapshot: &Snapshot, is_included: fn(Timing) -> bool) -> ReturnPaths {
    // For each pair, whether one of its dependencies is recorded and planned.
    let mut pairs: BTreeMap<StackPair, bool> = BTreeMap::new();
    for dependency in snapshot.dependencies().filter(|it| is_included(it.timing)) {
        *pairs.entry(stack_pair(dependency)).or_default() |= dependency.timing == Timing::Always;
    }
    let cycles = find_cycles(&Vec::from_iter(pairs.keys().copied()));
    let cycles = cycles.into_iter().enumerate();
    let cycle_of: BTreeMap<StackId, usize> = cycles
        .flat_map(|(index, stacks)| stacks.into_iter().map(move |stack| (stack, index)))
        .collect();
    pairs.retain(|(reader, owner), _| {
        let cycle = cycle_of.get(reader);
        reader != owner && cycle.is_some() && cycle == cycle_of.get(owner)
    });
    // A long path of recorded and planned dependencies is better than a short one with others.
    let max_weight = pairs.len() + 1;
    let edges = pairs.iter().map(|((reader, owner), is_always)| {
        (*reader, *owner, if *is_always { 1 } else { max_weight })
    });
    let graph: DiGraphMap<StackId, usize> = edges.collect();
    let find_path = |(reader, owner): &StackPair| {
        let is_end = |stack| stack == *reader;
        let (_, path) = astar(&graph, *owner, is_end, |(_, _, weight)| *weight, |_| 0)?;
        Some(((*reader, *owner), path))
    };
    pairs.keys().filter_map(find_path).collect()
}

/// Finds the stacks that depend on each other, by pairs of reader and owner. Cycles that share a
/// stack are one. The cycles and their stacks are sorted.
pub fn find_cycles(dependencies: &[(StackId, StackId)]) -> Vec<Vec<StackId>> {
    let graph: DiGraphMap<StackId, ()> = dependencies.iter().copied().collect();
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
fn describe_owner(snapshot: &Snapshot, dependency: &StackDependency) -> String {
    let part = dependency.owner.row().map_or("the state", |_| "an object");
    format!("{part} of {}", snapshot.stacks[dependency.owner.stack].name)
}

/// `return_path` leads from the owner back to the reader, after the next apply or only until then.
fn finding(
    snapshot: &Snapshot,
    dependency: &StackDependency,
    location: Location,
    return_path: &[StackId],
    is_planned: bool,
) -> Finding {
    let name = |stack: StackId| &*snapshot.stacks[stack].name;
    let reader = dependency.reader.stack;
    let mut cycle = vec![name(reader)];
    cycle.extend(return_path.iter().map(|it| name(*it)));
    let omitted = format!("{} more", cycle.len().saturating_sub(MAX_NAMED));
    if cycle.len() > MAX_NAMED {
        cycle.splice(MAX_NAMED - 1..cycle.len() - 1, [&*omitted]);
    }
    let steps = return_path.windows(2).filter_map(|step| {
        let candidates = snapshot.dependencies_of(step[0]).iter();
        let candidates = candidates.filter(|candidate| {
            let timing = candidate.timing;
            let is_active = if is_planned {
                timing.is_planned()
            } else {
                timing.is_recorded()
            };
            candidate.owner.stack == step[1] && is_active
        });
        candidates.min_by_key(|candidate| candidate.timing != Timing::Always)
    });
    let steps: Vec<&StackDependency> = steps.collect();
    let mut dependencies = steps.iter().copied().chain([dependency]);
    let owner = name(dependency.owner.stack);
    let mut finding = if is_planned {
        let title = if dependencies.all(|it| it.timing.is_recorded()) {
            format!("This stack and {owner} depend on each other")
        } else {
            format!("The next apply causes a cycle with {owner}")
        };
        CHECK
            .finding(location, title)
            .with_note("gantrycd finds no order to apply them in")
            .with_help("remove one of these dependencies")
    } else {
        CHECK
            .finding(
                location,
                format!("The next apply resolves the cycle with {owner}"),
            )
            .with_severity(Severity::Information)
    };
    finding.label = Some(format!(
        "{} reads {}, which depends on {}: {}",
        snapshot.address(dependency.reader),
        describe_owner(snapshot, dependency),
        name(reader),
        cycle.join(" → ")
    ));
    let related = steps.into_iter().filter_map(|step| {
        let message = format!(
            "{} of {} reads {}",
            snapshot.address(step.reader),
            name(step.reader.stack),
            describe_owner(snapshot, step)
        );
        let location = snapshot.target_location(step.reader)?;
        Some(RelatedLocation { message, location })
    });
    finding.related = limit_related(related.collect());
    finding.source_stacks = return_path.to_vec();
    finding.with_row(snapshot, dependency.reader)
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
                "dependency-cycle: data.aws_sqs_queue.b reads an object of b, which depends on a: a → b → a. Note: gantrycd finds no order to apply them in. Help: remove one of these dependencies.",
            ),
            stack("b", &["a"], "dependency-cycle: b → a → b"),
        ]
        .concat();
        check(&text);
        let findings = crate::checks::run(&Fixture::new(&text).snapshot(), &Default::default());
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
        let findings = crate::checks::run(&Fixture::new(text).snapshot(), &Default::default());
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
        let advice = " Note: gantrycd finds no order to apply them in. Help: remove one of these dependencies.";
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
        let findings = crate::checks::run(&Fixture::new(&text).snapshot(), &Default::default());
        assert_eq!(findings.len(), 30);
        assert!(
            findings[0].message().contains("s05 → s06 → 23 more → s00."),
            "{}",
            findings[0].message()
        );
        assert_eq!(findings[0].related.len(), 20);
    }
}
