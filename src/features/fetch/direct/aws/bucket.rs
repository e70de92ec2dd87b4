//! Lists and downloads the state in an S3 bucket, without running Terraform or OpenTofu.
//!
//! The `default` workspace's state is the object `KEY`, and any other workspace's is
//! `PREFIX/WORKSPACE/KEY`. To avoid downloading unchanged state, we compare the cached copy's ETag
//! with a listing that many stacks can share, or else send a conditional request.

use std::net::IpAddr;
use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use gantrycd_base::cache::Digest;
use gantrycd_inputs::project::DEFAULT_WORKSPACE;
use md5::{Digest as _, Md5};
use parking_lot::Mutex;
use serde::Deserialize;

use crate::direct::arguments::{BackendArguments, variable};
use crate::direct::client::{ServiceRequest, escape, parse_url, query};
use crate::direct::download::{ListedVersions, StateDownload};
use crate::direct::response::ServiceResponse;
use crate::direct::{DirectError, DirectResult, MAX_PAGES, ServiceClient};
use crate::pull::FetchContext;

use super::SharedBuckets;
use super::endpoints::{AwsEndpoints, S3};
use super::library::sign;
use super::login::{AwsKeys, LoginSearch};
use super::profiles::AwsProfiles;
use super::session::{check_account, log_in};

const CUSTOMER_KEY_HEADER: &str = "x-amz-server-side-encryption-customer";

pub(in crate::direct) struct S3Bucket<'a> {
    client: ServiceClient,
    shared: &'a SharedBuckets,
    address: BucketAddress,
    /// The bucket's region. It is shared between the stacks that use the bucket, so that only the
    /// first requests are redirected.
    region: Arc<Mutex<String>>,
    key: String,
    /// The `workspace_key_prefix` with a trailing slash, or an empty string.
    workspace_prefix: String,
    keys: AwsKeys,
    customer_key: Option<Vec<u8>>,
}

#[derive(Hash)]
struct BucketAddress {
    name: String,
    /// A custom endpoint URL, or `None` for AWS itself.
    endpoint: Option<String>,
    has_path_style: bool,
}

#[derive(Deserialize)]
enum BucketAnswer {
    ListBucketResult(BucketPage),
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct BucketPage {
    contents: Vec<BucketObject>,
    is_truncated: bool,
    next_continuation_token: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct BucketObject {
    key: String,
    #[serde(default)]
    e_tag: String,
}

#[derive(Default)]
struct BucketList {
    objects: ListedVersions,
    is_complete: bool,
}

impl<'a> S3Bucket<'a> {
    pub(crate) async fn connect(
        context: &'a FetchContext,
        arguments: &BackendArguments,
    ) -> DirectResult<Self> {
        let (Some(name), Some(key)) = (arguments.text("bucket", &[])?, arguments.text("key", &[])?)
        else {
            // Fall back to Terraform or OpenTofu, whose error explains how to complete the backend.
            return Err(DirectError::OtherBackend);
        };
        let workspace_prefix = match arguments
            .value("workspace_key_prefix")?
            .and_then(|it| it.as_str())
        {
            None => "env:/".to_owned(),
            Some("") => String::new(),
            Some(prefix) => format!("{prefix}/"),
        };
        check_names(&name, &format!("{workspace_prefix}{key}"))?;
        let profiles = &*AwsProfiles::read(&context.client, arguments).await?;
        let profile = profiles.find(&AwsProfiles::select(arguments)?)?;
        let endpoints = &AwsEndpoints::new(arguments, &profile)?;
        let client = &match variable(&["AWS_CA_BUNDLE"]).or_else(|| profile.get("ca_bundle")) {
            Some(path) => context.client.with_certificates(&path).await?,
            None => context.client.clone(),
        };
        let styles = [
            arguments.flag("use_path_style", &[])?,
            arguments.flag("force_path_style", &[])?,
        ];
        let address = BucketAddress {
            name,
            endpoint: endpoints.custom_url(&S3)?,
            has_path_style: styles.contains(&Some(true)),
        };
        let region_key = format!(
            "region {} {}",
            endpoints.region,
            address.url(&endpoints.region)?
        );
        let region = async { Ok(Arc::new(Mutex::new(endpoints.region.clone()))) };
        let login = LoginSearch {
            arguments,
            profiles,
            endpoints,
        }
        .find()?;
        let keys = log_in(client, &login).await?;
        check_account(client, arguments, endpoints, &keys).await?;
        Ok(Self {
            client: client.clone(),
            shared: &context.shared_buckets,
            region: client.cached(region_key, region).await?,
            address,
            key,
            workspace_prefix,
            keys,
            customer_key: read_customer_key(arguments)?,
        })
    }

    pub(crate) fn location(&self) -> Digest {
        Digest::new((&self.address, &self.workspace_prefix, &self.key))
    }

    /// Lists the Terraform workspaces that have state in the bucket. Like Terraform, this always
    /// includes `default`. Stacks with the same bucket, prefix and credentials share one listing.
    pub(crate) async fn list_workspaces(&self) -> DirectResult<Vec<String>> {
        let list = self.list(&self.workspace_prefix, MAX_PAGES).await?;
        if !list.is_complete {
            return Err(DirectError::endless_list());
        }
        let names = list.objects.names().filter_map(|object| {
            let name = object.strip_suffix(&self.key)?.strip_suffix('/')?;
            name.strip_prefix(&self.workspace_prefix)
        });
        Ok(names
            .chain([DEFAULT_WORKSPACE])
            .map(str::to_owned)
            .collect())
    }

    pub(crate) async fn download(
        &self,
        workspace: &str,
        known: Option<&str>,
    ) -> DirectResult<StateDownload> {
        let (object, list) = match workspace {
            DEFAULT_WORKSPACE => (self.key.clone(), self.shared.find(&self.address.name)),
            _ => (
                format!("{}{workspace}/{}", self.workspace_prefix, self.key),
                Some((&*self.workspace_prefix, MAX_PAGES)),
            ),
        };
        // Ignore a failed listing, because the credentials may allow reading state but not listing
        // it.
        if let Some((prefix, pages)) = list
            && known.is_some()
            && let Ok(list) = self.list(prefix, pages).await
            && list.objects.confirms(&object, known)
        {
            return Ok(StateDownload::Unchanged);
        }
        let path: String = object
            .split('/')
            .map(|part| format!("/{}", escape(part)))
            .collect();
        let request = |url: &str| {
            self.add_customer_key(ServiceRequest::get(format!("{url}{path}")).unless_etag(known))
        };
        match self
            .send(request)
            .await?
            .unless_missing("NoSuchKey")
            .await?
        {
            Some(response) => StateDownload::from_response(response, "etag").await,
            None => Ok(StateDownload::Missing),
        }
    }

    fn add_customer_key(&self, request: ServiceRequest) -> ServiceRequest {
        let Some(key) = &self.customer_key else {
            return request;
        };
        request
            .header(&format!("{CUSTOMER_KEY_HEADER}-algorithm"), "AES256")
            .header(
                &format!("{CUSTOMER_KEY_HEADER}-key"),
                BASE64_STANDARD.encode(key),
            )
            .header(
                &format!("{CUSTOMER_KEY_HEADER}-key-md5"),
                BASE64_STANDARD.encode(Md5::digest(key)),
            )
    }

    async fn list(&self, prefix: &str, max_pages: usize) -> DirectResult<Arc<BucketList>> {
        let read = async {
            let mut list = BucketList::default();
            let mut token = String::new();
            for _ in 0..max_pages {
                let query = query(&[
                    ("continuation-token", &token),
                    ("list-type", "2"),
                    ("prefix", prefix),
                ]);
                let response = self
                    .send(|url| ServiceRequest::get(format!("{url}/?{query}")))
                    .await?;
                let BucketAnswer::ListBucketResult(page) = response.xml().await?;
                for object in page.contents {
                    list.objects.insert(object.key, &object.e_tag);
                }
                (list.is_complete, token) = (!page.is_truncated, page.next_continuation_token);
                if list.is_complete || token.is_empty() {
                    break;
                }
            }
            Ok(Arc::new(list))
        };
        let key = Digest::new(("list", &self.address, &self.keys, prefix, max_pages));
        self.client.cached(key.to_hex(), read).await
    }

    /// Sends a request, and retries it if S3 reports that the bucket is in a different region.
    /// `request` builds it from the bucket's URL, in which a redirect can only change the region.
    async fn send(
        &self,
        request: impl Fn(&str) -> ServiceRequest,
    ) -> DirectResult<ServiceResponse> {
        let region = self.region.lock().clone();
        let response = self.send_to(&region, &request).await?;
        let is_refused = matches!(response.status().as_u16(), 301 | 307 | 400);
        match response.header("x-amz-bucket-region").map(str::to_owned) {
            Some(real) if is_refused && real != region => {
                self.region.lock().clone_from(&real);
                self.send_to(&real, &request).await
            }
            _ => Ok(response),
        }
    }

    async fn send_to(
        &self,
        region: &str,
        request: impl Fn(&str) -> ServiceRequest,
    ) -> DirectResult<ServiceResponse> {
        let request = request(&self.address.url(region)?);
        self.client
            .send(sign(request, &self.keys, "s3", region).await?)
            .await
    }
}

impl BucketAddress {
    fn url(&self, region: &str) -> DirectResult<String> {
        let name = &self.name;
        let endpoint = self
            .endpoint
            .clone()
            .map_or_else(|| S3.default_url(region), Ok)?;
        let url = parse_url(&endpoint)?;
        let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_label = name.len() >= 3
            && name
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        Ok(
            if self.has_path_style || !is_label || host.parse::<IpAddr>().is_ok() {
                format!("{endpoint}/{name}")
            } else {
                endpoint.replacen("://", &format!("://{name}."), 1)
            },
        )
    }
}

/// Rejects bucket names and keys that we leave to Terraform or OpenTofu. Access points and
/// directory buckets use different hosts, and the two programs differ in how they normalize a path.
fn check_names(bucket: &str, path: &str) -> DirectResult<()> {
    let is_plain = bucket
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    let is_special = bucket.contains("--") && bucket.ends_with("-s3");
    if !is_plain
        || is_special
        || path
            .split('/')
            .chain([bucket])
            .any(|part| matches!(part, "" | "." | ".."))
    {
        return Err(DirectError::unsupported(
            "its `bucket` or `key` has a format that is only supported through Terraform or \
             OpenTofu",
        ));
    }
    Ok(())
}

/// Reads and decodes `sse_customer_key`. Terraform and OpenTofu ignore it unless `encrypt` is set.
fn read_customer_key(arguments: &BackendArguments) -> DirectResult<Option<Vec<u8>>> {
    if arguments.flag("encrypt", &[])? != Some(true) {
        return Ok(None);
    }
    let key = arguments.text("sse_customer_key", &["AWS_SSE_CUSTOMER_KEY"])?;
    let key = key.map(|key| BASE64_STANDARD.decode(key)).transpose();
    key.map_err(|_| DirectError::unsupported("`sse_customer_key` is not valid Base64"))
}

#[cfg(test)]
mod tests {
    use super::BucketAddress;

    #[test]
    fn a_bucket_is_in_the_host_only_if_the_certificate_allows_it() {
        for (name, expected) in [
            ("states", "https://states.s3.eu-west-1.amazonaws.com"),
            ("my.states", "https://s3.eu-west-1.amazonaws.com/my.states"),
        ] {
            let address = BucketAddress {
                name: name.to_owned(),
                endpoint: None,
                has_path_style: false,
            };
            assert_eq!(address.url("eu-west-1").unwrap(), expected);
        }
    }
}
