//! The command line: one file for each command.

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
use gantrycd_analysis::{Snapshot, find_cut_links};
use gantrycd_base::files::canonical_path;
use gantrycd_base::pool::{run_in_pool, start_pool};
use gantrycd_base::text::join_briefly;
use gantrycd_inputs::project::{GivenPlan, StackDefinition, find_root};
use gantrycd_inputs::state::LostRows;
use gantrycd_views::report::{OutputSyntax, escape_output};
use gantrycd_views::setup::CoverageReport;
use loaded_workspace::{LoadedWorkspace, open_workspace};
use messages::{print_error, print_message};

/// The main help. clap cannot group commands, so a test compares this list with [`Command`].
const HELP_TEMPLATE: &str = "\
{about-with-newline}
{usage-heading} {usage}

Start:
  init          Add the backend files and variable files of all stacks to gantrycd.hcl
  refresh       Fetch remote states or modules with your own login
  status        Print the state of each stack, or the command that gets it
  check         Compare all stacks, and report problems

Inspect:
  explain       Explain a resource, a value, a stack, or the code of a finding
  graph         Draw the dependencies and duplicates between stacks
  affected      Print the stacks that a change can affect, or the order of their applies
  export        Print all identities, duplicates and dependencies

Other repositories:
  publish       Publish the stacks with a state to the organization index
  index         Set up and inspect the organization index, which compares all repositories

GitHub:
  github        Manage environments and Actions variables from .github/settings.hcl

More:
  finish-move   Write the `removed` and `import` blocks of resources that move to another stack
  import-state  Store a state that you already have
  completions   Print the script that completes commands and options in a shell
  help          Print the options of a command

Options:
{options}";

/// Warns you before one OpenTofu or Terraform stack harms another.
///
/// Without a command, and with standard input from a program, it runs the language server.
#[derive(Parser)]
#[command(name = "gantrycd-ls", version, args_conflicts_with_subcommands = true)]
#[command(help_template = HELP_TEMPLATE)]
struct CliArgs {
    /// Run the language server on standard input and output
    #[arg(long, hide_short_help = true)]
    stdio: bool,
    /// Write the messages and timings of the language server to FILE, without file contents, values
    /// or paths
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    log: Option<PathBuf>,
    /// Record all messages of the client in FILE, with file contents, for `replay`
    #[arg(long, value_name = "FILE", hide = true)]
    record: Option<PathBuf>,
    /// Replace letters and digits of recorded texts, and the user name in paths
    #[arg(long, requires = "record", hide = true)]
    redact: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Add the backend files and variable files of all stacks to gantrycd.hcl
    Init(init::InitArgs),
    /// Fetch remote states or modules with your own login
    #[command(after_help = "Exit code: 0 done, 1 a download failed, 2 could not run")]
    Refresh(refresh::RefreshArgs),
    /// Print the state of each stack, or the command that gets it
    Status(WorkspaceArgs),
    /// Compare all stacks, and report problems
    Check(check::CheckArgs),
    /// Explain a resource, a value, a stack, or the code of a finding
    #[command(after_help = "Exit code: 0 found, 1 not found, 2 could not run")]
    Explain(explain::ExplainArgs),
    /// Draw the dependencies and duplicates between stacks
    #[command(after_help = "Exit code: 0 done, 1 no such stack or realm, 2 could not run")]
    Graph(graph::GraphArgs),
    /// Print the stacks that a change can affect, or the order of their applies
    Affected(affected::AffectedArgs),
    /// Print all identities, duplicates and dependencies
    Export(WorkspaceArgs),
    /// Publish the stacks with a state to the organization index
    #[command(
        after_help = "Exit code: 0 done, 1 a stack was refused or has no state, 2 could not run"
    )]
    Publish(index::publish::PublishArgs),
    /// Set up and inspect the organization index, which compares all repositories
    Index(index::IndexArgs),
    /// Manage environments and Actions variables from .github/settings.hcl
    Github(github::GithubArgs),
    /// Write the `removed` and `import` blocks of resources that move to another stack
    #[command(after_help = "Exit code: 0 done, 1 a move was refused, 2 could not run")]
    FinishMove(finish_move::FinishMoveArgs),
    /// Store a state that you already have
    ImportState(refresh::ImportStateArgs),
    /// Print the script that completes commands and options in a shell
    Completions(completions::CompletionsArgs),
    /// Send a recorded session to a language server, and print each answer as a line of JSON
    #[command(hide = true)]
    Replay(ReplayArgs),
}

#[derive(clap::Args)]
struct ReplayArgs {
    /// A file that `--record` wrote
    file: PathBuf,
    /// The longest pause between two messages, in milliseconds
    #[arg(long, value_name = "MILLISECONDS", default_value_t = 200)]
    longest_pause: u64,
}

/// How to run the language server.
pub enum ServerMode {
    /// Serve a client on standard input and output.
    Client {
        /// The file for messages and timings.
        log: Option<PathBuf>,
        /// The file for the messages of the client.
        record: Option<PathBuf>,
        /// Whether to make recorded texts unreadable.
        redact: bool,
    },
    /// Replay a recorded session.
    Replay {
        /// The recording.
        file: PathBuf,
        /// The longest pause between two messages.
        longest_pause: Duration,
    },
}

/// The workspace and the output format.
#[derive(clap::Args)]
struct WorkspaceArgs {
    /// The workspace. If a directory above has a gantrycd.hcl or a .git, that directory is the workspace
    #[arg(default_value = ".")]
    path: PathBuf,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum OutputFormat {
    /// Text to read
    Text,
    /// One JSON document with a version
    Json,
}

/// Runs the command line of this process. `run_server` runs the language server.
pub fn run(run_server: impl FnOnce(ServerMode) -> ExitCode) -> ExitCode {
    let arguments = match CliArgs::try_parse() {
        Ok(arguments) => arguments,
        // with this option, clap's exit code 2 would mean that the plan has changes
        Err(error) if error.use_stderr() && has_detailed_exit_code() => {
            _ = error.print();
            return ExitCode::FAILURE;
        }
        Err(error) => error.exit(),
    };
    // The server starts the pool itself, after it has turned off huge pages.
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

/// The absolute path of a file or directory. If a file is a symbolic link, its name stays.
fn resolve(path: &Path) -> Result<PathBuf, String> {
    let resolved = match (path.is_dir(), path.parent(), path.file_name()) {
        (false, Some(directory), Some(name)) if path.exists() => {
            canonical_path(Path::new(".").join(directory)).map(|it| it.join(name))
        }
        _ => canonical_path(path),
    };
    resolved.map_err(|reason| format!("{}: {reason}", path.display()))
}

/// The root of the workspace that contains an absolute path.
fn workspace_root(path: &Path) -> PathBuf {
    let parent = path.parent().unwrap_or(path);
    find_root(if path.is_dir() { path } else { parent })
}

/// Reads the workspace that contains `path`.
///
/// # Errors
/// It has neither configuration nor states, or none of them can be read.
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
        let reason = match read.files {
            0 if read.snapshot.unread_paths.is_empty() => "no configuration and no state found",
            _ => "no file can be read",
        };
        return Err(format!("{}: {reason}", path.display()));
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

/// Prints all gaps of the coverage on standard error.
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

/// Warns of the stacks whose links a limit may hide, for commands that print links but no findings.
fn warn_of_missing_links(snapshot: &Snapshot) {
    for (limit, stacks) in find_cut_links(snapshot) {
        let stacks = join_briefly(stacks.len(), &stacks);
        print_message(format!(
            "warning: links of {stacks} may be missing: the search exceeds the limit of {limit}"
        ));
    }
}

/// Warns about unreadable states, for commands that print no findings.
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

/// Whether to print colours: on a terminal, unless `NO_COLOR` is set.
fn is_stdout_coloured() -> bool {
    AutoStream::choice(&io::stdout()) != anstream::ColorChoice::Never
}

/// Prints text for people to standard output.
fn print(text: &str) -> Result<(), String> {
    print_as(OutputSyntax::Text, text)
}

/// Prints to standard output, and escapes pipeline commands. Ignores a closed pipe.
///
/// # Errors
/// The output cannot be written.
fn print_as(syntax: OutputSyntax, text: &str) -> Result<(), String> {
    print_verbatim(&escape_output(text, syntax))
}

/// Prints text that is escaped already, or has no names from outside.
fn print_verbatim(text: &str) -> Result<(), String> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(error.to_string()),
        _ => Ok(()),
    }
}

/// Prints one JSON document.
fn print_json(document: &serde_json::Value) -> Result<(), String> {
    print_as(
        OutputSyntax::Json,
        &gantrycd_views::report::json::format_json(document),
    )
}

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::check::selection::PathSelection;
}
