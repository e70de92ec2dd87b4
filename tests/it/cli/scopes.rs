//! Tests for *scopes*. Two IAM policies with the same name only conflict in the same AWS account,
//! so we need to know each stack's account, or scope. The `scopes` setting gives either a real ID
//! or a *label*, an arbitrary name such as `prod`. These tests cover the scopes that `gantrycd-ls
//! init` writes, the `--scope` option, and the `unknown-scope` note.

use gantrycd_language::eval::has_holes;
use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use super::{Run, json, run};

const POLICY: &str = "resource \"aws_iam_policy\" \"p\" { name = \"uploads\" }\n";

/// Writes the stack `name` with [`POLICY`]. `provider` is a line for its `provider` block.
fn write_policy(workspace: &Example, name: &str, provider: &str) {
    workspace
        .stack(name)
        .s3_backend(name)
        .aws_provider(&[provider])
        .blocks(POLICY)
        .write();
}

/// Writes a state for the stack `name` in which the policy is in `account`.
fn write_state(workspace: &Example, name: &str, account: &str) {
    let arn = format!("arn:aws:iam::{account}:policy/uploads");
    let resource = json!({
        "mode": "managed", "type": "aws_iam_policy", "name": "p",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": { "arn": arn } }],
    });
    let state = json!({ "version": 4, "serial": 1, "lineage": name, "resources": [resource] });
    workspace.write(&format!("{name}/terraform.tfstate"), state.to_string());
}

/// Creates stack `a`, whose state shows its account, and an identical stack `b` without state.
fn copied_stack() -> Example {
    let workspace = Example::empty();
    write_policy(&workspace, "a", "");
    write_state(&workspace, "a", "111122223333");
    write_policy(&workspace, "b", "");
    workspace
}

fn check(workspace: &Example, options: &[&str]) -> Run {
    run(
        workspace.root(),
        &[&["check", "--format", "json"], options].concat(),
    )
}

/// Returns the finding codes separated by spaces, without consecutive repeats.
fn codes(checked: &Run) -> String {
    let report = json(checked);
    let findings = report["findings"].as_array().unwrap().iter();
    let mut codes = Vec::from_iter(findings.map(|it| it["code"].as_str().unwrap()));
    codes.dedup();
    codes.join(" ")
}

#[test]
fn possible_duplicate_is_only_a_note_until_the_account_is_set() {
    let workspace = copied_stack();
    let checked = check(&workspace, &[]);
    assert_eq!(
        (checked.code, &*codes(&checked)),
        (Some(0), "unknown-scope")
    );
    let report = json(&checked);
    // The fixes declare the same account, declare a different one, or add an ignore comment.
    assert_eq!(report["findings"][0]["fixes"].as_array().unwrap().len(), 3);
    // The list of what wasn't checked (`gaps`) recommends `gantrycd-ls init`.
    let gaps = report["summary"]["coverage"]["gaps"].as_array().unwrap();
    let gap = gaps.iter().find(|gap| gap["reason"] == "unknown-scope");
    assert_eq!(gap.unwrap()["command"], "gantrycd-ls init");

    // The only account in sight is the one in the state of `a`, so `init` proposes it for `b`.
    assert_eq!(run(workspace.root(), &["init"]).code, Some(0));
    let expected = indoc! {r#"
        stack "b" {
          scopes = { aws = "111122223333" }
        }
    "#};
    assert_eq!(workspace.read("gantrycd.hcl"), expected);
    assert_eq!(codes(&check(&workspace, &[])), "duplicate-identity");
    assert!(
        run(workspace.root(), &["init"])
            .out
            .starts_with("Nothing to add")
    );
}

#[test]
fn init_infers_accounts_from_aws_profiles_and_workflow_roles() {
    let workspace = copied_stack();
    // These two share a profile, whose name becomes their label.
    for name in ["team/one", "team/two"] {
        write_policy(&workspace, name, r#"profile = "team""#);
    }
    // `deployed` gets its account from the role in its workflow. The role of `matrix` is computed,
    // and `prod` has no workflow, so `init` has to ask about those.
    for name in ["deployed", "matrix", "prod"] {
        write_policy(&workspace, name, "");
    }
    // `a`, `b` and `c` need no setting, because their state shows three different accounts.
    write_policy(&workspace, "c", r#"profile = "c""#);
    write_state(&workspace, "c", "999999999999");
    write_state(&workspace, "b", "888888888888");
    for (name, account) in [("deployed", "444455556666"), ("matrix", "${{ matrix.id }}")] {
        let workflow = formatdoc! {"
            on: push
            jobs:
              apply:
                steps:
                  - uses: aws-actions/configure-aws-credentials@v4
                    with:
                      role-to-assume: arn:aws:iam::{account}:role/ci
                  - run: terraform -chdir={name} apply
        "};
        workspace.write(&format!(".github/workflows/{name}.yml"), workflow);
    }
    let old = indoc! {r#"
        stack "**" {
          tool = "tofu"
        }
    "#};
    workspace.write("gantrycd.hcl", old);

    let out = run(workspace.root(), &["init"]).out;
    let added = indoc! {r#"

        stack "deployed" {
          scopes = { aws = "444455556666" }
        }

        stack "team/*" {
          scopes = { aws = "team" }
        }
    "#};
    assert_eq!(workspace.read("gantrycd.hcl"), [old, added].concat());
    assert!(out.contains("Needs your input: matrix and prod\n"), "{out}");
}

#[test]
fn init_does_not_infer_an_account_from_an_ambiguous_aws_profile() {
    let workspace = Example::empty();
    // A script may point either profile at a different account for each environment: `default`
    // because everyone has it, and `deploy` because `shared@dev` and `shared@prod` both use it.
    write_policy(&workspace, "usual", r#"profile = "default""#);
    write_policy(&workspace, "shared", r#"profile = "deploy""#);
    for name in ["dev", "prod"] {
        workspace.write(&format!("shared/{name}.hcl"), format!("key = \"{name}\"\n"));
    }
    let settings = indoc! {r#"
        stack "shared" {
          backend_files = ["*.hcl"]
        }
    "#};
    workspace.write("gantrycd.hcl", settings);
    let out = run(workspace.root(), &["init"]).out;
    assert_eq!(workspace.read("gantrycd.hcl"), settings);
    // The settings are unchanged, and the output names the stacks instead.
    assert!(out.contains("shared@dev") && out.contains("usual"), "{out}");
}

#[test]
fn scope_flag_sets_the_account_of_a_plan_file_unless_the_provider_block_names_another() {
    let workspace = copied_stack();
    let change = json!({
        "address": "aws_iam_policy.p", "mode": "managed", "type": "aws_iam_policy", "name": "p",
        "provider_name": "registry.terraform.io/hashicorp/aws",
        "change": {
            "actions": ["create"], "before": null, "after": { "name": "uploads", "path": "/" },
            "after_unknown": { "arn": true },
        },
    });
    let plan = json!({
        "format_version": "1.2", "terraform_version": "1.9.0", "planned_values": {},
        "resource_changes": [change],
    });
    workspace.write("plan.json", plan.to_string());
    let with_scope = |scope| check(&workspace, &["--plan", "b=plan.json", "--scope", scope]);
    assert_eq!(
        codes(&check(&workspace, &["--plan", "b=plan.json"])),
        "unknown-scope"
    );
    // `--scope` overrides this setting. Stack `a` is in account 111122223333.
    workspace.write(
        "gantrycd.hcl",
        "stack \"b\" { scopes = { aws = \"other\" } }\n",
    );
    assert_eq!(codes(&with_scope("aws=111122223333")), "duplicate-identity");
    assert_eq!(codes(&with_scope("aws=444455556666")), "");

    // An account in the provider block wins over `--scope`.
    write_policy(&workspace, "b", r#"allowed_account_ids = ["111122223333"]"#);
    let contradicted = with_scope("aws=444455556666");
    assert_eq!(codes(&contradicted), "duplicate-identity");
    assert!(
        contradicted
            .err
            .contains("--scope aws is ignored for stack `b`"),
        "{contradicted:?}"
    );
    // The value must be a known provider and a scope.
    for wrong in ["aws", "aws=", "awz=1"] {
        assert_eq!(with_scope(wrong).code, Some(2), "{wrong}");
    }
    // `--scope` requires `--plan`.
    assert_eq!(check(&workspace, &["--scope", "aws=1"]).code, Some(2));
}

#[test]
fn account_label_in_the_scopes_setting_does_not_change_the_output_of_export() {
    let workspace = copied_stack();
    write_policy(&workspace, "c", "");
    let export = || run(workspace.root(), &["export", "--format", "json"]).out;
    let before = export();
    // `b` and `c` share the label `x`, so `check` reports a duplicate. `null` leaves `a` without a
    // label.
    workspace.write(
        "gantrycd.hcl",
        indoc! {r#"
            scopes = { aws = "x" }
            stack "a" { scopes = { aws = null } }
        "#},
    );
    assert_eq!(codes(&check(&workspace, &[])), "duplicate-identity");
    assert_eq!(export(), before);
}

/// Two backend files outside the stack's directory may or may not both be used with it. If they
/// are, the two deployments create the same policy. The test shows three ways to establish that.
#[test]
fn stack_duplicates_its_own_resources_only_if_it_is_known_to_deploy_with_two_backend_files() {
    let workspace = Example::empty();
    for name in ["blog", "shop"] {
        workspace.write(
            &format!("backends/{name}.s3.tfbackend"),
            format!("bucket = \"{name}\"\n"),
        );
    }
    let backend = indoc! {r#"
        terraform {
          backend "s3" { key = "scanner" }
        }
    "#};
    let provider = "provider \"aws\" { region = \"eu-west-1\" }\n";
    workspace.write(
        "services/scanner/main.tf",
        [backend, provider, POLICY].concat(),
    );
    let out = run(workspace.root(), &["init"]).out;
    assert!(
        out.contains("which of the shared backend files backends/*"),
        "{out}"
    );
    let settings =
        "scopes = { aws = \"111122223333\" }\n".to_owned() + &workspace.read("gantrycd.hcl");
    let codes_with = |more: &str| {
        workspace.write("gantrycd.hcl", [&settings, more].concat());
        codes(&check(&workspace, &[]))
    };
    assert_eq!(codes_with(""), "");
    // First, the settings name both deployments.
    let both = indoc! {r#"
        stack "services/scanner@blog" { tool = "tofu" }
        stack "services/scanner@shop" { tool = "tofu" }
    "#};
    assert_eq!(codes_with(both), "duplicate-identity");

    // Rewrites the stack's backend block, and appends `key` to both backend files.
    let write_backends = |block: &str, key: &str| {
        workspace.write(
            "services/scanner/main.tf",
            [block, provider, POLICY].concat(),
        );
        for name in ["blog", "shop"] {
            let text = format!("bucket = \"{name}\"\n{key}");
            workspace.write(&format!("backends/{name}.s3.tfbackend"), text);
        }
    };
    // Second, the state key moves from the backend block into the files, so they can only belong to
    // this one directory. It moves back for the next step.
    write_backends(
        &backend.replace(r#"key = "scanner""#, ""),
        "key = \"scanner\"\n",
    );
    assert_eq!(codes_with(""), "duplicate-identity");
    write_backends(backend, "");

    // Third, there is a workflow for each file. One workflow isn't enough.
    for name in ["blog", "shop"] {
        let workflow = formatdoc! {"
            on: push
            jobs:
              apply:
                steps:
                  - working-directory: services/scanner
                    run: |
                      terraform init -backend-config=../../backends/{name}.s3.tfbackend
                      terraform apply
        "};
        assert_eq!(codes_with(""), "");
        workspace.write(&format!(".github/workflows/{name}.yml"), workflow);
    }
    assert_eq!(codes_with(""), "duplicate-identity");
}

#[test]
fn findings_never_show_the_internal_placeholder_for_an_unknown_account_id() {
    let topic = indoc! {r#"
        resource "aws_sns_topic" "t" { name = "sales" }
        resource "aws_sns_topic_policy" "t" { arn = aws_sns_topic.t.arn }
    "#};
    let workspace = Example::empty();
    for name in ["a", "b"] {
        write_policy(&workspace, name, "");
        workspace.write(&format!("{name}/topic.tf"), topic);
    }
    workspace.write("gantrycd.hcl", "scopes = { aws = \"live/a\" }\n");
    let out = check(&workspace, &[]).out;
    assert!(
        out.contains("uploads` (`aws_iam_policy`") && !out.contains('‹'),
        "{out}"
    );
    // Where an ID is shown in full, the label stands for the account, and the ID can be looked up.
    let id = "arn:aws:iam::‹live%2Fa›:policy/uploads";
    for arguments in [
        &["explain", "a/aws_iam_policy.p"][..],
        &["explain", id],
        &["graph", "--format=json"],
    ] {
        let out = run(workspace.root(), arguments).out;
        assert!(out.contains(id) && !has_holes(&out), "{arguments:?}: {out}");
    }
}
