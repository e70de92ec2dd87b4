//! Reads states from S3, Cloud Storage, Azure Blob Storage and HCP Terraform without the tool.
//!
//! The tool is slow, and with most of these backends it creates a missing state or workspace. This
//! module only sends `GET` to them. It finds the login in the same places and in the same order as
//! the tool. If it cannot do what the tool would do, it returns [`DirectError::NeedsTool`].
//!
//! The library `object_store` would replace only a list and a download for each cloud, and has many
//! dependencies. It lacks HCP Terraform, Google's workload identity federation and impersonation,
//! and the lookup of an Azure account key. reqsign has far fewer dependencies than the SDK of AWS.

mod arguments;
mod aws;
mod azure_blobs;
mod azure_login;
mod cli_config;
mod client;
mod download;
mod google_login;
mod google_storage;
mod hcp;
mod logins;
mod proxy;
mod response;

use std::time::{Duration, SystemTime};

use gantrycd_base::cache::Digest;
use gantrycd_inputs::state::{SourceVersion, State};
use tokio::time::timeout;

use self::arguments::BackendArguments;
use self::aws::S3Bucket;
use self::azure_blobs::BlobContainer;
use self::download::{ListedVersions, StateBody, StateDownload, read_body};
use self::google_storage::StorageBucket;
use self::hcp::HcpOrganization;
use self::logins::Login;
use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, is_new_workspace, is_workspace_name,
    missing_workspace,
};
use super::stored_copy::{ReusableCopy, digest_inputs};
use super::targets::FetchTarget;
use super::unit_backend::{BOOTSTRAP_ARGUMENTS, find_own_setting};

pub(super) use self::arguments::digest_direct_backend;
pub(super) use self::aws::SharedBuckets;
pub(super) use self::client::ServiceClient;
pub(super) use self::download::BodyBuffers;
pub use self::logins::Logins;

/// Each download has a thread, a connection and an open file.
pub(super) const MAX_DOWNLOADS: usize = 64;

/// How often a download is repeated after it was cut off.
const DOWNLOAD_RETRIES: usize = 2;

const DENIAL_LIFETIME: Duration = Duration::from_secs(10 * 60);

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
    /// S3 failed. The tool gets a try, because it only reads, and a wrapper or a hook may log in.
    Refused(FetchFailure),
    /// The token of AWS SSO is missing or has expired. The tool can renew it.
    ExpiredToken(FetchFailure),
    /// The tool would fail too.
    Failed(FetchFailure),
    Cancelled,
}

pub(super) type DirectResult<T> = Result<T, DirectError>;

/// Why only a fetch of the user can read a state.
#[derive(Clone, Debug)]
pub struct Obstacle {
    /// A clause about the stack, such as "its state is encrypted".
    pub reason: String,
    /// Whether it shows only after a request to the backend.
    pub costs_request: bool,
}

impl DirectError {
    pub(super) fn unsupported(reason: impl Into<String>) -> Self {
        Self::NeedsTool(FetchFailure::new(FailureKind::Failed, reason))
    }

    fn no_login(reason: impl Into<String>) -> Self {
        Self::NeedsTool(FetchFailure::new(FailureKind::NoCredentials, reason))
    }

    /// Creates the error for an argument that could redirect the user's login. The tool has no such
    /// guard, so the message must not sound like a protection. `effect` says what the tool does.
    fn untrusted(kind: FailureKind, subject: &str, effect: &str, variable: &str) -> Self {
        let message = format!(
            "{subject} comes from the repository, not from your environment. If Terraform or \
             OpenTofu runs instead, it {effect}. If that's what you intend, set {variable} to the \
             same value to allow direct reads"
        );
        Self::NeedsTool(FetchFailure::new(kind, message))
    }

    fn failed(kind: FailureKind, message: impl Into<String>) -> Self {
        Self::Failed(FetchFailure::new(kind, message))
    }

    fn endless_list() -> Self {
        let message = format!("its workspace list is longer than {MAX_PAGES} pages");
        Self::failed(FailureKind::Unreadable, message)
    }

    /// The failure, if S3 has refused the login.
    pub(super) fn denial(&self) -> Option<&FetchFailure> {
        match self {
            Self::Refused(failure) if failure.kind == FailureKind::NoCredentials => Some(failure),
            _ => None,
        }
    }

    /// The outcome for the stack, unless the tool gets a try.
    pub(super) fn final_outcome(&self) -> Option<FetchOutcome> {
        match self {
            Self::Failed(failure) => Some(failure.clone().into()),
            Self::Cancelled => Some(FetchOutcome::Cancelled),
            _ => None,
        }
    }

    /// Converts the error to the reason why only the tool can read the state. Returns `None` if the
    /// tool would not help.
    pub(super) fn to_obstacle(&self) -> Option<Obstacle> {
        let reason = match self {
            Self::OtherBackend => "only Terraform or OpenTofu can read its backend",
            Self::NeedsTool(reason) | Self::Refused(reason) => &reason.message,
            Self::Encrypted => "its state is encrypted",
            Self::ExpiredToken(_) => "its AWS SSO token has expired",
            Self::Failed(_) | Self::Cancelled => return None,
        };
        Some(Obstacle {
            reason: reason.to_owned(),
            costs_request: matches!(self, Self::Refused(_) | Self::Encrypted),
        })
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
                let message =
                    format!("{reason}. To use other kinds of credentials, initialize the stack");
                *failure = FetchFailure::new(NoCredentials, message);
                return None;
            }
            (Self::Refused(reason) | Self::ExpiredToken(reason), FetchOutcome::Failed(failure))
                if matches!(failure.kind, NotInitialised | ToolMissing) =>
            {
                *failure = reason.clone();
                return None;
            }
            (Self::NeedsTool(reason) | Self::Refused(reason) | Self::ExpiredToken(reason), _) => {
                &*reason.message
            }
            (Self::Encrypted, _) => "the state is encrypted",
            _ => return None,
        };
        Some(format!(
            "the backend wasn't read directly, because {reason}"
        ))
    }
}

/// The states of one stack in a service.
enum StateService<'a> {
    Aws(S3Bucket<'a>),
    Google(StorageBucket<'a>),
    Azure(BlobContainer<'a>),
    Hcp(HcpOrganization<'a>),
}

impl<'a> StateService<'a> {
    /// Finds the location and logs in. The client reuses tokens, so only the first call is slow.
    async fn connect(context: &'a FetchContext, target: &FetchTarget) -> DirectResult<Self> {
        let client = &context.client;
        let backend = target.stack.backend.as_deref();
        let backend = backend.ok_or(DirectError::OtherBackend)?;
        let arguments = |known: &[&str]| match find_own_setting(&context.snapshot, &target.stack) {
            Some(name) => Err(DirectError::unsupported(format!(
                "Terragrunt sets `{name}` for it"
            ))),
            None => BackendArguments::for_stack(backend, &target.stack, known),
        };
        Ok(match &*backend.kind {
            "s3" => {
                let arguments = arguments(&[aws::ARGUMENTS, BOOTSTRAP_ARGUMENTS].concat())?;
                Self::Aws(S3Bucket::connect(context, &arguments).await?)
            }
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

    /// Lists the Terraform workspaces of the target's backend. One list serves all workspaces of a
    /// directory.
    async fn list_workspaces(
        &self,
        context: &FetchContext,
        target: &FetchTarget,
    ) -> DirectResult<Vec<String>> {
        // This needs no request, and the answer can depend on the workspace of the target.
        if !target.scheme.has_list() {
            return self.read_workspaces().await;
        }
        let backend = digest_direct_backend(&target.stack)?;
        let key = Digest::new(("workspaces", &target.directory, backend, self.location()));
        context
            .client
            .cached(key.to_hex(), self.read_workspaces())
            .await
    }

    async fn read_workspaces(&self) -> DirectResult<Vec<String>> {
        let mut names = match self {
            Self::Aws(bucket) => bucket.list_workspaces().await?,
            Self::Google(bucket) => bucket.list_workspaces().await?,
            Self::Azure(container) => container.list_workspaces().await?,
            Self::Hcp(organization) => organization.list_workspaces().await?,
        };
        names.retain(|name| is_workspace_name(name));
        names.sort();
        names.dedup();
        Ok(names)
    }

    /// Stands for the server and the names in it. A version counts only at the same location.
    fn location(&self) -> Digest {
        match self {
            Self::Aws(bucket) => bucket.location(),
            Self::Google(bucket) => bucket.location(),
            Self::Azure(container) => container.location(),
            Self::Hcp(organization) => organization.location(),
        }
    }

    /// Starts to download the state of a Terraform workspace, unless it is unchanged. `known` is
    /// the version of the stored copy.
    async fn download(&self, workspace: &str, known: Option<&str>) -> DirectResult<StateDownload> {
        match self {
            Self::Aws(bucket) => bucket.download(workspace, known).await,
            Self::Google(bucket) => bucket.download(workspace, known).await,
            Self::Azure(container) => container.download(workspace, known).await,
            Self::Hcp(organization) => organization.download(workspace, known).await,
        }
    }

    /// Whether a list has shown the state of a target. In HCP Terraform, a workspace can lack one.
    async fn has_listed_state(&self, context: &FetchContext, target: &FetchTarget) -> bool {
        match self {
            Self::Aws(_) => !target.is_default_workspace(),
            Self::Google(_) | Self::Azure(_) => {
                let list = ListedVersions::recall(&context.client, self.location()).await;
                list.is_some_and(|list| list.names().any(|name| *name == *target.workspace))
            }
            Self::Hcp(_) => false,
        }
    }

    async fn read_if_changed(
        &self,
        context: &FetchContext,
        target: &FetchTarget,
    ) -> DirectResult<DirectRead> {
        let inputs = digest_inputs(&context.snapshot, target, self.location());
        let copy = ReusableCopy::open(&context.snapshot, target, &inputs).map(Box::new);
        let known = copy.as_ref().map(|copy| &*copy.version);
        let mut retries = 0..DOWNLOAD_RETRIES;
        loop {
            let (response, version) = match self.download(&target.workspace, known).await? {
                StateDownload::Missing => return Ok(DirectRead::Missing),
                StateDownload::Unchanged => {
                    let unasked = || {
                        DirectError::failed(
                            FailureKind::Unreadable,
                            "its backend unexpectedly returned 304 Not Modified",
                        )
                    };
                    return copy.map(DirectRead::Unchanged).ok_or_else(unasked);
                }
                StateDownload::Started(response, version) => (response, version),
            };
            match read_body(*response, context.buffers.clone()).await? {
                StateBody::Whole(state) => {
                    return Ok(DirectRead::New(
                        state,
                        version.map(|id| SourceVersion { id, inputs }),
                    ));
                }
                StateBody::CutOff(error) => _ = retries.next().ok_or(error)?,
            }
        }
    }
}

/// The state of a stack in its backend.
pub(super) enum DirectRead {
    Missing,
    Unchanged(Box<ReusableCopy>),
    New(Box<State>, Option<SourceVersion>),
}

/// The sorted workspaces of a stack. Except for S3, it lists `default` only if that exists.
pub(super) async fn list_workspaces(
    context: &FetchContext,
    target: &FetchTarget,
) -> DirectResult<Vec<String>> {
    let list = async {
        let service = StateService::connect(context, target).await?;
        service.list_workspaces(context, target).await
    };
    run_limited(context, target, list).await
}

/// Like [`list_workspaces`], for each round. A login can have the permission to read a state, but not to
/// list. A cloud logs each refusal, so the refusal is kept with the logins for a while.
pub(super) async fn list_unless_denied(
    context: &FetchContext,
    target: &FetchTarget,
) -> DirectResult<Vec<String>> {
    let logins = &context.client.logins;
    let key = format!("denied list {}", digest_direct_backend(&target.stack)?);
    if let Some(denial) = logins.find(&key) {
        return Err(denial);
    }
    let listed = list_workspaces(context, target).await;
    if let Err(error @ (DirectError::Failed(failure) | DirectError::Refused(failure))) = &listed
        && failure.kind == FailureKind::NoCredentials
    {
        let denial = Login {
            value: error.clone(),
            expires_at: Some(SystemTime::now() + DENIAL_LIFETIME),
        };
        logins.insert(key, &denial);
    }
    listed
}

pub(super) async fn read_state(
    context: &FetchContext,
    target: &FetchTarget,
) -> DirectResult<DirectRead> {
    let read = async {
        let service = StateService::connect(context, target).await?;
        let mut denial = None;
        if !target.is_default_workspace() && !target.workspace_exists {
            match service.list_workspaces(context, target).await {
                Ok(names) if is_new_workspace(context, target, &names) => {
                    return Ok(DirectRead::Missing);
                }
                Ok(names) => {
                    if let Some(failure) = missing_workspace(context, target, &names) {
                        return Err(DirectError::Failed(failure));
                    }
                }
                // A login can have the permission to read a state, but not to list. In HCP
                // Terraform, only the list shows that a workspace belongs to the stack.
                Err(DirectError::Failed(failure))
                    if failure.kind == FailureKind::NoCredentials
                        && !matches!(service, StateService::Hcp(_)) =>
                {
                    denial = Some(failure);
                }
                Err(error) => return Err(error),
            }
        }
        let read = service.read_if_changed(context, target).await?;
        if matches!(read, DirectRead::Missing) {
            if let Some(denial) = denial {
                return Err(DirectError::Failed(denial));
            }
            if service.has_listed_state(context, target).await {
                let message =
                    "its backend lists the state, but reported it missing on download: try again";
                return Err(DirectError::failed(FailureKind::Unreadable, message));
            }
        }
        Ok(read)
    };
    run_limited(context, target, read).await
}

/// Drops the work after the time limit, or if the user cancels the run.
async fn run_limited<T>(
    context: &FetchContext,
    target: &FetchTarget,
    work: impl Future<Output = DirectResult<T>>,
) -> DirectResult<T> {
    if let Some(failure) = context.unresponsive_servers.find_failure(target) {
        return Err(DirectError::Failed(failure));
    }
    // HCP Terraform allows few requests in a second.
    let _turn = match &target.stack.backend {
        Some(backend) if backend.is_cloud() => context.tool_turns.acquire().await.ok(),
        _ => None,
    };
    let finished = tokio::select! {
        // The cancellation frees the list for which this stack waits. It must not then request it.
        biased;
        () = context.cancel.cancelled() => return Err(DirectError::Cancelled),
        finished = timeout(context.timeout, Box::pin(work)) => finished,
    };
    let result = finished.unwrap_or_else(|_| {
        let seconds = context.timeout.as_secs_f64();
        let message =
            format!("its backend or credential provider didn't respond within {seconds} s");
        Err(DirectError::failed(FailureKind::TimedOut, message))
    });
    match result {
        // If S3 has given its answer, the tool would get the same, or take it for a missing state.
        Err(DirectError::Failed(failure))
            if target.has_backend("s3") && !failure.contradicts_copy =>
        {
            Err(DirectError::Refused(failure))
        }
        result => result,
    }
}
