//! Tests how a duplicate is resolved: the advice that each of its stacks gets, what happens if all of
//! them follow it, and how the severity depends on the evidence.
//!
//! `TOPIC` declares the topic `sales`, and `TOPIC_LOOKUP` reads it. Findings are listed as
//! `SEVERITY CODE STACK`.

use std::collections::BTreeSet;

use indoc::indoc;

use super::behind::branch_behind_main;
use super::*;

const REMOVED: &str = indoc! {"
    removed {
      from = aws_sns_topic.sales
      lifecycle {
        destroy = false
      }
    }
"};

const NO_OWNER: [&str; 1] = ["warning duplicate-identity b"];

fn apply_topic(repository: &Repository, stack: &str) {
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state(stack, &[("aws_sns_topic.sales", topic)]);
}

#[test]
fn three_owners_get_the_same_help_and_a_fix_that_keeps_either_of_the_others() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC), ("c", TOPIC)]);
    for stack in ["a", "b", "c"] {
        apply_topic(&repository, stack);
    }
    let problems = TestEditor::start(repository.root()).all_problems();
    let helps: BTreeSet<_> = problems
        .iter()
        .map(|it| it.split_once("help: "))
        .map(|it| it.unwrap().1)
        .collect();
    assert_eq!((problems.len(), helps.len()), (3, 1), "{problems:?}");
    let titles = repository.action_titles("c/main.tf");
    assert!(
        titles.starts_with("[\"Replace with a data source, and keep it in stack `a` or `b`\""),
        "{titles}"
    );
}

#[test]
fn giving_up_a_duplicate_in_both_stacks_warns_without_state() {
    let released = format!("{TOPIC_LOOKUP}{REMOVED}");
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC)]);
    repository.write("a/main.tf", &released);
    assert_eq!(repository.new_findings(), NOTHING);

    // In one change.
    repository.write("b/main.tf", &released);
    assert_eq!(
        repository.new_findings(),
        ["warning duplicate-identity a", NO_OWNER[0]]
    );

    // In two.
    repository.git("commit a --message=release");
    assert_eq!(repository.new_findings(), NO_OWNER);
}

#[test]
fn branch_that_gives_up_a_duplicate_warns_if_main_has_given_it_up_since() {
    let repository = branch_behind_main(&[("a", TOPIC), ("b", TOPIC)], |main| {
        main.write("a/main.tf", "");
    });
    repository.import_state("a", &[]);
    apply_topic(&repository, "b");
    repository.write("b/main.tf", REMOVED);
    let findings = repository.findings("--since=origin/main");
    assert!(findings.contains(&NO_OWNER[0].to_owned()), "{findings:?}");
}

#[test]
fn baseline_of_a_duplicate_does_not_hide_that_both_stacks_give_it_up() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC)]);
    for stack in ["a", "b"] {
        apply_topic(&repository, stack);
    }
    repository.write("a/main.tf", REMOVED);
    repository.run("check --write-baseline=known.json");
    repository.write("b/main.tf", REMOVED);
    assert_eq!(repository.run("check --baseline=known.json").code, Some(1));
}
