//! Tests for the cache that persists between runs. To *plan* a stack here means to evaluate its
//! configuration and predict its next apply, which a cache hit avoids. `tests/it/soak` also
//! compares cached results with fresh ones.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::{Duration, SystemTime};

use gantrycd_support::tools::wait_until_cacheable;
use indoc::{formatdoc, indoc};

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

    /// Runs `check` with the cache and these extra environment variables, and returns its report.
    fn run(&self, environment: &[(&str, &Path)]) -> String {
        let mut check = binary(&self.path(""), &["check"]);
        check.env_remove("GANTRYCD_LS_NO_CACHE");
        check.env("XDG_CACHE_HOME", self.0.path().join("cache"));
        check.envs(environment.iter().copied());
        let Output { stdout, stderr, .. } = check.output().unwrap();
        assert_eq!(String::from_utf8_lossy(&stderr), "");
        String::from_utf8(stdout).unwrap()
    }

    /// Returns the exit code of `check`, and the number of stacks that it had to plan.
    fn count_plans(&self) -> (Option<i32>, usize) {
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
    fn check_json(&self) -> Output {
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

fn an_hour_ago() -> SystemTime {
    // Every file gets the same time, as if it had been restored with `cp -p`.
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
fn a_replaced_state_with_the_same_size_and_mtime_is_read_again() {
    let workspace = Workspace::new();
    let first = workspace.run(&[]);
    assert!(first.contains("duplicate-identity"), "{first}");
    let stored = fs::read(workspace.cache_file()).unwrap();
    assert!(!String::from_utf8_lossy(&stored).contains("not-a-real-secret"));

    assert_eq!(workspace.run(&[]), first);

    workspace.write("b/terraform.tfstate", &state("vpc-2"));
    wait_until_cacheable();
    let clean = "0 errors, 0 warnings, 0 notes in 2 stacks. Compared 2 of 2 resources.\n";
    assert_eq!(
        workspace.run(&[("GANTRYCD_LS_NO_CACHE", Path::new("1"))]),
        clean
    );
    assert_eq!(fs::read(workspace.cache_file()).unwrap(), stored);
    assert_eq!(workspace.run(&[]), clean);
    assert_ne!(fs::read(workspace.cache_file()).unwrap(), stored);
    assert_eq!(workspace.run(&[]), clean);
}

#[cfg(unix)]
#[test]
fn a_new_checkout_uses_the_cache_for_states_with_the_same_content() {
    let workspace = Workspace(tempfile::tempdir().unwrap());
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
            workspace.write(
                "../pulled.json",
                &state(vpc).replace("\"l\"", &format!("{stack:?}")),
            );
            super::run(
                &workspace.path(""),
                &["import-state", stack, "../pulled.json"],
            );
        }
        workspace.count_plans()
    };

    assert_eq!(check_out_and_check(["vpc-1", "vpc-2"]), (Some(0), 2));
    // Importing the same state a second later gives it a different timestamp.
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-2"]), (Some(0), 0));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-3"]), (Some(0), 1));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-1"]), (Some(1), 2));
}

#[cfg(unix)]
#[test]
fn a_lock_file_change_invalidates_a_cached_replacement() {
    let workspace = Workspace::new();
    let with_range =
        |vpc| state(vpc).replace("\"password\"", r#""cidr_block": "10.0.0.0/16", "p""#);
    for (stack, vpc) in [("a", "vpc-1"), ("c", "vpc-3")] {
        let code = r#"resource "aws_vpc" "v" { cidr_block = "10.9.0.0/16" }"#;
        workspace.write(&format!("{stack}/main.tf"), code);
        workspace.write(&format!("{stack}/terraform.tfstate"), &with_range(vpc));
    }
    wait_until_cacheable();
    // Changing `cidr_block` forces replacement, but that can't be assumed for a future provider.
    for (version, is_replaced) in [("5.0.0", true), ("99.0.0", false)] {
        let lock = format!(
            r#"provider "registry.terraform.io/hashicorp/aws" {{ version = "{version}" }}"#
        );
        workspace.write("a/.terraform.lock.hcl", &lock);
        let output = workspace.run(&[]);
        assert_eq!(
            output.contains("The next apply destroys"),
            is_replaced,
            "{output}"
        );
        // No other stack uses the VPC in `c`, so its replacement doesn't require planning it again.
        assert!(workspace.count_plans().1 < 3);
    }
}

#[cfg(unix)]
#[test]
fn a_stack_is_replanned_only_when_a_file_it_reads_changes() {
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
    // `choice.txt` names the YAML file that sets the realm tag, in which `/` is invalid.
    for (file, text, is_malformed) in [
        ("b/choice.txt", "first.yaml", false),
        ("b/first.yaml", "realm: not/good\n", true),
        ("b/choice.txt", "second.yaml", false),
        ("b/second.yaml", "realm: also/bad\n", true),
    ] {
        workspace.write(file, text);
        wait_until_cacheable();
        let fresh = workspace.run(&[("GANTRYCD_LS_NO_CACHE", Path::new("1"))]);
        assert_eq!(fresh.contains("[malformed-realm]"), is_malformed, "{fresh}");
        assert_eq!(workspace.run(&[]), fresh, "{file}");
        assert_eq!(workspace.run(&[]), fresh, "{file}");
        assert_eq!(workspace.count_plans().1, 0, "{file}");
    }
}

#[cfg(unix)]
#[test]
fn a_destroyed_id_is_found_in_the_current_arguments_of_a_cached_stack() {
    const DESTROYED: &str = "vpc-0123456789abcdef0";
    let workspace = Workspace::new();
    workspace.write("a/terraform.tfstate", &state(DESTROYED));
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
        let fresh = workspace.run(&[("GANTRYCD_LS_NO_CACHE", Path::new("1"))]);
        assert_eq!(fresh.contains("aws_subnet.s"), is_used, "{fresh}");
        // The first run fills the cache, and the second reads it.
        assert_eq!(workspace.run(&[]), fresh);
        assert_eq!(workspace.run(&[]), fresh);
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
    workspace.write(
        "a/terraform.tfstate",
        &state("vpc-2").replacen('{', outputs, 1),
    );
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
    let report = workspace.run(&[]);
    assert!(report.contains("by changing the output `team`"), "{report}");
    assert_eq!(workspace.run(&[]), report);
    super::run(
        &workspace.path(""),
        &["import-state", "a", "a/terraform.tfstate"],
    );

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
fn a_broken_cache_is_replaced_silently() {
    let workspace = Workspace::new();
    let first = workspace.run(&[]);
    let stored = fs::read(workspace.cache_file()).unwrap();
    // The order of the entries depends on the threads.
    let length = || fs::read(workspace.cache_file()).unwrap().len();
    for damaged in [
        &b"garbage"[..],
        b"",
        &stored[..stored.len() / 2],
        &stored[7..],
    ] {
        fs::write(workspace.cache_file(), damaged).unwrap();
        assert_eq!(workspace.run(&[]), first);
        assert_eq!(length(), stored.len());
    }
    // The cache directory can't be created, and then there is no home directory at all.
    let file = workspace.path("a/main.tf");
    assert_eq!(workspace.run(&[("XDG_CACHE_HOME", &file)]), first);
    let nowhere = Path::new("");
    assert_eq!(
        workspace.run(&[("XDG_CACHE_HOME", nowhere), ("HOME", nowhere)]),
        first
    );
    // Several runs rebuild the cache at the same time.
    std::thread::scope(|scope| {
        fs::remove_file(workspace.cache_file()).unwrap();
        let runs = [(); 8].map(|()| scope.spawn(|| workspace.run(&[])));
        for run in runs {
            assert_eq!(run.join().unwrap(), first);
        }
    });
    assert_eq!(length(), stored.len());
}

#[cfg(unix)]
#[test]
fn the_cache_is_private_and_skips_recently_modified_state() {
    use std::os::unix::fs::MetadataExt as _;

    let workspace = Workspace::new();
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
    let first = workspace.run(&[]);
    assert_eq!(cached_stacks(), [true, false]);
    let before = workspace.cache_file().metadata().unwrap();

    state.set_modified(an_hour_ago()).unwrap();
    wait_until_cacheable();
    assert_eq!(workspace.run(&[]), first);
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
        "the file was overwritten in place"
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
fn a_stack_with_a_data_loss_finding_is_replanned_only_when_edited() {
    let workspace = Workspace::new();
    let code = indoc! {r#"
        variable "key" {}
        resource "aws_dynamodb_table" "t" {
          name = "t"
          hash_key = var.key
        }
    "#};
    workspace.write("b/main.tf", code);
    workspace.write("b/terraform.tfvars", "key = \"other\"\n");
    workspace.write("b/terraform.tfstate", &table_state());
    wait_until_cacheable();
    let fresh = || workspace.run(&[("GANTRYCD_LS_NO_CACHE", Path::new("1"))]);
    let first = workspace.run(&[]);
    assert!(
        first.contains("[data-loss]") && first.contains("b/terraform.tfvars:1:"),
        "{first}"
    );
    assert_eq!(workspace.run(&[]), first);
    assert_eq!(workspace.count_plans().1, 0);

    workspace.write("a/notes.tf", "# a comment\n");
    assert_eq!(workspace.count_plans().1, 1);

    workspace.write("b/terraform.tfvars", "\nkey = \"other\"\n");
    let moved = workspace.run(&[]);
    assert!(moved.contains("b/terraform.tfvars:2:"), "{moved}");
    assert_eq!(moved, fresh());
}

#[cfg(unix)]
#[test]
fn a_gitignore_change_updates_the_fixes_of_a_cached_data_loss_finding() {
    let workspace = Workspace::new();
    workspace.write("b/main.tf", "provider \"aws\" {}\n");
    workspace.write("b/terraform.tfstate", &table_state());
    wait_until_cacheable();
    // The fix is only offered if there is a file to write it to that Git doesn't ignore.
    for (ignored, has_fix) in [("", true), ("b/*.tf\n", false), ("", true)] {
        workspace.write(".gitignore", ignored);
        let report = String::from_utf8(workspace.check_json().stdout).unwrap();
        assert!(report.contains("data-loss"), "{report}");
        assert_eq!(report.contains("Keep the object"), has_fix, "{report}");
    }
}

#[cfg(unix)]
#[test]
fn a_stack_that_calls_fileset_is_replanned_only_when_a_file_is_added() {
    let workspace = Workspace::new();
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
        assert_eq!(workspace.run(&[]).contains("aws_s3_bucket"), is_duplicate);
        assert!(is_duplicate || workspace.count_plans().1 == 0);
        // JSON output includes fixes, and computing those plans the cached stack.
        workspace.check_json();
    }
}

#[cfg(unix)]
#[test]
fn a_second_run_replans_only_the_stacks_with_a_duplicate() {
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
    let first = workspace.check_json();
    assert!(String::from_utf8_lossy(&first.stdout).contains("malformed-realm"));
    assert_eq!(read_count(&first, "stacks planned"), 3);

    assert_eq!(workspace.count_plans(), (Some(1), 2));

    // The data source fix also writes a `removed` block, so it needs a file that Git doesn't
    // ignore.
    for (ignored, has_fix) in [("*.tf\n", false), ("", true)] {
        workspace.write(".gitignore", ignored);
        let report = String::from_utf8(workspace.check_json().stdout).unwrap();
        assert_eq!(
            report.contains("Replace with a data source"),
            has_fix,
            "{report}"
        );
    }
}

#[cfg(unix)]
#[test]
fn cached_stacks_are_replanned_only_if_a_new_resource_matches_a_deleted_one() {
    let workspace = Workspace::new();
    workspace.write("b/main.tf", "provider \"aws\" {}\n");
    workspace.write("b/terraform.tfstate", &table_state());
    workspace.write(
        "c/terraform.tfstate",
        r#"{"version": 4, "serial": 1, "lineage": "c"}"#,
    );
    wait_until_cacheable();
    for (label, name, is_move) in [("new", "other", false), ("t", "t", true)] {
        let table = formatdoc! {r#"
            resource "aws_dynamodb_table" {label:?} {{
              name = {name:?}
              hash_key = "id"
            }}
        "#};
        workspace.write("c/main.tf", &table);
        let report = String::from_utf8(workspace.check_json().stdout).unwrap();
        assert_eq!(report.contains("unfinished-move"), is_move, "{report}");
        assert_eq!(workspace.count_plans().1, if is_move { 2 } else { 0 });
    }
}
