//! Runs the external programs that a fetch needs: `tofu`, `terraform`, `terragrunt`, `az` or an AWS
//! `credential_process`.
//!
//! Each command runs without prompts, with a deadline, and without the environment variables that
//! could alter it or log state. Its output is streamed to a parser as it arrives. When the command
//! exits, times out or is canceled, we kill its whole process group so that no child process is
//! left behind.

use std::io::{self, Read};
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Duration;

use gantrycd_base::programs::{REPOSITORY_VARIABLES, SECRET_VARIABLES};
use parking_lot::Mutex;
use process_wrap::tokio::{ChildWrapper, CommandWrap};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};

use super::CancelToken;
use super::pull::FailureKind;

/// A command that [`run_tool`] can run. None of them modifies existing state, and only Terragrunt
/// installs anything in the workspace.
#[derive(Debug)]
pub(super) enum ToolCommand {
    /// Initializes the backend in a temporary directory, using the given backend files.
    Init(Vec<String>),
    /// Downloads the modules called from a temporary directory.
    Get,
    /// Prints the state.
    State,
    /// Lists the Terraform workspaces.
    Workspaces,
    /// Prints the installed providers' schemas.
    Schemas,
    /// Asks the Azure CLI for an access token, using the given options.
    AzureToken(Vec<String>),
    /// Runs the `credential_process` from the user's AWS profile in a shell.
    AwsProcess(String),
    /// Runs Terragrunt to print its version, a unit's state or its Terraform workspaces.
    Terragrunt {
        arguments: &'static [&'static str],
        environment: Vec<(String, String)>,
    },
}

impl ToolCommand {
    fn add_arguments(&self, command: &mut Command) {
        let arguments: &[&str] = match self {
            // Without `-plugin-dir`, `init` would download the providers named in the state.
            ToolCommand::Init(_) => &["init", "-input=false", "-plugin-dir=.", "-no-color"],
            ToolCommand::Get => &["get", "-no-color"],
            ToolCommand::State => &["state", "pull", "-no-color"],
            ToolCommand::Workspaces => &["workspace", "list", "-no-color"],
            ToolCommand::Schemas => &["providers", "schema", "-json", "-no-color"],
            ToolCommand::AzureToken(_) => &["account", "get-access-token", "--output=json"],
            #[cfg(unix)]
            ToolCommand::AwsProcess(line) => &["-c", line],
            #[cfg(windows)]
            ToolCommand::AwsProcess(line) => {
                // `cmd` doesn't understand the `\"` escape. With `/S`, it only strips the outer
                // quotes.
                command.raw_arg(format!("/S /C \"{line}\""));
                &[]
            }
            ToolCommand::Terragrunt { arguments, .. } => arguments,
        };
        command.args(arguments);
        match self {
            ToolCommand::Init(files) => {
                command.args(files.iter().map(|file| format!("-backend-config={file}")));
            }
            ToolCommand::AzureToken(options) => _ = command.args(options),
            ToolCommand::Get => {
                // Nobody could answer a password prompt.
                command.env("GIT_TERMINAL_PROMPT", "0");
                for name in REPOSITORY_VARIABLES {
                    command.env_remove(name);
                }
            }
            _ => {}
        }
    }
}

/// The number of bytes to keep from each end of standard error.
const STDERR_LIMIT: usize = 16 * 1024;

/// How long to wait for remaining output, and for killed processes, after the program has exited.
const EXIT_GRACE: Duration = Duration::from_secs(5);

const STDERR_GRACE: Duration = Duration::from_millis(200);

/// Prefixes of the environment variables to unset, because they would alter the command or log its
/// output.
const REMOVED_VARIABLES: &[&str] = &["TF_CLI_ARGS", "TF_LOG", "TF_TEMP_LOG_PATH", "TF_WORKSPACE"];

/// Environment variables that name a GitHub Actions step's output files, into which a wrapper
/// around Terraform may copy the state. They are pointed at the null device instead of being unset,
/// which would make the wrapper print the state twice.
const GITHUB_STEP_FILE_VARIABLES: &[&str] = &[
    "GITHUB_ENV",
    "GITHUB_OUTPUT",
    "GITHUB_PATH",
    "GITHUB_STATE",
    "GITHUB_STEP_SUMMARY",
];

const NULL_DEVICE: &str = if cfg!(windows) {
    r"\\.\NUL"
} else {
    "/dev/null"
};

#[derive(Clone, Copy)]
pub(super) struct ToolCall<'a> {
    /// The absolute path of the program to run.
    pub(super) program: &'a Path,
    /// The stack's directory, which is the process's working directory.
    pub(super) directory: &'a Path,
    /// A temporary directory to pass to `-chdir`, such as one with a copy of the stack's backend.
    pub(super) temporary: Option<&'a Path>,
    /// The Terraform workspace to use. `None` uses the one currently selected in the directory.
    pub(super) workspace: Option<&'a str>,
    pub(super) deadline: Instant,
    pub(super) cancel: &'a CancelToken,
}

pub(super) enum ToolExit {
    Exited(ExitStatus),
    TimedOut,
    Cancelled,
    NotStarted(io::Error),
}

impl ToolExit {
    /// Describes this exit as a failure of the program `name`. The message doesn't include the
    /// program's own output.
    pub(super) fn describe_failure(&self, name: &str, limit: Duration) -> (FailureKind, String) {
        match self {
            Self::Exited(status) => (FailureKind::Failed, format!("`{name}` failed ({status})")),
            Self::Cancelled => (FailureKind::Failed, format!("`{name}` was stopped")),
            Self::TimedOut => {
                let seconds = limit.as_secs_f64();
                let message = format!("`{name}` timed out after {seconds} s and was stopped");
                (FailureKind::TimedOut, message)
            }
            Self::NotStarted(error) => {
                let message = format!("`{name}` could not be run: {error}");
                (FailureKind::ToolMissing, message)
            }
        }
    }
}

pub(super) struct ToolOutput<T> {
    pub(super) exit: ToolExit,
    /// The result of parsing standard output. `None` if the program didn't start or the parser
    /// panicked.
    pub(super) parsed: Option<T>,
    /// Standard error, with the middle dropped if it is long.
    pub(super) stderr: String,
}

/// Runs a command until it exits, times out or is canceled. `read` runs on a blocking thread and
/// consumes standard output as it is written.
pub(super) async fn run_tool<T: Send + 'static>(
    command: ToolCommand,
    call: ToolCall<'_>,
    read: impl FnOnce(&mut StdoutReader) -> T + Send + 'static,
) -> ToolOutput<T> {
    let mut process = match ToolProcess::start(command, call) {
        Ok(process) => process,
        Err(error) => {
            return ToolOutput {
                exit: ToolExit::NotStarted(error),
                parsed: None,
                stderr: String::new(),
            };
        }
    };
    let (sender, chunks) = mpsc::channel(4);
    let mut reader = StdoutReader {
        chunks,
        chunk: io::Cursor::default(),
    };
    let stdout_task = tokio::task::spawn_blocking(move || read(&mut reader));
    let forwarding = forward_stdout(process.child.stdout().take(), sender);
    let stderr = Arc::<Mutex<StderrExcerpt>>::default();
    let collecting = collect_stderr(process.child.stderr().take(), stderr.clone());
    let mut stderr_task = tokio::spawn(collecting);
    let exit = process.wait_for_exit(call, forwarding).await;
    // A process that left the process group may keep the pipe open.
    if timeout(STDERR_GRACE, &mut stderr_task).await.is_err() {
        stderr_task.abort();
    }
    let stderr = stderr.lock().text();
    ToolOutput {
        exit,
        parsed: stdout_task.await.ok(),
        stderr,
    }
}

/// A running program. Dropping this value kills the program and its child processes.
struct ToolProcess {
    child: Box<dyn ChildWrapper>,
}

impl Drop for ToolProcess {
    fn drop(&mut self) {
        // This fails if the processes have already exited.
        _ = self.child.start_kill();
    }
}

impl ToolProcess {
    fn start(tool_command: ToolCommand, call: ToolCall) -> io::Result<Self> {
        let mut command = CommandWrap::with_new(call.program, |command| {
            // Start in the stack's directory and use `-chdir`, so that version managers find their
            // configuration files.
            if let Some(temporary) = call.temporary {
                command
                    .arg(format!("-chdir={}", temporary.display()))
                    .env_remove("TF_DATA_DIR");
            }
            tool_command.add_arguments(command);
            command
                .current_dir(call.directory)
                .stdin(Stdio::null())
                .stdout(Stdio::piped())
                .stderr(Stdio::piped());
            for (name, _) in std::env::vars_os() {
                let text = name.to_string_lossy();
                if REMOVED_VARIABLES
                    .iter()
                    .any(|prefix| text.starts_with(prefix))
                {
                    command.env_remove(&name);
                }
            }
            for name in SECRET_VARIABLES {
                command.env_remove(name);
            }
            if let ToolCommand::Terragrunt { environment, .. } = &tool_command {
                command.envs(environment.iter().cloned());
            }
            command
                .env("TF_IN_AUTOMATION", "1")
                .env("TF_INPUT", "0")
                .env("CHECKPOINT_DISABLE", "1")
                .envs(
                    GITHUB_STEP_FILE_VARIABLES
                        .iter()
                        .map(|name| (name, NULL_DEVICE)),
                );
            if let Some(workspace) = call.workspace {
                command.env("TF_WORKSPACE", workspace);
            }
        });
        #[cfg(unix)]
        command.wrap(process_wrap::tokio::ProcessGroup::leader());
        #[cfg(windows)]
        command.wrap(process_wrap::tokio::JobObject);
        let child = command.spawn()?;
        Ok(Self { child })
    }

    /// Drives `forwarding` until the program exits, or kills the program on timeout or
    /// cancellation.
    async fn wait_for_exit(
        &mut self,
        call: ToolCall<'_>,
        forwarding: impl Future<Output = ()>,
    ) -> ToolExit {
        let mut forwarding = std::pin::pin!(forwarding);
        let mut is_forwarded = false;
        let exit = loop {
            let leader = self.child.inner_mut().wait();
            tokio::select! {
                biased;
                () = call.cancel.cancelled() => break ToolExit::Cancelled,
                status = leader => break match status {
                    Ok(status) => ToolExit::Exited(status),
                    Err(error) => ToolExit::NotStarted(error),
                },
                () = sleep_until(call.deadline) => break ToolExit::TimedOut,
                () = &mut forwarding, if !is_forwarded => is_forwarded = true,
            }
        };
        // Kill whatever is still running, including child processes.
        _ = self.child.start_kill();
        if matches!(exit, ToolExit::Exited(_)) && !is_forwarded {
            // The pipe may still contain unread output.
            let latest = call.deadline.min(Instant::now() + EXIT_GRACE);
            tokio::select! {
                () = forwarding => {}
                () = sleep_until(latest) => {}
                () = call.cancel.cancelled() => return ToolExit::Cancelled,
            }
        }
        _ = timeout(EXIT_GRACE, self.child.wait()).await;
        exit
    }
}

/// Sends the pipe's contents to `sender` in chunks. Reading continues even if the receiver is
/// closed, because the program would otherwise block on a full pipe.
async fn forward_stdout(pipe: Option<impl AsyncRead + Unpin>, sender: mpsc::Sender<Vec<u8>>) {
    let Some(mut pipe) = pipe else {
        return;
    };
    let mut chunk = Vec::with_capacity(64 * 1024);
    while let Ok(1..) = pipe.read_buf(&mut chunk).await {
        let full = std::mem::replace(&mut chunk, Vec::with_capacity(64 * 1024));
        _ = sender.send(full).await;
    }
}

/// A blocking reader for a running program's standard output.
pub(super) struct StdoutReader {
    chunks: mpsc::Receiver<Vec<u8>>,
    chunk: io::Cursor<Vec<u8>>,
}

impl Read for StdoutReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            match Read::read(&mut self.chunk, buffer)? {
                0 if !buffer.is_empty() => match self.chunks.blocking_recv() {
                    Some(chunk) => self.chunk = io::Cursor::new(chunk),
                    None => return Ok(0),
                },
                length => return Ok(length),
            }
        }
    }
}

/// The first and last `STDERR_LIMIT` bytes of standard error.
#[derive(Default)]
struct StderrExcerpt {
    first: Vec<u8>,
    last: Vec<u8>,
}

impl StderrExcerpt {
    fn append(&mut self, chunk: &[u8]) {
        let room = (STDERR_LIMIT - self.first.len()).min(chunk.len());
        let (first, last) = chunk.split_at(room);
        self.first.extend(first);
        self.last.extend(last);
        let excess = self.last.len().saturating_sub(STDERR_LIMIT);
        self.last.drain(..excess);
    }

    fn text(&self) -> String {
        String::from_utf8_lossy_owned([&*self.first, &*self.last].concat())
    }
}

async fn collect_stderr(pipe: Option<impl AsyncRead + Unpin>, excerpt: Arc<Mutex<StderrExcerpt>>) {
    let Some(mut pipe) = pipe else {
        return;
    };
    let mut chunk = Vec::with_capacity(8 * 1024);
    while let Ok(1..) = pipe.read_buf(&mut chunk).await {
        excerpt.lock().append(&chunk);
        chunk.clear();
    }
}
