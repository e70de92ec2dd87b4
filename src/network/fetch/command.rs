//! Runs one command of `tofu`, `terraform`, `terragrunt` or `az`, with a time limit, and ends all processes that
//! it started.

use std::io::{self, Read};
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use process_wrap::tokio::{ChildWrapper, CommandWrap};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};

use crate::organization_index::SECRET_VARIABLES;

use super::CancelToken;
use super::pull::FailureKind;

/// All commands that are ever run. None of them changes an existing state. Only Terragrunt
/// installs anything in the workspace.
#[derive(Debug)]
pub(super) enum ToolCommand {
    /// Initialises the backend in a temporary directory, with these backend files.
    Init(Vec<String>),
    /// Downloads the modules of a temporary directory.
    Get,
    /// Prints the state.
    State,
    /// Lists the Terraform workspaces.
    Workspaces,
    /// Prints the schemas of the installed providers.
    Schemas,
    /// Makes the Azure CLI print a token, with these options.
    AzureToken(Vec<String>),
    /// Makes the shell run the `credential_process` of the user's AWS profile.
    AwsProcess(String),
    /// Makes Terragrunt print its version, a state or the Terraform workspaces.
    Terragrunt {
        arguments: &'static [&'static str],
        environment: Vec<(String, String)>,
    },
}

impl ToolCommand {
    fn add_arguments(&self, command: &mut Command) {
        let arguments: &[&str] = match self {
            // without `-plugin-dir`, it would download the providers that the state names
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
                // `cmd` does not know the escape `\"`. With `/S`, it removes only the outer quotes.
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
                // No user could answer a prompt for a password.
                command.env("GIT_TERMINAL_PROMPT", "0");
                for name in REPOSITORY_VARIABLES {
                    command.env_remove(name);
                }
            }
            _ => {}
        }
    }
}

/// Git sets these for its hooks. They would make each call of git work in the hook's repository.
pub(crate) const REPOSITORY_VARIABLES: [&str; 4] = [
    "GIT_COMMON_DIR",
    "GIT_DIR",
    "GIT_INDEX_FILE",
    "GIT_WORK_TREE",
];

/// How many bytes are kept of standard error, both from its start and from its end.
const STDERR_LIMIT: usize = 16 * 1024;

/// How long to read the rest of the output after the tool has ended.
const EXIT_GRACE: Duration = Duration::from_secs(5);

const STDERR_GRACE: Duration = Duration::from_millis(200);

/// Prefixes of environment variables that would change the command or log its output.
const REMOVED_VARIABLES: &[&str] = &["TF_CLI_ARGS", "TF_LOG", "TF_TEMP_LOG_PATH", "TF_WORKSPACE"];

/// Environment variables that name the files of a step in GitHub Actions. A wrapper around the tool
/// can copy a state into these files. If the variables were unset, the wrapper would print the
/// state twice.
const STEP_FILES: &[&str] = &[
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
    /// The tool's absolute path.
    pub(super) program: &'a Path,
    /// The directory of the stack.
    pub(super) directory: &'a Path,
    /// The directory with a copy of the stack's backend, if the tool works there.
    pub(super) temporary: Option<&'a Path>,
    /// The Terraform workspace. `None` uses the one that is selected in the directory.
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
    /// The kind and the message of a failure of the program `name`, without its own message.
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
    /// The result of reading standard output. `None` if the tool did not start.
    pub(super) parsed: Option<T>,
    /// The start and the end of standard error.
    pub(super) stderr: String,
}

/// Runs a command. `read` receives standard output while the tool writes it.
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
    // a process that left the process group can hold the pipe open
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

/// A running tool. When this is dropped, the tool and all processes that it started are killed.
struct ToolProcess {
    child: Box<dyn ChildWrapper>,
}

impl Drop for ToolProcess {
    fn drop(&mut self) {
        // fails if they have ended
        _ = self.child.start_kill();
    }
}

impl ToolProcess {
    fn start(tool_command: ToolCommand, call: ToolCall) -> io::Result<Self> {
        let mut command = CommandWrap::with_new(call.program, |command| {
            // the tool starts in the stack's directory, where version managers look for their files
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
                .envs(STEP_FILES.iter().map(|name| (name, NULL_DEVICE)));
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

    /// Forwards standard output until the tool ends, or kills it at the deadline.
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
        // other processes that the tool started
        _ = self.child.start_kill();
        if matches!(exit, ToolExit::Exited(_)) && !is_forwarded {
            // the pipe can still contain output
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

/// Continues to read if the receiver is closed, because the tool would otherwise block on a full
/// pipe.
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

/// Reads standard output while the tool writes it.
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

/// The start and the end of a text of any length.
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
        String::from_utf8_lossy(&[&*self.first, &*self.last].concat()).into_owned()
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
