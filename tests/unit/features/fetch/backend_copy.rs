//! Tests for copying a stack's backend configuration, so that its state can be fetched from another
//! directory.
//!
//! In a fixture, `#- path` starts a file. A string is only treated as a path if that file exists,
//! so some fixtures end in `#- x`, an empty file called `x`. The copies of the stack's files are
//! numbered, as in `000_main.tf`.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns the files copied for the first stack on one line, each as `NAME: CONTENT`, with `ROOT`
/// for the workspace's path. Returns `None` if the backend only works in the stack's own directory.
fn copy(text: &str) -> Option<String> {
    let fixture = Fixture::new(text);
    let snapshot = fixture.snapshot();
    let files = gantrycd_fetch::internals::copy_backend(&snapshot, snapshot.stacks.plan_at(0))?;
    let text: String = files
        .iter()
        .map(|file| format!("{}: {} ", file.name, file.text))
        .collect();
    let text = text.replace(snapshot.root.to_str()?, "ROOT");
    Some(text.split_whitespace().collect::<Vec<_>>().join(" "))
}

#[test]
fn relative_file_paths_become_absolute_in_the_copied_backend() {
    let text = indoc! {r#"
        #- main.tf
        terraform {
          required_version = "0.1"
          backend "s3" {
            key                 = "x"
            shared_config_files = ["x", "~/x"]
          }
        }
        #- dev.tfbackend
        role = { token_file = "x" }
        #- x
    "#};
    // `key` never holds a path, and `~/x` isn't a file in the stack. `required_version` is dropped.
    let expected = r#"000_main.tf: terraform { backend "s3" { key = "x" shared_config_files = ["ROOT/x", "~/x"] } } 001.tfbackend: role = { token_file = "ROOT/x" }"#;
    assert_eq!(copy(text).unwrap(), expected);
}

#[test]
fn copy_of_an_override_file_is_still_an_override_file() {
    let text = indoc! {r#"
        #- override.tf
        terraform {
          backend "s3" {}
        }
    "#};
    let copied = copy(text).unwrap();
    let (name, _) = copied.split_once(':').unwrap();
    assert!(gantrycd_inputs::config::is_override(name), "{copied}");
}

#[test]
fn json_backend_is_copied_as_json() {
    let text = indoc! {r#"
        #- a.tf.json
        {"terraform": {"required_version": "0.1", "backend": {"gcs": {"credentials": "x"}}}}
        #- x
    "#};
    let expected =
        r#"000_a.tf.json: {"terraform": {"backend": {"gcs": {"credentials": "ROOT/x"}}}}"#;
    assert_eq!(copy(text).unwrap(), expected);
}

#[test]
fn variables_used_by_state_encryption_are_copied_but_a_tfvars_value_prevents_the_copy() {
    let text = indoc! {r#"
        #- a.tf
        terraform {
          cloud {}
          encryption {
            key_provider "pbkdf2" "k" { passphrase = "${var.start}${var.end}" }
          }
        }
        variable "start" {
          type = string
          validation { condition = local.is_valid }
        }
        variable "unused" {}
        #- b.tf.json
        {"variable": {"end": {"default": "x", "description": "y"}}}
    "#};
    // Only the arguments that affect a variable's value are copied.
    let expected = r#"001_a.tf: variable "start" { type = string } 002_b.tf.json: {"variable": {"end": {"default": "x"}}}"#;
    let copied = copy(text).unwrap();
    assert!(copied.ends_with(expected), "{copied}");
    // The other directory wouldn't have this variable file, so nothing can be copied.
    assert_eq!(copy(&format!("{text}#- terraform.tfvars\nend = 1\n")), None);
}

#[test]
fn encryption_block_is_copied_unless_it_depends_on_the_stack_directory() {
    let copy_with = |argument: &str| {
        copy(&formatdoc! {"
            #- a.tf
            terraform {{
              cloud {{}}
              encryption {{
                state {{
                  {argument}
                }}
              }}
            }}
        "})
    };
    // `method` refers to another part of the `encryption` block.
    let expected = "000_a.tf: terraform { cloud { } encryption { state { m = method.a.b } } }";
    assert_eq!(copy_with("m = method.a.b").unwrap(), expected);
    // An undeclared variable, a local, a function call or a command may need the rest of the stack.
    for argument in [
        "m = var.x",
        r#"m = "a${local.x}""#,
        r#"m = file("x")"#,
        r#"command = ["./x"]"#,
    ] {
        assert_eq!(copy_with(argument), None, "{argument}");
    }
}

#[test]
fn variables_and_locals_in_a_backend_are_replaced_by_their_values() {
    let text = indoc! {r#"
        #- a.tf
        terraform {
          backend "gcs" {
            prefix      = "${var.env}/${local.name}"
            credentials = local.name
          }
        }
        locals { name = "x" }
        variable "env" {}
        #- x
    "#};
    let expected = r#"backend.tf.json: {"terraform":{"backend":{"gcs":{"credentials":"ROOT/x","prefix":"dev/x"}}}}"#;
    let copied = copy(&format!("{text}#- terraform.tfvars\nenv = \"dev\"\n")).unwrap();
    assert!(copied.starts_with(expected), "{copied}");
    // Without a value for `env`, the backend can't be evaluated.
    assert_eq!(copy(text), None);
}
