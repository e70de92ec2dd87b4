//! Tests which directories in a Terragrunt repository are stacks, which state each one uses, and
//! what its next apply does. They also check that evaluating a unit terminates, and what it does
//! with files that are missing or outside the repository.
//!
//! In a fixture, `#- path` starts a file, and a state file lists one resource instance per line.
//! `get_env` stands for any value that we can't evaluate, and a `UnitGap` is the reason why a unit
//! can't be fully evaluated.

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

/// The state of unit `live/a`, which contains the bucket.
const STATE: &str = "#- live/a/terraform.tfstate\naws_s3_bucket.b[0] arn=arn:aws:s3:::files\n";
/// The block that makes a unit under `live` use [`MODULE`].
const SOURCE: &str = indoc! {r#"
    terraform {
      source = "../../modules/bucket"
    }
"#};

/// Returns the names of the fixture's stacks.
fn stack_names(text: &str) -> Vec<String> {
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
fn module_used_as_a_terragrunt_source_is_a_stack_only_if_it_has_state() {
    let text = format!("{MODULE}#- live/a/terragrunt.hcl\n{SOURCE}");
    assert_eq!(stack_names(&text), ["live/a"]);
    // With a state file in its own directory, the module is a second stack. We don't know which
    // inputs it is applied with, so no destroy is predicted.
    let state = STATE.replace("live/a", "modules/bucket");
    let snapshot = Fixture::new(&format!("{text}{state}")).snapshot();
    assert_eq!(&*snapshot.stacks.plan_at(1).name, "modules/bucket");
    assert_eq!(
        snapshot.stacks.plan_at(1).rows[0].change.action,
        Action::Unknown
    );
}

#[test]
fn included_files_unit_templates_and_generated_copies_of_units_are_not_stacks() {
    let parent = indoc! {r#"
        #- live/terragrunt.hcl
        terraform { source = "../../modules/bucket" }
    "#};
    let child = "#- live/a/terragrunt.hcl\ninclude { path = find_in_parent_folders() }\n";
    // This needs `values` from a stack file, so it is only a template.
    let template = indoc! {"
        #- units/q/terragrunt.hcl
        inputs = values
        #- units/q/main.tf
        locals {}
    "};
    let generated_copy = format!("#- live/.terragrunt-stack/q/terragrunt.hcl\n{SOURCE}");
    assert_eq!(
        stack_names(&[MODULE, parent, child, template, &generated_copy].concat()),
        ["live/a"]
    );
}

#[test]
fn directory_of_an_included_file_is_a_unit_only_if_it_declares_resources() {
    let files = indoc! {"
        #- terragrunt.hcl
        #- a/terragrunt.hcl
        include { path = find_in_parent_folders() }
        #- a/main.tf
        locals {}
        #- main.tf
    "};
    // The appended block goes into the root's `main.tf`, next to the file that `a` includes.
    assert_eq!(stack_names(&format!("{files}variable \"v\" {{}}\n")), ["a"]);
    assert_eq!(
        stack_names(&format!("{files}resource \"aws_vpc\" \"v\" {{}}\n")),
        [".", "a"]
    );
}

/// Each case is the expression for an input, and its value, or `None` if that is unknown.
#[test]
fn try_and_fileexists_fall_back_only_if_the_file_is_known_to_be_missing() {
    for (value, expected) in [
        (
            r#"try(yamldecode(file("local.yaml")), "none")"#,
            Some("none"),
        ),
        (
            r#"fileexists("local.yaml") ? "some" : "none""#,
            Some("none"),
        ),
        // The path is unknown, or outside the repository, so the file may exist.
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
    assert_eq!(stack_names(&text), ["live/a", "plain"]);
}

#[test]
fn cached_state_is_attached_to_the_unit_or_module_that_it_names() {
    let cached_state = |name: &str| {
        formatdoc! {r#"
            #- .gantrycd/state/{name}.json
            {{"version": 1, "name": "{name}", "resources": []}}
        "#}
    };
    let text = format!("{MODULE}#- live/a/terragrunt.hcl\n{SOURCE}");
    let cached_states = ["live/a", "live/a@dev", "modules/bucket"]
        .map(cached_state)
        .concat();
    let snapshot = Fixture::new(&format!("{text}{cached_states}")).snapshot();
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
/// state file then belongs to no unit, and becomes a second stack.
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
        for (prefix, has_state) in [("${get_terragrunt_dir()}/", true), ("", false)] {
            let backend = backend.replace("PATH", &format!("{prefix}../../states/a.tfstate"));
            let state = "#- states/a.tfstate\naws_vpc.v id=x\n";
            let text = format!("{MODULE}{state}#- live/a/terragrunt.hcl\n{SOURCE}{backend}");
            let snapshot = Fixture::new(&text).snapshot();
            assert_eq!(
                snapshot.stacks.plan_at(0).state.is_some(),
                has_state,
                "{backend}"
            );
            let stack_count = if has_state { 1 } else { 2 };
            assert_eq!(snapshot.stacks.len(), stack_count, "{backend}");
        }
    }
}

/// The unit's inputs turn the bucket off. Each case is the rest of its `terragrunt.hcl`, the
/// expected `UnitGap`, and the predicted action for the bucket.
#[test]
fn destroy_is_predicted_only_if_no_unknown_file_or_hook_could_prevent_it() {
    let generate = |path: &str, rest: &str| {
        formatdoc! {r#"
            generate "g" {{
              path = {path}
              {rest}
            }}
        "#}
    };
    // Returns `SOURCE` with `block` inserted before its closing brace.
    let in_terraform_block = |block: &str| SOURCE.replace('}', &format!("{block}\n}}"));
    let hook = |program: &str| {
        let hook = formatdoc! {r#"
            before_hook "h" {{
              commands = ["plan"]
              execute = ["{program}"]
            }}"#};
        in_terraform_block(&hook)
    };
    let unknown_var_file = in_terraform_block(indoc! {r#"
        extra_arguments "a" {
          commands = ["plan"]
          optional_var_files = [get_env("F")]
        }"#});
    let off = "inputs = { is_on = false }\n";
    // Returns `SOURCE` followed by `block`.
    let with = |block: &str| format!("{SOURCE}{block}");
    let unknown_contents = r#"contents = get_env("A")"#;
    let cases = [
        // Nothing here can affect the bucket.
        (SOURCE.to_owned(), None, Action::Destroy),
        (hook("echo"), None, Action::Destroy),
        (
            with(&generate("\"notes.txt\"", unknown_contents)),
            None,
            Action::Destroy,
        ),
        // The module is known, but a variable file might turn the bucket on.
        (unknown_var_file, None, Action::Unknown),
        (
            with(&generate("\"x.auto.tfvars\"", unknown_contents)),
            None,
            Action::Unknown,
        ),
        // The module's files might change.
        (hook("cp"), Some(UnitGap::ChangedFiles), Action::Unknown),
        (
            with(&generate("\"x.tf\"", unknown_contents)),
            Some(UnitGap::UnknownGeneratedFile),
            Action::Unknown,
        ),
        (
            with(&generate(r#"get_env("A")"#, "")),
            Some(UnitGap::UnknownGeneratedFile),
            Action::Unknown,
        ),
        // Terragrunt would fail, because `main.tf` already exists or the included file doesn't.
        (
            with(&generate("\"main.tf\"", r#"if_exists = "error""#)),
            Some(UnitGap::ExistingFile),
            Action::Unknown,
        ),
        (
            with("include { path = \"missing.hcl\" }\n"),
            Some(UnitGap::UnknownInclude),
            Action::Unknown,
        ),
        // A syntax error only prevents the prediction if it is in a block that matters.
        (
            with("locals { a = }\n"),
            Some(UnitGap::UnreadableFile),
            Action::Destroy,
        ),
        (
            with("generate \"g\" { path = }\n"),
            Some(UnitGap::UnreadableFile),
            Action::Unknown,
        ),
        // The module's source is unknown, or is `modules/gone`, which doesn't exist.
        (
            SOURCE.replace("\"../../modules/bucket\"", r#"get_env("S")"#),
            Some(UnitGap::UnknownSource),
            Action::Unknown,
        ),
        (
            SOURCE.replace("bucket", "gone"),
            Some(UnitGap::MissingSource),
            Action::Unknown,
        ),
    ];
    for (unit, gap, action) in cases {
        let fixture = Fixture::new(&format!(
            "{MODULE}{STATE}#- live/a/terragrunt.hcl\n{off}{unit}"
        ));
        assert_eq!(outcome(&fixture), (gap, action), "{unit}");
    }
}

/// Each case is the version that the unit asks for, the downloads in its cache, and the expected
/// [`outcome`]. The downloaded module no longer declares the bucket, so using it predicts a
/// destroy.
#[test]
fn downloaded_module_is_ignored_if_it_is_outdated_or_ambiguous() {
    // A download of `?ref=v1`, with the version hash that Terragrunt 1.0.6 wrote for it. The broken
    // `old.tf` must be ignored, because its signature shows that an earlier run generated it.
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
    // In this state, the bucket is inside `module.m`.
    let state = STATE.replace("aws_s3", "module.m.aws_s3");
    for (version, downloads, expected) in [
        ("v1", download("y"), (None, Action::Destroy)),
        (
            "v2",
            download("y"),
            (Some(UnitGap::OutdatedDownload), Action::Unknown),
        ),
        // With two downloads, we can't tell which one is in use.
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
    // `live/b` hits an evaluation limit.
    assert!(
        matches!(gaps[..], [None, Some(UnitGap::Limit(_))]),
        "{gaps:?}"
    );
    // The cycle leaves the inputs of `live/a` unknown, and the recursive stack file is given up on.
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
