//! Reads states from Cloud Storage, Azure Blob Storage and HCP Terraform without the tool.
//!
//! With these backends, `init` and `state pull` create a missing state or workspace. This module
//! only sends `GET` to them. It finds the login in the same places and in the same order as the
//! tool. If it cannot do what the tool would do, it returns [`DirectError::NeedsTool`].

mod arguments;
mod azure_blobs;
mod azure_login;
mod cli_config;
mod client;
mod google_login;
mod google_storage;
mod hcp;

use tokio::time::{Instant, timeout_at};

use crate::inputs::state::{Problem, ReadError, State};

use self::arguments::BackendArguments;
use self::azure_blobs::BlobContainer;
use self::client::{ServiceResponse, run_detached};
use self::google_storage::StorageBucket;
use self::hcp::HcpOrganization;
use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, is_workspace_name, missing_workspace,
};
use super::targets::FetchTarget;

pub(super) use self::client::ServiceClient;

/// The longest list that is read, in pages.
const MAX_PAGES: usize = 1000;

/// Why a state or a list was not read directly.
#[derive(Clone, Debug)]
pub(super) enum DirectError {
    /// Only the tool can read this type of backend.
    OtherBackend,
    /// The tool may succeed, because it knows more arguments and logins.
    NeedsTool(FetchFailure),
    /// The state exists, but only the tool can decrypt it.
    Encrypted,
    /// The tool would fail too.
    Failed(FetchFailure),
    Cancelled,
}

type DirectResult<T> = Result<T, DirectError>;

impl DirectError {
    fn unsupported(reason: impl Into<String>) -> Self {
        Self::NeedsTool(FetchFailure::new(FailureKind::Failed, reason))
    }

    fn no_login(reason: impl Into<String>) -> Self {
        Self::NeedsTool(FetchFailure::new(FailureKind::NoCredentials, reason))
    }

    fn failed(kind: FailureKind, message: impl Into<String>) -> Self {
        Self::Failed(FetchFailure::new(kind, message))
    }

    fn endless_list() -> Self {
        let message = format!("the list of its workspaces has more than {MAX_PAGES} pages");
        Self::failed(FailureKind::Unreadable, message)
    }

    /// The outcome for the stack, unless the tool gets a try.
    pub(super) fn final_outcome(&self) -> Option<FetchOutcome> {
        match self {
            Self::OtherBackend | Self::NeedsTool(_) | Self::Encrypted => None,
            Self::Failed(failure) => Some(failure.clone().into()),
            Self::Cancelled => Some(FetchOutcome::Cancelled),
        }
    }

    /// Explains why the tool ran. Returns a note, or corrects the outcome: if the tool cannot run
    /// either, the user needs a login and not `init`.
    pub(super) fn explain(&self, outcome: &mut FetchOutcome) -> Option<String> {
        use FailureKind::{NoCredentials, NotInitialised, ToolMissing};
        let reason = match (self, outcome) {
            (Self::NeedsTool(reason), FetchOutcome::Failed(failure))
                if reason.kind == NoCredentials
                    && matches!(failure.kind, NotInitialised | ToolMissing) =>
            {
                let message = format!("{reason}. For other logins, initialise the stack");
                *failure = FetchFailure::new(NoCredentials, message);
                return None;
            }
            (Self::NeedsTool(reason), _) => &*reason.message,
            (Self::Encrypted, _) => "the state is encrypted",
            _ => return None,
        };
        Some(format!("not read directly, because {reason}"))
    }
}

/// The states of one stack in a service.
enum StateService<'a> {
    Google(StorageBucket<'a>),
    Azure(BlobContainer<'a>),
    Hcp(HcpOrganization<'a>),
}

impl<'a> StateService<'a> {
    /// Finds the location and logs in. The client reuses tokens, so only the first call is slow.
    async fn connect(client: &'a ServiceClient, target: &FetchTarget) -> DirectResult<Self> {
        let backend = target.stack.backend.as_deref();
        let backend = backend.ok_or(DirectError::OtherBackend)?;
        let arguments = |known: &[&str]| BackendArguments::for_stack(backend, &target.stack, known);
        Ok(match &*backend.kind {
            "gcs" => {
                let arguments = arguments(google_storage::ARGUMENTS)?;
                Self::Google(StorageBucket::connect(client, &arguments).await?)
            }
            "azurerm" => {
                let arguments = arguments(azure_blobs::ARGUMENTS)?;
                Self::Azure(BlobContainer::connect(client, &arguments).await?)
            }
            "cloud" | "remote" => {
                let arguments = arguments(hcp::ARGUMENTS)?;
                Self::Hcp(HcpOrganization::connect(client, &arguments, &target.workspace).await?)
            }
            _ => return Err(DirectError::OtherBackend),
        })
    }

    async fn list_workspaces(&self) -> DirectResult<Vec<String>> {
        let mut names = match self {
            Self::Google(bucket) => bucket.list_workspaces().await?,
            Self::Azure(container) => container.list_workspaces().await?,
            Self::Hcp(organization) => organization.list_workspaces().await?,
        };
        names.retain(|name| is_workspace_name(name));
        names.sort();
        names.dedup();
        Ok(names)
    }

    /// `None` if the workspace has no state.
    async fn download(&self, workspace: &str) -> DirectResult<Option<ServiceResponse>> {
        match self {
            Self::Google(bucket) => bucket.download(workspace).await,
            Self::Azure(container) => container.download(workspace).await,
            Self::Hcp(organization) => organization.download(workspace).await,
        }
    }
}

/// The sorted workspaces of a stack. Unlike the tool, it lists `default` only if that exists.
pub(super) async fn list_workspaces(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> DirectResult<Vec<String>> {
    let list = async {
        let service = StateService::connect(&context.client, target).await?;
        service.list_workspaces().await
    };
    run_until(context, deadline, list).await
}

/// The state of a stack. `None` if it has none yet.
pub(super) async fn read_state(
    context: &FetchContext,
    target: &FetchTarget,
    deadline: Instant,
) -> DirectResult<Option<State>> {
    let read = async {
        let service = StateService::connect(&context.client, target).await?;
        if !target.is_default_workspace() && !target.workspace_exists {
            let names = service.list_workspaces().await?;
            if let Some(failure) = missing_workspace(context, target, &names) {
                return Err(DirectError::Failed(failure));
            }
        }
        match service.download(&target.workspace).await? {
            Some(response) => parse_state(response).await,
            None => Ok(None),
        }
    };
    run_until(context, deadline, read).await
}

async fn parse_state(response: ServiceResponse) -> DirectResult<Option<State>> {
    let host = response.host().to_owned();
    match run_detached(move || crate::inputs::state::read_stream(response.into_reader())).await? {
        Ok(state) => Ok(Some(state)),
        Err(ReadError::Empty) => Ok(None),
        Err(ReadError::Problem(Problem::Encrypted)) => Err(DirectError::Encrypted),
        // The tool upgrades such a state while it reads it.
        Err(ReadError::Problem(Problem::OldFormat(version))) => Err(DirectError::unsupported(
            format!("the state has the old format {version}"),
        )),
        Err(ReadError::Problem(problem)) => {
            let message = format!("{host} sent no state: {problem}");
            Err(DirectError::failed(FailureKind::Unreadable, message))
        }
    }
}

/// Drops the work at the deadline, or if the user cancels the run.
async fn run_until<T>(
    context: &FetchContext,
    deadline: Instant,
    work: impl Future<Output = DirectResult<T>>,
) -> DirectResult<T> {
    let finished = context
        .cancel
        .run_until_cancelled(timeout_at(deadline, Box::pin(work)));
    finished.await.ok_or(DirectError::Cancelled)?.map_err(|_| {
        let seconds = context.timeout.as_secs_f64();
        let message = format!("its backend or login did not answer within {seconds} s");
        DirectError::failed(FailureKind::TimedOut, message)
    })?
}
