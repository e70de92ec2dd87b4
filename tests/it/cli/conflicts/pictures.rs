//! Tests that the graph and the Markdown summary show the same breaking changes as the findings.
//!
//! In the graph's JSON, `harms` lists the breaking changes, each with the stacks that it affects as
//! `victims`. A duplicate or dependency has a `when` field, which is `until-applied` if the next
//! apply ends it safely, and `now` otherwise.
//!
//! The helpers come from the parent module. `write_with_state` writes a stack from its
//! configuration and the resources in its state, and `write_topic_consumer` writes one that looks
//! up the SNS topic `pages`.

use indoc::indoc;

use super::*;
use crate::cli::incidents::incidents;

const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "t" {
      name = "pages"
    }
"#};
/// Removes the topic from the state without destroying it.
const REMOVE_WITHOUT_DESTROYING: &str = indoc! {"
    removed {
      from = aws_sns_topic.t
      lifecycle {
        destroy = false
      }
    }
"};

fn render_graph(workspace: &Example, format: &str) -> String {
    run(workspace.root(), &["graph", "--format", format]).out
}

fn graph_json(workspace: &Example) -> Value {
    serde_json::from_str(&render_graph(workspace, "json")).unwrap()
}

/// Creates stacks `a` and `b`, which have the same topic in their state. `code` is the current
/// configuration of `a`.
fn with_duplicate_topic(code: &str) -> Example {
    let workspace = empty_workspace();
    for (stack, code) in [("a", code), ("b", TOPIC)] {
        write_with_state(
            &workspace,
            stack,
            code,
            &[topic_in_state("aws_sns_topic.t", "pages")],
        );
    }
    workspace
}

#[test]
fn graph_marks_a_duplicate_as_resolved_by_the_next_apply_only_if_nothing_is_destroyed() {
    // Deleting the block and renaming the topic both destroy it.
    for code in ["", &TOPIC.replace("pages", "other")] {
        let workspace = with_duplicate_topic(code);
        let graph = graph_json(&workspace);
        assert_eq!(graph["duplicates"][0]["when"], "now");
        let harm = &graph["harms"][0];
        assert_eq!(
            harm["title"],
            "The next apply destroys a topic managed by stack `b`"
        );
        assert_eq!(
            [&harm["stack"], &harm["victims"]],
            [&json!("a"), &json!(["b"])]
        );
        let svg = render_graph(&workspace, "svg");
        assert!(svg.contains("aria-label=\"Next apply: 1 deletion. 2 stacks"));
        assert!(!svg.contains(r#"class="duplicate until-applied""#));
        for format in ["dot", "mermaid"] {
            assert!(
                render_graph(&workspace, format).contains("next apply: 1 deletion; 1 known object")
            );
        }
    }
    // Removing the topic from one state resolves the duplicate safely.
    let graph = graph_json(&with_duplicate_topic(REMOVE_WITHOUT_DESTROYING));
    assert_eq!(graph["duplicates"][0]["when"], "until-applied");
    assert_eq!(graph["harms"], json!([]));
}

#[test]
fn graph_does_not_mark_a_dependency_as_safely_ended_if_the_apply_destroys_its_target() {
    let workspace = empty_workspace();
    write_topic_consumer(&workspace, "b");
    // Stack `b` looks up the topic, which `a` either destroys or only removes from its state.
    for (code, when) in [("", "now"), (REMOVE_WITHOUT_DESTROYING, "until-applied")] {
        write_with_state(
            &workspace,
            "a",
            code,
            &[topic_in_state("aws_sns_topic.t", "pages")],
        );
        let graph = graph_json(&workspace);
        assert_eq!(graph["dependencies"][0]["objects"][0]["when"], when);
    }
}

#[test]
#[ignore = "slow"]
fn graph_and_check_report_the_same_kinds_of_breaking_change() {
    // An incident is a test workspace in which one stack is about to break another. `checked` is
    // the result of `check --format json` there.
    for (name, workspace, checked) in incidents() {
        // Collects the `harm` field, which names the kind of breaking change. The graph leaves out
        // the mildest kind, `overwrites`, so that isn't compared.
        let kinds = |list: &Value| {
            let all = list.as_array().unwrap().iter();
            let harms = all.filter_map(|it| it["harm"].as_str().map(str::to_owned));
            std::collections::BTreeSet::from_iter(harms.filter(|harm| harm != "overwrites"))
        };
        let (graph, checked) = (graph_json(&workspace), crate::cli::json(checked));
        assert_eq!(
            kinds(&graph["harms"]),
            kinds(&checked["findings"]),
            "{name}"
        );
    }
}

#[test]
fn markdown_for_one_stack_names_the_other_stack_that_destroys_its_resource() {
    let arguments = ["check", "b", "--format", "markdown"];
    // Stack `a` deletes its block for the topic that `b` also manages.
    let markdown = run(with_duplicate_topic("").root(), &arguments).out;
    let cause =
        "stack `a` destroys `aws_sns_topic.t`, because it is no longer in the configuration";
    assert_eq!(markdown.matches(cause).count(), 1, "{markdown}");
}
