//! The `gcs` backend. The state of a workspace is the object `PREFIX/WORKSPACE.tfstate`.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use sha2::{Digest as _, Sha256};

use crate::base::files::clean_path;

use super::arguments::{BackendArguments, missing_argument, unsupported_argument, variable};
use super::client::{ServiceClient, ServiceRequest, ServiceResponse, escape, parse_url, query};
use super::google_login::{find_token, is_google};
use super::{DirectError, DirectResult, MAX_PAGES};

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
    // Terragrunt uses these to create the bucket, and does not pass them on.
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
    /// The address of the bucket's objects.
    url: String,
    /// Empty, or with a final slash.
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
}

impl<'a> StorageBucket<'a> {
    pub(super) async fn connect(
        client: &'a ServiceClient,
        arguments: &BackendArguments,
    ) -> DirectResult<Self> {
        let bucket = arguments.required("bucket", &[])?;
        // Without `prefix`, all stacks would get the same state, so `init` probably gets one.
        if arguments.value("prefix")?.is_none_or(|it| it == "") {
            return Err(missing_argument("prefix"));
        }
        let prefix = clean_prefix(&arguments.text("prefix", &[])?.unwrap_or_default());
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

    pub(super) async fn list_workspaces(&self) -> DirectResult<Vec<String>> {
        let (mut names, mut page_token) = (Vec::new(), String::new());
        for _ in 0..MAX_PAGES {
            let query = query(&[
                ("delimiter", "/"),
                ("prefix", &self.prefix),
                ("pageToken", &page_token),
            ]);
            let request = ServiceRequest::get(format!("{}?{query}", self.url));
            let page: ObjectPage = self.client.json(request.bearer(&self.token)).await?;
            names.extend(page.items.iter().filter_map(|object| {
                let file = object.name.strip_prefix(&self.prefix)?;
                Some(file.strip_suffix(STATE_SUFFIX)?.to_owned())
            }));
            page_token = page.next_page_token;
            if page_token.is_empty() {
                return Ok(names);
            }
        }
        Err(DirectError::endless_list())
    }

    pub(super) async fn download(&self, workspace: &str) -> DirectResult<Option<ServiceResponse>> {
        let object = escape(&format!("{}{workspace}{STATE_SUFFIX}", self.prefix));
        let mut request = ServiceRequest::get(format!("{}/{object}?alt=media", self.url));
        if let Some(key) = &self.key {
            let hash = BASE64_STANDARD.encode(Sha256::digest(key));
            request = request
                .header("x-goog-encryption-algorithm", "AES256")
                .header("x-goog-encryption-key", BASE64_STANDARD.encode(key))
                .header("x-goog-encryption-key-sha256", hash);
        }
        let response = self.client.send(request.bearer(&self.token)).await?;
        if response.is_not_found() {
            // A missing bucket has the same status, but no list.
            return self.list_workspaces().await.map(|_| None);
        }
        response.require_success().await.map(Some)
    }
}

/// The address of the API. If the repository names a server that is not Google's, that server gets
/// only a token that the repository contains too.
fn find_endpoint(arguments: &BackendArguments, has_key: bool) -> DirectResult<String> {
    const NAME: &str = "storage_custom_endpoint";
    if variable(&["STORAGE_EMULATOR_HOST"]).is_some() {
        return Err(unsupported_argument("STORAGE_EMULATOR_HOST"));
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
    Err(DirectError::no_login(format!(
        "your login for Google Cloud is not sent to {}: if you trust that host, set \
         GOOGLE_STORAGE_CUSTOM_ENDPOINT to the value of `{NAME}`",
        url.host().unwrap_or_default()
    )))
}

fn read_key(arguments: &BackendArguments) -> DirectResult<Option<Vec<u8>>> {
    let Some(key) = arguments.text("encryption_key", &["GOOGLE_ENCRYPTION_KEY"])? else {
        return Ok(None);
    };
    let key = BASE64_STANDARD.decode(arguments.path_or_content(key).trim());
    let invalid = |_| DirectError::unsupported("`encryption_key` is not Base64");
    key.map(Some).map_err(invalid)
}

/// A prefix that starts with a slash is relative too.
fn clean_prefix(prefix: &str) -> String {
    match &*clean_path(prefix.trim_start_matches('/')) {
        "." => String::new(),
        path => format!("{path}/"),
    }
}
