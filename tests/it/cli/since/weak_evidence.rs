//! Tests that assumptions and files that couldn't be read aren't treated as proof of a problem.

use indoc::{formatdoc, indoc};

use super::*;

#[test]
fn the_editor_does_not_warn_across_two_profiles() {
    for (profile, is_warning) in [("prod", false), ("dev", true)] {
        let repository =
            Repository::new(&[("dev", TOPIC), ("prod", TOPIC), ("reader", TOPIC_LOOKUP)]);
        repository.use_profile("dev", "dev");
        repository.use_profile("prod", "prod");
        repository.use_profile("reader", profile);
        repository.commit();
        repository.write("dev/main.tf", "\n");
        let shown = TestEditor::start(repository.root())
            .problems("dev/main.tf")
            .concat();
        assert_eq!(shown.contains("warning"), is_warning, "{shown}");
    }
}

#[test]
fn terragrunt_unit_is_treated_as_deleted_only_if_its_stack_file_was_fully_read() {
    let unit = indoc! {r#"
        unit "files" {
          source = "../units/store"
          path   = "files"
        }
    "#};
    let repository = Repository::new(&[("units/store", TOPIC), ("b", TOPIC_LOOKUP)]);
    repository.edit("units/store/main.tf", r#"= "sales""#, "= var.name");
    repository.write("units/store/variables.tf", "variable \"name\" {}\n");
    repository.write(
        "units/store/terragrunt.hcl",
        "inputs = { name = values.name }\n",
    );
    let unit = unit.replace('}', "  values = { name = \"sales\" }\n}");
    repository.write("live/terragrunt.stack.hcl", &unit);
    repository.write("shared/units.hcl", &unit);
    repository.commit();
    // None of these stack files can be evaluated completely, so the unit may still exist.
    for unread in [
        format!("{unit}uni\n"),
        formatdoc! {r#"
            {unit}unit "more" {{
              expansion {{ for_each = toset(["x"]) }}
            }}
        "#},
        "include \"more\" { path = \"../shared/units.hcl\" }\n".to_owned(),
        unit.replace(r#"= "files""#, r#"= get_env("P", "files")"#),
    ] {
        repository.write("live/terragrunt.stack.hcl", unread);
        let report = repository.run("check --since=HEAD --exclude=syntax");
        assert!(
            report.code == Some(0) && report.out.contains("live/terragrunt.stack.hcl"),
            "{report:?}"
        );
    }
    repository.write("live/terragrunt.stack.hcl", "\n");
    repository.delete_directory("units");
    assert_eq!(repository.new_findings(), ["warning missing-stack b"]);
}

#[test]
fn block_is_not_a_move_if_the_known_part_of_its_name_differs() {
    let parameter = |name: &str| {
        formatdoc! {r#"
            variable "env" {{}}
            resource "aws_ssm_parameter" "token" {{
              name = "{name}"
            }}
        "#}
    };
    for (name, count) in [("/new/${var.env}/token", 0), ("/${var.env}/token", 1)] {
        let repository = Repository::new(&[(
            "old",
            &format!("{TOPIC}{BUCKET}{}", parameter("/old/token")),
        )]);
        repository.delete_directory("old");
        repository.add_stack("new", &parameter(name));
        assert_eq!(repository.new_findings().len(), count, "{name}");
    }
}

#[test]
fn deleting_a_dns_record_breaks_a_health_check_but_not_a_certificate() {
    let record = indoc! {r#"
        resource "aws_route53_record" "api" {
          name = "api.shop.example"
          type = "A"
        }
    "#};
    for (user, argument, count) in [
        ("aws_acm_certificate", "domain_name", 0),
        ("aws_route53_health_check", "fqdn", 1),
    ] {
        let user = formatdoc! {r#"
            resource "{user}" "api" {{
              {argument} = "api.shop.example"
            }}
        "#};
        let repository = Repository::new(&[("a", record), ("b", &user)]);
        repository.write("a/main.tf", "\n");
        assert_eq!(repository.new_findings().len(), count, "{user}");
    }
}

#[test]
fn syntax_error_is_a_warning_only_if_a_stack_uses_the_file() {
    let repository = Repository::new(&[("a", TOPIC)]);
    repository.write(
        "templates/new/main.tf",
        indoc! {r#"
            module "m" {
              source = {{ source }}
            }
        "#},
    );
    assert_eq!(repository.new_findings(), ["information syntax"]);
    repository.write(
        "a/call.tf",
        indoc! {r#"
            module "m" {
              source = "../templates/new"
            }
        "#},
    );
    assert_eq!(repository.new_findings(), ["warning syntax"]);
}
