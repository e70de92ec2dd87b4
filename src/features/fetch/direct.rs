//! Reads state directly from S3, Google Cloud Storage, Azure Blob Storage and HCP Terraform,
//! without running Terraform or OpenTofu ("the tool").
//!
//! The tool is slow, and with most of these backends it creates a state or workspace that is
//! missing. This module only sends them `GET` requests. It looks for credentials in the same places
//! and order as the tool. Where it can't match the tool's behavior, it returns
//! [`DirectError::NeedsTool`] so that the caller can fall back to running it.
//!
//! We don't use the `object_store` crate, because it has many dependencies and would only replace
//! one list and one download request per cloud. It also lacks HCP Terraform, Google's workload
//! identity federation and impersonation, and Azure account key lookup. For AWS, reqsign has far
//! fewer dependencies than the official SDK.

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
mod response;

use std::time::{Duration, SystemTime};

use self::arguments::BackendArguments;
use self::aws::S3Bucket;
use self::azure_blobs::BlobContainer;
use self::download::{ListedVersions, StateBody, StateDownload, read_body};
use self::google_storage::StorageBucket;
use self::hcp::HcpOrganization;
use self::logins::Login;
use gantrycd_base::cache::Digest;
use gantrycd_inputs::state::{SourceVersion, State};
use tokio::time::timeout;

use super::pull::{
    FailureKind, FetchContext, FetchFailure, FetchOutcome, is_new_workspace, is_workspace_name,
    missing_workspace,
};
use super::stored_copy::{ReusableCopy, digest_inputs};
use super::targets::FetchTarget;
use super::unit_backend::{BOOTSTRAP_ARGUMENTS, find_terragrunt_override};

pub(super) use self::arguments::digest_direct_backend;
pub(super) use self::aws::SharedBuckets;
pub(super) use self::client::ServiceClient;
pub(super) use self::download::BodyBuffers;
pub use self::logins::Logins;
pub(super) use aws::IRRELEVANT_ARGUMENTS;

/// The maximum number of concurrent downloads. Each one uses a thread, a connection and an open
/// file.
pub(super) const MAX_DOWNLOADS: usize = 64;

/// How many times an interrupted download is retried.
const DOWNLOAD_RETRIES: usize = 2;

const DENIAL_LIFETIME: Duration = Duration::from_mins(10);

/// The maximum number of pages to read from a listing.
const MAX_PAGES: usize = 1000;

/// Why a state or workspace list couldn't be read directly. The variant determines whether to fall
/// back to Terraform or OpenTofu ("the tool").
#[derive(Clone, Debug)]
pub(super) enum DirectError {
    /// Only the tool can handle this backend.
    OtherBackend,
    /// The tool may succeed, because it supports more arguments and kinds of credentials.
    NeedsTool(FetchFailure),
    /// The state exists, but only the tool can decrypt it.
    Encrypted,
    /// Reading from S3 failed. The tool is still worth trying, because it creates nothing with this
    /// backend and a wrapper or hook may supply credentials.
    Refused(FetchFailure),
    /// The AWS SSO token is missing or has expired. The tool can renew it.
    ExpiredToken(FetchFailure),
    /// A failure that the tool would run into too.
    Failed(FetchFailure),
    Cancelled,
}

pub(super) type DirectResult<T> = Result<T, DirectError>;

/// Why a stack's state can't be polled in the background, and has to be fetched explicitly by the
/// user.
#[derive(Clone, Debug)]
pub struct Obstacle {
    /// A clause that describes the stack, such as "its state is encrypted".
    pub reason: String,
    /// Whether discovering the obstacle takes a request to the backend.
    pub costs_request: bool,
}

impl DirectError {
    pub(super) fn unsupported(reason: impl Into<String>) -> Self {
        Self::NeedsTool(FetchFailure::new(FailureKind::Failed, reason))
    }

    fn no_login(reason: impl Into<String>) -> Self {
        Self::NeedsTool(FetchFailure::new(FailureKind::NoCredentials, reason))
    }

    /// Creates the error for a backend argument that could misdirect the user's credentials.
    ///
    /// Terraform and OpenTofu have no such guard and may run instead, so the message must not
    /// suggest that the user is protected. `effect` describes what they would do.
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

    /// Returns the failure if reading from S3 failed because the credentials were rejected.
    pub(super) fn denial(&self) -> Option<&FetchFailure> {
        match self {
            Self::Refused(failure) if failure.kind == FailureKind::NoCredentials => Some(failure),
            _ => None,
        }
    }

    /// Returns the outcome of the stack's fetch, or `None` if Terraform or OpenTofu should be tried
    /// next.
    pub(super) fn final_outcome(&self) -> Option<FetchOutcome> {
        match self {
            Self::Failed(failure) => Some(failure.clone().into()),
            Self::Cancelled => Some(FetchOutcome::Cancelled),
            _ => None,
        }
    }

    /// Converts the error to the reason why only Terraform or OpenTofu can read the state. Returns
    /// `None` if running them wouldn't help.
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

    /// Returns a note that explains why we fell back to Terraform or OpenTofu.
    ///
    /// If the fallback couldn't run either, and the real cause is missing credentials or an S3
    /// failure, this rewrites `outcome` to say so instead. Telling the user to run `init` would be
    /// misleading.
    pub(super) fn explain(&self, outcome: &mut FetchOutcome) -> Option<String> {
        use FailureKind::{NoCredentials, NotInitialized, ToolMissing};
        let reason = match (self, outcome) {
            (Self::NeedsTool(reason), FetchOutcome::Failed(failure))
                if reason.kind == NoCredentials
                    && matches!(failure.kind, NotInitialized | ToolMissing) =>
            {
                let message =
                    format!("{reason}. To use other kinds of credentials, initialize the stack");
                *failure = FetchFailure::new(NoCredentials, message);
                return None;
            }
            (Self::Refused(reason) | Self::ExpiredToken(reason), FetchOutcome::Failed(failure))
                if matches!(failure.kind, NotInitialized | ToolMissing) =>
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

/// An authenticated connection to the service that stores a stack's state, for all of its
/// workspaces.
enum StateService<'a> {
    Aws(S3Bucket<'a>),
    Google(StorageBucket<'a>),
    Azure(BlobContainer<'a>),
    Hcp(HcpOrganization<'a>),
}

impl<'a> StateService<'a> {
    /// Resolves the backend's location and authenticates. The client caches tokens, so only the
    /// first call is slow.
    async fn connect(context: &'a FetchContext, target: &FetchTarget) -> DirectResult<Self> {
        let client = &context.client;
        let backend = target.stack.backend.as_deref();
        let backend = backend.ok_or(DirectError::OtherBackend)?;
        let arguments =
            |known: &[&str]| match find_terragrunt_override(&context.snapshot, &target.stack) {
                Some(name) => Err(DirectError::unsupported(format!(
                    "Terragrunt sets `{name}` for it"
                ))),
                None => BackendArguments::for_stack(backend, &target.stack, known),
            };
        Ok(match &*backend.kind {
            "s3" => {
                let arguments = arguments(
                    &[aws::ARGUMENTS, IRRELEVANT_ARGUMENTS, BOOTSTRAP_ARGUMENTS].concat(),
                )?;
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

    /// Lists the Terraform workspaces in the target's backend. The result is cached and shared by
    /// all workspaces of a directory.
    async fn list_workspaces(
        &self,
        context: &FetchContext,
        target: &FetchTarget,
    ) -> DirectResult<Vec<String>> {
        // Skip the cache: no request is needed, and the result may depend on the target's
        // workspace.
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

    /// Returns a digest of the server and the state's location on it. A cached version is only
    /// meaningful for the same location.
    fn location(&self) -> Digest {
        match self {
            Self::Aws(bucket) => bucket.location(),
            Self::Google(bucket) => bucket.location(),
            Self::Azure(container) => container.location(),
            Self::Hcp(organization) => organization.location(),
        }
    }

    /// Starts downloading a Terraform workspace's state, unless it still has the version `known`
    /// from the cached copy.
    async fn download(&self, workspace: &str, known: Option<&str>) -> DirectResult<StateDownload> {
        match self {
            Self::Aws(bucket) => bucket.download(workspace, known).await,
            Self::Google(bucket) => bucket.download(workspace, known).await,
            Self::Azure(container) => container.download(workspace, known).await,
            Self::Hcp(organization) => organization.download(workspace, known).await,
        }
    }

    /// Whether a listing has shown that the target's state exists. This is never the case for HCP
    /// Terraform, where a listed workspace may have no state.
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

/// The result of reading a stack's state from its backend.
pub(super) enum DirectRead {
    Missing,
    Unchanged(Box<ReusableCopy>),
    New(Box<State>, Option<SourceVersion>),
}

/// Lists a stack's Terraform workspaces in sorted order. `default` is always included for S3, and
/// otherwise only if it exists.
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

/// Like [`list_workspaces`], but for background polling. Credentials may allow reading state but
/// not listing it, and clouds log every denied request, so a denial is cached alongside the
/// credentials for `DENIAL_LIFETIME`.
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

/// Reads a target's state from its backend, skipping the download if the cached copy is current. A
/// named workspace is first looked up in the workspace list, unless it is already known to exist.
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
                // Credentials may allow reading state but not listing it, so try the read anyway.
                // HCP Terraform is the exception, because only the list shows that a workspace
                // belongs to the stack.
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

/// Runs `work`, abandoning it on timeout or cancellation. Fails immediately if the target's server
/// is already known to be unresponsive.
async fn run_limited<T>(
    context: &FetchContext,
    target: &FetchTarget,
    work: impl Future<Output = DirectResult<T>>,
) -> DirectResult<T> {
    if let Some(failure) = context.unresponsive_servers.find_failure(target) {
        return Err(DirectError::Failed(failure));
    }
    // Limit concurrency, because HCP Terraform has a low rate limit.
    let _turn = match &target.stack.backend {
        Some(backend) if backend.is_cloud() => context.tool_turns.acquire().await.ok(),
        _ => None,
    };
    let finished = tokio::select! {
        // Check for cancellation first. It releases any shared list request that this stack is
        // waiting for, and the stack must not then send that request itself.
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
        // Let Terraform or OpenTofu retry S3 failures, unless S3 gave a definite answer. They would
        // get the same answer, or mistake it for missing state.
        Err(DirectError::Failed(failure))
            if target.has_backend("s3") && !failure.invalidates_cached_state =>
        {
            Err(DirectError::Refused(failure))
        }
        result => result,
    }
}
