//! The default output of `check`, which renders each problem like a compiler diagnostic, with
//! source snippets, notes and help.
//!
//! A problem groups the findings that one edit causes, so it may point to several places, such as
//! every block that manages the same bucket. `--details` prints every location, note and finding.
//! The output ends with the changed objects that other stacks use, and a summary.

use std::collections::{BTreeMap, BTreeSet};

use annotate_snippets::{AnnotationKind, Element, Group, Level, Origin, Renderer, Snippet};
use gantrycd_analysis::{Snapshot, TouchedObject};
use gantrycd_base::text::{
    Encoding, MAX_NAMES, Span, count_noun, describe_stacks_up_to, escape_control_characters,
};
use gantrycd_checks::{FindingGroup, MAX_RELATED, Place, Problem, Severity, locate_claim};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use rayon::prelude::*;

use super::excerpt::{Excerpt, find_variable_name, may_quote};
use super::report::CheckReport;
use super::touched::{self, MAX_UNFOLDED};
use super::{OutputOptions, ProblemCounts, summary};

/// The maximum number of locations to show for one problem, unless `--details` is given.
const MAX_LOCATIONS: usize = 3;

type StacksByLocation = BTreeMap<Location, BTreeSet<StackId>>;

/// Renders all problems, then the changed objects that other stacks use, then the summary.
pub(super) fn render(report: &CheckReport, options: &OutputOptions) -> String {
    let renderer = if options.is_colored {
        Renderer::styled()
    } else {
        Renderer::plain()
    };
    let render_one = |problem: &Problem| renderer.render(&snippet_groups(report, problem)) + "\n\n";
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
    rendered.collect::<String>()
        + &render_accepted(report)
        + &render_touched(&touched, report.has_details)
        + &summary::render(report, ProblemCounts::from_problems(&report.problems))
}

fn render_accepted(report: &CheckReport) -> String {
    if report.accepted.is_empty() {
        return String::new();
    }
    let lines = report.accepted.iter().map(|loss| {
        let comment = report.snapshot.describe_line(&loss.comment.location());
        escape_control_characters(&format!("  {} ({comment})", loss.describe())) + "\n"
    });
    format!("Accepted with a comment:\n{}\n", String::from_iter(lines))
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
        text += &format!("  and {} more (see `--details`)\n", objects.len() - count);
    }
    text + "\n"
}

/// Renders just the summary line, for `--quiet`. Returns an empty string if there are no findings.
pub(super) fn render_summary(report: &CheckReport) -> String {
    if report.findings.is_empty() {
        return String::new();
    }
    summary::summary_line(report, ProblemCounts::from_problems(&report.problems)) + "\n"
}

/// Lays out one problem for the renderer: the title and primary snippet, a snippet for each other
/// location, and finally the notes and help.
fn snippet_groups<'a>(report: &CheckReport<'a>, problem: &Problem) -> Vec<Group<'a>> {
    let snapshot = report.snapshot;
    let level = match problem.severity {
        Severity::Error => Level::ERROR,
        Severity::Warning => Level::WARNING,
        Severity::Information => Level::INFO.with_name("information"),
        Severity::Hint => Level::HELP.with_name("hint"),
    };
    let sides = (!problem.is_summary()).then_some(&problem.parts[0]);
    let locations = sides.map_or_default(|sides| problem_locations(snapshot, problem, sides));
    let stand_in = problem.find_stand_in(snapshot);
    let show = |location: &Location, kind, label: Option<&str>| {
        let place = Place::new(snapshot, &location.path);
        let label = label.map(|text| match kind {
            AnnotationKind::Primary => place.shorten(text),
            _ => place.shorten_related(text),
        });
        let mut elements = match stand_in {
            // Quoting the stand-in would blame code that has nothing to do with the problem.
            Some((stand_in, directory)) if stand_in == location => {
                let directory = Location::new(directory, Span::empty_at(0));
                snippet(snapshot, &directory, kind, label.as_deref())
            }
            _ => snippet(snapshot, location, kind, label.as_deref()),
        };
        elements.extend(stacks_note(locations.get(location)));
        elements
    };
    let title = escape_control_characters(&problem.text.title);
    let title = level.clone().primary_title(title).id(problem.main().code);
    let label = problem.text.label.as_deref();
    let mut groups = Vec::new();
    let mut last =
        Group::with_title(title).elements(show(&problem.location, AnnotationKind::Primary, label));
    let mut secondary = secondary_labels(problem, &locations);
    let limit = match (report.has_details, sides) {
        (false, _) => MAX_LOCATIONS - 1,
        (true, Some(_)) => MAX_RELATED,
        // The individual findings follow, with all their locations.
        (true, None) => 0,
    };
    for (location, label) in secondary.by_ref().take(limit) {
        groups.push(last);
        last = Group::with_level(level.clone()).elements(show(
            location,
            AnnotationKind::Context,
            label,
        ));
    }
    let others = sides.and_then(|it| describe_cycles(it).or_else(|| it.describe_others()));
    let notes = if report.has_details {
        problem.text.notes().chain(others).collect()
    } else {
        problem.text.short_notes(others)
    };
    let omitted = describe_omitted(problem, secondary.count(), &notes);
    let omitted = match (report.has_details, sides) {
        (false, _) => omitted.map(|text| text + " (see `--details`)"),
        (true, sides) => sides.and(omitted),
    };
    // "This stack" would be ambiguous below the code of several stacks.
    let place = if groups.is_empty() {
        Place::new(snapshot, &problem.location.path)
    } else {
        Place::default()
    };
    let notes = notes
        .iter()
        .map(|note| footer(Level::NOTE, &place.shorten(note)));
    let acceptance = problem.acceptance_note(report.has_details).map(|note| {
        let lines = [&note.instruction].into_iter().chain(&note.comments);
        let lines: Vec<_> = lines.map(|it| escape_control_characters(it)).collect();
        Level::NOTE.message(lines.join("\n"))
    });
    let help = problem
        .text
        .help()
        .map(|help| footer(Level::HELP, &place.shorten(&help)));
    groups.push(
        last.elements(omitted.map(|text| footer(Level::NOTE.no_name(), &text)))
            .elements(notes)
            .elements(acceptance)
            .elements(help),
    );
    groups
}

/// Counts the locations that aren't shown, and names the stacks that would be missing with them.
fn describe_omitted(problem: &Problem, count: usize, notes: &[String]) -> Option<String> {
    (count > 0).then(|| {
        let locations = format!("and {}", count_noun(count, "more location"));
        match problem.describe_unnamed_stacks(notes) {
            Some(stacks) => format!("{locations}; {stacks}"),
            None => locations,
        }
    })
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
        Level::NOTE.no_name(),
        &format!("this block is shared by {stacks}"),
    ))
}

/// Lists the stacks involved in a group of dependency cycles, since the finding
/// itself only shows one path between them.
fn describe_cycles(problem: &FindingGroup) -> Option<String> {
    if problem.others.is_empty() {
        return None;
    }
    let stacks = problem.main.cycle.as_ref()?;
    Some(format!(
        "{} form dependency cycles between {}",
        count_noun(problem.others.len() + 1, "data source"),
        describe_stacks_up_to(MAX_NAMES, stacks.iter())
    ))
}

/// Returns the locations to show after the primary one, with their labels: first the object's other
/// blocks, then the remaining related locations.
fn secondary_labels<'a>(
    problem: &'a Problem,
    locations: &'a StacksByLocation,
) -> impl Iterator<Item = (&'a Location, Option<&'a str>)> {
    let related = &problem.text.related;
    let blocks = locations
        .keys()
        .filter(|location| **location != problem.location)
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
            let label = label.map(|label| footer(Level::NOTE.no_name(), label));
            [Origin::path(path).line(line).into()]
                .into_iter()
                .chain(label)
                .collect()
        }
        Some(_) if !may_quote(snapshot, location) => {
            let origin = Origin::path(path)
                .line(line)
                .char_column(start.character as usize + 1);
            let note = match (find_variable_name(snapshot, location), label) {
                (Some(name), Some(label)) => Some(format!("in `{name}`: {label}")),
                (Some(name), None) => Some(format!("caused by the value of `{name}`")),
                (None, label) => label.map(str::to_owned),
            };
            let note = note.map(|note| footer(Level::NOTE.no_name(), &note));
            [origin.into()].into_iter().chain(note).collect()
        }
        Some(source) => {
            // The renderer is slow on long files, so pass it only the lines to show.
            let span = source.first_line(location.span);
            let excerpt = Excerpt::around(source.text(), span);
            let from = excerpt.span.range().start;
            let span = span.range();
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
            let label = label.map(|label| footer(Level::NOTE.no_name(), label));
            [Origin::path(path).into()]
                .into_iter()
                .chain(label)
                .collect()
        }
    }
}
