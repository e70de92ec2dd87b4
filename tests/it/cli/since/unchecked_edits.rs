//! A report names the edits that were not compared, and no other gap of the set-up.

use super::*;

const CALL: &str = "module \"m\" {\n  source = \"acme/topic/aws\"\n  name = local.name\n}\nlocals { name = \"one\" }\n";

fn list_unchecked(repository: &Repository) -> Vec<String> {
    let report = repository.run("check --since=HEAD").out;
    report
        .lines()
        .take_while(|line| !line.contains(". Compared "))
        .filter_map(|line| line.strip_prefix("Not compared "))
        .map(String::from)
        .collect()
}

#[test]
fn only_an_edit_with_a_gap_is_named() {
    let repository = Repository::new(&[
        ("a", &format!("{TOPIC}variable \"open\" {{}}\n")),
        ("b", CALL),
    ]);
    for (file, old, new, expected) in [
        (
            "a/main.tf",
            "  name",
            "  display_name = var.open\n  name",
            "",
        ),
        ("b/main.tf", "locals", "# A comment\nlocals", ""),
        (
            "a/main.tf",
            "= \"sales\"",
            "= var.open",
            "for lack of known values: aws_sns_topic.sales in a",
        ),
        (
            "a/main.tf",
            TOPIC,
            "",
            "with the unread modules of b: aws_sns_topic.sales in a",
        ),
        (
            "b/main.tf",
            "one",
            "two",
            "for lack of modules: module.m in b",
        ),
        ("b/main.tf", CALL, "", "for lack of modules: module.m in b"),
    ] {
        repository.edit(file, old, new);
        assert_eq!(list_unchecked(&repository).concat(), expected, "{new}");
        repository.git("checkout .");
    }
}

#[test]
fn unknown_instances_are_named() {
    let bucket = BUCKET.replace(
        "\"shop-logs\"",
        "each.key\n  for_each = convert([\"shop-logs\"], set(string))",
    );
    let repository = Repository::new(&[("a", &bucket)]);
    repository.import_state(
        "a",
        &[("aws_s3_bucket.logs[\"shop-logs\"]", behind::bucket("logs"))],
    );
    repository.edit("a/main.tf", "shop-logs", "shop-audit");
    assert_eq!(
        list_unchecked(&repository),
        ["for lack of known values: aws_s3_bucket.logs in a"]
    );
}

#[test]
fn a_reader_with_an_unknown_owner_is_named() {
    for (body, read) in [
        ("config_path = get_env(\"OWNER\")", "s"),
        (
            "expansion { for_each = toset([\"a\"]) }\n  config_path = \"../${each.key}\"",
            "s[\"a\"]",
        ),
    ] {
        let repository = Repository::new(&[
            ("a", "output \"arn\" { value = 1 }\n"),
            ("b", "variable \"arn\" {}\n"),
        ]);
        repository.write("a/terragrunt.hcl", "");
        repository.write("b/terragrunt.hcl", format!("dependency \"s\" {{\n  {body}\n}}\ninputs = {{ arn = dependency.{read}.outputs.arn }}\n"));
        repository.commit();
        repository.edit("a/main.tf", "arn", "id");
        assert_eq!(
            list_unchecked(&repository),
            ["with an unknown dependency of b: output.arn in a"]
        );
    }
}
