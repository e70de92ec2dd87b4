//! Tests that cached state only changes after a valid response from the backend. Each test runs
//! against all four backends that can be read directly.

use std::sync::Arc;

use gantrycd_support::mock::state;
use gantrycd_support::test_editor::TestEditor;
use parking_lot::Mutex;
use serde_json::json;

use super::editor::keep_current;
use super::faults::{LOGINS, Services, list_backends, name_request};
use super::gateway::{Gateway, Request, respond};
use super::{FreshClone, aws};
use crate::refresh::editor_steps::{UNWATCHED_ROUND, refresh};
use crate::refresh::{Run, run_binary};

const PAGE: &str = "\n<!DOCTYPE html><html><body>Log in to this network</body></html>";

const PREVIEW: &str = "b@pr-7";

/// Turns the correct response into the one that arrives.
type Failure = fn(&[u8]) -> Vec<u8>;

const FAILURES: [(&str, Failure); 10] = [
    ("closed connection", |_| Vec::new()),
    ("no HTTP", |_| PAGE.into()),
    ("redirect", |_| {
        respond("302\nLocation: https://other.cloud.test/", PAGE)
    }),
    ("refused login", |_| respond("401", "")),
    ("denied", |_| aws::error("403", "AccessDenied")),
    ("broken server", |_| respond("501", "")),
    ("page", |_| respond("200", PAGE)),
    ("page for not found", |_| respond("404", PAGE)),
    ("cut off in the head", |response| response[..30].to_vec()),
    ("cut off in the body", |response| {
        response[..response.len() - 9].to_vec()
    }),
];

#[derive(Default)]
struct Network {
    services: Services,
    of_lists: Option<Failure>,
    of_states: Option<Failure>,
}

fn is_list(request: &Request) -> bool {
    !request.field("prefix").is_empty() || request.place().ends_with("/workspaces")
}

impl Network {
    fn answer(&self, request: &Request) -> Vec<u8> {
        let response = self.services.answer_correctly(request);
        let is_state = String::from_utf8_lossy(&response).contains("lineage");
        match (self.of_lists, self.of_states) {
            (Some(fail), _) if is_list(request) => fail(&response),
            (_, Some(fail)) if is_state => fail(&response),
            _ => response,
        }
    }
}

/// Runs a first round for all states, if the user has answered.
fn start(clone: &FreshClone) -> TestEditor {
    clone.start_editor(&[""], &[aws::LOGGED_IN, &LOGINS].concat())
}

fn fetch(clone: &FreshClone, arguments: &str) -> Run {
    clone.refresh(arguments, &[aws::LOGGED_IN, &LOGINS].concat())
}

/// The user keeps `a`, `b@prod` and `b@pr-7` current.
fn for_each_backend(test: impl Fn(&FreshClone, &Mutex<Network>)) {
    for kind in ["s3", "gcs", "azurerm", "remote"] {
        // The output of a failed test then names the backend.
        println!("{kind}");
        let mut network = Network::default();
        network.services.serial = 1;
        network.services.has_preview = true;
        let network = Arc::new(Mutex::new(network));
        let served = network.clone();
        let gateway = Gateway::start(move |request| served.lock().answer(request));
        let clone = FreshClone::new(&gateway);
        for (stack, backend) in ["a", "b"].into_iter().zip(list_backends(kind)) {
            clone.add_stack(stack, &backend);
        }
        keep_current(&mut start(&clone));
        assert!(clone.has_serial(PREVIEW, 1));
        test(&clone, &network);
    }
}

#[test]
fn only_an_answer_of_the_backend_changes_a_stored_state() {
    for_each_backend(|clone, network| {
        let stacks = ["a", "b@prod", PREVIEW];
        let before = stacks.map(|stack| clone.stored("", stack));
        network.lock().services.serial = 2;
        for (name, failure) in FAILURES {
            for of_lists in [Some(failure), None] {
                network.lock().of_lists = of_lists;
                network.lock().of_states = Some(failure);
                let assert_unchanged = || {
                    for (stack, before) in stacks.iter().zip(&before) {
                        let mut stored = clone.stored("", stack);
                        // The head is an answer: it names a newer version.
                        if name == "cut off in the body" {
                            stored = stored.replace("\"outdated\":true ", "\"outdated\":false");
                        }
                        assert_eq!(stored, *before, "{name}");
                    }
                };
                assert!(start(clone).status()["fetchFailure"].is_string(), "{name}");
                assert_unchanged();
                let run = fetch(clone, "--all --all-workspaces --force");
                assert_eq!(run.code, Some(1), "{name}: {run:?}");
                assert_unchanged();
            }
        }
        network.lock().of_states = None;
        assert!(start(clone).status()["fetchFailure"].is_null());
        assert!(stacks.iter().all(|stack| clone.has_serial(stack, 2)));
    });
}

#[test]
fn a_deleted_workspace_stops_counting_until_it_returns() {
    for_each_backend(|clone, network| {
        for arguments in [None, Some("--all"), Some("--all --all-workspaces")] {
            network.lock().services.has_preview = true;
            let mut editor = start(clone);
            assert_eq!(editor.status()["duplicates"], 1);
            network.lock().services.has_preview = false;
            if let Some(arguments) = arguments {
                let run = fetch(clone, arguments);
                let is_dropped = run.err.contains("deleted, so it is no longer checked");
                assert!(run.code == Some(0) && is_dropped, "{run:?}");
            } else {
                editor.advance(UNWATCHED_ROUND);
                let status = editor.status();
                assert!(
                    status["duplicates"] == 0 && status["fetchFailure"].is_null(),
                    "{status}"
                );
            }
            let run = clone.require_states();
            assert!(run.code != Some(2) && !run.out.contains(PREVIEW), "{run:?}");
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
fn a_declared_or_imported_workspace_stays_although_the_list_lacks_it() {
    for_each_backend(|clone, network| {
        clone.files.write(
            "gantrycd.hcl",
            r#"stack "b" { workspaces = ["prod", "pr-7"] }"#,
        );
        clone.files.write("received", state("other", 1));
        run_binary(&mut clone.binary("import-state b@other received", &[]));
        network.lock().services.has_preview = false;
        let mut editor = start(clone);
        assert!(editor.status()["fetchFailure"].is_string());
        fetch(clone, "--all --all-workspaces");
        assert!(clone.has_serial(PREVIEW, 1) && clone.has_serial("b@other", 1));
        assert_eq!(clone.require_states().code, Some(2));

        let result = refresh(&mut editor, json!({ "stacks": "outdated", "force": true }));
        assert_eq!(result["failed"], json!([]));
        assert_eq!(clone.stored("", "b@other"), "");
    });
}

#[test]
fn the_list_at_a_new_address_deletes_no_workspace() {
    let (gateway, _) = aws::start(&["a", "env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    for key in ["a", "moved"] {
        clone.add_stack("a", &aws::backend(key, ""));
        fetch(&clone, "--all --all-workspaces");
        assert!(clone.has_serial("a@prod", 1));
    }
}

#[test]
fn a_round_reads_each_list_once() {
    for_each_backend(|clone, _| {
        clone.gateway.take_requests();
        start(clone);
        let mut requests = clone.gateway.take_requests();
        requests.retain(is_list);
        let mut lists: Vec<_> = requests.iter().map(name_request).collect();
        lists.sort();
        assert!(
            !lists.is_empty() && lists.is_sorted_by(|a, b| a < b),
            "{lists:?}"
        );
    });
}
