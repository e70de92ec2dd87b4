//! Tests that assumptions and files that couldn't be read aren't treated as proof of a problem.
//!
//! `Repository::new` commits each stack's `main.tf`, and later edits are the change under test.
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it.
//! `BUCKET` declares an S3 bucket. Findings are written as `SEVERITY CODE`, followed by their stack
//! if they have one.

use indoc::{formatdoc, indoc};

use super::*;

#[test]
fn editor_warns_about_a_deleted_topic_only_if_the_consumer_uses_the_same_aws_profile() {
    // Both `dev` and `prod` have the topic, and no account ID is known. Only the consumer's AWS
    // profile suggests which topic it reads, and the change deletes the one in `dev`. Each case is
    // the consumer's profile, and whether the editor warns.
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
    // A Terragrunt stack file generates this unit, whose topic stack `b` reads.
    let unit = indoc! {r#"
        unit "files" {
          source = "../units/store"
          path   = "files"
          values = { name = "sales" }
        }
    "#};
    let repository = Repository::new(&[("units/store", TOPIC), ("b", TOPIC_LOOKUP)]);
    repository.edit("units/store/main.tf", r#"= "sales""#, "= var.name");
    repository.write("units/store/variables.tf", "variable \"name\" {}\n");
    repository.write(
        "units/store/terragrunt.hcl",
        "inputs = { name = values.name }\n",
    );
    repository.write("live/terragrunt.stack.hcl", unit);
    repository.write("shared/units.hcl", unit);
    repository.commit();
    // None of these stack files can be evaluated completely, so the unit may still exist.
    for stack_file in [
        // A syntax error.
        format!("{unit}uni\n"),
        // An `expansion` block.
        formatdoc! {r#"
            {unit}unit "more" {{
              expansion {{ for_each = toset(["x"]) }}
            }}
        "#},
        // The unit has moved to an included file.
        "include \"more\" { path = \"../shared/units.hcl\" }\n".to_owned(),
        // The unit's path depends on an environment variable.
        unit.replace(r#"= "files""#, r#"= get_env("P", "files")"#),
    ] {
        repository.write("live/terragrunt.stack.hcl", stack_file);
        // The check passes, and names the file that it couldn't read.
        let report = repository.run("check --since=HEAD --exclude=syntax");
        assert!(
            report.code == Some(0) && report.out.contains("live/terragrunt.stack.hcl"),
            "{report:?}"
        );
    }
    // An empty file can be read in full, so now the unit really is gone.
    repository.write("live/terragrunt.stack.hcl", "\n");
    repository.delete_directory("units");
    assert_eq!(repository.new_findings(), ["warning missing-stack b"]);
}

#[test]
fn ssm_parameter_in_a_new_stack_is_treated_as_moved_only_if_its_name_could_match_the_deleted_one() {
    let parameter = |name: &str| {
        formatdoc! {r#"
            variable "env" {{}}
            resource "aws_ssm_parameter" "token" {{
              name = "{name}"
            }}
        "#}
    };
    // Each case is the new parameter's name and the number of findings. Only the second name could
    // evaluate to `/old/token`, which makes it a possible move.
    for (name, findings) in [("/new/${var.env}/token", 0), ("/${var.env}/token", 1)] {
        let repository = Repository::new(&[(
            "old",
            &format!("{TOPIC}{BUCKET}{}", parameter("/old/token")),
        )]);
        repository.delete_directory("old");
        repository.add_stack("new", &parameter(name));
        assert_eq!(repository.new_findings().len(), findings, "{name}");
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
    // A certificate merely names its domain, whereas a health check needs it to resolve. Each case
    // ends with the number of findings.
    for (resource_type, argument, findings) in [
        ("aws_acm_certificate", "domain_name", 0),
        ("aws_route53_health_check", "fqdn", 1),
    ] {
        let consumer = formatdoc! {r#"
            resource "{resource_type}" "api" {{
              {argument} = "api.shop.example"
            }}
        "#};
        let repository = Repository::new(&[("a", record), ("b", &consumer)]);
        repository.write("a/main.tf", "\n");
        assert_eq!(repository.new_findings().len(), findings, "{consumer}");
    }
}

#[test]
fn syntax_error_is_a_warning_only_if_a_stack_uses_the_file() {
    let repository = Repository::new(&[("a", TOPIC)]);
    // This is a scaffolding template with a placeholder, so it isn't valid HCL.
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
