//! Tests for the quick fixes that resolve a duplicate with a tag. They either opt the resource out
//! of duplicate detection, or set a *realm*, which distinguishes objects that have the same ID.

use gantrycd_checks::internals::sanitize_realm;
use gantrycd_identity::TagScheme;
use gantrycd_support::fixture::{actions, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn invalid_strings_are_sanitized_into_valid_realms() {
    for (text, realm) in [
        ("two words", Some("two-words")),
        ("localstack/bob", Some("localstack-bob")),
        (" émile ", Some("emile")),
        ("a / b", Some("a-b")),
        ("${var.realm}", Some("var.realm")),
        ("(sensitive value)", Some("sensitive-value")),
        ("", None),
        ("/", None),
        ("日本", None),
    ] {
        let near = sanitize_realm(text, TagScheme::for_provider("aws"));
        assert_eq!(near.as_ref().map(|it| it.as_str()), realm, "{text:?}");
    }
    assert_eq!(
        sanitize_realm(&"x".repeat(65), TagScheme::for_provider("aws"))
            .unwrap()
            .as_str(),
        "x".repeat(64)
    );
}

/// States in which `a` and `b` manage the same bucket. The VPC's account shows that `a` uses an
/// emulator, in which case a realm is offered too.
const STATES: &str = indoc! {"

    #- a/terraform.tfstate
    aws_vpc.emulated arn=arn:aws:ec2:us-east-1:000000000000:vpc/v
    aws_s3_bucket.x arn=arn:aws:s3:::logs
    #- b/terraform.tfstate
    aws_s3_bucket.y arn=arn:aws:s3:::logs
"};

/// Returns a bucket's block with `body` indented inside it, except for a heredoc's text and end.
fn bucket(name: &str, body: &str) -> String {
    let indent = |line| match line {
        "" | "x" | "EOT" => format!("\n{line}"),
        _ => format!("\n  {line}"),
    };
    let lines = String::from_iter(body.lines().map(indent));
    let end = if body.is_empty() { "" } else { "\n" };
    format!("resource \"aws_s3_bucket\" \"{name}\" {{{lines}{end}}}\n")
}

/// Checks that the fix named `title` changes the body of the bucket's block from `before` to
/// `after`.
fn check_fix(title: &str, before: &str, after: &str) {
    check_action(
        &format!("#- a/main.tf\n{}{STATES}", bucket("x$0", before)),
        title,
        &format!("{}\n", bucket("x", after)),
    );
}

#[test]
fn opt_out_fix_adds_its_tag_to_any_form_of_tags_argument() {
    let opt_out = r#""gantrycd:resource-identity" = "null""#;
    // Each case is the body of the block before and after the fix. `OUT` stands for the new tag.
    for (before, after) in [
        (
            "",
            indoc! {"
                tags = {
                  OUT
                }
            "},
        ),
        (
            r#"policy = "é""#,
            indoc! {r#"
                policy = "é"

                tags = {
                  OUT
                }
            "#},
        ),
        (
            indoc! {r#"
                tags = {
                  Name = "logs"
                  T    = 1 # one
                }
            "#},
            indoc! {r#"
                tags = {
                  Name                         = "logs"
                  T                            = 1 # one
                  OUT
                }
            "#},
        ),
        (
            indoc! {"
                tags = {
                  a_key_that_is_longer_than_the_one_of_gantrycd = 1
                }
            "},
            indoc! {r#"
                tags = {
                  a_key_that_is_longer_than_the_one_of_gantrycd = 1
                  "gantrycd:resource-identity"                  = "null"
                }
            "#},
        ),
        (
            indoc! {r#"
                tags = {
                  Name = "logs",
                  T    = 1
                }
            "#},
            indoc! {r#"
                tags = {
                  Name                         = "logs",
                  T                            = 1,
                  OUT
                }
            "#},
        ),
        (
            indoc! {"
                tags = {
                  list = [
                    1
                  ]
                }
            "},
            indoc! {"
                tags = {
                  list = [
                    1
                  ]
                  OUT
                }
            "},
        ),
        ("tags = {}", "tags = { OUT }"),
        ("tags = { /* c */ }", "tags = { /* c */ OUT }"),
        // Commas between entries are optional on separate lines.
        (
            indoc! {"
                tags = {
                  A = 1,
                  B = <<EOT
                x
                EOT
                }
            "},
            indoc! {"
                tags = {
                  A                            = 1,
                  B                            = <<EOT
                x
                EOT
                  OUT
                }
            "},
        ),
        (
            indoc! {"
                tags = {
                  a_key_as_long_as_the_one_of_gantrycd = 1,
                  b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,
                }
            "},
            indoc! {r#"
                tags = {
                  a_key_as_long_as_the_one_of_gantrycd = 1,
                  b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,
                  "gantrycd:resource-identity"         = "null"
                }
            "#},
        ),
        (
            indoc! {"
                tags = merge(
                  local.tags, {
                    A = 1
                })
            "},
            indoc! {"
                tags = merge(
                  local.tags, {
                    A                            = 1
                    OUT
                })
            "},
        ),
        (
            r#"tags = { Name = "logs" }"#,
            r#"tags = { Name = "logs", OUT }"#,
        ),
        ("tags = local.tags", "tags = merge(local.tags, { OUT })"),
        (
            "tags = merge(local.tags, var.more)",
            "tags = merge(local.tags, var.more, { OUT })",
        ),
        (
            indoc! {r#"
                tags = merge(local.tags, {
                  Name = "logs"
                })
            "#},
            indoc! {r#"
                tags = merge(local.tags, {
                  Name                         = "logs"
                  OUT
                })
            "#},
        ),
        (
            "tags = true ? local.tags : {}",
            "tags = merge(true ? local.tags : {}, { OUT })",
        ),
    ] {
        check_fix(
            "Opt out aws_s3_bucket.x with a tag",
            before,
            &after.replace("OUT", opt_out),
        );
    }
}

#[test]
fn fix_keeps_line_endings_and_indentation() {
    check_action(
        &format!(
            "#- a/main.tf\n\u{feff}\tresource \"aws_s3_bucket\" \"x$0\" {{\r\n\t  policy = 1\r\n\
             \r\n\t}}\r\n{STATES}"
        ),
        "Opt ",
        "\u{feff}\tresource \"aws_s3_bucket\" \"x\" {\r\n\t  policy = 1\r\n\r\n\t  tags = {\r\n\
         \t    \"gantrycd:resource-identity\" = \"null\"\r\n\t  }\r\n\t}\r\n\n",
    );
}

#[test]
fn fix_names_the_realm_after_the_stack() {
    check_fix(
        r#"Set the realm "a""#,
        "",
        indoc! {r#"
            tags = {
              "gantrycd:resource-identity-realm" = "a"
            }
        "#},
    );
}

#[test]
fn tag_fix_is_not_offered_if_it_would_be_unsafe_or_have_no_effect() {
    let offered = |text: &str| {
        let mut titles = actions(&format!("#- a/main.tf\n{text}{STATES}"));
        titles.retain(|title| !title.starts_with("Ignore ") && !title.starts_with("Read "));
        titles
    };
    let block = |body: &str| bucket("x$0", body);
    assert_eq!(offered(&block("")).len(), 2);
    let declared = indoc! {r#"
        tags = {
          "gantrycd:resource-identity" = "x"
          "gantrycd:resource-identity-realm" = "x"
        }
    "#};
    for text in [
        block(declared),
        block("").replace("{}", "{ policy = 1 }"),
        block("tags = null"),
        block("tags = )"),
    ] {
        assert_eq!(offered(&text), [""; 0], "{text}");
    }
    let json = r#"{"resource": {"aws_s3_bucket": {"x$0": {}}}}"#;
    let in_json = format!("#- a/main.tf.json\n{json}{STATES}");
    assert_eq!(actions(&in_json), [""; 0]);
    // With `ignore_changes` or `ignore_tags`, the tag would never be applied.
    for body in [
        indoc! {"
            lifecycle {
              ignore_changes = [tags]
            }
        "},
        indoc! {"
            lifecycle {
              ignore_changes = all
            }
        "},
    ] {
        assert_eq!(offered(&block(body)), [""; 0], "{body}");
    }
    let provider = indoc! {r#"
        provider "aws" {
          ignore_tags {
            key_prefixes = ["gantrycd:"]
          }
        }
    "#};
    assert_eq!(offered(&format!("{provider}{}", block(""))), [""; 0]);
    // An edit that hasn't been applied yet already resolves the duplicate.
    let realm = r#"tags = { "gantrycd:resource-identity-realm" = "x" }"#;
    assert_eq!(offered(&block(realm)), [""; 0]);
    // This resource type doesn't support tags.
    let alias = indoc! {r#"
        #- a/main.tf
        resource "aws_kms_alias" "x$0" {}
        #- a/terraform.tfstate
        aws_kms_alias.x untaggable arn=arn:aws:kms:eu-west-1:111122223333:alias/x
        #- b/terraform.tfstate
        aws_kms_alias.x arn=arn:aws:kms:eu-west-1:111122223333:alias/x untaggable
    "#};
    assert_eq!(actions(alias).len(), 1);
}

#[test]
fn shared_module_is_offered_an_opt_out_but_not_a_realm() {
    let stack = |name: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            module "m" {{
              source = "../m"
            }}
            #- {name}/terraform.tfstate
            module.m.aws_s3_bucket.x arn=arn:aws:s3:::logs
        "#}
    };
    let module = "#- m/main.tf\nresource \"aws_s3_bucket\" \"x$0\" {}\n";
    assert_eq!(
        actions(&[stack("a"), stack("b"), module.to_owned()].concat()),
        [
            "Ignore aws_s3_bucket.x with a comment in both stacks that use it",
            "Opt out aws_s3_bucket.x with a tag in both stacks that use it"
        ]
    );
}
