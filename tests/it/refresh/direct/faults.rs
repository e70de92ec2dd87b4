//! Tests that a faulty response from a backend can't silently hide a breaking change.
//!
//! Stack `a` has a Kinesis stream in its state but not in its configuration, so its next apply
//! destroys the stream. Stack `b` still reads the stream in its Terraform workspace `prod`, so
//! `check` should report `breaks-reader`.
//!
//! [`inject_faults`] simulates a CI job that runs `refresh` and then `check --require-states`, with
//! a fault in one request at a time. The rest of the file mocks the four backends that `refresh`
//! reads directly.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use gantrycd_support::random::Random;
use indoc::{formatdoc, indoc};
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::gateway::{Gateway, Request, respond};
use super::{FreshClone, aws, azure};

/// Endpoints and credentials for the Google Cloud, Azure and HCP Terraform mocks.
pub(super) const OTHER_CLOUDS: [(&str, &str); 5] = [
    (
        "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
        "https://storage.cloud.test/",
    ),
    ("GOOGLE_OAUTH_ACCESS_TOKEN", "dummy"),
    azure::CLOUD,
    ("ARM_SAS_TOKEN", "sig=dummy"),
    ("TF_TOKEN_app_cloud_test", "dummy"),
];

const REFRESH_ARGUMENTS: &str = "--all --all-workspaces";

/// The cached state of both stacks.
const CACHED_STATES: [&str; 2] = [".gantrycd/state/a.json", ".gantrycd/state/b@prod.json"];

const STREAM_LOOKUP: &str = indoc! {r#"
    data "aws_kinesis_stream" "s" {
      name = "jobs"
    }
"#};

#[derive(Clone, Copy, PartialEq, Debug)]
enum Fault {
    /// Status 403.
    Denied,
    /// Status 404.
    Missing,
    /// Status 200 without a body.
    Empty,
    /// Status 200 with only part of the body.
    CutOff,
    /// Status 429.
    Throttled,
}

const FAULTS: [Fault; 5] = [
    Fault::Denied,
    Fault::Missing,
    Fault::Empty,
    Fault::CutOff,
    Fault::Throttled,
];

/// A fault, and the request that it affects.
#[derive(Clone, Debug)]
struct Injection {
    /// The request, as named by [`name_request`].
    request: String,
    fault: Fault,
    /// Whether retries of the request fail too.
    affects_retries: bool,
    /// Whether a shortened response has a `Content-Length` header.
    has_length: bool,
    /// How much of the body arrives before it is cut off.
    percent: usize,
}

#[test]
fn bad_s3_response_cannot_make_check_silently_miss_a_breaking_change() {
    inject_faults(backend_blocks("s3"));
}

#[test]
fn bad_gcs_response_cannot_make_check_silently_miss_a_breaking_change() {
    inject_faults(backend_blocks("gcs"));
}

#[test]
fn bad_azurerm_response_cannot_make_check_silently_miss_a_breaking_change() {
    inject_faults(backend_blocks("azurerm"));
}

#[test]
fn bad_hcp_terraform_response_cannot_make_check_silently_miss_a_breaking_change() {
    inject_faults(backend_blocks("remote"));
}

/// Simulates the CI job with one fault at a time, and asserts that `refresh` or `check` reports
/// either the fault or the breaking change. `backends` has the backend blocks of `a` and `b`.
fn inject_faults(backends: [String; 2]) {
    let services = Arc::<Mutex<Services>>::default();
    let served = services.clone();
    let gateway = Gateway::start(move |request| served.lock().answer(request));
    let clone = FreshClone::new(&gateway);
    let (files, variables) = (&clone.files, [aws::LOGGED_IN, &OTHER_CLOUDS].concat());
    clone.add_stack("a", &backends[0]);
    clone.add_stack("b", &backends[1]);
    files.write("b/reader.tf", STREAM_LOOKUP);
    // Refreshes while the backends serve this serial, and returns the cached files. The breaking
    // change only shows in the state from serial 2 on.
    let refresh_at = |serial| {
        services.lock().serial = serial;
        let run = clone.refresh(REFRESH_ARGUMENTS, &variables);
        assert_eq!(run.code, Some(0), "{run:?}");
        CACHED_STATES.map(|path| files.read(path))
    };
    // Without faults, find out which requests the job sends, and that it reports the change.
    let old_states = refresh_at(1);
    gateway.take_requests();
    refresh_at(2);
    let requests = BTreeSet::from_iter(gateway.take_requests().iter().map(name_request));
    let checked = clone.require_states();
    assert!(checked.out.contains("error[breaks-reader]"), "{checked:?}");
    assert!(requests.len() >= 4, "{requests:?}");

    // Each request gets one or two of the faults, or all of them if `GANTRYCD_SEED` is set.
    let given_seed = std::env::var("GANTRYCD_SEED").ok();
    let seed = given_seed.as_ref().map_or(1, |it| it.parse().unwrap());
    let mut random = Random(seed);
    // Retries back off for seconds, so only one request stays throttled for all its attempts.
    let throttled = random.below(requests.len());
    let offset = random.below(FAULTS.len());
    for (position, request) in requests.iter().enumerate() {
        use Fault::*;
        // Giving the last request two faults lets four requests cover all five.
        let count = match given_seed {
            Some(_) => FAULTS.len(),
            None => 1 + usize::from(position + 1 == requests.len()),
        };
        for fault in FAULTS
            .into_iter()
            .cycle()
            .skip(offset + position)
            .take(count)
        {
            let injection = Injection {
                request: request.clone(),
                fault,
                affects_retries: match fault {
                    Throttled => position == throttled,
                    _ => random.below(4) > 0,
                },
                has_length: random.below(2) == 0,
                percent: random.below(100),
            };
            fs::remove_dir_all(files.path(".gantrycd")).unwrap();
            fs::create_dir(files.path(".gantrycd")).unwrap();
            // The job starts either without cached state or with the outdated state of serial 1.
            let is_cached = random.below(2) == 0;
            if is_cached {
                for (path, text) in CACHED_STATES.iter().zip(&old_states) {
                    files.write(path, text);
                }
            }
            let case = format!("seed {seed}, cached: {is_cached}, {injection:?}");
            *services.lock() = Services {
                serial: 2,
                injection: Some(injection),
                ..Services::default()
            };
            let refreshed = clone.refresh(REFRESH_ARGUMENTS, &variables);
            assert!(services.lock().hits > 0, "{case}");
            // A fault must not corrupt the cached state.
            if is_cached {
                for path in CACHED_STATES {
                    let cached: Value = files.read(path).parse().unwrap();
                    assert!(cached["state"]["serial"].is_u64(), "{case}: {cached}");
                }
            }
            // If `refresh` itself reports the failure, the job stops there.
            if refreshed.code != Some(0) {
                assert!(refreshed.out.contains(" failed ("), "{case}: {refreshed:?}");
                continue;
            }
            let checked = clone.require_states();
            let is_reported = match checked.code {
                // With nothing cached, a false `NoSuchKey` from S3 looks exactly like a stack that
                // was never applied, so the output must at least say so.
                Some(0) => {
                    (fault, is_cached) == (Missing, false)
                        && request.trim() == "states.blob.cloud.test/a"
                        && refreshed.err.contains("a: no state yet")
                        && checked.out.contains("2 never applied")
                }
                // The fault did no harm, so `check` reports the breaking change.
                Some(1) => checked.out.contains("error[breaks-reader]"),
                // `check` refuses to rely on the cached state.
                _ => checked
                    .err
                    .contains("the cached state of stack `a` is outdated"),
            };
            assert!(is_reported, "{case}: {refreshed:?} {checked:?}");
        }
    }
}

/// Mocks of S3, Cloud Storage, Azure Storage and HCP Terraform that all serve the same state.
#[derive(Default)]
pub(super) struct Services {
    /// The serial of every state. From serial 2 on, the state of `b` contains the data source,
    /// so state cached at serial 1 doesn't reveal the breaking change.
    pub(super) serial: u64,
    /// Whether `b` also has the workspace `pr-7`.
    pub(super) has_preview: bool,
    injection: Option<Injection>,
    /// How many requests have matched the injection.
    hits: usize,
}

/// Identifies a request by its host, its path and the prefix that it lists, if any.
pub(super) fn name_request(request: &Request) -> String {
    format!("{} {}", request.host_and_path(), request.field("prefix"))
}

/// Builds the 404 response that S3 or Azure sends for missing state.
fn not_found(request: &Request) -> Vec<u8> {
    if request.host_and_path().starts_with("states.") {
        return aws::error("404", "NoSuchKey");
    }
    respond("404\nx-ms-error-code: BlobNotFound", "")
}

impl Services {
    /// Answers a request, and corrupts the response if the injection applies to it.
    fn answer(&mut self, request: &Request) -> Vec<u8> {
        let response = self.answer_correctly(request);
        let injection = self.injection.as_ref();
        let Some(injection) = injection.filter(|it| it.request == name_request(request)) else {
            return response;
        };
        self.hits += 1;
        if self.hits > 1 && !injection.affects_retries {
            return response;
        }
        let response = String::from_utf8(response).unwrap();
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        let truncate = |length: usize| {
            let lines = head.split("\r\n");
            let lines =
                lines.filter(|it| injection.has_length || !it.starts_with("Content-Length"));
            let head = Vec::from_iter(lines).join("\r\n");
            format!("{head}\r\n\r\n{}", &body[..length]).into_bytes()
        };
        match injection.fault {
            Fault::Denied => aws::error("403", "AccessDenied"),
            Fault::Missing => not_found(request),
            Fault::Empty if injection.has_length => respond("200", ""),
            Fault::Empty => truncate(0),
            Fault::CutOff => truncate(body.len() * injection.percent / 100),
            Fault::Throttled => aws::error("429", "SlowDown"),
        }
    }

    /// Answers a request for any of the four backends, without faults.
    pub(super) fn answer_correctly(&self, request: &Request) -> Vec<u8> {
        let prefix = request.field("prefix");
        // `list` takes a backend's names for `a`, `b@prod` and `b@pr-7`, and returns those that
        // exist and match the requested prefix.
        let count = 2 + usize::from(self.has_preview);
        let list = |names: [&'static str; 3]| {
            names
                .into_iter()
                .take(count)
                .filter(|it| it.starts_with(&prefix))
        };
        let workspace = |name: &str| {
            let version = json!({ "current-state-version": { "data": { "id": "1" } } });
            json!({ "id": name, "attributes": { "name": name }, "relationships": version })
        };
        let body = match Vec::from_iter(request.host_and_path().split('/'))[..] {
            // S3 listing.
            ["states.blob.cloud.test", ""] => {
                let keys = list(["a", "env:/prod/b", "env:/pr-7/b"]);
                let keys = keys.map(|key| format!("<Contents><Key>{key}</Key></Contents>"));
                format!(
                    "<ListBucketResult>{}</ListBucketResult>",
                    String::from_iter(keys)
                )
            }
            // Cloud Storage listing.
            ["storage.cloud.test", .., "o"] => {
                let names = list(["a/default.tfstate", "b/prod.tfstate", "b/pr-7.tfstate"]);
                let items = Vec::from_iter(names.map(|name| json!({ "name": name })));
                json!({ "items": items }).to_string()
            }
            // Azure metadata and listing.
            ["manager.cloud.test", ..] => return azure::describe_cloud(),
            ["account.blob.cloud.test", "states"] => {
                let names = list(["a", "benv:prod", "benv:pr-7"]);
                let blobs = names.map(|name| format!("<Blob><Name>{name}</Name></Blob>"));
                let blobs = String::from_iter(blobs);
                format!("<EnumerationResults><Blobs>{blobs}</Blobs></EnumerationResults>")
            }
            // HCP Terraform's service discovery and API.
            [.., "terraform.json"] => json!({ "tfe.v2": "/api/" }).to_string(),
            [.., "workspaces"] => {
                let listed: Vec<_> = list(["a", "b-prod", "b-pr-7"]).map(workspace).collect();
                json!({ "data": listed }).to_string()
            }
            [.., "workspaces", name] => json!({ "data": workspace(name) }).to_string(),
            [.., name, "current-state-version"] => {
                let attributes = json!({ "hosted-state-download-url": format!("/get/{name}") });
                json!({ "data": { "id": self.serial.to_string(), "attributes": attributes } })
                    .to_string()
            }
            // State downloads, under each backend's name for the state.
            [.., "a"] | [.., "a", "default.tfstate"] => self.state("a", "managed"),
            [.., "prod", "b"] | [.., "prod.tfstate" | "benv:prod" | "b-prod"] => {
                self.state("b", "data")
            }
            _ if self.has_preview && request.host_and_path().contains("pr-7") => {
                self.state("preview", "managed")
            }
            _ => return not_found(request),
        };
        let version = self.serial;
        respond(
            &format!("200\nETag: \"{version}\"\nx-goog-generation: {version}"),
            body,
        )
    }

    /// Builds a state that has the stream as a resource or a data source, depending on `mode`.
    fn state(&self, lineage: &str, mode: &str) -> String {
        let arn = "arn:aws:kinesis:eu-west-1:111122223333:stream/jobs";
        let stream = json!({
            "mode": mode, "type": "aws_kinesis_stream", "name": "s",
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [{ "attributes": { "arn": arn, "id": arn, "name": "jobs" } }],
        });
        let resources = Vec::from_iter((mode == "managed" || self.serial > 1).then_some(stream));
        json!({ "version": 4, "serial": self.serial, "lineage": lineage, "resources": resources })
            .to_string()
    }
}

/// Returns the backend blocks of `a` and `b` for a backend type.
pub(super) fn backend_blocks(kind: &str) -> [String; 2] {
    ["a", "b"].map(|name| {
        let arguments = match kind {
            "s3" => aws::arguments(name),
            "gcs" => formatdoc! {r#"
                bucket = "bk"
                prefix = "{name}"
            "#},
            "azurerm" => formatdoc! {r#"
                storage_account_name = "account"
                container_name = "states"
                key = "{name}"
            "#},
            _ => {
                let selection = match name {
                    "a" => r#"name = "a""#,
                    _ => r#"prefix = "b-""#,
                };
                formatdoc! {r#"
                    hostname = "app.cloud.test"
                    organization = "acme"
                    workspaces {{
                      {selection}
                    }}
                "#}
            }
        };
        formatdoc! {r#"
            backend "{kind}" {{
              {arguments}
            }}
        "#}
    })
}
