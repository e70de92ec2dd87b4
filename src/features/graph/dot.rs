//! Renders the stack graph in Graphviz's DOT language: <https://graphviz.org/doc/info/lang.html>.
//!
//! Arrows point from a consumer to the stack it depends on, and are dotted if the dependency only
//! starts with the next apply. Cycles are orange, and stacks in other repositories are gray. Dashed
//! red lines join stacks that manage the same object or have otherwise conflicting resources.

use std::fmt::Write;

use gantrycd_base::text::escape_control_characters;
use gantrycd_views::report::{OutputSyntax, escape_output};

use super::Graph;

/// Renders the graph with upstream stacks to the left of their consumers.
pub(super) fn render(graph: &Graph) -> String {
    let mut out = String::from(
        "digraph stacks {\n  rankdir=RL\n  node [shape=box, style=rounded, \
         fontname=\"sans-serif\"]\n  edge [fontname=\"sans-serif\", fontsize=10]\n",
    );
    let cycle_style =
        |cycle: Option<usize>| cycle.map_or("", |_| ", color=\"#c2410c\", penwidth=2");
    for (at, node) in graph.stacks.iter().enumerate() {
        let id = quote(graph.name(at));
        let label = escape(graph.name(at));
        if graph.is_elsewhere(at) {
            let link = graph.url(at).map(|url| format!(", URL={}", quote(&url)));
            let link = link.unwrap_or_default();
            _ = writeln!(
                out,
                "  {id} [label=\"{label}\", color=gray, fontcolor=gray40{link}]"
            );
            continue;
        }
        let claims = graph.caption(at);
        let style = cycle_style(node.cycle);
        _ = writeln!(out, "  {id} [label=\"{label}\\n{claims}\"{style}]");
    }
    for dependency in &graph.dependencies {
        let reads = &dependency.reads;
        _ = writeln!(
            out,
            "  {} -> {} [label=\"{}\"{}{}{}]",
            quote(graph.name(dependency.reader)),
            quote(graph.name(dependency.owner)),
            dependency.label(),
            cycle_style(dependency.cycle),
            if dependency.is_recorded() {
                ""
            } else {
                ", style=dotted"
            },
            if reads.is_empty() {
                ", arrowhead=odot, weight=0"
            } else {
                ""
            },
        );
    }
    for line in &graph.duplicate_lines {
        let [a, b] = line.stacks.map(|stack| quote(graph.name(stack)));
        _ = writeln!(
            out,
            "  {a} -> {b} [label=\"{}\", dir=none, style=dashed, \
             color=\"#be123c\", fontcolor=\"#be123c\", constraint=false]",
            line.label(),
        );
    }
    out.push_str("}\n");
    out
}

fn quote(name: &str) -> String {
    format!("\"{}\"", escape(name))
}

/// Escapes text for use in a quoted DOT string. This includes `&`, because Graphviz interprets HTML
/// entities there.
fn escape(text: &str) -> String {
    let mut out = String::new();
    for c in escape_control_characters(text).chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '&' => out.push_str("&amp;"),
            _ => out.push(c),
        }
    }
    escape_output(&out, OutputSyntax::Xml)
}
