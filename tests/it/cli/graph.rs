//! Tests for the formats, filters and errors of the `graph` command, using the eight stacks in
//! `tests/example`. There, `live/orders` depends on `live/web`, which depends on `live/account`.
//! `live/account` and `live/legacy` manage the same bucket, and the two `emulators` stacks also
//! share a duplicate.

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
    let prefixes = [
        ("html", "<!DOCTYPE html>\n"),
        ("svg", r#"<svg xmlns="http://www.w3.org/2000/svg" "#),
        ("dot", "digraph stacks {\n"),
        ("mermaid", "flowchart RL\n"),
        ("json", "{\n  \"coverage\": "),
    ];
    for (format, prefix) in prefixes {
        let drawn = graph(&["--format", format]);
        assert_eq!((drawn.code, drawn.err.as_str()), (Some(0), ""));
        assert!(drawn.out.starts_with(prefix), "{}", drawn.out);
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
    // Each edge is `CONSUMER OWNER READS USES`. `READS` counts the owner's objects that the
    // consumer looks up with a data source, and `USES` those whose ID or name appears in the
    // arguments of the consumer's resources.
    let edges = document["dependencies"].as_array().unwrap().iter();
    let edges: Vec<_> = edges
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
        edges,
        ["live/orders live/web 1 1", "live/web live/account 3 4"]
    );
    // The graph draws a line between two stacks that manage the same objects. Each entry in
    // `duplicate_lines` lists those objects as indices into the top-level `duplicates`. The first
    // line is between the emulators, and the second is for the bucket.
    let bucket_line = &document["duplicate_lines"][1];
    assert_eq!(
        bucket_line["stacks"],
        serde_json::json!(["live/account", "live/legacy"])
    );
    let index = bucket_line["duplicates"][0].as_u64().unwrap() as usize;
    assert_eq!(
        document["duplicates"][index]["cloud_identity_id"],
        "arn:aws:s3:::example-shop-uploads-eu-west-1"
    );
    // Without a filter, no stack is left out.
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
    let select = |arguments: &[&str]| {
        let document = json(&graph(&[&["--format", "json"], arguments].concat()));
        (
            stack_names(&document).join(" "),
            document["left_out"].as_u64().unwrap(),
        )
    };
    assert_eq!(
        select(&["--stack", "live/web"]),
        ("live/account live/orders live/web".into(), 5)
    );
    assert_eq!(
        select(&["--stack", "live/web", "--depth", "0"]),
        ("live/web".into(), 7)
    );
    // The third hop follows the duplicate between `live/account` and `live/legacy`.
    let three_hops = ["--stack", "live/orders", "--depth", "3"];
    assert_eq!(
        select(&three_hops),
        ("live/account live/legacy live/orders live/web".into(), 4)
    );
    let two_filters = [
        "--stack",
        "emulators/*",
        "--stack",
        "live/orders",
        "--depth",
        "0",
    ];
    assert_eq!(
        select(&two_filters),
        ("emulators/alice emulators/bob live/orders".into(), 5)
    );
}

#[test]
fn invalid_arguments_are_errors() {
    // A valid filter that matches nothing exits with 1, and any other mistake with 2.
    let missing = graph(&["--format", "dot", "--stack", "live/missing"]);
    assert_eq!((missing.code, missing.out.as_str()), (Some(1), ""));
    assert_eq!(missing.err, "no stack matches `live/missing`\n");
    let unknown_realm = graph(&["--format", "dot", "--realm", "localstack-eve"]);
    assert_eq!(
        (unknown_realm.code, unknown_realm.out.as_str()),
        (Some(1), "")
    );
    assert_eq!(
        unknown_realm.err,
        "no resource is in realm \"localstack-eve\"\n"
    );
    let invalid_glob = graph(&["--format", "dot", "--stack", "live/[a"]);
    assert_eq!(
        (invalid_glob.code, invalid_glob.out.as_str()),
        (Some(2), "")
    );
    assert!(
        invalid_glob
            .err
            .starts_with("error: `live/[a` is not a valid glob: "),
        "{}",
        invalid_glob.err
    );
    let depth_without_stack = graph(&["--format", "dot", "--depth", "2"]);
    assert_eq!(depth_without_stack.code, Some(2));
    assert!(
        depth_without_stack.err.contains("--stack <GLOB>"),
        "{}",
        depth_without_stack.err
    );
    let links = "https://forge.example/{realtive}#L{line}";
    let unknown_placeholder = graph(&["--format", "html", "--links", links]);
    assert_eq!(
        (unknown_placeholder.code, unknown_placeholder.out.as_str()),
        (Some(2), "")
    );
    let message = "unknown placeholder {realtive}; expected {path}, {relative}, {line} or {column}";
    assert!(
        unknown_placeholder.err.contains(message),
        "{}",
        unknown_placeholder.err
    );
    let empty = Example::empty();
    let no_stacks = run(empty.root(), &["graph", "--format", "dot"]);
    assert_eq!((no_stacks.code, no_stacks.out.as_str()), (Some(2), ""));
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
