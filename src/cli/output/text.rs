//! The default output of `check`, which renders each problem like a compiler diagnostic, with
//! source snippets, notes and help.
//!
//! A problem groups the findings that one edit causes, so it may point to several places, such as
//! every block that manages the same bucket. `--details` also prints the individual findings. The
//! output ends with the changed objects that other stacks use, and a summary.

use std::collections::{BTreeMap, BTreeSet};

use annotate_snippets::{AnnotationKind, Element, Group, Level, Origin, Renderer, Snippet};
use gantrycd_analysis::{Snapshot, TouchedObject};
use gantrycd_base::text::{
    Encoding, MAX_NAMES, count_noun, describe_stacks_up_to, escape_control_characters,
};
use gantrycd_checks::{FindingGroup, Problem, Severity, locate_claim};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use rayon::prelude::*;

use super::excerpt::{Excerpt, find_variable_name, may_quote};
use super::report::CheckReport;
use super::touched::{self, MAX_UNFOLDED};
use super::{OutputOptions, ProblemCounts, summary};

/// The maximum number of locations to show for one object. The rest are only counted.
const MAX_LOCATIONS: usize = 10;

type StacksByLocation = BTreeMap<Location, BTreeSet<StackId>>;

/// Renders all problems, then the changed objects that other stacks use, then the summary.
pub(super) fn render(report: &CheckReport, options: &OutputOptions) -> String {
    let renderer = if options.is_colored {
        Renderer::styled()
    } else {
        Renderer::plain()
    };
    let render_one =
        |problem: &Problem| renderer.render(&snippet_groups(report.snapshot, problem)) + "\n\n";
    let rendered = report.problems.par_iter().map(|problem| {
        let mut text = render_one(problem);
        if report.has_details {
            // Skip the first part unless the problem is a summary, since it would repeat the same
            // text.
            let parts = problem
                .parts
                .iter()
                .skip(usize::from(!problem.is_summary()))
                .cloned();
            let others = problem
                .parts
                .iter()
                .flat_map(FindingGroup::repetitions)
                .map(FindingGroup::alone);
            text.extend(
                parts
                    .chain(others)
                    .map(|part| render_one(&Problem::for_part(part))),
            );
        }
        text
    });
    let touched = touched::list_unreported(report);
    let has_more = report.problems.iter().any(Problem::is_summary) || touched.len() > MAX_UNFOLDED;
    let hint = if has_more && !report.has_details {
        "Add `--details` to see every finding and location.\n"
    } else {
        ""
    };
    rendered.collect::<String>()
        + &render_touched(&touched, report.has_details)
        + &summary::render(report, ProblemCounts::from_problems(&report.problems))
        + hint
}

fn render_touched(objects: &[&TouchedObject], has_details: bool) -> String {
    if objects.is_empty() {
        return String::new();
    }
    let count = if has_details {
        objects.len()
    } else {
        MAX_UNFOLDED
    };
    let mut text = "This change affects objects or outputs that other stacks use:\n".to_owned();
    for object in objects.iter().take(count) {
        text += &format!(
            "  {}\n",
            escape_control_characters(&touched::describe(object))
        );
    }
    if objects.len() > count {
        text += &format!("  and {} more\n", objects.len() - count);
    }
    text + "\n"
}

/// Renders just the summary line, for `--quiet`. Returns an empty string if there are no findings.
pub(super) fn render_summary(report: &CheckReport) -> String {
    if report.findings.is_empty() {
        return String::new();
    }
    summary::summary_line(report, ProblemCounts::from_problems(&report.problems))
}

/// Lays out one problem for the renderer: the title and primary snippet, a snippet for each other
/// location, and finally the notes and help.
fn snippet_groups<'a>(snapshot: &'a Snapshot, problem: &Problem) -> Vec<Group<'a>> {
    let level = match problem.severity {
        Severity::Error => Level::ERROR,
        Severity::Warning => Level::WARNING,
        Severity::Information => Level::INFO.with_name("information"),
        Severity::Hint => Level::HELP.with_name("hint"),
    };
    // A summarized problem already names the affected resources in its notes.
    let sides = (!problem.is_summary()).then_some(&problem.parts[0]);
    let locations = sides
        .map(|sides| problem_locations(snapshot, problem, sides))
        .unwrap_or_default();
    let title = escape_control_characters(&problem.text.title);
    let title = level.clone().primary_title(title).id(problem.main().code);
    let label = problem.text.label.as_deref();
    let mut groups = Vec::new();
    let mut last = Group::with_title(title)
        .elements(snippet(
            snapshot,
            &problem.location,
            AnnotationKind::Primary,
            label,
        ))
        .elements(stacks_note(locations.get(&problem.location)));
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
    let notes = problem.text.notes().map(|note| footer(Level::NOTE, &note));
    let others = sides.and_then(FindingGroup::describe_others);
    let help = problem.text.help().map(|help| footer(Level::HELP, &help));
    groups.push(
        last.elements(sides.and_then(cycle_note))
            .elements(notes)
            .elements(others.map(|note| footer(Level::NOTE, &note)))
            .elements(help),
    );
    groups
}

/// Builds a footer such as a note or help line. Control characters are escaped here, because the
/// renderer would pass them through to the terminal.
fn footer<'a>(level: Level<'a>, text: &str) -> Element<'a> {
    level.message(escape_control_characters(text)).into()
}

/// Builds a note that lists the stacks sharing a block, if there is more than one.
fn stacks_note<'a>(stacks: Option<&BTreeSet<StackId>>) -> Option<Element<'a>> {
    let stacks = stacks.filter(|stacks| stacks.len() > 1)?;
    let stacks = describe_stacks_up_to(MAX_NAMES, stacks);
    Some(footer(
        Level::NOTE,
        &format!("this block is shared by {stacks}"),
    ))
}

/// Builds a note that lists the stacks involved in a group of dependency cycles, since the finding
/// itself only shows one path between them.
fn cycle_note<'a>(problem: &FindingGroup) -> Option<Element<'a>> {
    if problem.others.is_empty() {
        return None;
    }
    let stacks = problem.main.cycle.as_ref()?;
    let note = format!(
        "{} form dependency cycles between {}",
        count_noun(problem.others.len() + 1, "data source"),
        describe_stacks_up_to(MAX_NAMES, stacks.iter())
    );
    Some(footer(Level::NOTE, &note))
}

/// Returns the locations to show after the primary one, with their labels: first the object's other
/// blocks, then the remaining related locations.
fn secondary_labels<'a>(
    problem: &'a Problem,
    locations: &'a StacksByLocation,
) -> impl Iterator<Item = (&'a Location, Option<&'a str>)> {
    let related = if problem.is_summary() {
        &[]
    } else {
        &problem.text.related[..]
    };
    let blocks = locations
        .keys()
        .filter(|location| **location != problem.location)
        .take(MAX_LOCATIONS - 1)
        .map(|location| {
            let label = related.iter().find(|related| related.location == *location);
            (location, label.map(|related| &*related.message))
        });
    // All instances of a block share a location, so show it only once.
    let mut seen = BTreeSet::new();
    let rest = related
        .iter()
        .filter(move |it| !locations.contains_key(&it.location) && seen.insert(&it.location))
        .map(|related| (&related.location, Some(&*related.message)));
    blocks.chain(rest)
}

/// Collects the locations of a problem's findings. For a duplicate, this may add the other blocks
/// that manage the object, each mapped to the stacks that use it.
fn problem_locations(
    snapshot: &Snapshot,
    shown: &Problem,
    problem: &FindingGroup,
) -> StacksByLocation {
    let others = problem
        .others
        .iter()
        .filter(|it| it.cycle.is_none() && it.problem_id.is_none());
    let mut locations: StacksByLocation = others
        .map(|finding| &finding.location)
        .chain([&shown.location])
        .map(|location| (location.clone(), BTreeSet::new()))
        .collect();
    // A resource that manages the object has no finding if it has no block or is outside the
    // reported paths.
    let object = problem.main.object();
    let duplicate = object.and_then(|it| snapshot.duplicate(it));
    // If each of those resources has its own finding, all locations are already known and we can
    // avoid planning the stacks.
    let duplicate = duplicate.filter(|group| {
        group.one_sided_conflicts().next().is_some()
            || group.claimants().rows.len() != locations.len()
            || locations
                .keys()
                .any(|it| snapshot.is_symlink_or_target(&it.path))
    });
    for row in duplicate.iter().flat_map(|it| &it.claimants().rows) {
        if let Some(location) = locate_claim(snapshot, *row) {
            locations.entry(location).or_default().insert(row.stack);
        }
    }
    if shown.location != problem.main.location && shown.anchors[0].is_own() {
        // The line being shown is in the same block as the main finding.
        locations.remove(&problem.main.location);
    }
    locations
}

/// Renders the source at `location` with its span underlined. Deleted blocks, state files and files
/// that may contain secrets are referred to by path instead of being quoted.
fn snippet<'a>(
    snapshot: &'a Snapshot,
    location: &Location,
    kind: AnnotationKind,
    label: Option<&str>,
) -> Vec<Element<'a>> {
    let path = escape_control_characters(&snapshot.relative(&location.path));
    let [start, _] = snapshot.positions(location, Encoding::Utf32);
    let line = start.line as usize + 1;
    match snapshot.source(&location.path) {
        // The block was deleted, so quoting its line would show unrelated code.
        Some(_) if location.span.is_empty() && snapshot.revision.is_some() => {
            let label = label.map(|label| footer(Level::NOTE, label));
            [Origin::path(path).line(line).into()]
                .into_iter()
                .chain(label)
                .collect()
        }
        Some(_) if !may_quote(snapshot, location) => {
            let origin = Origin::path(path)
                .line(line)
                .char_column(start.character as usize + 1);
            let variable =
                find_variable_name(snapshot, location).map(|name| format!("in `{name}`"));
            let note = variable
                .as_deref()
                .into_iter()
                .chain(label)
                .collect::<Vec<_>>()
                .join(": ");
            let note = (!note.is_empty()).then(|| footer(Level::NOTE, &note));
            [origin.into()].into_iter().chain(note).collect()
        }
        Some(source) => {
            // The renderer is slow on long files, so pass it only the lines to show.
            let excerpt = Excerpt::around(source.text(), location.span);
            let from = excerpt.span.range().start;
            let span = location.span.range();
            let underline = kind.span(span.start - from..span.end - from);
            let snippet = Snippet::source(source.slice(excerpt.span))
                .line_start(line)
                .annotation(underline.label(label.map(escape_control_characters)));
            if excerpt.is_cut {
                // Set the column explicitly, since the renderer would count from the start of the
                // excerpt.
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
