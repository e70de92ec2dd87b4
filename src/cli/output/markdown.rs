//! `check --format markdown`, which renders a summary to post as a pull request comment.
//!
//! After a headline, it lists the problems (most severe first), the accepted losses, the changed
//! objects and outputs that other stacks use, the required apply order, and anything that wasn't compared. Sections are
//! truncated so that the whole summary fits in one GitHub comment.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt::Write as _;

use gantrycd_analysis::TouchedObject;
use gantrycd_base::text::{MAX_NAMES, count_noun, join_names, shorten};
use gantrycd_checks::{Finding, FindingGroup, Problem};
use gantrycd_language::eval::Location;
use gantrycd_plan::Redaction;
use gantrycd_views::report::{ApplyOrder, OutputSyntax, escape_output, markdown};

use super::ProblemCounts;
use super::report::CheckReport;
use super::repository_paths::RepositoryPaths;
use super::source_links::SourceLinks;
use super::summary::{describe_assumption, describe_outside_paths, summary_line};
use super::touched::{self, MAX_UNFOLDED};
use crate::plans::find_notes;

/// The size limit for the whole summary. GitHub rejects comments longer than 65,536 characters, and
/// this leaves room for a bot to add its own text.
const MAX_BYTES: usize = 60_000;

/// The size limit for a folded list, and for each section except "Problems", which takes the
/// remaining space.
const MAX_SECTION_BYTES: usize = 9_000;

/// The length at which a name or sentence is truncated, so that it can't crowd out other problems.
const MAX_TEXT_CHARACTERS: usize = 500;

pub(super) fn render(report: &CheckReport, redaction: &Redaction) -> String {
    let page = SummaryPage {
        report,
        redaction,
        links: SourceLinks::find(report.snapshot),
        paths: RepositoryPaths::new(report.snapshot),
    };
    let mut problems: Vec<_> = report.problems.iter().collect();
    problems.sort_by_key(|problem| Reverse((problem.severity, problem.main().harm())));
    let touched = touched::list_unreported(report);
    let mut summary = summary_line(report, ProblemCounts::from_problems(&report.problems));
    summary.extend(describe_assumption(report).map(|it| format!(" {it}")));
    // The summary includes the revision name, which is user input and must be escaped.
    let summary = markdown::prose_with_names(&summary) + "\n";
    let start = format!(
        "## gantrycd-ls: {}\n\n{summary}",
        headline(report, touched.len())
    );
    let end = page.accepted() + &page.touched(&touched) + &page.order() + &page.not_compared();
    let items = problems.iter().map(|problem| page.problem(problem));
    let space = MAX_BYTES - start.len() - end.len();
    start + &section("### Problems\n\n", items, space) + &end
}

fn headline(report: &CheckReport, touched: usize) -> String {
    let harmful = report
        .findings
        .iter()
        .filter(|finding| finding.harm().is_some());
    let conflicts = harmful.filter_map(|finding| finding.conflict.as_ref());
    let stacks: BTreeSet<_> = conflicts
        .flat_map(|conflict| conflict.consumer_stacks())
        .collect();
    match (stacks.len(), report.problems.len()) {
        (0, 0) if report.summary.stacks == 0 => "no stacks found".to_owned(),
        (0, 0) if let accepted @ 1.. = report.accepted.len() => {
            let ending = if accepted == 1 { "" } else { "es" };
            format!("no findings, but {accepted} accepted loss{ending}")
        }
        (0, 0) if report.has_gaps || report.summary.index.has_failed() => {
            "no findings, but not everything was compared".to_owned()
        }
        (0, 0) if touched > 0 => {
            format!(
                "no findings, but other stacks use {}",
                count_noun(touched, "changed object")
            )
        }
        (0, 0) if !report.summary.outside_paths.is_empty() => {
            "no problems in the checked paths".to_owned()
        }
        (0, 0) if report.summary.since.is_some() => "no new problems".to_owned(),
        (0, 0) => "no problems found".to_owned(),
        (0, count) => count_noun(count, "problem"),
        (count, _) => format!(
            "the next apply breaks or conflicts with {}",
            count_noun(count, "stack")
        ),
    }
}

/// Renders `items` in a collapsed `<details>` element. `summary` isn't escaped, so it must not
/// contain user input. Use `indent` to nest the element in a list item.
fn fold(summary: &str, items: impl ExactSizeIterator<Item = String>, indent: &str) -> String {
    let list = section("", items, MAX_SECTION_BYTES);
    let text = format!("<details><summary>{summary}</summary>\n{list}\n</details>\n");
    let lines = text.lines().map(|line| {
        if line.is_empty() {
            "\n".to_owned()
        } else {
            format!("{indent}{line}\n")
        }
    });
    format!("\n{}\n", String::from_iter(lines))
}

/// Renders `heading` and as many items as fit in `max_bytes`, noting how many were omitted. Returns
/// an empty string if there are no items.
fn section(
    heading: &str,
    items: impl ExactSizeIterator<Item = String>,
    max_bytes: usize,
) -> String {
    let describe_omitted = |count| format!("\nAnd {count} more, omitted for space.\n");
    let count = items.len();
    if count == 0 {
        return String::new();
    }
    let max_bytes = max_bytes - describe_omitted(count).len();
    let mut text = format!("\n{heading}");
    for (index, item) in items.enumerate() {
        // Escaping makes the text longer, so do it before measuring.
        let item = escape_output(&item, OutputSyntax::Text);
        if text.len() + item.len() > max_bytes {
            return text + &describe_omitted(count - index);
        }
        text += &item;
    }
    text
}

struct SummaryPage<'a> {
    report: &'a CheckReport<'a>,
    redaction: &'a Redaction,
    links: Option<SourceLinks<'a>>,
    paths: RepositoryPaths<'a>,
}

impl SummaryPage<'_> {
    fn accepted(&self) -> String {
        let items = self.report.accepted.iter().map(|loss| {
            let comment = self.location(&loss.comment.location());
            format!("- {} ({comment})\n", self.prose(&loss.describe()))
        });
        section(
            "### Accepted with a comment\n\n",
            items,
            2 * MAX_SECTION_BYTES,
        )
    }

    fn touched(&self, objects: &[&TouchedObject]) -> String {
        let to_item = |object: &&TouchedObject| {
            let location = object
                .location
                .as_ref()
                .map(|it| format!(" ({})", self.location(it)));
            format!(
                "- {}{}\n",
                self.prose(&touched::describe(object)),
                location.unwrap_or_default()
            )
        };
        let (first, others) = objects.split_at(objects.len().min(MAX_UNFOLDED));
        let list = section(
            "### Changed objects and outputs that other stacks use\n\n",
            first.iter().map(to_item),
            MAX_SECTION_BYTES,
        );
        match others.len() {
            0 => list,
            count => list + &fold(&format!("{count} more"), others.iter().map(to_item), ""),
        }
    }

    /// Renders the "Apply order" section, which is empty unless a stack has to wait for another.
    fn order(&self) -> String {
        if !self.report.findings.iter().any(Finding::is_about_order) {
            return String::new();
        }
        let order = ApplyOrder::for_waiting_stacks(self.report.snapshot);
        let losses = order.losses.iter().map(|loss| loss.message.clone());
        let problems = order.describe_cycles().chain(losses);
        let mut lines: Vec<_> = problems
            .map(|text| format!("- {}\n", self.prose(&text)))
            .collect();
        if order.is_safe() {
            lines.extend(order.waves.iter().zip(1..).map(|(wave, number)| {
                let names = wave.iter().map(|stack| self.code(stack.name()));
                format!("{number}. {}\n", join_names(names, ", "))
            }));
        }
        let heading = "### Apply order\n\n";
        section(heading, lines.into_iter(), MAX_SECTION_BYTES)
    }

    fn problem(&self, problem: &Problem) -> String {
        let mut item = self.item(problem);
        if problem.has_details() {
            let parts = problem
                .parts
                .iter()
                .map(|part| self.item(&Problem::for_part(part.clone())));
            item += &fold(&count_noun(problem.parts.len(), "finding"), parts, "  ");
        }
        item
    }

    fn item(&self, problem: &Problem) -> String {
        // A summarized problem already names the affected resources in its notes.
        let group = (!problem.is_summary()).then_some(&problem.parts[0]);
        let mut item = format!(
            "- **{}** `{}`: {}\n",
            problem.severity.as_str(),
            problem.main().code,
            self.prose(&problem.text.title)
        );
        let mut add_detail = |lead: &str, text: Option<&str>| {
            _ = match text {
                Some(text) => writeln!(item, "  - {lead}: {}", self.prose(text)),
                None => writeln!(item, "  - {lead}"),
            };
        };
        add_detail(
            &self.location(&problem.location),
            problem.text.label.as_deref(),
        );
        if let Some(group) = group {
            for related in problem.text.related.iter().take(MAX_NAMES) {
                add_detail(&self.location(&related.location), Some(&related.message));
            }
            let mut reads = group.additional_reads();
            for read in reads.by_ref().take(MAX_NAMES) {
                add_detail(&self.location(&read.location), read.text.label.as_deref());
            }
            if problem.text.related.len() > MAX_NAMES || reads.next().is_some() {
                add_detail("and more locations", None);
            }
        }
        for row in problem.main().elsewhere.iter().take(MAX_NAMES) {
            if let Some((position, url)) = row.position().zip(row.url()) {
                add_detail(
                    &markdown::link(&self.code(&position), &url),
                    Some(&row.describe()),
                );
            }
        }
        let others = group.and_then(FindingGroup::describe_others);
        let notes = if self.report.has_details {
            problem.text.notes().chain(others).collect()
        } else {
            problem.text.short_notes(others)
        };
        let has_all_locations = group.is_some() && problem.text.related.len() <= MAX_NAMES;
        let stacks = problem.describe_unnamed_stacks(&notes);
        for note in stacks.iter().filter(|_| !has_all_locations).chain(&notes) {
            add_detail(&self.prose(note), None);
        }
        if let Some(note) = problem.acceptance_note(self.report.has_details) {
            // A truncated comment would be useless, so these are only redacted.
            let comments = note
                .comments
                .iter()
                .map(|it| self.redaction.apply(it.clone()));
            let mut list: String = comments
                .map(|it| format!("\n    - {}", markdown::code(it)))
                .collect();
            // The comments for hundreds of stacks would crowd out the problem itself.
            if list.len() > MAX_SECTION_BYTES {
                list = "\n    - omitted for space: run `gantrycd-ls check` to see them".to_owned();
            }
            add_detail(&(self.prose(&note.instruction) + &list), None);
        }
        if let Some(help) = &problem.text.help() {
            add_detail("**help**", Some(help));
        }
        item
    }

    fn not_compared(&self) -> String {
        let snapshot = self.report.snapshot;
        let mut lines: Vec<_> = self
            .report
            .list_unchecked()
            .map(|line| self.prose(line))
            .collect();
        if self.report.summary.since.is_none() && !self.report.has_details {
            lines = Vec::from_iter(
                self.report
                    .summary
                    .coverage
                    .summary_lines()
                    .iter()
                    .map(|it| self.prose(it)),
            );
        }
        if self.report.summary.index.has_failed() {
            lines.push(
                "Other repositories, because the organization index didn't respond.".to_owned(),
            );
        }
        lines.extend(find_notes(snapshot).iter().map(|note| self.prose(note)));
        lines.extend(describe_outside_paths(self.report).map(|note| self.prose(&note)));
        let items = lines.iter().map(|line| format!("- {line}\n"));
        section("### Not compared\n\n", items, MAX_SECTION_BYTES)
    }

    fn location(&self, location: &Location) -> String {
        let line = self.paths.region(location).start_line;
        let position = format!("{}:{line}", self.paths.path(location));
        // If the path was redacted or truncated, omit the link, since its URL would reveal the
        // hidden part.
        let links = if self.printable(&position) == position {
            self.links.as_ref()
        } else {
            None
        };
        match links.and_then(|links| links.url(&location.path, line)) {
            Some(url) => markdown::link(&self.code(&position), &url),
            None => self.code(&position),
        }
    }

    fn code(&self, name: &str) -> String {
        markdown::code(self.printable(name))
    }

    fn prose(&self, sentence: &str) -> String {
        markdown::prose_with_names(&self.printable(sentence))
    }

    /// Redacts sensitive IDs in `text`, then truncates it. Redaction has to come first, because it
    /// wouldn't recognize an ID that has been truncated or had Markdown added to it.
    fn printable(&self, text: &str) -> String {
        let text = self.redaction.apply(text.to_owned());
        shorten(&text, MAX_TEXT_CHARACTERS)
    }
}
