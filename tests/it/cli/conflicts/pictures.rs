//! Tests that the graph and the Markdown summary show the same breaking changes as the findings.

use indoc::indoc;

use super::*;
use crate::cli::incidents::incidents;

const TOPIC: &str = indoc! {r#"
    resource "aws_sns_topic" "t" {
      name = "pages"
    }
"#};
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

/// `a` and `b` manage one topic, and `a` now has this code.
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
fn only_an_apply_that_keeps_the_object_resolves_a_duplicate() {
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
fn a_broken_reader_is_not_resolved() {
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
fn the_graph_has_the_worst_harm_of_each_incident() {
    for (name, workspace, checked) in incidents() {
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
fn markdown_names_the_cause_also_if_only_the_victim_is_checked() {
    let arguments = ["check", "b", "--format", "markdown"];
    let markdown = run(duplicate("").root(), &arguments).out;
    let cause =
        "stack `a` destroys `aws_sns_topic.t`, because it is no longer in the configuration";
    assert_eq!(markdown.matches(cause).count(), 1, "{markdown}");
}
