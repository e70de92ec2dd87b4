//! Tests for the optimizations that keep a workspace with many stacks fast and small: postponing
//! and caching work, shortening reports, and packing resources in memory. The tests check that
//! these take effect, and that no finding is lost or goes stale.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is a resource address followed by
//! its attributes, as in `arn=…` or `.name=…`. `aws_x` stands for any resource type without special
//! rules.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, Finding, list_fixes, run};
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// The number of stacks, which exceeds limits such as `MAX_ACTIVE_STACKS` that enable the
/// optimizations.
const STACK_COUNT: usize = 70;

const NOTIFICATION: &str = indoc! {r#"
    resource "aws_s3_bucket_notification" "n" {
      bucket = "uploads"
    }
"#};
const NOTIFICATION_STATE: &str = "aws_s3_bucket_notification.n .bucket=uploads\n";

/// Repeats `files` for the stacks `s00`, `s01` and so on, replacing `NAME` with each stack's name.
fn stacks(files: &str) -> String {
    Vec::from_iter((0..STACK_COUNT).map(|it| files.replace("NAME", &format!("s{it:02}")))).concat()
}

/// Returns stacks that all conflict, because a bucket can only have one notification configuration.
fn notifications() -> String {
    stacks(&formatdoc! {"
        #- NAME/main.tf
        {NOTIFICATION}#- NAME/terraform.tfstate
        {NOTIFICATION_STATE}"})
}

fn findings(snapshot: &Snapshot) -> Vec<Finding> {
    run(snapshot, &Settings::default())
}

/// A workspace whose findings are updated incrementally, as they are in an editor.
struct EditSession {
    fixture: Fixture,
    workspace: Workspace,
    analyzer: Analyzer,
    findings: CheckRunner,
}

impl EditSession {
    fn new(files: &str) -> Self {
        let fixture = Fixture::new(files);
        let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
        let findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Settings::default());
        Self {
            fixture,
            workspace,
            analyzer,
            findings,
        }
    }

    /// Replaces a file's content in the editor, and returns two things: the snippets of that file
    /// that are underlined right away, and the number of findings in the workspace once typing
    /// pauses. Also asserts that the findings after the pause match a fresh analysis.
    fn edit(&mut self, file: &str, text: &str) -> (Vec<String>, usize) {
        let path = self.fixture.path(file);
        self.workspace.open_document(&path, Source::new(text));
        let (snapshot, diff) = self.analyzer.update(&mut self.workspace);
        self.findings
            .update_single_stack(&snapshot, &diff, &Settings::default());
        let shown = self
            .findings
            .by_file()
            .in_file(&path)
            // Computing the fixes must not panic while the findings are only partly updated.
            .inspect(|it| _ = it.fixes(&snapshot));
        let underlined = shown
            .map(|it| text[it.location.span.range()].to_owned())
            .collect();

        self.findings.update_cross_stack(&snapshot);
        std::fs::write(&path, text).unwrap();
        let fresh = CheckRunner::new(&self.fixture.snapshot(), &Default::default()).into_vec();
        // `unused-var-file` is only reported for edited files, which a fresh analysis doesn't know.
        let updated = self
            .findings
            .by_file()
            .all()
            .filter(|it| it.code != "unused-var-file");
        assert_eq!(Vec::from_iter(updated.cloned()), fresh);
        (underlined, fresh.len())
    }
}

#[test]
fn conflict_among_many_stacks_lists_all_the_others_in_each_finding() {
    let fixture = Fixture::new(&notifications());
    let found = findings(&fixture.snapshot());

    assert_eq!(found.len(), STACK_COUNT);
    assert_eq!(
        found[1].text.title,
        "This setting is also managed by stacks `s00`, `s02` and 67 more"
    );
    for finding in &found {
        let other_stacks = finding.listed_consumers().unwrap();
        assert_eq!(other_stacks.len(), STACK_COUNT - 1);
        assert!(
            other_stacks
                .iter()
                .all(|it| it.location.as_ref().unwrap().path != finding.location.path)
        );
    }
}

#[test]
fn conflict_in_a_module_shared_by_many_stacks_is_reported_once() {
    let callers = stacks(&formatdoc! {r#"
        #- NAME/main.tf
        module "m" {{
          source = "../m"
        }}
        #- NAME/terraform.tfstate
        module.m.{NOTIFICATION_STATE}"#});
    let fixture = Fixture::new(&format!("{callers}#- m/main.tf\n{NOTIFICATION}"));

    // A finding's `parties` are the resources that it is about, which here means one per stack.
    let stacks_per_finding = Vec::from_iter(
        findings(&fixture.snapshot())
            .iter()
            .map(|it| it.parties.len()),
    );
    assert_eq!(stacks_per_finding, [STACK_COUNT]);
}

#[test]
fn conflict_among_many_stacks_is_only_recomputed_when_typing_pauses() {
    let mut session = EditSession::new(&notifications());
    let header = vec![r#"resource "aws_s3_bucket_notification" "n""#.to_owned()];

    // The underline moves down with the block.
    assert_eq!(
        session.edit("s03/main.tf", &format!("# ä\n{NOTIFICATION}")),
        (header.clone(), STACK_COUNT)
    );
    // The ignore comment leaves the underline in place until the pause, which removes the finding.
    let ignored = format!("# gantrycd:resource-identity: ignore=true\n{NOTIFICATION}");
    assert_eq!(
        session.edit("s03/main.tf", &ignored),
        (header, STACK_COUNT - 1)
    );
}

#[test]
fn report_limits_how_often_it_repeats_a_fix_that_updates_every_consumer_of_an_output() {
    let readers = stacks(indoc! {r#"
        #- NAME/main.tf
        terraform {
          backend "local" {}
        }
        data "terraform_remote_state" "net" {
          backend = "local"
          config  = { path = "../net/terraform.tfstate" }
        }
        output "vpc" {
          value = data.terraform_remote_state.net.outputs.vpc_id
        }
    "#});
    // `net` renames its output `vpc_id`, which all the other stacks read.
    let owner = indoc! {r#"
        #- net/main.tf
        output "main_vpc_id" {
          value = "x"
        }
        #- net/terraform.tfstate
        {"version": 4, "serial": 1, "lineage": "n", "outputs": {"vpc_id": {"value": "x", "type": "string"}}, "resources": []}
    "#};
    let fixture = Fixture::new(&(readers + owner));
    let snapshot = fixture.snapshot();
    let found = findings(&snapshot);

    // The number of edits in each finding's first fix, as a report lists them.
    let edits = Vec::from_iter(
        list_fixes(&snapshot, &found)
            .by_finding
            .iter()
            .map(|it| it[0].edits.len()),
    );
    // There is one finding at the output and one at each consumer. To keep the report small, only
    // the first two fixes edit every consumer, and each of the rest only edits its own.
    assert_eq!(
        edits,
        [&[STACK_COUNT; 2][..], &[1; STACK_COUNT - 1]].concat()
    );
    // An editor offers the full fix even at the last consumer.
    assert_eq!(
        found[STACK_COUNT].fixes(&snapshot)[0].edits.len(),
        STACK_COUNT
    );
}

/// A stack whose realm tag, which separates objects with equal IDs, is set to the expression
/// `VALUE`.
const REALM_FROM: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }
    resource "aws_sqs_queue" "q" {
      tags = { "gantrycd:resource-identity-realm" = VALUE }
    }
"#};

#[test]
fn malformed_realm_in_two_identical_yaml_files_is_tracked_separately_for_each_file() {
    // A YAML map from each stack to its realm. That of `s07` is changed to `shared by-all`, which
    // is malformed because it contains a space.
    let table = stacks("NAME:\n  realm: shared-by-all\n")
        .replace("s07:\n  realm: shared-", "s07:\n  realm: shared ");
    let reader = |file: &str| {
        REALM_FROM.replace(
            "VALUE",
            &format!(r#"yamldecode(file("../{file}")).NAME.realm"#),
        )
    };
    // `a.yaml` and `b.yaml` both contain that map. Stacks such as `s07` take their realm from the
    // first, and stacks such as `s07-copy` from the second.
    let [a, b] = ["a.yaml", "b.yaml"].map(reader);
    let readers = stacks(&format!("#- NAME/main.tf\n{a}#- NAME-copy/main.tf\n{b}"));
    let fixture = Fixture::new(&format!("{readers}#- a.yaml\n{table}#- b.yaml\n{table}"));
    let paths = || {
        Vec::from_iter(
            findings(&fixture.snapshot())
                .iter()
                .map(|it| it.location.path.to_path_buf()),
        )
    };

    // Each file has its own finding, and correcting one leaves the other.
    assert_eq!(paths(), [fixture.path("a.yaml"), fixture.path("b.yaml")]);
    std::fs::write(fixture.path("a.yaml"), table.replace("shared ", "shared-")).unwrap();
    assert_eq!(paths(), [fixture.path("b.yaml")]);
}

#[test]
fn editing_a_tfvars_file_updates_every_stack_that_may_use_it() {
    let stack = indoc! {r#"
        terraform {
          backend "s3" {
            bucket = "states"
            key    = "NAME"
          }
        }
        variable "name" {
          default = "files"
        }
        resource "aws_s3_bucket" "b" {
          bucket = var.name
        }
        provider "aws" {
          region = "eu-west-1"
        }
    "#};
    let [a, b] = ["a", "b"].map(|name| stack.replace("NAME", name));
    let mut session = EditSession::new(&formatdoc! {"
        #- a/main.tf
        {a}#- a/terraform.tfvars
        #- b/main.tf
        {b}#- values/prod.tfvars
    "});

    // Both stacks default to the bucket name `files`, which is a duplicate with one finding in
    // each. Each step is the file to edit, its new text, and the number of findings afterwards.
    for (file, text, duplicates) in [
        ("a/terraform.tfvars", "name = \"own\"\n", 0),
        ("a/terraform.tfvars", "name = \"files\"\n", 2),
        // A stray file that sets `name` may belong to either stack, so the default is no longer
        // trusted.
        ("values/prod.tfvars", "name = \"other\"\n", 0),
        // Neither stack declares `names`, so the file doesn't affect them.
        ("values/prod.tfvars", "names = \"other\"\n", 2),
    ] {
        assert_eq!(session.edit(file, text).1, duplicates, "{file}: {text}");
    }
}

/// Lists the stacks that have unpacked resource instances ("rows"), with the number for each. To
/// save memory, instances are normally kept packed in a compact encoding.
fn unpacked_rows(snapshot: &Snapshot) -> Vec<(&str, usize)> {
    let stacks = snapshot.stacks.iter_lazy();
    let counts = stacks.map(|stack| (&*stack.name, stack.unpacked_row_count()));
    Vec::from_iter(counts.filter(|(_, count)| *count > 0))
}

#[test]
fn only_duplicates_and_the_last_edited_stack_are_kept_unpacked_in_memory() {
    const CODE: &str = indoc! {r#"

        resource "aws_sqs_queue" "own" { count = 19 }
        resource "aws_sqs_queue" "shared" {}
        module "m" { source = "../m" }
    "#};
    const ARN: &str = "arn=arn:aws:sqs:eu-west-1:111122223333:NAME";
    let own = (0..19).map(|index| format!("aws_sqs_queue.own[{index}] {ARN}-{index}\n"));
    let rows = String::from_iter(own) + &format!("aws_sqs_queue.shared {ARN}-shared\n");
    let files = stacks(&format!(
        "#- NAME/main.tf{CODE}#- NAME/terraform.tfstate\n{rows}"
    ));
    // Each stack has 20 queues. Give one in `s01` the same ARN as one in `s00`.
    let files = files.replace("s01-shared", "s00-shared") + "#- m/main.tf\nlocals {}\n";
    let mut session = EditSession::new(&files);
    let snapshot = |session: &mut EditSession| session.analyzer.update(&mut session.workspace).0;
    let shared = [("s00", 1), ("s01", 1)];

    let initial = snapshot(&mut session);
    assert_eq!(findings(&initial).len(), 2);
    assert_eq!(unpacked_rows(&initial), shared);

    // Editing a stack unpacks all 20 of its queues, until another stack is edited.
    for stack in ["s05", "s06"] {
        session.edit(&format!("{stack}/main.tf"), &format!("# edited{CODE}"));
        let expected = [&shared[..], &[(stack, 20)]].concat();
        assert_eq!(unpacked_rows(&snapshot(&mut session)), expected);
    }
    // An edit that affects every stack leaves none of them unpacked, apart from the duplicates.
    session.edit("m/main.tf", "locals { a = 1 }\n");
    assert_eq!(unpacked_rows(&snapshot(&mut session)), shared);
}

const TOPIC_ARN_PREFIX: &str = "arn:aws:sns:eu-west-1:111122223333:";

/// Returns stacks that each destroy a topic named after the stack.
fn destroyed_topics() -> String {
    stacks(&formatdoc! {"
        #- NAME/main.tf
        locals {{}}
        #- NAME/terraform.tfstate
        aws_sns_topic.t arn={TOPIC_ARN_PREFIX}NAME
    "})
}

#[test]
fn reference_to_one_of_many_destroyed_topics_is_reported_as_its_arn_is_typed() {
    let consumer = indoc! {"
        #- consumer/main.tf
        locals {}
        #- consumer/terraform.tfstate
        aws_x.old untaggable
    "};
    let mut session = EditSession::new(&(destroyed_topics() + consumer));
    // Each step is a name being typed and the number of findings. Only `s42` and `s43` exist.
    for (name, count) in [("s4", 0), ("s42", 1), ("s43", 1), ("s431", 0)] {
        let text = format!(r#"resource "aws_x" "n" {{ topic_arn = "{TOPIC_ARN_PREFIX}{name}" }}"#);
        assert_eq!(session.edit("consumer/main.tf", &text).1, count, "{name}");
    }
}

#[test]
fn lookup_of_a_destroyed_kms_alias_is_reported_among_many_destroyed_objects() {
    const KMS: &str = "arn:aws:kms:eu-west-1:111122223333";
    const READER: &str = r#"data "aws_kms_key" "k" { key_id = "alias/app" }"#;
    // `owner` keeps the key, but no longer declares the alias through which `reader` finds it.
    let key = format!("arn={KMS}:key/1234abcd-12ab-34cd-56ef-1234567890ab");
    let mut session = EditSession::new(&formatdoc! {r#"
        {}
        #- owner/main.tf
        resource "aws_kms_key" "k" {{}}
        #- owner/terraform.tfstate
        aws_kms_key.k {key}
        aws_kms_alias.a arn={KMS}:alias/app .name=alias/app
        #- reader/main.tf
        {READER}
        #- reader/terraform.tfstate
        data.aws_kms_key.k {key} .key_id=alias/app
    "#, destroyed_topics()});
    // Deleting the data source clears the finding, and restoring it brings the finding back.
    for (text, count) in [("locals {}", 0), (READER, 1)] {
        assert_eq!(session.edit("reader/main.tf", text).1, count, "{text}");
    }
}

#[test]
fn adding_a_terraform_version_file_invalidates_a_stack_that_already_detected_its_tool() {
    let fixture = Fixture::new(indoc! {"
        #- a/main.tf
        locals {}
        #- a/terraform.tfstate
        aws_x.x untaggable
    "});
    let snapshot = fixture.snapshot();
    // This looks for a version file to tell Terraform from OpenTofu, and finds none. It is called
    // on a temporary copy of the stack, but the original must remember the answer too.
    assert_eq!(snapshot.stacks.plan_at(0).temporary().declared_tool(), None);
    // Adding the file changes that answer, so the stack must report that it is out of date.
    std::fs::write(fixture.path("a/.terraform-version"), "1.5.0").unwrap();
    assert!(!snapshot.stacks.plan_at(0).suits_current_toolchain());
}
