//! Renders the stack dependency graph as a [Mermaid
//! flowchart](https://mermaid.js.org/syntax/flowchart.html), which GitHub can display in comments.
//!
//! An arrow points from a stack to the stack it reads from, and ends in a circle if it only uses
//! that stack's IDs or names. A dotted line joins two stacks that manage the same or overlapping
//! objects.

use std::fmt::Write;

use gantrycd_base::text::escape_control_characters;

use super::Graph;

/// Renders the graph with upstream stacks to the left of their consumers.
pub(super) fn render(graph: &Graph) -> String {
    let mut out = String::from("flowchart RL\n");
    for (at, node) in graph.stacks.iter().enumerate() {
        let name = escape(graph.name(at));
        if graph.is_elsewhere(at) {
            _ = writeln!(
                out,
                "  n{at}[\"{name}\"]\n  style n{at} fill:#eee,stroke:#aaa,color:#666"
            );
            out.extend(
                graph
                    .url(at)
                    .map(|url| format!("  click n{at} href \"{url}\"\n")),
            );
            continue;
        }
        let claims = graph.caption(at);
        let class = node.cycle.map_or("", |_| ":::cycle");
        _ = writeln!(out, "  n{at}[\"{name}<br>{claims}\"]{class}");
    }
    for dependency in &graph.dependencies {
        let reader = dependency.reader;
        let owner = dependency.owner;
        let arrow = if dependency.reads.is_empty() {
            "--o"
        } else {
            "-->"
        };
        _ = writeln!(out, "  n{reader} {arrow}|{}| n{owner}", dependency.label());
    }
    for line in &graph.duplicate_lines {
        let [a, b] = line.stacks;
        _ = writeln!(out, "  n{a} -.-|{}| n{b}", line.label());
    }
    if !graph.cycles.is_empty() {
        out.push_str("  classDef cycle stroke:#c2410c,stroke-width:3px\n");
    }
    let dependencies = graph.dependencies.iter().enumerate();
    let on_cycles = dependencies
        .filter(|(_, it)| it.cycle.is_some())
        .map(|(at, _)| at);
    style_links(&mut out, on_cycles, "stroke:#c2410c,stroke-width:3px");
    let first = graph.dependencies.len();
    let duplicates = first..first + graph.duplicate_lines.len();
    style_links(&mut out, duplicates, "stroke:#be123c");
    out
}

/// Writes a `linkStyle` statement for `links`, which are edges numbered in the order they were
/// written. Writes nothing for an empty list, because Mermaid would reject the statement.
fn style_links(out: &mut String, links: impl Iterator<Item = usize>, style: &str) {
    let links: Vec<_> = links.map(|at| at.to_string()).collect();
    if !links.is_empty() {
        _ = writeln!(out, "  linkStyle {} {style}", links.join(","));
    }
}

/// Escapes a quoted label, in which Mermaid would otherwise interpret HTML, entities, Markdown,
/// formulas and `%%{` directives.
fn escape(name: &str) -> String {
    let mut out = String::new();
    for c in escape_control_characters(name).chars() {
        match c {
            _ if c.is_ascii_punctuation() && !"-_./@".contains(c) => {
                _ = write!(out, "#{};", u32::from(c));
            }
            _ => out.push(c),
        }
    }
    out
}
