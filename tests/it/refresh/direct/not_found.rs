//! Tests that `refresh` doesn't conclude that a stack was never applied, or that a workspace was
//! deleted, just because it can't find the state in S3. Listing may be denied, the response may be
//! blank, the environment may select another key, or the backend may time out.
//!
//! `aws::start` creates a mock S3 bucket with a state of serial 1 at each key. The Terraform
//! workspace `NAME` of stack `a` is called `a@NAME`, and is stored at `env:/NAME/a`. The bucket's
//! `faults` replace its next responses for objects.
//!
//! `clone.message` runs `refresh --all --force` with the given environment variables, and returns
//! the only stack's result. `clone.require_states` runs `check --require-states`, which exits with
//! 2 unless every stack has current cached state or is known to have none.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use gantrycd_support::programs::Tool;
use indoc::indoc;
use serde_json::json;

use super::FreshClone;
use super::aws::{self, LOGGED_IN, backend};
use super::gateway::{Gateway, respond};

#[test]
fn denied_workspace_listing_prints_a_note_and_still_refreshes_the_cached_workspaces() {
    let (gateway, bucket) = aws::start(&["a", "env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    assert_eq!(clone.refresh("a --all-workspaces", LOGGED_IN).code, Some(0));
    bucket.lock().refuses_lists = true;
    bucket.lock().serials.insert("env:/prod/a".into(), 2);
    let run = clone.refresh("a --all-workspaces --force", LOGGED_IN);
    assert_eq!(
        run.stack_messages(),
        ["a: 1 resource, serial 1", "a@prod: 1 resource, serial 2"]
    );
    assert!(
        run.err
            .contains("note: a: its workspaces could not be listed")
    );
}

/// When listing is denied, OpenTofu hides the error and lists only `default`, which looks as if the
/// other workspaces had been deleted.
#[test]
#[ignore = "needs OpenTofu"]
fn denied_workspace_listing_keeps_cached_state_when_falling_back_to_tofu() {
    Tool::OpenTofu.require();
    let (gateway, bucket) = aws::start(&["a", "env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    assert_eq!(clone.refresh("a --all-workspaces", LOGGED_IN).code, Some(0));
    bucket.lock().refuses_lists = true;
    let path = Tool::OpenTofu.search_path();
    let variables = [LOGGED_IN, &[("PATH", path.to_str().unwrap())]].concat();
    let read_cached =
        || ["a", "a@prod"].map(|it| clone.files.read(&format!(".gantrycd/state/{it}.json")));
    let before = read_cached();
    // With no state to download either, `refresh` must fail and leave the cached state alone.
    bucket.lock().serials.clear();
    let run = clone.refresh("a --all-workspaces --force", &variables);
    let messages = run.stack_messages();
    assert!(
        messages[0].contains(
            "`default` workspace has no state, and your credentials don't have permission to list"
        ) && messages[1].starts_with("a@prod: your credentials don't have permission to list"),
        "{run:?}"
    );
    assert_eq!((run.code, read_cached()), (Some(1), before));
}

#[test]
fn stack_without_default_state_is_not_assumed_to_be_unapplied_if_workspaces_cannot_be_listed() {
    let (gateway, bucket) = aws::start(&[]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    bucket.lock().refuses_lists = true;
    let check_after_refresh = |arguments| {
        assert_eq!(clone.refresh(arguments, LOGGED_IN).code, Some(0));
        clone.require_states().code
    };
    // The state could be in a workspace that we can't see, unless the user names `default`. That
    // choice only holds until the next refresh.
    assert_eq!(check_after_refresh("--all"), Some(2));
    assert_eq!(check_after_refresh("--all --workspace default"), Some(0));
    assert_eq!(check_after_refresh("--all"), Some(2));
}

#[test]
fn other_workspaces_are_mentioned_if_the_default_state_has_no_resources() {
    let (gateway, bucket) = aws::start(&["env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    let empty = json!({ "version": 4, "serial": 1, "lineage": "a", "resources": [] });
    bucket.lock().faults = vec![respond("200", empty)];
    let run = clone.refresh("--all", LOGGED_IN);
    let note = "note: a: besides the fetched workspaces, the backend has `prod`";
    assert!(run.code == Some(0) && run.err.contains(note), "{run:?}");
}

#[test]
fn blank_response_fails_and_marks_cached_state_as_outdated() {
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    for blank in [
        respond("200", "\n"),
        respond("204", ""),
        b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n".to_vec(),
    ] {
        assert_eq!(clone.refresh("a", LOGGED_IN).code, Some(0));
        // A blank download is retried twice.
        bucket.lock().faults = vec![blank; 3];
        let message = clone.message(LOGGED_IN);
        assert!(
            message.contains("returned an empty state file"),
            "{message}"
        );
        assert!(
            clone
                .require_states()
                .err
                .contains("cached state of stack `a` is outdated")
        );
    }
    // The state hasn't changed after all, so the next refresh only clears the mark.
    assert!(clone.refresh("a", LOGGED_IN).out.contains("1 unchanged"));
    assert_eq!(clone.require_states().code, Some(0));
}

#[test]
fn refresh_fails_if_environment_variables_change_the_state_location() {
    let (gateway, _) = aws::start(&["prod/a"]);
    let clone = FreshClone::new(&gateway);
    let files = &clone.files;
    // By default the key is `dev/a`, which has no state. Each `redirect` changes it to `prod/a`.
    clone.add_stack("a", &backend("${var.env}/a", ""));
    files.write("a/env.tf", "variable \"env\" { default = \"dev\" }\n");
    files.write("prod.conf", "key = \"prod/a\"\n");
    files.write("prod.values", "env = \"prod\"\n");
    // Refreshes with one more environment variable.
    let message = |variable| clone.message(&[LOGGED_IN, &[variable]].concat());
    let (variable, option) = (
        ("TF_VAR_env", "prod"),
        ("TF_CLI_ARGS_init", "-upgrade -backend-config=key=prod/a"),
    );
    for redirect in [
        variable,
        option,
        ("TF_CLI_ARGS_init", "-backend-config '../prod.conf'"),
        ("TF_CLI_ARGS", "-var env=prod"),
        ("TF_CLI_ARGS_init", "-var-file=../prod.values"),
        ("TF_CLI_ARGS_init", "-var=env=dev -var-file=../prod.values"),
    ] {
        let expected = format!(
            "a: its configuration stores state at s3:states/dev/a, but with {} from your \
             environment the location is s3:states/prod/a:",
            redirect.0
        );
        let message = message(redirect);
        assert!(message.starts_with(&expected), "{message}");
    }
    assert!(gateway.take_requests().is_empty());
    // These leave the key at `dev/a`.
    for harmless in [
        ("TF_VAR_env", "dev"),
        ("TF_VAR_other", "prod"),
        ("TF_CLI_ARGS_init", "-backend-config=encrypt=true"),
        ("TF_CLI_ARGS_init", "-var-file=../prod.values -var=env=dev"),
    ] {
        assert_eq!(message(harmless), "a: no state yet");
    }

    // `TF_CLI_ARGS` takes precedence over `TF_CLI_ARGS_init`, although it is less specific.
    let with_both = |general, init| {
        let variables = [("TF_CLI_ARGS", general), ("TF_CLI_ARGS_init", init)];
        clone.message(&[LOGGED_IN, &variables].concat())
    };
    let (dev, prod) = ("-backend-config=key=dev/a", "-backend-config=key=prod/a");
    assert_eq!(with_both(dev, prod), "a: no state yet");
    assert!(with_both(prod, dev).contains("the location is s3:states/prod/a"));

    // The fetch succeeds once `gantrycd.hcl` names the same location as the environment.
    let backend_config = indoc! {r#"
        stack "a" {
          backend_config = { key = "prod/a" }
        }
    "#};
    for (settings, redirect) in [
        ("variables = { env = \"prod\" }\n", variable),
        (backend_config, option),
    ] {
        files.write("gantrycd.hcl", settings);
        assert_eq!(message(redirect), "a: 1 resource, serial 1");
    }
    // A variable file wins over the environment.
    files.write("gantrycd.hcl", "");
    files.write("a/terraform.tfvars", "env = \"prod\"\n");
    assert_eq!(message(("TF_VAR_env", "dev")), "a: 1 resource, serial 1");
}

#[test]
fn after_tofu_times_out_other_stacks_with_the_same_backend_and_credentials_fail_without_waiting() {
    let gateway = Gateway::start(|_| {
        std::thread::sleep(Duration::from_secs(3600));
        Vec::new()
    });
    let clone = FreshClone::new(&gateway);
    for number in 0..9 {
        clone.add_stack(&format!("s{number}"), &backend(&format!("s{number}"), ""));
    }
    let other_credentials = indoc! {r#"
        access_key = "other"
        secret_key = "dummy"
    "#};
    clone.add_stack("other", &backend("other", other_credentials));
    let settings = indoc! {"
        states {
          timeout_seconds = 1
          parallelism = 1
        }
    "};
    clone.files.write("gantrycd.hcl", settings);
    // The backend never responds, and neither does this `tofu`.
    clone
        .home
        .write("bin/tofu", "#!/bin/sh\nexec /bin/sleep 1000\n");
    let executable = fs::Permissions::from_mode(0o755);
    fs::set_permissions(clone.home.path("bin/tofu"), executable).unwrap();
    let run = clone.refresh("--all", LOGGED_IN);
    assert_eq!(
        run.out,
        "0 of 10 stacks refreshed, 10 failed (10 timed out)\n"
    );
    // `tofu` runs once for each set of credentials, and the other eight stacks don't wait for it.
    let count = |text| run.err.matches(text).count();
    assert_eq!(
        [count("`tofu` timed out"), count("for another stack")],
        [2, 8],
        "{run:?}"
    );
}
