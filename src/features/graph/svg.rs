//! Draws the stack dependency graph as SVG, either as a standalone image or for embedding in the
//! HTML page.
//!
//! `Layout` computes the positions, and this module writes the markup: a box for each stack, an
//! arrow for each dependency, and a dashed line between stacks that manage the same or overlapping
//! objects. The `<g>` elements also set their colors as attributes, for viewers that don't support
//! CSS variables.

use std::fmt::Write;

use gantrycd_base::text::{count_noun, elide_middle, escape_control_characters};
use gantrycd_checks::Finding;
use gantrycd_plan::GapReason;
use gantrycd_views::report::summarize_harms;
use gantrycd_views::report::{OutputSyntax, escape_output};

use super::layout::{LETTER_WIDTH, Layout, Point, Route, StackCaption};
use super::{DuplicateLine, Graph, GraphDependency};

const STYLE: &str = concat!(
    include_str!("page/palette.css"),
    include_str!("page/drawing.css")
);

const MARKERS: &str = "\
<defs>
<marker id=\"arrow\" viewBox=\"0 0 8 8\" refX=\"7\" refY=\"4\" markerWidth=\"8\" \
markerHeight=\"8\" markerUnits=\"userSpaceOnUse\" orient=\"auto\">\
<path d=\"M0 0L8 4L0 8z\" fill=\"#818b98\"/></marker>
<marker id=\"arrow-cycle\" viewBox=\"0 0 8 8\" refX=\"7\" refY=\"4\" markerWidth=\"10\" \
markerHeight=\"10\" markerUnits=\"userSpaceOnUse\" orient=\"auto\"><path d=\"M0 0L8 4L0 8z\" \
fill=\"#c2410c\"/></marker>
<marker id=\"ring\" viewBox=\"0 0 8 8\" refX=\"7\" refY=\"4\" markerWidth=\"8\" markerHeight=\"8\" \
markerUnits=\"userSpaceOnUse\" orient=\"auto\"><circle cx=\"4\" cy=\"4\" r=\"3\" fill=\"#ffffff\" \
stroke=\"#818b98\"/></marker>
</defs>
";

/// The width of one character in a stack's name, and in the smaller directory caption above the
/// name.
const LETTER_WIDTHS: (f64, f64) = (LETTER_WIDTH, LETTER_WIDTH * 5.0 / 6.0);

pub(super) fn render(graph: &Graph) -> String {
    let layout = Layout::new(graph);
    let Point { x, y } = layout.size;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"drawing\" role=\"img\" \
         aria-label=\"{}\" viewBox=\"0 0 {x:.0} {y:.0}\" width=\"{x:.0}\" height=\"{y:.0}\">\n\
         <style>\n{STYLE}</style>\n{}</svg>\n",
        summary(graph),
        drawing(graph, &layout, true)
    )
}

/// Summarizes the graph in one line for screen readers.
pub(super) fn summary(graph: &Graph) -> String {
    let mut dependencies = count_noun(graph.dependencies.len(), "dependency");
    if let count @ 1.. = graph.unowned_readers().len() {
        _ = write!(dependencies, " (plus {count} unresolved)");
    }
    let mut stacks = count_noun(graph.stacks.len(), "stack");
    let without_state = graph.coverage.gap(GapReason::NoState);
    let names = without_state.map_or_default(|gap| gap.stack_names.as_slice());
    let shown = (0..graph.stacks.len()).filter(|at| names.binary_search(&graph.name(*at)).is_ok());
    if let count @ 1.. = shown.count() {
        _ = write!(stacks, " ({count} without state)");
    }
    let with_duplicates = graph
        .duplicate_lines
        .iter()
        .filter(|it| !it.duplicates.is_empty());
    let pairs = count_noun(with_duplicates.count(), "pair");
    let harm = summarize_harms(graph.harms.iter().filter_map(Finding::harm));
    let mut text = harm.map_or_default(|harm| format!("Next apply: {harm}. "));
    _ = write!(
        text,
        "{stacks}, {dependencies}, {pairs} of stacks with duplicates"
    );
    if !graph.overlaps.is_empty() {
        _ = write!(text, ", {}", count_noun(graph.overlaps.len(), "overlap"));
    }
    if !graph.cycles.is_empty() {
        _ = write!(text, ", {}", count_noun(graph.cycles.len(), "cycle"));
    }
    if graph.left_out > 0 {
        _ = write!(text, "; {} not shown", count_noun(graph.left_out, "stack"));
    }
    if !graph.coverage.gaps.is_empty() {
        _ = write!(text, ". Compared {}", graph.coverage.share());
    }
    text
}

/// Renders the contents of the `<svg>` element. Each stack and line carries its index in the graph
/// as a `data-at` attribute. If `has_links` is set, stacks in other repositories are wrapped in
/// links.
pub(super) fn drawing(graph: &Graph, layout: &Layout, has_links: bool) -> String {
    let mut out = String::from(MARKERS);
    out.push_str("<g id=\"lines\" fill=\"none\" stroke=\"#818b98\" stroke-width=\"1.4\">\n");
    for (at, it) in graph.dependencies.iter().enumerate() {
        draw_dependency(&mut out, graph, at, it, &layout.dependencies[at]);
    }
    out.push_str("</g>\n<g id=\"duplicates\" fill=\"none\" stroke=\"#be123c\">\n");
    for (at, line) in graph.duplicate_lines.iter().enumerate() {
        draw_duplicate(&mut out, graph, at, line, &layout.lines[at]);
    }
    out.push_str("</g>\n");
    if let Some((corner, title)) = &layout.title {
        draw_heading(&mut out, "title", *corner, title);
    }
    for (corner, label) in &layout.labels {
        let label = elide_middle(label, (layout.box_width / LETTER_WIDTH) as usize);
        draw_heading(&mut out, "title group", *corner, &label);
    }
    out.push_str("<g id=\"stacks\" fill=\"#f6f8fa\" stroke=\"#8c959f\">\n");
    for at in 0..graph.stacks.len() {
        let link = if has_links { graph.url(at) } else { None };
        out.extend(
            link.iter()
                .map(|url| format!("<a href=\"{}\">", escape(url))),
        );
        draw_stack(&mut out, graph, at, layout);
        out.extend(link.map(|_| "</a>\n"));
    }
    out.push_str("</g>\n");
    out
}

fn draw_heading(out: &mut String, class: &str, corner: Point, text: &str) {
    let x = corner.x;
    let y = corner.y + 17.0;
    let text = escape(text);
    _ = writeln!(
        out,
        "<text class=\"{class}\" x=\"{x:.1}\" y=\"{y:.1}\">{text}</text>"
    );
}

fn draw_dependency(
    out: &mut String,
    graph: &Graph,
    at: usize,
    dependency: &GraphDependency,
    route: &Route,
) {
    let cycle = dependency.cycle.map_or("", |_| " cycle");
    let planned = if dependency.is_recorded() {
        ""
    } else {
        " after-apply"
    };
    let (uses, marker) = if dependency.is_only_possible() {
        (" uses possible", "ring")
    } else if dependency.reads.is_empty() {
        (" uses", "ring")
    } else {
        ("", "arrow")
    };
    let path = path_data(route);
    let title = escape(&describe_dependency(graph, dependency));
    _ = writeln!(
        out,
        "<path class=\"reads{uses}{cycle}{planned}\" data-at=\"{at}\" \
         marker-end=\"url(#{marker})\" d=\"{path}\"><title>{title}</title></path>"
    );
}

/// Builds a dependency's tooltip, such as `web depends on network`.
fn describe_dependency(graph: &Graph, dependency: &GraphDependency) -> String {
    let reader = graph.name(dependency.reader);
    let owner = graph.name(dependency.owner);
    let verb = if dependency.is_only_possible() {
        "may depend"
    } else {
        "depends"
    };
    format!("{reader} {verb} on {owner}")
}

fn draw_duplicate(out: &mut String, graph: &Graph, at: usize, line: &DuplicateLine, route: &Route) {
    let mut groups = line.duplicates.iter().map(|index| graph.duplicates[*index]);
    let is_ending = line.overlaps.is_empty() && groups.all(|group| group.is_resolved());
    let class = if is_ending {
        "duplicate until-applied"
    } else {
        "duplicate"
    };
    let [a, b] = line.stacks.map(|stack| graph.name(stack));
    let title = escape(&format!("{a} and {b} have {}", line.label()));
    let path = path_data(route);
    _ = writeln!(
        out,
        "<path class=\"{class}\" data-at=\"{at}\" stroke-dasharray=\"6 4\" d=\"{path}\">\
         <title>{title}</title></path>"
    );
}

fn draw_stack(out: &mut String, graph: &Graph, at: usize, layout: &Layout) {
    let stack = graph.stack(at);
    let name = graph.name(at);
    let cycle = graph.stacks[at].cycle.map_or("", |_| " cycle");
    let kind = match stack {
        None => " elsewhere",
        Some(stack) if stack.unreadable.is_empty() => "",
        Some(_) => " unread",
    };
    let harms = graph.harms_by(at).next().map_or("", |_| " harms");
    let width = layout.box_width;
    let height = layout.box_height;
    let Point { x, y } = layout.stacks[at];
    _ = write!(
        out,
        "<g class=\"stack{cycle}{kind}{harms}\" data-at=\"{at}\" \
         transform=\"translate({x:.1} {y:.1})\">\
         <title>{}</title><rect width=\"{width:.1}\" height=\"{height}\" rx=\"5\"/>",
        escape(name)
    );
    let mut draw_text = |class: &str, y: f64, text: &str, letter_width: f64| {
        let max_letters = ((width - 12.0) / letter_width) as usize;
        let text = escape(&elide_middle(text, max_letters));
        let middle = width / 2.0;
        _ = write!(
            out,
            "<text class=\"{class}\" x=\"{middle:.1}\" y=\"{y}\" \
             text-anchor=\"middle\">{text}</text>"
        );
    };
    let StackCaption { above, name } = layout.captions[at];
    if above.is_empty() {
        draw_text("name", height / 2.0 + 4.0, name, LETTER_WIDTHS.0);
    } else {
        draw_text("above", 15.0, above, LETTER_WIDTHS.1);
        draw_text("name", 30.0, name, LETTER_WIDTHS.0);
    }
    if graph
        .duplicate_lines
        .iter()
        .any(|line| line.stacks.contains(&at))
    {
        _ = write!(
            out,
            "<circle cx=\"{width:.1}\" cy=\"0\" r=\"5\" fill=\"#be123c\"/>"
        );
    }
    out.push_str("</g>\n");
}

/// Converts a route to SVG path data. The curve leaves and enters each point horizontally.
fn path_data(route: &Route) -> String {
    let mut out = format!("M{:.1} {:.1}", route[0].x, route[0].y);
    for [from, to] in route.array_windows() {
        if from.y == to.y {
            _ = write!(out, "H{:.1}", to.x);
            continue;
        }
        let (a, b) = if from.x == to.x {
            // Both ends are in the same column, so draw an arc beside the stacks.
            let width = 24.0 + (to.y - from.y).abs().min(400.0) * 0.12;
            (from.x + width, to.x + width)
        } else {
            let middle = from.x.midpoint(to.x);
            (middle, middle)
        };
        _ = write!(
            out,
            "C{a:.1} {:.1} {b:.1} {:.1} {:.1} {:.1}",
            from.y, to.y, to.x, to.y
        );
    }
    out
}

/// Escapes text for use in XML content or attribute values, and replaces characters that XML
/// doesn't allow.
pub(super) fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in escape_control_characters(text).chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\u{fffe}' | '\u{ffff}' => out.push(char::REPLACEMENT_CHARACTER),
            _ => out.push(c),
        }
    }
    escape_output(&out, OutputSyntax::Xml)
}
