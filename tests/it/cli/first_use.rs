//! Tests that findings, advice and hovers make sense in the workspaces that a newcomer tries first:
//! a few small folders, without Git or credentials and often without state. They cover `check`,
//! baselines, `status`, `init`, `explain` and the editor's hover.
//!
//! Bucket names are global, so two equal ones are a duplicate. Equal IAM names are only a
//! *possible* duplicate (`unknown-scope`) until the AWS account is known. A folder with neither
//! state nor a backend may never be deployed, so its duplicates are only notes (severity
//! `information`). A *realm* is a tag that distinguishes objects with the same ID.
//!
//! The argument of `hover` is a set of files, each introduced by `#- PATH`, with the cursor at
//! `$0`.

use gantrycd_support::example::Example;
use gantrycd_support::fixture::{hover, state_json};
use indoc::{formatdoc, indoc};

use super::{json, run};

const BUCKET: &str = "resource \"aws_s3_bucket\" \"b\" { bucket = \"photos\" }\n";
const ROLE_AND_USER: &str = indoc! {r#"
    resource "aws_iam_role" "ci" { name = "ci" }
    resource "aws_iam_user" "ci" { name = "ci" }
"#};
const IGNORE_COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";
const REALM_TAG: &str = "\"gantrycd:resource-identity-realm\"";

/// The baseline (a file of known findings) that version 0.6.0 wrote for
/// `with_backends(ROLE_AND_USER)`. That version reported `unknown-scope` once per stack, on the
/// backend block, instead of on each resource.
const OLD_BASELINE: &str = indoc! {r#"
    {
      "version": 2,
      "fingerprints": [
        "a78e7c3a33120156aba992d1f85cc4ac:1",
        "f134c3a839687ce821c464111c88258e:1"
      ],
      "harm": {},
      "conflicts": {
        "causes": {},
        "victims": {}
      }
    }"#};

/// Creates a workspace with `text` as the `main.tf` of each directory.
fn with_copies(directories: &[&str], text: &str) -> Example {
    let workspace = Example::empty();
    for directory in directories {
        workspace.write(&format!("{directory}/main.tf"), text);
    }
    workspace
}

/// Writes a backend for `stack`, with `comment` above the `backend` block.
fn write_backend(workspace: &Example, stack: &str, comment: &str) {
    let backend = format!(r#"backend "http" {{ address = "http://states/{stack}" }}"#);
    workspace.write(
        &format!("{stack}/backend.tf"),
        formatdoc! {"
            terraform {{
              {comment}  {backend}
            }}
        "},
    );
}

/// Creates the stacks `a` and `b`, which both contain `text` and have a backend but no state.
fn with_backends(text: &str) -> Example {
    let workspace = with_copies(&["a", "b"], text);
    write_backend(&workspace, "a", "");
    write_backend(&workspace, "b", "");
    workspace
}

/// Writes a state with the bucket from [`BUCKET`]. `tags` is either empty, or `all-realm=VALUE`
/// to put a realm in the bucket's `tags_all`.
fn write_bucket_state(workspace: &Example, stack: &str, tags: &str) {
    let path = format!("{stack}/terraform.tfstate");
    let row = format!("aws_s3_bucket.b arn=arn:aws:s3:::photos {tags}");
    workspace.write(&path, state_json(&path, &row));
}

/// Returns each finding as `SEVERITY CODE PATH:LINE`, with a one-based line number.
fn list_findings(workspace: &Example, options: &[&str]) -> Vec<String> {
    let checked = run(
        workspace.root(),
        &[&["check", "--format", "json"], options].concat(),
    );
    let findings = super::formatted_findings(&checked).into_iter();
    findings
        .map(|it| {
            let (start, range) = it.rsplit_once(' ').unwrap();
            let line: usize = range.split(':').next().unwrap().parse().unwrap();
            format!("{start}:{}", line + 1)
        })
        .collect()
}

#[test]
fn duplicate_in_undeployed_folders_stays_a_note_even_if_configured_as_an_error() {
    let workspace = with_copies(&["a", "b"], &format!("{BUCKET}{ROLE_AND_USER}"));
    workspace.write(
        "gantrycd.hcl",
        indoc! {r#"
            checks {
              duplicate-identity = "error"
              unknown-scope = "error"
            }
        "#},
    );
    let checked = run(workspace.root(), &["check"]);
    assert_eq!(checked.code, Some(0), "{checked:?}");
    for part in [
        "This bucket is also declared in stack `b`",
        "0 errors, 0 warnings, 2 notes",
        // Only the two buckets can be compared without knowing the account.
        "Compared 2 of 6",
    ] {
        assert!(checked.out.contains(part), "{checked:?}");
    }
}

#[test]
fn only_state_file_beside_the_code_belongs_to_that_directory_whatever_its_name() {
    let state = state_json(
        "terraform.tfstate",
        "aws_s3_bucket.b arn=arn:aws:s3:::photos",
    );
    for name in ["dev.tfstate", "state.json"] {
        let workspace = with_copies(&["a"], BUCKET);
        workspace.write(&format!("a/{name}"), &state);
        assert_eq!(list_findings(&workspace, &["--require-states"]), [""; 0]);
        workspace.write("b/main.tf", BUCKET);
        write_bucket_state(&workspace, "b", "");
        let expected = ["a", "b"].map(|it| format!("error duplicate-identity {it}/main.tf:1"));
        assert_eq!(list_findings(&workspace, &[]), expected, "{name}");
    }
}

#[test]
fn named_state_file_stays_a_separate_stack_beside_other_state_or_a_backend() {
    let state = state_json(
        "old.tfstate",
        "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:1:q",
    );
    for has_backend in [false, true] {
        let workspace = with_copies(&["a"], BUCKET);
        workspace.write("a/old.tfstate", &state);
        if has_backend {
            write_backend(&workspace, "a", "");
        } else {
            write_bucket_state(&workspace, "a", "");
        }
        let status = run(workspace.root(), &["status"]).out;
        assert!(status.contains("a/old: "), "{status}");
    }
}

#[test]
fn folders_without_a_provider_block_get_a_note_about_equal_names() {
    let queue = "resource \"aws_sqs_queue\" \"q\" { name = \"jobs\" }\n";
    assert_eq!(
        list_findings(&with_copies(&["a", "b"], queue), &[]),
        ["a", "b"].map(|it| format!("information unknown-scope {it}/main.tf:1"))
    );
    // The note is only in `b` once `a` has state, so the hover in `a` has to mention it.
    let text = hover(&formatdoc! {"
        #- a/main.tf
        $0{queue}
        #- a/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:jobs .name=jobs
        #- b/main.tf
        {queue}"});
    assert!(text.unwrap().contains("May also be managed by"));
}

#[test]
fn example_and_test_directories_are_skipped_unless_declared_as_stacks() {
    let directories = ["a", "examples/b", "test/c", "tests/d", "fixtures/e"];
    let workspace = with_copies(&directories, &format!("provider \"aws\" {{}}\n{BUCKET}"));
    // Not even a lock file makes an example a stack.
    workspace.write("examples/b/.terraform.lock.hcl", "");
    assert_eq!(list_findings(&workspace, &[]), [""; 0]);
    workspace.write("gantrycd.hcl", "stack \"test/c\" {}\n");
    assert_eq!(
        list_findings(&workspace, &[]),
        [
            "information duplicate-identity a/main.tf:2",
            "information duplicate-identity test/c/main.tf:2"
        ]
    );
}

#[test]
fn notes_about_an_unknown_aws_account_are_omitted_if_over_ten_stacks_are_undeployed() {
    // Up to ten stacks get a note on each of their two resources. Any more are taken for a
    // collection of samples.
    let directories = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k"];
    let count =
        |stacks| list_findings(&with_copies(&directories[..stacks], ROLE_AND_USER), &[]).len();
    assert_eq!([count(10), count(11)], [20, 0]);
}

#[test]
fn copying_a_baselined_duplicate_to_a_third_folder_reports_only_the_new_copy() {
    let workspace = with_copies(&["a", "b"], BUCKET);
    write_bucket_state(&workspace, "a", "");
    write_bucket_state(&workspace, "b", "");
    run(
        workspace.root(),
        &["check", "--write-baseline", "known.json"],
    );
    workspace.write("c/main.tf", BUCKET);
    assert_eq!(
        list_findings(&workspace, &["--baseline", "known.json"]),
        ["information duplicate-identity c/main.tf:1"]
    );
}

#[test]
fn a_duplicate_baselined_as_a_note_is_reported_again_once_it_becomes_an_error() {
    let workspace = with_copies(&["a", "b"], BUCKET);
    run(
        workspace.root(),
        &["check", "--write-baseline", "known.json"],
    );
    write_bucket_state(&workspace, "a", "");
    write_bucket_state(&workspace, "b", "");
    assert_eq!(
        run(workspace.root(), &["check", "--baseline", "known.json"]).code,
        Some(1)
    );
}

#[test]
fn possible_duplicates_are_reported_on_each_resource_but_counted_once() {
    let workspace = with_backends(ROLE_AND_USER);
    // There is a finding on both resources in both stacks.
    assert_eq!(list_findings(&workspace, &[]).len(), 4);
    assert!(
        run(workspace.root(), &["check"])
            .out
            .contains(", 1 note in")
    );
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    let first = &report["findings"][0];
    assert_eq!(first["related"][0]["path"], "b/main.tf");
    assert_eq!(
        first["fixes"][2]["title"],
        "Ignore aws_iam_role.ci with a comment"
    );

    // The comment opts out the role in `a`, which leaves the two users.
    workspace.write("a/main.tf", format!("{IGNORE_COMMENT}{ROLE_AND_USER}"));
    assert_eq!(
        list_findings(&workspace, &[]),
        [
            "information unknown-scope a/main.tf:3",
            "information unknown-scope b/main.tf:2"
        ]
    );
}

#[test]
fn an_ignore_comment_on_a_remote_module_call_hides_possible_duplicates_inside_the_module() {
    let call = "module \"m\" { source = \"git::https://example.com/m\" }\n";
    let workspace = with_backends(ROLE_AND_USER);
    let module = json!({ "Key": "m", "Source": "git::https://example.com/m", "Dir": ".terraform/modules/m" });
    workspace.write(
        "a/.terraform/modules/modules.json",
        json!({ "Modules": [module] }).to_string(),
    );
    workspace.write("a/.terraform/modules/m/main.tf", ROLE_AND_USER);
    // Stack `a` now gets its role and user from the module, so the finding is on the call.
    workspace.write("a/main.tf", call);
    assert_eq!(
        list_findings(&workspace, &[])[0],
        "information unknown-scope a/main.tf:1"
    );
    workspace.write("a/main.tf", format!("{IGNORE_COMMENT}{call}"));
    assert_eq!(list_findings(&workspace, &[]), [""; 0]);
}

#[test]
fn suppression_on_the_backend_block_hides_the_possible_duplicates_in_its_stack() {
    let workspace = with_backends(ROLE_AND_USER);
    // The old baseline's entries for the two backend blocks still hide all four findings.
    workspace.write("known.json", OLD_BASELINE);
    assert_eq!(
        list_findings(&workspace, &["--baseline", "known.json"]),
        [""; 0]
    );
    // An `allow` comment on the backend of `a` only hides the findings in that stack.
    write_backend(&workspace, "a", "  # gantrycd-ls: allow unknown-scope\n");
    assert_eq!(
        list_findings(&workspace, &[]),
        [
            "information unknown-scope b/main.tf:1",
            "information unknown-scope b/main.tf:2"
        ]
    );
}

#[test]
fn a_malformed_realm_in_the_state_is_reported_until_the_code_corrects_it() {
    // Each case is the realm in the configuration, the realm in the state, and the expected
    // severity. A realm may not contain `/`.
    for (value, recorded, severity) in [
        // Nothing suggests that the next apply will set a different realm.
        ("var.unset", "feature/login", Some("error")),
        ("\"pr-${var.unset}\"", "pr-feature/login", Some("error")),
        // The code may already produce a valid realm, so these are only notes.
        (
            r#"replace(var.unset, "/", "-")"#,
            "feature/login",
            Some("information"),
        ),
        ("var.with_default", "feature/login", Some("information")),
        // The code has been corrected, or the state was valid all along.
        ("\"feature-login\"", "feature/login", None),
        ("var.unset", "feature-login", None),
    ] {
        let text = formatdoc! {r#"
            provider "aws" {{
              default_tags {{ tags = {{ {REALM_TAG} = {value} }} }}
            }}
            variable "unset" {{}}
            variable "with_default" {{ default = "dev" }}
            {BUCKET}"#};
        let workspace = with_copies(&["a"], &text);
        write_bucket_state(&workspace, "a", &format!("all-realm={recorded}"));
        let expected = severity.map(|it| format!("{it} malformed-realm a/main.tf:2"));
        assert_eq!(
            list_findings(&workspace, &[]),
            expected.as_slice(),
            "{value}"
        );
    }
}

#[test]
fn adding_a_realm_resolves_a_duplicate_even_if_the_state_has_no_tag_attributes() {
    let workspace = with_copies(&["a", "b"], BUCKET);
    let state = json!({ "version": 4, "resources": [{
        "mode": "managed", "type": "aws_s3_bucket", "name": "b",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": { "arn": "arn:aws:s3:::photos" } }],
    }] });
    workspace.write("a/terraform.tfstate", state.to_string());
    workspace.write("b/terraform.tfstate", state.to_string());
    assert_eq!(run(workspace.root(), &["check"]).code, Some(1));
    workspace.write(
        "a/main.tf",
        formatdoc! {r#"
            resource "aws_s3_bucket" "b" {{
              bucket = "photos"
              tags = {{ {REALM_TAG} = "dev" }}
            }}
        "#},
    );
    assert_eq!(run(workspace.root(), &["check"]).code, Some(0));
}

#[test]
fn hover_shows_the_identity_or_why_there_is_none() {
    const CONTEXT: &str = indoc! {r#"
        variable "unset" {}
        variable "name" { default = "photos" }
        provider "aws" {
          alias = "local"
          endpoints { s3 = "http://localhost:4566" }
        }"#};
    let realm = |value| format!("tags = {{ {REALM_TAG} = {value} }}");
    // Each case is the bucket's directory, an extra argument for it, and part of its hover.
    for (directory, argument, expected) in [
        ("a", "", "`arn:aws:s3:::photos`"),
        (
            "a",
            &realm("\"dev\""),
            "`arn:aws:s3:::photos` in realm `dev`",
        ),
        ("a", &realm(r#"sensitive("dev")"#), "the realm is sensitive"),
        ("a", &realm("var.unset"), "could set a realm"),
        (
            "a",
            r#"tags = { "gantrycd:resource-identity" = "null" }"#,
            "opts this resource out",
        ),
        ("a", "tags = var.unset", "tags are unknown"),
        ("a", "count = 0", "turns this block or its module off"),
        ("a", "count = var.unset", "`count` or `for_each` is unknown"),
        ("a", "provider = aws.local", "custom endpoint"),
        // Test and example directories aren't stacks.
        ("tests/a", &realm("\"dev\""), "Configured realm: `dev`"),
        ("examples/a", "", "Incomplete ID `arn:aws:s3:::<var.name>`"),
    ] {
        let text = hover(&formatdoc! {r#"
            #- {directory}/main.tf
            {CONTEXT}
            $0resource "aws_s3_bucket" "b" {{
              bucket = var.name
              {argument}
            }}
        "#})
        .unwrap();
        assert!(text.contains(expected), "{argument}: {text}");
    }
}

#[test]
fn hover_says_why_a_complete_but_invalid_id_is_not_compared() {
    let text = hover("#- main.tf\n$0resource \"google_storage_bucket\" \"b\" { name = \"x\" }\n");
    assert!(text.unwrap().contains("may reject or rewrite"));
}

#[test]
fn hover_blames_a_syntax_error_instead_of_the_cloud_for_an_id_that_is_not_compared() {
    let text = hover(indoc! {r#"
        #- main.tf
        $0resource "aws_s3_bucket" "logs" {
          bucket = "acme-logs"
          tags   = { team = var. }
        }
    "#})
    .unwrap();
    assert!(text.contains("arn:aws:s3:::acme-logs"), "{text}");
    assert!(text.contains("invalid or unreadable file"), "{text}");
    assert!(!text.contains("may reject or rewrite"), "{text}");
}

#[test]
fn explain_shows_the_same_incomplete_ids_as_the_hover() {
    let queues = indoc! {r#"
        resource "aws_sqs_queue" "q" {
          for_each = toset(["x", "y"])
          name     = "q-${each.key}"
        }
    "#};
    let shown = hover(&format!("#- a/main.tf\n$0{queues}")).unwrap();
    let heading = shown.lines().next().unwrap().trim().replace('`', "");
    assert!(heading.ends_with(":q-y"), "{heading}");
    let workspace = with_copies(&["a", "b"], queues);
    // The second query matches both stacks, so it also prints a list.
    for (query, count) in [("a/aws_sqs_queue.q", 1), ("aws_sqs_queue.q", 4)] {
        let out = run(workspace.root(), &["explain", query]).out;
        let words = Vec::from_iter(out.split_whitespace()).join(" ");
        assert_eq!(words.matches(&heading).count(), count, "{out}");
    }
}

#[test]
fn advice_for_an_unknown_aws_account_is_to_configure_it_instead_of_fetching_state() {
    const NOTHING_COMPARED: &str = "No resource could be compared";
    let out = run(with_backends(ROLE_AND_USER).root(), &["check"]).out;
    let (_, advice) = out.split_once(NOTHING_COMPARED).expect(&out);
    assert!(
        advice.contains("`gantrycd-ls status`") && !advice.contains("refresh"),
        "{out}"
    );
    let out = run(with_backends(ROLE_AND_USER).root(), &["status"]).err;
    let (_, advice) = out.split_once("Next step").expect(&out);
    assert!(
        advice.contains("scopes =") && !advice.contains("refresh"),
        "{out}"
    );
    // A bucket can be compared without knowing the account.
    assert!(
        !run(with_copies(&["a"], BUCKET).root(), &["check"])
            .out
            .contains(NOTHING_COMPARED)
    );
}

#[test]
fn require_states_suggests_refresh_or_import_state_depending_on_the_backend() {
    let workspace = with_backends(ROLE_AND_USER);
    workspace.write(
        "bootstrap/main.tf",
        format!("provider \"aws\" {{}}\n{BUCKET}"),
    );
    let checked = run(workspace.root(), &["check", "--require-states"]);
    assert_eq!(checked.code, Some(2));
    // `a` has a remote backend to fetch from. `bootstrap` has none, so its state must be imported,
    // or the stack excluded.
    for part in ["refresh a`", "import-state bootstrap FILE`", "`exclude`"] {
        assert!(checked.err.contains(part), "{checked:?}");
    }
}

#[test]
fn check_summary_counts_resources_with_an_invalid_gantrycd_tag_and_omits_those_that_opt_out() {
    // Each case is a tag on a VPC, and part of the summary. A realm may not contain a space.
    for (tag, expected) in [
        (&*format!(r#"{REALM_TAG} = "a b""#), "Invalid gantrycd tag"),
        // A VPC that opts out is left out of the total, so only the bucket remains.
        (
            r#""gantrycd:resource-identity" = "null""#,
            "Compared 1 of 1 ",
        ),
    ] {
        let text = format!("{BUCKET}resource \"aws_vpc\" \"v\" {{ tags = {{ {tag} }} }}\n");
        let out = run(with_copies(&["a"], &text).root(), &["check", "--details"]).out;
        assert!(out.contains(expected), "{out}");
    }
}

#[test]
fn aws_style_realm_key_on_an_untaggable_google_resource_gets_both_tag_warnings() {
    // Google Cloud labels can't contain `:`, so the AWS spelling of the key is wrong here.
    let text = format!(
        "resource \"google_project_iam_member\" \"m\" {{ labels = {{ {REALM_TAG} = \"a\" }} }}\n"
    );
    assert_eq!(
        list_findings(&with_copies(&["a"], &text), &[]),
        [
            "warning untaggable-type a/main.tf:1",
            "warning unknown-gantrycd-tag a/main.tf:1"
        ]
    );
}

#[test]
fn hover_says_when_a_resource_in_the_state_file_lacks_its_provider_field() {
    let state = json!({ "version": 4, "resources": [{
        "mode": "managed", "type": "aws_s3_bucket", "name": "b", "instances": [{ "attributes": {} }],
    }] });
    let text = hover(&formatdoc! {"
        #- main.tf
        $0{BUCKET}#- terraform.tfstate
        {state}
    "})
    .unwrap();
    assert!(text.contains("no `provider` field"), "{text}");
}

#[test]
fn init_does_not_assign_the_same_terraform_cloud_workspace_to_two_directories() {
    let code = indoc! {r#"
        terraform {
          cloud {
            organization = "acme"
            workspaces { tags = ["shop"] }
          }
        }
        variable "size" {}
    "#};
    for directories in [&["a"][..], &["a", "b"]] {
        let workspace = with_copies(directories, code);
        for directory in directories {
            workspace.write(&format!("{directory}/dev.tfvars"), "size = 1\n");
            workspace.write(&format!("{directory}/prod.tfvars"), "size = 2\n");
        }
        let proposal = run(workspace.root(), &["init"]).out;
        // `gantrycd-ls init` infers the Terraform workspace `prod` from `prod.tfvars`, unless two
        // directories would then share it.
        assert_eq!(
            proposal.contains("\"prod\"]"),
            directories.len() == 1,
            "{proposal}"
        );
        assert_eq!(list_findings(&workspace, &[]), [""; 0]);
    }
}

#[test]
fn finding_for_a_renamed_output_points_at_the_stack_instead_of_an_unrelated_resource() {
    let workspace = with_copies(
        &["net"],
        indoc! {r#"
            resource "terraform_data" "x" {}
            output "new" { value = 1 }
        "#},
    );
    let state = "net/terraform.tfstate";
    // The state has only the output `old`, which the configuration has renamed to `new`.
    workspace.write(state, state_json(state, "output.old=1"));
    workspace.write(
        "app/main.tf",
        indoc! {r#"
            data "terraform_remote_state" "net" {
              backend = "local"
              config  = { path = "../net/terraform.tfstate" }
            }
            output "x" { value = data.terraform_remote_state.net.outputs.old }
        "#},
    );
    let out = run(workspace.root(), &["check"]).out;
    // The old output has no block to point at, so the finding points at the stack's directory.
    assert!(
        out.contains("error[breaks-reader]") && out.contains("--> net\n"),
        "{out}"
    );
    assert!(!out.contains("terraform_data"), "{out}");
}

#[test]
fn conflict_over_an_account_wide_setting_is_not_described_as_a_name_clash() {
    // An account has only one alias, so the two stacks may conflict although their aliases differ.
    let workspace =
        with_backends("resource \"aws_iam_account_alias\" \"a\" { account_alias = \"dev\" }\n");
    workspace.write(
        "b/main.tf",
        workspace.read("b/main.tf").replace("dev", "prod"),
    );
    let out = run(workspace.root(), &["check"]).out;
    assert!(
        out.contains("[unknown-scope]") && out.contains("account-wide"),
        "{out}"
    );
    assert!(!out.contains("same name"), "{out}");
}

#[test]
fn explain_and_hover_show_the_same_predicted_cloud_id() {
    // Each case is the configuration of both stacks, its first resource, and that resource's ID,
    // which has a placeholder if the account or subscription is unknown.
    for (block, address, id) in [
        (BUCKET, "aws_s3_bucket.b", "arn:aws:s3:::photos"),
        (
            ROLE_AND_USER,
            "aws_iam_role.ci",
            "arn:aws:iam::<account>:role/ci",
        ),
        (
            "resource \"azurerm_resource_group\" \"g\" { name = \"shop\" }\n",
            "azurerm_resource_group.g",
            "/subscriptions/<subscription>/resourceGroups/shop",
        ),
    ] {
        let shown = hover(&formatdoc! {"
            #- a/main.tf
            $0{block}#- b/main.tf
            {block}"})
        .unwrap();
        assert!(shown.lines().next().unwrap().contains(id), "{shown}");
        let workspace = with_copies(&["a", "b"], block);
        let out = run(workspace.root(), &["explain", &format!("a/{address}")]).out;
        // The identity is on the third line of the explanation.
        assert!(out.lines().nth(2).unwrap().contains(id), "{out}");
    }
}
