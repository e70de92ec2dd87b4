use gantrycd_checks::internals::sanitize_realm;
use gantrycd_identity::TagScheme;
use gantrycd_support::fixture::{actions, check_action};
use indoc::{formatdoc, indoc};

#[test]
fn invalid_texts_become_realms() {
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

const OTHER: &str = indoc! {"

    #- a/terraform.tfstate
    aws_vpc.emulated arn=arn:aws:ec2:us-east-1:000000000000:vpc/v
    aws_s3_bucket.x arn=arn:aws:s3:::logs
    #- b/terraform.tfstate
    aws_s3_bucket.y arn=arn:aws:s3:::logs
"};

/// Checks that the fix replaces the body `before` by `after`.
fn check_fix(title: &str, before: &str, after: &str) {
    let block =
        |name: &str, body: &str| format!("resource \"aws_s3_bucket\" \"{name}\" {{{body}}}\n");
    check_action(
        &format!("#- a/main.tf\n{}{OTHER}", block("x$0", before)),
        title,
        &format!("{}\n", block("x", after)),
    );
}

#[test]
fn opt_out_in_all_forms_of_tags() {
    let opt_out = r#""gantrycd:resource-identity" = "null""#;
    for (before, after) in [
        ("", "\n  tags = {\n    OUT\n  }\n"),
        (
            "\n  policy = \"é\"\n",
            "\n  policy = \"é\"\n\n  tags = {\n    OUT\n  }\n",
        ),
        (
            "\n  tags = {\n    Name = \"logs\"\n    T    = 1 # one\n  }\n",
            r#"
  tags = {
    Name                         = "logs"
    T                            = 1 # one
    OUT
  }
"#,
        ),
        (
            "\n  tags = {\n    a_key_that_is_longer_than_the_one_of_gantrycd = 1\n  }\n",
            r#"
  tags = {
    a_key_that_is_longer_than_the_one_of_gantrycd = 1
    "gantrycd:resource-identity"                  = "null"
  }
"#,
        ),
        (
            "\n  tags = {\n    Name = \"logs\",\n    T    = 1\n  }\n",
            r#"
  tags = {
    Name                         = "logs",
    T                            = 1,
    OUT
  }
"#,
        ),
        (
            "\n  tags = {\n    list = [\n      1\n    ]\n  }\n",
            "\n  tags = {\n    list = [\n      1\n    ]\n    OUT\n  }\n",
        ),
        ("\n  tags = {}\n", "\n  tags = { OUT }\n"),
        ("\n  tags = { /* c */ }\n", "\n  tags = { /* c */ OUT }\n"),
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
            r"
  tags = {
    a_key_as_long_as_the_one_of_gantrycd = 1,
    b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,
  }
",
            r#"
  tags = {
    a_key_as_long_as_the_one_of_gantrycd = 1,
    b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,
    "gantrycd:resource-identity"         = "null"
  }
"#,
        ),
        (
            "\n  tags = merge(\n    local.tags, {\n      A = 1\n  })\n",
            r"
  tags = merge(
    local.tags, {
      A                            = 1
      OUT
  })
",
        ),
        (
            "\n  tags = { Name = \"logs\" }\n",
            "\n  tags = { Name = \"logs\", OUT }\n",
        ),
        (
            "\n  tags = local.tags\n",
            "\n  tags = merge(local.tags, { OUT })\n",
        ),
        (
            "\n  tags = merge(local.tags, var.more)\n",
            "\n  tags = merge(local.tags, var.more, { OUT })\n",
        ),
        (
            "\n  tags = merge(local.tags, {\n    Name = \"logs\"\n  })\n",
            r#"
  tags = merge(local.tags, {
    Name                         = "logs"
    OUT
  })
"#,
        ),
        (
            "\n  tags = true ? local.tags : {}\n",
            "\n  tags = merge(true ? local.tags : {}, { OUT })\n",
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
             \r\n\t}}\r\n{OTHER}"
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
        "\n  tags = {\n    \"gantrycd:resource-identity-realm\" = \"a\"\n  }\n",
    );
}

#[test]
fn no_fix_without_a_safe_effect() {
    let offered = |text: &str| {
        let mut titles = actions(&format!("#- a/main.tf\n{text}{OTHER}"));
        titles.retain(|title| !title.starts_with("Ignore ") && !title.starts_with("Read "));
        titles
    };
    let block = |body: &str| format!("resource \"aws_s3_bucket\" \"x$0\" {{{body}}}\n");
    assert_eq!(offered(&block("")).len(), 2);
    let declared = r#"
  tags = {
    "gantrycd:resource-identity" = "x"
    "gantrycd:resource-identity-realm" = "x"
  }
"#;
    for body in [
        declared,
        " policy = 1 ",
        "\n  tags = null\n",
        "\n  tags = )\n",
    ] {
        assert_eq!(offered(&block(body)), [""; 0], "{body}");
    }
    let json = r#"{"resource": {"aws_s3_bucket": {"x$0": {}}}}"#;
    let in_json = format!("#- a/main.tf.json\n{json}{OTHER}");
    assert_eq!(actions(&in_json), [""; 0]);
    // The tag would never be applied, or an edit resolves the duplicate.
    for body in [
        "\n  lifecycle {\n    ignore_changes = [tags]\n  }\n",
        "\n  lifecycle {\n    ignore_changes = all\n  }\n",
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
    let realm = "\n  tags = { \"gantrycd:resource-identity-realm\" = \"x\" }\n";
    assert_eq!(offered(&block(realm)), [""; 0]);
    // The type has no tags.
    let alias = indoc! {r#"
        #- a/main.tf
        resource "aws_kms_alias" "x$0" {}
        #- a/terraform.tfstate
        aws_kms_alias.x id=1 untaggable arn=arn:aws:kms:eu-west-1:111122223333:alias/x
        #- b/terraform.tfstate
        aws_kms_alias.x arn=arn:aws:kms:eu-west-1:111122223333:alias/x untaggable
    "#}
    .replace("id=1 ", "");
    assert_eq!(actions(&alias).len(), 1);
}

#[test]
fn shared_module_is_opted_out_but_gets_no_realm() {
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
