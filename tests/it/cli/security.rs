//! Tests the guarantees in `docs/reference/security.md`: read-only commands have no side effects,
//! secrets aren't printed or cached, and symlinks can't redirect a write.
//!
//! `two_stacks` creates stacks `a` and `b` with one bucket each, and only `a` has state. Both that
//! state and the one that `state` returns contain the bucket `files-one` and the password
//! `not-a-real-secret`. `run` fails the test if the output contains that password.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use indoc::{formatdoc, indoc};

use crate::cli::inputs::{state, two_stacks};
use crate::cli::{binary, run};

/// The commands that are documented as read-only.
const READ_ONLY_COMMANDS: [&[&str]; 8] = [
    &["init", "--dry-run"],
    &["check"],
    &["check", "--format", "markdown"],
    &["explain", "a/aws_s3_bucket.b"],
    &["export"],
    &["graph", "--format", "html"],
    &["status"],
    &["affected", "a/main.tf"],
];

/// Returns the lines of `strace -f` output that start a system call, except read-only opens.
fn calls_that_do_not_read(trace: &str) -> Vec<&str> {
    // `???(` isn't a call. It means that the process exited before strace could inspect a thread.
    let call = regex::Regex::new(r"^\d+ +\w+\(").unwrap();
    // The first call starts the binary.
    let calls = trace.lines().skip(1).filter(|line| call.is_match(line));
    calls.filter(|line| !line.contains("O_RDONLY")).collect()
}

#[test]
fn strace_parser_keeps_only_calls_that_are_not_reads() {
    let trace = indoc! {r#"
        7     execve("gantrycd-ls", ["gantrycd-ls"], 0x7ffd /* 9 vars */) = 0
        8     openat(AT_FDCWD, "a/main.tf", O_RDONLY|O_CLOEXEC <unfinished ...>
        9     unlink("a/main.tf" <unfinished ...>
        8     <... openat resumed>)             = -1 ENOENT (No such file or directory)
        10    ???( <unfinished ...>
        10    +++ exited with 0 +++"#};
    let unlink = r#"9     unlink("a/main.tf" <unfinished ...>"#;
    assert_eq!(calls_that_do_not_read(trace), [unlink]);
}

#[test]
#[ignore = "needs strace"]
fn read_only_commands_never_run_programs_use_the_network_or_change_files() {
    tools::require(&["strace"]);
    let (workspace, scratch) = (two_stacks(), Example::empty());
    // Terraform, Terragrunt or CI would use the network or run a program for each of these files.
    workspace.write(
        "b/remote.tf",
        indoc! {r#"
            terraform {
              backend "http" { address = "http://state.invalid/b" }
            }
            module "m" { source = "git::https://git.invalid/m.git" }
            data "external" "e" { program = ["./program"] }
            resource "terraform_data" "d" {
              provisioner "local-exec" { command = "./program" }
            }
        "#},
    );
    workspace.write(
        "b/terragrunt.hcl",
        "locals { a = run_cmd(\"./program\") }\n",
    );
    workspace.write(
        ".github/workflows/w.yml",
        indoc! {"
            jobs:
              j:
                steps:
                  - run: ./program
        "},
    );
    workspace.write(".git/HEAD", "ref: refs/heads/main\n");
    for arguments in READ_ONLY_COMMANDS {
        let filter = "trace=%network,/^exec,/^open,/^rename,/^unlink,/^mkdir";
        Command::new("strace")
            .args(["-f", "-e", filter, "-o"])
            .arg(scratch.path("calls"))
            .arg(env!("CARGO_BIN_EXE_gantrycd-ls"))
            .args(arguments)
            .current_dir(workspace.root())
            .env("GANTRYCD_LS_NO_CACHE", "1")
            .output()
            .unwrap();
        let calls = scratch.read("calls");
        // Make sure that the command got as far as reading the configuration.
        assert!(calls.contains("b/remote.tf"), "{calls}");
        assert_eq!(calls_that_do_not_read(&calls), [""; 0], "{arguments:?}");
    }
}

#[test]
fn findings_quote_no_file_outside_the_repository_nor_the_process_environment() {
    let (workspace, outside) = (two_stacks(), Example::empty());
    // The bracket causes a syntax error, which would quote the line.
    outside.write("private", "[content of a private file\n");
    symlink(outside.path("private"), workspace.path("a/private.tf")).unwrap();
    // A CI checkout may keep its access token here.
    workspace.write(".git/config", "[content of a private file\n");
    symlink("../.git/config", workspace.path("a/config.tf")).unwrap();
    // The environment must not be read, either as a `.tf` file or through `file()`.
    symlink("/proc/self/environ", workspace.path("b/environment.tf")).unwrap();
    symlink("/proc/self/environ", workspace.path("b/environment")).unwrap();
    workspace.write(
        "b/vpc.tf",
        indoc! {r#"
            resource "aws_vpc" "v" {
              tags = { "gantrycd:resource-identity-realm" = file("environment") }
            }
        "#},
    );
    let mut check = binary(workspace.root(), &["check"]);
    let result = check
        .env_clear()
        .env("TOKEN", "not-a-real-secret")
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .output()
        .unwrap();
    let output = String::from_utf8_lossy(&[result.stdout, result.stderr].concat()).into_owned();
    assert!(
        output.contains("a/private.tf:1") && output.contains("a/config.tf:1"),
        "{output}"
    );
    assert!(!output.contains("content of a private file"), "{output}");
    assert!(!output.contains("not-a-real-secret"), "{output}");
}

#[test]
fn no_realm_or_id_shows_a_value_from_a_file_outside_the_repository() {
    let (workspace, outside) = (Example::empty(), Example::empty());
    outside.write("values", "realm = \"hunter2 text\"\nname = \"hunter2\"\n");
    outside.write(
        "code",
        indoc! {r#"
            resource "aws_vpc" "linked" {
              tags = { "gantrycd:resource-identity-realm" = "hunter2 literal" }
            }
        "#},
    );
    for stack in ["a", "b"] {
        let code = formatdoc! {r#"
            terraform {{
              backend "gcs" {{ bucket = "{stack}" }}
            }}
            variable "realm" {{}}
            variable "name" {{}}
            resource "aws_vpc" "v" {{
              tags = {{ "gantrycd:resource-identity-realm" = var.realm }}
            }}
            resource "aws_s3_bucket" "b" {{
              bucket = "acme-${{var.name}}"
            }}
        "#};
        workspace.write(&format!("{stack}/main.tf"), code);
        for (target, link) in [("values", "x.auto.tfvars"), ("code", "x.tf")] {
            let link = workspace.path(&format!("{stack}/{link}"));
            symlink(outside.path(target), link).unwrap();
        }
    }
    for arguments in [
        &["check", "--details"][..],
        &["check", "--format", "json"],
        &["check", "--format", "sarif"],
        &["explain", "aws_s3_bucket.b"],
        &["explain", "aws_vpc.v", "--format", "json"],
        &["export"],
    ] {
        let out = run(workspace.root(), arguments).out;
        assert!(!out.contains("hunter2"), "{out}");
    }
    // Hiding the values doesn't hide the findings.
    let out = run(workspace.root(), &["check", "--format", "concise"]).out;
    for finding in [
        "a/main.tf:7:12: error[malformed-realm]",
        "a/x.tf:1:1: error[malformed-realm]",
        "a/main.tf:9:1: error[duplicate-identity]",
    ] {
        assert!(out.contains(finding), "{out}");
    }
}

#[test]
fn secrets_in_state_are_neither_printed_nor_stored() {
    let workspace = two_stacks();
    workspace.write("saved", state("b"));
    run(workspace.root(), &["import-state", "b", "saved"]);
    // `run` fails if the output has the secret.
    for arguments in READ_ONLY_COMMANDS {
        assert_ne!(run(workspace.root(), arguments).out, "");
    }
    let cached_state = workspace.read(".gantrycd/state/b.json");
    assert!(cached_state.contains("files-one") && !cached_state.contains("not-a-real-secret"));
    for path in [".gantrycd", ".gantrycd/state", ".gantrycd/state/b.json"] {
        let mode = workspace
            .path(path)
            .metadata()
            .unwrap()
            .permissions()
            .mode();
        assert_eq!(mode & 0o077, 0, "only the owner may access {path}");
    }
    // Git ignores the whole directory, so cached state isn't committed by accident.
    assert!(workspace.read(".gantrycd/.gitignore").ends_with("\n*\n"));
}

#[test]
fn a_syntax_error_does_not_quote_backend_files_or_terragrunt_inputs() {
    // In both files, the password lacks its closing quote.
    for (file, text) in [
        ("a/prod.tfbackend", "password = \"not-a-real-secret\n"),
        (
            "c/terragrunt.hcl",
            indoc! {r#"
                inputs = {
                  password = "not-a-real-secret
                }
            "#},
        ),
    ] {
        let workspace = two_stacks();
        workspace.write(file, text);
        workspace.write(
            "a/backend.tf",
            indoc! {r#"
                terraform {
                  backend "http" {}
                }
            "#},
        );
        let settings = indoc! {r#"
            stack "a" {
              backend_files = ["prod.tfbackend"]
            }
        "#};
        workspace.write("gantrycd.hcl", settings);
        // `run` fails if the output has the secret.
        let output = run(workspace.root(), &["check"]).out;
        assert!(output.contains(file), "{output}");
    }
}

#[test]
fn errors_about_malformed_state_do_not_quote_its_contents() {
    let workspace = two_stacks();
    for text in [
        "not-a-real-secret",
        "{not-a-real-secret",
        r#"{"version": "not-a-real-secret"}"#,
        r#"{"version": 4, "resources": "not-a-real-secret"}"#,
        r#"{"version": 4} not-a-real-secret"#,
    ] {
        workspace.write("b/terraform.tfstate", text);
        // Malformed state is a finding (exit code 1) if `check` comes across it, but a fatal error
        // (2) if it was passed as an argument. Either way, `run` fails if the secret is printed.
        for (arguments, code) in [
            (&["check"][..], 1),
            (&["import-state", "b", "b/terraform.tfstate"], 2),
            (&["check", "--plan", "b=b/terraform.tfstate"], 2),
        ] {
            assert_eq!(run(workspace.root(), arguments).code, Some(code), "{text}");
        }
    }
}

#[test]
fn a_symlink_cannot_redirect_cached_state_outside_the_workspace() {
    // Each case is a symlink, its target in the outside directory, and the exit code of the import.
    for (link, target, code) in [
        // A symlinked directory is refused.
        (".gantrycd", "", 2),
        (".gantrycd/state", "", 2),
        // A symlinked file is never written through, whether or not its target exists.
        (".gantrycd/state/b.json", "file", 0),
        (".gantrycd/.gitignore", "new", 0),
    ] {
        let (workspace, outside) = (two_stacks(), Example::empty());
        outside.write("file", "kept");
        workspace.write("saved", state("b"));
        fs::create_dir_all(workspace.path(link).parent().unwrap()).unwrap();
        symlink(outside.path(target), workspace.path(link)).unwrap();
        let imported = run(workspace.root(), &["import-state", "b", "saved"]);
        assert_eq!(imported.code, Some(code), "{link}: {imported:?}");
        // The outside directory still contains just its one file, unchanged.
        let entries = fs::read_dir(outside.root()).unwrap();
        let names: BTreeSet<_> = entries.map(|it| it.unwrap().file_name()).collect();
        assert_eq!((names.len(), &*outside.read("file")), (1, "kept"), "{link}");
    }
}

#[test]
fn reports_never_quote_lines_from_variable_or_data_files() {
    let json = r#"{"realm": "a/b!", "word": "Winter2024"}"#;
    // Each case is a file, its content, the realm tag's expression, and text that the report must
    // contain. `Winter2024` is the password that it must not contain.
    for (file, text, realm, expected) in [
        // `a/b!` is not a valid realm, so the report points at the line that sets it.
        ("ci.auto.tfvars.json", json, "var.realm", "in `realm`"),
        (
            "terragrunt.hcl",
            "inputs = { realm = \"a/b!\", word = \"Winter2024\" }\n",
            "var.realm",
            "in `inputs`",
        ),
        // In these two cases, the password itself has a syntax error.
        (
            "terraform.tfvars",
            "word = \"Winter2024\\q\"\n",
            "null",
            "value of `word`",
        ),
        (
            "terraform.tfvars",
            "word = \"a\nWinter2024=\"\n",
            "null",
            "[syntax]",
        ),
        // This is only a variable file because `var_files` lists it.
        (
            "passed.conf",
            "realm = \"a/b!\" # Winter2024\n",
            "var.realm",
            "in `realm`",
        ),
        (
            "ci.yaml",
            json,
            r#"yamldecode(file("ci.yaml")).realm"#,
            "[malformed-realm]",
        ),
    ] {
        let workspace = Example::empty();
        workspace.write(
            "gantrycd.hcl",
            "stack \"a\" { var_files = [\"passed.conf\"] }\n",
        );
        workspace.write("a/passed.conf", "");
        workspace.write(&format!("a/{file}"), text);
        let code = formatdoc! {r#"
            terraform {{
              backend "s3" {{}}
            }}
            variable "realm" {{}}
            variable "word" {{}}
            resource "aws_vpc" "v" {{
              tags = {{ "gantrycd:resource-identity-realm" = {realm} }}
            }}
        "#};
        workspace.write("a/main.tf", code);
        let report = run(workspace.root(), &["check", "--details"]).out;
        assert!(report.contains(&format!("a/{file}:1:")), "{report}");
        assert!(
            report.contains(expected) && !report.contains("Winter"),
            "{report}"
        );
    }
}
