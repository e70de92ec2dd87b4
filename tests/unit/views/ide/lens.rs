//! Tests for the code lenses that show which other stacks read, own or also manage a block's
//! object.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance.
//! There, `arn=` sets its ARN, and `id=` and `realm=` set gantrycd's tags. Instances are the same
//! object if their realms are equal and so are their IDs. The ID is the ARN unless the tag
//! overrides it.

use gantrycd_base::text::Span;
use gantrycd_support::fixture::{Fixture, TWO_STACKS, describe_targets};
use gantrycd_views::ide::lens;
use gantrycd_views::ide::lens_spans;
use gantrycd_views::report::RowRelation;
use indoc::{formatdoc, indoc};

/// Formats each lens in a file as `LINE: TITLE -> TARGETS`, where the targets are the locations
/// that clicking it opens. Any `→` is part of the title.
fn lenses_of(text: &str, file: &str) -> Vec<String> {
    let fixture = Fixture::new(text);
    let (snapshot, path) = (fixture.snapshot(), fixture.path(file));
    let source = snapshot.source(&path).unwrap();
    let describe = |(span, relation): (Span, RowRelation)| {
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
    spans.into_iter().map(describe).collect()
}

const ROLE: &str = "arn:aws:iam::111122223333:role/r";

/// Returns a fixture in which stack `own` manages [`ROLE`] on line 1 and a queue on line 3,
/// followed by the files in `others`. Tests replace the empty `locals` block to add code on line 2.
fn workspace(others: &str) -> String {
    formatdoc! {r#"
        #- own/main.tf
        resource "aws_iam_role" "r" {{}}
        locals {{}}
        resource "aws_sqs_queue" "q" {{}}
        #- own/terraform.tfstate
        aws_iam_role.r arn={ROLE}
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
        {others}"#}
}

/// Returns the files of a stack that reads [`ROLE`] with a data source.
fn reader(stack: &str) -> String {
    formatdoc! {r#"
        #- {stack}/main.tf
        data "aws_iam_role" "r" {{}}
        #- {stack}/terraform.tfstate
        data.aws_iam_role.r arn={ROLE}
    "#}
}

/// Returns a state file without configuration, for the stack `{stack}/only`, that also manages
/// [`ROLE`].
fn duplicate(stack: &str) -> String {
    format!("#- {stack}/only.tfstate\naws_iam_role.mine arn={ROLE}\n")
}

#[test]
fn read_by_lens_shows_the_name_of_a_single_stack_or_the_count_of_several() {
    assert_eq!(lenses_of(&workspace(""), "own/main.tf"), [""; 0]);
    let text = workspace(&reader("a"));
    assert_eq!(
        lenses_of(&text, "own/main.tf"),
        ["1: read by a -> a/main.tf:1"]
    );
    let text = workspace(&[reader("a"), reader("b")].concat());
    // Give both readers an unrelated data source in their state, which must not be counted.
    let text = text.replace(
        "data.aws",
        "data.aws_iam_role.s arn=arn:aws:s3:::x\ndata.aws",
    );
    let expected = ["1: read by 2 stacks -> a/main.tf:1 b/main.tf:1"];
    assert_eq!(lenses_of(&text, "own/main.tf"), expected);
}

#[test]
fn read_by_lens_counts_a_stack_once_even_if_two_of_its_data_sources_read_the_object() {
    // Add a second data source for the role to the code and state of `a`.
    let more = "data \"aws_iam_role\" \"s\" {}\n#- a/terraform.tfstate\n";
    let text = workspace(&reader("a")).replace("#- a/terraform.tfstate\n", more);
    let text = format!("{text}data.aws_iam_role.s arn={ROLE}\n");
    let expected = ["1: read by a -> a/main.tf:1 a/main.tf:2"];
    assert_eq!(lenses_of(&text, "own/main.tf"), expected);
}

#[test]
fn also_managed_by_lens_shows_the_name_of_a_single_stack_or_the_count_of_several() {
    let text = workspace(&duplicate("a"));
    let expected = ["1: also managed by a/only -> a/only.tfstate"];
    assert_eq!(lenses_of(&text, "own/main.tf"), expected);
    let text = workspace(&[duplicate("a"), duplicate("b"), reader("c")].concat());
    let expected = [
        "1: read by c -> c/main.tf:1",
        "1: also managed by 2 stacks -> a/only.tfstate b/only.tfstate",
    ];
    assert_eq!(lenses_of(&text, "own/main.tf"), expected);
}

#[test]
fn lens_says_if_the_next_apply_resolves_or_creates_a_duplicate() {
    let text = workspace(&duplicate("a"));
    let retagged = r#"{ tags = { "gantrycd:resource-identity" = "other" } }"#;
    // Replace the role's empty body with a tag that changes its ID to `other`. That separates it
    // from the role in `a/only`.
    let resolved = text.replacen("{}", retagged, 1);
    let expected = ["1: until the next apply: also managed by a/only -> a/only.tfstate"];
    assert_eq!(lenses_of(&resolved, "own/main.tf"), expected);
    // If the role in `a/only` has the ID `other` instead of the ARN, the same tag creates a
    // duplicate.
    let created = text.replace(&format!("mine arn={ROLE}"), "mine id=other");
    let created = created.replacen("{}", retagged, 1);
    let expected = ["1: after the next apply: also managed by a/only -> a/only.tfstate"];
    assert_eq!(lenses_of(&created, "own/main.tf"), expected);
}

#[test]
fn lens_says_if_a_dependency_only_exists_after_the_next_apply() {
    // Stack `c` has state, but its data source isn't in it yet.
    let reader = formatdoc! {r#"
        #- c/main.tf
        data "aws_iam_role" "new" {{
          arn = "{ROLE}"
        }}
        #- c/terraform.tfstate
        aws_vpc.v
    "#};
    let text = workspace(&reader);
    let expected = ["1: after the next apply: read by c -> c/main.tf:1"];
    assert_eq!(lenses_of(&text, "own/main.tf"), expected);
    let expected = ["1: after the next apply: owned by own → aws_iam_role.r -> own/main.tf:1"];
    assert_eq!(lenses_of(&text, "c/main.tf"), expected);
}

#[test]
fn lens_for_a_duplicate_within_one_stack_counts_resources_instead_of_stacks() {
    // Add a second resource for the same role, `aws_iam_role.s`, to the state and to line 2 of the
    // code.
    let text = workspace("").replace(
        "aws_sqs_queue.q",
        &format!("aws_iam_role.s arn={ROLE}\naws_sqs_queue.q"),
    );
    let text = text.replace("locals {}", r#"resource "aws_iam_role" "s" {}"#);
    let expected = [
        "1: also managed by 1 resource -> own/main.tf:2",
        "2: also managed by 1 resource -> own/main.tf:1",
    ];
    assert_eq!(lenses_of(&text, "own/main.tf"), expected);
    // Two instances of one block share an ID.
    let text = indoc! {r#"
        #- own/main.tf
        resource "aws_iam_role" "r" {
          count = 2
          tags = { "gantrycd:resource-identity" = "x" }
        }
        #- own/terraform.tfstate
        aws_iam_role.r[0] id=x
        aws_iam_role.r[1] id=x
    "#};
    let expected = ["1: managed by 2 resources -> own/main.tf:1"];
    assert_eq!(lenses_of(text, "own/main.tf"), expected);
}

#[test]
fn lens_in_a_shared_module_counts_the_stacks_that_manage_the_same_object() {
    // In `TWO_STACKS`, stacks `a` and `b` both call the module in `m`.
    let text = formatdoc! {r#"
        {TWO_STACKS}#- m/main.tf
        resource "aws_iam_role" "r" {{}}
        #- a/terraform.tfstate
        module.m.aws_iam_role.r arn={ROLE}
        #- b/terraform.tfstate
        module.m.aws_iam_role.r arn={ROLE}
    "#};
    let expected = ["1: managed by 2 stacks -> m/main.tf:1"];
    assert_eq!(lenses_of(&text, "m/main.tf"), expected);
    // Once an unrelated stack manages the role too, the lens lists only that stack.
    let expected = ["1: also managed by c/only -> c/only.tfstate"];
    assert_eq!(
        lenses_of(&[&*text, &duplicate("c")].concat(), "m/main.tf"),
        expected
    );
}

#[test]
fn data_source_lens_shows_which_stacks_manage_its_object() {
    let text = workspace(&reader("a"));
    let expected = ["1: owned by own → aws_iam_role.r -> own/main.tf:1"];
    assert_eq!(lenses_of(&text, "a/main.tf"), expected);
    let text = workspace(&[reader("a"), duplicate("b")].concat());
    let expected = ["1: owned by 2 stacks -> b/only.tfstate own/main.tf:1"];
    assert_eq!(lenses_of(&text, "a/main.tf"), expected);
    // A shared module reads a different bucket in each stack, but both have the same owner.
    let text = formatdoc! {r#"
        {TWO_STACKS}#- m/main.tf
        data "aws_s3_bucket" "b" {{}}
        #- a/terraform.tfstate
        module.m.data.aws_s3_bucket.b arn=arn:aws:s3:::x
        #- b/terraform.tfstate
        module.m.data.aws_s3_bucket.b arn=arn:aws:s3:::y
        #- own/only.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::x
        aws_s3_bucket.y arn=arn:aws:s3:::y
    "#};
    let expected = ["1: owned by own/only -> own/only.tfstate"];
    assert_eq!(lenses_of(&text, "m/main.tf"), expected);
}

#[test]
fn no_lens_is_shown_without_a_dependency_between_stacks() {
    let ignore = "# gantrycd:resource-identity: ignore=true\n";
    for (what, text) in [
        // The role's `resource` block gets an ignore comment.
        (
            "the owner opts out",
            workspace(&reader("a")).replacen("resource", &format!("{ignore}resource"), 1),
        ),
        // The `data` block gets an ignore comment.
        (
            "the reader opts out",
            workspace(&reader("a")).replace("data \"", &format!("{ignore}data \"")),
        ),
        // In the state, the data source has the realm `x`, while the role has none.
        (
            "another realm",
            workspace(&reader("a")).replace("data.aws_iam_role.r", "data.aws_iam_role.r realm=x"),
        ),
        // The data source is added to the code and state of `own` itself.
        (
            "the same stack",
            workspace("")
                .replace("locals {}", r#"data "aws_iam_role" "r" {}"#)
                .replace(
                    "aws_sqs_queue.q arn",
                    &format!("data.aws_iam_role.r arn={ROLE}\naws_sqs_queue.q arn"),
                ),
        ),
    ] {
        for file in ["own/main.tf", "a/main.tf"] {
            // The last case has no stack `a`.
            let is_there = text.contains(&format!("#- {file}"));
            let lenses = is_there.then(|| lenses_of(&text, file));
            assert_eq!(lenses.unwrap_or_default(), [""; 0], "{what}: {file}");
        }
    }
}

#[test]
fn resolving_a_lens_that_the_block_does_not_have_returns_nothing() {
    let fixture = Fixture::new(&workspace(&reader("a")));
    let (snapshot, path) = (fixture.snapshot(), fixture.path("own/main.tf"));
    // A lens is requested by the offset of its block's header and by its kind. The role's header
    // starts at offset 0, and its only lens is "read by" (`Reader`). It has no "also managed by"
    // (`Claimant`) or "owned by" (`Owner`) lens.
    assert!(lens(&snapshot, &path, 0, RowRelation::Reader).is_some());
    assert!(lens(&snapshot, &path, 1, RowRelation::Reader).is_none());
    assert!(lens(&snapshot, &path, 0, RowRelation::Claimant).is_none());
    assert!(lens(&snapshot, &path, 0, RowRelation::Owner).is_none());
}
