//! Tests how the repository layout, and settings such as `exclude`, `backend_files` and
//! `var_files`, determine the stacks and their variable values. A backend file, which is passed to
//! `terraform init -backend-config`, defines a stack named `DIRECTORY@NAME`.
//!
//! In the fixtures, `#- path` starts a file. The uppercase words are shorthand for common blocks
//! (see [`expand`]), and `aws_vpc.v id=x` is a state with one resource whose identity tag is `x`.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

/// Expands `BACKEND`, `PROVIDER`, `RESOURCE` and `VARIABLE` to blocks, and `ENCRYPTED` to the start
/// of a file encrypted with git-crypt.
fn expand(text: &str) -> String {
    text.replace(
        "BACKEND",
        indoc! {r#"
            terraform {
              backend "s3" {
                key = "own"
              }
            }"#},
    )
    .replace("PROVIDER", r#"provider "aws" {}"#)
    .replace("RESOURCE", r#"resource "aws_vpc" "v" {}"#)
    .replace(
        "VARIABLE",
        indoc! {r#"
            variable "v" {
              default = "default"
            }"#},
    )
    .replace("ENCRYPTED", "\0GITCRYPT\0{\"")
}

/// Describes each stack as `NAME key=KEY v=VALUE`: its backend's `key`, and the value passed for
/// the variable `v`. Either is omitted if there is no backend or no value, and `?` means unknown.
fn describe(snapshot: &Snapshot) -> Vec<String> {
    let lines = snapshot.stacks.plan_all().map(|stack| {
        let mut line = stack.name.to_string();
        if let Some(backend) = &stack.backend {
            line += &format!(" key={}", backend.text("key").unwrap_or("?"));
        }
        match stack.input_variables.values.get("v") {
            Some(value) => format!("{line} v={}", value.as_text().unwrap_or("?")),
            None if stack.input_variables.is_complete => line,
            None => line + " v=?",
        }
    });
    lines.collect()
}

fn stacks(text: &str) -> Vec<String> {
    describe(&Fixture::new(&expand(text)).snapshot())
}

/// Returns the fixture text for the empty cached state of the stack `name`.
fn cached_state(name: &str, lineage: &str) -> String {
    let state = serde_json::json!({ "version": 1, "name": name, "state": { "lineage": lineage }, "resources": [] });
    format!("#- .gantrycd/state/{name}.json\n{state}\n")
}

#[test]
fn called_module_is_also_a_stack_only_with_evidence_that_it_is_applied() {
    // Whether `m`, which `a` calls, is a second stack once `module` is appended to its `main.tf`.
    let is_stack = |module: &str| {
        let caller = indoc! {r#"
            #- a/main.tf
            PROVIDER
            module "m" {
              source = "./../m/"
            }
        "#};
        stacks(&format!("{caller}#- m/main.tf\nRESOURCE\n{module}\n")).len() == 2
    };
    // A backend, state, or a provider block together with a lock file is evidence.
    assert!(is_stack("BACKEND"));
    assert!(is_stack(indoc! {"
        terraform {
          cloud {}
        }"}));
    assert!(is_stack("#- m/terraform.tfstate\naws_vpc.v id=x"));
    assert!(is_stack("PROVIDER\n#- m/.terraform.lock.hcl"));
    // A provider block, a lock file or a glob in the settings isn't enough on its own.
    assert!(!is_stack("PROVIDER"));
    assert!(!is_stack("#- m/.terraform.lock.hcl"));
    assert!(!is_stack("#- gantrycd.hcl\nstack \"*\" {}"));
}

#[test]
fn folders_without_resources_and_dependency_caches_are_not_stacks() {
    let text = indoc! {r#"
        #- shared/providers.tf
        PROVIDER
        VARIABLE
        #- a/main.tf
        RESOURCE
        #- b/main.tf.json
        {"data": {"aws_vpc": {"v": {}}}}
        #- empty/terraform.tfstate
        #- node_modules/x/main.tf
        RESOURCE
        #- .terragrunt-cache/x/main.tf
        RESOURCE
    "#};
    assert_eq!(stacks(text), ["a", "b"]);
}

#[test]
fn uncalled_module_is_not_a_stack_by_default_if_other_stacks_have_backends() {
    let stacks_with = |more: &str| {
        stacks(&formatdoc! {"
            #- a/main.tf
            BACKEND
            #- m/main.tf
            RESOURCE
            {more}
        "})
    };
    assert_eq!(stacks_with(""), ["a key=own"]);
    // Any of these makes `m` a stack after all.
    for evidence in [
        "PROVIDER",
        "#- m/.terraform.lock.hcl",
        "#- gantrycd.hcl\nstack \"m\" {}",
        "#- gantrycd.hcl\nstack \"*\" {}",
        indoc! {r#"
            #- m/show.json
            {"format_version": "1.0", "values": {"root_module": {}}}"#},
    ] {
        assert_eq!(stacks_with(evidence), ["a key=own", "m"], "{evidence}");
    }
    // So does cached state, and the stack's `terraform.tfvars` is then read.
    let cached = formatdoc! {r#"
        VARIABLE
        #- m/terraform.tfvars
        v = "read"
        {}"#, cached_state("m", "l")};
    assert_eq!(stacks_with(&cached), ["a key=own", "m v=read"]);
}

/// Only directories can be excluded, so `live/tests/main.tf` is still read. The cached state of an
/// excluded directory doesn't bring it back as a stack.
#[test]
fn excluded_folders_are_not_read() {
    let text = indoc! {r#"
        #- gantrycd.hcl
        exclude = ["tests/**", "**/examples", "live/tests/main.tf"]
        #- tests/main.tf
        BACKEND
        #- tests/a/terraform.tfstate
        aws_vpc.v id=x
        #- live/examples/a/main.tf
        RESOURCE
        #- live/tests/main.tf
        RESOURCE
    "#};
    assert_eq!(
        stacks(&format!("{text}{}", cached_state("tests", "l"))),
        ["live/tests"]
    );
}

/// A backend file's `key` overrides the backend block's, and is unknown if the file is encrypted. A
/// `.s3` suffix is dropped from the stack's name. Backend files are ignored in a subdirectory, next
/// to a `local` backend, or without any backend.
#[test]
fn each_backend_file_beside_a_remote_backend_is_a_stack() {
    let text = indoc! {r#"
        #- a/main.tf
        BACKEND
        #- a/dev.tfbackend
        bucket = "dev"
        #- a/prod.eu.s3.tfbackend
        key = "prod"
        #- a/locked.tfbackend
        ENCRYPTED
        #- a/below/other.tfbackend
        #- local/main.tf
        terraform {
          backend "local" {}
        }
        #- local/dev.tfbackend
        #- none/main.tf
        PROVIDER
        RESOURCE
        #- none/dev.tfbackend
    "#};
    let snapshot = Fixture::new(&expand(text)).snapshot();
    assert_eq!(
        describe(&snapshot),
        [
            "a@dev key=own",
            "a@locked key=?",
            "a@prod.eu key=prod",
            "local key=?",
            "none"
        ]
    );
    // Despite the `@` in their names, these stacks are all in Terraform's default workspace.
    assert!(
        snapshot
            .stacks
            .plan_all()
            .all(|stack| *stack.workspace == *"default")
    );
}

/// There is cached state for both `a` and `a@dev`. If their lineages are equal, it is the same
/// state.
#[test]
fn directory_is_a_stack_besides_its_tfbackend_stacks_only_if_it_has_separate_state() {
    let with_lineage = |lineage| {
        let states = cached_state("a@dev", "dev") + &cached_state("a", lineage);
        stacks(&formatdoc! {"
            #- a/main.tf
            BACKEND
            #- a/dev.tfbackend
            {states}"})
    };
    assert_eq!(with_lineage("other"), ["a key=own", "a@dev key=own"]);
    assert_eq!(with_lineage("dev"), ["a@dev key=own"]);
}

/// `live/eu/api` uses the glob block, so each match of `env/*/backend.hcl` is a stack. `dev` lacks
/// its variable file, so its `v` is unknown. `live/us/api` has its own block, whose `backend_files`
/// has no wildcard, so it remains a single stack.
#[test]
fn backend_files_setting_for_one_stack_overrides_the_setting_for_a_glob() {
    let text = indoc! {r#"
        #- gantrycd.hcl
        stack "live/us/api" {
          backend_files = ["../../common.conf"]
        }
        stack "live/*/api" {
          backend_files = ["../../common.conf", "env/*/backend.hcl"]
          var_files     = ["env/*/terraform.tfvars"]
        }
        #- live/common.conf
        key = "common"
        #- live/eu/api/main.tf
        BACKEND
        VARIABLE
        #- live/eu/api/unused.tfbackend
        #- live/eu/api/env/README.md
        #- live/eu/api/env/dev/backend.hcl
        #- live/eu/api/env/prod/backend.hcl
        key = "prod"
        #- live/eu/api/env/prod/terraform.tfvars
        v = "prod"
        #- live/us/api/main.tf
        BACKEND
        #- live/us/api/env/prod/backend.hcl
    "#};
    assert_eq!(
        stacks(text),
        [
            "live/eu/api@dev key=common v=?",
            "live/eu/api@prod key=prod v=prod",
            "live/us/api key=common"
        ]
    );
}

/// Each case is a top-level setting in `gantrycd.hcl`, a setting in its `stack` block, and the
/// resulting value of `v`.
#[test]
fn var_files_override_auto_tfvars_but_not_the_variables_setting() {
    let files = indoc! {r#"
        #- a/main.tf
        RESOURCE
        VARIABLE
        #- a/z.auto.tfvars
        v = "auto"
        #- a/one.tfvars
        v = "one"
        #- two.json
        {"v": "two"}
    "#};
    for (top_level, block, expected) in [
        // Until `var_files` says otherwise, `one.tfvars` may or may not be passed.
        ("", "", "?"),
        ("", "var_files = []", "auto"),
        ("", r#"var_files = ["one.tfvars", "../two.json"]"#, "two"),
        ("", r#"var_files = ["../two.json", "one.tfvars"]"#, "one"),
        ("", r#"var_files = ["one.tfvars", "missing"]"#, "?"),
        (
            r#"variables = { v = "top" }"#,
            r#"var_files = ["one.tfvars"]"#,
            "top",
        ),
        (
            r#"variables = { v = "top" }"#,
            r#"variables = { v = "own" }"#,
            "own",
        ),
    ] {
        let text = formatdoc! {r#"
            {files}#- gantrycd.hcl
            {top_level}
            stack "*" {{
              {block}
            }}
        "#};
        assert_eq!(stacks(&text), [format!("a v={expected}")], "{block}");
    }
}

/// A `^^^ code: text` line expects a finding on the line above, with `text` in its message.
/// `workspace-file` is the code for mistakes in `gantrycd.hcl`. The block `nothing/*` is reported
/// because it matches no stack.
#[test]
fn mistakes_are_underlined_in_var_files_and_in_the_stack_blocks_of_gantrycd_hcl() {
    check(indoc! {r#"
        #- gantrycd.hcl
        stack "a*" {
          var_files = ["../values/prod.vars"]
        }
        stack "nothing/*" {
               ^^^^^^^^^ workspace-file
          var_files = ["**/x"]
                        ^^^^ error workspace-file: uses a wildcard other than `*`. Note: the whole list is ignored.
          backend_files = ["/etc/x"]
                            ^^^^^^ error workspace-file: must be a path relative
        }
        #- a/main.tf
        variable "realm" {}
        resource "aws_vpc" "v" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
        #- values/prod.vars
        realm = "not valid"
                 ^^^^^^^^^ malformed-realm
    "#});
}

/// The backend files define the stacks `a@dev` and `a@prod`, whose VPCs take their identity from
/// the default of `var.v`. Each may be applied with its own `-var-file`, so they are only
/// duplicates once `var_files = []` rules that out.
#[test]
fn environments_sharing_a_variable_default_are_not_duplicates_if_var_files_may_override_it() {
    let duplicates = |settings: &str| {
        let text = indoc! {r#"
            #- a/main.tf
            BACKEND
            VARIABLE
            resource "aws_vpc" "v" {
              tags = { "gantrycd:resource-identity" = var.v }
            }
            #- a/dev.tfbackend
            key = "dev"
            #- a/prod.tfbackend
            #- gantrycd.hcl
        "#};
        Fixture::new(&(expand(text) + settings))
            .snapshot()
            .duplicate_count()
    };
    assert_eq!(duplicates("stack \"a\" {}\n"), 0);
    assert_eq!(
        duplicates(indoc! {r#"
            stack "a" {
              var_files = []
            }
        "#}),
        1
    );
}

#[test]
fn encrypted_file_makes_variables_unknown_without_causing_a_finding() {
    for (file, expected) in [
        ("a/terraform.tfvars", "a v=?"),
        ("a/secrets.tfvars", "a v=?"),
        ("a/secrets.tf", "a v=?"),
        ("gantrycd.hcl", "a v=?"),
        // A file in an unrelated directory has no effect.
        ("b/secrets.tfvars", "a"),
    ] {
        let text = expand(&formatdoc! {"
            #- a/main.tf
            RESOURCE
            VARIABLE
            #- {file}
            ENCRYPTED
        "});
        let fixture = Fixture::new(&text);
        let mut workspace = fixture.workspace();
        workspace.open_document(&fixture.path(file), Source::new(&expand("ENCRYPTED")));
        let snapshot = gantrycd_analysis::analyze(&mut workspace);
        assert_eq!(describe(&snapshot), [expected], "{file}");
        assert!(
            gantrycd_checks::run(&snapshot, &Default::default()).is_empty(),
            "{file}"
        );
    }
}

/// The edits accumulate. Each names a file, its new unsaved content, and the stacks afterwards.
#[test]
fn unsaved_edits_and_new_backend_files_update_the_stacks() {
    let text = indoc! {"
        #- a/main.tf
        BACKEND
        VARIABLE
        #- a/dev.conf
        #- dev.vars
        #- m/main.tf
        RESOURCE
    "};
    let fixture = Fixture::new(&expand(text));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = indoc! {r#"
        stack "a" {
          backend_files = ["*.conf"]
          var_files = ["../*.vars"]
        }
    "#};
    for (file, text, expected) in [
        // No setting refers to this file yet.
        ("a/dev.conf", r#"key = "early""#, "a key=own"),
        ("m/main.tf", "PROVIDER\nRESOURCE", "a key=own, m"),
        ("gantrycd.hcl", r#"exclude = ["m"]"#, "a key=own"),
        // `m` is still excluded.
        ("m/new.tf", "BACKEND", "a key=own"),
        ("gantrycd.hcl", settings, "a@dev key=early, m key=own"),
        ("a/dev.conf", r#"key = "late""#, "a@dev key=late, m key=own"),
        ("dev.vars", r#"v = "x""#, "a@dev key=late v=x, m key=own"),
    ] {
        workspace.open_document(&fixture.path(file), Source::new(&expand(text)));
        assert_eq!(
            describe(&analyzer.update(&mut workspace).0).join(", "),
            expected
        );
    }
    // A new backend file on disk adds a stack, whose `new.vars` is missing.
    fs::write(fixture.path("a/new.conf"), "").unwrap();
    workspace.reload_paths(&BTreeSet::from([fixture.path("a/new.conf")]));
    assert_eq!(
        describe(&analyzer.update(&mut workspace).0)[1],
        "a@new key=own v=?"
    );
    // The settings were never saved, so closing them discards them.
    workspace.close_document(&fixture.path("gantrycd.hcl"));
    assert_eq!(
        describe(&analyzer.update(&mut workspace).0),
        ["a key=own", "m key=own"]
    );
}

/// Both state files contain the same object, which is only a duplicate if they are separate states.
/// `BACKEND` gives both stacks the key `own`. Each case is the new content of `b`'s backend file,
/// and the number of duplicates.
#[test]
fn stacks_share_state_only_while_their_backend_keys_are_equal() {
    let state = gantrycd_support::fixture::state_json("one lineage", "aws_vpc.v id=x\n");
    let text = formatdoc! {r#"
        #- gantrycd.hcl
        stack "*" {{
          backend_files = ["b.conf"]
        }}
        #- a/main.tf
        BACKEND
        #- a/b.conf
        #- a/terraform.tfstate
        {state}
        #- b/main.tf
        BACKEND
        #- b/b.conf
        #- b/terraform.tfstate
        {state}
    "#};
    let fixture = Fixture::new(&expand(&text));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    for (text, duplicates) in [("", 0), (r#"key = "other""#, 1), (r#"key = "own""#, 0)] {
        workspace.open_document(&fixture.path("b/b.conf"), Source::new(text));
        assert_eq!(
            analyzer.update(&mut workspace).0.duplicate_count(),
            duplicates,
            "{text}"
        );
    }
}
