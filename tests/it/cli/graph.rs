//! Tests for the formats, filters and errors of the `graph` command, using the eight stacks in
//! `tests/example`.

use gantrycd_support::example::Example;
use serde_json::Value;

use super::{json, run, run_in_repository};

/// Runs `graph` on the example workspace.
fn graph(arguments: &[&str]) -> super::Run {
    run_in_repository(&[&["graph", "tests/example"], arguments].concat())
}

fn stack_names(document: &Value) -> Vec<&str> {
    let stacks = document["stacks"].as_array().unwrap().iter();
    stacks.map(|it| it["name"].as_str().unwrap()).collect()
}

#[test]
fn every_format_is_reproducible_and_dot_is_the_default() {
    let begins = [
        ("html", "<!DOCTYPE html>\n"),
        ("svg", r#"<svg xmlns="http://www.w3.org/2000/svg" "#),
        ("dot", "digraph stacks {\n"),
        ("mermaid", "flowchart RL\n"),
        ("json", "{\n  \"coverage\": "),
    ];
    for (format, begin) in begins {
        let drawn = graph(&["--format", format]);
        assert_eq!((drawn.code, drawn.err.as_str()), (Some(0), ""));
        assert!(drawn.out.starts_with(begin), "{}", drawn.out);
        assert!(drawn.out.ends_with('\n'), "{format}");
        assert_eq!(
            drawn.out,
            graph(&["--format", format]).out,
            "the same input gives the same graph"
        );
    }
    assert_eq!(graph(&[]).out, graph(&["--format", "dot"]).out);
}

#[test]
fn json_contains_stacks_dependencies_and_duplicates() {
    let document = json(&graph(&["--format", "json"]));
    let all = [
        "emulators/alice",
        "emulators/bob",
        "live/account",
        "live/legacy",
        "live/orders",
        "live/web",
        "other-clouds/azure",
        "other-clouds/google",
    ];
    assert_eq!(stack_names(&document), all);
    // Each edge is `CONSUMER OWNER READS USES`, where the numbers count the objects that are read
    // by data sources and those that are used by ID or name.
    let lines = document["dependencies"].as_array().unwrap().iter();
    let lines: Vec<_> = lines
        .map(|it| {
            let objects = it["objects"].as_array().unwrap();
            let uses = objects.iter().filter(|it| it["kind"] == "uses").count();
            let reads = objects.len() - uses;
            format!(
                "{} {} {reads} {uses}",
                it["reader"].as_str().unwrap(),
                it["owner"].as_str().unwrap()
            )
        })
        .collect();
    assert_eq!(
        lines,
        ["live/orders live/web 1 1", "live/web live/account 3 4"]
    );
    assert_eq!(
        document["duplicate_lines"][1]["stacks"],
        serde_json::json!(["live/account", "live/legacy"])
    );
    let at = document["duplicate_lines"][1]["duplicates"][0]
        .as_u64()
        .unwrap() as usize;
    assert_eq!(
        document["duplicates"][at]["cloud_identity_id"],
        "arn:aws:s3:::example-shop-uploads-eu-west-1"
    );
    assert_eq!(document["left_out"], 0);
    // `export` lists the same four reads, but not the uses.
    let exported = json(&run_in_repository(&[
        "export",
        "tests/example",
        "--format",
        "json",
    ]));
    assert_eq!(exported["dependencies"].as_array().unwrap().len(), 4);
}

#[test]
fn the_graph_can_be_limited_to_a_stack_and_its_neighbors() {
    // Returns the stacks that are drawn, and how many were left out.
    let of = |arguments: &[&str]| {
        let document = json(&graph(&[&["--format", "json"], arguments].concat()));
        (
            stack_names(&document).join(" "),
            document["left_out"].as_u64().unwrap(),
        )
    };
    assert_eq!(
        of(&["--stack", "live/web"]),
        ("live/account live/orders live/web".into(), 5)
    );
    assert_eq!(
        of(&["--stack", "live/web", "--depth", "0"]),
        ("live/web".into(), 7)
    );
    let far = ["--stack", "live/orders", "--depth", "3"];
    assert_eq!(
        of(&far),
        ("live/account live/legacy live/orders live/web".into(), 4)
    );
    let two = [
        "--stack",
        "emulators/*",
        "--stack",
        "live/orders",
        "--depth",
        "0",
    ];
    assert_eq!(
        of(&two),
        ("emulators/alice emulators/bob live/orders".into(), 5)
    );
}

#[test]
fn invalid_arguments_are_errors() {
    let missing = graph(&["--format", "dot", "--stack", "live/missing"]);
    assert_eq!((missing.code, missing.out.as_str()), (Some(1), ""));
    assert_eq!(missing.err, "no stack matches `live/missing`\n");
    let nothing = graph(&["--format", "dot", "--realm", "localstack-eve"]);
    assert_eq!((nothing.code, nothing.out.as_str()), (Some(1), ""));
    assert_eq!(nothing.err, "no resource is in realm \"localstack-eve\"\n");
    let no_glob = graph(&["--format", "dot", "--stack", "live/[a"]);
    assert_eq!((no_glob.code, no_glob.out.as_str()), (Some(2), ""));
    assert!(
        no_glob
            .err
            .starts_with("error: `live/[a` is not a valid glob: "),
        "{}",
        no_glob.err
    );
    let no_stack = graph(&["--format", "dot", "--depth", "2"]);
    assert_eq!(no_stack.code, Some(2));
    assert!(no_stack.err.contains("--stack <GLOB>"), "{}", no_stack.err);
    let links = "https://forge.example/{realtive}#L{line}";
    let no_name = graph(&["--format", "html", "--links", links]);
    assert_eq!((no_name.code, no_name.out.as_str()), (Some(2), ""));
    let message = "unknown placeholder {realtive}; expected {path}, {relative}, {line} or {column}";
    assert!(no_name.err.contains(message), "{}", no_name.err);
    let nothing = Example::empty();
    let nothing = run(nothing.root(), &["graph", "--format", "dot"]);
    assert_eq!((nothing.code, nothing.out.as_str()), (Some(2), ""));
}

#[test]
fn the_graph_can_be_written_to_a_file() {
    let example = Example::copy();
    let printed = run(example.root(), &["graph", "--format", "svg"]);
    let written = run(
        example.root(),
        &["graph", "--format", "svg", "-o", "graph.svg"],
    );
    assert_eq!(
        (written.code, written.out.as_str(), written.err.as_str()),
        (Some(0), "", "")
    );
    assert_eq!(example.read("graph.svg"), printed.out);
    let nowhere = ["graph", "--format", "svg", "--output", "missing/graph.svg"];
    let nowhere = run(example.root(), &nowhere);
    assert_eq!(nowhere.code, Some(2));
    assert!(
        nowhere.err.starts_with("error: missing/graph.svg: "),
        "{}",
        nowhere.err
    );
}

#[test]
fn unreadable_states_are_reported_on_standard_error() {
    let example = Example::copy();
    example.write("live/web/terraform.tfstate", "{");
    let drawn = run(example.root(), &["graph", "--format", "json"]);
    assert_eq!(drawn.code, Some(0));
    assert!(
        drawn
            .err
            .starts_with("warning: live/web/terraform.tfstate: "),
        "{}",
        drawn.err
    );
    let document = json(&drawn);
    let web = &document["stacks"][5];
    assert_eq!(web["name"], "live/web");
    assert_eq!(web["unreadable"][0]["path"], "live/web/terraform.tfstate");
    assert!(web["state"].is_null());
}
