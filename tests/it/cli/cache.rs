//! Tests for the cache that persists between runs. `tests/it/soak` also compares cached results
//! with fresh ones.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::{Duration, SystemTime};

use gantrycd_support::tools::wait_until_cacheable;
use indoc::{formatdoc, indoc};

use super::binary;

/// Two stacks that manage the same object, and a user's cache.
struct Workspace(tempfile::TempDir);

impl Workspace {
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

    fn run(&self, environment: &[(&str, &Path)]) -> String {
        let mut check = binary(&self.path(""), &["check"]);
        check.env_remove("GANTRYCD_LS_NO_CACHE");
        check.env("XDG_CACHE_HOME", self.0.path().join("cache"));
        check.envs(environment.iter().copied());
        let Output { stdout, stderr, .. } = check.output().unwrap();
        assert_eq!(String::from_utf8_lossy(&stderr), "");
        String::from_utf8(stdout).unwrap()
    }

    /// The exit code of `check`, and the number of stacks that it plans.
    fn count_plans(&self) -> (Option<i32>, usize) {
        let output = self.check(&["--stats"]);
        (output.status.code(), read_count(&output, "stacks planned"))
    }

    fn check(&self, options: &[&str]) -> Output {
        let mut check = binary(&self.path(""), &[&["check"], options].concat());
        check.env_remove("GANTRYCD_LS_NO_CACHE");
        check.env("XDG_CACHE_HOME", self.0.path().join("cache"));
        check.output().unwrap()
    }

    /// The JSON report must equal one without a cache.
    fn check_json(&self) -> Output {
        let output = self.check(&["--format", "json", "--stats"]);
        let fresh = super::run(&self.path(""), &["check", "--format", "json"]);
        assert_eq!(String::from_utf8_lossy(&output.stdout), fresh.out);
        output
    }

    fn cached(&self) -> PathBuf {
        let directory = self.0.path().join("cache/gantrycd-ls/states");
        let files = fs::read_dir(directory)
            .unwrap()
            .map(|it| it.unwrap().path());
        let [large] = &Vec::from_iter(files.filter(|it| it.extension().is_none()))[..] else {
            panic!("a workspace has one large file");
        };
        large.clone()
    }
}

fn read_count(output: &Output, name: &str) -> usize {
    let stats = String::from_utf8_lossy(&output.stderr);
    let count = stats.lines().find_map(|it| it.strip_prefix(name));
    count.unwrap().trim().parse().unwrap()
}

fn an_hour_ago() -> SystemTime {
    // the same time for all files, as if `cp -p` restored it
    static AT: std::sync::LazyLock<SystemTime> =
        std::sync::LazyLock::new(|| SystemTime::now() - Duration::from_secs(3600));
    *AT
}

fn state(vpc: &str) -> String {
    formatdoc! {r#"
        {{"version": 4, "serial": 1, "lineage": "l", "resources": [{{"mode": "managed",
                "type": "aws_vpc", "name": "v",
                "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]", "instances": [{{
                "attributes": {{"arn": "arn:aws:ec2:eu-west-1:111122223333:vpc/{vpc}",
                "password": "not-a-real-secret"}}}}]}}]}}"#}
}

#[cfg(unix)]
#[test]
fn a_replaced_state_with_the_same_size_and_time_is_read_again() {
    let workspace = Workspace::new();
    let first = workspace.run(&[]);
    assert!(first.contains("duplicate-identity"), "{first}");
    let stored = fs::read(workspace.cached()).unwrap();
    assert!(!String::from_utf8_lossy(&stored).contains("not-a-real-secret"));

    assert_eq!(workspace.run(&[]), first);

    workspace.write("b/terraform.tfstate", &state("vpc-2"));
    wait_until_cacheable();
    let clean = "0 errors, 0 warnings, 0 notes in 2 stacks. Compared 2 of 2 resources.\n";
    assert_eq!(
        workspace.run(&[("GANTRYCD_LS_NO_CACHE", Path::new("1"))]),
        clean
    );
    assert_eq!(fs::read(workspace.cached()).unwrap(), stored);
    assert_eq!(workspace.run(&[]), clean);
    assert_ne!(fs::read(workspace.cached()).unwrap(), stored);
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
    // The new inventories get another date.
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-2"]), (Some(0), 0));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-3"]), (Some(0), 1));
    assert_eq!(check_out_and_check(["vpc-1", "vpc-1"]), (Some(1), 2));
}

#[cfg(unix)]
#[test]
fn a_cached_replacement_depends_on_the_lock_file() {
    let workspace = Workspace::new();
    let with_range =
        |vpc| state(vpc).replace("\"password\"", r#""cidr_block": "10.0.0.0/16", "p""#);
    for (stack, vpc) in [("a", "vpc-1"), ("c", "vpc-3")] {
        let code = r#"resource "aws_vpc" "v" { cidr_block = "10.9.0.0/16" }"#;
        workspace.write(&format!("{stack}/main.tf"), code);
        workspace.write(&format!("{stack}/terraform.tfstate"), &with_range(vpc));
    }
    wait_until_cacheable();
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
        // `c` shares nothing, so its replacement needs no second plan.
        assert!(workspace.count_plans().1 < 3);
    }
}

#[cfg(unix)]
#[test]
fn a_stack_that_reads_files_is_planned_only_after_their_edit() {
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
fn no_value_and_no_key_of_an_output_is_stored() {
    let workspace = Workspace::new();
    let outputs = indoc! {r#"
        {"outputs": {
                "team": {"value": {"alice-key": {"token": "token-value", "pin": 987654321}}},
                "secret": {"value": {"bob-key": "secret-value"}, "sensitive": true}},"#};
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

    for file in [workspace.cached(), workspace.path(".gantrycd/state/a.json")] {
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
    let stored = fs::read(workspace.cached()).unwrap();
    // The order of the entries depends on the threads.
    let length = || fs::read(workspace.cached()).unwrap().len();
    for damaged in [
        &b"garbage"[..],
        b"",
        &stored[..stored.len() / 2],
        &stored[7..],
    ] {
        fs::write(workspace.cached(), damaged).unwrap();
        assert_eq!(workspace.run(&[]), first);
        assert_eq!(length(), stored.len());
    }
    // an impossible cache directory, and a user without a home directory
    let file = workspace.path("a/main.tf");
    assert_eq!(workspace.run(&[("XDG_CACHE_HOME", &file)]), first);
    let nowhere = Path::new("");
    assert_eq!(
        workspace.run(&[("XDG_CACHE_HOME", nowhere), ("HOME", nowhere)]),
        first
    );
    // several runs in parallel
    std::thread::scope(|scope| {
        fs::remove_file(workspace.cached()).unwrap();
        let runs = [(); 8].map(|()| scope.spawn(|| workspace.run(&[])));
        for run in runs {
            assert_eq!(run.join().unwrap(), first);
        }
    });
    assert_eq!(length(), stored.len());
}

#[cfg(unix)]
#[test]
fn the_cache_is_private_and_omits_a_state_that_is_too_new() {
    use std::os::unix::fs::MetadataExt as _;

    let workspace = Workspace::new();
    let cached_stacks = || {
        let bytes = fs::read(workspace.cached()).unwrap();
        let text = String::from_utf8_lossy(&bytes);
        ["a", "b"].map(|stack| text.contains(&format!("{stack}/terraform.tfstate")))
    };
    // A time in the future is too new on a slow machine too.
    let state = File::open(workspace.path("b/terraform.tfstate")).unwrap();
    state
        .set_modified(SystemTime::now() + Duration::from_secs(3600))
        .unwrap();
    let first = workspace.run(&[]);
    assert_eq!(cached_stacks(), [true, false]);
    let before = workspace.cached().metadata().unwrap();

    state.set_modified(an_hour_ago()).unwrap();
    wait_until_cacheable();
    assert_eq!(workspace.run(&[]), first);
    assert_eq!(cached_stacks(), [true, true]);

    let file = workspace.cached().metadata().unwrap();
    let directory = workspace.cached().parent().unwrap().metadata().unwrap();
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

fn table_state() -> String {
    indoc! {r#"
        {"version": 4, "serial": 1, "lineage": "t", "resources": [{"mode": "managed",
            "type": "aws_dynamodb_table", "name": "t",
            "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]", "instances": [{"attributes":
            {"arn": "arn:aws:dynamodb:eu-west-1:111122223333:table/t", "name": "t", "hash_key": "id"}}]}]}"#}
        .to_owned()
}

#[cfg(unix)]
#[test]
fn a_stack_that_loses_data_is_planned_only_after_its_edit() {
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
fn the_cached_advice_for_lost_data_follows_the_files_that_git_ignores() {
    let workspace = Workspace::new();
    workspace.write("b/main.tf", "provider \"aws\" {}\n");
    workspace.write("b/terraform.tfstate", &table_state());
    wait_until_cacheable();
    for (ignored, has_fix) in [("", true), ("b/*.tf\n", false), ("", true)] {
        workspace.write(".gitignore", ignored);
        let report = String::from_utf8(workspace.check_json().stdout).unwrap();
        assert!(report.contains("data-loss"), "{report}");
        assert_eq!(report.contains("Keep the object"), has_fix, "{report}");
    }
}

#[cfg(unix)]
#[test]
fn a_stack_that_lists_a_directory_is_planned_only_after_a_new_file() {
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
        // Its fixes plan the cached stack.
        workspace.check_json();
    }
}

#[cfg(unix)]
#[test]
fn a_second_report_plans_only_the_stacks_of_a_duplicate() {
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

    // The fix that reads the object here writes a `removed` block.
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
fn a_new_resource_is_compared_with_a_lost_one_only_after_an_edit() {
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
