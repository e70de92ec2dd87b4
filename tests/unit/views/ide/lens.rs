use gantrycd_base::text::Span;
use gantrycd_support::fixture::{Fixture, TWO_STACKS, describe_targets};
use gantrycd_views::ide::lens;
use gantrycd_views::ide::lens_spans;
use gantrycd_views::report::RowRelation;
use indoc::{formatdoc, indoc};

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

fn reader(stack: &str) -> String {
    formatdoc! {r#"
        #- {stack}/main.tf
        data "aws_iam_role" "r" {{}}
        #- {stack}/terraform.tfstate
        data.aws_iam_role.r arn={ROLE}
    "#}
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
    let out = r#"{ tags = { "gantrycd:resource-identity" = "other" } }"#;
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
fn what_one_stack_claims_twice_is_counted_by_addresses() {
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
fn a_block_of_several_stacks_that_claim_one_object() {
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
            workspace(&reader("a")).replace("data.aws_iam_role.r", "data.aws_iam_role.r realm=x"),
        ),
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
