//! Tests how `refresh` reads an `s3` backend *directly*, without running `tofu`: unchanged state,
//! Terraform workspaces, errors and Terragrunt units.
//!
//! `aws::start` creates a mock S3 `bucket` with a state of serial 1 at each key, and a `gateway`
//! proxy that records all requests. The key `env:/NAME/KEY` holds the workspace `NAME`. The
//! bucket's `faults` are sent instead of the next objects requested, last element first.
//!
//! A `FreshClone` is an uninitialized repository on a machine without `tofu`. `clone.message` runs
//! `refresh --all --force` and returns the only stack's result. `LOGGED_IN` is an environment with
//! an AWS access key.

use gantrycd_support::mock::state;
use gantrycd_support::programs::{self, Tool};
use indoc::{formatdoc, indoc};
use serde_json::Value;

use super::FreshClone;
use super::aws::{self, LOGGED_IN, backend, error, identity};
use super::gateway::respond;

/// What `refresh` prints for stack `a` after fetching the mock's initial state.
const FETCHED: &str = "a: 1 resource, serial 1";

const CACHED_STATE: &str = ".gantrycd/state/a.json";

#[test]
fn stacks_in_one_bucket_share_one_sts_request_and_workspace_listing() {
    // `live/0` has the workspace `dev`. The second key only looks like a workspace of `live/1`.
    let (gateway, bucket) = aws::start(&["env:/dev/live/0", "env:/dev/x/live/1"]);
    let clone = FreshClone::new(&gateway);
    let role = r#"assume_role = { role_arn = "arn:aws:iam::111122223333:role/r" }"#;
    for key in (0..25).map(|number| format!("live/{number}")) {
        clone.add_stack(&key, &backend(&key, role));
        bucket.lock().serials.insert(key, 1);
    }
    // Runs `refresh`, asserts its summary and request counts, and returns its stderr. `expected` is
    // `[STS requests, listing pages, object requests]`, where a page holds 20 keys.
    let assert_refresh = |arguments, summary: &str, expected: [usize; 3]| {
        let run = clone.refresh(arguments, LOGGED_IN);
        assert_eq!(run.out.trim(), summary, "{run:?}");
        let requests = gateway.take_requests();
        let count = |url| {
            requests
                .iter()
                .filter(|it| it.host_and_path() == url)
                .count()
        };
        let [logins, pages] = ["login.cloud.test/", "states.blob.cloud.test/"].map(count);
        assert_eq!([logins, pages, requests.len() - logins - pages], expected);
        run.err
    };
    let log = assert_refresh(
        "--all --all-workspaces",
        "26 of 26 stacks refreshed",
        [1, 1, 26],
    );
    assert!(log.starts_with("listed workspaces for 25 of 25 stacks\n"));
    // Listing the ETags takes two more pages, but then only the changed state is downloaded.
    bucket.lock().serials.insert("live/7".into(), 2);
    let log = assert_refresh(
        "--all",
        "26 of 26 stacks refreshed (25 unchanged)",
        [1, 3, 1],
    );
    assert!(log.contains("live/7: 1 resource, serial 2"));
    // If listing is denied, each stack sends a conditional request instead.
    bucket.lock().refuses_lists = true;
    bucket.lock().serials.insert("live/7".into(), 3);
    assert_refresh(
        "--all --workspace default",
        "25 of 25 stacks refreshed (24 unchanged)",
        [1, 1, 25],
    );
}

#[test]
fn unchanged_state_is_downloaded_again_only_if_its_cached_copy_is_damaged_or_invalidated() {
    let (gateway, bucket) = aws::start(&["a", "b"]);
    let clone = FreshClone::new(&gateway);
    let files = &clone.files;
    clone.add_stack("a", &backend("a", ""));
    let is_unchanged = || {
        let run = clone.refresh("a", LOGGED_IN);
        assert_eq!(run.stack_messages(), [FETCHED]);
        run.out.contains("unchanged")
    };
    let cached_at = || files.read(CACHED_STATE).parse::<Value>().unwrap()["cached_at"].to_string();
    assert!(!is_unchanged());
    // Backdate the cached state. Finding it unchanged updates its timestamp and nothing else.
    let old = files.read(CACHED_STATE).replace(&cached_at(), "1000000000");
    files.write(CACHED_STATE, &old);
    assert!(is_unchanged() && cached_at() != "1000000000");
    assert_eq!(
        files.read(CACHED_STATE).replace(&cached_at(), "1000000000"),
        old
    );

    let ignore_comment = indoc! {r#"
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "v" {}
    "#};
    // Each change forces one download, after which the state is unchanged again.
    for (path, text) in [
        // The cached file is truncated, or no longer says that it includes `mentions` (the IDs that
        // resources refer to), as if an older release had written it.
        (CACHED_STATE, &old[..old.len() - 9]),
        (CACHED_STATE, &old.replace("\"mentions\",", "")),
        // Ignore comments and identity settings affect what is cached.
        ("a/vpc.tf", ignore_comment),
        (
            "gantrycd.hcl",
            indoc! {r#"
                identity {
                  google = "off"
                }
            "#},
        ),
        // The backend's `key` changes from `a` to `b`, whose object happens to have the same ETag.
        (
            "a/main.tf",
            &files.read("a/main.tf").replace("\"a\"", "\"b\""),
        ),
    ] {
        files.write(path, text);
        assert_eq!([is_unchanged(), is_unchanged()], [false, true], "{text}");
    }
    // A state that was deleted from the bucket isn't mistaken for an unchanged one.
    bucket.lock().serials.clear();
    assert_eq!(clone.message(LOGGED_IN), "a: no state yet");
}

#[test]
fn cached_state_is_kept_if_a_download_still_fails_after_retries() {
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    // The bucket is in `eu-west-1` but the backend says `us-east-2`, so the first request is
    // redirected.
    clone.add_stack("a", &backend("a", "").replace("eu-west-1", "us-east-2"));
    // A response that breaks off after 200 bytes.
    let cut_off = respond("200", state("a", 2))[..200].to_vec();
    // Temporary errors are retried until the download succeeds.
    bucket.lock().faults = vec![
        respond("408", ""),
        cut_off.clone(),
        error("503", "SlowDown"),
    ];
    assert_eq!(clone.message(LOGGED_IN), FETCHED);
    let cached = clone.files.read(CACHED_STATE);
    for (fault, cause) in [
        (error("403", "AccessDenied"), "403 Forbidden (AccessDenied)"),
        (error("404", "NoSuchBucket"), "404 Not Found (NoSuchBucket)"),
        (
            respond("307\nLocation: https://other.cloud.test/", ""),
            "redirects aren't followed",
        ),
        // Our own cache format isn't Terraform state.
        (respond("200", &cached), "didn't return valid state"),
        (
            cut_off,
            "the state download from states.blob.cloud.test was interrupted",
        ),
    ] {
        // Enough copies for the retries to fail too.
        bucket.lock().faults = vec![fault; 3];
        let message = clone.message(LOGGED_IN);
        assert!(message.contains(cause), "{message}");
        // S3 only sends a body if the state has changed, so even a bad one shows that the cached
        // state is outdated.
        let is_outdated =
            cause == "didn't return valid state" || cause.ends_with("was interrupted");
        // Only the `outdated` flag in the cached file may change. It is overwritten in place, so
        // `true` is padded to the width of `false`.
        let mark = format!("\"outdated\":{is_outdated:<5}");
        assert_eq!(
            clone.files.read(CACHED_STATE),
            cached.replace("\"outdated\":false", &mark)
        );
    }
    // A state padded to 9 MiB doesn't fit in the download buffer, but is still read.
    let long = state("a", 2).replacen(',', &format!(",{}", " ".repeat(9 << 20)), 1);
    bucket.lock().faults = vec![respond("200", long)];
    assert_eq!(clone.message(LOGGED_IN), "a: 1 resource, serial 2");
}

#[test]
#[ignore = "needs OpenTofu"]
fn refresh_falls_back_to_tofu_if_its_own_s3_request_is_denied() {
    Tool::OpenTofu.require();
    let (gateway, bucket) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    // The first fetch receives serial 2 directly. The second is denied, so it falls back to `tofu`,
    // which finds serial 1 in the bucket.
    bucket.lock().faults = vec![error("403", "AccessDenied"), respond("200", state("a", 2))];
    assert_eq!(clone.message(LOGGED_IN), "a: 1 resource, serial 2");
    let path = Tool::OpenTofu.search_path();
    let variables = [LOGGED_IN, &[("PATH", path.to_str().unwrap())]].concat();
    assert_eq!(clone.message(&variables), FETCHED);
}

#[test]
fn refresh_names_the_other_workspaces_if_the_default_workspace_has_no_state() {
    let (gateway, bucket) = aws::start(&["env:/prod/a"]);
    let clone = FreshClone::new(&gateway);
    clone.add_stack("a", &backend("a", ""));
    assert!(
        clone
            .message(LOGGED_IN)
            .contains("has no state, but the backend has `prod`")
    );
    assert!(
        clone
            .refresh("a@prd", LOGGED_IN)
            .out
            .contains("no such workspace")
    );
    // If listing the bucket is denied, `refresh` says that it couldn't look for other workspaces.
    bucket.lock().refuses_lists = true;
    assert!(
        clone
            .refresh("a", LOGGED_IN)
            .err
            .contains("could not be listed")
    );
}

#[test]
fn workspaces_listed_in_gantrycd_hcl_are_fetched_along_with_the_default_workspace() {
    let (gateway, _bucket) = aws::start(&["env:/prod/a", "env:/prod/b", "b"]);
    let declare = |names: &str| {
        let clone = FreshClone::new(&gateway);
        for name in ["a", "b"] {
            clone.add_stack(name, &backend(name, ""));
        }
        let settings = format!("stack \"*\" {{ workspaces = [{names}] }}\n");
        clone.files.write("gantrycd.hcl", settings);
        clone
    };
    for options in ["--all", "a b", "--all --all-workspaces"] {
        let clone = declare(r#""new", "prod""#);
        // `check --require-states` exits with 2 while any state is missing.
        assert_eq!(clone.require_states().code, Some(2));
        let run = clone.refresh(options, LOGGED_IN);
        assert_eq!(run.code, Some(0), "{run:?}");
        // No state is missing: `new` is recorded as never applied, and `default` was fetched for
        // `b` although it isn't declared.
        assert_ne!(clone.require_states().code, Some(2), "{options}");
        assert!(
            clone
                .files
                .read(".gantrycd/state/b.json")
                .contains("lineage")
        );
    }
    // `prd` may be a typo for `prod`, so it isn't recorded as never applied.
    let clone = declare(r#""prd""#);
    assert!(
        clone
            .refresh("--all", LOGGED_IN)
            .out
            .contains("no such workspace")
    );
    assert_eq!(clone.require_states().code, Some(2));
}

/// A dependency on a unit that was never applied, with mock outputs that `state pull` may not use.
const MOCKS: &str = indoc! {r#"
    dependency "new" {
      config_path = "../new"
      mock_outputs = { id = "m" }
      mock_outputs_allowed_terraform_commands = ["init", "plan"]
    }
    inputs = { id = dependency.new.outputs.id }
"#};

/// Makes Terragrunt skip the unit.
const EXCLUDE: &str = indoc! {r#"
    exclude {
      if = true
      actions = ["all_except_output"]
      no_run = true
    }
"#};

/// Makes Terragrunt run `tofu` with a different access key.
const OWN_KEY: &str = indoc! {r#"
    terraform {
      extra_arguments "login" {
        commands = ["init", "state"]
        env_vars = { AWS_ACCESS_KEY_ID = "unit" }
      }
    }
"#};

/// Writes a Terragrunt unit with an `s3` backend, and appends `more` to its `terragrunt.hcl`.
fn add_unit(clone: &FreshClone, name: &str, more: &str) {
    let location = aws::arguments(name);
    let unit = formatdoc! {r#"
        remote_state {{
          backend = "s3"
          config = {{
            {location}
            skip_bucket_versioning = true
          }}
        }}
        {more}
    "#};
    clone.files.write(&format!("{name}/terragrunt.hcl"), unit);
    clone.add_stack(name, r#"backend "s3" {}"#);
}

#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn refresh_only_runs_terragrunt_for_a_unit_that_sets_its_own_credentials() {
    programs::require(&["terragrunt", "opentofu"]);
    let (gateway, _) = aws::start(&["a"]);
    let clone = FreshClone::new(&gateway);
    let refresh = |more: &[(&str, &str)]| clone.refresh("a --force", &[LOGGED_IN, more].concat());
    // Both `MOCKS` and `EXCLUDE` would stop Terragrunt, but a direct read ignores them.
    add_unit(&clone, "new", "");
    add_unit(&clone, "a", &format!("{MOCKS}{EXCLUDE}"));
    assert_eq!(refresh(&[]).stack_messages(), [FETCHED]);
    // A direct read doesn't support `AWS_IGNORE_CONFIGURED_ENDPOINT_URLS`, so `refresh` falls back
    // to `tofu`, but still doesn't need Terragrunt.
    let tofu = Tool::OpenTofu.search_path();
    let run = refresh(&[
        ("PATH", tofu.to_str().unwrap()),
        ("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false"),
    ]);
    assert!(
        run.err.contains(FETCHED) && run.err.contains("wasn't read directly"),
        "{run:?}"
    );

    // If Terragrunt would change the credentials but isn't installed, no request is sent.
    gateway.take_requests();
    clone
        .files
        .write("gantrycd.hcl", "environment = { AWS_PROFILE = \"unit\" }\n");
    assert!(refresh(&[]).err.contains("Terragrunt sets `AWS_PROFILE`"));
    clone.files.write("gantrycd.hcl", "");
    add_unit(&clone, "a", r#"iam_role = "r""#);
    assert!(refresh(&[]).err.contains("Terragrunt sets `iam_role`"));
    assert!(gateway.take_requests().is_empty());

    // With Terragrunt installed, the unit's own key is used. If Terragrunt skips the unit or fails,
    // the cached state is kept.
    let path = gantrycd_support::terragrunt::search_path();
    let with_terragrunt = |more: &str| {
        add_unit(&clone, "a", &format!("{OWN_KEY}{more}"));
        refresh(&[("PATH", path.to_str().unwrap())]).stack_messages()
    };
    assert_eq!(with_terragrunt(""), [FETCHED]);
    // `identity` returns the access key that signed a request.
    assert_eq!(identity(gateway.take_requests().last().unwrap()), "unit");
    let cached = clone.files.read(CACHED_STATE);
    assert_eq!(with_terragrunt(EXCLUDE), ["a: skipped"]);
    let failure = with_terragrunt(MOCKS);
    assert!(
        failure[0].contains("allow its `mock_outputs`"),
        "{failure:?}"
    );
    assert_eq!(clone.files.read(CACHED_STATE), cached);
}
