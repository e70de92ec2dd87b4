//! Tests how the language server fetches state when the backend never responds or an AWS SSO
//! request fails.
//!
//! A `FreshClone` is an uninitialized repository whose requests all go to the mock behind a
//! `Gateway`. `keep_current` consents to fetching and background polling, and returns the message
//! that follows. The test editor normally waits for each fetch to finish, but not between
//! `hold(Hold::Network)` and `release`.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use gantrycd_support::mock::state;
use gantrycd_support::test_editor::{Hold, TestEditor};
use gantrycd_support::tools::wait_until;
use indoc::indoc;
use serde_json::json;
use sha1::{Digest as _, Sha1};

use super::FreshClone;
use super::aws::{ENDPOINTS, LOGGED_IN};
use super::editor::keep_current;
use super::gateway::{Gateway, respond};
use crate::refresh::editor_steps::{SLOW_POLL_INTERVAL, choose, refresh, take_message};

/// Starts a mock S3 bucket. Requests that arrive while the returned flag is set hang forever.
fn start_bucket() -> (Gateway, Arc<AtomicBool>) {
    let flag = Arc::<AtomicBool>::default();
    let is_hanging = flag.clone();
    let gateway = Gateway::start(move |request| {
        if is_hanging.load(Ordering::SeqCst) {
            loop {
                std::thread::park();
            }
        }
        match request.host_and_path().split_once('/').unwrap() {
            (_, "") => respond("200", "<ListBucketResult></ListBucketResult>"),
            (_, key) => respond("200", state(key, 1)),
        }
    });
    (gateway, flag)
}

/// Writes the stacks `a` and `b`, and starts a language server, which polls their state at once if
/// the user has consented earlier.
fn start_editor(clone: &FreshClone) -> TestEditor {
    clone.add_s3_stack("a", "");
    clone.add_s3_stack("b", "");
    clone.start_editor(&[""], LOGGED_IN)
}

#[test]
fn manual_fetch_cancels_a_hanging_background_poll() {
    let (gateway, is_hanging) = start_bucket();
    let clone = FreshClone::new(&gateway);
    let mut editor = start_editor(&clone);
    keep_current(&mut editor);
    gateway.take_requests();
    is_hanging.store(true, Ordering::SeqCst);
    editor.hold(Hold::Network);
    editor.advance(SLOW_POLL_INTERVAL);
    wait_until("the poll sends a request", || {
        !gateway.take_requests().is_empty()
    });
    is_hanging.store(false, Ordering::SeqCst);
    // While that request still hangs, the user fetches stack `a`.
    let params = json!({ "command": "gantrycd.refresh", "arguments": [{ "stacks": ["a"] }] });
    let id = editor.send_request("workspace/executeCommand", params);
    editor.release(Hold::Network);
    assert_eq!(editor.answer(id).unwrap()["refreshed"], 1);
    // If the poll had run until its timeout, it would have recorded a failure for `b`.
    assert!(editor.status()["fetchFailure"].is_null());
}

#[test]
#[ignore = "waits for 15 seconds"]
fn background_poll_times_out_once_per_unresponsive_backend_instead_of_once_per_stack() {
    let (gateway, is_hanging) = start_bucket();
    let clone = FreshClone::new(&gateway);
    keep_current(&mut start_editor(&clone));
    gateway.take_requests();
    is_hanging.store(true, Ordering::SeqCst);
    // A second server starts polling at once, because the consent was saved.
    let status = start_editor(&clone).status().to_string();
    assert!(status.contains("didn't respond within 15 s"), "{status}");
    // The two stacks share a bucket, so only one request is sent.
    assert_eq!(gateway.take_requests().len(), 1);
}

#[test]
fn withdrawing_consent_cancels_the_running_fetch() {
    let (gateway, is_hanging) = start_bucket();
    let clone = FreshClone::new(&gateway);
    let mut editor = start_editor(&clone);
    is_hanging.store(true, Ordering::SeqCst);
    editor.hold(Hold::Network);
    choose(&mut editor, "Fetch and keep current");
    wait_until("the fetch sends a request", || {
        !gateway.take_requests().is_empty()
    });
    // The user withdraws their consent.
    refresh(&mut editor, json!({ "answer": "never" }));
    editor.release(Hold::Network);
    assert_eq!(
        take_message(&mut editor),
        "gantrycd: 0 of 2 stacks refreshed, 2 canceled"
    );
    assert!(gateway.take_requests().is_empty());
}

#[test]
fn aws_sso_login_is_suggested_only_when_the_token_is_rejected() {
    // Each case is the SSO service's response, the cause in the message, and whether the message
    // should tell the user to log in.
    for (response, cause, needs_login) in [
        // The connection closes without a response.
        (Vec::new(), "the request to login.cloud.test failed", false),
        (respond("503", ""), "returned 503", false),
        (respond("200", "<html>"), "malformed response", false),
        (respond("401", ""), "returned 401", true),
    ] {
        let gateway = Gateway::start(move |_| response.clone());
        let clone = FreshClone::new(&gateway);
        clone.add_s3_stack("a", "");
        clone.home.write(
            ".aws/config",
            indoc! {"
                [default]
                sso_session = corp
                sso_account_id = 2
                sso_role_name = r
                [sso-session corp]
                sso_start_url = https://start.cloud.test
                sso_region = eu-west-1
            "},
        );
        // AWS caches the token under the SHA-1 hash of the session name.
        let name: String = Sha1::digest("corp")
            .iter()
            .map(|byte| format!("{byte:02x}"))
            .collect();
        let token = json!({ "accessToken": "portal", "expiresAt": "2099-01-01T00:00:00Z" });
        clone
            .home
            .write(&format!(".aws/sso/cache/{name}.json"), token.to_string());
        let message = keep_current(&mut clone.start_editor(&[""], &ENDPOINTS));
        assert!(message.contains(cause), "{message}");
        for advice in ["Your AWS credentials", "aws sso login"] {
            assert_eq!(message.contains(advice), needs_login, "{message}");
        }
    }
}
