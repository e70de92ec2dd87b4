use gantrycd_support::fixture::check;

#[test]
fn unclosed_delimiters() {
    check(
        r#"
#- a.tf
resource "aws_vpc" "quote" {
  cidr_block = "10.0.0.0/16
               ^^^^^^^^^^^^ syntax: This quote is not closed on its line. Note: values that depend on this code are unknown.
}
#- b.tf
resource "aws_vpc" "bracket" {
  tags = {
         ^ syntax: This bracket or brace is not closed.
    Name = "x"

resource "aws_vpc" "next" {}
#- c.tf
locals {
  x = [1, 2))
           ^ syntax
}
#- d.tf
locals {
  text = <<EOT
         ^^^^^ syntax: This heredoc has no end marker on a line of its own
    text
}
#- e.tf
/* not closed
^^^^^^^^^^^^^ syntax
resource "aws_vpc" "v" {}
"#,
    );
}

#[test]
fn unclosed_block_is_reported_at_its_brace() {
    for rest in ["", "\nresource \"aws_vpc\" \"next\" {}\n"] {
        check(&format!(
            "#- main.tf\nresource \"aws_vpc\" \"v\" {{\n                       ^ syntax: This \
             bracket or brace is not closed.\n  cidr_block = 1\n{rest}"
        ));
    }
}

#[test]
fn one_finding_for_each_block() {
    check(
        r#"
#- main.tf
locals {
  a = )
      ^ syntax: A value is missing here
  b = 1 +
  c = ]
}
resource "aws_vpc" "v" {
  cidr_block = = "x"
               ^ syntax
}
"#,
    );
}

#[test]
fn only_a_hint_for_terraform_0_11() {
    let old = "#- m/main.tf\nresource \"aws_vpc\" \"v\" {\n  tags {\n    a.b = 1\n  }\n}\n";
    let caller = |name: &str, version: &str| {
        format!(
            "#- {name}/main.tf\nterraform {{\nrequired_version = \"{version}\"\nbackend \"s3\" \
             {{}}\n}}\nmodule \"m\" {{ source = \"../m\" }}\n"
        )
    };
    for (callers, expected) in [
        (caller("a", "= 0.11.14"), "hint"),
        (caller("a", "~> 0.11.0"), "hint"),
        (caller("a", "< 0.12"), "hint"),
        (
            caller("a", "= 0.11.14").replace("../m", "shop/m/aws"),
            "hint",
        ),
        (caller("a", ">= 0.11"), "warning"),
        (caller("a", "~> 0.11"), "warning"),
        (caller("a", "= 0.11.14") + &caller("b", "~> 1.0"), "warning"),
    ] {
        let snapshot = gantrycd_support::fixture::Fixture::new(&(callers.clone() + old)).snapshot();
        let findings = gantrycd_checks::run(&snapshot, &Default::default());
        let severities = Vec::from_iter(findings.iter().map(|it| it.severity.as_str()));
        assert_eq!(severities, [expected], "{callers}");
    }
}

#[test]
fn invalid_json() {
    check(
        "#- main.tf.json\n{ \"resource\": [ }\n                ^ syntax: This is not a JSON \
         object\n",
    );
}

#[test]
fn one_finding_for_a_binary_file() {
    let text = "#- terraform.tfvars\n\0BINARY\0\u{1}{]\n\u{2}) ${\n\"x\n= =\n";
    let fixture = gantrycd_support::fixture::Fixture::new(text);
    let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
    assert_eq!(findings.len(), 1, "{findings:#?}");
}

/// Found in public repositories.
#[test]
fn silent_for_commented_out_blocks() {
    let old = "resource \"aws_vpc\" \"old\" {\n  tags = { \"gantrycd:resource-identity-realm\" = \
               \"a/b\" }\n}\n";
    for comment in [
        format!("/*\n{old}/*\n*/\n"),
        format!("/*\n{old}# see /* here\n*/\n"),
        format!("/*\n{old}*/locals {{}}\n"),
        format!("/*\n{old}*/# foo\n"),
        format!("locals {{}} /*\n{old} /* */\n"),
        format!("locals {{}}/*\n{old}*/\n"),
    ] {
        check(&format!(
            "#- main.tf\n{comment}resource \"aws_vpc\" \"new\" {{}}\n"
        ));
    }
}

#[test]
fn silent_for_valid_syntax() {
    check(
        r#"
#- main.tf
locals {
  twice  = { a = 1, a = 2 }
  lines  = [for x in [1] :
    x
    if x > 0]
  nested = [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]
  text   = <<-EOT
    it's "quoted" { and ( not closed
      EOT is not the end
    EOT
}
/* { */ # [
"#,
    );
}
