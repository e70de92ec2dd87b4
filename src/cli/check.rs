//! The `check` command, which runs the checks on a workspace and reports the findings in a terminal
//! or in CI.
//!
//! `run` loads every stack, optionally applies fixes (`--fix`) or compares with a base revision
//! (`--since`), and then filters the findings by baseline, code and path. The exit code is 1 if a
//! finding reaches the `--fail-on` severity, and 2 if the check couldn't run or a fix couldn't be
//! written.

pub(crate) mod selection;

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use clap::builder::PossibleValuesParser;
use clap::{ColorChoice, ValueEnum};
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, join_briefly};
use gantrycd_checks::{self as checks, Baseline, Finding, Severity};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::settings::Settings;

use super::index::lookup::{IndexLookup, is_checked};
use super::index::requirements::{require_known_stack, require_published_serials};
use super::output::{self, CheckFormat, CheckReport, OutputOptions, ProblemCounts, ReportFile};
use super::plans::PlanOptions;
use super::required_states::{require_readable_state_cache, require_states};
use super::since::RevisionLookup;
use super::{LoadedWorkspace, apply};
use selection::PathSelection;

pub(super) use selection::is_in_paths;

/// The text at the end of `--help`. A test verifies that it lists the code of every check.
const AFTER_HELP: &str = "\
Exit code: 0 no problems, 1 problems found, 2 the check could not run

Finding codes (run `gantrycd-ls explain CODE` for details):
  Between stacks       duplicate-identity, duplicate-in-stack, duplicate-elsewhere, same-slot,
                       exclusive-list, destroys-parent, breaks-reader, missing-output,
                       missing-stack, unfinished-move, abandoned-state, shared-state, apply-order,
                       branch-behind, unknown-scope, dependency-cycle
  Within a stack       data-loss
  Tags and identities  malformed-realm, untaggable-type, declaration-does-not-reach,
                       identity-in-default-tags, bare-null, sensitive-declaration,
                       unknown-gantrycd-tag, ignored-tags, unsupported-provider, lonely-realm,
                       emulator-without-realm
  Comments             malformed-ignore, misplaced-ignore, unused-ignore, malformed-allow
  Files and state      unreadable-state, unreadable-file, analysis-limit, syntax, workspace-file,
                       github-settings, unchecked-module, unused-var-file";

/// Arguments of `check`.
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct CheckArgs {
    /// Only report problems in these files or directories, and in the stacks that use them. Every
    /// stack under the nearest gantrycd.hcl or .git is still compared
    #[arg(value_name = "PATH", default_value = ".")]
    paths: Vec<PathBuf>,
    /// Only report problems that your change introduces, compared with this commit or branch. Works
    /// even without state
    #[arg(long, value_name = "REV", conflicts_with_all = ["fix", "write_baseline"])]
    since: Option<String>,
    #[command(flatten)]
    plans: PlanOptions,
    /// Apply all safe fixes, then report the remaining problems
    #[arg(long, conflicts_with = "plan")]
    fix: bool,

    /// Minimum severity that causes exit code 1: error, warning, information, hint or never
    #[arg(long, value_name = "SEVERITY", value_enum, default_value_t = FailOn::Warning)]
    #[arg(help_heading = "When to fail", hide_possible_values = true)]
    fail_on: FailOn,
    /// Exit with 2 if any stack lacks current state, or a plan doesn't match its stack
    #[arg(long, help_heading = "When to fail")]
    require_states: bool,
    /// Exit with 2 if the organization index isn't configured or can't be queried, or if no stack
    /// has state or published resources
    #[arg(long, help_heading = "When to fail")]
    require_index: bool,
    /// Fail if a stack passed to --plan needs another stack to be applied first
    #[arg(long, requires = "plan", help_heading = "When to fail")]
    before_apply: bool,

    /// Only report these finding codes (comma-separated)
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = code_parser())]
    #[arg(help_heading = "Filters", hide_possible_values = true)]
    only: Vec<String>,
    /// Don't report these finding codes (comma-separated)
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = code_parser())]
    #[arg(help_heading = "Filters", hide_possible_values = true)]
    exclude: Vec<String>,
    /// Only report problems that aren't in this baseline file
    #[arg(long, value_name = "FILE", help_heading = "Filters")]
    baseline: Option<PathBuf>,
    /// Write all problems to a baseline file instead of reporting them
    #[arg(long, value_name = "FILE", conflicts_with_all = ["baseline", "fix", "plan"])]
    #[arg(help_heading = "Filters")]
    write_baseline: Option<PathBuf>,

    /// The output format: text, concise (one line per finding), json, sarif, github
    /// (annotations), gitlab (code quality), markdown or junit
    #[arg(long, value_enum, default_value_t = CheckFormat::Text)]
    #[arg(help_heading = "Output", hide_possible_values = true)]
    format: CheckFormat,
    /// Also write the findings to FILE in the given format. Can be repeated
    #[arg(long = "report", value_name = "FORMAT=FILE", help_heading = "Output")]
    #[arg(conflicts_with = "write_baseline")]
    report_files: Vec<ReportFile>,
    /// Only print the number of problems, or nothing if there are none
    #[arg(short, long, help_heading = "Output")]
    quiet: bool,
    /// List every finding instead of summarizing. With --since, also list everything that wasn't
    /// checked and how to check it
    #[arg(long, conflicts_with = "quiet", help_heading = "Output")]
    details: bool,
    /// When to use color. `auto` uses it on a terminal, unless NO_COLOR is set
    #[arg(long, value_name = "WHEN", value_enum, default_value_t)]
    #[arg(help_heading = "Output")]
    color: ColorChoice,
    /// Print input sizes and timings to standard error
    #[arg(long, help_heading = "Output")]
    stats: bool,
}

#[derive(Clone, Copy, ValueEnum)]
enum FailOn {
    Error,
    Warning,
    Information,
    Hint,
    /// Never fail because of findings
    Never,
}

impl FailOn {
    fn severity(self) -> Option<Severity> {
        Some(match self {
            FailOn::Error => Severity::Error,
            FailOn::Warning => Severity::Warning,
            FailOn::Information => Severity::Information,
            FailOn::Hint => Severity::Hint,
            FailOn::Never => return None,
        })
    }
}

/// Builds a parser that accepts any finding code, which lets clap suggest a similar one after a
/// typo.
fn code_parser() -> PossibleValuesParser {
    PossibleValuesParser::new(checks::ALL.iter().map(|it| it.code))
}

/// Checks the workspace and prints the findings.
pub(super) fn run(arguments: &CheckArgs) -> Result<ExitCode, String> {
    let start = Instant::now();
    if arguments.quiet && arguments.format != CheckFormat::Text {
        return Err("--quiet only works with --format text".to_owned());
    }
    let parts = resolve_paths(&arguments.paths)?;
    if let Some(file) = &arguments.write_baseline {
        return write_baseline(arguments, file);
    }
    let baseline = arguments
        .baseline
        .as_deref()
        .map(Baseline::read)
        .transpose()?;
    let codes = checks::ALL.iter().map(|it| it.code);
    let unreported: Vec<_> = codes.filter(|it| !arguments.reports(it)).collect();
    let selection = Cell::new(SelectionResult::default());
    let accepted = Cell::new(Vec::new());
    let select = |read: &LoadedWorkspace, (findings, losses)| {
        let snapshot = read.checked_snapshot();
        accepted.set(arguments.select_findings(snapshot, losses, &parts, None).0);
        let (findings, result) =
            arguments.select_findings(snapshot, findings, &parts, baseline.as_ref());
        selection.set(result);
        findings
    };
    let find = |read: &LoadedWorkspace| {
        let mut found = checks::run_for_filter(&read.snapshot, &Settings::default(), &unreported);
        (found.0.iter_mut()).for_each(|it| arguments.require_order(&read.snapshot, it));
        select(read, found)
    };
    let since = (arguments.since.as_ref()).map(|name| RevisionLookup::start(&parts[0], name));
    let index = IndexLookup::start(arguments.require_index)?;
    let mut read = arguments.plans.load_workspace(&arguments.paths[0])?;
    require_readable_state_cache(&read.snapshot).map_err(|error| error.to_string())?;
    warn_of_skipped_copies(&read, &parts);
    // Findings outside the requested paths aren't printed, but the comparison still needs those
    // stacks' state, so warn if it is unreadable.
    super::warn_unreadable_states_if(&read.snapshot, |stack| {
        !is_in_paths(&parts, &stack.directory)
    });
    let mut has_write_errors = false;
    let mut findings = None;
    if arguments.fix {
        let applied = apply::apply(read, &parts, find);
        if !arguments.quiet {
            for change in applied.changes.iter() {
                super::print_message(format!("fixed: {change}"));
            }
        }
        for error in &applied.errors {
            super::print_error(error);
        }
        has_write_errors = !applied.errors.is_empty();
        read = applied.workspace;
        findings = index.is_none().then_some(applied.findings);
    }
    if let Some(index) = index {
        index.add_to(&mut read, |stack| is_checked(stack, &parts))?;
    }
    let change = since.map(|it| it.finish(&read)).transpose()?;
    let start_of_checks = Instant::now();
    let findings = match change {
        Some(change) => {
            let current = read.snapshot.clone();
            let new = change.review(&mut read, &unreported, |it| {
                arguments.require_order(&current, it)
            })?;
            select(&read, new)
        }
        None => findings.unwrap_or_else(|| find(&read)),
    };
    let selection = selection.get();
    if selection.may_hide_consumers {
        super::print_message(
            "warning: the baseline was written by an older gantrycd-ls, so it may hide resources \
             that are newly affected by a known problem. Regenerate it with --write-baseline",
        );
    }
    read.stats.add_phase("checks", start_of_checks.elapsed());
    let start_of_output = Instant::now();
    arguments.write_reports(&CheckReport::new(
        &read,
        &findings,
        &accepted.take(),
        selection.outside_paths,
        arguments.details,
    ))?;
    read.stats
        .add_phase("fixes and output", start_of_output.elapsed());
    let start_of_saving = Instant::now();
    read.cache = None;
    read.stats
        .add_phase("saving the cache", start_of_saving.elapsed());
    if arguments.stats {
        read.stats.finish(&read.snapshot, start.elapsed());
        super::messages::print_rendered(&read.stats.to_string());
    }
    arguments.check_requirements(&read)?;
    let threshold = arguments.fail_on.severity();
    let fails = |finding: &Finding| {
        finding.may_fail_check() && threshold.is_some_and(|least| finding.severity >= least)
    };
    let has_failure = findings.iter().any(fails);
    // The process is about to exit, which frees the memory much faster than dropping it.
    std::mem::forget((read, findings));
    Ok(if has_write_errors {
        ExitCode::from(2)
    } else if has_failure {
        ExitCode::from(1)
    } else {
        ExitCode::SUCCESS
    })
}

/// Warns about skipped copies of the code that the user may have meant to check: those containing a
/// requested path, and those that aren't inside a repository. When two clones sit side by side, the
/// change could be in either.
fn warn_of_skipped_copies(read: &LoadedWorkspace, paths: &[PathBuf]) {
    let snapshot = &read.snapshot;
    let meant = snapshot.skipped_copies.iter().filter(|copy| {
        paths.iter().any(|path| path.starts_with(copy))
            || copy.parent().and_then(find_repository_root).is_none()
    });
    let names: Vec<_> = meant.map(|copy| snapshot.relative(copy)).collect();
    if !names.is_empty() {
        super::print_message(format!(
            "warning: skipped as a second checkout or a Git-ignored copy: {}",
            join_briefly(names.len(), &names)
        ));
    }
}

fn write_baseline(arguments: &CheckArgs, file: &Path) -> Result<ExitCode, String> {
    let index = IndexLookup::start(arguments.require_index)?;
    let mut read = super::load_workspace(&arguments.paths[0])?;
    if let Some(index) = index {
        index.add_to(&mut read, |stack| !stack.origin.is_external())?;
    }
    require_readable_state_cache(&read.snapshot).map_err(|error| error.to_string())?;
    arguments.check_requirements(&read)?;
    let findings = checks::run(&read.snapshot, &Settings::default());
    Baseline::new(&read.snapshot, &findings).write(file)?;
    if !arguments.quiet {
        let problems = count_noun(ProblemCounts::new(&findings).total(), "problem");
        super::print_message(format!("wrote {problems} to {}", file.display()));
    }
    Ok(ExitCode::SUCCESS)
}

/// Information about the findings that were filtered out of the report.
#[derive(Clone, Copy, Default)]
struct SelectionResult {
    outside_paths: ProblemCounts,
    /// Whether the baseline is in an older format that may hide newly affected resources. See
    /// [`Baseline::remove_known`].
    may_hide_consumers: bool,
}

impl CheckArgs {
    fn require_order(&self, snapshot: &Snapshot, finding: &mut Finding) {
        if self.before_apply {
            finding.require_order(|stack| snapshot.stacks.lazy(stack).given_plan().is_some());
        }
    }

    /// Whether `--only` and `--exclude` let the findings with this code through.
    fn reports(&self, code: &str) -> bool {
        let is_in = |codes: &[String]| codes.iter().any(|it| it == code);
        (self.only.is_empty() || is_in(&self.only)) && !is_in(&self.exclude)
    }

    /// Filters `findings` by baseline, `--only`, `--exclude` and `paths`, and returns the ones to
    /// report.
    fn select_findings(
        &self,
        snapshot: &Snapshot,
        mut findings: Vec<Finding>,
        paths: &[PathBuf],
        baseline: Option<&Baseline>,
    ) -> (Vec<Finding>, SelectionResult) {
        let may_hide_consumers =
            baseline.is_some_and(|it| it.remove_known(snapshot, &mut findings));
        findings.retain(|finding| self.reports(finding.code));
        let selection = PathSelection::new(snapshot, paths, &findings);
        let outside: Vec<_> = findings
            .extract_if(.., |it| !selection.contains(it))
            .collect();
        let result = SelectionResult {
            outside_paths: ProblemCounts::without_reported(snapshot, outside, &findings),
            may_hide_consumers,
        };
        (findings, result)
    }

    fn write_reports(&self, report: &CheckReport) -> Result<(), String> {
        let options = self.output_options();
        output::print(report, &options)?;
        self.report_files
            .iter()
            .try_for_each(|file| file.write(report, &options))
    }

    fn output_options(&self) -> OutputOptions {
        OutputOptions {
            format: self.format,
            is_quiet: self.quiet,
            is_colored: self.is_colored(),
            // A test report should still show failures with `--fail-on never`.
            failing: self.fail_on.severity().unwrap_or(Severity::Warning),
        }
    }

    fn check_requirements(&self, read: &LoadedWorkspace) -> Result<(), String> {
        if self.require_states {
            require_states(read).map_err(|error| error.to_string())?;
            require_published_serials(&read.outdated_states)?;
        }
        if self.require_index {
            require_known_stack(read.snapshot.checkout())?;
        }
        Ok(())
    }

    fn is_colored(&self) -> bool {
        match self.color {
            ColorChoice::Always => true,
            ColorChoice::Never => false,
            ColorChoice::Auto => super::is_stdout_colored(),
        }
    }
}

/// Makes `paths` absolute.
///
/// # Errors
/// Fails if a path can't be resolved or lies outside the workspace of the first one.
fn resolve_paths(paths: &[PathBuf]) -> Result<Vec<PathBuf>, String> {
    let parts: Vec<_> = paths
        .iter()
        .map(|it| super::resolve(it))
        .collect::<Result<_, _>>()?;
    let root = super::workspace_root(&parts[0]);
    match parts.iter().position(|it| !it.starts_with(&root)) {
        None => Ok(parts),
        Some(at) => Err(format!(
            "{} is not in the same workspace as {} (rooted at {}). Check them separately, or \
             create a gantrycd.hcl in a directory that contains both",
            paths[at].display(),
            paths[0].display(),
            root.display()
        )),
    }
}
