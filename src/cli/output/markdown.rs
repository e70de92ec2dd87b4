//! A summary for a pull request: the harmed stacks, the order of applies, the problems with the
//! worst first, and what was not compared.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use crate::base::text::{MAX_NAMES, count_noun, join_names, shorten};
use crate::cli::plans::{Redaction, find_notes};
use crate::engine::checks::Finding;
use crate::engine::claims::Harm;
use crate::inputs::project::StackId;
use crate::language::eval::Location;
use crate::views::report::{ApplyOrder, OutputSyntax, escape_output, markdown};

use super::finding_group::{FindingGroup, group_for_reading};
use super::report::CheckReport;
use super::repository_paths::RepositoryPaths;
use super::source_links::SourceLinks;
use super::summary::{describe_omitted, summary_line};

/// GitHub refuses a comment of more than 65,536 characters. The rest is for the text of a bot.
const MAX_BYTES: usize = 60_000;

/// The limit for each section but the problems, which get the remaining space.
const MAX_SECTION_BYTES: usize = 12_000;

/// A longer name or sentence is cut, so that it cannot displace the other problems.
const MAX_TEXT_CHARACTERS: usize = 500;

pub(super) fn render(report: &CheckReport, redaction: &Redaction) -> String {
    let page = SummaryPage {
        report,
        redaction,
        links: SourceLinks::find(report.snapshot),
        paths: RepositoryPaths::new(report.snapshot),
    };
    let mut problems = group_for_reading(report.snapshot, report.findings);
    problems.sort_by_key(|problem| Reverse((problem.main.harm(), problem.main.severity)));
    let harms = find_harms(report.findings);
    let start = format!(
        "## gantrycd-ls: {}\n\n{}{}{}",
        headline(report, &harms, &problems),
        summary_line(report, &problems),
        page.harm_table(&harms),
        page.order()
    );
    let end = page.not_compared();
    let items = problems.iter().map(|problem| page.problem(problem));
    let space = MAX_BYTES - start.len() - end.len();
    let problems = section("### Problems\n\n", items, space);
    start + &problems + &end
}

/// Each harm of each stack, the worst first, with the stacks that cause it.
type Harms = BTreeMap<(Reverse<Harm>, StackId), BTreeSet<StackId>>;

fn find_harms(findings: &[Finding]) -> Harms {
    let mut harms = Harms::new();
    for finding in findings {
        let Some((harm, conflict)) = finding.harm().zip(finding.conflict.as_ref()) else {
            continue;
        };
        // Each cause has a finding. That of a victim names only the first.
        let causes = match &finding.parties[..] {
            _ if conflict.is_mutual() => &[],
            _ if !finding.is_cause() => &conflict.causes[..1],
            [only] => std::slice::from_ref(only),
            _ => &conflict.causes[..],
        };
        for victim in conflict.victim_stacks() {
            let known = harms.entry((Reverse(harm), victim)).or_default();
            known.extend(causes.iter().map(|cause| cause.stack));
        }
    }
    harms
}

fn headline(report: &CheckReport, harms: &Harms, problems: &[FindingGroup]) -> String {
    let stacks: BTreeSet<_> = harms.keys().map(|(_, stack)| stack).collect();
    let coverage = &report.summary.coverage;
    match (stacks.len(), problems.len()) {
        (0, 0) if report.summary.stacks == 0 => "no stack was found".to_owned(),
        (0, 0) if !coverage.gaps.is_empty() || report.summary.index.has_failed() => {
            "no findings, but not everything was compared".to_owned()
        }
        (0, 0) if !report.summary.outside_paths.is_empty() => {
            "no problems in the checked paths".to_owned()
        }
        (0, 0) if report.summary.since.is_some() => "no new problems".to_owned(),
        (0, 0) => "no problems found".to_owned(),
        (0, count) => count_noun(count, "problem"),
        (count, _) => format!("the next apply harms {}", count_noun(count, "stack")),
    }
}

/// A heading and as many items as fit into `max_bytes`. Without items, it is empty.
fn section(
    heading: &str,
    items: impl ExactSizeIterator<Item = String>,
    max_bytes: usize,
) -> String {
    let describe_omitted = |count| format!("\nAnd {count} more, which do not fit here.\n");
    let count = items.len();
    if count == 0 {
        return String::new();
    }
    let max_bytes = max_bytes - describe_omitted(count).len();
    let mut text = format!("\n{heading}");
    for (index, item) in items.enumerate() {
        // An escape is longer than its character, so it must be counted.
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
    fn harm_table(&self, harms: &Harms) -> String {
        let rows = harms.iter().map(|((Reverse(harm), stack), causes)| {
            let causes = match join_names(causes.iter().map(|it| self.code(it.name())), ", ") {
                names if names.is_empty() => "another stack".to_owned(),
                names => names,
            };
            let [stack, causes] =
                [self.code(stack.name()), causes].map(|cell| markdown::table_cell(&cell));
            format!("| {stack} | {} | {causes} |\n", describe_harm(*harm))
        });
        let heading = "| harmed stack | harm | by the apply of |\n|---|---|---|\n";
        section(heading, rows, MAX_SECTION_BYTES)
    }

    /// Empty unless a stack must wait.
    fn order(&self) -> String {
        if !self.report.findings.iter().any(Finding::is_about_order) {
            return String::new();
        }
        let order = ApplyOrder::for_waiting_stacks(self.report.snapshot);
        let losses = order.losses.iter().map(|loss| loss.message.clone());
        let problems = order.describe_cycles().chain(losses);
        let mut lines = Vec::from_iter(problems.map(|text| format!("- {}\n", self.prose(&text))));
        if order.is_safe() {
            lines.extend(order.waves.iter().zip(1..).map(|(wave, number)| {
                let names = wave.iter().map(|stack| self.code(stack.name()));
                format!("{number}. {}\n", join_names(names, ", "))
            }));
        }
        let heading = "### Order of applies\n\n";
        section(heading, lines.into_iter(), MAX_SECTION_BYTES)
    }

    fn problem(&self, problem: &FindingGroup) -> String {
        let finding = problem.main;
        let mut item = format!(
            "- **{}** `{}`: {}\n",
            finding.severity.as_str(),
            finding.code,
            self.prose(&finding.title)
        );
        let mut add_detail = |lead: &str, text: Option<&str>| {
            _ = match text {
                Some(text) => writeln!(item, "  - {lead}: {}", self.prose(text)),
                None => writeln!(item, "  - {lead}"),
            };
        };
        add_detail(&self.location(&finding.location), finding.label.as_deref());
        for related in finding.related.iter().take(MAX_NAMES) {
            add_detail(&self.location(&related.location), Some(&related.message));
        }
        let mut reads = problem.further_reads();
        for read in reads.by_ref().take(MAX_NAMES) {
            add_detail(&self.location(&read.location), read.label.as_deref());
        }
        if finding.related.len() > MAX_NAMES || reads.next().is_some() {
            add_detail("and more locations", None);
        }
        for row in finding.elsewhere.iter().take(MAX_NAMES) {
            if let Some((position, url)) = row.position().zip(row.url()) {
                add_detail(
                    &markdown::link(&self.code(&position), &url),
                    Some(&row.describe()),
                );
            }
        }
        let owners = problem.describe_further_owners();
        for note in finding.notes().chain(owners.as_deref()) {
            add_detail("note", Some(note));
        }
        if let Some(help) = &finding.help {
            add_detail("help", Some(help));
        }
        item
    }

    fn not_compared(&self) -> String {
        let snapshot = self.report.snapshot;
        let gaps = self.report.summary.coverage.summary_lines();
        let mut lines = Vec::from_iter(gaps.iter().map(|line| self.prose(line)));
        if self.report.summary.index.has_failed() {
            lines.push("Other repositories: the organization index did not answer.".to_owned());
        }
        lines.extend(find_notes(snapshot).iter().map(|note| self.prose(note)));
        lines.extend(describe_omitted(self.report).map(|note| self.prose(&note)));
        let items = lines.iter().map(|line| format!("- {line}\n"));
        section("### Not compared\n\n", items, MAX_SECTION_BYTES)
    }

    fn location(&self, location: &Location) -> String {
        let line = self.paths.region(location).start_line;
        let position = format!("{}:{line}", self.paths.path(location));
        // A link must not show a part of the path that the label hides.
        let links = self
            .links
            .as_ref()
            .filter(|_| self.printable(&position) == position);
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

    /// Hides sensitive ids first, because markup or a cut within an id would make it unrecognisable.
    fn printable(&self, text: &str) -> String {
        let text = self.redaction.apply(text.to_owned());
        shorten(&text, MAX_TEXT_CHARACTERS)
    }
}

fn describe_harm(harm: Harm) -> &'static str {
    match harm {
        Harm::Destroys => "its object is **destroyed**",
        Harm::Renames => "its object is **renamed**",
        Harm::Breaks => "an object or output that it reads is **removed**",
        Harm::TakesOver => "its object is **taken over**",
        Harm::Fails => "its object is created again, which **fails**",
        Harm::Overwrites => "its changes are overwritten",
    }
}
