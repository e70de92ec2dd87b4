//! A mock of AWS S3, STS and SSO, with a single bucket named `states`. Each session token that it
//! issues describes how the client authenticated, so tests can tell which credentials were used.
//!
//! `respond` takes a status code, optionally followed by headers on lines of their own, and a body.

use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_support::mock::state;
use indoc::formatdoc;
use parking_lot::Mutex;
use serde_json::json;

use super::gateway::{Gateway, Request, respond};
use crate::refresh::SECRET;

/// Environment variables that point the AWS endpoints at the mock, without any credentials.
pub const ENDPOINTS: [(&str, &str); 5] = [
    ("AWS_ENDPOINT_URL_SSO", "https://login.cloud.test"),
    ("AWS_ENDPOINT_URL_STS", "https://login.cloud.test"),
    ("AWS_ENDPOINT_URL", "https://login.cloud.test"),
    ("AWS_ENDPOINT_URL_S3", "https://blob.cloud.test"),
    ("AWS_EC2_METADATA_DISABLED", "true"),
];

/// [`ENDPOINTS`] plus an access key.
pub const LOGGED_IN: &[(&str, &str)] = &[
    ENDPOINTS[0],
    ENDPOINTS[1],
    ENDPOINTS[2],
    ENDPOINTS[3],
    ENDPOINTS[4],
    ("AWS_ACCESS_KEY_ID", "environment"),
    ("AWS_SECRET_ACCESS_KEY", "dummy"),
];

/// The access key ID of all temporary credentials.
const SESSION_KEY: &str = "DUMMYSESSIONKEY00";

/// The number of objects on one page of a bucket listing.
const PAGE_SIZE: usize = 20;

/// The bucket `states` in eu-west-1.
#[derive(Default)]
pub struct Bucket {
    /// The serial of the state at each key, which is also the object's ETag.
    pub serials: BTreeMap<String, u64>,
    /// Whether listing the bucket fails with `AccessDenied`.
    pub refuses_lists: bool,
    /// Raw responses to send instead of the next objects that are requested, starting from the end.
    pub faults: Vec<Vec<u8>>,
}

/// Starts the mock with a state of serial 1 at each key, and returns a handle to change the bucket.
pub fn start(keys: &[&str]) -> (Gateway, Arc<Mutex<Bucket>>) {
    let serials = keys.iter().map(|key| (key.to_string(), 1)).collect();
    let bucket = Arc::new(Mutex::new(Bucket {
        serials,
        ..Bucket::default()
    }));
    let served = bucket.clone();
    let gateway =
        Gateway::start(
            move |request| match request.host_and_path().split_once('/').unwrap() {
                ("login.cloud.test", _) => log_in(request),
                ("states.blob.cloud.test", key) => served.lock().answer(request, key),
                _ => error("404", "NoSuchBucket"),
            },
        );
    (gateway, bucket)
}

/// Returns the backend arguments that locate the state at `key` in the mock bucket.
pub fn arguments(key: &str) -> String {
    formatdoc! {r#"
        bucket = "states"
        key = "{key}"
        region = "eu-west-1"
    "#}
}

/// Returns an `s3` backend block for the state at `key`, with `more` arguments.
pub fn backend(key: &str, more: &str) -> String {
    let location = arguments(key);
    formatdoc! {r#"
        backend "s3" {{
          {location}
          {more}
        }}
    "#}
}

/// Builds an AWS error response. It contains a secret, so that tests notice if it is printed.
pub fn error(status: &str, code: &str) -> Vec<u8> {
    respond(
        status,
        format!("<Error><Code>{code}</Code><Detail>{SECRET}</Detail></Error>"),
    )
}

/// Describes who signed a request: its access key, unless that is temporary, and its session token.
pub fn identity(request: &Request) -> String {
    // The header has the form `AWS4-HMAC-SHA256 Credential=KEY/DATE/REGION/…`.
    let key = request
        .header("authorization")
        .split(['=', '/'])
        .nth(1)
        .unwrap_or_default();
    key.replace(SESSION_KEY, "") + request.header("x-amz-security-token")
}

/// Answers an STS or SSO request with a session token that joins the caller's identity and the
/// request's parameters with `+`, as in `KEY+ROLE+SESSION`. Requests that contain `forbidden` are
/// denied.
fn log_in(request: &Request) -> Vec<u8> {
    let fields = [
        "account_id",
        "role_name",
        "WebIdentityToken",
        "RoleArn",
        "RoleSessionName",
        "ExternalId",
        "Policy",
        "PolicyArns.member.1.arn",
        "Tags.member.1.Value",
    ];
    let mut parts = vec![
        identity(request),
        request.header("x-amz-sso_bearer_token").to_owned(),
    ];
    // Keep only the last part of an ARN, such as the role's name.
    parts.extend(fields.map(|name| request.field(name).rsplit('/').next().unwrap().to_owned()));
    parts.retain(|part| !part.is_empty());
    let (token, action) = (parts.join("+"), request.field("Action"));
    if token.contains("forbidden") {
        return error("403", "AccessDenied");
    }
    // Only STS requests have an action, so this one is for SSO.
    if action.is_empty() {
        let keys = json!({
            "accessKeyId": SESSION_KEY, "secretAccessKey": "dummy", "sessionToken": token,
            "expiration": 4_000_000_000_000_u64,
        });
        return respond("200", json!({ "roleCredentials": keys }));
    }
    let answer = format!(
        "<{action}Response><{action}Result><Account>111122223333</Account>\
         <Arn>arn:aws:iam::111122223333:user/ci</Arn><Credentials>\
         <AccessKeyId>{SESSION_KEY}</AccessKeyId><SecretAccessKey>dummy</SecretAccessKey>\
         <SessionToken>{token}</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>\
         </Credentials></{action}Result></{action}Response>"
    );
    respond("200", answer)
}

impl Bucket {
    /// Answers a request for the object `key`, or lists the bucket if `key` is empty.
    fn answer(&mut self, request: &Request, key: &str) -> Vec<u8> {
        // Like S3, redirect a request that was signed for another region.
        if !request.header("authorization").contains("/eu-west-1/s3/") {
            return error("301\nx-amz-bucket-region: eu-west-1", "PermanentRedirect");
        }
        if key.is_empty() {
            return self.list(request);
        }
        match (self.faults.pop(), self.serials.get(key)) {
            (Some(fault), _) => fault,
            (_, None) if request.method == "HEAD" => respond("404", ""),
            (_, None) => error("404", "NoSuchKey"),
            (_, Some(serial)) if request.header("if-none-match") == format!("\"{serial}\"") => {
                respond("304", "")
            }
            (_, Some(serial)) => respond(&format!("200\nETag: \"{serial}\""), state(key, *serial)),
        }
    }

    /// Returns one page of the bucket listing. The continuation token is the next page's first key.
    fn list(&self, request: &Request) -> Vec<u8> {
        if self.refuses_lists {
            return error("403", "AccessDenied");
        }
        let (prefix, start) = (request.field("prefix"), request.field("continuation-token"));
        let mut objects = self
            .serials
            .range(start..)
            .filter(|it| it.0.starts_with(&prefix));
        let mut page = String::from_iter(objects.by_ref().take(PAGE_SIZE).map(|(key, serial)| {
            format!("<Contents><Key>{key}</Key><ETag>&quot;{serial}&quot;</ETag></Contents>")
        }));
        if let Some((next, _)) = objects.next() {
            page += "<IsTruncated>true</IsTruncated>";
            page += &format!("<NextContinuationToken>{next}</NextContinuationToken>");
        }
        respond(
            "200",
            format!("<ListBucketResult>{page}</ListBucketResult>"),
        )
    }
}
