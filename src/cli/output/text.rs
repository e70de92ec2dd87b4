//! Findings with their source code, for a terminal.

use std::collections::{BTreeMap, BTreeSet};

use annotate_snippets::{AnnotationKind, Element, Group, Level, Origin, Renderer, Snippet};

use crate::analysis::Snapshot;
use crate::checks::Severity;
use crate::eval::Location;
use crate::report::{count_noun, join_names};
use crate::text::escape_control_characters;

use super::finding_group::FindingGroup;
use super::report::CheckReport;

/// The output shows at most this many locations of one object, and counts the rest.
const MAX_LOCATIONS: usize = 10;

/// Renders all problems, and a summary with their number.
pub(super) fn render(checked: &CheckReport, coloured: bool) -> String {
    let renderer = if coloured {
        Renderer::styled()
    } else {
        Renderer::plain()
    };
    let mut out = String::new();
    for problem in &checked.problems {
        out += &renderer.render(&snippet_groups(checked.snapshot, problem));
        out += "\n\n";
    }
    out + &summary_line(checked)
}

/// Renders only the last line; without findings, the text is empty.
pub(super) fn render_summary(checked: &CheckReport) -> String {
    if checked.findings.is_empty() {
        return String::new();
    }
    summary_line(checked)
}

fn summary_line(checked: &CheckReport) -> String {
    let summary = &checked.summary;
    let others = checked.problems.len() - summary.errors - summary.warnings;
    let stacks = checked.snapshot.stacks.iter();
    // a stack without a state has no duplicates, so it would look clean without this note
    let stateless = match stacks.filter(|it| it.state.is_none()).count() {
        0 => String::new(),
        count => format!(", {count} without a state"),
    };
    format!(
        "{}, {}, {} in {} ({}, {}{stateless})\n",
        count_noun(summary.errors, "error"),
        count_noun(summary.warnings, "warning"),
        count_noun(others, "note"),
        count_noun(summary.stacks, "stack"),
        count_noun(summary.files, "file"),
        count_noun(summary.rows, "resource"),
    )
}

fn snippet_groups<'a>(snapshot: &'a Snapshot, problem: &FindingGroup<'a>) -> Vec<Group<'a>> {
    let finding = problem.main;
    let level = match finding.severity {
        Severity::Error => Level::ERROR,
        Severity::Warning => Level::WARNING,
        Severity::Information => Level::INFO.with_name("information"),
        Severity::Hint => Level::HELP.with_name("hint"),
    };
    let locations = problem_locations(snapshot, problem);
    let underline = |location| snippet(snapshot, location, AnnotationKind::Primary);
    let title = level
        .clone()
        .primary_title(finding.message())
        .id(finding.code);
    let others = locations
        .keys()
        .filter(|location| **location != finding.location);
    let others = others.map(|location| (Group::with_level(level.clone()), location));
    let all = [(Group::with_title(title), &finding.location)]
        .into_iter()
        .chain(others);
    let shown = all.take(MAX_LOCATIONS).map(|(group, location)| {
        let stacks = locations.get(location).filter(|stacks| stacks.len() > 1);
        let names = stacks
            .map(|stacks| join_names(stacks.iter().map(|it| escape_control_characters(it)), ", "));
        let note = names.map(|names| Level::NOTE.message(format!("in the stacks {names}")));
        group.element(underline(location)).elements(note)
    });
    let mut groups: Vec<_> = shown.collect();
    if locations.len() > MAX_LOCATIONS {
        let omitted = format!("and {} more", locations.len() - MAX_LOCATIONS);
        groups.push(Group::with_title(
            Level::NOTE.no_name().secondary_title(omitted),
        ));
    }
    let related = finding.related.iter();
    for related in related.filter(|related| !locations.contains_key(&related.location)) {
        let title = Level::NOTE.secondary_title(&*related.message);
        groups.push(title.element(snippet(
            snapshot,
            &related.location,
            AnnotationKind::Context,
        )));
    }
    groups
}

/// All locations of a problem. Those of claims have the names of their stacks.
fn problem_locations<'a>(
    snapshot: &'a Snapshot,
    problem: &FindingGroup,
) -> BTreeMap<Location, BTreeSet<&'a str>> {
    let findings = problem.others.iter().chain([&problem.main]);
    let findings = findings.map(|finding| (finding.location.clone(), BTreeSet::new()));
    let mut locations: BTreeMap<_, _> = findings.collect();
    // a claim has no finding if it has no block, or is outside of the reported paths
    let object = problem.main.object.as_ref();
    let duplicate = object.and_then(|it| snapshot.duplicate_group(it));
    for row in duplicate.iter().flat_map(|it| &it.claimants().rows) {
        if let Some(location) = snapshot.target_location(*row) {
            locations
                .entry(location)
                .or_default()
                .insert(&*snapshot.stack(*row).name);
        }
    }
    locations
}

/// The line of a location with its span underlined. For a state, only its path.
fn snippet<'a>(snapshot: &'a Snapshot, location: &Location, kind: AnnotationKind) -> Element<'a> {
    let path = escape_control_characters(&snapshot.relative(&location.path));
    match snapshot.source(&location.path) {
        Some(source) => {
            // the renderer is slow with long files: give it only the shown lines
            let from = source.line_start(location.span.start) as usize;
            let end = location.span.range().end;
            let rest = &source.text()[end..];
            let to = rest
                .find('\n')
                .map_or(source.text().len(), |length| end + length + 1);
            let line = source
                .position(location.span.start, Default::default())
                .line;
            Snippet::source(&source.text()[from..to])
                .line_start(line as usize + 1)
                .path(path)
                .annotation(kind.span(location.span.range().start - from..end - from))
                .into()
        }
        None => Origin::path(path).into(),
    }
}
