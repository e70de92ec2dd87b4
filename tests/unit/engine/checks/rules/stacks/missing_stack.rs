use gantrycd_checks as checks;
use gantrycd_checks::{Finding, Severity};
use gantrycd_support::fixture::{Fixture, check};

const WEB: &str =
    "#- web/main.tf\nresource \"aws_ecs_service\" \"web\" {}\n#- web/terragrunt.hcl\n";

fn findings(text: &str) -> Vec<Finding> {
    let findings = checks::run(&Fixture::new(text).snapshot(), &Default::default());
    Vec::from_iter(findings.into_iter().filter(|it| it.code == "missing-stack"))
}

#[test]
fn both_forms_of_a_dependency_need_a_unit() {
    check(&format!(
        r#"{WEB}dependency "ecr" {{ config_path = "../ecr" }}
                                  ^^^^^^ warning missing-stack: so every plan fails
dependencies {{ paths = ["../docs"] }}
                         ^^^^^^^ warning missing-stack: Stack `web` depends on `docs`, which isn't a Terragrunt unit
inputs = {{ url = dependency.ecr.outputs.url }}
#- docs/README.md
"#
    ));
}

#[test]
fn a_path_that_may_be_a_unit_has_no_finding() {
    for (arguments, rest) in [
        ("config_path = \"../ecr\"\nenabled = false", ""),
        (
            "config_path = \"../ecr\"\nenabled = get_env(\"A\") == \"\"",
            "",
        ),
        ("config_path = get_env(\"A\")", ""),
        ("config_path = \"../../outside\"", ""),
        ("config_path = \"../net/.terragrunt-stack/vpc\"", ""),
        (
            "config_path = \"../ecr\"",
            "exclude {\nif = true\nactions = [\"all\"]\n}",
        ),
        ("config_path = \"../ecr\"", "#- ecr/terragrunt.hcl\n"),
        ("config_path = \"../ecr\"", "#- ecr/terragrunt.stack.hcl\n"),
        ("config_path = \"../ecr/other.hcl\"", "#- ecr/other.hcl\n"),
        (
            "config_path = \"../ecr\"",
            "#- ecr/terragrunt.hcl\nterraform { source = \"x\" }\n#- gantrycd.hcl\nexclude = \
             [\"ecr/**\"]",
        ),
        (
            "config_path = \"../net/vpc\"",
            "#- net/terragrunt.stack.hcl\nunit \"vpc\" {\nsource = \"../x\"\npath = \
             get_env(\"A\")\nno_dot_terragrunt_stack = true\n}",
        ),
    ] {
        let found = findings(&format!(
            "{WEB}dependency \"ecr\" {{\n{arguments}\n}}\n{rest}\n"
        ));
        assert_eq!(found, [], "{arguments} {rest}");
    }
}

#[test]
fn units_that_include_one_dependency_share_a_finding() {
    let unit = "include {\npath = \"../common.hcl\"\n}\nterraform { source = \"x\" }";
    let found = findings(&format!(
        "#- common.hcl\ndependency \"ecr\" {{ config_path = \"../ecr\" }}\n\
         #- a/terragrunt.hcl\n{unit}\n#- b/terragrunt.hcl\n{unit}\n"
    ));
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

fn backend(directory: &str, key: &str) -> String {
    format!(
        "#- {directory}/main.tf\nterraform {{\nbackend \"s3\" {{\nbucket = \"st\"\nkey = \
         \"{key}\"\n}}\n}}\n"
    )
}

/// The findings if `a` was fetched from the key `a`, and `b` has a data source with these arguments.
fn findings_after_refresh(owner: &str, key: &str, arguments: &str) -> Vec<Finding> {
    let before = Fixture::new(&backend("a", "a")).snapshot();
    let address = before.stacks.plan_at(0).stored_address("default").unwrap();
    findings(&format!(
        r#"{owner}{}data "terraform_remote_state" "a" {{
  {arguments}
  backend = "s3"
  config  = {{ bucket = "st", key = "{key}" }}
}}
#- .gantrycd/state/a.json
{{"version": 1, "name": "a", "cached_at": 1, "resources": [],
  "backend": {{"address": "{}", "digest": "{}"}}}}
"#,
        backend("b", "b"),
        address.text,
        address.digest
    ))
}

#[test]
fn a_stored_state_shows_that_an_address_lost_its_stack() {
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
fn a_state_that_has_a_stack_or_never_had_one_has_no_finding() {
    for (owner, key, arguments) in [
        (backend("a", "a"), "a", ""),
        (backend("renamed", "a"), "a", ""),
        (backend("a", "new"), "new", ""),
        (String::new(), "other-repository", ""),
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
fn a_destroyed_reader_gets_only_information() {
    let found = findings(&format!(
        "{WEB}dependency \"ecr\" {{ config_path = \"../ecr\" }}\n#- web/terraform.tfstate\n\
         {{\"version\": 4, \"lineage\": \"l\", \"outputs\": {{}}, \"resources\": []}}\n"
    ));
    assert_eq!(found[0].severity, Severity::Information);
}
