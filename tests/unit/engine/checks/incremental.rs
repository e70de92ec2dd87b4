//! Tests that findings which are updated incrementally after random edits equal those of a full
//! run.
//!
//! As in an editor, there are two updates: the *single-stack* one follows every edit, and the
//! *cross-stack* one, which compares stacks, waits for a pause in typing. The only test is at the
//! end of the file. The constants before it are raw material, chosen so that the edits eventually
//! trigger every check. Their details don't matter otherwise.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is a resource address followed by
//! its attributes (`arn=…`, `.NAME=…`) and tags (`id=…`, `realm=…`, `tag:KEY=…`).

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::{FileEncoding, Source};
use gantrycd_checks::{ALL, Check, CheckRunner, Finding, FindingsByFile, read_editor_settings};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::{are_slow_tests_on, full_or};
use indoc::indoc;
use serde_json::json;

/// The initial workspace. Some of its stacks share a module or a state, and three depend on each
/// other in a cycle. The one under `github.com/` is in another repository, which the workspace only
/// knows through the organization index, a database of stacks across repositories.
const STACKS: &str = indoc! {r#"
    #- gantrycd.hcl
    #- .github/settings.hcl
    variables = 1
    #- new-key/main.tf
    terraform {
      backend "s3" {
        bucket = "shop-states"
        key    = "live/jobs"
      }
    }
    #- .gantrycd/state/new-key.json
    {"version": 1, "name": "new-key",
     "backend": {"address": "s3:shop-states/jobs", "digest": "d245bb001c5502fc71882563e6b15505"},
     "resources": [{"address": "aws_sqs_queue.jobs", "provider": "aws", "attributes": {}}]}
    #- a/main.tf
    module "m" {
      source = "../m"
    }
    resource "aws_sqs_queue" "q" {}
    data "aws_vpc" "v" {}
    #- a/terraform.tfstate
    output.id
    module.m.aws_s3_bucket.b arn=arn:aws:s3:::one
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/a
    data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/b
    aws_subnet.s arn=arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-0123456789abcdef0 tag:Tier=app
    #- b/main.tf
    module "m" {
      source = "../m"
    }
    resource "aws_sqs_queue" "q" {}
    data "aws_vpc" "v" {}
    #- b/terraform.tfstate
    module.m.aws_s3_bucket.b arn=arn:aws:s3:::one
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:r
    aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/b
    data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/c
    #- c/main.tf
    data "aws_vpc" "v" {}
    resource "aws_vpc" "v" {}
    resource "aws_subnet" "s" {}
    resource "aws_s3_bucket_policy" "s" {}
    resource "google_folder_iam_member" "g" {}
    #- c/terraform.tfstate
    aws_subnet.s .vpc_id=a
    aws_s3_bucket_policy.s .bucket=one
    google_folder_iam_member.g .folder=1 .role=r .member=m
    aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/c
    data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/a
    aws_iam_policy.one arn=arn:aws:iam::111122223333:policy/p
    aws_iam_policy.two arn=arn:aws:iam::111122223333:policy/p
    #- d/main.tf
    terraform {
      backend "s3" {}
    }
    module "m" {
      source = "../m"
    }
    #- e/main.tf
    resource "aws_sqs_queue" "q" {}
    resource "aws_autoscaling_group" "g" {}
    #- e/terraform.tfstate
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:000000000000:q all-realm=dev
    aws_autoscaling_group.g arn=arn:aws:autoscaling:eu-west-1:000000000000:g untaggable
    #- f/terraform.tfstate
    aws_sqs_queue.f arn=arn:aws:sqs:eu-west-1:111122223333:q realm=devs
    #- search/main.tf
    data "aws_subnets" "s" { tags = { Tier = "app" } }
    data "aws_subnet" "s" { id = "subnet-0123456789abcdef0" }
    #- search/terraform.tfstate
    data.aws_subnets.s .ids[]=subnet-0123456789abcdef0 tag:Tier=app
    #- unit/main.tf
    resource "aws_vpc" "v" {}
    #- unit/terragrunt.hcl
    dependencies { paths = ["../gone"] }
    #- z/main.tf
    terraform {
      backend "local" { path = "../b/terraform.tfstate" }
    }
    resource "aws_sqs_queue" "z" {
      name = data.terraform_remote_state.a.outputs.id
    }
    data "terraform_remote_state" "a" {
      backend = "local"
      config  = { path = "../a/terraform.tfstate" }
    }
    #- github.com/acme/payments/p/main.tf
    data "aws_sqs_queue" "r" {
      name = "r"
    }
    resource "google_folder_iam_binding" "g" {
      folder  = "1"
      role    = "r"
      members = []
    }
    resource "aws_vpc" "v" {}
    resource "aws_s3_bucket_policy" "p" {}
    resource "aws_subnet" "s" {}
    #- github.com/acme/payments/p/terraform.tfstate
    aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/b
    aws_s3_bucket_policy.p .bucket=one
    aws_subnet.s .vpc_id=a
    google_folder_iam_binding.g .folder=1 .role=r
    data.aws_sqs_queue.r arn=arn:aws:sqs:eu-west-1:111122223333:r
    #- m/main.tf
    resource "aws_s3_bucket" "b" {
      tags = local.tags
    }
    locals {
      tags = {}
    }
"#};

/// Snippets that the random edits insert. Each causes a finding, alone or together with another.
const SNIPPETS: &[&str] = &[
    "",
    // Syntax errors.
    "}",
    "\"",
    // Ignore and `allow` comments.
    "# gantrycd:resource-identity: ignore=true",
    indoc! {"
        # gantrycd:resource-identity: ignore=yes
        # gantrycd-ls: allow duplicate-identity, bare-null, typo"},
    indoc! {r#"
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "v" {}"#},
    indoc! {r#"
        # gantrycd:resource-identity: ignore=true
        resource "aws_iam_policy_attachment" "p" {}"#},
    // Valid and invalid uses of gantrycd's identity and realm tags.
    indoc! {r#"
        locals {
          tags = { "gantrycd:resource-identity-realm" = "not a realm" }
        }"#},
    indoc! {r#"
        locals {
          tags = { "gantrycd:resource-identity-realm" = null }
        }"#},
    indoc! {r#"
        resource "aws_s3_bucket" "b" {
          tags = local.tags
        }"#},
    indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = {
            "gantrycd:resource-identity-realm" = "devs"
          }
        }"#},
    indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:realm" = "x" }
        }"#},
    indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity" = null }
        }"#},
    indoc! {r#"
        resource "aws_sqs_queue" "q" {
          tags = { "gantrycd:resource-identity" = var.secret }
        }
        variable "secret" {
          sensitive = true
          default = "x"
        }"#},
    indoc! {r#"
        resource "aws_sqs_queue" "q" {
          count = 2
          tags = { "gantrycd:resource-identity" = "n" }
        }
        resource "aws_vpc" "many" {
          count = 1e6
        }"#},
    indoc! {r#"
        resource "aws_autoscaling_group" "g" {
          tags = { "gantrycd:resource-identity" = "n" }
        }"#},
    // Provider configurations.
    indoc! {r#"
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "dev" }
          }
        }
        resource "aws_autoscaling_group" "g" {}"#},
    indoc! {r#"
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "d/v" }
          }
        }"#},
    indoc! {r#"
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = "x" }
          }
        }"#},
    indoc! {r#"
        provider "aws" {
          endpoints {
            sqs = "http://localhost:4566"
          }
        }"#},
    indoc! {r#"
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "dev" }
          }
          ignore_tags {
            key_prefixes = ["gantrycd:"]
          }
        }"#},
    indoc! {r#"
        terraform {
          required_providers {
            aws = { source = "acme/aws" }
          }
        }"#},
    indoc! {r#"
        module "m" {
          source = "../m"
        }"#},
    // New names, and objects that are destroyed or forgotten.
    indoc! {r#"
        resource "aws_s3_bucket" "new" {
          bucket = "one"
        }"#},
    indoc! {r#"
        resource "aws_s3_bucket" "b" {
          bucket = "two"
        }"#},
    indoc! {r#"
        resource "aws_iam_policy" "new" {
          name = "p"
        }"#},
    indoc! {r#"
        import {
          to = aws_iam_policy.new
          id = "arn:aws:iam::111122223333:policy/p"
        }"#},
    indoc! {"
        removed {
          from = aws_sqs_queue.q
          lifecycle {
            destroy = false
          }
        }"},
    // Resources that overlap with a different resource in another stack.
    indoc! {r#"
        resource "aws_s3_bucket_policy" "p" {
          bucket = "one"
        }"#},
    indoc! {r#"
        resource "aws_s3_bucket_policy" "q" {
          bucket = aws_s3_bucket.b.id
        }"#},
    indoc! {r#"
        resource "google_folder_iam_binding" "g" {
          folder = "1"
          role = "r"
          members = []
        }"#},
    // An output and its consumer.
    indoc! {r#"
        output "id" {
          value = 1
        }"#},
    indoc! {r#"
        data "terraform_remote_state" "a" {
          backend = "local"
          config = { path = "../a/terraform.tfstate" }
        }
        locals {
          id = data.terraform_remote_state.a.outputs.id
        }"#},
    // Data sources, some of which are already in the state.
    indoc! {r#"
        data "aws_vpc" "v" {
          arn = "arn:aws:ec2:eu-west-1:111122223333:vpc/a"
        }"#},
    indoc! {r#"
        data "aws_vpc" "v" {
          arn = "arn:aws:ec2:eu-west-1:111122223333:vpc/c"
        }"#},
    indoc! {r#"
        data "aws_vpc" "w" {
          arn = "arn:aws:ec2:eu-west-1:111122223333:vpc/a"
        }"#},
    indoc! {r#"
        data "aws_vpc" "w" {
          arn = "arn:aws:ec2:eu-west-1:111122223333:vpc/b"
        }"#},
    indoc! {r#"
        data "aws_vpc" "x" {
          count = 2
          arn   = "arn:aws:ec2:eu-west-1:111122223333:vpc/c"
        }"#},
    indoc! {r#"
        resource "aws_vpc" "v" {
          tags = { "gantrycd:resource-identity-realm" = "dev" }
        }
        data "aws_vpc" "v" {}"#},
];

/// Random contents for `gantrycd.hcl`.
const SETTINGS: &[&str] = &[
    "",
    indoc! {r#"
        checks {
          duplicate-identity = "hint"
        }"#},
    indoc! {r#"
        checks {
          malformed-realm = "off"
          lonely-realm = { exclude = ["a/**"] }
        }"#},
    "chekcs {}",
    r#"variables = { secret = "y" }"#,
];

/// Random contents for a state file.
const STATES: &[&str] = &[
    indoc! {"
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
        aws_autoscaling_group.g arn=arn:aws:autoscaling:eu-west-1:000000000000:g untaggable
    "},
    indoc! {"
        aws_iam_policy_attachment.p untaggable
        aws_sqs_queue.n id=n
        aws_vpc.v id=v realm=devs
    "},
    indoc! {"
        data.aws_vpc.v arn=arn:aws:ec2:eu-west-1:111122223333:vpc/b
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:000000000000:q
    "},
];

/// A random number generator with a fixed seed.
struct SeededRandom(u64);

impl SeededRandom {
    /// Returns a number in `0..n`, from a linear congruential generator.
    fn below(&mut self, n: usize) -> usize {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % n
    }

    fn pick<'a, T: ?Sized>(&mut self, all: &[&'a T]) -> &'a T {
        all[self.below(all.len())]
    }
}

/// A workspace that is edited at random and analyzed incrementally.
struct EditedWorkspace {
    fixture: Fixture,
    workspace: Workspace,
    analyzer: Analyzer,
    random: SeededRandom,
    editor_settings: Settings,
}

impl EditedWorkspace {
    /// Changes a document, a setting or a state. Most changes are small edits.
    fn apply_random_change(&mut self) {
        let directory = self.random.pick(&["a", "b", "c", "d", "e", "m"]);
        let main = self.fixture.path(&format!("{directory}/main.tf"));
        match self.random.below(20) {
            // Edit the file in the editor.
            0..12 => {
                let text = std::fs::read_to_string(&main).unwrap_or_default();
                let text = self.random_edit(&text);
                std::fs::write(&main, &text).unwrap();
                self.workspace.open_document(&main, Source::new(&text));
                return;
            }
            12 => self.workspace.close_document(&main),
            // Change `gantrycd.hcl`.
            13 => {
                let settings = self.random.pick(SETTINGS);
                std::fs::write(self.fixture.path("gantrycd.hcl"), settings).unwrap();
            }
            // Change a check's severity in the editor's settings.
            14 => {
                let level = self.random.pick(&["warning", "off", "hint"]);
                let code = self
                    .random
                    .pick(&["bare-null", "dependency-cycle", "syntax"]);
                self.editor_settings =
                    read_editor_settings(&json!({ "checks": { code: level } })).0;
            }
            // Replace or corrupt a state.
            15 | 16 => {
                let state = gantrycd_support::fixture::state_json("x", self.random.pick(STATES));
                self.write_state(directory, &state);
            }
            17 => self.write_state(directory, "{"),
            // Delete an extra file, or create it if it is missing.
            18 => {
                let other =
                    self.fixture
                        .path(self.random.pick(&["a/more.tf", "m/more.tf", "g/main.tf"]));
                if std::fs::remove_file(&other).is_err() {
                    std::fs::create_dir_all(other.parent().unwrap()).unwrap();
                    let text = self.random.pick(SNIPPETS);
                    // Terraform can't read UTF-16, so some of these files cause a finding.
                    let encoding = match text.len() % 3 {
                        0 => FileEncoding::Utf16Le,
                        _ => FileEncoding::Utf8,
                    };
                    std::fs::write(other, encoding.encode(text.as_bytes()).unwrap()).unwrap();
                }
            }
            // Empty the file on disk.
            _ => _ = std::fs::write(&main, ""),
        }
        self.workspace.reload();
    }

    fn write_state(&self, directory: &str, text: &str) {
        let path = self.fixture.path(&format!("{directory}/terraform.tfstate"));
        std::fs::write(path, text).unwrap();
    }

    /// Returns `text` with a random snippet added, a line removed or replaced, or its end cut off.
    /// Sometimes it returns only new snippets.
    fn random_edit(&mut self, text: &str) -> String {
        let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
        let new = format!("{}\n", self.random.pick(SNIPPETS));
        let at = self.random.below(lines.len() + 1);
        match (self.random.below(9), lines.len()) {
            // Replace the whole file.
            (6.., _) => {
                let blocks = 1 + self.random.below(4);
                return (0..blocks)
                    .map(|_| format!("{}\n", self.random.pick(SNIPPETS)))
                    .collect();
            }
            // Prepend or append the snippet.
            (0, _) => return [&*new, text].concat(),
            (1, _) => return [text, &*new].concat(),
            // Remove or replace a line, if there is one.
            (2, 1..) => _ = lines.remove(at.min(lines.len() - 1)),
            (3, 1..) => {
                let at = at.min(lines.len() - 1);
                lines[at] = &new;
            }
            // Cut the file off, as if it were still being typed.
            (4, _) => return text[..self.random.below(text.len() + 1)].to_owned(),
            _ => lines.insert(at, &new),
        }
        lines.concat()
    }
}

fn is_cross_stack(finding: &Finding) -> bool {
    Check::by_code(finding.code).is_some_and(Check::is_cross_stack)
}

/// Whether `finding` comes from a single-stack check, but can still be changed or removed by the
/// cross-stack update. A duplicate can supersede `declaration-does-not-reach`, and comparing stacks
/// can add to `analysis-limit`.
fn may_change_in_cross_stack_update(finding: &Finding) -> bool {
    ["declaration-does-not-reach", "analysis-limit"].contains(&finding.code)
}

/// Returns the files whose diagnostics must be sent to the editor again: those whose findings
/// differ between `before` and `after`, and those that shared a finding with one of the
/// `edited_files`.
fn changed_files(
    before: &FindingsByFile,
    after: &FindingsByFile,
    edited_files: &BTreeSet<Arc<Path>>,
) -> BTreeSet<Arc<Path>> {
    let all_files = before.files().chain(after.files()).map(|(path, _)| path);
    let changed = all_files.filter(|path| {
        let is_in_edited_file = |finding| {
            edited_files
                .iter()
                .any(|edited| before.list(edited).contains(finding))
        };
        before.list(path) != after.list(path) || before.list(path).iter().any(is_in_edited_file)
    });
    changed.cloned().collect()
}

#[test]
fn findings_updated_after_random_edits_equal_those_of_a_fresh_run() {
    let fixture = Fixture::new(STACKS);
    let mut edited = EditedWorkspace {
        workspace: fixture.workspace(),
        analyzer: Analyzer::default(),
        fixture,
        random: SeededRandom(7),
        editor_settings: Settings::default(),
    };
    let (mut previous_snapshot, _) = edited.analyzer.update(&mut edited.workspace);
    let mut findings = CheckRunner::new(&previous_snapshot, &edited.editor_settings);
    // Clear the list of changed files, so that each step sees only its own changes.
    findings.take_changed();
    let mut seen_codes = BTreeSet::new();
    // Make 400 edits if the slow tests are on, and 25 otherwise.
    for step in 0..full_or(400, 25) {
        let before_edit = findings.by_file().clone();
        edited.apply_random_change();
        // Every 25 steps, load what the organization index knows about the other repository. Every
        // fourth time, act as if the index had been turned off.
        if step % 25 == 0 {
            let facts = edited
                .fixture
                .index_facts(&previous_snapshot)
                .filter(|_| step % 100 != 75);
            facts
                .unwrap_or_default()
                .apply(&mut edited.workspace, &mut edited.analyzer);
        }
        let (snapshot, change) = edited.analyzer.update(&mut edited.workspace);
        let full_run: Vec<_> = CheckRunner::new(&snapshot, &edited.editor_settings)
            .by_file()
            .all()
            .cloned()
            .collect();
        previous_snapshot = snapshot.clone();

        // After the single-stack update, the findings that don't depend on other stacks are final.
        findings.update_single_stack(&snapshot, &change, &edited.editor_settings);
        let is_final = |it: &&Finding| !is_cross_stack(it) && !may_change_in_cross_stack_update(it);
        let updated = Vec::from_iter(findings.by_file().all().filter(is_final));
        let expected = Vec::from_iter(full_run.iter().filter(is_final));
        assert_eq!(updated, expected, "single stack, step {step}");
        // Cross-stack findings may lag behind, but never in a file that was just edited.
        for path in &change.files {
            let stale = findings
                .by_file()
                .in_file(path)
                .find(|it| !full_run.contains(it) && !may_change_in_cross_stack_update(it));
            assert!(stale.is_none(), "step {step}: {stale:#?}");
        }

        // The runner must report exactly the files whose diagnostics need to be published again.
        let after_single_stack = findings.by_file().clone();
        assert_eq!(
            findings.take_changed(),
            changed_files(&before_edit, &after_single_stack, &change.files),
            "single stack, step {step}"
        );

        // The cross-stack update waits for a pause in typing, which follows every third edit here.
        if step % 3 > 0 {
            continue;
        }
        findings.update_cross_stack(&snapshot);
        let found: Vec<_> = findings.by_file().all().cloned().collect();
        assert_eq!(found, full_run, "step {step}");
        let changed = changed_files(&after_single_stack, findings.by_file(), &BTreeSet::new());
        assert_eq!(findings.take_changed(), changed, "step {step}");
        seen_codes.extend(found.iter().map(|it| it.code));
    }
    // Make sure that the edits triggered every check, except those that compare two revisions.
    let needs_two_revisions = ["branch-behind", "unchecked-module", "unused-var-file"];
    let unseen: Vec<_> = ALL
        .iter()
        // Checks that read only one file all rerun together, so they needn't each be triggered.
        .filter(|it| !it.needs_no_stack())
        .map(|it| it.code)
        .filter(|it| !seen_codes.contains(it) && !needs_two_revisions.contains(it))
        .collect();
    // Without the slow tests, there are too few edits to trigger every check.
    assert!(unseen.is_empty() || !are_slow_tests_on(), "{unseen:?}");
}
