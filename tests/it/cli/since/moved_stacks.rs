//! Tests for changes that point a whole stack at a different state address, such as a new backend
//! key. `abandoned-state` warns that its resources stay behind at the old address, and
//! `missing-stack` warns the stacks that still read from there.
//!
//! `TOPIC` and `BUCKET` declare the topic `sales` and the bucket `shop-logs`. `remote_state(KEY)`
//! reads the output `id` from the state with that backend key. Besides its `main.tf`, each stack
//! has a `setup.tf` that sets its AWS account and an S3 backend whose key is the stack's name. A
//! stack has no state until `import_state` caches one. `findings` runs `check` with the given
//! options, where a trailing `a` selects that stack, and lists `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};
use serde_json::json;

use super::{BUCKET, NOTHING, Repository, TOPIC, TOPIC_ARN, remote_state};

const ABANDONED: [&str; 1] = ["warning abandoned-state a"];
/// The line in `a/setup.tf` that sets the backend key.
const KEY: &str = r#"key    = "a""#;
const NEW_KEY: &str = r#"key = "live/a""#;

/// A Terragrunt root file that derives each unit's backend key from its directory.
const TERRAGRUNT_ROOT: &str = indoc! {r#"
    remote_state {
      backend  = "s3"
      generate = { path = "backend.tf", if_exists = "overwrite" }
      config   = { bucket = "states", key = path_relative_to_include(), region = "eu-west-1" }
    }
"#};

const TERRAGRUNT_UNIT: &str = indoc! {r#"
    include "root" {
      path = find_in_parent_folders("root.hcl")
    }
"#};

impl Repository {
    /// Caches a state that contains the topic, at the stack's current state address.
    fn import_topic(&self, stack: &str) {
        let attributes = json!({ "arn": TOPIC_ARN, "name": "sales" });
        self.import_state(stack, &[("aws_sns_topic.sales", attributes)]);
    }

    /// Moves the backend key of stack `a` into `dev.tfbackend` and `prod.tfbackend`, with these
    /// values.
    fn split_into_backend_files(&self, keys: [&str; 2]) {
        self.edit("a/setup.tf", KEY, "");
        for (name, key) in ["dev", "prod"].into_iter().zip(keys) {
            self.write(&format!("a/{name}.tfbackend"), format!("key = {key:?}\n"));
        }
    }

    /// Lists the `abandoned-state` findings of `check` with these options. Another `--only` in the
    /// options adds its code to the list.
    fn abandoned(&self, options: &str) -> Vec<String> {
        self.findings(&format!("--only=abandoned-state {options}"))
    }
}

#[test]
#[ignore = "slow"]
fn changed_backend_is_reported_until_the_state_has_been_migrated() {
    // Change the backend's key, its bucket or its type.
    for (old, new) in [(KEY, NEW_KEY), ("states", "other"), ("s3", "oss")] {
        for has_cached_state in [false, true] {
            let repository = Repository::new(&[("a", TOPIC), ("b", BUCKET)]);
            if has_cached_state {
                repository.import_topic("a");
            }
            repository.edit("a/setup.tf", old, new);
            assert_eq!(repository.findings("--since=HEAD a"), ABANDONED, "{new}");
            assert_eq!(repository.findings("--since=HEAD b"), NOTHING);
            // Without `--since`, only the cached state remembers the old address.
            assert_eq!(
                repository.findings("a").len(),
                usize::from(has_cached_state)
            );
            // Simulate the migration by caching the state at the new address.
            repository.import_topic("a");
            assert_eq!(repository.new_findings(), NOTHING, "{new}");
        }
    }
}

#[test]
fn unreadable_backend_block_is_not_mistaken_for_a_changed_backend() {
    let owner = format!("{TOPIC}\noutput \"id\" {{ value = 1 }}\n");
    let repository = Repository::new(&[("a", &owner), ("b", &remote_state("a"))]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state(
        "a",
        &[("aws_sns_topic.sales", topic), ("output.id", json!(1))],
    );
    let backend_findings =
        || repository.findings("--since=HEAD --only=missing-stack,abandoned-state");
    // The file is encrypted by git-crypt, and then has a syntax error.
    repository.write("a/setup.tf", "\0GITCRYPT\0");
    assert_eq!(backend_findings(), NOTHING);
    repository.write("a/setup.tf", "terraform {\n  backend \"s3\n");
    assert_eq!(backend_findings(), NOTHING);
    // An empty file can be read, so this time the backend is really gone.
    repository.write("a/setup.tf", "");
    assert_eq!(
        backend_findings(),
        [ABANDONED[0], "warning missing-stack b"]
    );
}

#[test]
fn empty_state_at_a_new_backend_key_confirms_that_resources_will_be_recreated() {
    let repository = Repository::new(&[("a", TOPIC)]);
    repository.edit("a/setup.tf", KEY, NEW_KEY);
    let text = repository.run("check --since=HEAD").out;
    assert!(
        text.contains("of stack `a` may create its resources"),
        "{text}"
    );
    repository.import_state("a", &[]);
    let text = repository.run("check --since=HEAD").out;
    assert!(
        text.contains("of stack `a` creates its resources"),
        "{text}"
    );
}

#[test]
fn changed_cloud_workspace_name_suggests_renaming_the_workspace() {
    for block in ["cloud", r#"backend "remote""#] {
        let setup = formatdoc! {r#"
            terraform {{
              {block} {{
                organization = "acme"
                workspaces {{ name = "old" }}
              }}
            }}
        "#};
        let repository = Repository::new(&[("a", TOPIC)]);
        repository.write("a/setup.tf", &setup);
        repository.commit();
        let check = || repository.run("check --since=HEAD");
        let advice = "help: rename the workspace `old` to `new`";

        // The workspace may already have been renamed in the service, so this passes until an empty
        // state shows that it wasn't.
        repository.write("a/setup.tf", setup.replace("old", "new"));
        let renamed = check();
        assert!(
            renamed.code == Some(0) && renamed.out.contains(advice),
            "{}",
            renamed.out
        );
        repository.import_state("a", &[]);
        let empty = check();
        assert!(
            empty.code == Some(1) && empty.out.contains(advice),
            "{}",
            empty.out
        );

        // Moving to another organization isn't a rename, so the advice is to copy the state.
        repository.write("a/setup.tf", setup.replace("acme", "other"));
        let moved = check();
        assert!(
            moved.code == Some(1)
                && moved
                    .out
                    .contains("no state for this stack, copy the state"),
            "{}",
            moved.out
        );
    }
}

#[test]
fn deleted_backend_block_fails_only_if_the_cached_state_contains_resources() {
    for has_cached_state in [false, true] {
        let repository = Repository::new(&[("a", TOPIC)]);
        if has_cached_state {
            repository.import_topic("a");
        }
        repository.write("a/setup.tf", "");
        let result = repository.run("check --since=HEAD");
        assert!(
            result.out.contains("its objects are orphaned"),
            "{}",
            result.out
        );
        assert_eq!(
            result.code,
            Some(i32::from(has_cached_state)),
            "{}",
            result.out
        );
    }
}

#[test]
fn moved_terragrunt_unit_is_reported_along_with_the_unit_that_depends_on_it() {
    let repository = Repository::new(&[]);
    let dependency = r#"dependencies { paths = ["../old"] }"#;
    repository.write("root.hcl", TERRAGRUNT_ROOT);
    repository.write("old/terragrunt.hcl", TERRAGRUNT_UNIT);
    repository.write("old/main.tf", TOPIC);
    repository.write(
        "b/terragrunt.hcl",
        format!("{TERRAGRUNT_UNIT}{dependency}\n"),
    );
    repository.write("b/main.tf", BUCKET);
    repository.commit();
    repository.git("mv old a");
    let expected = [ABANDONED[0], "warning missing-stack b"];
    assert_eq!(repository.findings("--since=HEAD a"), expected);
}

#[test]
fn cached_state_is_matched_to_a_moved_directory_by_its_resource_ids() {
    let repository = Repository::new(&[("old", TOPIC), ("b", BUCKET)]);
    repository.import_topic("old");
    repository.rename("old", "a");
    assert_eq!(repository.abandoned(""), NOTHING);
    // The move kept the backend key `old`. Rewriting the stack changes it to `a`.
    repository.add_stack("a", TOPIC);
    assert_eq!(repository.abandoned(""), ABANDONED);
    assert_eq!(repository.abandoned("--since=HEAD a"), ABANDONED);
    // The new state has a different lineage, as it would after `state push`.
    repository.import_topic("a");
    assert_eq!(repository.findings(""), NOTHING);
}

#[test]
fn splitting_a_stack_into_backend_files_reports_the_abandoned_state_once() {
    for has_cached_state in [false, true] {
        let repository = Repository::new(&[("a", TOPIC), ("b", &remote_state("a"))]);
        if has_cached_state {
            repository.import_topic("a");
        }
        repository.split_into_backend_files(["dev/a", "prod/a"]);
        let options = "--since=HEAD --only=missing-stack a";
        let expected = ["warning abandoned-state a@dev", "warning missing-stack b"];
        assert_eq!(
            repository.abandoned(options),
            expected,
            "{has_cached_state}"
        );
        // An empty state at one new address changes nothing, but the migrated one at the other
        // does.
        repository.import_state("a@dev", &[]);
        assert_eq!(
            repository.abandoned(options),
            expected,
            "{has_cached_state}"
        );
        repository.import_topic("a@prod");
        // `status` no longer starts with a line for the old stack `a`, which has become `a@prod`.
        let status = repository.run("status").out;
        assert!(!status.starts_with("a "), "{status}");
        assert_eq!(repository.abandoned("--since=HEAD"), NOTHING);
    }
}

#[test]
fn stack_split_into_two_directories_reports_abandoned_state_in_both() {
    let repository = Repository::new(&[("old", &[TOPIC, BUCKET].concat())]);
    repository.delete_directory("old");
    repository.add_stack("a", TOPIC);
    repository.add_stack("b", BUCKET);
    assert_eq!(
        repository.abandoned("--since=HEAD"),
        [ABANDONED[0], "warning abandoned-state b"]
    );
}

#[test]
fn adding_a_backend_warns_if_a_local_state_file_is_left_behind() {
    let repository = Repository::new(&[]);
    repository.write("a/main.tf", TOPIC);
    repository.commit();
    // This adds the `setup.tf` with the backend. So far, there is no local state to leave behind.
    repository.add_stack("a", TOPIC);
    assert_eq!(repository.new_findings(), NOTHING);
    // Any state that contains resources will do.
    let state = include_str!("../../../example/live/legacy/terraform.tfstate");
    repository.write("a/terraform.tfstate", state);
    assert_eq!(repository.abandoned("--since=HEAD"), ABANDONED);
}

#[test]
fn changes_that_need_no_state_migration_are_not_reported() {
    let changes: [fn(&Repository); 10] = [
        // A new stack has no earlier state.
        |it| it.add_stack("new", BUCKET),
        // Moving the directory keeps the backend key.
        |it| it.rename("a", "live/a"),
        // A deleted stack has no new address at which to recreate its resources.
        |it| it.delete_directory("a"),
        // The same key may now be passed to `terraform init`.
        |it| it.edit("a/setup.tf", KEY, ""),
        // `prod.tfbackend` keeps the old key.
        |it| it.split_into_backend_files(["dev/a", "a"]),
        // The backend block still has the old key.
        |it| it.write("a/dev.tfbackend", NEW_KEY),
        // The new stack declares a different topic, so it isn't the old stack under a new name.
        |it| {
            it.delete_directory("a");
            it.add_stack("other", &TOPIC.replace(r#"= "sales""#, r#"= "orders""#));
        },
        // The old state is empty.
        |it| {
            it.import_state("a", &[]);
            it.edit("a/setup.tf", KEY, NEW_KEY);
        },
        // The topic is imported into the new state.
        |it| {
            let import = formatdoc! {"
                import {{
                  to = aws_sns_topic.sales
                  id = {TOPIC_ARN:?}
                }}
            "};
            it.write("a/imports.tf", import);
            it.edit("a/setup.tf", KEY, NEW_KEY);
        },
        // A comment suppresses the finding.
        |it| {
            it.edit(
                "a/setup.tf",
                "backend",
                "# gantrycd-ls: allow abandoned-state a/backend change\n  backend",
            );
            it.edit("a/setup.tf", KEY, NEW_KEY);
        },
    ];
    for (position, change) in changes.into_iter().enumerate() {
        let repository = Repository::new(&[("a", TOPIC), ("b", "")]);
        change(&repository);
        assert_eq!(repository.abandoned("--since=HEAD"), NOTHING, "{position}");
    }
}

#[test]
fn new_workspace_key_prefix_is_reported_only_if_the_stack_uses_workspaces() {
    // The topic has `name = terraform.workspace`.
    let named = TOPIC.replace(r#"= "sales""#, "= terraform.workspace");
    // The prefix doesn't apply to the default workspace. Referring to `terraform.workspace` shows
    // that the stack has others.
    for (content, count) in [(&*named, 1), (TOPIC, 0)] {
        let repository = Repository::new(&[("a", content)]);
        repository.edit(
            "a/setup.tf",
            KEY,
            &format!("{KEY}\nworkspace_key_prefix = \"new\""),
        );
        assert_eq!(repository.abandoned("--since=HEAD").len(), count);
    }
}

#[test]
fn moved_terragrunt_unit_is_recognized_by_its_module_source_and_inputs() {
    let unit = |version: &str, name: &str| {
        let source = format!("git::https://example.com/m?ref={version}");
        format!(
            "{TERRAGRUNT_UNIT}terraform {{ source = {source:?} }}\ninputs = {{ name = {name:?} }}\n"
        )
    };
    // With a new version but the same inputs, it is the same unit, whose old state is abandoned.
    // With other inputs, it is a new unit, so nothing is reported.
    for (new, count) in [(unit("v2", "orders"), 1), (unit("v1", "billing"), 0)] {
        let repository = Repository::new(&[]);
        repository.write("root.hcl", TERRAGRUNT_ROOT);
        repository.write("old/terragrunt.hcl", unit("v1", "orders"));
        repository.commit();
        repository.delete_directory("old");
        repository.write("a/terragrunt.hcl", new);
        assert_eq!(repository.abandoned("--since=HEAD").len(), count);
    }
}
