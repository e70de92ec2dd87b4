//! Downloads one remote module package by running `terraform get` or `tofu get` in a temporary
//! directory, so that the user's credentials and mirrors apply.
//!
//! The generated module call deliberately names a subdirectory that doesn't exist in the package.
//! This makes the command stop right after the download, without following nested sources or
//! prompting for input.

use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::SystemTime;

use gantrycd_base::files::GitDirectory;
use gantrycd_inputs::packages::Package;
use gantrycd_inputs::settings::Tool;
use regex::Regex;
use tempfile::TempDir;
use tokio::time::Instant;

use crate::command::{StdoutReader, ToolCall, ToolCommand, ToolExit, ToolOutput, run_tool};
use crate::init::private_temporary_directory;
use crate::pull::{FailureKind, FetchFailure};
use crate::tool::MissingTool;
use crate::tool_errors;

use super::save::{FinishedDownload, save};
use super::{DownloadContext, PackageOutcome, PackageRequest};

const ABSENT_DIRECTORY: &str = "gantrycd-absent";

/// Where `get` installs the generated `module "package"` call.
const INSTALL_DIRECTORY: &str = ".terraform/modules/package";

/// The limit on captured output. This is generous, since `get` prints two lines per download.
const MAX_STDOUT_BYTES: u64 = 64 * 1024;

pub(super) async fn download(
    context: &DownloadContext,
    request: &PackageRequest,
) -> PackageOutcome {
    if context.cancel.is_cancelled() {
        return PackageOutcome::Cancelled;
    }
    (download_and_save(context, request).await).unwrap_or_else(PackageOutcome::Failed)
}

async fn download_and_save(
    context: &DownloadContext,
    request: &PackageRequest,
) -> Result<PackageOutcome, FetchFailure> {
    let not_written = |error: io::Error| {
        FetchFailure::new(
            FailureKind::NotWritten,
            format!("it couldn't be saved: {error}"),
        )
    };
    let package = request.source.package.clone();
    let directory = find_start_directory(context, request);
    let (tool, program) = select_tool(context, &directory, request.tool)
        .map_err(|missing| FetchFailure::new(FailureKind::ToolMissing, missing.to_string()))?;
    let temporary = write_call(&package).map_err(not_written)?;
    let started_at = SystemTime::now();
    let call = ToolCall {
        program,
        directory: &directory,
        temporary: Some(temporary.path()),
        workspace: None,
        deadline: Instant::now() + context.timeout,
        cancel: &context.cancel,
    };
    let output = run_tool(ToolCommand::Get, call, read_stdout).await;
    if matches!(output.exit, ToolExit::Cancelled) {
        return Ok(PackageOutcome::Cancelled);
    }
    let root = find_root(&output).ok_or_else(|| describe_failure(context, tool, &output))?;
    let workspace = context.root.clone();
    let force = context.force;
    let saved = tokio::task::spawn_blocking(move || {
        let files = temporary.path().join(INSTALL_DIRECTORY);
        let download = FinishedDownload {
            is_pinned: is_pinned(&package, &files),
            package,
            files,
            root,
            started_at,
        };
        save(&workspace, download, force)
    });
    let saved = saved.await.map_err(io::Error::other).and_then(|it| it);
    saved.map_err(not_written).map(PackageOutcome::Downloaded)
}

/// Returns the directory to start Terraform or OpenTofu in, which is where version managers look
/// for their version files. A generated Terragrunt unit's directory may not exist yet, so this
/// falls back to the nearest existing ancestor.
fn find_start_directory(context: &DownloadContext, request: &PackageRequest) -> PathBuf {
    let directory = context.root.join(&*request.directory);
    let existing = directory.ancestors().find(|it| it.is_dir());
    existing.unwrap_or(&context.root).to_owned()
}

/// Chooses between Terraform and OpenTofu for a download. Both fetch the same files, so unless the
/// `tool` setting requires one of them, any that is installed will do.
fn select_tool<'a>(
    context: &'a DownloadContext,
    directory: &Path,
    setting: Option<Tool>,
) -> Result<(Tool, &'a Path), MissingTool> {
    match context.tools.select(&context.root, directory, setting) {
        Err(_) if setting.is_none() => context.tools.first().ok_or(MissingTool::Any),
        selected => selected,
    }
}

/// Creates a temporary root module with a single call to `package`.
fn write_call(package: &Package) -> io::Result<TempDir> {
    let quote = |text: &str| {
        let quoted = serde_json::Value::from(text).to_string();
        quoted.replace("${", "$${").replace("%{", "%%{")
    };
    let (source, version) = package.to_call(ABSENT_DIRECTORY);
    let version = version.map(|it| format!("  version = {}\n", quote(it)));
    let source = quote(&source);
    let version = version.unwrap_or_default();
    let directory = private_temporary_directory()?;
    let text = format!("module \"package\" {{\n  source = {source}\n{version}}}\n");
    std::fs::write(directory.path().join("main.tf"), text)?;
    Ok(directory)
}

fn read_stdout(stdout: &mut StdoutReader) -> String {
    let mut bytes = Vec::new();
    _ = stdout.take(MAX_STDOUT_BYTES).read_to_end(&mut bytes);
    String::from_utf8_lossy_owned(bytes)
}

/// Returns the path within the download that module sources are relative to. Returns `None` unless
/// the output confirms that the download completed, because a broken archive can leave some files
/// behind.
fn find_root(output: &ToolOutput<String>) -> Option<String> {
    let ToolExit::Exited(status) = output.exit else {
        return None;
    };
    // A registry can prepend its own subdirectory to the one in our call.
    let from_registry = output.parsed.as_ref()?.lines().find_map(|line| {
        let line = line.trim_end().replace('\\', "/");
        let (_, below) = line.split_once(&format!("- package in {INSTALL_DIRECTORY}/"))?;
        Some(below.strip_suffix(ABSENT_DIRECTORY)?.to_owned())
    });
    let is_complete = status.success()
        || (output.stderr).contains(&format!("subdir \"{ABSENT_DIRECTORY}\" not found"));
    from_registry.or_else(|| is_complete.then(String::new))
}

fn describe_failure(
    context: &DownloadContext,
    tool: Tool,
    output: &ToolOutput<String>,
) -> FetchFailure {
    // Strip the excerpt of our generated call, and the addresses that precede the actual reason.
    static REPETITIONS: LazyLock<Regex> = LazyLock::new(|| {
        let excerpt = r"(?m:^ +(?:on main\.tf line |\d+: ).*\n)";
        let address = r#"(?s:Could not download module.*?":\s+(?:error\s+downloading\s+'.*?':)?)"#;
        Regex::new(&format!("{excerpt}|{address}")).expect("the pattern is valid")
    });
    let (kind, message) = output.exit.describe_failure(tool.as_str(), context.timeout);
    let stderr = REPETITIONS.replace_all(&output.stderr, "");
    FetchFailure {
        tool_message: tool_errors::summarize(&stderr, &context.secrets),
        ..FetchFailure::new(kind, message)
    }
}

/// Whether downloading the package again would produce the same files. For Git sources this needs
/// the clone, to tell whether `ref` is a commit or tag instead of a branch.
fn is_pinned(package: &Package, files: &Path) -> bool {
    let git = GitDirectory::find(files);
    if matches!(package, Package::Registry { .. }) || !git.exists() {
        return package.names_one_version();
    }
    let Some((revision, commit)) = package.revision().zip(git.detached_commit()) else {
        return false;
    };
    let tag = revision
        .trim_start_matches("refs/")
        .trim_start_matches("tags/");
    commit.starts_with(&revision) || git.resolve(&format!("refs/tags/{tag}")).is_some()
}
