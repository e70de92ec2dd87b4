//! Tests that a name marked as sensitive in the state is still compared, but is neither printed nor
//! published.

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic_attributes};
use indoc::formatdoc;
use serde_json::{Value, json};

use crate::index::editor::IndexEditor;
use crate::index::{NO_FINDINGS, store_state, titles};

const SECRET: &str = "hidden-heron";

/// Starts in line 7.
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

/// Writes a stack whose state marks one attribute of the topic.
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

fn repository(name: &str, keyword: &str) -> Repository {
    let repository = Repository::new(name, Example::empty());
    write_marked_topic(&repository, &format!("live/{name}"), keyword, "name");
    repository.commit(FIRST_COMMIT);
    repository
}

#[test]
#[ignore = "needs PostgreSQL"]
fn no_output_has_the_name_although_only_one_state_marks_it() {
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
    for is_stored in [false, true] {
        if is_stored {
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
        editor.hover_line(6),
        json!(editor.lenses()).to_string(),
    ] {
        assert!(!text.contains(SECRET), "{text}");
    }

    // Another sensitive attribute hides no id.
    web.remove(".gantrycd/state/live/web.json");
    write_marked_topic(&web, "live/web", "resource", "policy");
    assert!(web.run("", &["check"]).stdout.contains(SECRET));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_index_gets_only_a_hash_and_still_finds_the_harm() {
    let index = Index::new();
    let (web, orders) = (repository("web", "resource"), repository("orders", "data"));
    let published = || index.sql("table visible_resource");
    write_marked_topic(&web, "live/web", "resource", "policy");
    index.publish(&web, &[]);
    assert!(published().contains(SECRET));
    write_marked_topic(&web, "live/web", "resource", "name");
    index.publish(&web, &[]);
    // A hidden name in the state does not contradict the name in the block.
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
fn published_rows_with_a_hash_meet_the_states_of_the_checkout() {
    let index = Index::new();
    let web = repository("web", "resource");
    index.publish(&web, &[]);
    let clone = web.fresh_clone();
    write_marked_topic(&clone, "live/twin", "resource", "policy");
    let report = index.check(&clone, &["--only", "duplicate-identity"]);
    assert_eq!(titles(&report).len(), 2, "{report:#}");
    assert!(!report.to_string().contains(SECRET));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_fresh_clone_finds_its_own_reader_of_a_hidden_id() {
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
