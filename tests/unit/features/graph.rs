//! Tests which stacks and edges the `graph` output contains, and how each output format renders
//! them.
//!
//! An edge is either a dependency or a *duplicate*, which is an object that two stacks both manage.
//! In a fixture, `#- path` starts a file, and each line of a state is a resource address followed
//! by its attributes. `realm=` is a tag that keeps equal IDs apart, and `id=` one that replaces the
//! ARN as the ID.

mod layout;

use gantrycd_graph::{DEFAULT_LINKS, Graph, GraphFormat, Selection, SelectionError};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns the `arn` attribute of the queue `name`, for a line of state.
fn arn(name: &str) -> String {
    format!("arn=arn:aws:sqs:eu-west-1:111122223333:{name}")
}

/// Returns a stack that manages a queue named after itself, and reads the queues of the stacks in
/// `reads`. An empty `realm` means none.
pub(super) fn stack(name: &str, realm: &str, reads: &[&str]) -> String {
    let mut configuration = formatdoc! {r#"
        #- {name}/main.tf
        resource "aws_sqs_queue" "q" {{}}
    "#};
    let realm = match realm {
        "" => String::new(),
        realm => format!(" realm={realm}"),
    };
    let mut state = format!("#- {name}/terraform.tfstate\n");
    state += &format!("aws_sqs_queue.q {}{realm}\n", arn(name));
    for (at, other) in reads.iter().enumerate() {
        configuration += &format!("data \"aws_sqs_queue\" \"r{at}\" {{}}\n");
        state += &format!("data.aws_sqs_queue.r{at} {}{realm}\n", arn(other));
    }
    configuration + &state
}

/// Returns a stack that manages `bucket`. Using the same bucket twice creates a duplicate.
pub(super) fn stack_with_bucket(name: &str, bucket: &str) -> String {
    formatdoc! {r#"
        #- {name}/main.tf
        resource "aws_s3_bucket" "x" {{}}
        #- {name}/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::{bucket}
    "#}
}

/// Returns stacks in which `b` reads from `a`, `c` from `b`, and `d` from `c` and `a`. `x` and `y`
/// form a cycle, and `z` is unconnected.
fn chain() -> String {
    [
        stack("a", "", &[]),
        stack("b", "", &["a"]),
        stack("c", "", &["b"]),
        stack("d", "", &["c", "a"]),
        stack("x", "", &["y"]),
        stack("y", "", &["x"]),
        stack("z", "", &[]),
    ]
    .concat()
}

/// Describes the selected part of a graph as `STACKS: EDGES`, followed by `hiding N` if N stacks
/// are left out. An edge is written as follows:
///
/// - `b→a`: `b` depends on `a`. `in cycle 0` is added if the edge is in the graph's first cycle.
/// - `a=b of [0]`: `a` and `b` manage the same object, and this is the graph's first duplicate.
#[track_caller]
fn describe_selection(text: &str, selection: &Selection) -> Result<String, SelectionError> {
    let snapshot = Fixture::new(text).snapshot();
    let graph = Graph::new(&snapshot, selection)?;
    let name = |at: usize| graph.name(at);
    let stacks: Vec<_> = (0..graph.stacks.len()).map(name).collect();
    let mut lines: Vec<String> = Vec::new();
    for dependency in &graph.dependencies {
        let mark = dependency
            .cycle
            .map_or(String::new(), |it| format!(" in cycle {it}"));
        lines.push(format!(
            "{}→{}{mark}",
            name(dependency.reader),
            name(dependency.owner)
        ));
    }
    for line in &graph.duplicate_lines {
        let [a, b] = line.stacks.map(name);
        lines.push(format!("{a}={b} of {:?}", line.duplicates));
    }
    let left_out = match graph.left_out {
        0 => String::new(),
        more => format!(" hiding {more}"),
    };
    Ok(format!(
        "{}: {}{left_out}",
        stacks.join(" "),
        lines.join(", ")
    ))
}

/// Renders the whole graph of a fixture.
#[track_caller]
fn render(text: &str, format: GraphFormat) -> String {
    let snapshot = Fixture::new(text).snapshot();
    let graph = Graph::new(&snapshot, &Selection::default()).unwrap();
    graph.render(format, DEFAULT_LINKS)
}

/// Selects the stacks that match the globs in `stacks`, and those up to `depth` edges away.
fn selection_near(stacks: &[&str], depth: usize) -> Selection {
    let stacks: Vec<_> = stacks.iter().map(ToString::to_string).collect();
    Selection::new(&stacks, depth, None).unwrap()
}

#[test]
fn unfiltered_graph_contains_all_stacks_and_dependencies() {
    assert_eq!(
        describe_selection(&chain(), &Selection::default()).unwrap(),
        "a b c d x y z: b→a, c→b, d→a, d→c, x→y in cycle 0, y→x in cycle 0"
    );
}

#[test]
fn stacks_beyond_the_selected_depth_are_hidden() {
    let near = |stacks: &[&str], depth| {
        describe_selection(&chain(), &selection_near(stacks, depth)).unwrap()
    };
    assert_eq!(near(&["b"], 0), "b:  hiding 6");
    assert_eq!(near(&["b"], 1), "a b c: b→a, c→b hiding 4");
    assert_eq!(near(&["b"], 2), "a b c d: b→a, c→b, d→a, d→c hiding 3");
    assert_eq!(near(&["b"], 99), near(&["b"], 2));
    assert_eq!(near(&["b", "z"], 0), "b z:  hiding 5");
    // The glob `?` matches every stack here.
    assert_eq!(
        near(&["?"], 0),
        describe_selection(&chain(), &Selection::default()).unwrap()
    );
}

#[test]
fn cycle_is_still_marked_when_some_of_its_stacks_are_hidden() {
    let snapshot = Fixture::new(&chain()).snapshot();
    let graph = Graph::new(&snapshot, &selection_near(&["x"], 0)).unwrap();
    assert_eq!(graph.cycles, [["x", "y"]]);
    assert_eq!(graph.stacks[0].cycle, Some(0));
    let others = Graph::new(&snapshot, &selection_near(&["a"], 9)).unwrap();
    assert!(others.cycles.is_empty());
}

#[test]
fn stack_glob_that_is_invalid_or_matches_nothing_is_an_error() {
    let error = describe_selection(&chain(), &selection_near(&["a", "live/*"], 1)).unwrap_err();
    assert_eq!(error.to_string(), "no stack matches `live/*`");
    let error = Selection::new(&["[".to_owned()], 1, None).unwrap_err();
    let expected = "`[` is not a valid glob: unclosed character class; missing ']'";
    assert!(matches!(error, SelectionError::InvalidGlob(_)));
    assert_eq!(error.to_string(), expected);
}

#[test]
fn single_star_in_a_stack_glob_does_not_cross_directories() {
    let text = [stack("live/a", "", &[]), stack("live/b/c", "", &[])].concat();
    assert_eq!(
        describe_selection(&text, &selection_near(&["live/*"], 0)).unwrap(),
        "live/a:  hiding 1"
    );
    assert_eq!(
        describe_selection(&text, &selection_near(&["live/**"], 0)).unwrap(),
        "live/a live/b/c: "
    );
}

#[test]
fn realm_filter_keeps_only_edges_for_objects_in_that_realm() {
    let text = [
        stack("a", "", &[]),
        stack("b", "", &["a"]),
        stack("c", "one", &[]),
        stack("d", "one", &["c"]),
    ]
    .concat();
    // `None` doesn't filter, and `Some("")` selects the objects without a realm.
    let in_realm =
        |realm| describe_selection(&text, &Selection::new(&[], 1, realm).unwrap()).unwrap();
    assert_eq!(in_realm(None), "a b c d: b→a, d→c");
    assert_eq!(in_realm(Some("one")), "c d: d→c hiding 2");
    assert_eq!(in_realm(Some("")), "a b: b→a hiding 2");
    let nowhere = describe_selection(&text, &Selection::new(&[], 1, Some("two")).unwrap());
    assert_eq!(
        nowhere.unwrap_err().to_string(),
        r#"no resource is in realm "two""#
    );
    // A stack in the realm is still hidden if it has no edges.
    let alone = stack("e", "one", &[]);
    let of_alone = describe_selection(&alone, &Selection::new(&[], 1, Some("one")).unwrap());
    assert_eq!(of_alone.unwrap(), ":  hiding 1");

    // Duplicates are filtered like dependencies.
    let with_duplicate = text + &stack_with_bucket("x", "logs") + &stack_with_bucket("y", "logs");
    let in_realm = |realm| {
        describe_selection(&with_duplicate, &Selection::new(&[], 1, realm).unwrap()).unwrap()
    };
    assert_eq!(in_realm(Some("one")), "c d: d→c hiding 4");
    assert_eq!(in_realm(Some("")), "a b x y: b→a, x=y of [0] hiding 2");
    // A stack that is selected by name is shown even if none of its edges is in the realm.
    let near = Selection::new(&["x".to_owned()], 1, Some("one")).unwrap();
    assert_eq!(
        describe_selection(&with_duplicate, &near).unwrap(),
        "x:  hiding 5"
    );
}

#[test]
fn duplicates_are_drawn_as_edges_between_their_stacks() {
    let text = ["a", "b", "c"]
        .map(|it| stack_with_bucket(it, "logs"))
        .concat();
    let all = Selection::default();
    assert_eq!(
        describe_selection(&text, &all).unwrap(),
        "a b c: a=b of [0], a=c of [0], b=c of [0]"
    );
    assert_eq!(
        describe_selection(&text, &selection_near(&["b"], 1)).unwrap(),
        describe_selection(&text, &all).unwrap()
    );
    // A duplicate within one stack has no edge.
    let one = indoc! {"
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        aws_s3_bucket.y arn=arn:aws:s3:::logs
        #- a/main.tf
    "};
    assert_eq!(describe_selection(one, &all).unwrap(), "a: ");
    // With more than six stacks, only the first is connected to the others.
    let many: Vec<_> = ('a'..='g')
        .map(|name| stack_with_bucket(&name.to_string(), "logs"))
        .collect();
    let star =
        "a b c d e f g: a=b of [0], a=c of [0], a=d of [0], a=e of [0], a=f of [0], a=g of [0]";
    assert_eq!(describe_selection(&many.concat(), &all).unwrap(), star);
}

#[test]
fn json_marks_a_duplicate_that_the_next_apply_resolves() {
    // The next apply moves the bucket in `a` to its own realm, which resolves the duplicate.
    let realm = "\n  tags = { \"gantrycd:resource-identity-realm\" = \"mine\" }\n";
    let text = formatdoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {{{realm}}}
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/main.tf
        resource "aws_s3_bucket" "y" {{}}
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#};
    let document = render(&text, GraphFormat::Json);
    let document: serde_json::Value = serde_json::from_str(&document).unwrap();
    let duplicate = &document["duplicates"][0];
    assert_eq!(duplicate["when"], "until-applied");
    // `claims` lists the resources that manage the object.
    assert_eq!(duplicate["claims"][1]["stack"], "b");
    assert_eq!(duplicate["claims"][1]["address"], "aws_s3_bucket.y");
    assert_eq!(duplicate["claims"][1]["source"]["path"], "b/main.tf");
}

/// The data source in `b` isn't in that stack's state yet.
#[test]
fn dependency_that_starts_with_the_next_apply_is_marked_in_json_svg_and_dot() {
    let arn = "arn:aws:s3:::logs";
    let text = formatdoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {{}}
        #- a/terraform.tfstate
        aws_s3_bucket.x arn={arn}
        #- b/main.tf
        data "aws_s3_bucket" "y" {{
          arn = "{arn}"
        }}
        #- b/terraform.tfstate
        aws_vpc.v
    "#};
    let document = render(&text, GraphFormat::Json);
    let document: serde_json::Value = serde_json::from_str(&document).unwrap();
    let object = &document["dependencies"][0]["objects"][0];
    assert_eq!(object["when"], "after-apply");
    assert_eq!(object["cloud_identity_id"], arn);
    assert!(render(&text, GraphFormat::Svg).contains(r#"class="reads after-apply""#));
    assert!(render(&text, GraphFormat::Dot).contains("style=dotted"));
}

#[test]
fn dependencies_form_a_cycle_only_if_they_exist_at_the_same_time() {
    // `b` is about to start reading the bucket of `a`. `a` already reads the bucket of `b`, and
    // keeps doing so only if its configuration still contains the data source `reads`.
    let reads = "data \"aws_s3_bucket\" \"b\" {}\n";
    let cycles = |reads: &str| {
        let text = formatdoc! {r#"
            #- a/main.tf
            resource "aws_s3_bucket" "a" {{}}
            {reads}#- a/terraform.tfstate
            aws_s3_bucket.a arn=arn:aws:s3:::a
            data.aws_s3_bucket.b arn=arn:aws:s3:::b
            #- b/main.tf
            resource "aws_s3_bucket" "b" {{}}
            data "aws_s3_bucket" "a" {{
              arn = "arn:aws:s3:::a"
            }}
            #- b/terraform.tfstate
            aws_s3_bucket.b arn=arn:aws:s3:::b
        "#};
        let document = render(&text, GraphFormat::Json);
        let document: serde_json::Value = serde_json::from_str(&document).unwrap();
        assert_eq!(document["dependencies"].as_array().unwrap().len(), 2);
        document["cycles"].clone()
    };
    assert_eq!(cycles(reads), serde_json::json!([["a", "b"]]));
    // The dependency of `a` only exists before the next apply, and that of `b` only after it.
    assert_eq!(cycles(""), serde_json::json!([]));
}

#[test]
fn json_describes_each_stack_and_the_objects_behind_each_dependency() {
    let text = [stack("a", "one", &[]), stack("b", "one", &["a"])].concat();
    let document: serde_json::Value =
        serde_json::from_str(&render(&text, GraphFormat::Json)).unwrap();
    let range = |line: u32, header: &str| {
        let position =
            |character: usize| serde_json::json!({ "line": line, "character": character });
        serde_json::json!({ "start": position(0), "end": position(header.len()) })
    };
    let resource_header = range(0, r#"resource "aws_sqs_queue" "q""#);
    let data_header = range(1, r#"data "aws_sqs_queue" "r0""#);
    let expected = serde_json::json!([{
        "reader": "b",
        "owner": "a",
        "cycle": null,
        "objects": [{
            "cloud_identity_id": "arn:aws:sqs:eu-west-1:111122223333:a",
            "cloud_identity_realm": "one",
            "type": "aws_sqs_queue",
            "when": "now",
            "kind": "inferred",
            "reader": {
                "address": "data.aws_sqs_queue.r0",
                "source": { "path": "b/main.tf", "range": data_header },
            },
            "owner": {
                "address": "aws_sqs_queue.q",
                "source": { "path": "a/main.tf", "range": resource_header },
            },
        }],
    }]);
    assert_eq!(document["version"], 1);
    assert_eq!(document["dependencies"], expected);
    let stack = &document["stacks"][1];
    assert_eq!(stack["name"], "b");
    // `rows` counts the resource instances in the state of `b` (its queue and its data source), and
    // `claims` those that manage an object (the queue).
    assert_eq!((&stack["rows"], &stack["claims"]), (&2.into(), &1.into()));
    assert_eq!(stack["state"]["path"], "b/terraform.tfstate");
    assert_eq!(stack["source"]["path"], "b/main.tf");
}

/// A stack name with characters that need escaping in every output format. Its `∕` only resembles a
/// slash, since the name is also a directory.
const ODD_NAME: &str = r#"a"b\c<d>&e`f#g;'h<∕script><!--"#;
/// An object ID that needs escaping too.
const ODD_ID: &str = r#"</script><!--"&"#;

/// Returns a fixture in which the stacks [`ODD_NAME`] and `b` both manage the object [`ODD_ID`].
fn odd_workspace() -> String {
    let text = stack_with_bucket(ODD_NAME, "logs") + &stack_with_bucket("b", "logs");
    text.replace("arn=arn:aws:s3:::logs", &format!("id={ODD_ID}"))
}

#[test]
fn dot_output_lists_stacks_and_edges_with_names_escaped() {
    let text = [
        stack("live/a", "one", &[]),
        stack("live/b", "one", &["live/a"]),
    ]
    .concat();
    let text = text + &stack_with_bucket("x", "logs") + &stack_with_bucket("y", "logs");
    assert_eq!(
        render(&text, GraphFormat::Dot),
        indoc! {r##"
            digraph stacks {
              rankdir=RL
              node [shape=box, style=rounded, fontname="sans-serif"]
              edge [fontname="sans-serif", fontsize=10]
              "live/a" [label="live/a\n1 known object"]
              "live/b" [label="live/b\n1 known object"]
              "x" [label="x\n1 known object"]
              "y" [label="y\n1 known object"]
              "live/b" -> "live/a" [label="1"]
              "x" -> "y" [label="1 duplicate", dir=none, style=dashed, color="#be123c", fontcolor="#be123c", constraint=false]
            }
        "##}
    );
    let odd = render(&odd_workspace(), GraphFormat::Dot);
    let name = r##""a\"b\\c<d>&amp;e`f#g;'h<∕script><!--""##;
    assert!(odd.contains(&format!(r#"  {name} -> "b" ["#)), "{odd}");
}

#[test]
fn mermaid_output_lists_stacks_and_edges_with_names_escaped() {
    let text = chain() + &stack_with_bucket("m", "logs") + &stack_with_bucket("n", "logs");
    assert_eq!(
        render(&text, GraphFormat::Mermaid),
        indoc! {r#"
            flowchart RL
              n0["a<br>1 known object"]
              n1["b<br>1 known object"]
              n2["c<br>1 known object"]
              n3["d<br>1 known object"]
              n4["m<br>1 known object"]
              n5["n<br>1 known object"]
              n6["x<br>1 known object"]:::cycle
              n7["y<br>1 known object"]:::cycle
              n8["z<br>1 known object"]
              n1 -->|1| n0
              n2 -->|1| n1
              n3 -->|1| n0
              n3 -->|1| n2
              n6 -->|1| n7
              n7 -->|1| n6
              n4 -.-|1 duplicate| n5
              classDef cycle stroke:#c2410c,stroke-width:3px
              linkStyle 4,5 stroke:#c2410c,stroke-width:3px
              linkStyle 6 stroke:#be123c
        "#}
    );
    let odd = render(&odd_workspace(), GraphFormat::Mermaid);
    let name = "a#34;b#92;c#60;d#62;#38;e#96;f#35;g#59;#39;h#60;∕script#62;#60;#33;--";
    assert!(
        odd.contains(&format!(r#"["{name}<br>1 known object"]"#)),
        "{odd}"
    );
}

#[test]
fn svg_output_contains_every_stack_and_edge() {
    // The seven stacks of the chain, plus two pairs with a duplicate. The odd pair's `b` is renamed
    // to `o`, because the chain already has a `b`.
    let text = chain()
        + &stack_with_bucket("m", "logs")
        + &stack_with_bucket("n", "logs")
        + &odd_workspace().replace("#- b/", "#- o/");
    let picture = render(&text, GraphFormat::Svg);
    let count = |what: &str| picture.matches(what).count();
    assert_eq!(count("<g class=\"stack"), 11);
    assert_eq!(count(r#"<g class="stack cycle""#), 2);
    assert_eq!(count("<path class=\"reads"), 6);
    assert_eq!(count(r#"<path class="reads cycle""#), 2);
    assert_eq!(count("<path class=\"duplicate"), 2);
    let name = "a&quot;b\\c&lt;d&gt;&amp;e`f#g;'h&lt;∕script&gt;&lt;!--";
    assert!(
        picture.contains(&format!("<title>{name}</title>")),
        "{picture}"
    );
    let summary =
        r#"aria-label="11 stacks, 6 dependencies, 2 pairs of stacks with duplicates, 1 cycle""#;
    assert!(picture.contains(summary), "{picture}");
}

#[test]
fn html_output_escapes_markup_in_stack_names_and_ids() {
    let page = render(&odd_workspace(), GraphFormat::Html);
    let count = |what: &str| page.matches(what).count();
    // Only the page's own two scripts remain, although the name and ID contain such markup.
    assert_eq!((count("<script"), count("</script")), (2, 2));
    assert_eq!(count("<!--"), 0);
    // Browsers normalize carriage returns, which would invalidate the hashes in the page's Content
    // Security Policy.
    assert!(!page.contains('\r'));
    assert!(
        page.contains(r#""cloud_identity_id":"\u003c/script>\u003c!--\"&""#),
        "{page}"
    );
    assert!(
        page.contains(r#""name":"a\"b\\c\u003cd>&e`f#g;'h\u003c∕script>\u003c!--""#),
        "{page}"
    );
}

#[test]
fn html_contains_the_workspace_path_only_if_its_links_need_it() {
    let fixture = Fixture::new(&chain());
    let snapshot = fixture.snapshot();
    let graph = Graph::new(&snapshot, &Selection::default()).unwrap();
    let root = fixture.path("").display().to_string();
    let root = root.trim_end_matches('/');
    let page = |links: &str| graph.render(GraphFormat::Html, links);
    assert!(page(DEFAULT_LINKS).contains(root));
    assert!(!page("https://forge.example/shop/blob/main/{relative}#L{line}").contains(root));
}

#[test]
fn html_only_counts_the_last_references_of_a_huge_graph_whereas_json_lists_them_all() {
    const COUNT: usize = 20_001;
    let text = stack("a", "", &[]) + &stack("b", "", &["a"; COUNT]) + &stack("c", "", &["a"]);
    let snapshot = Fixture::new(&text).snapshot();
    let graph = Graph::new(&snapshot, &Selection::default()).unwrap();
    let count_objects = |graph: &serde_json::Value| {
        [0, 1].map(|at| {
            graph["dependencies"][at]["objects"]
                .as_array()
                .unwrap()
                .len()
        })
    };
    let json = graph.render(GraphFormat::Json, DEFAULT_LINKS);
    assert_eq!(count_objects(&json.parse().unwrap()), [COUNT, 1]);

    let page = graph.render(GraphFormat::Html, DEFAULT_LINKS);
    let (_, data) = page.split_once(r#"{"gaps":"#).unwrap();
    let (data, _) = data.split_once("</script>").unwrap();
    let data: serde_json::Value = format!(r#"{{"gaps":{data}"#).parse().unwrap();
    assert_eq!(count_objects(&data["graph"]), [10_000, 1]);
    assert_eq!(data["graph"]["dependencies"][0]["total"], COUNT);
}
