//! Renders the stack dependency graph as an interactive, self-contained HTML page, which embeds the
//! SVG drawing, the graph's JSON data and a script.
//!
//! The page makes no requests: its content security policy allows only its own script and style
//! sheet, identified by their hashes. In a VS Code webview, detected by the presence of
//! `acquireVsCodeApi`, clicking a source location sends `{type: 'open', path, line, character}` to
//! the extension, and clicking a button that fetches missing data sends
//! `{type: 'refresh', argument}`.

use std::iter::successors;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_inputs::state::merge_objects;
use gantrycd_views::report::{OutputSyntax, escape_output};
use gantrycd_views::setup::RefreshScope;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::json::{dependency_json, graph_json};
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

/// The number of references between stacks that a page aims to stay below.
const MAX_REFERENCES: usize = 20_000;

/// Renders the page. `links` is the URL template for source locations, such as [`DEFAULT_LINKS`].
pub(super) fn render(graph: &Graph, links: &str) -> String {
    let layout = Layout::new(graph);
    let needs_root = links.contains("{path}");
    let root = needs_root.then(|| graph.snapshot.root.to_string_lossy().into_owned());
    let gaps = graph.coverage.gaps.iter().map(|gap| {
        let refresh = gap.refresh.map(RefreshScope::editor_argument);
        json!({ "message": gap.message, "refresh": refresh })
    });
    let mut data = json!({
        "graph": graph_json(graph),
        "root": root.unwrap_or_default(),
        "links": links,
        "gaps": Vec::from_iter(gaps),
    });
    data["graph"]["dependencies"] = list_dependencies(graph);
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
        // Escape `<` so that a name can't close the `<script>` element.
        data = escape_output(&data.to_string(), OutputSyntax::Json).replace('<', "\\u003c"),
        script = SCRIPT,
    )
}

/// Describes the dependencies for the page. `total` counts a dependency's references, and
/// `to_objects` leaves out those to a state. If the graph has too many references, the longest
/// lists are truncated.
fn list_dependencies(graph: &Graph) -> Value {
    let count = |it: &GraphDependency| it.reads.len() + it.uses.len();
    let count_all = |limit| {
        graph
            .dependencies
            .iter()
            .map(move |it| count(it).min(limit))
    };
    let mut limits = successors(Some(MAX_REFERENCES), |limit| Some(limit / 2));
    let limit = limits.find(|it| *it == 1 || count_all(*it).sum::<usize>() <= MAX_REFERENCES);
    let dependencies = graph.dependencies.iter().map(|dependency| {
        let reads = dependency.reads.iter().filter(|it| it.kind() == "inferred");
        let counts = json!({
            "total": count(dependency),
            "to_objects": reads.count() + dependency.uses.len(),
        });
        merge_objects([
            dependency_json(graph, dependency, limit.unwrap_or(1)),
            counts,
        ])
    });
    dependencies.collect()
}

/// Formats the hash of `text` as a content security policy [hash
/// source](https://www.w3.org/TR/CSP3/#grammardef-hash-source).
fn csp_hash(text: &str) -> String {
    let digest = Sha256::digest(text.as_bytes());
    format!("sha256-{}", BASE64_STANDARD.encode(digest))
}
