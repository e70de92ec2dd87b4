//! Renders the stack dependency graph as an interactive, self-contained HTML page, which embeds the
//! SVG drawing, the graph's JSON data and a script.
//!
//! The page makes no requests: its content security policy allows only its own script and style
//! sheet, identified by their hashes. In a VS Code webview, detected by the presence of
//! `acquireVsCodeApi`, clicking a source location sends `{type: 'open', path, line, character}` to
//! the extension, and clicking a button that fetches missing data sends
//! `{type: 'refresh', argument}`.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_inputs::state::merge_objects;
use gantrycd_views::report::json::{Document, Field};
use gantrycd_views::report::{OutputSyntax, escape_output};
use gantrycd_views::setup::RefreshScope;
use serde::Serialize;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::json::{graph_json, list_dependencies};
use super::layout::Layout;
use super::svg::{drawing, summary};
use super::{Graph, GraphDependency};

/// The page's script, wrapped in a block to keep its variables out of the global scope.
const SCRIPT: &str = concat!(
    "\"use strict\";\n{\n",
    include_str!("page/stacks.js"),
    include_str!("page/moving.js"),
    include_str!("page/panel.js"),
    include_str!("page/choosing.js"),
    include_str!("page/finding.js"),
    include_str!("page/overview.js"),
    include_str!("page/keys.js"),
    "}\n"
);
const STYLE: &str = concat!(
    include_str!("page/graph.css"),
    include_str!("page/drawing.css")
);

/// The default URL template for links to source files. In a template, `{path}` is the absolute
/// path, `{relative}` is the path relative to the workspace root, and `{line}` and `{column}` are
/// 1-based.
pub const DEFAULT_LINKS: &str = "file://{path}";

/// The number of references between stacks that a page may list.
const MAX_REFERENCES: usize = 20_000;

/// What the page's script reads.
#[derive(Serialize)]
struct PageData<'a> {
    gaps: Vec<Value>,
    graph: Document<'a>,
    links: &'a str,
    root: String,
}

/// Renders the page. `links` is the URL template for source locations, such as [`DEFAULT_LINKS`].
pub(super) fn render(graph: &Graph, links: &str) -> String {
    let data = render_data(graph, links);
    let layout = Layout::new(graph);
    let policy = format!(
        "default-src 'none'; script-src '{}'; style-src '{}'; base-uri 'none'; form-action 'none'",
        csp_hash(SCRIPT),
        csp_hash(STYLE)
    );
    format!(
        include_str!("page/graph.html"),
        policy = policy,
        style = STYLE,
        summary = summary(graph),
        width = layout.size.x,
        height = layout.size.y,
        drawing = drawing(graph, &layout, false),
        data = data,
        script = SCRIPT,
    )
}

fn render_data(graph: &Graph, links: &str) -> String {
    let needs_root = links.contains("{path}");
    let root = needs_root.then(|| graph.snapshot.root.to_string_lossy().into_owned());
    let gaps = graph.coverage.gaps.iter().map(|gap| {
        let refresh = gap.refresh.map(RefreshScope::editor_argument);
        json!({ "message": gap.message, "refresh": refresh })
    });
    let dependencies = list_dependencies(graph, choose_limit(&graph.dependencies))
        .map(|(dependency, json)| merge_objects([json, counts_json(dependency)]));
    let mut fields = graph_json(graph);
    fields.insert("dependencies", Field::list(dependencies));
    let data = PageData {
        gaps: gaps.collect(),
        graph: fields,
        links,
        root: root.unwrap_or_default(),
    };
    let mut text = serde_json::to_string(&data).expect("all keys are strings");
    text = escape_output(&text, OutputSyntax::Json);
    // Escape `<` so that a name can't close the `<script>` element.
    text.replace('<', "\\u003c")
}

/// Returns how many references each dependency may list for the page to stay below
/// [`MAX_REFERENCES`].
fn choose_limit(dependencies: &[GraphDependency]) -> usize {
    let count_listed = |limit| -> usize {
        let all = dependencies.iter();
        all.map(|it| count_references(it).min(limit)).sum()
    };
    let mut limit = MAX_REFERENCES;
    while count_listed(limit) > MAX_REFERENCES {
        limit /= 2;
    }
    limit
}

fn count_references(dependency: &GraphDependency) -> usize {
    dependency.reads.len() + dependency.uses.total
}

/// Summarizes all of a dependency's references, since the page may only list some. `to_objects`
/// leaves out those to a state.
fn counts_json(dependency: &GraphDependency) -> Value {
    let reads = dependency.reads.iter().filter(|it| it.kind() == "inferred");
    json!({
        "total": count_references(dependency),
        "to_objects": reads.count() + dependency.uses.total,
        "only_uses": dependency.reads.is_empty(),
    })
}

/// Formats the hash of `text` as a content security policy [hash
/// source](https://www.w3.org/TR/CSP3/#grammardef-hash-source).
fn csp_hash(text: &str) -> String {
    let digest = Sha256::digest(text.as_bytes());
    format!("sha256-{}", BASE64_STANDARD.encode(digest))
}
