//! Tests for the document links that lead from a hard-coded ARN to the resource that manages the
//! object.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance.
//! There, `arn=` sets its ARN, `id=` sets a tag that replaces the ARN as its ID, and `realm=` sets
//! a tag that tells apart objects with equal IDs.

use gantrycd_support::fixture::{Fixture, describe_targets};
use gantrycd_views::ide::links;
use gantrycd_views::internals::link_at;
use indoc::{formatdoc, indoc};

/// Stack `account` manages a role, a topic and a rule. Stacks `one` and `two` have queues with the
/// same ARN in different realms, and nobody manages the bucket that `two` reads.
const OWNERS: &str = indoc! {r#"
    #- account/terraform.tfstate
    aws_iam_role.r arn=arn:aws:iam::111122223333:role/r
    aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:t
    aws_cloudwatch_event_rule.e arn=arn:aws:events:eu-west-1:111122223333:rule/a.b
    #- account/main.tf
    resource "aws_iam_role" "r" {}
    resource "aws_sns_topic" "t" {}
    resource "aws_cloudwatch_event_rule" "e" {}
    #- one/terraform.tfstate
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:000000000000:q realm=one
    #- two/terraform.tfstate
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:000000000000:q realm=two
    data.aws_s3_bucket.nobodys arn=arn:aws:s3:::nobodys
"#};

const ROLE: &str = "arn:aws:iam::111122223333:role/r";

/// Returns the text and target of each link in a `web/main.tf` with this content.
fn links_in(text: &str) -> Vec<(String, String)> {
    let fixture = Fixture::new(&format!("{OWNERS}#- web/main.tf\n{text}\n"));
    let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
    let source = snapshot.source(&path).unwrap();
    let links = links(&snapshot, &path).into_iter();
    let links = links.map(|link| {
        let to = describe_targets(&snapshot, &[link.target]).remove(0);
        (source.slice(link.span).to_owned(), to)
    });
    links.collect()
}

/// Like [`links_in`], but returns only the text of each link.
fn linked_arns(text: &str) -> Vec<String> {
    links_in(text).into_iter().map(|(arn, _)| arn).collect()
}

#[test]
fn arn_in_a_string_or_comment_links_to_the_resource_that_manages_it() {
    let to = r#"account/main.tf:1 resource "aws_iam_role" "r""#;
    let link = (ROLE.to_owned(), to.to_owned());
    for text in [
        formatdoc! {r#"
            locals {{
              a = "{ROLE}"
            }}"#},
        formatdoc! {r#"
            locals {{
              a = ["x", "{ROLE}"]
            }}"#},
        formatdoc! {r#"
            locals {{
              a = <<E
            {{"Resource": "{ROLE}"}}
            E
            }}"#},
        formatdoc! {r#"
            locals {{
              a = "{{\"Resource\": \"{ROLE}\"}}"
            }}"#},
        format!("locals {{\n  a = <<E\nrole = {ROLE} \nE\n}}"),
        format!("# {ROLE}"),
        format!("# see `{ROLE}`, and (more)"),
        format!("locals {{ # {ROLE}\n}}"),
    ] {
        assert_eq!(links_in(&text), std::slice::from_ref(&link), "{text}");
    }
}

#[test]
fn arn_in_a_json_file_links_to_the_resource_that_manages_it() {
    let text = format!("{OWNERS}#- web/main.tf.json\n{{\"locals\": {{\"a\": \"{ROLE}\"}}}}\n");
    let fixture = Fixture::windows(&text);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf.json"));
    let links = links(&snapshot, &path);
    let source = snapshot.source(&path).unwrap();
    let linked: Vec<_> = links.iter().map(|it| source.slice(it.span)).collect();
    assert_eq!(linked, [ROLE]);
}

#[test]
fn only_a_whole_arn_is_linked() {
    let none = [""; 0];
    for text in [
        // In a string, any adjacent text makes it a different value.
        formatdoc! {r#"
            locals {{
              a = "{ROLE}/more"
            }}"#},
        formatdoc! {r#"
            locals {{
              a = "{ROLE}*"
            }}"#},
        formatdoc! {r#"
            locals {{
              a = "{ROLE}."
            }}"#},
        formatdoc! {r#"
            locals {{
              a = "{ROLE} too"
            }}"#},
        formatdoc! {r#"
            locals {{
              a = "my{ROLE}"
            }}"#},
        // The account is interpolated.
        indoc! {r#"
            locals {
              a = "arn:aws:iam::${var.account}:role/r"
            }"#}
        .to_owned(),
        // In a comment, the role's ARN is only part of a longer word, or the ARN is incomplete.
        format!("# {ROLE}-2"),
        format!("# {ROLE}:*"),
        format!("# x:{ROLE}"),
        "# arn:".to_owned(),
    ] {
        assert_eq!(linked_arns(&text), none, "{text}");
    }
    // A period can be part of an ARN.
    let rule = "arn:aws:events:eu-west-1:111122223333:rule/a.b";
    assert_eq!(linked_arns(&format!("# {rule}")), [rule]);
}

#[test]
fn ambiguous_or_unmanaged_arn_is_not_linked() {
    // The ARN alone doesn't say which realm's queue is meant.
    assert_eq!(
        linked_arns("# arn:aws:sqs:eu-west-1:000000000000:q"),
        [""; 0]
    );
    assert_eq!(
        linked_arns("# arn:aws:s3:::nobodys"),
        [""; 0],
        "only a data source reads it"
    );
}

#[test]
fn arn_does_not_link_to_the_block_that_contains_it() {
    let text = formatdoc! {r#"
        {OWNERS}#- web/terraform.tfstate
        aws_iam_role.w id={ROLE}-w
        #- web/main.tf
        resource "aws_iam_role" "w" {{
          tags = {{ "gantrycd:resource-identity" = "{ROLE}-w" }}
        }}
        locals {{
          a = "{ROLE}-w"
        }}
    "#};
    let fixture = Fixture::new(&text);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
    let links = links(&snapshot, &path);
    // The ARN occurs twice, but only the one in `locals` is linked, not the role's own tag.
    let [link] = &links[..] else {
        panic!("{links:#?}");
    };
    let locals = snapshot
        .source(&path)
        .unwrap()
        .text()
        .find("locals")
        .unwrap();
    assert!(link.span.range().start > locals);
    assert_eq!(link.tooltip, "Managed by `aws_iam_role.w` in stack `web`");
}

#[test]
fn arn_links_to_a_resource_that_is_about_to_be_imported() {
    let import = indoc! {r#"
        resource "aws_iam_role" "new" {}
        import {
          to = aws_iam_role.new
          id = "arn:aws:iam::111122223333:role/new"
        }
        # arn:aws:iam::111122223333:role/new"#};
    let links = links_in(import);
    let to = r#"web/main.tf:1 resource "aws_iam_role" "new""#;
    // Both the import's `id` and the comment are linked.
    assert_eq!(links.len(), 2);
    assert!(links.iter().all(|link| link.1 == to), "{links:#?}");
}

#[test]
fn tooltip_of_an_arn_link_names_ten_managing_resources_and_counts_the_rest() {
    // Returns the tooltip of the link in `web` when this many stacks manage the object.
    let tooltip = |stacks: usize| {
        let mut text = String::from(indoc! {r#"
            #- m/main.tf
            resource "aws_iam_role" "r" {}
            #- web/main.tf
            # arn:aws:s3:::x
        "#});
        for stack in 0..stacks {
            text += &formatdoc! {r#"
                #- s{stack:02}/main.tf
                module "m" {{
                  source = "../m"
                }}
                #- s{stack:02}/terraform.tfstate
                module.m.aws_iam_role.r arn=arn:aws:s3:::x
            "#};
        }
        let fixture = Fixture::new(&text);
        let links = links(&fixture.snapshot(), &fixture.path("web/main.tf"));
        links[0].tooltip.clone()
    };
    let two = "Managed by `module.m.aws_iam_role.r` in stack `s00`, `module.m.aws_iam_role.r` in \
        stack `s01`";
    assert_eq!(tooltip(2), two);
    assert!(tooltip(10).ends_with("aws_iam_role.r` in stack `s09`"));
    assert!(tooltip(12).ends_with("aws_iam_role.r` in stack `s09`, and 2 more"));
}

#[test]
fn link_is_found_with_the_cursor_at_either_end_of_the_arn() {
    let text = format!("{OWNERS}#- web/main.tf\n# `{ROLE}` and {ROLE}\n");
    let fixture = Fixture::new(&text);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("web/main.tf"));
    let file = snapshot.file(&path).unwrap();
    let first = "# `".len();
    let second = first + ROLE.len() + "` and ".len();
    // Each case has the cursor's offset, and the start of the link that it should find.
    for (at, expected) in [
        (first - 1, None),
        (first, Some(first)),
        (first + ROLE.len(), Some(first)),
        (first + ROLE.len() + 1, None),
        (second, Some(second)),
        (second + ROLE.len(), Some(second)),
    ] {
        let link = link_at(&snapshot, file, at as u32);
        assert_eq!(link.map(|link| link.span.range().start), expected, "{at}");
    }
}
