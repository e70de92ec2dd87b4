//! Tests that failing to find a state in S3 isn't taken as proof that the stack was never applied.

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
fn a_denied_list_gets_a_note_and_deletes_no_copy() {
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

/// The real tool hides the denial, and lists only `default`.
#[test]
#[ignore = "needs OpenTofu"]
fn a_denied_list_deletes_no_copy_with_the_tool_either() {
    Tool::OpenTofu.require();
    let (gateway, bucket) = aws::start(&["a", "env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    assert_eq!(clone.refresh("a --all-workspaces", LOGGED_IN).code, Some(0));
    bucket.lock().refuses_lists = true;
    let path = Tool::OpenTofu.search_path();
    let variables = [LOGGED_IN, &[("PATH", path.to_str().unwrap())]].concat();
    let copies =
        || ["a", "a@prod"].map(|it| clone.files.read(&format!(".gantrycd/state/{it}.json")));
    let before = copies();
    bucket.lock().serials.clear();
    let run = clone.refresh("a --all-workspaces --force", &variables);
    let messages = run.stack_messages();
    assert!(
        messages[0].contains(
            "`default` workspace has no state, and your credentials don't have permission to list"
        ) && messages[1].starts_with("a@prod: your credentials don't have permission to list"),
        "{run:?}"
    );
    assert_eq!((run.code, copies()), (Some(1), before));
}

#[test]
fn a_missing_state_proves_nothing_without_the_list_of_workspaces() {
    let (gateway, bucket) = aws::start(&[]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    bucket.lock().refuses_lists = true;
    let gate = |arguments| {
        assert_eq!(clone.refresh(arguments, LOGGED_IN).code, Some(0));
        clone.require_states().code
    };
    assert_eq!(gate("--all"), Some(2));
    assert_eq!(gate("--all --workspace default"), Some(0));
    assert_eq!(gate("--all"), Some(2));
}

#[test]
fn a_state_without_resources_does_not_hide_other_workspaces() {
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
fn a_blank_body_is_a_damaged_state() {
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    for blank in [
        respond("200", "\n"),
        respond("204", ""),
        b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n".to_vec(),
    ] {
        assert_eq!(clone.refresh("a", LOGGED_IN).code, Some(0));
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
    // The state is unchanged, so only the header of its copy is written.
    assert!(clone.refresh("a", LOGGED_IN).out.contains("1 unchanged"));
    assert_eq!(clone.require_states().code, Some(0));
}

#[test]
fn an_address_from_the_environment_must_be_in_the_files_too() {
    let (gateway, _) = aws::start(&["prod/a"]);
    let clone = FreshClone::new(&gateway);
    let files = &clone.files;
    clone.add_stack("a", &backend("${var.env}/a", ""));
    files.write("a/env.tf", "variable \"env\" { default = \"dev\" }\n");
    files.write("prod.conf", "key = \"prod/a\"\n");
    files.write("prod.values", "env = \"prod\"\n");
    let message = |variable| clone.message(&[LOGGED_IN, &[variable]].concat());
    let (variable, option) = (
        ("TF_VAR_env", "prod"),
        ("TF_CLI_ARGS_init", "-upgrade -backend-config=key=prod/a"),
    );
    for moving in [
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
            moving.0
        );
        let message = message(moving);
        assert!(message.starts_with(&expected), "{message}");
    }
    assert!(gateway.take_requests().is_empty());
    for harmless in [
        ("TF_VAR_env", "dev"),
        ("TF_VAR_other", "prod"),
        ("TF_CLI_ARGS_init", "-backend-config=encrypt=true"),
        ("TF_CLI_ARGS_init", "-var-file=../prod.values -var=env=dev"),
    ] {
        assert_eq!(message(harmless), "a: no state yet");
    }

    // `TF_CLI_ARGS` takes precedence, although it is less specific.
    let with_both = |general, init| {
        let variables = [("TF_CLI_ARGS", general), ("TF_CLI_ARGS_init", init)];
        clone.message(&[LOGGED_IN, &variables].concat())
    };
    let (dev, prod) = ("-backend-config=key=dev/a", "-backend-config=key=prod/a");
    assert_eq!(with_both(dev, prod), "a: no state yet");
    assert!(with_both(prod, dev).contains("the location is s3:states/prod/a"));

    let arguments = indoc! {r#"
        stack "a" {
          backend_config = { key = "prod/a" }
        }
    "#};
    for (settings, moving) in [
        ("variables = { env = \"prod\" }\n", variable),
        (arguments, option),
    ] {
        files.write("gantrycd.hcl", settings);
        assert_eq!(message(moving), "a: 1 resource, serial 1");
    }
    // A variable file wins over the environment.
    files.write("gantrycd.hcl", "");
    files.write("a/terraform.tfvars", "env = \"prod\"\n");
    assert_eq!(message(("TF_VAR_env", "dev")), "a: 1 resource, serial 1");
}

#[test]
fn only_one_stack_of_a_silent_server_waits_for_the_tool() {
    let gateway = Gateway::start(|_| {
        std::thread::sleep(Duration::from_secs(3600));
        Vec::new()
    });
    let clone = FreshClone::new(&gateway);
    for number in 0..9 {
        clone.add_stack(&format!("s{number}"), &backend(&format!("s{number}"), ""));
    }
    let own_login = r#"access_key = "other";secret_key = "dummy""#;
    clone.add_stack("other", &backend("other", own_login));
    let settings = indoc! {"
        states {
          timeout_seconds = 1
          parallelism = 1
        }
    "};
    clone.files.write("gantrycd.hcl", settings);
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
    let count = |text| run.err.matches(text).count();
    assert_eq!(
        [count("`tofu` timed out"), count("for another stack")],
        [2, 8],
        "{run:?}"
    );
}
