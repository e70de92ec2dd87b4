//! Code lenses: the resources elsewhere that read, use, claim or own the objects of a block.

use std::collections::{BTreeSet, HashSet};
use std::path::Path;

use crate::base::text::{Span, count_noun};
use crate::engine::analysis::Snapshot;
use crate::engine::claims::RowRef;
use crate::inputs::config::{BlockHeader, ConfigFile};
use crate::inputs::project::StackId;
use crate::views::report::{
    BlockObjects, ReadStates, RelatedRow, RowRelation, block_relations_elsewhere,
    relations_elsewhere, timing_prefix,
};

use super::target::{NavigationTarget, related_targets, targets};
use super::{elsewhere, output_readers};

/// One lens above a block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Lens {
    /// The header of the block, in bytes of the file.
    pub span: Span,
    /// The relation of the targets to the block.
    pub(crate) relation: RowRelation,
    /// The text of the lens.
    pub title: String,
    /// The related resources, sorted.
    pub targets: Vec<NavigationTarget>,
    /// The link to the first related resource in another repository.
    pub link: Option<String>,
}

/// The lenses of a file, without their texts, which are costly.
pub(crate) fn lens_spans(snapshot: &Snapshot, path: &Path) -> Vec<(Span, RowRelation)> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let objects = Vec::from_iter(BlockObjects::list(snapshot, file));
    let spans = objects.iter().flat_map(|(block, objects)| {
        let related = objects.related(snapshot);
        let relations = RowRelation::WITH_LENS.into_iter();
        let relations = relations.filter(move |it| related.iter().any(|row| row.relation == *it));
        let state_owner = ReadStates::new(snapshot, &objects.rows).map(|_| RowRelation::Owner);
        (relations.chain(state_owner)).map(|relation| (block.header, relation))
    });
    let outputs = output_readers::lens_spans(snapshot, file).into_iter();
    let mut spans: Vec<_> = spans
        .chain(outputs.map(|span| (span, RowRelation::Reader)))
        .collect();
    if snapshot.claims_elsewhere().is_some() {
        let mut known: HashSet<_> = spans.iter().copied().collect();
        let elsewhere = objects.iter().flat_map(|(block, objects)| {
            let related = match block.keyword {
                "output" => block_relations_elsewhere(snapshot, file, block),
                _ => relations_elsewhere(snapshot, &objects.rows),
            };
            related
                .into_iter()
                .map(move |related| (block.header, related.relation))
        });
        spans.extend(elsewhere.filter(|lens| known.insert(*lens)));
    }
    spans
}

/// The lens at the block header that starts at byte `start`. `None` if it does not exist any more.
pub fn lens(snapshot: &Snapshot, path: &Path, start: u32, relation: RowRelation) -> Option<Lens> {
    let file = snapshot.file(path)?;
    let block = file
        .block_at(start)
        .filter(|block| block.header.start == start)?;
    let here = lens_within_workspace(snapshot, file, &block, relation);
    let mut related = block_relations_elsewhere(snapshot, file, &block);
    related.retain(|it| it.relation == relation);
    if related.is_empty() {
        return here;
    }
    Some(Lens {
        span: block.header,
        relation,
        title: elsewhere::lens_title(&related, count_stacks(snapshot, file, &block, relation)),
        targets: here.map(|lens| lens.targets).unwrap_or_default(),
        link: related.iter().find_map(|it| it.row.url()),
    })
}

/// The number of stacks of the workspace that have a relation to a block.
fn count_stacks(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
    relation: RowRelation,
) -> usize {
    if let Some(name) = block.label().filter(|_| block.keyword == "output") {
        return output_readers::count_stacks(snapshot, file, name);
    }
    let objects = BlockObjects::new(snapshot, file, block);
    let related = objects.related(snapshot).into_iter();
    let stacks = related
        .filter(|it| it.relation == relation)
        .map(|it| it.end.stack());
    let states = ReadStates::new(snapshot, &objects.rows)
        .into_iter()
        .flat_map(|it| it.0.into_keys());
    BTreeSet::from_iter(stacks.chain(states.map(|owner| owner.stack))).len()
}

fn lens_within_workspace(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
    relation: RowRelation,
) -> Option<Lens> {
    let objects = BlockObjects::new(snapshot, file, block);
    let (title, targets) = if block.keyword == "output" {
        output_readers::lens(snapshot, file, block)?
    } else if let Some(states) = ReadStates::new(snapshot, &objects.rows) {
        let title = states.describe(|owner| owner.stack.to_string());
        (title, targets(snapshot, states.0.into_keys()))
    } else {
        let rows = find_shown_rows(snapshot, &objects, relation)?;
        let title = title(snapshot, &objects.rows, relation, &rows);
        (title, related_targets(snapshot, &rows))
    };
    Some(Lens {
        span: block.header,
        relation,
        title,
        targets,
        link: None,
    })
}

/// The related rows that the lens for a relation lists. `None` if there are none.
fn find_shown_rows(
    snapshot: &Snapshot,
    objects: &BlockObjects,
    relation: RowRelation,
) -> Option<Vec<RelatedRow>> {
    let mut rows = objects.related(snapshot);
    rows.retain(|related| related.relation == relation);
    let is_own = |related: &RelatedRow| related.is_among(snapshot, &objects.rows);
    // other instances of this block matter only if nothing else claims the object
    if relation != RowRelation::User && !rows.iter().all(is_own) {
        rows.retain(|it| !is_own(it));
    }
    // One title has one grade. The hover also lists the possible users.
    if !rows.iter().all(|it| it.grade.is_possible()) {
        rows.retain(|it| !it.grade.is_possible());
    }
    (!rows.is_empty()).then_some(rows)
}

/// The name of the only stack, or else `3 stacks`.
pub(super) fn name_or_count(stacks: &BTreeSet<StackId>) -> String {
    match stacks.first() {
        Some(only) if stacks.len() == 1 => only.to_string(),
        _ => count_noun(stacks.len(), "stack"),
    }
}

fn title(
    snapshot: &Snapshot,
    own: &[RowRef],
    relation: RowRelation,
    related: &[RelatedRow],
) -> String {
    let timing = related[0].shown_timing();
    let has_one_timing = related
        .iter()
        .all(|related| related.shown_timing() == timing);
    let timing = if has_one_timing {
        timing_prefix(timing)
    } else {
        ""
    };
    let phrase = match relation {
        RowRelation::Claimant
            if related
                .iter()
                .any(|it| own.iter().any(|row| it.end.row() == Some(*row))) =>
        {
            "managed by"
        }
        _ if related.iter().all(|it| it.grade.is_possible()) => related[0].phrase(),
        _ => relation.phrase(),
    };
    let own_stacks: BTreeSet<StackId> = own.iter().map(|it| it.stack).collect();
    let stacks: BTreeSet<StackId> = related.iter().map(|it| it.end.stack()).collect();
    let other_stacks = &stacks - &own_stacks;
    let who = match related {
        [owner] if relation == RowRelation::Owner => {
            format!(
                "{} → {}",
                owner.end.stack().name(),
                owner.end.name(snapshot)
            )
        }
        _ if !other_stacks.is_empty() => name_or_count(&other_stacks),
        _ if stacks.len() > 1 => count_noun(stacks.len(), "stack"),
        _ => count_noun(related.len(), "resource"),
    };
    format!("{timing}{phrase} {who}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Fixture, TWO_STACKS, describe_targets};

    /// The lenses of a file: `line: title -> targets`, lines counted from 1.
    fn lenses_of(text: &str, file: &str) -> Vec<String> {
        let fixture = Fixture::new(text);
        let (snapshot, path) = (fixture.snapshot(), fixture.path(file));
        let source = snapshot.source(&path).unwrap();
        let one = |(span, relation): (Span, RowRelation)| {
            let lens = lens(&snapshot, &path, span.start, relation).unwrap();
            assert_eq!((lens.span, lens.relation), (span, relation));
            let line = source.position(span.start, Default::default()).line + 1;
            let targets = describe_targets(&snapshot, &lens.targets);
            let locations = targets
                .iter()
                .map(|target| target.split(' ').next().unwrap());
            let locations: Vec<_> = locations.collect();
            format!("{line}: {} -> {}", lens.title, locations.join(" "))
        };
        let spans = lens_spans(&snapshot, &path);
        spans.into_iter().map(one).collect()
    }

    const ROLE: &str = "arn:aws:iam::111122223333:role/r";

    fn workspace(others: &str) -> String {
        format!(
            "#- own/main.tf\nresource \"aws_iam_role\" \"r\" {{}}\nlocals {{}}\n\
             resource \"aws_sqs_queue\" \"q\" {{}}\n#- own/terraform.tfstate\n\
             aws_iam_role.r arn={ROLE}\n\
             aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q\n{others}"
        )
    }

    fn reader(stack: &str) -> String {
        format!(
            "#- {stack}/main.tf\ndata \"aws_iam_role\" \"r\" {{}}\n#- {stack}/terraform.tfstate\n\
             data.aws_iam_role.r arn={ROLE}\n"
        )
    }

    fn claimant(stack: &str) -> String {
        format!("#- {stack}/only.tfstate\naws_iam_role.mine arn={ROLE}\n")
    }

    #[test]
    fn how_many_stacks_read_a_resource() {
        assert_eq!(lenses_of(&workspace(""), "own/main.tf"), [""; 0]);
        let text = workspace(&reader("a"));
        assert_eq!(
            lenses_of(&text, "own/main.tf"),
            ["1: read by a -> a/main.tf:1"]
        );
        let text = workspace(&[reader("a"), reader("b")].concat());
        let text = text.replace(
            "data.aws",
            "data.aws_iam_role.s arn=arn:aws:s3:::x\ndata.aws",
        );
        let expected = ["1: read by 2 stacks -> a/main.tf:1 b/main.tf:1"];
        assert_eq!(lenses_of(&text, "own/main.tf"), expected);
    }

    #[test]
    fn two_data_sources_of_a_stack_are_one_stack() {
        let more = "data \"aws_iam_role\" \"s\" {}\n#- a/terraform.tfstate\n";
        let text = workspace(&reader("a")).replace("#- a/terraform.tfstate\n", more);
        let text = format!("{text}data.aws_iam_role.s arn={ROLE}\n");
        let expected = ["1: read by a -> a/main.tf:1 a/main.tf:2"];
        assert_eq!(lenses_of(&text, "own/main.tf"), expected);
    }

    #[test]
    fn how_many_stacks_claim_the_same() {
        let text = workspace(&claimant("a"));
        let expected = ["1: also managed by a/only -> a/only.tfstate"];
        assert_eq!(lenses_of(&text, "own/main.tf"), expected);
        let text = workspace(&[claimant("a"), claimant("b"), reader("c")].concat());
        let expected = [
            "1: read by c -> c/main.tf:1",
            "1: also managed by 2 stacks -> a/only.tfstate b/only.tfstate",
        ];
        assert_eq!(lenses_of(&text, "own/main.tf"), expected);
    }

    #[test]
    fn a_duplicate_that_ends_or_begins_names_its_timing() {
        let text = workspace(&claimant("a"));
        let out = "{ tags = { \"gantrycd:resource-identity\" = \"other\" } }";
        let ended = text.replacen("{}", out, 1);
        let expected = ["1: until the next apply: also managed by a/only -> a/only.tfstate"];
        assert_eq!(lenses_of(&ended, "own/main.tf"), expected);
        let begun = text.replace(&format!("mine arn={ROLE}"), "mine id=other");
        let begun = begun.replacen("{}", out, 1);
        let expected = ["1: after the next apply: also managed by a/only -> a/only.tfstate"];
        assert_eq!(lenses_of(&begun, "own/main.tf"), expected);
    }

    #[test]
    fn a_planned_dependency_names_its_timing() {
        let reader = format!(
            "#- c/main.tf\ndata \"aws_iam_role\" \"new\" {{\n  arn = \"{ROLE}\"\n}}\n\
             #- c/terraform.tfstate\naws_vpc.v\n"
        );
        let text = workspace(&reader);
        let expected = ["1: after the next apply: read by c -> c/main.tf:1"];
        assert_eq!(lenses_of(&text, "own/main.tf"), expected);
        let expected = ["1: after the next apply: owned by own → aws_iam_role.r -> own/main.tf:1"];
        assert_eq!(lenses_of(&text, "c/main.tf"), expected);
    }

    #[test]
    fn what_one_stack_claims_twice_is_counted_by_addresses() {
        let text = workspace("").replace(
            "aws_sqs_queue.q",
            &format!("aws_iam_role.s arn={ROLE}\naws_sqs_queue.q"),
        );
        let text = text.replace("locals {}", "resource \"aws_iam_role\" \"s\" {}");
        let expected = [
            "1: also managed by 1 resource -> own/main.tf:2",
            "2: also managed by 1 resource -> own/main.tf:1",
        ];
        assert_eq!(lenses_of(&text, "own/main.tf"), expected);
        let text = "#- own/main.tf\nresource \"aws_iam_role\" \"r\" {\n  count = 2\n  tags \
                    = { \"gantrycd:resource-identity\" = \"x\" }\n}\n\
                    #- own/terraform.tfstate\naws_iam_role.r[0] id=x\naws_iam_role.r[1] id=x\n";
        let expected = ["1: managed by 2 resources -> own/main.tf:1"];
        assert_eq!(lenses_of(text, "own/main.tf"), expected);
    }

    #[test]
    fn a_block_of_several_stacks_that_claim_one_object() {
        let text = format!(
            "{TWO_STACKS}#- m/main.tf\nresource \"aws_iam_role\" \"r\" {{}}\n\
             #- a/terraform.tfstate\nmodule.m.aws_iam_role.r arn={ROLE}\n\
             #- b/terraform.tfstate\nmodule.m.aws_iam_role.r arn={ROLE}\n"
        );
        let expected = ["1: managed by 2 stacks -> m/main.tf:1"];
        assert_eq!(lenses_of(&text, "m/main.tf"), expected);
        let expected = ["1: also managed by c/only -> c/only.tfstate"];
        assert_eq!(
            lenses_of(&[&*text, &claimant("c")].concat(), "m/main.tf"),
            expected
        );
    }

    #[test]
    fn who_owns_what_a_data_source_reads() {
        let text = workspace(&reader("a"));
        let expected = ["1: owned by own → aws_iam_role.r -> own/main.tf:1"];
        assert_eq!(lenses_of(&text, "a/main.tf"), expected);
        let text = workspace(&[reader("a"), claimant("b")].concat());
        let expected = ["1: owned by 2 stacks -> b/only.tfstate own/main.tf:1"];
        assert_eq!(lenses_of(&text, "a/main.tf"), expected);
        let text = format!(
            "{TWO_STACKS}#- m/main.tf\ndata \"aws_s3_bucket\" \"b\" {{}}\n\
             #- a/terraform.tfstate\nmodule.m.data.aws_s3_bucket.b arn=arn:aws:s3:::x\n\
             #- b/terraform.tfstate\nmodule.m.data.aws_s3_bucket.b arn=arn:aws:s3:::y\n\
             #- own/only.tfstate\naws_s3_bucket.x arn=arn:aws:s3:::x\n\
             aws_s3_bucket.y arn=arn:aws:s3:::y\n"
        );
        let expected = ["1: owned by own/only -> own/only.tfstate"];
        assert_eq!(lenses_of(&text, "m/main.tf"), expected);
    }

    #[test]
    fn no_lens_for_opt_outs_other_realms_or_one_stack() {
        let ignore = "# gantrycd:resource-identity: ignore=true\n";
        for (what, text) in [
            (
                "the owner opts out",
                workspace(&reader("a")).replacen("resource", &format!("{ignore}resource"), 1),
            ),
            (
                "the reader opts out",
                workspace(&reader("a")).replace("data \"", &format!("{ignore}data \"")),
            ),
            (
                "another realm",
                workspace(&reader("a"))
                    .replace("data.aws_iam_role.r", "data.aws_iam_role.r realm=x"),
            ),
            (
                "the same stack",
                workspace("")
                    .replace("locals {}", "data \"aws_iam_role\" \"r\" {}")
                    .replace(
                        "aws_sqs_queue.q arn",
                        &format!("data.aws_iam_role.r arn={ROLE}\naws_sqs_queue.q arn"),
                    ),
            ),
        ] {
            for file in ["own/main.tf", "a/main.tf"] {
                let is_there = text.contains(&format!("#- {file}"));
                let lenses = is_there.then(|| lenses_of(&text, file));
                assert_eq!(lenses.unwrap_or_default(), [""; 0], "{what}: {file}");
            }
        }
    }

    #[test]
    fn a_lens_that_is_gone_is_none() {
        let fixture = Fixture::new(&workspace(&reader("a")));
        let (snapshot, path) = (fixture.snapshot(), fixture.path("own/main.tf"));
        assert!(lens(&snapshot, &path, 0, RowRelation::Reader).is_some());
        assert!(lens(&snapshot, &path, 1, RowRelation::Reader).is_none());
        assert!(lens(&snapshot, &path, 0, RowRelation::Claimant).is_none());
        assert!(lens(&snapshot, &path, 0, RowRelation::Owner).is_none());
    }
}
