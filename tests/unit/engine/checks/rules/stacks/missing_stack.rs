//! Tests for `missing-stack`, which reports a Terragrunt dependency or a `terraform_remote_state`
//! block that points to a stack that doesn't exist. In a fixture, `#- path` starts a file, and `^^^
//! SEVERITY CODE: TEXT` expects a finding on the line above, with `TEXT` in its message.

use gantrycd_checks as checks;
use gantrycd_checks::{Finding, Severity};
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

/// The start of the Terragrunt unit `web`. Whatever follows it goes into its `terragrunt.hcl`.
const WEB: &str = indoc! {r#"
    #- web/main.tf
    resource "aws_ecs_service" "web" {}
    #- web/terragrunt.hcl
"#};

/// Returns the `missing-stack` findings for a fixture.
fn findings(text: &str) -> Vec<Finding> {
    let findings = checks::run(&Fixture::new(text).snapshot(), &Default::default());
    Vec::from_iter(findings.into_iter().filter(|it| it.code == "missing-stack"))
}

#[test]
fn missing_unit_is_reported_in_dependency_and_dependencies_blocks() {
    check(&formatdoc! {r#"
        {WEB}
        dependency "ecr" {{ config_path = "../ecr" }}
                                          ^^^^^^ warning missing-stack: so every plan fails
        dependencies {{ paths = ["../docs"] }}
                                 ^^^^^^^ warning missing-stack: Stack `web` depends on `docs`, which isn't a Terragrunt unit
        inputs = {{ url = dependency.ecr.outputs.url }}
        #- docs/README.md
    "#});
}

#[test]
fn dependency_is_not_reported_unless_it_is_certainly_enabled_and_missing() {
    // Each case is the body of the `dependency` block, and the blocks or files that follow it.
    for (arguments, rest) in [
        // The dependency is disabled, or may be.
        ("config_path = \"../ecr\"\nenabled = false", ""),
        (
            indoc! {r#"
                config_path = "../ecr"
                enabled = get_env("A") == """#},
            "",
        ),
        // The path is unknown, outside the repository, or in a directory that Terragrunt generates.
        (r#"config_path = get_env("A")"#, ""),
        (r#"config_path = "../../outside""#, ""),
        (r#"config_path = "../net/.terragrunt-stack/vpc""#, ""),
        // The unit that has the dependency is excluded from every run.
        (
            r#"config_path = "../ecr""#,
            indoc! {r#"
                exclude {
                  if = true
                  actions = ["all"]
                }"#},
        ),
        // The target is a unit, a stack file or an explicitly named file.
        (r#"config_path = "../ecr""#, "#- ecr/terragrunt.hcl\n"),
        (r#"config_path = "../ecr""#, "#- ecr/terragrunt.stack.hcl\n"),
        (r#"config_path = "../ecr/other.hcl""#, "#- ecr/other.hcl\n"),
        // The target is a unit, although gantrycd-ls is told to exclude it.
        (
            r#"config_path = "../ecr""#,
            indoc! {r#"
                #- ecr/terragrunt.hcl
                terraform { source = "x" }
                #- gantrycd.hcl
                exclude = ["ecr/**"]"#},
        ),
        // The stack file generates a unit at an unknown path, which may be the target.
        (
            r#"config_path = "../net/vpc""#,
            indoc! {r#"
                #- net/terragrunt.stack.hcl
                unit "vpc" {
                  source = "../x"
                  path = get_env("A")
                  no_dot_terragrunt_stack = true
                }"#},
        ),
    ] {
        let found = findings(&formatdoc! {r#"
            {WEB}
            dependency "ecr" {{
              {arguments}
            }}
            {rest}
        "#});
        assert_eq!(found, [], "{arguments} {rest}");
    }
}

#[test]
fn missing_dependency_in_an_included_file_is_reported_once_for_all_terragrunt_units() {
    let unit = indoc! {r#"
        include {
          path = "../common.hcl"
        }
        terraform { source = "x" }"#};
    let found = findings(&formatdoc! {r#"
        #- common.hcl
        dependency "ecr" {{ config_path = "../ecr" }}
        #- a/terragrunt.hcl
        {unit}
        #- b/terragrunt.hcl
        {unit}
    "#});
    let [finding] = &found[..] else {
        panic!("{found:?}")
    };
    assert_eq!(
        finding.text.title,
        "Stack `a` depends on `ecr`, which isn't a Terragrunt unit"
    );
    assert_eq!(
        Vec::from_iter(finding.text.notes()),
        ["this also affects stack `b`"]
    );
}

/// Returns a stack in `directory` that stores its state under `key` in an S3 bucket.
fn backend(directory: &str, key: &str) -> String {
    formatdoc! {r#"
        #- {directory}/main.tf
        terraform {{
          backend "s3" {{
            bucket = "st"
            key = "{key}"
          }}
        }}
    "#}
}

/// Returns the findings when the state cached by `gantrycd-ls refresh` shows that stack `a` used to
/// store its state under the key `a`. `owner` holds the current files of that stack. Stack `b`
/// reads the state at `key`, with `arguments` added to its data source.
fn findings_after_refresh(owner: &str, key: &str, arguments: &str) -> Vec<Finding> {
    // Analyze the old configuration to find the backend address that the cache would have recorded.
    let before = Fixture::new(&backend("a", "a")).snapshot();
    let address = before.stacks.plan_at(0).stored_address("default").unwrap();
    let reader = backend("b", "b");
    let (location, digest) = (&address.text, &address.digest);
    findings(&formatdoc! {r#"
        {owner}
        {reader}
        data "terraform_remote_state" "a" {{
          {arguments}
          backend = "s3"
          config  = {{ bucket = "st", key = "{key}" }}
        }}
        #- .gantrycd/state/a.json
        {{"version": 1, "name": "a", "cached_at": 1, "resources": [],
          "backend": {{"address": "{location}", "digest": "{digest}"}}}}
    "#})
}

#[test]
fn reading_the_state_of_a_deleted_or_relocated_stack_is_reported() {
    // Stack `a` is deleted, or moves to the key `new`, while `b` still reads the key `a`.
    for (owner, reason) in [
        (String::new(), "its configuration has been deleted"),
        (backend("a", "new"), "its backend has changed"),
    ] {
        let found = findings_after_refresh(&owner, "a", "");
        let [finding] = &found[..] else {
            panic!("{found:?}")
        };
        assert_eq!(finding.severity, Severity::Warning);
        assert_eq!(
            finding.text.title,
            "Stack `b` reads a state that stack `a` no longer writes"
        );
        assert!(finding.message().contains(reason), "{finding:?}");
    }
}

#[test]
fn remote_state_is_not_reported_unless_it_reads_a_state_that_its_stack_no_longer_writes() {
    // Each case is the current files of stack `a`, the key that `b` reads, and further arguments of
    // its data source.
    for (owner, key, arguments) in [
        // A stack still writes the state, even if its directory was renamed.
        (backend("a", "a"), "a", ""),
        (backend("renamed", "a"), "a", ""),
        // The data source has followed the stack to its new key.
        (backend("a", "new"), "new", ""),
        // No stack here ever wrote this key, so it may belong to another repository.
        (String::new(), "other-repository", ""),
        // The data source is disabled, or has an ignore comment.
        (String::new(), "a", "count = 0"),
        (
            String::new(),
            "a",
            "# gantrycd:resource-identity: ignore=true",
        ),
    ] {
        let found = findings_after_refresh(&owner, key, arguments);
        assert_eq!(found, [], "{owner} {key} {arguments}");
    }
}

#[test]
fn missing_dependency_of_a_stack_with_an_empty_state_is_only_a_note() {
    let found = findings(&formatdoc! {r#"
        {WEB}
        dependency "ecr" {{ config_path = "../ecr" }}
        #- web/terraform.tfstate
        {{"version": 4, "lineage": "l", "outputs": {{}}, "resources": []}}
    "#});
    assert_eq!(found[0].severity, Severity::Information);
}
