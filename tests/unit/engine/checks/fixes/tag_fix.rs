use gantrycd_checks::internals::sanitize_realm;
use gantrycd_identity::TagScheme;
use gantrycd_support::fixture::{actions, check_action};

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

const OTHER: &str = "\n#- a/terraform.tfstate\naws_vpc.emulated \
                     arn=arn:aws:ec2:us-east-1:000000000000:vpc/v\naws_s3_bucket.x \
                     arn=arn:aws:s3:::logs\n#- b/terraform.tfstate\naws_s3_bucket.y \
                     arn=arn:aws:s3:::logs\n";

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
    let opt_out = "\"gantrycd:resource-identity\" = \"null\"";
    for (before, after) in [
        ("", "\n  tags = {\n    OUT\n  }\n"),
        (
            "\n  policy = \"é\"\n",
            "\n  policy = \"é\"\n\n  tags = {\n    OUT\n  }\n",
        ),
        (
            "\n  tags = {\n    Name = \"logs\"\n    T    = 1 # one\n  }\n",
            "\n  tags = {\n    Name                         = \"logs\"\n    \
             T                            = 1 # one\n    OUT\n  }\n",
        ),
        (
            "\n  tags = {\n    a_key_that_is_longer_than_the_one_of_gantrycd = 1\n  }\n",
            "\n  tags = {\n    a_key_that_is_longer_than_the_one_of_gantrycd = 1\n    \
             \"gantrycd:resource-identity\"                  = \"null\"\n  }\n",
        ),
        (
            "\n  tags = {\n    Name = \"logs\",\n    T    = 1\n  }\n",
            "\n  tags = {\n    Name                         = \"logs\",\n    \
             T                            = 1,\n    OUT\n  }\n",
        ),
        (
            "\n  tags = {\n    list = [\n      1\n    ]\n  }\n",
            "\n  tags = {\n    list = [\n      1\n    ]\n    OUT\n  }\n",
        ),
        ("\n  tags = {}\n", "\n  tags = { OUT }\n"),
        ("\n  tags = { /* c */ }\n", "\n  tags = { /* c */ OUT }\n"),
        // Commas between entries are optional on separate lines.
        (
            "\n  tags = {\n    A = 1,\n    B = <<EOT\nx\nEOT\n  }\n",
            "\n  tags = {\n    A                            = 1,\n    B                            \
             = <<EOT\nx\nEOT\n    OUT\n  }\n",
        ),
        (
            "\n  tags = {\n    a_key_as_long_as_the_one_of_gantrycd = 1,\n    \
             b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,\n  }\n",
            "\n  tags = {\n    a_key_as_long_as_the_one_of_gantrycd = 1,\n    \
             b_key_as_long_as_the_one_of_gantrycd = 2 /* c */,\n    \
             \"gantrycd:resource-identity\"         = \"null\"\n  }\n",
        ),
        (
            "\n  tags = merge(\n    local.tags, {\n      A = 1\n  })\n",
            "\n  tags = merge(\n    local.tags, {\n      A                            = 1\n      \
             OUT\n  })\n",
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
            "\n  tags = merge(local.tags, {\n    Name                         = \"logs\"\n    \
             OUT\n  })\n",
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
        "Set the realm \"a\"",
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
    let declared = "\n  tags = {\n    \"gantrycd:resource-identity\" = \"x\"\n    \
                    \"gantrycd:resource-identity-realm\" = \"x\"\n  }\n";
    for body in [
        declared,
        " policy = 1 ",
        "\n  tags = null\n",
        "\n  tags = )\n",
    ] {
        assert_eq!(offered(&block(body)), [""; 0], "{body}");
    }
    let json = "{\"resource\": {\"aws_s3_bucket\": {\"x$0\": {}}}}";
    let in_json = format!("#- a/main.tf.json\n{json}{OTHER}");
    assert_eq!(actions(&in_json), [""; 0]);
    // The tag would never be applied, or an edit resolves the duplicate.
    for body in [
        "\n  lifecycle {\n    ignore_changes = [tags]\n  }\n",
        "\n  lifecycle {\n    ignore_changes = all\n  }\n",
    ] {
        assert_eq!(offered(&block(body)), [""; 0], "{body}");
    }
    let provider =
        "provider \"aws\" {\n  ignore_tags {\n    key_prefixes = [\"gantrycd:\"]\n  }\n}\n";
    assert_eq!(offered(&format!("{provider}{}", block(""))), [""; 0]);
    let realm = "\n  tags = { \"gantrycd:resource-identity-realm\" = \"x\" }\n";
    assert_eq!(offered(&block(realm)), [""; 0]);
    // The type has no tags.
    let alias = "#- a/main.tf\nresource \"aws_kms_alias\" \"x$0\" {}\n#- a/terraform.tfstate\n\
                 aws_kms_alias.x id=1 untaggable arn=arn:aws:kms:eu-west-1:111122223333:alias/x\n\
                 #- b/terraform.tfstate\naws_kms_alias.x \
                 arn=arn:aws:kms:eu-west-1:111122223333:alias/x untaggable\n"
        .replace("id=1 ", "");
    assert_eq!(actions(&alias).len(), 1);
}

#[test]
fn shared_module_is_opted_out_but_gets_no_realm() {
    let stack = |name: &str| {
        format!(
            "#- {name}/main.tf\nmodule \"m\" {{\n  source = \"../m\"\n}}\n#- \
             {name}/terraform.tfstate\nmodule.m.aws_s3_bucket.x arn=arn:aws:s3:::logs\n"
        )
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
