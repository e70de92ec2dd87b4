//! Tests for an ignore comment placed on the call to a downloaded module, whose own files can't be
//! edited. In most tests, two stacks manage the same KMS alias through that module.

use gantrycd_checks as checks;
use gantrycd_support::fixture::{Fixture, actions, check_action, hover};
use indoc::formatdoc;

const COMMENT: &str = "# gantrycd:resource-identity: ignore=true\n";
const SOURCE: &str = "git::https://example.com/m.git?ref=v1";
const ALIAS_STATE: &str =
    "aws_kms_alias.app arn=arn:aws:kms:eu-west-1:111122223333:alias/app .name=alias/app untaggable";

/// Returns a call to the downloaded module, preceded by `comment`.
fn call(comment: &str, arguments: &str) -> String {
    formatdoc! {r#"
        {comment}module "m" {{
          source = "{SOURCE}"
        {arguments}}}
    "#}
}

/// Returns a stack with the configuration `main` and the state `rows`. `key` is the path of the
/// module call in `modules.json`.
fn stack(name: &str, main: &str, key: &str, rows: &str) -> String {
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
        {rows}
    "#}
}

/// Returns a stack that calls the module directly. The next four functions are variations on it.
fn plain(name: &str, comment: &str) -> String {
    stack(
        name,
        &call(comment, ""),
        "m",
        &format!("module.m.{ALIAS_STATE}"),
    )
}

/// Calls the module with `count`.
fn repeated(name: &str, comment: &str) -> String {
    let main = call(comment, "  count = 1\n");
    stack(name, &main, "m", &format!("module.m[0].{ALIAS_STATE}"))
}

/// Calls the module from inside a local module.
fn nested(name: &str, comment: &str) -> String {
    let main = formatdoc! {r#"
        module "w" {{
          source = "./w"
        }}
        #- {name}/w/main.tf
    "#};
    let rows = format!("module.w.module.m.{ALIAS_STATE}");
    stack(name, &(main + &call(comment, "")), "w.m", &rows)
}

/// Calls the module without having downloaded it.
fn not_installed(name: &str, comment: &str) -> String {
    let main = call(comment, "");
    formatdoc! {"
        #- {name}/main.tf
        {main}#- {name}/terraform.tfstate
        module.m.{ALIAS_STATE}
    "}
}

/// Uses the module as the `source` of a Terragrunt unit.
fn unit(name: &str, comment: &str) -> String {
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
fn one_comment_hides_the_duplicate_of_two_stacks_but_not_of_three() {
    for form in [plain, repeated, nested, not_installed, unit] {
        let without = form("a", "") + &form("b", "");
        assert_eq!(codes(&without), ["duplicate-identity"], "{without}");
        let with = form("a", COMMENT) + &form("b", "");
        assert_eq!(codes(&with), [""; 0], "{with}");
        // The comment only hides the finding. The analysis still sees the duplicate.
        assert_eq!(Fixture::new(&with).snapshot().duplicates().count(), 1);
        let three = with + &form("c", "");
        assert_eq!(codes(&three), ["duplicate-identity"], "{three}");
    }
}

#[test]
fn comment_neither_hides_nor_is_offered_for_a_destroyed_object() {
    for arguments in ["  name = \"alias/new\"\n", "  count = 0\n"] {
        let workspace = |comment| {
            let (main, rows) = (call(comment, arguments), format!("module.m.{ALIAS_STATE}"));
            stack("a", &main, "m", &rows) + &plain("b", COMMENT)
        };
        assert_eq!(codes(&workspace(COMMENT)), ["duplicate-identity"]);
        let offered = actions(&workspace("$0"));
        assert!(
            !offered.iter().any(|it| it.contains("Ignore")),
            "{offered:?}"
        );
    }
}

#[test]
fn the_fix_writes_the_comment_above_the_call() {
    check_action(
        &(plain("a", "$0") + &plain("b", "")),
        "Ignore duplicates for all resources in module.m",
        &call(COMMENT, ""),
    );
    let units = unit("a", "").replace("git::", "$0git::") + &unit("b", "");
    let title = "Ignore duplicates for all resources in this unit's module";
    assert!(actions(&units).contains(&title.to_owned()));
}

#[test]
fn comment_on_a_local_module_or_an_unrelated_call_has_no_effect() {
    let outer = nested("a", "").replace(r#"module "w""#, &format!(r#"{COMMENT}module "w""#));
    assert_eq!(
        codes(&(outer + &plain("b", ""))),
        ["duplicate-identity", "misplaced-ignore"]
    );
    let main = call(COMMENT, "").replace("\"m\"", "\"other\"") + &call("", "");
    let other = stack("a", &main, "m", &format!("module.m.{ALIAS_STATE}"));
    assert_eq!(codes(&(other + &plain("b", ""))), ["duplicate-identity"]);
}

#[test]
fn the_comment_is_unused_if_no_resource_has_an_identity() {
    let rows = "module.m.aws_kms_alias.app untaggable";
    let text = stack("a", &call(COMMENT, ""), "m", rows);
    assert_eq!(codes(&text), ["unused-ignore"]);
}

#[test]
fn hover_on_the_comment_says_that_resources_keep_their_identities() {
    let text = hover(&plain("a", &COMMENT.replace("ignore", "$0ignore"))).unwrap();
    assert!(
        text.contains("The module's resources keep their identities"),
        "{text}"
    );
}
