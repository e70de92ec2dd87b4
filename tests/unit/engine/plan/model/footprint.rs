//! Tests that tags decoded from a YAML or JSON file are checked like those written in HCL. The
//! tests use the realm tag, whose value may not contain a space or a slash.
//!
//! In a fixture, `#- path` starts a file and `$0` is the cursor. `check` expects exactly the
//! findings marked by `^^^ code: text` lines, where `text` is part of the message.

use gantrycd_analysis::Analyzer;
use gantrycd_support::fixture::{Fixture, check, check_no_action};
use indoc::{formatdoc, indoc};

/// A queue that takes its tags from `config.yaml`. Each test appends the content of that file.
const MAIN: &str = indoc! {r#"
    #- live/main.tf
    resource "aws_sqs_queue" "q" {
      tags = yamldecode(file("${path.module}/../config.yaml")).tags
    }
    #- config.yaml
"#};

/// The non-ASCII comment and the YAML anchor must not throw off the locations.
#[test]
fn findings_about_yamldecoded_tags_point_into_the_yaml_file() {
    check(&formatdoc! {r#"
        {MAIN}
        # für alle
        common: &common
          gantrycd:resource-identity-realm: not valid
                                            ^^^^^^^^^ malformed-realm: The realm "not valid" is malformed
        tags:
          <<: *common
          created: 2024-01-01
          gantrycd:identity: x
          ^^^^^^^^^^^^^^^^^ unknown-gantrycd-tag
    "#});
}

#[test]
fn tags_in_a_yaml_file_that_terraform_cannot_decode_are_not_checked() {
    // A syntax error, a second document or a custom YAML tag makes `yamldecode` fail, so the
    // malformed realm `a/b` never reaches the queue.
    for rest in ["broken: [", "---\nsecond: document", "tagged: !secret x"] {
        check(&formatdoc! {"
            {MAIN}tags:
              gantrycd:resource-identity-realm: a/b
            other: 1
            {rest}
        "});
    }
}

#[test]
fn realm_tag_from_a_json_file_is_part_of_the_predicted_identity() {
    let tags = r#"{"tags": {"gantrycd:resource-identity-realm": "blue"}}"#;
    let state =
        "#- live/terraform.tfstate\naws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";
    // The queue now calls `jsondecode` on `config.json`, which contains `tags`.
    let snapshot = Fixture::new(&format!(
        "{}{tags}\n{state}\n",
        MAIN.replace("yaml", "json")
    ))
    .snapshot();
    // The identity that the queue will have after the next apply.
    let planned = snapshot.stacks.plan_at(0).rows[0].planned_claim().unwrap();
    assert_eq!(planned.realm.as_ref().unwrap().as_str(), "blue");
}

/// We read the file from disk, so a fix could clash with unsaved changes in the editor.
#[test]
fn no_quick_fix_is_offered_for_a_malformed_realm_in_a_yaml_file() {
    check_no_action(&format!(
        "{MAIN}tags:\n  gantrycd:resource-identity-realm: \"a$0/b\"\n"
    ));
}

#[test]
fn saving_a_yaml_file_of_tags_updates_the_findings_about_them() {
    let fixture = Fixture::new(&format!("{MAIN}tags: {{}}\n"));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    analyzer.update(&mut workspace);
    let path = fixture.path("config.yaml");
    std::fs::write(&path, "tags:\n  gantrycd:resource-identity-realm: a/b\n").unwrap();
    workspace.reload_paths(&[path.clone()].into());
    let (snapshot, diff) = analyzer.update(&mut workspace);
    assert!(diff.files.contains(&*path));
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    let source = snapshot.source(&path).unwrap();
    assert_eq!(source.slice(findings[0].location.span), "a/b");
}
