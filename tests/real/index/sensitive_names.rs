//! Tests that a resource name marked as sensitive in the state is still compared with other stacks,
//! but is neither printed nor published to the organization index.

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic_attributes};
use indoc::formatdoc;
use serde_json::{Value, json};

use crate::index::editor::{FIRST_BLOCK_LINE, IndexEditor};
use crate::index::{NO_FINDINGS, store_state, titles};

/// The sensitive name of the topic.
const SECRET: &str = "hidden-heron";

/// Returns a `resource` or `data` block for a topic whose name comes from a sensitive variable.
fn secret_topic(keyword: &str) -> String {
    formatdoc! {r#"
        {keyword} "aws_sns_topic" "t" {{
          name = var.name
        }}
        variable "name" {{
          sensitive = true
        }}
    "#}
}

/// Writes a stack with [`secret_topic`], whose state marks the attribute `marked` as sensitive.
/// Marking `policy` instead of `name` leaves the name visible in that state.
fn write_marked_topic(repository: &Repository, stack: &str, keyword: &str, marked: &str) {
    let prefix = if keyword == "data" { "data." } else { "" };
    let row = (
        &*format!("{prefix}aws_sns_topic.t"),
        topic_attributes(SECRET),
    );
    repository.write_applied_stack(stack, &secret_topic(keyword), &[row]);
    let path = format!("{stack}/terraform.tfstate");
    let mut state: Value = serde_json::from_str(&repository.read(&path)).unwrap();
    state["resources"][0]["instances"][0]["sensitive_attributes"] =
        json!([[{ "type": "get_attr", "value": marked }]]);
    repository.write(&path, state.to_string());
}

/// Creates a repository with one stack, whose state marks the topic's name as sensitive.
fn repository(name: &str, keyword: &str) -> Repository {
    let repository = Repository::new(name, Example::empty());
    write_marked_topic(&repository, &format!("live/{name}"), keyword, "name");
    repository.commit(FIRST_COMMIT);
    repository
}

#[test]
#[ignore = "needs PostgreSQL"]
fn name_marked_sensitive_in_one_state_is_hidden_from_all_output() {
    let index = Index::new();
    let web = repository("web", "resource");
    write_marked_topic(&web, "live/twin", "resource", "policy");
    write_marked_topic(&web, "live/reader", "data", "policy");
    let formats = |command, formats: &str| {
        Vec::from_iter(
            formats
                .split(' ')
                .map(|it| format!("{command} --format {it}")),
        )
    };
    let commands = [
        formats(
            "check",
            "text concise json sarif github gitlab markdown junit",
        ),
        formats("explain aws_sns_topic.t", "text json"),
        formats("export", "text json"),
        formats("graph", "html svg dot mermaid json"),
        formats("status", "text json"),
    ];
    for is_cached in [false, true] {
        if is_cached {
            store_state(&web, "live/web", "live/web");
        }
        for command in commands.iter().flatten() {
            let outcome = web.run("", &Vec::from_iter(command.split(' ')));
            assert!(
                outcome.code < 2 && !format!("{outcome:?}").contains(SECRET),
                "{command}: {outcome:?}"
            );
        }
        assert!(
            web.run("", &["check"])
                .stdout
                .contains("duplicate-identity")
        );
    }
    let mut editor = IndexEditor::start(&web, &index.url("reader"), "live/twin/main.tf");
    let diagnostics = json!(editor.expect_diagnostics());
    for text in [
        diagnostics.to_string(),
        editor.hover_line(FIRST_BLOCK_LINE),
        json!(editor.lenses()).to_string(),
    ] {
        assert!(!text.contains(SECRET), "{text}");
    }

    // If only another attribute is sensitive, the name is shown.
    web.remove(".gantrycd/state/live/web.json");
    write_marked_topic(&web, "live/web", "resource", "policy");
    assert!(web.run("", &["check"]).stdout.contains(SECRET));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn sensitive_name_is_published_as_a_hash_and_breaking_changes_are_still_found() {
    let index = Index::new();
    let (web, orders) = (repository("web", "resource"), repository("orders", "data"));
    let published = || index.sql("table visible_resource");
    write_marked_topic(&web, "live/web", "resource", "policy");
    index.publish(&web, &[]);
    assert!(published().contains(SECRET));
    write_marked_topic(&web, "live/web", "resource", "name");
    index.publish(&web, &[]);
    // The consumer spells out the name, which must match the redacted one in its state.
    let reader = secret_topic("data").replace("var.name", &format!("{SECRET:?}"));
    orders.write_blocks("live/orders", &reader);
    index.publish(&orders, &[]);
    assert!(!published().contains(SECRET), "{}", published());

    for checkout in [&web.fresh_clone(), &web] {
        assert_eq!(titles(&index.check(checkout, &[])), NO_FINDINGS);
        checkout.write_blocks("live/web", "");
        let report = index.check(checkout, &[]);
        assert_eq!(report["findings"][0]["code"], "breaks-reader", "{report:#}");
        assert!(!report.to_string().contains(SECRET));
    }

    let twin = repository("twin", "resource");
    write_marked_topic(&twin, "live/twin", "resource", "policy");
    index.publish(&twin, &[]);
    let listed = web
        .run(&index.url("auditor"), &["index", "duplicates"])
        .stdout;
    assert!(
        listed.ends_with("\n1 duplicate\n") && !listed.contains(SECRET),
        "{listed}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn hashed_id_in_the_index_is_a_duplicate_of_the_plain_id_in_local_state() {
    let index = Index::new();
    let web = repository("web", "resource");
    index.publish(&web, &[]);
    let clone = web.fresh_clone();
    write_marked_topic(&clone, "live/twin", "resource", "policy");
    let report = index.check(&clone, &["--only", "duplicate-identity"]);
    // The duplicate is reported in both stacks.
    assert_eq!(titles(&report).len(), 2, "{report:#}");
    assert!(!report.to_string().contains(SECRET));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn fresh_clone_finds_a_consumer_of_a_sensitive_name_in_its_own_repository() {
    let index = Index::new();
    let web = repository("web", "resource");
    write_marked_topic(&web, "live/reader", "data", "policy");
    let reader = secret_topic("data").replace("var.name", &format!("{SECRET:?}"));
    web.write_blocks("live/reader", &reader);
    web.commit(FIRST_COMMIT);
    index.publish(&web, &[]);
    let clone = web.fresh_clone();
    assert_eq!(titles(&index.check(&clone, &[])), NO_FINDINGS);
    clone.write_blocks("live/web", "");
    let report = index.check(&clone, &[]);
    assert_eq!(report["findings"][0]["code"], "breaks-reader", "{report:#}");
}
