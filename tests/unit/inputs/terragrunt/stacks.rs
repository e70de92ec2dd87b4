//! Tests which directories in a Terragrunt repository are stacks, which state each one uses, and
//! what its next apply does.

use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// A module whose bucket only exists if `is_on` is true, which it isn't by default.
const MODULE: &str = indoc! {r#"
    #- modules/bucket/main.tf
    terraform {
      backend "s3" {}
    }
    variable "is_on" {
      type    = bool
      default = false
    }
    resource "aws_s3_bucket" "b" { count = var.is_on ? 1 : 0 }
    #- modules/bucket/.terraform.lock.hcl
"#};

const STATE: &str = "#- live/a/terraform.tfstate\naws_s3_bucket.b[0] arn=arn:aws:s3:::files\n";
const SOURCE: &str = indoc! {r#"
    terraform {
      source = "../../modules/bucket"
    }
"#};

/// Returns the names of the fixture's stacks.
fn names(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    snapshot
        .stacks
        .plan_all()
        .map(|it| it.name.to_string())
        .collect()
}

/// Returns the reason why `live/a` can't be fully evaluated, if any, and the predicted action for
/// its first resource.
fn outcome(fixture: &Fixture) -> (Option<UnitGap>, Action) {
    let snapshot = fixture.snapshot();
    let stack = snapshot.stacks.plan(snapshot.stack_id("live/a").unwrap());
    (
        stack.unit.as_ref().unwrap().gap,
        stack.rows[0].change.action,
    )
}

#[test]
fn source_module_is_a_stack_only_if_it_has_state_and_its_changes_are_unknown() {
    let text = format!("{MODULE}#- live/a/terragrunt.hcl\n{SOURCE}");
    assert_eq!(names(&text), ["live/a"]);
    let state = STATE.replace("live/a", "modules/bucket");
    let snapshot = Fixture::new(&format!("{text}{state}")).snapshot();
    assert_eq!(&*snapshot.stacks.plan_at(1).name, "modules/bucket");
    assert_eq!(
        snapshot.stacks.plan_at(1).rows[0].change.action,
        Action::Unknown
    );
}

#[test]
fn included_parents_templates_and_generated_copies_are_not_stacks() {
    let parent = indoc! {r#"
        #- live/terragrunt.hcl
        terraform { source = "../../modules/bucket" }
    "#};
    let child = "#- live/a/terragrunt.hcl\ninclude { path = find_in_parent_folders() }\n";
    let template = indoc! {"
        #- units/q/terragrunt.hcl
        inputs = values
        #- units/q/main.tf
        locals {}
    "};
    let output = format!("#- live/.terragrunt-stack/q/terragrunt.hcl\n{SOURCE}");
    assert_eq!(
        names(&[MODULE, parent, child, template, &output].concat()),
        ["live/a"]
    );
}

#[test]
fn variables_beside_a_parent_do_not_make_it_a_unit_but_resources_do() {
    let files = indoc! {"
        #- terragrunt.hcl
        #- a/terragrunt.hcl
        include { path = find_in_parent_folders() }
        #- a/main.tf
        locals {}
        #- main.tf
    "};
    assert_eq!(names(&format!("{files}variable \"v\" {{}}\n")), ["a"]);
    assert_eq!(
        names(&format!("{files}resource \"aws_vpc\" \"v\" {{}}\n")),
        [".", "a"]
    );
}

#[test]
fn a_missing_file_selects_the_fallback_unless_its_path_is_unknown() {
    for (value, expected) in [
        (
            r#"try(yamldecode(file("local.yaml")), "none")"#,
            Some("none"),
        ),
        (
            r#"fileexists("local.yaml") ? "some" : "none""#,
            Some("none"),
        ),
        (r#"try(file(get_env("F")), "none")"#, None),
        (r#"try(file("/etc/missing"), "none")"#, None),
    ] {
        let text = formatdoc! {r#"
            #- a/main.tf
            variable "v" {{}}
            #- a/terragrunt.hcl
            inputs = {{ v = {value} }}
        "#};
        let snapshot = Fixture::new(&text).snapshot();
        assert_eq!(
            snapshot.stacks.plan_at(0).input_variables.values["v"].as_text(),
            expected,
            "{value}"
        );
    }
}

#[test]
fn plain_terraform_stacks_are_found_alongside_terragrunt_units() {
    let plain = indoc! {r#"
        #- plain/main.tf
        terraform {
          backend "s3" {}
        }
    "#};
    let unused = indoc! {r#"
        #- modules/unused/main.tf
        resource "aws_vpc" "v" {}
    "#};
    let text = format!("{MODULE}{plain}{unused}#- live/a/terragrunt.hcl\n{SOURCE}");
    assert_eq!(names(&text), ["live/a", "plain"]);
}

#[test]
fn cached_state_is_attached_to_the_unit_or_module_that_it_names() {
    let inventory = |name: &str| {
        formatdoc! {r#"
            #- .gantrycd/state/{name}.json
            {{"version": 1, "name": "{name}", "resources": []}}
        "#}
    };
    let text = format!("{MODULE}#- live/a/terragrunt.hcl\n{SOURCE}");
    let inventories = ["live/a", "live/a@dev", "modules/bucket"]
        .map(inventory)
        .concat();
    let snapshot = Fixture::new(&format!("{text}{inventories}")).snapshot();
    let stacks = snapshot
        .stacks
        .plan_all()
        .map(|it| (&*it.name, it.state.is_some(), it.unit.is_some()));
    // Each stack is listed with whether it has state and whether it is a unit.
    let expected = [
        ("live/a", true, true),
        ("live/a@dev", true, true),
        ("modules/bucket", true, false),
    ];
    assert_eq!(Vec::from_iter(stacks), expected);
}

/// Terragrunt runs in its download directory, so a relative path doesn't start at the unit. The
/// state file then becomes a second stack.
#[test]
fn local_backend_state_is_found_only_with_an_absolute_path() {
    let generated = indoc! {r#"
        generate "b" {
          path = "b.tf"
          if_exists = "overwrite"
          contents = <<E
        terraform {
          backend "local" { path = "PATH" }
        }
        E
        }
    "#};
    let remote_state = indoc! {r#"
        remote_state {
          backend = "local"
          config = { path = "PATH" }
        }
    "#};
    for backend in [generated, remote_state] {
        for (start, has_state) in [("${get_terragrunt_dir()}/", true), ("", false)] {
            let backend = backend.replace("PATH", &format!("{start}../../states/a.tfstate"));
            let state = "#- states/a.tfstate\naws_vpc.v id=x\n";
            let text = format!("{MODULE}{state}#- live/a/terragrunt.hcl\n{SOURCE}{backend}");
            let snapshot = Fixture::new(&text).snapshot();
            assert_eq!(
                snapshot.stacks.plan_at(0).state.is_some(),
                has_state,
                "{backend}"
            );
            assert_eq!(
                snapshot.stacks.len(),
                2 - usize::from(has_state),
                "{backend}"
            );
        }
    }
}

/// Each case is the content of `terragrunt.hcl` and the expected [`outcome`].
#[test]
fn destroy_is_predicted_only_if_the_unit_can_be_fully_evaluated() {
    let generate = |path: &str, rest: &str| {
        formatdoc! {r#"
            generate "g" {{
              path = {path}
              {rest}
            }}
        "#}
    };
    let in_terraform_block = |block: &str| SOURCE.replace('}', &format!("{block}\n}}"));
    let hook = |program: &str| {
        let hook = formatdoc! {r#"
            before_hook "h" {{
              commands = ["plan"]
              execute = ["{program}"]
            }}"#};
        in_terraform_block(&hook)
    };
    let unknown_file = in_terraform_block(indoc! {r#"
        extra_arguments "a" {
          commands = ["plan"]
          optional_var_files = [get_env("F")]
        }"#});
    let off = "inputs = { is_on = false }\n";
    #[rustfmt::skip]
    let cases = [
        (SOURCE.to_owned(), None, Action::Destroy),
        (hook("echo"), None, Action::Destroy),
        (SOURCE.to_owned() + &generate("\"notes.txt\"", r#"contents = get_env("A")"#), None, Action::Destroy),
        (unknown_file, None, Action::Unknown),
        (SOURCE.to_owned() + &generate("\"x.auto.tfvars\"", r#"contents = get_env("A")"#), None, Action::Unknown),
        (hook("cp"), Some(UnitGap::ChangedFiles), Action::Unknown),
        (SOURCE.to_owned() + &generate("\"x.tf\"", r#"contents = get_env("A")"#), Some(UnitGap::UnknownGeneratedFile), Action::Unknown),
        (SOURCE.to_owned() + &generate(r#"get_env("A")"#, ""), Some(UnitGap::UnknownGeneratedFile), Action::Unknown),
        (SOURCE.to_owned() + &generate("\"main.tf\"", r#"if_exists = "error""#), Some(UnitGap::ExistingFile), Action::Unknown),
        (SOURCE.to_owned() + "include { path = \"missing.hcl\" }\n", Some(UnitGap::UnknownInclude), Action::Unknown),
        (SOURCE.to_owned() + "locals { a = }\n", Some(UnitGap::UnreadableFile), Action::Destroy),
        (SOURCE.to_owned() + "generate \"g\" { path = }\n", Some(UnitGap::UnreadableFile), Action::Unknown),
        (SOURCE.replace("\"../../modules/bucket\"", r#"get_env("S")"#), Some(UnitGap::UnknownSource), Action::Unknown),
        (SOURCE.replace("bucket", "gone"), Some(UnitGap::MissingSource), Action::Unknown),
    ];
    for (unit, gap, action) in cases {
        let fixture = Fixture::new(&format!(
            "{MODULE}{STATE}#- live/a/terragrunt.hcl\n{off}{unit}"
        ));
        assert_eq!(outcome(&fixture), (gap, action), "{unit}");
    }
}

/// The hash in `.terragrunt-source-version` is the one that Terragrunt 1.0.6 wrote for `?ref=v1`.
#[test]
fn downloaded_module_is_used_only_if_it_is_unique_and_has_the_right_version() {
    let download = |name: &str| {
        let directory = format!("#- live/a/.terragrunt-cache/x/{name}");
        formatdoc! {r#"
            {directory}/.terragrunt-source-version
            vN4PpUkEyKNU3wFbbsRUcBD8YLI
            {directory}/bucket/main.tf
            module "m" {{ source = "../inner" }}
            {directory}/bucket/old.tf
            # Generated by Terragrunt. Sig: nIlQXj57tbuaRZEa
            locals {{ a = }}
            {directory}/inner/main.tf
            locals {{}}
        "#}
    };
    let state = STATE.replace("aws_s3", "module.m.aws_s3");
    for (version, downloads, expected) in [
        ("v1", download("y"), (None, Action::Destroy)),
        (
            "v2",
            download("y"),
            (Some(UnitGap::OutdatedDownload), Action::Unknown),
        ),
        (
            "v1",
            download("y") + &download("z"),
            (Some(UnitGap::NotDownloaded), Action::Unknown),
        ),
        (
            "v1",
            String::new(),
            (Some(UnitGap::NotDownloaded), Action::Unknown),
        ),
    ] {
        let source = format!(
            r#"terraform {{ source = "git::https://example.com/m//bucket?ref={version}" }}"#
        );
        let fixture = Fixture::new(&format!(
            "{state}{downloads}#- live/a/terragrunt.hcl\n{source}\n"
        ));
        assert_eq!(outcome(&fixture), expected, "{version}");
    }
}

/// `live/a` reads a file that reads it back, `live/b` doubles a string 60 times, and `loop` uses a
/// stack file that includes itself.
#[test]
fn cyclic_reads_and_exponential_strings_do_not_hang_evaluation() {
    let doubling: String = (0..60)
        .map(|it| {
            formatdoc! {"
                a{} = <<E
                ${{local.a{it}}}${{local.a{it}}}
                E
            ", it + 1}
        })
        .collect();
    let text = formatdoc! {r#"
        {MODULE}#- live/a/terragrunt.hcl
        {SOURCE}inputs = read_terragrunt_config("b.hcl").inputs
        #- live/a/b.hcl
        inputs = read_terragrunt_config("terragrunt.hcl").inputs
        #- live/b/terragrunt.hcl
        {SOURCE}locals {{
          a0 = get_env("A")
        {doubling}}}
        inputs = {{ a = local.a60 }}
        #- loop/terragrunt.stack.hcl
        stack "s" {{
          source = "${{get_repo_root()}}/inner"
          path = "s"
        }}
        #- inner/terragrunt.stack.hcl
        stack "s" {{
          source = "${{get_repo_root()}}/inner"
          path = "s"
        }}
        #- .git/HEAD
    "#};
    let snapshot = Fixture::new(&text).snapshot();
    let gaps = Vec::from_iter(
        snapshot
            .stacks
            .plan_all()
            .map(|it| it.unit.as_ref().unwrap().gap),
    );
    assert!(
        matches!(gaps[..], [None, Some(UnitGap::Limit(_))]),
        "{gaps:?}"
    );
    assert!(!snapshot.stacks.plan_at(0).input_variables.is_complete);
    assert_eq!(snapshot.unread_stack_files().len(), 1);
}

#[test]
fn no_file_outside_of_the_repository_is_read() {
    let fixture = Fixture::new(indoc! {r#"
        #- secret.txt
        secret
        #- repository/.git/HEAD
        #- repository/a/main.tf
        variable "v" {}
        #- repository/a/terragrunt.hcl
        inputs = { v = file("../../secret.txt") }
    "#});
    let registry = gantrycd_identity::IdentityRegistry::built_in().into();
    let mut workspace =
        gantrycd_inputs::project::Workspace::open(&fixture.path("repository"), registry);
    let snapshot = gantrycd_analysis::analyze(&mut workspace);
    assert!(!snapshot.stacks.plan_at(0).input_variables.values["v"].is_known());
}
