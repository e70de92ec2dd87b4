//! Tests for "go to definition" on a data source, which leads to the *owner*: the resource in
//! another stack that manages the object it reads.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance.
//! There, `arn=` sets its ARN, and `id=` and `realm=` set gantrycd's tags. Two instances are the
//! same object if their realms are equal and so are their IDs. The ID is the ARN unless the tag
//! overrides it, and `id=null` opts out.

use gantrycd_identity::{IdOrigin, Identity};
use gantrycd_support::fixture::{Fixture, TWO_STACKS, describe_targets};
use gantrycd_views::ide::definition;
use gantrycd_views::internals::identity_has_name;
use indoc::{formatdoc, indoc};

/// Stack `web` has a data source for each scenario. Most owners are in stack `account`, but the
/// queue's is in `gone/only.tfstate`, a state file without configuration.
const WORKSPACE: &str = indoc! {r#"
    #- account/terraform.tfstate
    aws_iam_role.deploy arn=arn:aws:iam::111122223333:role/ci/deploy
    aws_sns_topic.alerts arn=arn:aws:sns:eu-west-1:111122223333:alerts id=the-alerts realm=live
    module.far.aws_s3_bucket.b arn=arn:aws:s3:::far
    aws_secretsmanager_secret_version.s arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:s-AbCdEf
    aws_kms_key.out arn=arn:aws:kms:eu-west-1:111122223333:key/out id=null
    #- account/main.tf
    resource "aws_iam_role" "deploy" {
      name = "deploy"
    }
    resource "aws_sns_topic" "alerts" {
      name = "alerts"
    }
    module "far" {
      source = "far/away"
    }
    resource "aws_secretsmanager_secret_version" "s" {}
    resource "aws_kms_key" "out" {
      tags = { "gantrycd:resource-identity" = "null" }
    }
    #- account/.terraform/modules/modules.json
    {"Modules":[{"Key":"far","Source":"far/away","Dir":".terraform/modules/far"}]}
    #- account/.terraform/modules/far/main.tf
    resource "aws_s3_bucket" "b" {}
    #- gone/only.tfstate
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    #- web/terraform.tfstate
    data.aws_iam_role.deploy arn=arn:aws:iam::111122223333:role/ci/deploy
    data.aws_sns_topic.alerts arn=arn:aws:sns:eu-west-1:111122223333:alerts id=the-alerts realm=live
    data.aws_sns_topic.no_realm arn=arn:aws:sns:eu-west-1:111122223333:alerts id=the-alerts
    data.aws_s3_bucket.far arn=arn:aws:s3:::far
    data.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    data.aws_iam_role.own arn=arn:aws:iam::111122223333:role/own
    aws_iam_role.own arn=arn:aws:iam::111122223333:role/own
    data.aws_secretsmanager_secret_version.s arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:s-AbCdEf
    data.aws_kms_key.out arn=arn:aws:kms:eu-west-1:111122223333:key/out
    data.aws_iam_role.ignored arn=arn:aws:iam::111122223333:role/ci/deploy
    #- web/main.tf
    variable "topic" {
      default = "the-alerts"
    }
    data "aws_iam_role" "deploy" {
      name        = "deploy"
      description = "depl"
      path        = "/ci/"
      arn         = var.anything
    }
    data "aws_sns_topic" "alerts" {
      name  = "alerts"
      topic = var.topic
      arn   = "arn:aws:sns:eu-west-1:111122223333:alerts"
    }
    data "aws_sns_topic" "no_realm" {}
    data "aws_s3_bucket" "far" {}
    data "aws_sqs_queue" "q" {}
    data "aws_iam_role" "own" {}
    resource "aws_iam_role" "own" {}
    data "aws_secretsmanager_secret_version" "s" {}
    data "aws_kms_key" "out" {}
    # gantrycd:resource-identity: ignore=true
    data "aws_iam_role" "ignored" {}
    data "aws_iam_role" "new" {}
    locals {
      name = "deploy"
    }
"#};

/// Like [`definition_in`], with the cursor before the first occurrence of `at` in [`WORKSPACE`].
#[track_caller]
fn definition_at(at: &str) -> Option<(String, Vec<String>)> {
    let text = WORKSPACE.replacen(at, &format!("$0{at}"), 1);
    assert_ne!(text, WORKSPACE, "{at} is not there");
    definition_in(&text)
}

/// Looks up the definition at the `$0` cursor. Returns the highlighted code, and each target as
/// `PATH:LINE HEADER`.
#[track_caller]
fn definition_in(text: &str) -> Option<(String, Vec<String>)> {
    let fixture = Fixture::new(text);
    let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
    let definition = definition(&snapshot, &path, offset)?;
    assert!(definition.span.touches(offset));
    let source = snapshot.source(&path).unwrap();
    let highlighted = source.slice(definition.span).to_owned();
    Some((
        highlighted,
        describe_targets(&snapshot, &definition.targets),
    ))
}

/// The owner of the role that `data.aws_iam_role.deploy` reads.
const ROLE: &str = r#"account/main.tf:1 resource "aws_iam_role" "deploy""#;

#[test]
fn data_source_header_leads_to_the_resource_that_manages_its_object() {
    let header = r#"data "aws_iam_role" "deploy""#;
    let expected = Some((header.to_owned(), vec![ROLE.to_owned()]));
    assert_eq!(definition_at(header), expected);
    // Replaces the block's first line with a copy that contains the cursor.
    let in_header =
        |marked: &str| definition_in(&WORKSPACE.replacen(&format!("{header} {{"), marked, 1));
    assert_eq!(in_header(r#"data "$0aws_iam_role" "deploy" {"#), expected);
    assert_eq!(in_header(r#"data "aws_iam_role" "deploy"$0 {"#), expected);
    // The brace isn't part of the header.
    assert_eq!(in_header(r#"data "aws_iam_role" "deploy" $0{"#), None);
}

#[test]
fn data_source_argument_that_names_the_object_leads_to_the_managing_resource() {
    let assert_leads_to_role = |text: &str, highlighted: &str| {
        let found = definition_at(text).unwrap_or_else(|| panic!("{text}"));
        assert_eq!(
            found,
            (highlighted.to_owned(), vec![ROLE.to_owned()]),
            "{text}"
        );
    };
    // In `data.aws_iam_role.deploy`: the key and the value of `name`, and the key `arn`.
    assert_leads_to_role(r#"name        = "deploy""#, "name");
    assert_leads_to_role("\"deploy\"\n  description", "\"deploy\"");
    assert_leads_to_role("arn         =", "arn");
    // Its other arguments don't name the role, and references are left to other language servers.
    for other in [
        "description",
        "\"depl\"",
        "path ",
        "\"/ci/\"",
        "var.anything",
    ] {
        assert_eq!(definition_at(other), None, "{other}");
    }
    // In `data.aws_sns_topic.alerts`, only `topic` names the object, because an ID tag overrides
    // the topic's ID with `the-alerts`. `name` and `arn` don't match that ID.
    let topic = vec![r#"account/main.tf:4 resource "aws_sns_topic" "alerts""#.to_owned()];
    assert_eq!(
        definition_at("topic = var.topic"),
        Some(("topic".into(), topic))
    );
    assert_eq!(definition_at("var.topic"), None);
    assert_eq!(definition_at(r#"name  = "alerts""#), None);
    assert_eq!(definition_at("arn   ="), None);
}

#[test]
fn data_source_leads_to_the_module_call_if_a_downloaded_module_manages_its_object() {
    let (_, targets) = definition_at(r#"data "aws_s3_bucket""#).unwrap();
    assert_eq!(targets, [r#"account/main.tf:7 module "far""#]);
}

#[test]
fn data_source_leads_to_the_state_file_if_the_managing_stack_has_no_code() {
    let (_, targets) = definition_at(r#"data "aws_sqs_queue""#).unwrap();
    assert_eq!(targets, ["gone/only.tfstate"]);
}

#[test]
fn data_source_has_no_definition_unless_another_stack_manages_its_object() {
    // Each case is the code at the cursor, and the reason why it has no definition.
    for (text, reason) in [
        (r#"data "aws_sns_topic" "no_realm""#, "another realm"),
        (r#"data "aws_iam_role" "own""#, "the same stack"),
        (
            "data \"aws_secretsmanager",
            "a secret version has the ARN of its secret, so it isn't the owner",
        ),
        (r#"data "aws_kms_key""#, "the owner opted out"),
        (r#"data "aws_iam_role" "ignored""#, "the reader opted out"),
        (r#"data "aws_iam_role" "new""#, "not applied yet"),
        (r#"resource "aws_iam_role" "own""#, "not a data source"),
        // The `name` argument of `resource "aws_iam_role" "deploy"`.
        ("name = \"deploy\"\n}\n", "not a data source"),
        (r#"variable "topic""#, "not a data source"),
    ] {
        assert_eq!(definition_at(text), None, "{reason}");
    }
}

#[test]
fn definition_works_in_json_files_and_with_windows_line_endings() {
    let json = indoc! {r#"
        #- web/x.tf.json
        {"data": {"aws_iam_role": {"$0deploy": {}}}}
    "#};
    // Rename the HCL block, so that the JSON block takes over its address.
    let rest = WORKSPACE.replace(
        r#"data "aws_iam_role" "deploy""#,
        r#"data "aws_iam_role" "e""#,
    );
    let found = definition_in(&format!("{rest}{json}"));
    assert_eq!(found, Some(("\"deploy\"".into(), vec![ROLE.into()])));

    // A byte order mark, `\r\n` and a multi-byte character must not shift the highlighted range.
    let text = WORKSPACE.replacen("data \"aws_iam", "/* é */ data $0\"aws_iam", 1);
    let fixture = Fixture::windows(&text);
    let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
    let definition = definition(&snapshot, &path, offset).unwrap();
    assert_eq!(describe_targets(&snapshot, &definition.targets), [ROLE]);
    let source = snapshot.source(&path).unwrap();
    assert!(source.has_bom() && source.text().contains("\r\n"));
    assert_eq!(
        source.slice(definition.span),
        r#"data "aws_iam_role" "deploy""#
    );
}

#[test]
fn data_source_leads_to_every_resource_that_manages_its_object() {
    // Insert a stack `other`, which manages the same role, before the state file in `gone`.
    let text = WORKSPACE.replace(
        "#- gone/",
        indoc! {r#"
            #- other/main.tf
            resource "aws_iam_role" "d" {
            }
            #- other/terraform.tfstate
            aws_iam_role.d arn=arn:aws:iam::111122223333:role/ci/deploy
            #- gone/"#},
    );
    let header = r#"data "aws_iam_role" "deploy""#;
    let text = text.replace(header, &format!("$0{header}"));
    let (_, targets) = definition_in(&text).unwrap();
    let other = r#"other/main.tf:1 resource "aws_iam_role" "d""#;
    assert_eq!(targets, [ROLE, other]);
}

#[test]
fn data_source_in_a_shared_module_leads_to_the_resources_that_all_its_callers_read() {
    // In `TWO_STACKS`, stacks `a` and `b` both call the module in `m`.
    let (_, targets) = definition_in(&formatdoc! {r#"
        {TWO_STACKS}
        #- a/terraform.tfstate
        module.m.data.aws_s3_bucket.b arn=arn:aws:s3:::x
        #- b/terraform.tfstate
        module.m.data.aws_s3_bucket.b arn=arn:aws:s3:::y
        #- m/main.tf
        data "aws_s3_bucket" $0"b" {{}}
        #- own/main.tf
        resource "aws_s3_bucket" "x" {{}}
        resource "aws_s3_bucket" "y" {{}}
        #- own/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::x
        aws_s3_bucket.y arn=arn:aws:s3:::y
    "#})
    .unwrap();
    let expected = [
        r#"own/main.tf:1 resource "aws_s3_bucket" "x""#,
        r#"own/main.tf:2 resource "aws_s3_bucket" "y""#,
    ];
    assert_eq!(targets, expected);
}

#[test]
fn object_name_matches_an_arn_only_in_whole_path_segments() {
    let identity = |id: &str| Identity {
        id: id.into(),
        realm: None,
        origin: IdOrigin::Discovered,
    };
    let role = identity("arn:aws:iam::111122223333:role/ci/deploy");
    // Each case is an argument's value, and whether it names this role.
    for (text, expected) in [
        ("arn:aws:iam::111122223333:role/ci/deploy", true),
        ("deploy", true),
        ("ci/deploy", true),
        ("role", true),
        ("deplo", false),
        ("eploy", false),
        // Only the resource part of an ARN is searched, not its account or service.
        ("111122223333", false),
        ("iam", false),
        ("", false),
    ] {
        assert_eq!(identity_has_name(&role, text), expected, "{text}");
    }
    assert!(identity_has_name(&identity("arn:aws:s3:::b"), "b"));
    assert!(!identity_has_name(&identity("arn:aws:s3:::a-b"), "b"));
    // An ID that isn't an ARN must match as a whole.
    assert!(identity_has_name(&identity("mine"), "mine"));
    assert!(!identity_has_name(&identity("mine"), "min"));
}
