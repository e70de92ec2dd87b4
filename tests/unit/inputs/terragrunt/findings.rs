//! Tests for findings in Terragrunt units. They must point at the source that the user wrote rather
//! than at generated code, and only be reported when proven. Most tests provoke a finding by
//! putting a `/` in the realm tag (which tells apart objects with equal IDs), where it isn't
//! allowed. The last two cover the values of `get_env`, and units that share a state file.
//!
//! In a fixture, `#- path` starts a file, `$0` is the cursor, and `^^^ code: text` expects a
//! finding on the line above whose message contains `text`. Any finding that is not marked fails
//! the test.

use gantrycd_support::fixture::{Fixture, actions, check, check_action};
use indoc::{formatdoc, indoc};

/// A module that uses `var.realm` as its queue's realm tag.
const QUEUE: &str = indoc! {r#"
    #- modules/queue/main.tf
    variable "realm" {
      type    = string
      default = ""
    }
    resource "aws_sqs_queue" "this" {
      tags = { "gantrycd:resource-identity-realm" = var.realm }
    }
"#};

/// Two units that each declare a queue and include `root.hcl`, which the tests supply.
const TWO_UNITS: &str = indoc! {r#"
    #- live/orders/terragrunt.hcl
    include "root" {
      path = find_in_parent_folders("root.hcl")
    }
    #- live/orders/main.tf
    resource "aws_sqs_queue" "orders" {}
    #- live/invoices/terragrunt.hcl
    include "root" {
      path = find_in_parent_folders("root.hcl")
    }
    #- live/invoices/main.tf
    resource "aws_sqs_queue" "invoices" {}
"#};

/// Returns [`TWO_UNITS`] with a `root.hcl` that starts with `locals` and generates a provider.
/// `tags` holds the lines of the provider's default tags, starting with a newline.
fn with_provider(locals: &str, tags: &str) -> String {
    formatdoc! {r#"
        {TWO_UNITS}#- root.hcl
        {locals}
        generate "provider" {{
          path      = "provider.tf"
          if_exists = "overwrite"
          contents  = <<-EOF
            provider "aws" {{
              default_tags {{
                tags = {{{tags}
                }}
              }}
            }}
          EOF
        }}
    "#}
}

#[test]
fn malformed_realm_is_reported_at_the_input_that_sets_it() {
    check(&formatdoc! {r#"
        {QUEUE}#- live/orders/terragrunt.hcl
        terraform {{
          source = "../../modules/queue"
        }}
        inputs = {{
          realm = "team/a"
                   ^^^^^^ malformed-realm: The realm "team/a" is malformed
        }}
    "#});
}

#[test]
fn finding_in_a_shared_heredoc_is_reported_once_for_all_units() {
    let tags = r#"
          "gantrycd:resource-identity-realm" = "team/a"
                                                ^^^^^^ malformed-realm"#;
    let text = with_provider("", tags);
    check(&text);
    let snapshot = Fixture::new(&text).snapshot();
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    let related = findings[0].text.related.iter().map(|it| &*it.message);
    let units = Vec::from_iter(related.filter(|it| it.contains("unit")));
    assert_eq!(
        units,
        [
            "unit `live/invoices` uses this",
            "unit `live/orders` uses this"
        ]
    );
}

#[test]
fn malformed_interpolated_realm_is_reported_where_its_value_is_assembled() {
    // The value comes from a single literal, so the finding points there.
    let locals = indoc! {r#"
        locals {
          realm = "team/a"
                   ^^^^^^ malformed-realm
        }"#};
    let tags = "\n\"gantrycd:resource-identity-realm\" = \"${local.realm}\"";
    check(&with_provider(locals, tags));
    // The value has several parts, so the finding covers the whole string.
    let tags = r#"
          "gantrycd:resource-identity-realm" = "${local.team}/${ local.team }"
                                                ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ malformed-realm: "a/a""#;
    let locals = indoc! {r#"
        locals {
          team = "a"
        }"#};
    check(&with_provider(locals, tags));
}

#[test]
fn finding_in_generated_code_points_to_its_template_file_or_string() {
    check(&formatdoc! {r#"
        {TWO_UNITS}#- root.hcl
        generate "template" {{
          path      = "a.tf"
          if_exists = "overwrite"
          contents  = templatefile("a.tftpl", {{ name = "a" }})
        }}
        generate "file" {{
          path      = "b.tf"
          if_exists = "overwrite"
          contents  = file("b.txt")
        }}
        generate "quoted" {{
          path      = "c.tf"
          if_exists = "overwrite"
          contents  = "resource \"aws_vpc\" \"c\" {{\n tags = {{ \"gantrycd:resource-identity-realm\" = \"c/c\" }}\n}}"
                                                                                                        ^^^ malformed-realm
        }}
        #- a.tftpl
        resource "aws_vpc" "${{name}}" {{
          tags = {{ "gantrycd:resource-identity-realm" = "a/a" }}
                                                         ^^^ malformed-realm
        }}
        #- b.txt
        resource "aws_vpc" "b" {{
          tags = {{ "gantrycd:resource-identity-realm" = "b/b" }}
                                                         ^^^ malformed-realm
        }}
    "#});
}

/// Each case is a line that follows the malformed realm tag in the generated map, and whether that
/// tag is still reported. `get_env` returns an unknown value.
#[test]
fn malformed_realm_in_generated_code_is_reported_unless_unknown_text_may_change_it() {
    let realm = "\n\"gantrycd:resource-identity-realm\" = \"a/b\"\n";
    for (next_line, is_reported) in [
        // The unknown text is confined to the value of another tag, or to a comment.
        (r#"Team = "x-${get_env("A")}""#, true),
        (r#"Team = ${get_env("A")}"#, true),
        (r#"Team = join("", [${get_env("A")}])"#, true),
        (r#"Team = "%{ if get_env("A") == "" }a%{ endif }""#, true),
        (r#"# ${get_env("A")}"#, true),
        // The unknown text could add a key, which might override the realm tag.
        (r#"${get_env("A")}"#, false),
        (r#"Team${get_env("A")} = "a""#, false),
        (
            "%{ if get_env(\"A\") == \"\" }\nTeam = \"a\"\n%{ endif }",
            false,
        ),
    ] {
        // If the tag is to be reported, put a `^^^` mark under its value `a/b`.
        let column = r#""gantrycd:resource-identity-realm" = ""#.len();
        let mark = format!("{:column$}^^^ malformed-realm\n", "");
        let mark = if is_reported { &mark } else { "" };
        check(&with_provider("", &format!("{realm}{mark}{next_line}")));
    }
    // In the realm itself, the known `/` makes it malformed whatever follows.
    let with_slash = r#"
          "gantrycd:resource-identity-realm" = "a/${get_env("A")}"
                                               ^^^^^^^^^^^^^^^^^^^ malformed-realm"#;
    check(&with_provider("", with_slash));
    // Without a slash, the realm may be valid.
    let with_hyphen = r#"
          "gantrycd:resource-identity-realm" = "a-${get_env("A")}""#;
    check(&with_provider("", with_hyphen));
}

/// The path contains slashes, but it depends on the machine, so it must not appear in a finding.
#[test]
fn machine_specific_realm_from_get_terragrunt_dir_is_not_reported_as_malformed() {
    let tags = "\n\"gantrycd:resource-identity-realm\" = \"${get_terragrunt_dir()}\"";
    check(&with_provider("", tags));
    check(&formatdoc! {r#"
        {QUEUE}#- a/terragrunt.hcl
        terraform {{ source = "../modules/queue" }}
        inputs = {{ realm = get_terragrunt_dir() }}
    "#});
}

#[test]
fn malformed_realm_in_an_unused_local_is_not_reported() {
    check(&formatdoc! {r#"
        {TWO_UNITS}#- root.hcl
        locals {{
          tags = {{ "gantrycd:resource-identity-realm" = "a/b" }}
        }}
    "#});
}

#[test]
fn quick_fix_edits_the_realm_inside_the_heredoc() {
    let line = |realm: &str| format!("\n\"gantrycd:resource-identity-realm\" = \"{realm}\"");
    let before = with_provider("", &line("te$0am/a"));
    let after = with_provider("", &line("team-a"));
    // `check_action` only compares the edited file, so keep just the content of `root.hcl`.
    let after = after.split("#- root.hcl\n").nth(1).unwrap();
    check_action(
        &before,
        r#"Change the realm to "team-a" in both stacks that use it"#,
        after,
    );
    // No other quick fix is offered.
    assert_eq!(actions(&before).len(), 1);
}

/// Both states contain the same bucket. The module's code isn't in the repository, so each finding
/// points at the line through which the unit gets that module.
#[test]
fn finding_in_a_remote_module_points_at_the_source_argument_or_include_path() {
    check(indoc! {r#"
        #- prod/uploads/terragrunt.hcl
        terraform {
          source = "git::https://git.example.com/m.git//bucket?ref=v2"
                    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: aws_s3_bucket.this
        }
        #- prod/uploads/terraform.tfstate
        aws_s3_bucket.this arn=arn:aws:s3:::shop-files
        #- bucket.hcl
        terraform {
          source = "git::https://git.example.com/m.git//bucket?ref=v1"
        }
        #- prod/archive/terragrunt.hcl
        include "bucket" {
          path = "../../bucket.hcl"
                  ^^^^^^^^^^^^^^^^ duplicate-identity: aws_s3_bucket.this
        }
        #- prod/archive/terraform.tfstate
        aws_s3_bucket.this arn=arn:aws:s3:::shop-files
    "#});
}

#[test]
fn malformed_realm_is_reported_at_its_value_in_terragrunt_stack_hcl() {
    check(&formatdoc! {r#"
        {QUEUE}#- live/terragrunt.stack.hcl
        unit "orders" {{
          source = "../units/queue"
          path   = "orders"
          values = {{
            realm = "team/a"
                     ^^^^^^ malformed-realm
          }}
        }}
        #- units/queue/terragrunt.hcl
        terraform {{
          source = "${{find_in_parent_folders("modules")}}/queue"
        }}
        inputs = {{
          realm = values.realm
        }}
    "#});
}

#[test]
fn get_env_returns_the_value_set_in_gantrycd_hcl() {
    let units = formatdoc! {r#"
        {QUEUE}#- root.hcl
        terraform {{ source = "../modules/queue" }}
        inputs = {{ realm = get_env("REALM", "a/b") }}
        #- a/terragrunt.hcl
        include {{ path = "../root.hcl" }}
        #- b/terragrunt.hcl
        include {{ path = "../root.hcl" }}
    "#};
    // Without `gantrycd.hcl`, `REALM` is unknown, so its malformed default isn't reported.
    check(&units);
    let settings = indoc! {r#"
        environment = { REALM = "one" }
        stack "b" {
          environment = { REALM = "two" }
        }"#};
    let snapshot = Fixture::new(&format!("{units}#- gantrycd.hcl\n{settings}\n")).snapshot();
    let realms = snapshot
        .stacks
        .plan_all()
        .map(|it| it.input_variables.values["realm"].as_text());
    assert_eq!(Vec::from_iter(realms), [Some("one"), Some("two")]);
}

#[test]
fn units_with_the_same_state_key_but_different_inputs_report_shared_state() {
    for source in ["../modules/queue", "tfr:///shop/queue/aws?version=1.0.0"] {
        // Counts the `shared-state` findings, given the state key and the `realm` input of unit
        // `b`. Unit `a` uses "a" for both.
        let count_findings = |other_key: &str, other_realm: &str| {
            let unit = |name: &str, key: &str, realm: &str| {
                formatdoc! {r#"
                    #- {name}/terragrunt.hcl
                    terraform {{ source = "{source}" }}
                    remote_state {{
                      backend = "s3"
                      config = {{ bucket = "states", key = "{key}" }}
                    }}
                    inputs = {{ realm = "{realm}" }}
                "#}
            };
            let text = [
                QUEUE,
                &unit("a", "a", "a"),
                &unit("b", other_key, other_realm),
            ]
            .concat();
            let findings =
                gantrycd_checks::run(&Fixture::new(&text).snapshot(), &Default::default());
            findings
                .iter()
                .filter(|it| it.code == "shared-state")
                .count()
        };
        // The same key with different inputs is reported in both units.
        assert_eq!(count_findings("a", "b"), 2, "{source}");
        // The keys differ.
        assert_eq!(count_findings("b", "b"), 0, "{source}");
        // Identical units would apply the same configuration.
        assert_eq!(count_findings("a", "a"), 0, "{source}");
    }
}
