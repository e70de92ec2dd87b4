//! Findings with their source code, for a terminal.

use std::collections::{BTreeMap, BTreeSet};

use annotate_snippets::{AnnotationKind, Element, Group, Level, Origin, Renderer, Snippet};
use rayon::prelude::*;

use crate::base::text::{Encoding, count_noun, escape_control_characters, join_names};
use crate::engine::analysis::Snapshot;
use crate::engine::checks::Severity;
use crate::language::eval::Location;

use super::excerpt::Excerpt;
use super::finding_group::{FindingGroup, group_for_reading};
use super::report::CheckReport;
use super::summary;

/// The output shows at most this many locations of one object, and counts the rest.
const MAX_LOCATIONS: usize = 10;

type StacksByLocation<'a> = BTreeMap<Location, BTreeSet<&'a str>>;

/// Renders all problems, and a summary with their number.
pub(super) fn render(checked: &CheckReport, coloured: bool) -> String {
    let renderer = if coloured {
        Renderer::styled()
    } else {
        Renderer::plain()
    };
    let problems = group_for_reading(checked.snapshot, checked.findings);
    let rendered = problems
        .par_iter()
        .map(|problem| renderer.render(&snippet_groups(checked.snapshot, problem)) + "\n\n");
    rendered.collect::<String>() + &summary::render(checked, &problems)
}

/// Renders only the last line; without findings, the text is empty.
pub(super) fn render_summary(checked: &CheckReport) -> String {
    if checked.findings.is_empty() {
        return String::new();
    }
    summary::summary_line(
        checked,
        &group_for_reading(checked.snapshot, checked.findings),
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
    let title = escape_control_characters(&finding.title);
    let title = level.clone().primary_title(title).id(finding.code);
    let label = finding.label.as_deref();
    let mut groups = Vec::new();
    let mut last = Group::with_title(title)
        .elements(snippet(
            snapshot,
            &finding.location,
            AnnotationKind::Primary,
            label,
        ))
        .elements(stacks_note(locations.get(&finding.location)));
    for (location, label) in secondary_labels(problem, &locations) {
        groups.push(last);
        last = Group::with_level(level.clone())
            .elements(snippet(snapshot, location, AnnotationKind::Context, label))
            .elements(stacks_note(locations.get(location)));
    }
    if locations.len() > MAX_LOCATIONS {
        let omitted = format!("and {} more", locations.len() - MAX_LOCATIONS);
        last = last.element(Level::NOTE.no_name().message(omitted));
    }
    let notes = finding.notes().map(|note| footer(Level::NOTE, note));
    let owners = problem.describe_further_owners();
    let help = finding.help.iter().map(|help| footer(Level::HELP, help));
    groups.push(
        last.elements(cycle_note(problem))
            .elements(notes)
            .elements(owners.map(|note| footer(Level::NOTE, &note)))
            .elements(help),
    );
    groups
}

/// The renderer passes control characters of a footer to the terminal, so they are escaped here.
fn footer<'a>(level: Level<'a>, text: &str) -> Element<'a> {
    level.message(escape_control_characters(text)).into()
}

/// Names the stacks of a block that several stacks use.
fn stacks_note<'a>(stacks: Option<&BTreeSet<&str>>) -> Option<Element<'a>> {
    let stacks = stacks.filter(|stacks| stacks.len() > 1)?;
    let names = join_names(stacks.iter(), ", ");
    Some(footer(Level::NOTE, &format!("in the stacks {names}")))
}

/// Names all stacks that depend on each other. The report shows only one path between them.
fn cycle_note<'a>(problem: &FindingGroup) -> Option<Element<'a>> {
    let stacks = problem
        .main
        .cycle
        .as_ref()
        .filter(|_| !problem.others.is_empty())?;
    let note = format!(
        "{} are on cycles between {}",
        count_noun(problem.others.len() + 1, "data source"),
        join_names(stacks.iter(), ", ")
    );
    Some(footer(Level::NOTE, &note))
}

/// The locations after the main one, with their labels: other blocks of the object, then the rest.
fn secondary_labels<'a>(
    problem: &'a FindingGroup,
    locations: &'a StacksByLocation,
) -> impl Iterator<Item = (&'a Location, Option<&'a str>)> {
    let related = &problem.main.related;
    let blocks = locations
        .keys()
        .filter(|location| **location != problem.main.location)
        .take(MAX_LOCATIONS - 1)
        .map(|location| {
            let label = related.iter().find(|related| related.location == *location);
            (location, label.map(|related| &*related.message))
        });
    let rest = related
        .iter()
        .filter(|related| !locations.contains_key(&related.location))
        .map(|related| (&related.location, Some(&*related.message)));
    blocks.chain(rest)
}

/// All locations of a problem. Those of claims have the names of their stacks.
fn problem_locations<'a>(snapshot: &'a Snapshot, problem: &FindingGroup) -> StacksByLocation<'a> {
    let others = problem.others.iter().filter(|it| it.cycle.is_none());
    let findings = others.chain([&problem.main]);
    let findings = findings.map(|finding| (finding.location.clone(), BTreeSet::new()));
    let mut locations: BTreeMap<_, _> = findings.collect();
    // a claim has no finding if it has no block, or is outside of the reported paths
    let object = problem.main.object();
    let duplicate = object.and_then(|it| snapshot.duplicate(it));
    // If each claim has its finding, no stack needs a plan to find the locations.
    let duplicate = duplicate.filter(|group| {
        group.one_sided_conflicts().next().is_some()
            || group.claimants().rows.len() != locations.len()
            || locations
                .keys()
                .any(|it| snapshot.has_other_names(&it.path))
    });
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

/// The line of a location with its span underlined. For a state, only its path and the label.
fn snippet<'a>(
    snapshot: &'a Snapshot,
    location: &Location,
    kind: AnnotationKind,
    label: Option<&str>,
) -> Vec<Element<'a>> {
    let path = escape_control_characters(&snapshot.relative(&location.path));
    match snapshot.source(&location.path) {
        Some(source) => {
            // the renderer is slow with long files: give it only the shown lines
            let excerpt = Excerpt::around(source.text(), location.span);
            let (from, span) = (excerpt.span.range().start, location.span.range());
            let start = source.position(location.span.start, Encoding::Utf32);
            let line = start.line as usize + 1;
            let underline = kind.span(span.start - from..span.end - from);
            let snippet = Snippet::source(source.slice(excerpt.span))
                .line_start(line)
                .annotation(underline.label(label.map(escape_control_characters)));
            if excerpt.is_cut {
                // the renderer would count the column from the start of the excerpt
                let origin = Origin::path(path).line(line);
                let column = start.character as usize + 1;
                return vec![origin.char_column(column).into(), snippet.into()];
            }
            vec![snippet.path(path).into()]
        }
        None => {
            let label = label.map(|label| footer(Level::NOTE, label));
            [Origin::path(path).into()]
                .into_iter()
                .chain(label)
                .collect()
        }
    }
}
