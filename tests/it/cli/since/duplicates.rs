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
fn giving_up_a_duplicate_warns_if_the_other_stack_has_applied_that_from_its_own_branch() {
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    // If `a` only declares the topic in this change, that is an unfinished move instead.
    for (base_of_a, has_no_owner) in [(TOPIC, true), (TOPIC_LOOKUP, false)] {
        let repository = Repository::new(&[("a", base_of_a), ("b", TOPIC)]);
        repository.import_state("a", &[("data.aws_sns_topic.sales", topic.clone())]);
        apply_topic(&repository, "b");
        repository.write("a/main.tf", TOPIC);
        repository.write("b/main.tf", format!("{TOPIC_LOOKUP}{REMOVED}"));
        let findings = repository.new_findings();
        assert_eq!(
            findings.contains(&NO_OWNER[0].to_owned()),
            has_no_owner,
            "{findings:?}"
        );
    }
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

#[test]
fn duplicate_that_rests_on_a_default_is_a_warning_until_the_values_are_declared() {
    let code =
        TOPIC.replace("= \"sales\"", "= var.name") + "variable \"name\" { default = \"sales\" }\n";
    let repository = Repository::new(&[("a", &code), ("b", "")]);
    repository.write("b/main.tf", &code);
    let with_severity = |it| ["a", "b"].map(|stack| format!("{it} duplicate-identity {stack}"));
    assert_eq!(repository.findings(""), with_severity("warning"));
    assert_eq!(repository.new_findings(), with_severity("warning"));
    // If the assumption is wrong, each stack has its own topic to keep.
    assert!(
        !repository
            .action_titles("b/main.tf")
            .contains("data source")
    );

    for (value, expected) in [("sales", &with_severity("error")[..]), ("other", &[])] {
        let block =
            |stack, value| format!("stack {stack:?} {{ variables = {{ name = {value:?} }} }}\n");
        repository.write("gantrycd.hcl", block("a", "sales") + &block("b", value));
        assert_eq!(repository.findings(""), expected);
    }
}

/// Returns a repository in which the change copies stack `dev` to `preview`. Both use one profile.
fn with_copied_stack() -> Repository {
    let repository = Repository::new(&[("dev", TOPIC)]);
    repository.use_profile("dev", "apps");
    repository.commit();
    repository.add_stack("preview", TOPIC);
    repository.use_profile("preview", "apps");
    repository
}

#[test]
fn copied_stack_with_the_same_credentials_and_names_is_a_warning() {
    let repository = with_copied_stack();
    let warning = "warning unknown-scope preview".to_owned();
    assert!(repository.new_findings().contains(&warning));

    apply_topic(&repository, "dev");
    assert_eq!(repository.new_findings(), [warning]);
    let [_, diagnostics] = repository.report_and_diagnostics();
    assert!(
        diagnostics.contains("warning unknown-scope"),
        "{diagnostics}"
    );
}

#[test]
fn copied_stack_passes_if_anything_suggests_another_account() {
    /// Commits a third stack with the same profile and names.
    fn add_prod(repository: &Repository) {
        repository.add_stack("prod", TOPIC);
        repository.use_profile("prod", "apps");
        repository.git("add prod");
        repository.git("commit prod --message=prod");
    }
    let signs: [fn(&Repository); 4] = [
        |it| it.edit("preview/setup.tf", "apps", "preview"),
        |it| it.edit("preview/setup.tf", "states", "preview-states"),
        add_prod,
        |it| {
            add_prod(it);
            apply_topic(it, "dev");
            let arn = TOPIC_ARN.replace("1111", "9999");
            it.import_state(
                "prod",
                &[(
                    "aws_sns_topic.sales",
                    json!({ "arn": arn, "name": "sales" }),
                )],
            );
        },
    ];
    for add_sign in signs {
        let repository = with_copied_stack();
        add_sign(&repository);
        let run = repository.run("check --since=HEAD");
        assert_eq!(run.code, Some(0), "{run:?}");
    }
}

#[test]
fn new_address_does_not_make_an_old_duplicate_new_but_another_copy_does() {
    let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC)]);
    let renamed = TOPIC.replace(r#""sales" {"#, r#""orders" {"#);
    let moved = "moved {\n  from = aws_sns_topic.sales\n  to = aws_sns_topic.orders\n}\n";
    for harmless in [
        TOPIC.replace('{', "{\n  count = 1"),
        renamed.clone() + moved,
    ] {
        repository.write("b/main.tf", &harmless);
        assert_eq!(repository.new_findings(), NOTHING, "{harmless}");
    }
    for copied in [TOPIC.replace('{', "{\n  count = 2"), renamed + TOPIC] {
        repository.write("b/main.tf", &copied);
        assert_eq!(
            repository.run("check --since=HEAD").code,
            Some(1),
            "{copied}"
        );
    }
}
