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

fn with_applied_reader() -> Repository {
    let repository = Repository::new(&[("a", TOPIC), ("b", READER)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    repository
}

#[test]
fn another_region_of_the_provider_is_named_only_by_its_own_change() {
    let repository = with_applied_reader();
    let setup = repository.read("a/setup.tf");
    repository.write("a/setup.tf", setup.replace("eu-west-1", "eu-west-2"));
    let report = repository.run("check --since=HEAD").out;
    let touched = "a may replace aws_sns_topic.sales, which b uses (edited: provider)";
    assert!(report.contains(touched), "{report}");
    assert_eq!(list_unchecked(&repository).len(), 1);
    repository.commit();
    repository.write("a/more.tf", "locals { x = 1 }\n");
    assert_eq!(list_unchecked(&repository), NOTHING);
}

#[test]
fn a_removed_block_may_destroy_its_object_if_the_tool_is_unknown() {
    let repository = with_applied_reader();
    repository.write("a/main.tf", "removed {\n  from = aws_sns_topic.sales\n}\n");
    let report = repository.run("check --since=HEAD").out;
    assert!(
        report.contains("a may destroy aws_sns_topic.sales"),
        "{report}"
    );
}
