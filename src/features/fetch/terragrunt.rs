//! Fetches a Terragrunt unit's state by running `terragrunt state pull`, for units whose backend
//! can't be read any other way.
//!
//! Terragrunt also runs the unit's hooks and `init`. We therefore configure it not to create or
//! modify state buckets, and have to pick the state out of whatever else gets printed.

use std::io::Read;

use gantrycd_base::programs::find_program;
use gantrycd_inputs::project::WorkspaceScheme;
use gantrycd_inputs::state::{self, ReadError, State};
use memchr::memmem;
use serde::Deserialize;
use tokio::time::Instant;

use super::command::{StdoutReader, ToolCommand};
use super::pull::{FailureKind, FetchContext, FetchFailure, FetchOutcome, run_program};
use super::targets::FetchTarget;
use super::workspaces::{list_if_supported, may_read_default};

/// The oldest supported Terragrunt version. Older ones create missing state buckets without asking.
const OLDEST_VERSION: [u32; 2] = [0, 87];

/// Environment variables that override the unit's own. Some builds don't print a version, so the
/// last three also stop an old Terragrunt from writing to the backend.
const FIXED_VARIABLES: [(&str, &str); 9] = [
    ("TG_NON_INTERACTIVE", "true"),
    ("TG_NO_COLOR", "true"),
    ("TG_ALL", "false"),
    ("TG_LOG_LEVEL", "error"),
    ("TG_LOG_FORMAT", "bare"),
    ("TG_TF_FORWARD_STDOUT", "true"),
    ("TG_BACKEND_BOOTSTRAP", "false"),
    ("TG_BACKEND_REQUIRE_BOOTSTRAP", "true"),
    ("TG_DISABLE_BUCKET_UPDATE", "true"),
];

pub(super) const SKIPPED_NOTE: &str = "Terragrunt excludes this unit, so its state wasn't read: \
    import it with `gantrycd-ls import-state`";

const PULL: &[&str] = &["state", "pull"];

/// Output beyond this limit is dropped, so larger state is reported as corrupt.
const MAX_OUTPUT_BYTES: u64 = 2 << 30;

/// Lets a failed unit be retried while no other unit is being pulled. Terragrunt also runs
/// Terraform in the directories of a unit's dependencies, which can interfere with their own first
/// `init`.
#[derive(Default)]
pub(super) struct UnitRunLock(tokio::sync::RwLock<()>);

/// Fails if Terragrunt can't run for the unit, or if running it might write to the backend.
pub(super) async fn check_unit(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<(), FetchOutcome> {
    if !target.directory.is_dir() {
        let message = "its directory is missing: run `terragrunt stack generate`";
        return Err(FetchFailure::new(FailureKind::NotInitialized, message).into());
    }
    let has_default = target.has_state || context.always_init || may_read_default(target);
    if target.scheme == WorkspaceScheme::CreatesDefault && !has_default {
        let message = "Terragrunt would create empty state if the unit has none yet: use `--init` \
            to allow that";
        return Err(FetchFailure::new(FailureKind::Failed, message).into());
    }
    let version = run(context, target, &["--version"], deadline).await?;
    Ok(check_version(&String::from_utf8_lossy(&version))?)
}

/// Pulls a unit's state, or returns `None` if it has none yet. A unit that fails is retried on its
/// own if it could have collided with a dependency or dependent (see [`UnitRunLock`]).
pub(super) async fn pull_state(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<Option<State>, FetchOutcome> {
    let waiting = Instant::now();
    let shared = context.unit_turns.0.read().await;
    let deadline = deadline + waiting.elapsed();
    let first = pull_once(context, target, deadline).await;
    drop(shared);
    match first {
        Err(FetchOutcome::Failed(failure))
            if failure.kind == FailureKind::Failed
                && has_dependency_or_dependent(context, target) =>
        {
            let _alone = context.unit_turns.0.write().await;
            pull_once(context, target, Instant::now() + context.timeout).await
        }
        result => result,
    }
}

/// Whether a unit depends on another unit, or another unit depends on it.
fn has_dependency_or_dependent(context: &FetchContext, target: &FetchTarget) -> bool {
    let mut units = context
        .snapshot
        .stacks
        .iter_lazy()
        .flat_map(|stack| &stack.unit);
    units.any(|unit| {
        let mut owners = unit
            .dependencies
            .iter()
            .map(|dependency| &dependency.directory);
        owners.any(|owner| *owner == target.directory || unit.directory == target.directory)
    })
}

async fn pull_once(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<Option<State>, FetchOutcome> {
    let output = run(context, target, PULL, deadline)
        .await
        .map_err(explain_mocks)?;
    let state = find_state(&output)?;
    if state.is_none() && may_be_skipped(context, target, deadline).await {
        return Err(FetchOutcome::Skipped);
    }
    Ok(state)
}

/// Whether Terragrunt may have skipped the unit. For an excluded unit, it can succeed without
/// running Terraform or OpenTofu at all. We detect that by listing workspaces, since a real run
/// would print at least `default` or report that workspaces aren't supported.
async fn may_be_skipped(context: &FetchContext, target: &FetchTarget, deadline: Instant) -> bool {
    target
        .stack
        .unit
        .as_ref()
        .is_some_and(|unit| unit.is_excluded)
        && list_if_supported(context, target, deadline)
            .await
            .unwrap_or_default()
            .is_empty()
}

/// Improves the message for a failure that may be caused by a dependency without outputs, which
/// Terragrunt's own error doesn't mention.
fn explain_mocks(mut outcome: FetchOutcome) -> FetchOutcome {
    // Terragrunt 1.2 ends its error with the second of these.
    let signs = [
        "no variable named \"dependency\"",
        "If you do not require outputs from your dependency",
    ];
    if let FetchOutcome::Failed(failure) = &mut outcome
        && signs.iter().any(|it| failure.tool_message.contains(it))
    {
        failure.message =
            "a dependency may have no outputs: apply it, or allow its `mock_outputs` \
                           for `state` and `workspace`"
                .to_owned();
    }
    outcome
}

/// Lists a unit's Terraform workspaces, ignoring any other lines that hooks print.
pub(super) async fn list_workspaces(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> Result<Vec<String>, FetchOutcome> {
    let output = run(
        context,
        target,
        &["run", "--", "workspace", "list"],
        deadline,
    )
    .await
    .map_err(explain_mocks)?;
    let output = String::from_utf8_lossy(&output);
    let names = output
        .lines()
        .filter_map(|it| it.strip_prefix("* ").or(it.strip_prefix("  ")));
    let names = names.filter(|name| super::pull::is_workspace_name(name));
    Ok(names.map(str::to_owned).collect())
}

/// Runs `terragrunt` in a unit's directory and returns its standard output.
async fn run(
    context: &FetchContext,
    target: &FetchTarget,
    arguments: &'static [&'static str],
    deadline: Instant,
) -> Result<Vec<u8>, FetchOutcome> {
    let program = find_program("terragrunt").ok_or_else(|| {
        FetchFailure::new(FailureKind::ToolMissing, "`terragrunt` is not on the PATH")
    })?;
    let own = context
        .snapshot
        .settings_at(&target.stack.directory)
        .environment(target.stack.base_name());
    let selects_workspace = arguments == PULL && !target.is_default_workspace();
    let workspace = selects_workspace.then_some(("TF_WORKSPACE", &*target.workspace));
    let variables = own.into_iter().chain(FIXED_VARIABLES).chain(workspace);
    let command = ToolCommand::Terragrunt {
        arguments,
        environment: variables
            .map(|(name, value)| (name.into(), value.into()))
            .collect(),
    };
    let read = |stdout: &mut StdoutReader| {
        let mut output = Vec::new();
        stdout
            .take(MAX_OUTPUT_BYTES)
            .read_to_end(&mut output)
            .map(|_| output)
    };
    let output = run_program(
        context,
        target,
        ("terragrunt", &program),
        command,
        deadline,
        read,
    )
    .await?;
    output.map_err(|error| FetchFailure::new(FailureKind::Unreadable, error.to_string()).into())
}

/// Rejects Terragrunt versions older than [`OLDEST_VERSION`]. A build that doesn't print a version
/// number is accepted.
fn check_version(output: &str) -> Result<(), FetchFailure> {
    let version = output
        .split("version ")
        .nth(1)
        .and_then(|it| it.split_whitespace().next());
    let version = version.unwrap_or_default().trim_start_matches('v');
    let numbers: Vec<_> = version
        .split('.')
        .map_while(|it| it.parse::<u32>().ok())
        .collect();
    if numbers.len() < 2 || numbers[..2] >= OLDEST_VERSION[..] {
        return Ok(());
    }
    let message = format!(
        "Terragrunt {version} creates missing state buckets without asking, so the state was not \
         fetched: install Terragrunt 0.87 or later"
    );
    Err(FetchFailure::new(FailureKind::ToolMissing, message))
}

/// Extracts the state from Terragrunt's output, which may also contain anything that hooks and
/// `run_cmd` print. The state is recognized as the JSON object with a `lineage` field.
fn find_state(output: &[u8]) -> Result<Option<State>, FetchFailure> {
    #[derive(Deserialize)]
    struct Candidate {
        lineage: Option<serde::de::IgnoredAny>,
    }
    let mut states = Vec::new();
    let mut position = 0;
    while let Some(found) = memchr::memchr(b'{', &output[position..]) {
        let rest = &output[position + found..];
        let mut objects = serde_json::Deserializer::from_slice(rest).into_iter::<Candidate>();
        let length = match objects.next() {
            Some(Ok(object)) => {
                states.extend(object.lineage.map(|_| &rest[..objects.byte_offset()]));
                objects.byte_offset()
            }
            Some(Err(error)) if error.is_eof() => break,
            _ => 1,
        };
        position += found + length;
    }
    states.dedup();
    let fail = |problem: &str| {
        let message = format!("`terragrunt state pull` didn't print valid state: {problem}");
        Err(FetchFailure::new(FailureKind::Unreadable, message))
    };
    match states[..] {
        [] if memmem::find(output, b"\"lineage\"").is_none() => Ok(None),
        [] => fail("it is incomplete or corrupt"),
        [state] => match state::read(state) {
            Ok(state) => Ok(Some(state)),
            Err(ReadError::Empty) => Ok(None),
            Err(ReadError::FileFault(problem)) => fail(&problem.to_string()),
        },
        _ => fail("the output contains several different state files"),
    }
}
