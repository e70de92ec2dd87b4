//! Tests for names with unknown parts, without state. Neither `var.env` nor `var.team` has a value.
//!
//! Findings are listed as `SEVERITY CODE STACK`.

use indoc::formatdoc;

use super::*;

const VARIABLES: &str = indoc! {r#"
    variable "env" {}
    variable "team" {}
    variable "settings" { type = object({ env = string }) }
"#};

#[test]
fn deleting_a_topic_only_breaks_a_lookup_that_builds_the_same_name() {
    let short = r#""jobs-${substr(var.env, 0, 3)}""#;
    let plain = r#""jobs-${var.env}""#;
    for (owner, consumer, is_same) in [
        (short, short, true),
        (short, r#""jobs-${substr(var.team, 0, 3)}""#, false),
        (short, r#""jobs-${substr(var.env, 0, 4)}""#, false),
        (plain, r#"format("jobs-%s", var.env)"#, true),
        (plain, r#"join("-", compact(["jobs", "", var.env]))"#, true),
        (
            plain,
            r#"lower(replace("JOBS_${var.env}", "_", "-"))"#,
            true,
        ),
        (
            plain,
            r#"var.env == "prod" ? "jobs" : "jobs-${var.env}""#,
            true,
        ),
        (
            plain,
            r#"length(var.env) > 0 ? "jobs-${var.env}" : "jobs""#,
            true,
        ),
        (plain, r#"substr("jobs-${var.env}", 0, 64)"#, true),
        (plain, r#"substr("jobs-${var.env}", 0, 6)"#, false),
        (
            r#"title("jobs-${var.env}")"#,
            r#"title("jobs-${var.env}")"#,
            true,
        ),
        (plain, r#""jobs-${var.team}""#, false),
        (
            r#""jobs-${var.settings.env}""#,
            r#""jobs-${var.settings.env}""#,
            true,
        ),
        // The same code yields a different value in each stack.
        (r#""jobs-${uuid()}""#, r#""jobs-${uuid()}""#, false),
    ] {
        let topic =
            format!("{VARIABLES}resource \"aws_sns_topic\" \"jobs\" {{ name = {owner} }}\n");
        let lookup =
            format!("{VARIABLES}data \"aws_sns_topic\" \"jobs\" {{ name = {consumer} }}\n");
        let repository = Repository::new(&[("a", &topic), ("b", &lookup)]);
        repository.write("a/main.tf", VARIABLES);
        let expected = Vec::from_iter(is_same.then_some("warning breaks-reader a"));
        assert_eq!(repository.new_findings(), expected, "{owner} {consumer}");
    }
}

/// Returns a table called `name`, with a local and a resource that the name can refer to. A log group
/// is named after the table.
fn table(name: &str, parts: &str, keeper: &str) -> String {
    formatdoc! {r#"
        {VARIABLES}
        locals {{ joined = join("-", [for part in [{parts}] : part if part != ""]) }}
        resource "random_pet" "suffix" {{ separator = {keeper} }}
        resource "aws_dynamodb_table" "orders" {{
          name     = {name}
          hash_key = "id"
        }}
        resource "aws_cloudwatch_log_group" "orders" {{ name = aws_dynamodb_table.orders.name }}
    "#}
}

#[test]
fn partly_unknown_name_is_only_renamed_if_its_holes_keep_their_values() {
    enum Outcome {
        Loss,
        Listed,
        Unchanged,
    }
    let joined = |name, parts| table(name, parts, "var.env");
    let separated = |keeper| table("random_pet.suffix.separator", "", keeper);
    for (old, new, outcome) in [
        (
            joined("local.joined", "var.env"),
            joined(r#""${local.joined}-v2""#, "var.env"),
            Outcome::Loss,
        ),
        // The suffix only moves out of the local.
        (
            joined("local.joined", r#"var.env, "v2""#),
            joined(r#""${local.joined}-v2""#, "var.env"),
            Outcome::Listed,
        ),
        (
            joined(r#""${local.joined}-${random_pet.suffix.id}""#, "var.env"),
            joined(
                r#"format("%s-%s", local.joined, random_pet.suffix.id)"#,
                "var.env",
            ),
            Outcome::Unchanged,
        ),
        // The argument stays the same, but the value behind it doesn't.
        (separated("var.env"), separated("var.team"), Outcome::Listed),
    ] {
        let repository = Repository::new(&[("a", &old)]);
        repository.write("a/main.tf", &new);
        let report = repository.run("check --since HEAD --details").out;
        let is_listed = report.contains("may replace `aws_");
        let findings = repository.findings("--since=HEAD");
        match outcome {
            Outcome::Loss => assert_eq!(findings, ["warning data-loss a"; 2], "{new}"),
            Outcome::Listed | Outcome::Unchanged => assert_eq!(findings, NOTHING, "{new}"),
        }
        assert_eq!(
            is_listed,
            matches!(outcome, Outcome::Listed),
            "{new}\n{report}"
        );
    }
}
