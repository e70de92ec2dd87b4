//! Tests how cached state is updated when a request fails or a Terraform workspace disappears from
//! the backend. They cover the `refresh` command and the language server, which polls the backends
//! in the background. Most tests run against mocks of all four backends that are read directly,
//! without Terraform or OpenTofu.
//!
//! The repository, `clone`, has the stacks `a` and `b`. `b@NAME` is the Terraform workspace `NAME`
//! of `b`. `clone.has_serial` checks the serial of a stack's cached state, and
//! `clone.require_states` runs `check --require-states`, which exits with 2 if any state is missing
//! or outdated.

use std::sync::Arc;

use gantrycd_support::mock::state;
use gantrycd_support::test_editor::TestEditor;
use gantrycd_support::tools::is_sampled;
use parking_lot::Mutex;
use serde_json::json;

use super::editor::keep_current;
use super::faults::{OTHER_CLOUDS, Services, backend_blocks, name_request};
use super::gateway::{Gateway, Request, respond};
use super::{FreshClone, aws};
use crate::refresh::editor_steps::{SLOW_POLL_INTERVAL, refresh};
use crate::refresh::{Run, run_binary};

/// The login page of a captive portal.
const PORTAL_PAGE: &str = "\n<!DOCTYPE html><html><body>Log in to this network</body></html>";

/// A short-lived workspace of stack `b`. It manages the same Kinesis stream as stack `a`, so
/// there is a duplicate for as long as it exists.
const PREVIEW: &str = "b@pr-7";

/// Turns the correct response into the one that arrives.
type Failure = fn(&[u8]) -> Vec<u8>;

/// The ways in which a request can fail, each with a name for the assertion messages.
const FAILURES: [(&str, Failure); 10] = [
    ("closed connection", |_| Vec::new()),
    ("response that isn't HTTP", |_| PORTAL_PAGE.into()),
    ("redirect", |_| {
        respond("302\nLocation: https://other.cloud.test/", PORTAL_PAGE)
    }),
    ("rejected credentials", |_| respond("401", "")),
    ("denied", |_| aws::error("403", "AccessDenied")),
    ("broken server", |_| respond("501", "")),
    ("web page", |_| respond("200", PORTAL_PAGE)),
    ("web page with a 404", |_| respond("404", PORTAL_PAGE)),
    ("cut off in the head", |response| response[..30].to_vec()),
    ("cut off in the body", |response| {
        response[..response.len() - 9].to_vec()
    }),
];

/// The mock backends, behind a network that can corrupt their responses.
#[derive(Default)]
struct Network {
    services: Services,
    /// How requests to list workspaces fail.
    list_failure: Option<Failure>,
    /// How state downloads fail.
    state_failure: Option<Failure>,
}

fn is_workspace_listing(request: &Request) -> bool {
    !request.field("prefix").is_empty() || request.host_and_path().ends_with("/workspaces")
}

impl Network {
    fn answer(&self, request: &Request) -> Vec<u8> {
        let response = self.services.answer_correctly(request);
        let is_state = String::from_utf8_lossy(&response).contains("lineage");
        match (self.list_failure, self.state_failure) {
            (Some(fail), _) if is_workspace_listing(request) => fail(&response),
            (_, Some(fail)) if is_state => fail(&response),
            _ => response,
        }
    }
}

/// Starts a language server, which polls all state once if the user has consented earlier.
fn start_and_poll(clone: &FreshClone) -> TestEditor {
    clone.start_editor(&[""], &[aws::LOGGED_IN, &OTHER_CLOUDS].concat())
}

/// Runs `gantrycd-ls refresh` with credentials for every mock.
fn fetch(clone: &FreshClone, arguments: &str) -> Run {
    clone.refresh(arguments, &[aws::LOGGED_IN, &OTHER_CLOUDS].concat())
}

/// Runs `test` for each backend type, after the user has consented to background polling and the
/// state of `a`, `b@prod` and `b@pr-7` has been cached at serial 1.
fn for_each_backend(test: impl Fn(&FreshClone, &Mutex<Network>)) {
    for kind in ["s3", "gcs", "azurerm", "remote"] {
        // Name the backend in the output, in case the test fails.
        println!("{kind}");
        let mut network = Network::default();
        network.services.serial = 1;
        network.services.has_preview = true;
        let network = Arc::new(Mutex::new(network));
        let served = network.clone();
        let gateway = Gateway::start(move |request| served.lock().answer(request));
        let clone = FreshClone::new(&gateway);
        for (stack, backend) in ["a", "b"].into_iter().zip(backend_blocks(kind)) {
            clone.add_stack(stack, &backend);
        }
        keep_current(&mut start_and_poll(&clone));
        assert!(clone.has_serial(PREVIEW, 1));
        test(&clone, &network);
    }
}

#[test]
fn failed_or_corrupt_response_does_not_replace_cached_state() {
    for_each_backend(|clone, network| {
        let stacks = ["a", "b@prod", PREVIEW];
        // `""` is the root of the repository.
        let before = stacks.map(|stack| clone.cached_state("", stack));
        // The backend now has newer state, which must not arrive while requests fail.
        network.lock().services.serial = 2;
        for (name, failure) in FAILURES {
            // Downloads always fail, first along with workspace listings and then on their own.
            for list_failure in [Some(failure), None] {
                if list_failure.is_some() && !is_sampled(name, 4) {
                    continue;
                }
                network.lock().list_failure = list_failure;
                network.lock().state_failure = Some(failure);
                let assert_unchanged = || {
                    for (stack, before) in stacks.iter().zip(&before) {
                        let mut cached = clone.cached_state("", stack);
                        // Here the headers did arrive and announce a newer version, so the cached
                        // state may be marked as outdated. Undo that mark before comparing. In the
                        // file, `true` is padded to the length of `false`.
                        if name == "cut off in the body" {
                            cached = cached.replace("\"outdated\":true ", "\"outdated\":false");
                        }
                        assert_eq!(cached, *before, "{name}");
                    }
                };
                assert!(
                    start_and_poll(clone).status()["fetchFailure"].is_string(),
                    "{name}"
                );
                assert_unchanged();
                let run = fetch(clone, "--all --all-workspaces --force");
                assert_eq!(run.code, Some(1), "{name}: {run:?}");
                assert_unchanged();
            }
        }
        // Once the network recovers, the newer state is cached.
        network.lock().list_failure = None;
        network.lock().state_failure = None;
        assert!(start_and_poll(clone).status()["fetchFailure"].is_null());
        assert!(stacks.iter().all(|stack| clone.has_serial(stack, 2)));
    });
}

#[test]
fn deleted_workspace_is_no_longer_checked_until_it_is_recreated() {
    for_each_backend(|clone, network| {
        // `None` stands for a background poll instead of the `refresh` command.
        for arguments in [None, Some("--all"), Some("--all --all-workspaces")] {
            // (Re)create the workspace, which causes the duplicate, and then delete it.
            network.lock().services.has_preview = true;
            let mut editor = start_and_poll(clone);
            assert_eq!(editor.status()["duplicates"], 1);
            network.lock().services.has_preview = false;
            if let Some(arguments) = arguments {
                let run = fetch(clone, arguments);
                let is_dropped = run.err.contains("deleted, so it is no longer checked");
                assert!(run.code == Some(0) && is_dropped, "{run:?}");
            } else {
                editor.advance(SLOW_POLL_INTERVAL);
                let status = editor.status();
                assert!(
                    status["duplicates"] == 0 && status["fetchFailure"].is_null(),
                    "{status}"
                );
            }
            let run = clone.require_states();
            assert!(run.code != Some(2) && !run.out.contains(PREVIEW), "{run:?}");
            // The cached state is renamed rather than deleted.
            assert!(
                clone
                    .files
                    .path(".gantrycd/state/b@pr-7.json.deleted")
                    .exists()
            );
        }
    });
}

#[test]
fn workspace_missing_from_the_backend_stays_cached_if_it_is_in_gantrycd_hcl_or_was_imported() {
    for_each_backend(|clone, network| {
        clone.files.write(
            "gantrycd.hcl",
            r#"stack "b" { workspaces = ["prod", "pr-7"] }"#,
        );
        // `b@other` is imported from a file, and has never been in the backend.
        clone.files.write("received", state("other", 1));
        run_binary(&mut clone.binary("import-state b@other received", &[]));
        network.lock().services.has_preview = false;
        let mut editor = start_and_poll(clone);
        assert!(editor.status()["fetchFailure"].is_string());
        fetch(clone, "--all --all-workspaces");
        assert!(clone.has_serial(PREVIEW, 1) && clone.has_serial("b@other", 1));
        assert_eq!(clone.require_states().code, Some(2));

        // Only a forced fetch deletes the cached state.
        let result = refresh(&mut editor, json!({ "stacks": "outdated", "force": true }));
        assert_eq!(result["failed"], json!([]));
        assert_eq!(clone.cached_state("", "b@other"), "");
    });
}

#[test]
fn changing_the_backend_key_does_not_delete_cached_workspaces() {
    // The S3 bucket has state for the key `a`, in the workspaces `default` and `prod`.
    let (gateway, _) = aws::start(&["a", "env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    // The bucket has no workspace `prod` for the new key, which doesn't mean that it was deleted.
    for key in ["a", "moved"] {
        clone.add_stack("a", &aws::backend(key, ""));
        fetch(&clone, "--all --all-workspaces");
        assert!(clone.has_serial("a@prod", 1));
    }
}

#[test]
fn background_poll_requests_each_workspace_list_only_once() {
    for_each_backend(|clone, _| {
        clone.gateway.take_requests();
        start_and_poll(clone);
        let mut requests = clone.gateway.take_requests();
        requests.retain(is_workspace_listing);
        let mut lists: Vec<_> = requests.iter().map(name_request).collect();
        lists.sort();
        let are_distinct = lists.is_sorted_by(|a, b| a < b);
        assert!(!lists.is_empty() && are_distinct, "{lists:?}");
    });
}
