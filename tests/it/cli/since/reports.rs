//! Tests that a `check --since` report focuses on the change. It groups all the findings that one
//! edit causes into one *problem*, lists the edited objects that other stacks use, and only
//! mentions the limitations that are relevant to the change.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend, keyed by the stack's name, and an AWS provider for account 111122223333. `TOPIC`
//! declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it. Findings
//! are written as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};
use pulldown_cmark::{Event, Parser, Tag};
use serde_json::Value;

use super::{Repository, TOPIC, TOPIC_LOOKUP, json, remote_state};

const NETWORK: &str = indoc! {r#"
    resource "aws_vpc" "main" {
      cidr_block = "10.0.0.0/16"
    }
    resource "aws_subnet" "jobs" {
      vpc_id     = aws_vpc.main.id
      cidr_block = "10.0.1.0/24"
    }
"#};
/// The names of the four stacks that use the VPC and subnet in [`NETWORK`].
const CONSUMERS: [&str; 4] = ["billing", "data", "orders", "reports"];

/// The code of stack `data`. Other stacks read all of its objects except the table `private`.
const DATA_STACK: &str = indoc! {r#"
    locals {
      capacity = 5
    }
    resource "aws_dynamodb_table" "orders" {
      name          = "orders"
      read_capacity = local.capacity
      tags          = { Team = "data" }
    }
    resource "aws_dynamodb_table" "private" {
      name          = "private"
      read_capacity = 7
    }
    data "aws_iam_policy_document" "read" {
      statement {
        actions = ["s3:GetObject"]
      }
    }
    resource "aws_s3_bucket" "files" {
      bucket = "shop-files"
    }
    resource "aws_s3_bucket_policy" "files" {
      bucket = aws_s3_bucket.files.bucket
      policy = data.aws_iam_policy_document.read.json
    }
    output "id" {
      value = "first"
    }
"#};
const TABLE_LOOKUP: &str = indoc! {r#"
    data "aws_dynamodb_table" "orders" {
      name = "orders"
    }
"#};
const BUCKET_LOOKUP: &str = indoc! {r#"
    data "aws_s3_bucket" "files" {
      bucket = "shop-files"
    }
"#};

/// Commits a `network` stack with a VPC and a subnet, which all the [`CONSUMERS`] use, and caches
/// every state.
fn network() -> Repository {
    let repository = Repository::new(&[("network", NETWORK)]);
    let arn = |end: &str| format!("arn:aws:ec2:eu-west-1:111122223333:{end}");
    let vpc = json!({ "arn": arn("vpc/vpc-0a0a0a0a"), "id": "vpc-0a0a0a0a", "cidr_block": "10.0.0.0/16" });
    let subnet = json!({
        "arn": arn("subnet/subnet-0b0b0b0b"), "id": "subnet-0b0b0b0b", "vpc_id": "vpc-0a0a0a0a", "cidr_block": "10.0.1.0/24",
    });
    repository.import_state(
        "network",
        &[("aws_vpc.main", vpc), ("aws_subnet.jobs", subnet)],
    );
    for (number, stack) in CONSUMERS.into_iter().enumerate() {
        let code = indoc! {r#"
            resource "aws_security_group" "app" {
              vpc_id = "vpc-0a0a0a0a"
            }
            resource "aws_instance" "app" {
              subnet_id = "subnet-0b0b0b0b"
            }
        "#};
        repository.add_stack(stack, code);
        let group = json!({ "arn": arn(&format!("security-group/sg-0c0c0c0{number}")), "vpc_id": "vpc-0a0a0a0a" });
        let instance = json!({ "arn": arn(&format!("instance/i-0d0d0d0{number}")), "subnet_id": "subnet-0b0b0b0b" });
        repository.import_state(
            stack,
            &[
                ("aws_security_group.app", group),
                ("aws_instance.app", instance),
            ],
        );
    }
    repository.commit();
    repository
}

/// Commits stack `data` with the code in [`DATA_STACK`], two stacks that read its table, and one
/// that reads its bucket and its output.
fn tables() -> Repository {
    let web = [BUCKET_LOOKUP, &remote_state("data")].concat();
    Repository::new(&[
        ("data", DATA_STACK),
        ("shop", TABLE_LOOKUP),
        ("reports", TABLE_LOOKUP),
        ("web", &web),
    ])
}

impl Repository {
    /// Returns the output of `check --since=HEAD` with these options.
    pub(super) fn report(&self, options: &str) -> String {
        self.run(format!("check --since=HEAD {options}").trim_end())
            .out
    }

    /// Returns the lines in the report's "This change affects" section, which lists the edited
    /// objects that other stacks use. The JSON report calls them `touched`.
    pub(super) fn touched(&self) -> Vec<String> {
        let report = self.report("");
        let lines = report
            .lines()
            .skip_while(|line| !line.starts_with("This change affects"));
        let lines = lines.skip(1).take_while(|line| !line.is_empty());
        lines.map(|line| line.trim().to_owned()).collect()
    }
}

#[test]
#[ignore = "slow"]
fn vpc_replacement_that_breaks_four_stacks_is_reported_as_one_problem_in_every_format() {
    let repository = network();
    repository.edit("network/main.tf", "10.0.0.0/16", "10.9.0.0/16");
    for format in ["text", "markdown", "github"] {
        let report = repository
            .report(&format!("--format={format}"))
            // GitHub annotations escape their line breaks.
            .replace("%0A", "\n");
        // Markdown folds its details away, so only the text before them has to be short.
        let visible = report.split("<details>").next().unwrap();
        assert!(visible.split_whitespace().count() <= 300, "{report}");
        assert_eq!(visible.matches("The next apply").count(), 1, "{report}");
        for name in CONSUMERS
            .into_iter()
            .chain(["replaces a VPC", "aws_vpc.main"])
        {
            assert!(visible.contains(name), "{name}: {report}");
        }
    }
    // The only annotation is on the edited `cidr_block`.
    let annotations = repository.report("--format=github");
    assert!(
        annotations.starts_with("::warning file=network/main.tf,line=2,"),
        "{annotations}"
    );
    assert_eq!(annotations.lines().count(), 1);
    // Replacing the VPC also replaces its subnet, which only the details mention.
    for options in ["--details", "--format=markdown"] {
        assert!(
            repository.report(options).contains("aws_subnet.jobs"),
            "{options}"
        );
    }

    // JSON keeps the findings for the VPC and the subnet apart, but puts them in one group.
    let report = json(&repository.run("check --since=HEAD --format=json"));
    let findings = report["findings"].as_array().unwrap();
    assert_eq!(
        (findings.len(), &report["summary"]["warnings"]),
        (2, &json!(2))
    );
    assert_eq!(findings[0]["group"], findings[1]["group"]);
    assert_ne!(findings[0]["title"], findings[1]["title"]);

    // The comments that the report suggests accept both findings.
    repository.accept_from_report();
    assert_eq!(repository.run("check --since=HEAD").code, Some(0));
}

#[test]
fn rename_and_deletion_in_one_file_get_github_annotations_on_their_own_lines() {
    // Stack `a` has the topics `sales` and `stock`, which stacks `b` and `c` read.
    let for_stock = |code: &str| code.replace("sales", "stock");
    let owner = format!("{TOPIC}\n{}", for_stock(TOPIC));
    let repository = Repository::new(&[
        ("a", &owner),
        ("b", TOPIC_LOOKUP),
        ("c", &for_stock(TOPIC_LOOKUP)),
    ]);
    // Rename the topic `sales` to `other`, and put an empty `locals` block where `stock` was.
    repository.write(
        "a/main.tf",
        format!("{}\nlocals {{}}\n", TOPIC.replace("= \"sales", "= \"other")),
    );
    let annotations = repository.report("--format=github");
    // Line 2 is the edited name, and line 5 is where the second topic started.
    let places = Vec::from_iter(
        annotations
            .lines()
            .map(|line| line.split(",endLine").next().unwrap()),
    );
    assert_eq!(
        places,
        [
            "::warning file=a/main.tf,line=2",
            "::warning file=a/main.tf,line=5"
        ]
    );
}

#[test]
#[ignore = "slow"]
fn updated_object_is_listed_with_its_consumers_without_failing_the_check() {
    let table = "stack `data` updates `aws_dynamodb_table.orders`, which stacks `reports` and \
                 `shop` use (edited: `read_capacity`)";
    let bucket = "stack `data` updates `aws_s3_bucket.files`, which stack `web` uses (edited: \
                  `aws_s3_bucket_policy.files`)";
    // Each case is an edit, and the lines expected under "This change affects".
    for (old, new, expected) in [
        ("capacity = 5", "capacity = 6", &[table][..]),
        // The policy document feeds the bucket's policy, so editing it updates the bucket.
        ("s3:GetObject", "s3:ListBucket", &[bucket]),
        // The value of the output `id` changes.
        (
            "first",
            "second",
            &["stack `data` changes output `id`, which stack `web` reads"],
        ),
        // An object that nobody else uses, a tag, and an equivalent expression aren't listed.
        ("capacity = 7", "capacity = 8", &[]),
        (r#"Team = "data""#, r#"Team = "sales""#, &[]),
        ("= local.capacity", "= 5 # as before", &[]),
    ] {
        let repository = tables();
        repository.edit("data/main.tf", old, new);
        assert_eq!(repository.touched(), expected, "{new}");
        assert_eq!(
            repository.run("check --since=HEAD --fail-on=hint").code,
            Some(0)
        );
        let report = json(&repository.run("check --since=HEAD --format=json"));
        assert_eq!(report["touched"].as_array().unwrap().len(), expected.len());
    }
}

#[test]
#[ignore = "slow"]
fn text_report_only_prints_limitations_that_could_hide_an_effect_of_the_change() {
    let repository = tables();
    // These edits produce no findings, so every line but the totals describes a limitation.
    let limitations = || {
        let report = repository.report("");
        let lines = report.lines().filter(|line| !line.starts_with("0 errors"));
        Vec::from_iter(lines).join("\n")
    };
    assert_eq!(limitations(), "");

    // No stack has state, but that doesn't matter for these two edits.
    repository.write("data/topic.tf", TOPIC);
    repository.edit("data/main.tf", "capacity = 7", "capacity = 8");
    assert_eq!(limitations(), "");

    // A topic with an unknown name can't be compared with other stacks. Adding it destroys nothing,
    // so the report only says how to have it checked, and `--details` names it.
    repository.edit("data/topic.tf", r#"= "sales""#, "= var.name");
    repository.write("data/variables.tf", "variable \"name\" {}\n");
    let listed = limitations();
    assert!(listed.contains("`var_files`"), "{listed}");
    assert_eq!(listed.lines().count(), 1, "{listed}");
    let details = repository.report("--details");
    assert!(details.contains("adds `aws_sns_topic.sales`"), "{details}");
    for remedy in ["`gantrycd-ls refresh --all`", "`var_files`"] {
        assert!(details.contains(remedy), "{details}");
    }

    // The JSON report lists every limitation, even when nothing has changed.
    repository.commit();
    let report = json(&repository.run("check --since=HEAD --format=json"));
    // That list is called `gaps`, and its second entry applies to all four stacks.
    assert_eq!(report["summary"]["coverage"]["gaps"][1]["stacks"], 4);
}

#[test]
fn deleting_an_unused_table_is_reported_as_data_loss_even_without_state() {
    let repository = tables();
    let private = indoc! {r#"
        resource "aws_dynamodb_table" "private" {
          name          = "private"
          read_capacity = 7
        }
    "#};
    repository.edit("data/main.tf", private, "");
    assert_eq!(
        repository.findings("--since=HEAD"),
        ["warning data-loss data"]
    );
    let report = repository.report("");
    // The deleted block started on line 9.
    assert!(
        report.contains("--> data/main.tf:9\n")
            && report.contains("assumes that `HEAD` is deployed"),
        "{report}"
    );
}

#[test]
#[ignore = "slow"]
fn edit_to_a_module_that_500_stacks_call_is_reported_as_one_problem() {
    let module = indoc! {r#"
        variable "name" {}
        resource "aws_sns_topic" "events" {
          name = "${var.name}-events"
        }
        resource "aws_sqs_queue" "jobs" {
          name          = "${var.name}-jobs"
          delay_seconds = 1
        }
    "#};
    let repository = Repository::new(&[]);
    repository.write("modules/service/main.tf", module);
    let mut lookups = String::new();
    for number in 0..500 {
        let call = formatdoc! {r#"
            module "service" {{
              source = "../modules/service"
              name   = "s{number}"
            }}
        "#};
        // Unless it's escaped, this name renders as a link, HTML, emphasis, a mention and an issue.
        repository.add_stack(&format!("[x](y) <b>*{number}* @all #1"), &call);
        lookups += &formatdoc! {r#"
            data "aws_sns_topic" "s{number}" {{
              name = "s{number}-events"
            }}
            data "aws_sqs_queue" "s{number}" {{
              name = "s{number}-jobs"
            }}
        "#};
    }
    repository.add_stack("![hub](z)", &lookups);
    repository.commit();
    // Rename every topic, and update every queue in place by raising `delay_seconds`.
    repository.write(
        "modules/service/main.tf",
        module.replace("-events", "-news").replace("= 1", "= 2"),
    );

    // Print Markdown, and write two more formats to the files `annotations` and `report`.
    let options = "--format=markdown --report=github=annotations --report=json=report";
    let markdown = repository.report(options);
    // This is GitHub's size limit for a comment.
    assert!(markdown.chars().count() < 65_536, "{}", markdown.len());
    assert_eq!(
        markdown
            .matches("The next applies in 500 stacks replace 500 topics")
            .count(),
        1,
        "{markdown}"
    );
    // A long list shows its first 10 entries, and folds the rest away.
    assert!(
        markdown.contains("<summary>490 more</summary>"),
        "{markdown}"
    );
    // No stack name may turn into markup. The only HTML is the report's own `<details>`.
    for event in Parser::new(&markdown) {
        match event {
            Event::Start(Tag::Link { .. } | Tag::Image { .. } | Tag::Emphasis) => {
                panic!("{event:?}")
            }
            Event::Html(html) | Event::InlineHtml(html) => {
                assert!(html.contains("details>"), "{html}")
            }
            Event::Text(text) => assert!(!text.contains("@all") && !text.contains("#1"), "{text}"),
            _ => {}
        }
    }
    // Line 3 of the module is the topic's name.
    let annotations = repository.read("annotations");
    assert!(
        annotations.starts_with("::warning file=modules/service/main.tf,line=3,"),
        "{annotations}"
    );
    assert!(
        annotations.lines().count() == 1 && annotations.len() < 4096,
        "{annotations}"
    );
    let report: Value = serde_json::from_str(&repository.read("report")).unwrap();
    assert_eq!(report["findings"].as_array().unwrap().len(), 500);
}

#[test]
fn new_backend_key_in_a_terragrunt_root_file_is_one_problem_for_all_units() {
    let repository = Repository::new(&[]);
    let root = indoc! {r#"
        remote_state {
          backend = "s3"
          config = {
            bucket = "states"
            key    = "old/${path_relative_to_include()}"
            region = "eu-west-1"
          }
        }
    "#};
    repository.write("root.hcl", root);
    repository.write(
        "modules/topic/main.tf",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
            resource "aws_sns_topic" "t" {}
        "#},
    );
    for unit in CONSUMERS {
        let code = indoc! {r#"
            include {
              path = find_in_parent_folders("root.hcl")
            }
            terraform {
              source = "../modules/topic"
            }
        "#};
        repository.write(&format!("{unit}/terragrunt.hcl"), code);
    }
    repository.commit();
    // This edits `key`, on line 5.
    repository.edit("root.hcl", "old/", "new/");
    let annotations = repository.report("--format=github");
    assert!(
        annotations.starts_with("::warning file=root.hcl,line=5,"),
        "{annotations}"
    );
    assert_eq!(annotations.lines().count(), 1, "{annotations}");
    assert!(
        CONSUMERS.iter().all(|unit| annotations.contains(unit)),
        "{annotations}"
    );
}

#[test]
fn findings_about_the_same_topic_name_are_grouped_into_one_problem() {
    // Two resources, `sales` and `again`, that both declare the topic `sales`.
    let twice = TOPIC.to_owned() + &TOPIC.replacen("sales", "again", 1);
    let other = TOPIC.replace("sales", "stock");
    // Each case is the stacks, the finding code, and how often it appears in the default report and
    // with `--details`.
    for (stacks, code, problems, findings) in [
        // One stack declares the topic twice.
        (&[("a", &*twice)][..], "[duplicate-in-stack]", 1, 2),
        // Three stacks declare it, and may or may not share an account.
        (
            &[("a", TOPIC), ("b", TOPIC), ("c", TOPIC)],
            "[unknown-scope]",
            1,
            3,
        ),
        // Two different topic names make two problems.
        (
            &[("a", TOPIC), ("b", TOPIC), ("c", &other), ("d", &other)],
            "[unknown-scope]",
            2,
            4,
        ),
    ] {
        let repository = Repository::new(stacks);
        // Comment out the account ID, so that the account is unknown.
        for (name, _) in stacks {
            repository.edit(&format!("{name}/setup.tf"), "allowed_account_ids", "#");
        }
        let [text, details] = ["check", "check --details"].map(|it| repository.run(it).out);
        assert_eq!(text.matches(code).count(), problems, "{text}");
        // A problem that spans three stacks names the third one instead of being repeated.
        let spans_three_stacks = findings == 3;
        assert_eq!(
            text.contains("the same problem occurs in stack `c`"),
            spans_three_stacks,
            "{text}"
        );
        assert_eq!(details.matches(code).count(), findings, "{details}");
        assert_eq!(repository.findings("").len(), findings);
    }
}

#[test]
#[ignore = "slow"]
fn sarif_and_gitlab_reports_locate_a_breaking_change_at_the_edit() {
    for (edited, line) in [
        // A rename is located at the `name` argument.
        (TOPIC.replace(r#"= "sales""#, r#"= "orders""#), 2),
        // A deletion is located where the block started.
        ("\n".to_owned(), 1),
    ] {
        let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC_LOOKUP)]);
        repository.write("a/main.tf", edited);
        let [sarif, gitlab] = ["sarif", "gitlab"]
            .map(|it| json(&repository.run(&format!("check --since=HEAD --format={it}"))));
        let location = &sarif["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
        assert_eq!(location["artifactLocation"]["uri"], "a/main.tf");
        assert_eq!(location["region"]["startLine"], line);
        assert_eq!(gitlab[0]["location"]["path"], "a/main.tf");
    }
}

#[test]
fn move_between_stacks_is_reported_in_the_file_that_lost_the_block() {
    let bucket = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          bucket = "photos"
        }
    "#};
    let repository = Repository::new(&[("a", &format!("{bucket}{TOPIC}")), ("b", "")]);
    repository.write("a/main.tf", TOPIC);
    repository.write("b/main.tf", bucket);
    assert_eq!(
        repository.new_findings(),
        ["warning unfinished-move a", "warning unfinished-move b"]
    );
    // The block is gone from stack `a`, but the report must not point at its backend instead.
    for options in ["", "--format=markdown", "--format=github"] {
        let report = repository.report(options);
        assert!(
            report.contains("a/main.tf") && !report.contains("setup.tf"),
            "{report}"
        );
    }
}

#[test]
fn assumption_that_the_base_revision_is_deployed_is_printed_once_per_report() {
    // Stack `a` has the topics `news` and `sales`, and stack `b` reads both.
    let other = |text: &str| text.replace("sales", "news");
    let repository = Repository::new(&[
        ("a", &(other(TOPIC) + TOPIC)),
        ("b", &(other(TOPIC_LOOKUP) + TOPIC_LOOKUP)),
    ]);
    // Rename the topics to `new-news` and `new-sales`. Without state, both findings assume that
    // `HEAD` is deployed.
    repository.write(
        "a/main.tf",
        (other(TOPIC) + TOPIC).replace("= \"", "= \"new-"),
    );
    let report = repository.report("");
    assert_eq!(
        report.matches("warning[breaks-reader]").count(),
        2,
        "{report}"
    );
    for report in [report, repository.report("--format=markdown")] {
        assert_eq!(report.matches("is deployed").count(), 1, "{report}");
        // The summary of how many resources were compared describes the whole repository, so a
        // report on one change omits it.
        assert!(!report.contains("Compared"), "{report}");
    }
    // Each annotation is read on its own, so each repeats the assumption.
    let annotations = repository.report("--format=github");
    assert_eq!(
        annotations.matches("is deployed").count(),
        2,
        "{annotations}"
    );
}
