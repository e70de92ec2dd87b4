//! Tests for the language server's background *polls*, which periodically fetch newer state from
//! the backends. Either an apply shows up in the editor, or the editor explains why that stack
//! can't be kept current. A poll must never run a program.
//!
//! `aws::start` creates a mock S3 `bucket` with a state of serial 1 at each key, and a `gateway`
//! proxy that records all requests. Raising a serial simulates an apply, and the key `env:/NAME/a`
//! holds the Terraform workspace `a@NAME`. `LOGGED_IN` is an environment with an AWS access key,
//! and `ENDPOINTS` one without.
//!
//! A `FreshClone` is an uninitialized repository (`files`) plus a `home` directory, and its
//! `has_serial` looks at the cached state. `keep_current` consents to fetching and polling, and
//! returns the message that follows. `refresh` is a manual fetch.

use std::fs;

use gantrycd_support::git;
use gantrycd_support::test_editor::TestEditor;
use indoc::indoc;
use regex::Regex;
use serde_json::json;
use sha1::{Digest as _, Sha1};

use super::FreshClone;
use super::aws::{self, ENDPOINTS, LOGGED_IN, backend};
use super::editor::{HTTP, keep_current, list_commands};
use super::gateway::{Request, respond};
use crate::refresh::editor_steps::{
    POLL_INTERVAL, SLOW_POLL_INTERVAL, assert_no_message, choose, refresh, take_message,
};

/// The file in which `add_s3_stack` declares an `aws_sns_topic` for stack `a`.
const TOPIC: &str = "a/topic.tf";

/// An AWS profile whose `credential_process` logs `login` and prints the file `~/keys`.
const PROCESS_PROFILE: &str =
    "[default]\ncredential_process = echo login >> $HOME/calls && /bin/cat $HOME/keys\n";

/// Starts a language server with [`TOPIC`] open, so that stack `a` is polled frequently.
fn start(clone: &FreshClone, variables: &[(&str, &str)]) -> TestEditor {
    let mut editor = clone.start_editor(&[""], variables);
    editor.open(TOPIC);
    editor
}

/// Makes the default AWS profile get credentials that expire at `expiration` from
/// [`PROCESS_PROFILE`].
fn use_credential_process(clone: &FreshClone, expiration: &str) {
    clone.home.write(".aws/config", PROCESS_PROFILE);
    let keys =
        json!({ "AccessKeyId": "process", "SecretAccessKey": "dummy", "Expiration": expiration });
    clone.home.write("keys", keys.to_string());
}

/// Runs a poll, and asserts that the status gives `reason` and that a quick fix offers to fetch. The
/// poll must neither show a message nor run a program.
fn assert_not_kept_current(clone: &FreshClone, editor: &mut TestEditor, reason: &str) {
    editor.advance(POLL_INTERVAL);
    let status = editor.status();
    assert!(
        status["notKeptCurrent"].to_string().contains(reason),
        "{status}"
    );
    // The quick fix requests the same fetch as the status does.
    assert_eq!(
        list_commands(editor, TOPIC)[0]["arguments"][0],
        status["refresh"]
    );
    assert_no_message(editor);
    // `take_calls` returns what the fake `tofu` and the credential process have logged.
    assert_eq!(clone.take_calls(), [""; 0]);
}

#[test]
fn background_state_polls_reuse_aws_credentials_until_they_expire() {
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.install_fake_tool();
    use_credential_process(&clone, "2099-01-01T00:00:00Z");
    clone.add_s3_stack("a", r#"role_arn = "arn:aws:iam::111122223333:role/r""#);
    let mut editor = start(&clone, &ENDPOINTS);
    assert_eq!(
        keep_current(&mut editor),
        "gantrycd: 1 of 1 stack refreshed"
    );
    for serial in [2, 3] {
        bucket.lock().serials.insert("a".into(), serial);
        editor.advance(POLL_INTERVAL);
        assert!(clone.has_serial("a", serial));
    }
    // The credential process ran once, and so did the request to the mock STS, `login.cloud.test`.
    assert_eq!(clone.take_calls(), ["login"]);
    let requests = gateway.take_requests();
    assert_eq!(
        requests
            .iter()
            .filter(|it| it.host_and_path().starts_with("login"))
            .count(),
        1
    );
    // A new server has no credentials in memory, and a poll may not run the process.
    drop(editor);
    assert_not_kept_current(
        &clone,
        &mut start(&clone, &ENDPOINTS),
        "would run `credential_process`",
    );

    // Removing the role changes the backend, which takes a manual fetch. That fetch obtains
    // credentials that have already expired, so polls can't reuse them.
    clone.add_s3_stack("a", "");
    use_credential_process(&clone, "2001-01-01T00:00:00Z");
    let mut editor = start(&clone, &ENDPOINTS);
    assert_not_kept_current(&clone, &mut editor, "its backend is new");
    refresh(&mut editor, json!({}));
    take_message(&mut editor);
    assert_eq!(clone.take_calls(), ["login"]);
    assert_not_kept_current(&clone, &mut editor, "would run `credential_process`");
}

#[test]
fn editor_warns_about_a_stack_whose_state_cannot_be_fetched_in_the_background() {
    let (gateway, _) = aws::start(&["a"]);
    // Each case has a backend block, and the reason that the editor gives for not polling it.
    for (block, reason) in [
        (
            HTTP.to_owned(),
            "only Terraform or OpenTofu can read its backend",
        ),
        (
            backend("a", r#"endpoints = { s3 = "https://own.cloud.test" }"#),
            "comes from the repository, not from your environment",
        ),
        // There is also an access key in the environment, so the credentials are ambiguous.
        (
            backend("a", r#"profile = "default""#),
            "only Terraform or OpenTofu can choose",
        ),
    ] {
        let clone = FreshClone::new(&gateway);
        clone.install_fake_tool();
        clone.add_s3_stack("a", "");
        // Keep the stack's `topic.tf`, but replace its backend.
        clone.add_stack("a", &block);
        let mut editor = start(&clone, LOGGED_IN);
        let message = keep_current(&mut editor);
        assert!(
            message.starts_with("gantrycd: State for 1 stack can't be kept current."),
            "{message}"
        );
        refresh(&mut editor, json!({}));
        assert_eq!(
            take_message(&mut editor),
            "gantrycd: 1 of 1 stack refreshed"
        );
        clone.take_calls();
        assert_not_kept_current(&clone, &mut editor, reason);
        drop(editor);
        assert_not_kept_current(&clone, &mut start(&clone, LOGGED_IN), reason);
        assert!(gateway.take_requests().is_empty());
    }
}

#[test]
fn expired_sso_token_is_renewed_by_a_manual_fetch_but_not_by_a_poll() {
    let stacks = ["a", "b", "c"];
    let (gateway, bucket) = aws::start(&stacks);
    let clone = FreshClone::new(&gateway);
    clone.install_fake_tool();
    stacks
        .iter()
        .for_each(|stack| clone.add_s3_stack(stack, ""));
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
    let name = String::from_iter(Sha1::digest("corp").iter().map(|it| format!("{it:02x}")));
    let file = format!(".aws/sso/cache/{name}.json");
    let token = |year| {
        json!({ "accessToken": "portal", "expiresAt": format!("{year}-01-01T00:00:00Z") })
            .to_string()
    };
    clone.home.write(&file, token(2001));
    // The fake `tofu` executes `~/hook`, so like the real one, it renews the token when it runs.
    clone
        .home
        .write("hook", format!("echo '{}' > $HOME/{file}", token(2099)));
    assert_eq!(
        keep_current(&mut start(&clone, &ENDPOINTS)),
        "gantrycd: 3 of 3 stacks refreshed"
    );
    // These two `tofu` commands renew the token once, for all three stacks.
    assert_eq!(clone.take_calls(), ["init", "workspace"]);

    clone.home.write(&file, token(2001));
    let mut editor = start(&clone, &ENDPOINTS);
    assert_not_kept_current(&clone, &mut editor, "its AWS SSO token has expired");
    assert_eq!(clone.home.read(&file), token(2001));

    // Polling resumes once something else renews the token, such as an apply in a terminal.
    clone.home.write(&file, token(2099));
    bucket.lock().serials.insert("b".into(), 2);
    editor.advance(POLL_INTERVAL);
    assert!(clone.has_serial("b", 2));
    assert!(editor.status()["notKeptCurrent"].is_null());
}

#[test]
fn failed_background_fetch_reports_its_cause_and_leaves_cached_state_unchanged() {
    let (gateway, bucket) = aws::start(&["a", "env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_s3_stack("a", "");
    keep_current(&mut start(&clone, LOGGED_IN));
    // The new workspace `test` is declared but not cached, which makes `check --require-states`
    // exit with 2.
    bucket.lock().serials.insert("env:/test/a".into(), 1);
    clone.files.write(
        "gantrycd.hcl",
        r#"stack "a" { workspaces = ["default", "prod", "test"] }"#,
    );
    let read_all = || ["a", "a@prod", "a@test"].map(|stack| clone.cached_state("", stack));
    let before = read_all();
    // Asserts that a poll reports `problem` in the status, and that neither the poll nor a forced
    // fetch changes any cached state.
    let assert_unchanged = |variables: &[(&str, &str)], problem: &str| {
        let mut editor = start(&clone, variables);
        let status = editor.status();
        assert!(status["refresh"].is_object(), "{status}");
        assert!(status.to_string().contains(problem), "{status}");
        assert_no_message(&mut editor);
        assert_eq!(read_all(), before, "{problem}");
        refresh(&mut editor, json!({ "workspaces": "all", "force": true }));
        assert_eq!(read_all(), before, "{problem}");
        assert_eq!(clone.require_states().code, Some(2));
    };
    // There are no credentials, and then only a credential process, which a poll may not run.
    assert_unchanged(&ENDPOINTS, "no AWS access key, profile or web identity");
    use_credential_process(&clone, "2099-01-01T00:00:00Z");
    assert_unchanged(&ENDPOINTS, "would run `credential_process`");
    // There are credentials, but S3 denies listing and answers each download with an error.
    bucket.lock().refuses_lists = true;
    for (fault, problem) in [
        (aws::error("403", "AccessDenied"), "lack a permission"),
        (
            aws::error("400", "ExpiredToken"),
            "credentials have expired. Log in",
        ),
        (aws::error("404", "NoSuchBucket"), "check the names"),
        (respond("501", ""), "returned 501"),
    ] {
        // Enough copies to answer every request.
        bucket.lock().faults = vec![fault; 10_000];
        assert_unchanged(LOGGED_IN, problem);
    }

    // Once the backend works again, the first poll fetches the new workspace.
    bucket.lock().faults.clear();
    start(&clone, LOGGED_IN);
    assert!(clone.has_serial("a@test", 1));
}

#[test]
fn background_fetch_restores_the_state_of_all_workspaces_after_the_cache_is_deleted() {
    let (gateway, bucket) = aws::start(&["a", "env:/prod/b"]);
    let clone = FreshClone::new(&gateway);
    clone.add_s3_stack("a", "");
    clone.add_s3_stack("b", "");
    let mut editor = clone.start_editor(&[""], LOGGED_IN);
    keep_current(&mut editor);
    // Make the next download fail once, and remove the cache directory.
    bucket.lock().faults = vec![aws::error("403", "AccessDenied")];
    fs::rename(clone.files.path(".gantrycd"), clone.home.path("deleted")).unwrap();
    editor.report_files(&[".gantrycd"]);
    editor.advance(POLL_INTERVAL);
    assert!(clone.has_serial("a", 1));
    // Named workspaces are read first, so `b@prod` received the injected error.
    assert_eq!(clone.cached_state("", "b@prod"), "");
    editor.advance(POLL_INTERVAL);
    assert!(clone.has_serial("b@prod", 1));
    assert_eq!(clone.require_states().code, Some(0));
    assert_no_message(&mut editor);
}

/// Advances to the next poll of the stacks without open files. The hover keeps the server from
/// concluding that the user is away.
fn poll_closed_stacks(editor: &mut TestEditor) {
    editor.hover("gantrycd.hcl", 0, 0);
    editor.advance(SLOW_POLL_INTERVAL);
}

#[test]
fn background_fetch_notices_new_and_deleted_terraform_workspaces() {
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_s3_stack("a", "");
    let mut editor = clone.start_editor(&[""], LOGGED_IN);
    keep_current(&mut editor);
    bucket.lock().serials.insert("env:/blue/a".into(), 1);
    poll_closed_stacks(&mut editor);
    assert!(clone.has_serial("a@blue", 1));

    bucket.lock().serials.remove("env:/blue/a");
    poll_closed_stacks(&mut editor);
    assert!(editor.status()["fetchFailure"].is_null());
    assert_eq!(clone.cached_state("", "a@blue"), "");

    // Once listing has been denied, later polls don't try it again.
    bucket.lock().refuses_lists = true;
    gateway.take_requests();
    for serial in [2, 3, 4] {
        bucket.lock().serials.insert("a".into(), serial);
        poll_closed_stacks(&mut editor);
        assert!(clone.has_serial("a", serial));
    }
    let urls: Vec<_> = gateway
        .take_requests()
        .iter()
        .map(Request::host_and_path)
        .collect();
    // The empty key is the one attempt to list the bucket.
    let expected = ["", "a", "a", "a"].map(|key| format!("states.blob.cloud.test/{key}"));
    assert_eq!(urls, expected);
}

#[test]
fn editor_offers_to_replace_cached_state_that_was_rolled_back_or_deleted() {
    let (gateway, bucket) = aws::start(&[]);
    let clone = FreshClone::new(&gateway);
    clone.add_s3_stack("a", "");
    bucket.lock().serials.insert("a".into(), 5);
    let mut editor = start(&clone, LOGGED_IN);
    keep_current(&mut editor);
    // The state is rolled back from serial 5 to 4, which an ordinary fetch refuses to cache.
    bucket.lock().serials.insert("a".into(), 4);
    editor.advance(POLL_INTERVAL);
    let status = editor.status();
    assert!(status["fetchFailure"].is_string(), "{status}");
    refresh(&mut editor, status["refresh"].clone());
    assert!(clone.cached_state("", "a").contains("\"serial\":5"));
    let message = choose(&mut editor, "Replace the outdated states");
    // The editor offers a button instead of mentioning the command-line flag.
    assert!(
        !format!("{message} {status}").contains("--force"),
        "{message}"
    );
    assert_eq!(
        take_message(&mut editor),
        "gantrycd: 1 of 1 stack refreshed"
    );
    assert!(clone.has_serial("a", 4));

    // The state is deleted. The second quick fix replaces it with a record that there is none.
    bucket.lock().serials.clear();
    editor.advance(POLL_INTERVAL);
    let status = editor.status().to_string();
    assert!(status.contains("no longer has the state"), "{status}");
    let replace = list_commands(&mut editor, TOPIC).remove(1);
    assert_eq!(replace["title"], "Replace the outdated states (a)");
    refresh(&mut editor, replace["arguments"][0].clone());
    assert!(clone.cached_state("", "a").contains("no_state"));
}

#[test]
fn opening_a_module_polls_the_state_of_its_calling_stacks_32_at_a_time() {
    let names = Vec::from_iter((0..40).map(|number| format!("s{number:02}")));
    let mut stacks = Vec::from_iter(names.iter().map(String::as_str));
    stacks.push("closed");
    let (gateway, bucket) = aws::start(&stacks);
    let clone = FreshClone::new(&gateway);
    stacks
        .iter()
        .for_each(|stack| clone.add_s3_stack(stack, ""));
    for name in &names {
        clone.files.write(
            &format!("{name}/call.tf"),
            r#"module "m" { source = "../m" }"#,
        );
    }
    clone.files.write("m/main.tf", "");
    let mut editor = clone.start_editor(&[""], LOGGED_IN);
    keep_current(&mut editor);
    // The stack `closed` doesn't call the module. Opening `gantrycd.hcl`, which applies to every
    // stack, must not cause it to be polled either.
    editor.open("gantrycd.hcl");
    editor.open("m/main.tf");
    for serial in [2, 3] {
        bucket
            .lock()
            .serials
            .values_mut()
            .for_each(|it| *it = serial);
        // One poll covers at most 32 stacks, so it takes two to update all 40.
        for expected in [32, 40] {
            editor.advance(POLL_INTERVAL);
            let current = names.iter().filter(|name| clone.has_serial(name, serial));
            assert_eq!(current.count(), expected);
        }
    }
    assert!(clone.has_serial("closed", 1));
}

/// Changes each cached state's timestamp twice, first on disk and then through a poll, and returns
/// how many times the server has planned a stack (predicted its next apply) since it started.
fn count_plans_after_poll(clone: &FreshClone, editor: &mut TestEditor) -> u64 {
    // A poll writes the real time in seconds, which might equal the cached timestamp, so backdate
    // that first.
    const OLD_DATE: u64 = 1_700_000_000;
    let cached_at = Regex::new(r#""cached_at":\d+"#).unwrap();
    for stack in ["a", "b", "c"] {
        let file = format!(".gantrycd/state/{stack}.json");
        let cached = clone.files.read(&file);
        let older = cached_at.replace(&cached, format!("\"cached_at\":{OLD_DATE}"));
        clone.files.write(&file, &*older);
        editor.report_files(&[&file]);
    }
    assert_eq!(editor.status()["oldestState"], OLD_DATE);
    editor.advance(POLL_INTERVAL);
    assert!(editor.status()["oldestState"].as_u64() > Some(OLD_DATE));
    assert_no_message(editor);
    // The server logs the count whenever it answers this request.
    editor.request("workspace/diagnostic", json!({ "previousResultIds": [] }));
    let log = clone.home.read("log");
    let mut counts = log
        .lines()
        .filter_map(|line| line.strip_suffix(" plans so far")?.rsplit(' ').next());
    counts.next_back().map_or(0, |count| count.parse().unwrap())
}

#[test]
fn unchanged_state_is_not_reanalyzed_after_a_poll_or_a_restart() {
    const MODULE: &str = "m/main.tf";
    let stacks = ["a", "b", "c"];
    let (gateway, bucket) = aws::start(&stacks);
    let clone = FreshClone::new(&gateway);
    for stack in stacks {
        clone.add_stack(stack, &backend(stack, ""));
        let blocks = indoc! {r#"
            module "m" { source = "../m" }
            resource "terraform_data" "d" {}
        "#};
        clone.files.write(&format!("{stack}/call.tf"), blocks);
    }
    clone.files.write(MODULE, "");
    // The server compares the files with their last commit, so it needs `git` on its `PATH`.
    git::run(clone.files.root(), "init");
    git::commit_all(clone.files.root());
    let path = std::env::var("PATH").unwrap();
    let variables = [LOGGED_IN, &[("PATH", &path)]].concat();
    let mut editor = clone.start_editor(&[""], &variables);
    editor.open(MODULE);
    keep_current(&mut editor);
    let initial = count_plans_after_poll(&clone, &mut editor);
    // Only the stack whose state really changed is planned again.
    bucket.lock().serials.insert("b".into(), 2);
    editor.advance(POLL_INTERVAL);
    assert!(clone.has_serial("b", 2));
    assert_eq!(count_plans_after_poll(&clone, &mut editor), initial + 1);

    // Polls don't plan anything again while the module has an unsaved edit either.
    editor.edit(MODULE, &[([0, 0, 0, 0], "locals { a = 1 }\n")]);
    let edited = count_plans_after_poll(&clone, &mut editor);
    assert_eq!(count_plans_after_poll(&clone, &mut editor), edited);
    drop(editor);

    // A restarted server has nothing to plan.
    let mut editor = clone.start_editor(&[""], &variables);
    editor.open(MODULE);
    assert_eq!(count_plans_after_poll(&clone, &mut editor), 0);
}
