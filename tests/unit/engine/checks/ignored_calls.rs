//! Tests for an ignore comment placed on the call to a downloaded module, whose own files can't be
//! edited. In most tests, two stacks manage the same KMS alias through that module.
//!
//! In a fixture, `#- path` starts a file and `$0` is the cursor. Each line of a state is a resource
//! address followed by its attributes, as in `arn=…` or `.name=…`. `untaggable` means that the
//! resource has no tags.

use gantrycd_checks as checks;
use gantrycd_support::fixture::{Fixture, actions, check_action, hover};
use indoc::formatdoc;

const IGNORE: &str = "# gantrycd:resource-identity: ignore=true\n";
const SOURCE: &str = "git::https://example.com/m.git?ref=v1";
const ALIAS_STATE: &str =
    "aws_kms_alias.app arn=arn:aws:kms:eu-west-1:111122223333:alias/app .name=alias/app untaggable";

/// Returns the block `module "m"`, which calls the downloaded module with the extra `arguments`.
/// `comment` is inserted just before the block, and may also be empty or the cursor `$0`.
fn call(comment: &str, arguments: &str) -> String {
    formatdoc! {r#"
        {comment}module "m" {{
          source = "{SOURCE}"
        {arguments}}}
    "#}
}

/// Returns a stack with the configuration `main`, the given state, and a downloaded copy of the
/// module. `key` names the module call in `modules.json`: `m`, or `w.m` if it is inside module `w`.
fn stack(name: &str, main: &str, key: &str, state: &str) -> String {
    formatdoc! {r#"
        #- {name}/main.tf
        {main}#- {name}/.terraform/modules/modules.json
        {{"Modules":[{{"Key":"{key}","Source":"{SOURCE}","Dir":".terraform/modules/m"}}]}}
        #- {name}/.terraform/modules/m/main.tf
        variable "name" {{
          default = "alias/app"
        }}
        resource "aws_kms_alias" "app" {{
          name = var.name
        }}
        #- {name}/terraform.tfstate
        {state}
    "#}
}

/// Returns a stack that calls the module directly. The next four functions are variations on it.
fn direct_call(name: &str, comment: &str) -> String {
    stack(
        name,
        &call(comment, ""),
        "m",
        &format!("module.m.{ALIAS_STATE}"),
    )
}

/// Calls the module with `count`.
fn counted_call(name: &str, comment: &str) -> String {
    let main = call(comment, "  count = 1\n");
    stack(name, &main, "m", &format!("module.m[0].{ALIAS_STATE}"))
}

/// Calls the module from inside the local module `w`.
fn nested_call(name: &str, comment: &str) -> String {
    let main = formatdoc! {r#"
        module "w" {{
          source = "./w"
        }}
        #- {name}/w/main.tf
    "#};
    let state = format!("module.w.module.m.{ALIAS_STATE}");
    stack(name, &(main + &call(comment, "")), "w.m", &state)
}

/// Calls the module without having downloaded it.
fn uninstalled_call(name: &str, comment: &str) -> String {
    let main = call(comment, "");
    formatdoc! {"
        #- {name}/main.tf
        {main}#- {name}/terraform.tfstate
        module.m.{ALIAS_STATE}
    "}
}

/// Uses the module as the `source` of a Terragrunt unit.
fn terragrunt_unit(name: &str, comment: &str) -> String {
    formatdoc! {r#"
        #- {name}/terragrunt.hcl
        {comment}terraform {{
          source = "{SOURCE}"
        }}
        remote_state {{
          backend  = "local"
          generate = {{ path = "b.tf", if_exists = "overwrite" }}
          config   = {{ path = "${{get_terragrunt_dir()}}/terraform.tfstate" }}
        }}
        #- {name}/terraform.tfstate
        {ALIAS_STATE}
    "#}
}

/// Returns the distinct finding codes for a fixture, sorted.
fn codes(text: &str) -> Vec<&'static str> {
    let findings = checks::run(&Fixture::new(text).snapshot(), &Default::default());
    let mut codes = Vec::from_iter(findings.iter().map(|it| it.code));
    codes.sort_unstable();
    codes.dedup();
    codes
}

#[test]
fn ignore_comment_on_one_module_call_hides_a_duplicate_between_two_stacks_but_not_three() {
    for build_stack in [
        direct_call,
        counted_call,
        nested_call,
        uninstalled_call,
        terragrunt_unit,
    ] {
        let without = build_stack("a", "") + &build_stack("b", "");
        assert_eq!(codes(&without), ["duplicate-identity"], "{without}");
        let with = build_stack("a", IGNORE) + &build_stack("b", "");
        assert_eq!(codes(&with), [""; 0], "{with}");
        // The comment only hides the finding. The analysis still sees the duplicate.
        assert_eq!(Fixture::new(&with).snapshot().duplicates().count(), 1);
        // `b` and `c` have no comment, so they still conflict with each other.
        let three = with + &build_stack("c", "");
        assert_eq!(codes(&three), ["duplicate-identity"], "{three}");
    }
}

#[test]
fn ignore_comment_does_not_hide_a_duplicate_that_the_next_apply_destroys() {
    // Both edits make `a` destroy the alias that `b` also manages.
    for arguments in ["  name = \"alias/new\"\n", "  count = 0\n"] {
        let workspace = |comment| {
            let (main, state) = (call(comment, arguments), format!("module.m.{ALIAS_STATE}"));
            stack("a", &main, "m", &state) + &direct_call("b", IGNORE)
        };
        assert_eq!(codes(&workspace(IGNORE)), ["duplicate-identity"]);
        // With the cursor on the call, no quick fix offers to add the comment either.
        let offered = actions(&workspace("$0"));
        assert!(
            !offered.iter().any(|it| it.contains("Ignore")),
            "{offered:?}"
        );
    }
}

#[test]
fn fix_adds_the_ignore_comment_above_the_module_call() {
    check_action(
        &(direct_call("a", "$0") + &direct_call("b", "")),
        "Ignore duplicates for all resources in module.m",
        &call(IGNORE, ""),
    );
    // In a Terragrunt unit, the fix is offered with the cursor inside the `source` string.
    let units = terragrunt_unit("a", "").replace("git::", "$0git::") + &terragrunt_unit("b", "");
    let title = "Ignore duplicates for all resources in this unit's module";
    assert!(actions(&units).contains(&title.to_owned()));
}

#[test]
fn ignore_comment_on_a_local_module_or_an_unrelated_call_has_no_effect() {
    // The comment is above `module "w"`, the local module that wraps the downloaded one.
    let outer = nested_call("a", "").replace(r#"module "w""#, &format!(r#"{IGNORE}module "w""#));
    assert_eq!(
        codes(&(outer + &direct_call("b", ""))),
        ["duplicate-identity", "misplaced-ignore"]
    );
    // The comment is on `module "other"`, a second call to the same module, while the duplicate is
    // in `module "m"`.
    let main = call(IGNORE, "").replace("\"m\"", "\"other\"") + &call("", "");
    let other = stack("a", &main, "m", &format!("module.m.{ALIAS_STATE}"));
    assert_eq!(
        codes(&(other + &direct_call("b", ""))),
        ["duplicate-identity"]
    );
}

#[test]
fn ignore_comment_is_unused_if_no_resource_in_the_module_has_an_identity() {
    // Without an ARN, the alias has no identity to compare, so it can never be a duplicate.
    let state = "module.m.aws_kms_alias.app untaggable";
    let text = stack("a", &call(IGNORE, ""), "m", state);
    assert_eq!(codes(&text), ["unused-ignore"]);
}

#[test]
fn hover_on_an_ignore_comment_says_that_the_modules_resources_keep_their_identities() {
    // The cursor is inside the comment, just before `ignore`.
    let text = hover(&direct_call("a", &IGNORE.replace("ignore", "$0ignore"))).unwrap();
    assert!(
        text.contains("The module's resources keep their identities"),
        "{text}"
    );
}
