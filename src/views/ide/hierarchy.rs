//! The dependencies between stacks as a call hierarchy: a stack is a function, a data source a call.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::base::text::Span;
use crate::engine::analysis::Snapshot;
use crate::engine::claims::StackDependency;
use crate::inputs::project::StackId;
use crate::language::eval::Location;

use super::target::{NavigationTarget, block_at_header, reader_targets, targets};

/// A stack that reads from another, or is read by it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct RelatedStack {
    /// Position of the other stack in [`Snapshot::stacks`].
    pub stack: StackId,
    /// Where the editor shows it.
    pub target: NavigationTarget,
    /// The headers of the data sources, sorted. They are in the file where the reader is shown.
    pub data_sources: Vec<Span>,
    /// Whether a Terragrunt block declares one of the dependencies.
    pub is_declared: bool,
}

/// The stacks that use the block whose header is at `offset`, and the location of the block.
pub(crate) fn stacks_at(
    snapshot: &Snapshot,
    path: &Path,
    offset: u32,
) -> Option<(Vec<StackId>, NavigationTarget)> {
    let file = snapshot.file(path)?;
    let block = if snapshot.is_terragrunt_file(path) {
        file.block_at(offset)
            .filter(|it| it.header.touches(offset))?
    } else {
        block_at_header(file, offset)?
    };
    let nodes = snapshot.nodes_of_file(file).iter().map(|it| it.stack);
    let units = snapshot.units_reading(path).map(|(stack, _)| stack);
    let stacks = Vec::from_iter(nodes.chain(units).collect::<BTreeSet<_>>());
    let location = Location::new(&file.path, block.header);
    Some((stacks, NavigationTarget::new(snapshot, location)))
}

/// The stacks that read from a stack, sorted. A stack appears once for each file with such data
/// sources, because the protocol allows only calls in the file of the caller.
pub(crate) fn reader_stacks(snapshot: &Snapshot, stack: StackId) -> Vec<RelatedStack> {
    let mut readers: BTreeMap<_, Vec<&StackDependency>> = BTreeMap::new();
    for dependency in snapshot.dependencies_on_stack(stack) {
        let Some(target) = reader_targets(snapshot, [dependency]).pop() else {
            continue;
        };
        let file = target.location.path;
        let of_file = readers.entry((dependency.reader.stack, file)).or_default();
        of_file.push(dependency);
    }
    let related = readers
        .into_iter()
        .filter_map(|((stack, _), dependencies)| {
            let is_declared = dependencies.iter().any(|it| it.is_declared());
            let targets = reader_targets(snapshot, dependencies);
            let target = targets.first()?.clone();
            Some(RelatedStack {
                stack,
                target,
                data_sources: targets.iter().map(|it| it.location.span).collect(),
                is_declared,
            })
        });
    related.collect()
}

/// The stacks that a stack reads from, sorted, each at the first resource that is read. `path` is
/// the file where the reader is shown. Data sources in other files are left out. If none remain,
/// `fallback_span` takes their place.
pub(crate) fn owner_stacks(
    snapshot: &Snapshot,
    stack: StackId,
    path: &Path,
    fallback_span: Span,
) -> Vec<RelatedStack> {
    let mut owners: BTreeMap<StackId, Vec<&StackDependency>> = BTreeMap::new();
    for dependency in snapshot.dependencies_of(stack) {
        let of_owner = owners.entry(dependency.owner.stack).or_default();
        of_owner.push(dependency);
    }
    let related = owners.into_iter().filter_map(|(stack, readers)| {
        let owned = readers.iter().map(|it| it.owner);
        let target = targets(snapshot, owned).into_iter().next()?;
        let is_declared = readers.iter().any(|it| it.is_declared());
        let readers = reader_targets(snapshot, readers).into_iter();
        let in_file = readers.filter(|target| *target.location.path == *path);
        let mut spans: Vec<_> = in_file.map(|it| it.location.span).collect();
        if spans.is_empty() {
            spans.push(fallback_span);
        }
        Some(RelatedStack {
            stack,
            target,
            data_sources: spans,
            is_declared,
        })
    });
    related.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Fixture, TWO_STACKS, describe_targets};

    const WORKSPACE: &str = r#"
#- account/terraform.tfstate
aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
aws_iam_role.s arn=arn:aws:iam::111122223333:role/s
#- account/main.tf
resource "aws_iam_role" "r" {}
resource "aws_iam_role" "s" {}
#- network/only.tfstate
aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v
#- web/terraform.tfstate
data.aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
data.aws_iam_role.s arn=arn:aws:iam::111122223333:role/s
data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/v
#- web/data.tf
data "aws_iam_role" "s" {}
data "aws_iam_role" "r" {}
#- web/main.tf
data "aws_vpc" "v" {}
resource "aws_sqs_queue" "q" {}
locals {}
"#;

    /// `stack place: text of each span`.
    fn describe(
        snapshot: &Snapshot,
        path: Option<&Path>,
        readings: &[RelatedStack],
    ) -> Vec<String> {
        let one = |related: &RelatedStack| {
            let other = related;
            let location =
                describe_targets(snapshot, std::slice::from_ref(&other.target)).remove(0);
            let path = path.unwrap_or(&other.target.location.path);
            let text = |span: &Span| {
                let source = snapshot.source(path).unwrap();
                source.slice(*span).to_owned()
            };
            let spans: Vec<_> = related.data_sources.iter().map(text).collect();
            let stack = other.stack;
            format!("{stack} {location}: {}", spans.join(", "))
        };
        readings.iter().map(one).collect()
    }

    #[test]
    fn a_block_is_part_of_stacks() {
        let text = format!("{TWO_STACKS}#- m/main.tf\nresource \"aws_sqs_queue\" \"q\" {{}}\n");
        let fixture = Fixture::new(&text);
        let (snapshot, path) = (fixture.snapshot(), fixture.path("m/main.tf"));
        let (stacks, target) = stacks_at(&snapshot, &path, 3).unwrap();
        let names = stacks.iter().map(|stack| stack.name());
        assert_eq!(names.collect::<Vec<_>>(), ["a", "b"]);
        let header = "m/main.tf:1 resource \"aws_sqs_queue\" \"q\"";
        assert_eq!(describe_targets(&snapshot, &[target]), [header]);
        assert_eq!(snapshot.stack_id("b"), Some(stacks[1]));
        assert_eq!(snapshot.stack_id("c"), None);
        let behind = snapshot.source(&path).unwrap().text().find('{').unwrap();
        assert_eq!(stacks_at(&snapshot, &path, behind as u32), None);
    }

    #[test]
    fn those_that_read_from_a_stack_file_by_file() {
        let fixture = Fixture::new(WORKSPACE);
        let snapshot = fixture.snapshot();
        let readers = |name| {
            let stack = snapshot.stack_id(name).unwrap();
            describe(&snapshot, None, &reader_stacks(&snapshot, stack))
        };
        assert_eq!(
            readers("account"),
            [
                "web web/data.tf:1 data \"aws_iam_role\" \"s\": data \"aws_iam_role\" \"s\", \
              data \"aws_iam_role\" \"r\""
            ]
        );
        assert_eq!(
            readers("network/only"),
            ["web web/main.tf:1 data \"aws_vpc\" \"v\": data \"aws_vpc\" \"v\""]
        );
        assert_eq!(readers("web"), [""; 0]);
    }

    #[test]
    fn those_that_a_stack_reads_from() {
        let fixture = Fixture::new(WORKSPACE);
        let snapshot = fixture.snapshot();
        let web = snapshot.stack_id("web").unwrap();
        let path = fixture.path("web/data.tf");
        let owners = owner_stacks(&snapshot, web, &path, Span::new(0, 4));
        assert_eq!(
            describe(&snapshot, Some(&path), &owners),
            [
                "account account/main.tf:1 resource \"aws_iam_role\" \"r\": \
                 data \"aws_iam_role\" \"s\", data \"aws_iam_role\" \"r\"",
                // read in another file of the stack
                "network/only network/only.tfstate: data",
            ]
        );
        let account = snapshot.stack_id("account").unwrap();
        assert_eq!(
            owner_stacks(&snapshot, account, &path, Span::empty_at(0)),
            []
        );
    }
}
