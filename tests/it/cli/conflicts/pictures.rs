//! Tests that the graph and the Markdown summary show the same breaking changes as the findings. In
//! the graph's JSON, `harms` lists the breaking changes, and `when` is `until-applied` for a
//! duplicate or dependency that the next apply resolves safely, or `now` if it doesn't.

use indoc::indoc;

use super::*;
use crate::cli::incidents::incidents;

const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "t" {
      name = "pages"
    }
"#};
/// Removes the topic from the state without destroying it.
const FORGET: &str = indoc! {"
    removed {
      from = aws_sns_topic.t
      lifecycle {
        destroy = false
      }
    }
"};

fn graph(workspace: &Example, format: &str) -> String {
    run(workspace.root(), &["graph", "--format", format]).out
}

fn graph_json(workspace: &Example) -> Value {
    serde_json::from_str(&graph(workspace, "json")).unwrap()
}

/// Creates stacks `a` and `b`, which have the same topic in their state. `code` is the current
/// configuration of `a`.
fn duplicate(code: &str) -> Example {
    let workspace = workspace();
    for (stack, code) in [("a", code), ("b", TOPIC)] {
        write_with_state(
            &workspace,
            stack,
            code,
            &[topic("aws_sns_topic.t", "pages")],
        );
    }
    workspace
}

#[test]
fn graph_shows_a_duplicate_as_resolved_only_if_the_apply_keeps_the_object() {
    // Deleting the block and renaming the topic both destroy it.
    for code in ["", &TOPIC.replace("pages", "other")] {
        let workspace = duplicate(code);
        let drawn = graph_json(&workspace);
        assert_eq!(drawn["duplicates"][0]["when"], "now");
        let harm = &drawn["harms"][0];
        assert_eq!(
            harm["title"],
            "The next apply destroys a topic managed by stack `b`"
        );
        assert_eq!(
            [&harm["stack"], &harm["victims"]],
            [&json!("a"), &json!(["b"])]
        );
        let picture = graph(&workspace, "svg");
        assert!(picture.contains("aria-label=\"Next apply: 1 deletion. 2 stacks"));
        assert!(!picture.contains(r#"class="duplicate until-applied""#));
        for format in ["dot", "mermaid"] {
            assert!(graph(&workspace, format).contains("next apply: 1 deletion; 1 known object"));
        }
    }
    let drawn = graph_json(&duplicate(FORGET));
    assert_eq!(drawn["duplicates"][0]["when"], "until-applied");
    assert_eq!(drawn["harms"], json!([]));
}

#[test]
fn graph_does_not_show_a_broken_dependency_as_resolved() {
    let workspace = workspace();
    write_reader(&workspace, "b");
    for (code, when) in [("", "now"), (FORGET, "until-applied")] {
        write_with_state(&workspace, "a", code, &[topic("aws_sns_topic.t", "pages")]);
        let drawn = graph_json(&workspace);
        assert_eq!(drawn["dependencies"][0]["objects"][0]["when"], when);
    }
}

#[test]
#[ignore = "slow"]
fn graph_and_check_report_the_same_breaking_changes_for_each_incident() {
    for (name, workspace, checked) in incidents() {
        // The graph's `harms` leaves out `overwrites`, which is the mildest kind.
        let harms = |list: &Value| {
            let all = list.as_array().unwrap().iter();
            let harms = all.filter_map(|it| it["harm"].as_str().map(str::to_owned));
            std::collections::BTreeSet::from_iter(harms.filter(|harm| harm != "overwrites"))
        };
        let (drawn, checked) = (graph_json(&workspace), crate::cli::json(checked));
        assert_eq!(
            harms(&drawn["harms"]),
            harms(&checked["findings"]),
            "{name}"
        );
    }
}

#[test]
fn markdown_names_the_cause_even_if_only_the_affected_stack_is_checked() {
    let arguments = ["check", "b", "--format", "markdown"];
    let markdown = run(duplicate("").root(), &arguments).out;
    let cause =
        "stack `a` destroys `aws_sns_topic.t`, because it is no longer in the configuration";
    assert_eq!(markdown.matches(cause).count(), 1, "{markdown}");
}
