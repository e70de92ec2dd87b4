//! Tests for the cache that `check` keeps between runs, in the user's cache directory. A cached run
//! must print the same report as an uncached one, while evaluating as few stacks as possible.
//! `--stats` calls a stack *planned* if gantrycd-ls evaluated its configuration to predict its next
//! apply. Terraform is never run.
//!
//! The cache skips files that changed in the last two seconds, so tests call `wait_until_cacheable`
//! after writing a file that should be cached.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::{Duration, SystemTime};

use gantrycd_support::tools::wait_until_cacheable;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::binary;

/// A temporary directory with a workspace in `w` and the user's cache directory in `cache`.
struct Workspace(tempfile::TempDir);

impl Workspace {
    /// Creates the stacks `a` and `b`, which manage the same VPC.
    fn new() -> Self {
        let workspace = Self(tempfile::tempdir().unwrap());
        for stack in ["a", "b"] {
            workspace.write(
                &format!("{stack}/main.tf"),
                "resource \"aws_vpc\" \"v\" {}\n",
            );
            workspace.write(&format!("{stack}/terraform.tfstate"), &state("vpc-1"));
        }
        wait_until_cacheable();
        workspace
    }

    fn path(&self, below: &str) -> PathBuf {
        self.0.path().join("w").join(below)
    }

    /// Writes a file that was last changed an hour ago.
    fn write(&self, path: &str, text: &str) {
        let path = self.path(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        let file = File::options().write(true).open(&path).unwrap();
        file.set_modified(an_hour_ago()).unwrap();
    }

    /// Runs `check` with the cache, and returns its text report.
    fn report(&self) -> String {
        self.report_with_env(&[])
    }

    /// Runs `check` without reading or writing the cache, and returns its text report.
    fn uncached_report(&self) -> String {
        self.report_with_env(&[("GANTRYCD_LS_NO_CACHE", Path::new("1"))])
    }

    /// Like [`Self::report`], with extra environment variables.
    fn report_with_env(&self, environment: &[(&str, &Path)]) -> String {
        let mut check = binary(&self.path(""), &["check"]);
        check.env_remove("GANTRYCD_LS_NO_CACHE");
        check.env("XDG_CACHE_HOME", self.0.path().join("cache"));
        check.envs(environment.iter().copied());
        let Output { stdout, stderr, .. } = check.output().unwrap();
        assert_eq!(String::from_utf8_lossy(&stderr), "");
        String::from_utf8(stdout).unwrap()
    }

    /// Runs `check` with the cache, and returns the number of stacks that it had to plan.
    fn planned_stacks(&self) -> usize {
        self.exit_code_and_planned_stacks().1
    }

    /// Like [`Self::planned_stacks`], but also returns the exit code.
    fn exit_code_and_planned_stacks(&self) -> (Option<i32>, usize) {
        let output = self.check(&["--stats"]);
        (output.status.code(), read_count(&output, "stacks planned"))
    }

    /// Runs `check` with the cache and these options.
    fn check(&self, options: &[&str]) -> Output {
        let mut check = binary(&self.path(""), &[&["check"], options].concat());
        check.env_remove("GANTRYCD_LS_NO_CACHE");
        check.env("XDG_CACHE_HOME", self.0.path().join("cache"));
        check.output().unwrap()
    }

    /// Runs `check --format json`, and asserts that the report is the same without the cache.
    fn check_json_matches_uncached(&self) -> Output {
        let output = self.check(&["--format", "json", "--stats"]);
        let fresh = super::run(&self.path(""), &["check", "--format", "json"]);
        assert_eq!(String::from_utf8_lossy(&output.stdout), fresh.out);
        output
    }

    /// Returns the path of the workspace's cache file.
    fn cache_file(&self) -> PathBuf {
        let directory = self.0.path().join("cache/gantrycd-ls/states");
        let files = fs::read_dir(directory)
            .unwrap()
            .map(|it| it.unwrap().path());
        let [file] = &Vec::from_iter(files.filter(|it| it.extension().is_none()))[..] else {
            panic!("expected exactly one cache file without an extension");
        };
        file.clone()
    }
}

/// Returns the counter called `name` from the output of `--stats`.
fn read_count(output: &Output, name: &str) -> usize {
    let stats = String::from_utf8_lossy(&output.stderr);
    let count = stats.lines().find_map(|it| it.strip_prefix(name));
    count.unwrap().trim().parse().unwrap()
}

/// Returns the same past time on every call, as if all files had been restored with `cp -p`.
fn an_hour_ago() -> SystemTime {
    static AT: std::sync::LazyLock<SystemTime> =
        std::sync::LazyLock::new(|| SystemTime::now() - Duration::from_secs(3600));
    *AT
}

/// Returns a state file with one VPC that has this ID and a secret attribute.
fn state(vpc: &str) -> String {
    formatdoc! {r#"
        {{"version": 4, "serial": 1, "lineage": "l", "resources": [{{
          "mode": "managed", "type": "aws_vpc", "name": "v",
          "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
          "instances": [{{"attributes": {{
            "arn": "arn:aws:ec2:eu-west-1:111122223333:vpc/{vpc}",
            "password": "not-a-real-secret"
          }}}}]
        }}]}}
    "#}
}

#[cfg(unix)]
#[test]
fn a_state_rewritten_with_the_same_size_and_mtime_is_read_again() {
    let workspace = Workspace::new();
    let first = workspace.report();
    assert!(first.contains("duplicate-identity"), "{first}");
    let stored = fs::read(workspace.cache_file()).unwrap();
    assert!(!String::from_utf8_lossy(&stored).contains("not-a-real-secret"));

    assert_eq!(workspace.report(), first);

    workspace.write("b/terraform.tfstate", &state("vpc-2"));
    wait_until_cacheable();
    // The duplicate is gone. An uncached run sees that without touching the cache file, and a
    // cached run sees it too and updates the file.
    let clean = "0 errors, 0 warnings, 0 notes in 2 stacks. Compared 2 of 2 resources.\n";
    assert_eq!(workspace.uncached_report(), clean);
    assert_eq!(fs::read(workspace.cache_file()).unwrap(), stored);
    assert_eq!(workspace.report(), clean);
    assert_ne!(fs::read(workspace.cache_file()).unwrap(), stored);
    assert_eq!(workspace.report(), clean);
}

#[cfg(unix)]
#[test]
fn a_new_checkout_uses_the_cache_for_states_with_the_same_content() {
    let workspace = Workspace(tempfile::tempdir().unwrap());
    // Recreates the workspace, imports a state with the given VPC for each of `a` and `b`, and
    // returns the exit code of `check` and the number of stacks that it planned.
    let check_out_and_check = |vpcs: [&str; 2]| {
        _ = fs::remove_dir_all(workspace.path(""));
        for (stack, vpc) in ["a", "b"].into_iter().zip(vpcs) {
            let code = indoc! {r#"
                terraform {
                  backend "s3" {}
                }
                resource "aws_vpc" "v" {}
            "#};
            workspace.write(&format!("{stack}/main.tf"), code);
            // Give each stack's state its own lineage, in a file outside the workspace.
            workspace.write(
                "../pulled.json",
                &state(vpc).replace("\"l\"", &format!("{stack:?}")),
            );
            super::run(
                &workspace.path(""),
                &["import-state", stack, "../pulled.json"],
            );
        }
        workspace.exit_code_and_planned_stacks()
    };

    assert_eq!(check_out_and_check(["vpc-1", "vpc-2"]), (Some(0), 2));
    // Importing the same state a second later gives it a different timestamp.
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-2"]), (Some(0), 0));
    // Only the stack whose state changed is planned, unless it now conflicts with the other.
    assert_eq!(check_out_and_check(["vpc-1", "vpc-3"]), (Some(0), 1));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-1"]), (Some(1), 2));
}

#[cfg(unix)]
#[test]
fn changing_the_locked_provider_version_invalidates_a_predicted_replacement() {
    let workspace = Workspace::new();
    // Stacks `a` and `c` each rename a user pool. Stack `b` also manages the one in `a`.
    for (stack, id, name) in [("a", 1, "new"), ("b", 1, "old"), ("c", 3, "new")] {
        let code = format!(r#"resource "aws_cognito_user_pool" "p" {{ name = "{name}" }}"#);
        let path = format!("{stack}/terraform.tfstate");
        let pool = format!(
            "aws_cognito_user_pool.p .name=old \
             arn=arn:aws:cognito-idp:eu-west-1:111122223333:userpool/p{id}"
        );
        workspace.write(&format!("{stack}/main.tf"), &code);
        workspace.write(&path, &gantrycd_support::fixture::state_json(&path, &pool));
    }
    wait_until_cacheable();
    // Version 5 of the provider replaces the pool, whereas later ones rename it in place.
    for (version, is_replaced) in [("5.0.0", true), ("6.46.0", false)] {
        let lock = format!(
            r#"provider "registry.terraform.io/hashicorp/aws" {{ version = "{version}" }}"#
        );
        workspace.write("a/.terraform.lock.hcl", &lock);
        let output = workspace.report();
        assert_eq!(
            output.contains("The next apply destroys"),
            is_replaced,
            "{output}"
        );
        // Nothing about `c` has changed, so it isn't planned again.
        assert!(workspace.planned_stacks() < 3);
    }
}

#[cfg(unix)]
#[test]
fn a_cached_stack_is_reevaluated_only_when_a_file_it_reads_changes() {
    let workspace = Workspace::new();
    workspace.write("b/terraform.tfstate", &state("vpc-2"));
    workspace.write(
        "b/bucket.tf",
        indoc! {r#"
            locals {
              all = yamldecode(file(trimspace(file("choice.txt"))))
            }
            resource "aws_s3_bucket" "b" {
              bucket = "files"
              tags = { "gantrycd:resource-identity-realm" = local.all.realm }
            }
            resource "aws_sqs_queue" "q" {
              policy = file("policy.json")
            }
        "#},
    );
    workspace.write("b/policy.json", "{}");
    workspace.write("b/second.yaml", "realm: good\n");
    // `choice.txt` names the YAML file that sets the realm tag, in which `/` is invalid. Each step
    // writes one file, and says whether the realm is malformed afterward.
    for (file, text, is_malformed) in [
        ("b/choice.txt", "first.yaml", false),
        ("b/first.yaml", "realm: not/good\n", true),
        ("b/choice.txt", "second.yaml", false),
        ("b/second.yaml", "realm: also/bad\n", true),
    ] {
        workspace.write(file, text);
        wait_until_cacheable();
        let fresh = workspace.uncached_report();
        assert_eq!(fresh.contains("[malformed-realm]"), is_malformed, "{fresh}");
        assert_eq!(workspace.report(), fresh, "{file}");
        assert_eq!(workspace.report(), fresh, "{file}");
        assert_eq!(workspace.planned_stacks(), 0, "{file}");
    }
}

#[cfg(unix)]
#[test]
fn editing_tfvars_to_use_a_deleted_vpc_is_reported_despite_the_cache() {
    const DESTROYED: &str = "vpc-0123456789abcdef0";
    let workspace = Workspace::new();
    workspace.write("a/terraform.tfstate", &state(DESTROYED));
    // Stack `a` deletes its VPC. The subnet in `b` uses that VPC if `var.at` is 0, and another one
    // if it is 1.
    workspace.write("a/main.tf", "terraform {}\n");
    workspace.write(
        "b/subnet.tf",
        &formatdoc! {r#"
            variable "at" {{}}
            resource "aws_subnet" "s" {{
              vpc_id = ["{DESTROYED}", "vpc-0fedcba9876543210"][var.at]
            }}
        "#},
    );
    for (position, is_used) in [(1, false), (0, true)] {
        workspace.write("b/terraform.tfvars", &format!("at = {position}\n"));
        wait_until_cacheable();
        let fresh = workspace.uncached_report();
        assert_eq!(fresh.contains("aws_subnet.s"), is_used, "{fresh}");
        // The first run fills the cache, and the second reads it.
        assert_eq!(workspace.report(), fresh);
        assert_eq!(workspace.report(), fresh);
    }
}

#[cfg(unix)]
#[test]
fn output_values_and_keys_are_never_written_to_disk() {
    let workspace = Workspace::new();
    let outputs = indoc! {r#"
        {"outputs": {
          "team": {"value": {"alice-key": {"token": "token-value", "pin": 987654321}}},
          "secret": {"value": {"bob-key": "secret-value"}, "sensitive": true}
        },
    "#};
    // Insert the outputs as the state's first field.
    workspace.write(
        "a/terraform.tfstate",
        &state("vpc-2").replacen('{', outputs, 1),
    );
    // The new value drops `token`, which stack `b` reads.
    let owner = indoc! {r#"
        output "team" {
          value = { alice-key = {}, carol-key = "new-value" }
        }
    "#};
    workspace.write("a/outputs.tf", owner);
    workspace.write(
        "b/read.tf",
        indoc! {r#"
            data "terraform_remote_state" "a" {
              backend = "local"
              config = { path = "../a/terraform.tfstate" }
            }
            locals {
              token = data.terraform_remote_state.a.outputs.team["alice-key"].token
            }
        "#},
    );
    wait_until_cacheable();
    let report = workspace.report();
    assert!(report.contains("by changing the output `team`"), "{report}");
    assert_eq!(workspace.report(), report);
    super::run(
        &workspace.path(""),
        &["import-state", "a", "a/terraform.tfstate"],
    );

    // Both the cache and the imported state may contain an output's name, but nothing inside it.
    for file in [
        workspace.cache_file(),
        workspace.path(".gantrycd/state/a.json"),
    ] {
        let stored = String::from_utf8_lossy(&fs::read(file).unwrap()).into_owned();
        assert!(stored.contains("team"));
        for part in ["alice", "bob", "carol", "token", "-value", "987654321"] {
            assert!(!stored.contains(part), "{part}");
        }
    }
}

#[cfg(unix)]
#[test]
fn a_corrupt_or_unavailable_cache_does_not_change_the_report() {
    let workspace = Workspace::new();
    let first = workspace.report();
    let stored = fs::read(workspace.cache_file()).unwrap();
    // The order of the entries varies between runs, so only the rebuilt file's length is compared.
    let length = || fs::read(workspace.cache_file()).unwrap().len();
    for damaged in [
        // Not a cache file, an empty file, one without its end, and one without its start.
        &b"garbage"[..],
        b"",
        &stored[..stored.len() / 2],
        &stored[7..],
    ] {
        fs::write(workspace.cache_file(), damaged).unwrap();
        assert_eq!(workspace.report(), first);
        assert_eq!(length(), stored.len());
    }
    // The cache directory can't be created, because its parent is a file.
    let file = workspace.path("a/main.tf");
    assert_eq!(
        workspace.report_with_env(&[("XDG_CACHE_HOME", &file)]),
        first
    );
    // There is no home directory at all.
    let nowhere = Path::new("");
    assert_eq!(
        workspace.report_with_env(&[("XDG_CACHE_HOME", nowhere), ("HOME", nowhere)]),
        first
    );
    // Several runs rebuild the cache at the same time.
    std::thread::scope(|scope| {
        fs::remove_file(workspace.cache_file()).unwrap();
        let runs = [(); 8].map(|()| scope.spawn(|| workspace.report()));
        for run in runs {
            assert_eq!(run.join().unwrap(), first);
        }
    });
    assert_eq!(length(), stored.len());
}

#[cfg(unix)]
#[test]
fn cache_between_check_runs_is_private_and_waits_for_a_state_file_to_stop_changing() {
    use std::os::unix::fs::MetadataExt as _;

    let workspace = Workspace::new();
    // Returns whether the cache has an entry for the states of `a` and `b`.
    let cached_stacks = || {
        let bytes = fs::read(workspace.cache_file()).unwrap();
        let text = String::from_utf8_lossy(&bytes);
        ["a", "b"].map(|stack| text.contains(&format!("{stack}/terraform.tfstate")))
    };
    // A time in the future is too recent to cache, however slow the machine is.
    let state = File::open(workspace.path("b/terraform.tfstate")).unwrap();
    state
        .set_modified(SystemTime::now() + Duration::from_secs(3600))
        .unwrap();
    let first = workspace.report();
    assert_eq!(cached_stacks(), [true, false]);
    let before = workspace.cache_file().metadata().unwrap();

    state.set_modified(an_hour_ago()).unwrap();
    wait_until_cacheable();
    assert_eq!(workspace.report(), first);
    assert_eq!(cached_stacks(), [true, true]);

    let file = workspace.cache_file().metadata().unwrap();
    let directory = workspace.cache_file().parent().unwrap().metadata().unwrap();
    assert_eq!(
        (file.mode() & 0o777, directory.mode() & 0o777),
        (0o600, 0o700)
    );
    assert_ne!(
        file.ino(),
        before.ino(),
        "the cache file should be replaced atomically, not overwritten in place"
    );
}

/// Returns a state file with a DynamoDB table whose hash key is `id`.
fn table_state() -> String {
    indoc! {r#"
        {"version": 4, "serial": 1, "lineage": "t", "resources": [{
          "mode": "managed", "type": "aws_dynamodb_table", "name": "t",
          "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
          "instances": [{"attributes": {
            "arn": "arn:aws:dynamodb:eu-west-1:111122223333:table/t", "name": "t", "hash_key": "id"
          }}]
        }]}
    "#}
    .to_owned()
}

#[cfg(unix)]
#[test]
fn a_stack_with_a_data_loss_finding_is_served_from_the_cache_until_it_is_edited() {
    let workspace = Workspace::new();
    let code = indoc! {r#"
        variable "key" {}
        resource "aws_dynamodb_table" "t" {
          name = "t"
          hash_key = var.key
        }
    "#};
    workspace.write("b/main.tf", code);
    // Changing the hash key replaces the table, which loses its data.
    workspace.write("b/terraform.tfvars", "key = \"other\"\n");
    workspace.write("b/terraform.tfstate", &table_state());
    wait_until_cacheable();
    let first = workspace.report();
    assert!(
        first.contains("[data-loss]") && first.contains("b/terraform.tfvars:1:"),
        "{first}"
    );
    assert_eq!(workspace.report(), first);
    assert_eq!(workspace.planned_stacks(), 0);

    // Editing `a` only plans `a`.
    workspace.write("a/notes.tf", "# a comment\n");
    assert_eq!(workspace.planned_stacks(), 1);

    // Editing `b` updates the line number in its cached finding.
    workspace.write("b/terraform.tfvars", "\nkey = \"other\"\n");
    let moved = workspace.report();
    assert!(moved.contains("b/terraform.tfvars:2:"), "{moved}");
    assert_eq!(moved, workspace.uncached_report());
}

#[cfg(unix)]
#[test]
fn a_cached_finding_offers_no_fix_that_writes_to_a_newly_gitignored_file() {
    let workspace = Workspace::new();
    workspace.write("b/main.tf", "provider \"aws\" {}\n");
    workspace.write("b/terraform.tfstate", &table_state());
    wait_until_cacheable();
    // Stack `b` no longer declares its table. The fix that keeps the table adds a `removed` block,
    // so it isn't offered while `.gitignore` matches all of the stack's `.tf` files.
    for (ignored, has_fix) in [("", true), ("b/*.tf\n", false), ("", true)] {
        workspace.write(".gitignore", ignored);
        let report = String::from_utf8(workspace.check_json_matches_uncached().stdout).unwrap();
        assert!(report.contains("data-loss"), "{report}");
        assert_eq!(report.contains("Keep the object"), has_fix, "{report}");
    }
}

#[cfg(unix)]
#[test]
fn a_cached_stack_that_calls_fileset_is_reevaluated_only_when_a_file_is_added() {
    let workspace = Workspace::new();
    // Stack `a` has a bucket for each file below `names`, and `b` has one called `taken`.
    let bucket = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          for_each = fileset("names", "**")
          bucket = basename(each.key)
        }
    "#};
    workspace.write("b/terraform.tfstate", &state("vpc-2"));
    workspace.write("a/bucket.tf", bucket);
    workspace.write(
        "b/bucket.tf",
        "resource \"aws_s3_bucket\" \"b\" { bucket = \"taken\" }\n",
    );
    for (file, is_duplicate) in [("a/names/team/free", false), ("a/names/team/taken", true)] {
        workspace.write(file, "");
        wait_until_cacheable();
        assert_eq!(workspace.report().contains("aws_s3_bucket"), is_duplicate);
        if !is_duplicate {
            // The run above cached the result, and there is no duplicate to plan the stacks for.
            assert_eq!(workspace.planned_stacks(), 0);
        }
        // The JSON report, which also contains fixes, must match an uncached one too.
        workspace.check_json_matches_uncached();
    }
}

#[cfg(unix)]
#[test]
fn a_second_run_reevaluates_only_the_stacks_that_have_a_duplicate() {
    let workspace = Workspace::new();
    let code = indoc! {r#"
        resource "aws_vpc" "v" {
          tags = { "gantrycd:resource-identity-realm" = local.realm }
        }
        locals {
          realm = "a/b"
        }
    "#};
    workspace.write("c/main.tf", code);
    wait_until_cacheable();
    let first = workspace.check_json_matches_uncached();
    assert!(String::from_utf8_lossy(&first.stdout).contains("malformed-realm"));
    assert_eq!(read_count(&first, "stacks planned"), 3);

    // `a` and `b` manage the same VPC and are planned again. The finding in `c` comes from the
    // cache.
    assert_eq!(workspace.exit_code_and_planned_stacks(), (Some(1), 2));

    // The duplicate's fixes stay current too. Replacing it with a data source also writes a
    // `removed` block, so that fix needs a file that Git doesn't ignore.
    for (ignored, has_fix) in [("*.tf\n", false), ("", true)] {
        workspace.write(".gitignore", ignored);
        let report = String::from_utf8(workspace.check_json_matches_uncached().stdout).unwrap();
        assert_eq!(
            report.contains("Replace with a data source"),
            has_fix,
            "{report}"
        );
    }
}

#[cfg(unix)]
#[test]
fn cached_stacks_are_reevaluated_if_a_resource_has_moved_between_them() {
    let workspace = Workspace::new();
    workspace.write("b/main.tf", "provider \"aws\" {}\n");
    workspace.write("b/terraform.tfstate", &table_state());
    workspace.write(
        "c/terraform.tfstate",
        r#"{"version": 4, "serial": 1, "lineage": "c"}"#,
    );
    wait_until_cacheable();
    // Stack `b` has deleted the table `t`, and `c` declares a new table. If that is also called
    // `t`, the table is being moved (`unfinished-move`), and both stacks are planned.
    for (label, name, is_move) in [("new", "other", false), ("t", "t", true)] {
        let table = formatdoc! {r#"
            resource "aws_dynamodb_table" {label:?} {{
              name = {name:?}
              hash_key = "id"
            }}
        "#};
        workspace.write("c/main.tf", &table);
        let report = String::from_utf8(workspace.check_json_matches_uncached().stdout).unwrap();
        assert_eq!(report.contains("unfinished-move"), is_move, "{report}");
        assert_eq!(workspace.planned_stacks(), if is_move { 2 } else { 0 });
    }
}

/// A duplicate's severity depends on whether a variable's default is part of its name. Finding that
/// out must not load the stack's other resources into memory.
#[test]
fn duplicate_only_keeps_its_own_resources_in_memory() {
    const OTHER_RESOURCES: usize = 200;
    let workspace = Workspace::new();
    for stack in ["a", "b"] {
        let config = formatdoc! {r#"
            variable "env" {{ default = "dev" }}
            resource "aws_vpc" "v" {{}}
            resource "terraform_data" "other" {{ count = {OTHER_RESOURCES} }}
        "#};
        let instances = (0..OTHER_RESOURCES).map(|it| json!({ "index_key": it, "attributes": {} }));
        let mut state: Value = serde_json::from_str(&state("vpc-1")).unwrap();
        state["resources"].as_array_mut().unwrap().push(json!({
            "mode": "managed", "type": "terraform_data", "name": "other",
            "provider": "provider[\"terraform.io/builtin/terraform\"]",
            "instances": Vec::from_iter(instances),
        }));
        workspace.write(&format!("{stack}/main.tf"), &config);
        workspace.write(&format!("{stack}/terraform.tfstate"), &state.to_string());
    }
    wait_until_cacheable();
    let output = workspace.check(&["--stats"]);
    assert!(String::from_utf8_lossy(&output.stdout).contains("error[duplicate-identity]"));
    assert!(read_count(&output, "resources kept") < OTHER_RESOURCES);
}
