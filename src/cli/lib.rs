//! The command-line interface: parses the arguments, runs a command and prints its output.
//!
//! [`run`] is the entry point. Most commands call `load_workspace` to read and analyze the
//! repository, and then print a view of the resulting snapshot. This crate doesn't depend on the
//! language server, so the binary passes in a callback that starts the server in a given
//! [`ServerMode`].
//!
//! Most commands have a module of the same name. The exceptions are `import-state`, which is in
//! `refresh`, and `publish`, which is in `index`. The remaining modules support the commands:
//!
//! - `loaded_workspace` holds a workspace together with its first snapshot.
//! - `plans`, `since`, `required_states` and `stats` implement options such as `--plan` and
//!   `--since`, and `stack_argument` interprets stack names.
//! - `output` contains the output formats of `check`, and `apply` writes the fixes for
//!   `check --fix`.
//! - `messages` and `progress` write to standard error.

mod affected;
mod apply;
mod check;
mod completions;
mod explain;
mod export;
mod finish_move;
mod github;
mod graph;
mod index;
mod init;
mod loaded_workspace;
mod messages;
mod output;
mod plans;
mod progress;
mod refresh;
mod required_states;
mod since;
mod stack_argument;
mod stats;
mod status;

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anstream::AutoStream;
use clap::{CommandFactory, Parser, Subcommand, ValueEnum};
use gantrycd_analysis::{Snapshot, find_truncated_links};
use gantrycd_base::files::canonical_path;
use gantrycd_base::pool::{run_in_pool, start_pool};
use gantrycd_base::text::describe_stacks;
use gantrycd_inputs::project::{GivenPlan, StackDefinition, find_root};
use gantrycd_inputs::state::LostRows;
use gantrycd_views::report::{OutputSyntax, escape_output};
use gantrycd_views::setup::CoverageReport;
use loaded_workspace::{LoadedWorkspace, open_workspace};
use messages::{print_error, print_message};

/// The top-level help text. clap can't group subcommands, so they are listed by hand, and a test
/// keeps the list in sync with [`Command`].
const HELP_TEMPLATE: &str = "\
{about-with-newline}
{usage-heading} {usage}

Get started:
  init          Detect backend and variable files for each stack and add them to gantrycd.hcl
  refresh       Fetch remote state or modules using your credentials
  status        Show which stacks have state, and how to fetch the rest
  check         Compare all stacks and report problems

Inspect:
  explain       Explain a resource, value, stack or finding code
  graph         Graph the dependencies and duplicates between stacks
  affected      List the stacks a change may affect, or their apply order
  export        Export all resource identities, duplicates and dependencies

Other repositories:
  publish       Publish stacks that have state to the organization index
  index         Manage the organization index, which compares stacks across repositories

GitHub:
  github        Manage environments and Actions variables from .github/settings.hcl

More:
  finish-move   Generate `removed` and `import` blocks for resources moved to another stack
  import-state  Cache state for a stack from a file you already have
  completions   Generate a shell completion script
  help          Show help for a command

Options:
{options}";

/// Find conflicts and breaking changes between Terraform or OpenTofu stacks before you apply.
///
/// Runs as a language server if no command is given and standard input isn't a terminal.
#[derive(Parser)]
#[command(name = "gantrycd-ls", version, args_conflicts_with_subcommands = true)]
#[command(help_template = HELP_TEMPLATE)]
struct CliArgs {
    /// Run the language server on standard input and output
    #[arg(long, hide_short_help = true)]
    stdio: bool,
    /// Accepted because some clients pass it. They send the same process ID in `initialize`
    #[arg(long = "clientProcessId", value_name = "PID", hide = true)]
    client_process_id: Option<u32>,
    /// Log the language server's messages and timings to FILE, omitting file contents, values and
    /// paths
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    log: Option<PathBuf>,
    /// Record all client messages to FILE for `replay`, including file contents
    #[arg(long, value_name = "FILE", hide = true)]
    record: Option<PathBuf>,
    /// Mask letters and digits in recorded text, and the user name in paths
    #[arg(long, requires = "record", hide = true)]
    redact: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Detect backend and variable files for each stack and add them to gantrycd.hcl
    Init(init::InitArgs),
    /// Fetch remote state or modules using your credentials
    #[command(after_help = "Exit code: 0 done, 1 a download failed, 2 could not run")]
    Refresh(refresh::RefreshArgs),
    /// Show which stacks have state, and how to fetch the rest
    Status(WorkspaceArgs),
    /// Compare all stacks and report problems
    Check(check::CheckArgs),
    /// Explain a resource, value, stack or finding code
    #[command(after_help = "Exit code: 0 found, 1 not found, 2 could not run")]
    Explain(explain::ExplainArgs),
    /// Graph the dependencies and duplicates between stacks
    #[command(after_help = "Exit code: 0 done, 1 no such stack or realm, 2 could not run")]
    Graph(graph::GraphArgs),
    /// List the stacks a change may affect, or their apply order
    Affected(affected::AffectedArgs),
    /// Export all resource identities, duplicates and dependencies
    Export(WorkspaceArgs),
    /// Publish stacks that have state to the organization index
    #[command(
        after_help = "Exit code: 0 done, 1 a stack was rejected or has no state, 2 could not run"
    )]
    Publish(index::publish::PublishArgs),
    /// Manage the organization index, which compares stacks across repositories
    Index(index::IndexArgs),
    /// Manage environments and Actions variables from .github/settings.hcl
    Github(github::GithubArgs),
    /// Generate `removed` and `import` blocks for resources moved to another stack
    #[command(after_help = "Exit code: 0 done, 1 a move can't be finished safely, 2 could not run")]
    FinishMove(finish_move::FinishMoveArgs),
    /// Cache state for a stack from a file you already have
    ImportState(refresh::ImportStateArgs),
    /// Generate a shell completion script
    Completions(completions::CompletionsArgs),
    /// Replay a recorded session against the language server, printing each response as a line of
    /// JSON
    #[command(hide = true)]
    Replay(ReplayArgs),
}

#[derive(clap::Args)]
struct ReplayArgs {
    /// A recording made with `--record`
    file: PathBuf,
    /// Maximum delay between two messages, in milliseconds
    #[arg(long, value_name = "MILLISECONDS", default_value_t = 200)]
    longest_pause: u64,
}

/// How to run the language server.
pub enum ServerMode {
    /// Serve a client over standard input and output.
    Client {
        /// The file to log messages and timings to.
        log: Option<PathBuf>,
        /// The file to record the client's messages to, for a later replay.
        record: Option<PathBuf>,
        /// Whether to mask the text in the recording.
        redact: bool,
    },
    /// Replay a recorded session.
    Replay {
        /// The file written by `--record`.
        file: PathBuf,
        /// The maximum delay between two messages.
        longest_pause: Duration,
    },
}

/// The workspace and the output format.
#[derive(clap::Args)]
struct WorkspaceArgs {
    /// Directory to start from. The workspace root is the closest directory at or above it with a
    /// gantrycd.hcl, or else the Git root
    #[arg(default_value = ".")]
    path: PathBuf,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum OutputFormat {
    /// Human-readable text
    Text,
    /// A versioned JSON document
    Json,
}

/// Parses this process's arguments and runs the requested command. Calls `run_server` if the
/// arguments ask for the language server.
pub fn run(run_server: impl FnOnce(ServerMode) -> ExitCode) -> ExitCode {
    let arguments = match CliArgs::try_parse() {
        Ok(arguments) => arguments,
        // With `--detailed-exitcode`, clap's usual exit code 2 would mean that the plan has
        // changes.
        Err(error) if error.use_stderr() && has_detailed_exit_code() => {
            _ = error.print();
            return ExitCode::FAILURE;
        }
        Err(error) => error.exit(),
    };
    // The language server starts the thread pool itself, after disabling huge pages.
    if arguments.command.is_some()
        && let Err(error) = start_pool()
    {
        print_error(&error.to_string());
        return ExitCode::from(if has_detailed_exit_code() { 1 } else { 2 });
    }
    LostRows::catch(|| run_command(arguments, run_server)).unwrap_or_else(|error| {
        print_error(&error.to_string());
        ExitCode::from(2)
    })
}

fn has_detailed_exit_code() -> bool {
    std::env::args_os().any(|it| it == "--detailed-exitcode")
}

fn run_command(arguments: CliArgs, run_server: impl FnOnce(ServerMode) -> ExitCode) -> ExitCode {
    let result = match arguments.command {
        Some(Command::Init(arguments)) => init::run(&arguments),
        Some(Command::Check(arguments)) => run_in_pool(|| check::run(&arguments)),
        Some(Command::Export(args)) => export::run(&args),
        Some(Command::Explain(arguments)) => explain::run(&arguments),
        Some(Command::Graph(arguments)) => graph::run(&arguments),
        Some(Command::Refresh(arguments)) => refresh::run(&arguments),
        Some(Command::ImportState(arguments)) => refresh::import_state(&arguments),
        Some(Command::FinishMove(arguments)) => run_in_pool(|| finish_move::run(&arguments)),
        Some(Command::Affected(arguments)) => affected::run(&arguments),
        Some(Command::Completions(arguments)) => completions::run(&arguments),
        Some(Command::Publish(arguments)) => index::publish::run(&arguments),
        Some(Command::Index(arguments)) => index::run(&arguments),
        Some(Command::Status(args)) => status::run(&args),
        Some(Command::Github(arguments)) => github::run(&arguments),
        Some(Command::Replay(ReplayArgs {
            file,
            longest_pause,
        })) => {
            return run_server(ServerMode::Replay {
                file,
                longest_pause: Duration::from_millis(longest_pause),
            });
        }
        None if arguments.stdio || !io::stdin().is_terminal() => {
            return run_server(ServerMode::Client {
                log: arguments.log,
                record: arguments.record,
                redact: arguments.redact,
            });
        }
        None => CliArgs::command()
            .print_help()
            .map(|()| ExitCode::from(2))
            .map_err(|it| it.to_string()),
    };
    result.unwrap_or_else(|reason| {
        print_error(&reason);
        ExitCode::from(2)
    })
}

/// Returns the canonical path of a file or directory. A symbolic link to a file isn't followed, so
/// it keeps its own name.
fn resolve(path: &Path) -> Result<PathBuf, String> {
    let resolved = match (path.is_dir(), path.parent(), path.file_name()) {
        (false, Some(directory), Some(name)) if path.exists() => {
            canonical_path(Path::new(".").join(directory)).map(|it| it.join(name))
        }
        _ => canonical_path(path),
    };
    resolved.map_err(|reason| match reason.kind() {
        std::io::ErrorKind::NotFound => format!("the path `{}` doesn't exist", path.display()),
        _ => format!("can't open `{}`: {reason}", path.display()),
    })
}

/// Returns the root of the workspace that contains `path`, which must be absolute.
fn workspace_root(path: &Path) -> PathBuf {
    let parent = path.parent().unwrap_or(path);
    find_root(if path.is_dir() { path } else { parent })
}

/// Reads and analyzes the workspace that contains `path`.
///
/// # Errors
/// Fails if `path` can't be opened, or if the workspace contains no readable configuration or
/// state.
fn load_workspace(path: &Path) -> Result<LoadedWorkspace, String> {
    load_workspace_with_plans(path, &[])
}

fn load_workspace_with_plans(
    path: &Path,
    plans: &[Arc<GivenPlan>],
) -> Result<LoadedWorkspace, String> {
    let read = load_possibly_empty_workspace(path, plans)?;
    let unread = (read.workspace)
        .problems()
        .filter(|(file, _)| read.snapshot.file(file).is_none())
        .count();
    let has_no_state =
        |stack: &StackDefinition| stack.state.is_none() && stack.unreadable.is_empty();
    if unread == read.files && read.snapshot.stacks.iter_lazy().all(|it| has_no_state(it)) {
        let place = if path == Path::new(".") {
            "the current directory".to_owned()
        } else {
            format!("`{}`", path.display())
        };
        return Err(match read.files {
            0 if read.snapshot.unread_paths.is_empty() => {
                format!("no configuration or state found in {place}")
            }
            _ => format!("none of the files could be read in {place}"),
        });
    }
    Ok(read)
}

fn load_possibly_empty_workspace(
    path: &Path,
    plans: &[Arc<GivenPlan>],
) -> Result<LoadedWorkspace, String> {
    let root = workspace_root(&resolve(path)?);
    let workspace = open_workspace(&root, plans);
    for warning in workspace.warnings() {
        print_message(format!("warning: {warning}"));
    }
    Ok(LoadedWorkspace::new(workspace))
}

/// Prints to standard error how many resources were compared and why the rest weren't. Prints
/// nothing if all were compared.
fn print_coverage(coverage: &CoverageReport) {
    print_gaps(coverage, coverage.messages());
}

fn print_gaps<'a>(coverage: &CoverageReport, messages: impl Iterator<Item = &'a str>) {
    if !coverage.gaps.is_empty() {
        print_message(format!("Compared {}.", coverage.share()));
    }
    for message in messages {
        print_message(format!("  {message}"));
    }
}

/// Warns about stacks whose dependencies may be incomplete because the analysis hit a limit. Meant
/// for commands that print dependencies but no findings.
fn warn_of_missing_links(snapshot: &Snapshot) {
    for (limit, stacks) in find_truncated_links(snapshot) {
        let stacks = describe_stacks(stacks.iter());
        print_message(format!(
            "warning: some dependencies of {stacks} may be missing, because the analysis hit the \
             limit of {limit}"
        ));
    }
}

/// Warns about unreadable state files. Meant for commands that don't print findings.
fn warn_unreadable_states(snapshot: &Snapshot) {
    warn_unreadable_states_if(snapshot, |_| true);
}

fn warn_unreadable_states_if(snapshot: &Snapshot, is_selected: impl Fn(&StackDefinition) -> bool) {
    let stacks = snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| is_selected(stack));
    for state in stacks.flat_map(|stack| &stack.unreadable) {
        let path = snapshot.relative(&state.path);
        print_message(format!("warning: {path}: {}", state.problem));
    }
}

/// Whether standard output should be colored, which is normally the case on a terminal unless
/// `NO_COLOR` is set.
fn is_stdout_colored() -> bool {
    AutoStream::choice(&io::stdout()) != anstream::ColorChoice::Never
}

/// Prints human-readable text to standard output.
fn print(text: &str) -> Result<(), String> {
    print_as(OutputSyntax::Text, text)
}

/// Prints to standard output, escaping control characters and anything that a CI runner would
/// interpret as a command. A closed pipe isn't an error.
///
/// # Errors
/// Fails if the output can't be written.
fn print_as(syntax: OutputSyntax, text: &str) -> Result<(), String> {
    print_verbatim(&escape_output(text, syntax))
}

/// Prints text without escaping it. The text must already be escaped, or contain no names from
/// external input.
fn print_verbatim(text: &str) -> Result<(), String> {
    print_with(|out| out.write_all(text.as_bytes()))
}

/// Like [`print_verbatim`], for text that is too large to keep in memory.
fn print_with(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<(), String> {
    let mut out = io::stdout().lock();
    match write(&mut out).and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(error.to_string()),
        _ => Ok(()),
    }
}

/// Prints a JSON document to standard output.
fn print_json(document: &serde_json::Value) -> Result<(), String> {
    print_as(
        OutputSyntax::Json,
        &gantrycd_views::report::json::format_json(document),
    )
}

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::check::selection::PathSelection;
}
