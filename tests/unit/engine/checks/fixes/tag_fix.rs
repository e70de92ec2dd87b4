//! Tests for the quick fixes that resolve a duplicate with a tag. They either opt the resource out
//! of duplicate detection, or set a *realm*, which distinguishes objects that have the same ID.
//! The first test covers `sanitize_realm`, which turns a string into a valid realm.
//!
//! In a fixture, `#- path` starts a file and `$0` is the cursor. Each line of a state is a resource
//! address and its ARN.

use gantrycd_checks::internals::sanitize_realm;
use gantrycd_identity::TagScheme;
use gantrycd_support::fixture::{actions, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn invalid_strings_are_sanitized_into_valid_realms() {
    // Each case is a string and the realm made from it, or `None` if no valid character remains.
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
        let sanitized = sanitize_realm(text, TagScheme::for_provider("aws"));
        assert_eq!(sanitized.as_ref().map(|it| it.as_str()), realm, "{text:?}");
    }
    // A realm is cut off after 64 characters.
    assert_eq!(
        sanitize_realm(&"x".repeat(65), TagScheme::for_provider("aws"))
            .unwrap()
            .as_str(),
        "x".repeat(64)
    );
}

/// States in which `a` and `b` manage the same bucket. The realm fix is meant for emulators, so `a`
/// also has a VPC in the account `000000000000`, which shows that it uses one.
const STATES: &str = indoc! {"

    #- a/terraform.tfstate
    aws_vpc.emulated arn=arn:aws:ec2:us-east-1:000000000000:vpc/v
    aws_s3_bucket.x arn=arn:aws:s3:::logs
    #- b/terraform.tfstate
    aws_s3_bucket.y arn=arn:aws:s3:::logs
"};

/// Returns the `resource` block of a bucket, with `body` indented inside it. Blank lines and the
/// lines of the heredoc that one test uses (`x` and `EOT`) stay unindented.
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
        // Without `tags`, the argument is added.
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
        // The `=` signs are realigned as `terraform fmt` would do it.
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
        // If the entries use commas, the last one gets a comma too.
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
        // A multi-line value is not aligned with the new tag.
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
        // Other expressions are wrapped in `merge`, or an existing `merge` is extended.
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
    // The file has a byte order mark, `\r\n` line endings and a block indented with a tab.
    check_action(
        &format!(
            "#- a/main.tf\n\u{feff}\tresource \"aws_s3_bucket\" \"x$0\" {{\r\n\t  policy = 1\r\n\
             \r\n\t}}\r\n{STATES}"
        ),
        "Opt out",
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
fn fix_that_adds_a_tag_is_not_offered_where_the_tag_cannot_be_added_or_has_no_effect() {
    // Lists the fixes at the cursor that add a tag, by filtering out the others. Below, `[""; 0]`
    // is the empty list.
    let tag_fixes = |text: &str| {
        let mut titles = actions(&format!("#- a/main.tf\n{text}{STATES}"));
        titles.retain(|title| !title.starts_with("Ignore ") && !title.starts_with("Read "));
        titles
    };
    let block = |body: &str| bucket("x$0", body);
    // Normally there are two: the opt-out and the realm.
    assert_eq!(tag_fixes(&block("")).len(), 2);
    let declared = indoc! {r#"
        tags = {
          "gantrycd:resource-identity" = "x"
          "gantrycd:resource-identity-realm" = "x"
        }
    "#};
    for text in [
        // Both tags are already set.
        block(declared),
        // A one-line block can only hold one argument.
        block("").replace("{}", "{ policy = 1 }"),
        // The value is null, or has a syntax error.
        block("tags = null"),
        block("tags = )"),
    ] {
        assert_eq!(tag_fixes(&text), [""; 0], "{text}");
    }
    // JSON files aren't edited.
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
        assert_eq!(tag_fixes(&block(body)), [""; 0], "{body}");
    }
    let provider = indoc! {r#"
        provider "aws" {
          ignore_tags {
            key_prefixes = ["gantrycd:"]
          }
        }
    "#};
    assert_eq!(tag_fixes(&format!("{provider}{}", block(""))), [""; 0]);
    // The bucket has just been given a realm, which will resolve the duplicate once it is applied.
    let realm = r#"tags = { "gantrycd:resource-identity-realm" = "x" }"#;
    assert_eq!(tag_fixes(&block(realm)), [""; 0]);
    // This resource type doesn't support tags, so only the ignore comment is offered.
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

/// A realm in the module would be the same for both stacks, so it would not tell them apart.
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
