//! Reads state from the `gcs` backend through the Cloud Storage JSON API, without running Terraform
//! or OpenTofu.
//!
//! Each workspace's state is the object `PREFIX/WORKSPACE.tfstate`, so listing the prefix yields
//! the workspaces. An object's generation number tells us whether it has changed since we cached
//! it.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_base::cache::Digest;
use gantrycd_base::files::clean_path;
use serde::Deserialize;
use sha2::{Digest as _, Sha256};

use crate::pull::FailureKind;

use super::arguments::{BackendArguments, missing_argument, unsupported_argument, variable};
use super::client::{ServiceClient, ServiceRequest, escape, parse_url, query};
use super::download::{ListedVersions, StateDownload};
use super::google_login::{find_token, is_google};
use super::{DirectError, DirectResult, MAX_PAGES};

/// The backend arguments we recognize. Any other argument makes us fall back to Terraform or
/// OpenTofu.
pub(super) const ARGUMENTS: &[&str] = &[
    "access_token",
    "bucket",
    "credentials",
    "encryption_key",
    "impersonate_service_account",
    "impersonate_service_account_delegates",
    "kms_encryption_key",
    "prefix",
    "storage_custom_endpoint",
    // Terragrunt uses these to create the bucket and doesn't pass them to the backend.
    "enable_bucket_policy_only",
    "gcs_bucket_labels",
    "location",
    "project",
    "skip_bucket_creation",
    "skip_bucket_versioning",
];

const DEFAULT_ENDPOINT: &str = "https://storage.googleapis.com/storage/v1/";

const ENDPOINT_VARIABLES: &[&str] = &[
    "GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT",
    "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
];

const STATE_SUFFIX: &str = ".tfstate";

pub(super) struct StorageBucket<'a> {
    client: &'a ServiceClient,
    /// The API URL of the bucket's object collection.
    url: String,
    /// The object name prefix, which is either empty or ends with a slash.
    prefix: String,
    token: String,
    /// A customer-supplied encryption key.
    key: Option<Vec<u8>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ObjectPage {
    #[serde(default)]
    items: Vec<ListedObject>,
    #[serde(default)]
    next_page_token: String,
}

#[derive(Deserialize)]
struct ListedObject {
    name: String,
    #[serde(default)]
    generation: String,
}

impl<'a> StorageBucket<'a> {
    pub(super) async fn connect(
        client: &'a ServiceClient,
        arguments: &BackendArguments,
    ) -> DirectResult<Self> {
        let bucket = arguments.required("bucket", &[])?;
        // Without a `prefix`, all stacks in the bucket would share one state, so it is probably
        // passed to `init`.
        if arguments.value("prefix")?.is_none_or(|it| it == "") {
            return Err(missing_argument("prefix"));
        }
        let prefix = arguments.text("prefix", &[])?.unwrap_or_default();
        // On Windows, cleaning would turn a backslash into `/`, which names another object.
        if cfg!(windows) && prefix.contains('\\') {
            return Err(DirectError::unsupported("`prefix` contains a backslash"));
        }
        let prefix = clean_prefix(&prefix);
        let key = read_key(arguments)?;
        let endpoint = find_endpoint(arguments, key.is_some())?;
        Ok(Self {
            client,
            url: format!("{}/b/{}/o", endpoint.trim_end_matches('/'), escape(&bucket)),
            prefix,
            token: find_token(client, arguments).await?,
            key,
        })
    }

    pub(super) fn location(&self) -> Digest {
        Digest::new((&self.url, &self.prefix))
    }

    pub(super) async fn list_workspaces(&self) -> DirectResult<Vec<String>> {
        let list = self.read_list().await?;
        let names = list.names().map(str::to_owned).collect();
        list.remember(self.client, self.location()).await;
        Ok(names)
    }

    /// Lists the workspaces, along with the generation of each one's state.
    async fn read_list(&self) -> DirectResult<ListedVersions> {
        let mut names = ListedVersions::default();
        let mut page_token = String::new();
        for _ in 0..MAX_PAGES {
            let query = query(&[
                ("delimiter", "/"),
                ("prefix", &self.prefix),
                ("pageToken", &page_token),
            ]);
            let request = ServiceRequest::get(format!("{}?{query}", self.url));
            let page: ObjectPage = self.client.json(request.bearer(&self.token)).await?;
            for object in page.items {
                let file = object.name.strip_prefix(&self.prefix);
                if let Some(name) = file.and_then(|file| file.strip_suffix(STATE_SUFFIX)) {
                    names.insert(name.to_owned(), &object.generation);
                }
            }
            page_token = page.next_page_token;
            if page_token.is_empty() {
                return Ok(names);
            }
        }
        Err(DirectError::endless_list())
    }

    pub(super) async fn download(
        &self,
        workspace: &str,
        known: Option<&str>,
    ) -> DirectResult<StateDownload> {
        let list = ListedVersions::recall(self.client, self.location()).await;
        if list
            .as_ref()
            .is_some_and(|list| list.confirms(workspace, known))
        {
            return Ok(StateDownload::Unchanged);
        }
        let object = escape(&format!("{}{workspace}{STATE_SUFFIX}", self.prefix));
        let query = query(&[
            ("alt", "media"),
            ("ifGenerationNotMatch", known.unwrap_or_default()),
        ]);
        let mut request = ServiceRequest::get(format!("{}/{object}?{query}", self.url));
        if let Some(key) = &self.key {
            let hash = BASE64_STANDARD.encode(Sha256::digest(key));
            request = request
                .header("x-goog-encryption-algorithm", "AES256")
                .header("x-goog-encryption-key", BASE64_STANDARD.encode(key))
                .header("x-goog-encryption-key-sha256", hash);
        }
        let response = self.client.send(request.bearer(&self.token)).await?;
        if response.is_not_found() {
            // A missing bucket also returns 404. Listing fails in that case, which tells the two
            // apart.
            if list.is_none() {
                self.list_workspaces().await?;
            }
            return Ok(StateDownload::Missing);
        }
        StateDownload::from_response(response, "x-goog-generation").await
    }
}

/// Determines the API's base URL.
///
/// If the repository sets a custom endpoint that isn't Google's, the user's secrets must not be
/// sent there. It is therefore only accepted if the backend also sets its own `access_token` and no
/// encryption key is in use.
fn find_endpoint(arguments: &BackendArguments, has_key: bool) -> DirectResult<String> {
    const NAME: &str = "storage_custom_endpoint";
    if variable(&["STORAGE_EMULATOR_HOST"]).is_some() {
        return Err(unsupported_argument("STORAGE_EMULATOR_HOST"));
    }
    for name in [
        "GOOGLE_BACKEND_UNIVERSE_DOMAIN",
        "GOOGLE_CLOUD_UNIVERSE_DOMAIN",
    ] {
        if variable(&[name]).is_some_and(|domain| domain != "googleapis.com") {
            return Err(unsupported_argument(name));
        }
    }
    let Some(endpoint) = arguments.text(NAME, ENDPOINT_VARIABLES)? else {
        return Ok(DEFAULT_ENDPOINT.to_owned());
    };
    let url = parse_url(&endpoint)?;
    let has_own_secrets = arguments.text("access_token", &[])?.is_some() && !has_key;
    if is_google(&url)
        || has_own_secrets
        || !arguments.is_from_repository(NAME, ENDPOINT_VARIABLES)?
    {
        return Ok(endpoint);
    }
    Err(DirectError::untrusted(
        FailureKind::NoCredentials,
        &format!("the host {}", url.host().unwrap_or_default()),
        "sends your credentials to that host",
        "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
    ))
}

fn read_key(arguments: &BackendArguments) -> DirectResult<Option<Vec<u8>>> {
    let Some(key) = arguments.text("encryption_key", &["GOOGLE_ENCRYPTION_KEY"])? else {
        return Ok(None);
    };
    let key = BASE64_STANDARD.decode(arguments.path_or_content(key).trim());
    let invalid = |_| DirectError::unsupported("`encryption_key` is not valid Base64");
    key.map(Some).map_err(invalid)
}

/// Normalizes the backend's `prefix` so that it is empty or ends with a slash. Leading slashes are
/// ignored.
fn clean_prefix(prefix: &str) -> String {
    match &*clean_path(prefix.trim_start_matches('/')) {
        "." => String::new(),
        path => format!("{path}/"),
    }
}
