//! Lists and downloads the state in an `azurerm` backend, without running Terraform or OpenTofu.
//!
//! The `default` workspace's state is the blob `KEY`, and any other workspace's is
//! `KEYenv:WORKSPACE`. Requests are authorized with the storage account key, a shared access
//! signature or an Entra ID token. ETags let us skip downloading state that hasn't changed.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_base::cache::Digest;
use gantrycd_inputs::project::DEFAULT_WORKSPACE;
use jiff::Timestamp;
use ring::hmac;
use serde::Deserialize;

use super::arguments::{BackendArguments, unsupported_argument};
use super::azure_login::{AzureCloud, AzureLogin};
use super::client::{ServiceClient, ServiceRequest, escape, query};
use super::download::{ListedVersions, StateDownload};
use super::{DirectError, DirectResult, MAX_PAGES};

/// The `azurerm` backend arguments that we recognize. If any other is set, Terraform or OpenTofu
/// has to read the state.
pub(super) const ARGUMENTS: &[&str] = &[
    "access_key",
    "ado_pipeline_service_connection_id",
    "ado_service_connection_id",
    "client_certificate",
    "client_certificate_password",
    "client_certificate_path",
    "client_id",
    "client_id_file_path",
    "client_secret",
    "client_secret_file_path",
    "container_name",
    "customer_provided_key",
    "encryption_scope",
    "environment",
    "key",
    "lookup_blob_endpoint",
    "metadata_host",
    "msi_endpoint",
    "oidc_request_token",
    "oidc_request_url",
    "oidc_token",
    "oidc_token_file_path",
    "resource_group_name",
    "sas_token",
    "snapshot",
    "storage_account_name",
    "subscription_id",
    "tenant_id",
    "timeout_seconds",
    "use_aks_workload_identity",
    "use_azuread_auth",
    "use_cli",
    "use_msi",
    "use_oidc",
];

/// The newest Blob Storage API version that Azure Stack Hub also supports.
const API_VERSION: &str = "2019-07-07";

const WORKSPACE_SEPARATOR: &str = "env:";

pub(super) struct BlobContainer<'a> {
    client: &'a ServiceClient,
    account: String,
    host: String,
    container: String,
    key: String,
    access: BlobAccess,
}

enum BlobAccess {
    /// The storage account key, used to sign each request.
    SharedKey(hmac::Key),
    /// The query string of a shared access signature (SAS).
    Signature(String),
    /// An Entra ID access token.
    Token(String),
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct BlobPage {
    blobs: ListedBlobs,
    #[serde(default)]
    next_marker: String,
}

#[derive(Deserialize)]
struct ListedBlobs {
    #[serde(default, rename = "Blob")]
    items: Vec<ListedBlob>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ListedBlob {
    name: String,
    #[serde(default)]
    properties: BlobProperties,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct BlobProperties {
    etag: String,
}

impl<'a> BlobContainer<'a> {
    pub(super) async fn connect(
        client: &'a ServiceClient,
        arguments: &BackendArguments,
    ) -> DirectResult<Self> {
        let account = arguments.required("storage_account_name", &[])?;
        let container = arguments.required("container_name", &[])?;
        let key = arguments.required("key", &[])?;
        // The account name becomes part of the host name.
        if !account.chars().all(|c| c.is_ascii_alphanumeric()) {
            let reason = "`storage_account_name` is not valid";
            return Err(DirectError::unsupported(reason));
        }
        if arguments.flag("lookup_blob_endpoint", &["ARM_USE_DNS_ZONE_ENDPOINT"])? == Some(true) {
            return Err(unsupported_argument("lookup_blob_endpoint"));
        }
        let own_key = arguments.text("customer_provided_key", &["ARM_CUSTOMER_PROVIDED_KEY"])?;
        if own_key.is_some() {
            return Err(unsupported_argument("customer_provided_key"));
        }
        let cloud = AzureCloud::find(client, arguments).await?;
        Ok(Self {
            client,
            host: format!("{account}.blob.{}", cloud.storage_suffix),
            access: BlobAccess::find(client, arguments, &cloud, &account).await?,
            account,
            container,
            key,
        })
    }

    pub(super) fn location(&self) -> Digest {
        Digest::new((&self.host, &self.container, &self.key))
    }

    pub(super) async fn list_workspaces(&self) -> DirectResult<Vec<String>> {
        let list = self.read_list().await?;
        let names = list.names().map(str::to_owned).collect();
        list.remember(self.client, self.location()).await;
        Ok(names)
    }

    /// Lists the workspaces, each with the ETag of its state.
    async fn read_list(&self) -> DirectResult<ListedVersions> {
        let mut names = ListedVersions::default();
        let mut marker = String::new();
        for _ in 0..MAX_PAGES {
            let fields = [
                ("comp", "list"),
                ("marker", &marker),
                ("prefix", &self.key),
                ("restype", "container"),
            ];
            let response = self.client.send(self.request(None, &fields, None)).await?;
            let page: BlobPage = response.xml().await?;
            for blob in page.blobs.items {
                if let Some(name) = self.workspace_name(&blob.name) {
                    names.insert(name, &blob.properties.etag);
                }
            }
            marker = page.next_marker;
            if marker.is_empty() {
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
        if list.is_some_and(|list| list.confirms(workspace, known)) {
            return Ok(StateDownload::Unchanged);
        }
        let blob = match workspace {
            DEFAULT_WORKSPACE => self.key.clone(),
            _ => format!("{}{WORKSPACE_SEPARATOR}{workspace}", self.key),
        };
        let response = self
            .client
            .send(self.request(Some(&blob), &[], known))
            .await?;
        if response.header("x-ms-error-code") == Some("BlobNotFound") {
            return Ok(StateDownload::Missing);
        }
        StateDownload::from_response(response, "etag").await
    }

    fn workspace_name(&self, blob: &str) -> Option<String> {
        let name = match blob.strip_prefix(&self.key)? {
            "" => DEFAULT_WORKSPACE,
            rest => rest.strip_prefix(WORKSPACE_SEPARATOR)?,
        };
        Some(name.to_owned())
    }

    /// Builds a `GET` request for a blob, or for the container if `blob` is `None`. The query
    /// `fields` must be sorted by name for the signature to be valid.
    fn request(
        &self,
        blob: Option<&str>,
        fields: &[(&str, &str)],
        etag: Option<&str>,
    ) -> ServiceRequest {
        let segments = blob.into_iter().flat_map(|name| name.split('/'));
        let segments = [&*self.container].into_iter().chain(segments);
        let path: String = segments.map(|it| format!("/{}", escape(it))).collect();
        let mut query = query(fields);
        if let BlobAccess::Signature(signature) = &self.access {
            query = format!("{signature}&{query}");
        }
        let url = format!("https://{}{path}?{query}", self.host);
        let now = Timestamp::now();
        let date = now.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string();
        let request = ServiceRequest::get(url.trim_end_matches(['?', '&']))
            .unless_etag(etag)
            .header("x-ms-date", &date)
            .header("x-ms-version", API_VERSION);
        match &self.access {
            BlobAccess::Signature(_) => request,
            BlobAccess::Token(token) => request.bearer(token),
            BlobAccess::SharedKey(key) => {
                request.header("Authorization", self.sign(key, &date, &path, fields, etag))
            }
        }
    }

    /// Builds the `Authorization` header for a `GET` request from the storage account key. See
    /// <https://learn.microsoft.com/rest/api/storageservices/authorize-with-shared-key>.
    fn sign(
        &self,
        key: &hmac::Key,
        date: &str,
        path: &str,
        fields: &[(&str, &str)],
        etag: Option<&str>,
    ) -> String {
        let account = &self.account;
        // The string to sign has a line for each of eleven standard headers, from
        // `Content-Encoding` to `Range`. We only use the ninth, `If-None-Match`.
        let condition = etag.map_or_default(|etag| format!("\"{etag}\""));
        let standard = format!("{}{condition}\n\n\n", "\n".repeat(8));
        let mut text = format!(
            "GET\n{standard}x-ms-date:{date}\nx-ms-version:{API_VERSION}\n/{account}{path}"
        );
        for (name, value) in fields.iter().filter(|(_, value)| !value.is_empty()) {
            text += &format!("\n{name}:{value}");
        }
        let signature = BASE64_STANDARD.encode(hmac::sign(key, text.as_bytes()));
        format!("SharedKey {account}:{signature}")
    }
}

impl BlobAccess {
    async fn find(
        client: &ServiceClient,
        arguments: &BackendArguments,
        cloud: &AzureCloud,
        account: &str,
    ) -> DirectResult<Self> {
        if let Some(key) = arguments.text("access_key", &["ARM_ACCESS_KEY"])? {
            return Self::from_key(&key);
        }
        if let Some(signature) = arguments.text("sas_token", &["ARM_SAS_TOKEN"])? {
            let signature = signature.trim().trim_start_matches('?');
            return Ok(Self::Signature(signature.to_owned()));
        }
        let login = AzureLogin::new(client, arguments, cloud)?;
        if arguments.flag("use_azuread_auth", &["ARM_USE_AZUREAD"])? == Some(true) {
            return login.storage_token().await.map(Self::Token);
        }
        let group = arguments.required("resource_group_name", &[])?;
        Self::from_key(&login.account_key(&group, account).await?)
    }

    fn from_key(key: &str) -> DirectResult<Self> {
        let invalid = |_| DirectError::no_login("the storage account key is not valid Base64");
        let key = BASE64_STANDARD.decode(key.trim()).map_err(invalid)?;
        Ok(Self::SharedKey(hmac::Key::new(hmac::HMAC_SHA256, &key)))
    }
}
