//! Tests that an object whose name is marked as sensitive in the state is still compared with other
//! stacks, but that the name is neither printed nor published to the organization index. Every
//! stack here manages or reads the same SNS topic, and a `twin` is a second stack that manages it.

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

/// How a state treats the topic's name.
#[derive(Clone, Copy)]
enum Name {
    Sensitive,
    /// Only an unrelated attribute is marked as sensitive.
    Visible,
}

/// Writes a stack that manages the topic (`resource`) or reads it (`data`), along with a state that
/// does or doesn't mark the topic's name as sensitive.
fn write_topic_stack(repository: &Repository, stack: &str, keyword: &str, name: Name) {
    let marked = match name {
        Name::Sensitive => "name",
        Name::Visible => "policy",
    };
    let prefix = if keyword == "data" { "data." } else { "" };
    let applied = (
        &*format!("{prefix}aws_sns_topic.t"),
        topic_attributes(SECRET),
    );
    repository.write_applied_stack(stack, &secret_topic(keyword), &[applied]);
    let path = format!("{stack}/terraform.tfstate");
    let mut state: Value = serde_json::from_str(&repository.read(&path)).unwrap();
    state["resources"][0]["instances"][0]["sensitive_attributes"] =
        json!([[{ "type": "get_attr", "value": marked }]]);
    repository.write(&path, state.to_string());
}

/// Creates a repository whose stack `live/{name}` manages the topic (`resource`) or reads it
/// (`data`). Its state marks the topic's name as sensitive.
fn repository(name: &str, keyword: &str) -> Repository {
    let repository = Repository::new(name, Example::empty());
    write_topic_stack(
        &repository,
        &format!("live/{name}"),
        keyword,
        Name::Sensitive,
    );
    repository.commit(FIRST_COMMIT);
    repository
}

#[test]
#[ignore = "needs PostgreSQL"]
fn object_name_marked_sensitive_in_one_state_is_hidden_from_all_output() {
    let index = Index::new();
    let web = repository("web", "resource");
    write_topic_stack(&web, "live/twin", "resource", Name::Visible);
    write_topic_stack(&web, "live/reader", "data", Name::Visible);
    // Returns one command line for each of the space-separated formats.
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
    // The mark must be honored both in a local state file and in cached state.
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
        // Hiding the name doesn't hide the duplicate.
        assert!(
            web.run("", &["check"])
                .stdout
                .contains("duplicate-identity")
        );
    }
    // The editor hides the name too, even in the stack whose own state doesn't mark it.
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
    write_topic_stack(&web, "live/web", "resource", Name::Visible);
    assert!(web.run("", &["check"]).stdout.contains(SECRET));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn sensitive_name_is_published_as_a_hash_and_breaking_changes_are_still_found() {
    let index = Index::new();
    let (web, orders) = (repository("web", "resource"), repository("orders", "data"));
    let published = || index.sql("table visible_resource");
    // The name is published in plain text at first, and disappears once it's marked.
    write_topic_stack(&web, "live/web", "resource", Name::Visible);
    index.publish(&web, &[]);
    assert!(published().contains(SECRET));
    write_topic_stack(&web, "live/web", "resource", Name::Sensitive);
    index.publish(&web, &[]);
    // Give the data source `name = "hidden-heron"` instead of the variable. That literal must still
    // match the redacted name in its state.
    let reader = secret_topic("data").replace("var.name", &format!("{SECRET:?}"));
    orders.write_blocks("live/orders", &reader);
    index.publish(&orders, &[]);
    assert!(!published().contains(SECRET), "{}", published());

    // Deleting the topic breaks the consumer, both without local state and with it.
    for checkout in [&web.fresh_clone(), &web] {
        assert_eq!(titles(&index.check(checkout, &[])), NO_FINDINGS);
        checkout.write_blocks("live/web", "");
        let report = index.check(checkout, &[]);
        assert_eq!(report["findings"][0]["code"], "breaks-reader", "{report:#}");
        assert!(!report.to_string().contains(SECRET));
    }

    // Another repository publishes the name in plain text. `index duplicates` matches it with the
    // hash, and still doesn't print it.
    let twin = repository("twin", "resource");
    write_topic_stack(&twin, "live/twin", "resource", Name::Visible);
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
fn duplicate_is_found_even_if_the_index_only_has_a_hash_of_its_id() {
    let index = Index::new();
    let web = repository("web", "resource");
    index.publish(&web, &[]);
    // The clone only knows `live/web` from the index, but has local state for the twin.
    let clone = web.fresh_clone();
    write_topic_stack(&clone, "live/twin", "resource", Name::Visible);
    let report = index.check(&clone, &["--only", "duplicate-identity"]);
    // The duplicate is reported in both stacks.
    assert_eq!(titles(&report).len(), 2, "{report:#}");
    assert!(!report.to_string().contains(SECRET));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn clone_without_state_reports_deleting_a_consumed_object_whose_name_is_sensitive() {
    let index = Index::new();
    let web = repository("web", "resource");
    write_topic_stack(&web, "live/reader", "data", Name::Visible);
    // Give the data source `name = "hidden-heron"` instead of the variable. That literal must match
    // the hash, which is all that `live/web` publishes.
    let reader = secret_topic("data").replace("var.name", &format!("{SECRET:?}"));
    web.write_blocks("live/reader", &reader);
    web.commit(FIRST_COMMIT);
    index.publish(&web, &[]);
    let clone = web.fresh_clone();
    assert_eq!(titles(&index.check(&clone, &[])), NO_FINDINGS);
    // Delete the topic.
    clone.write_blocks("live/web", "");
    let report = index.check(&clone, &[]);
    assert_eq!(report["findings"][0]["code"], "breaks-reader", "{report:#}");
}
