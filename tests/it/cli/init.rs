//! Tests for `gantrycd-ls init`, which writes the settings file `gantrycd.hcl` from the backend and
//! variable files that it finds, and for the hints in other commands that recommend it.

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use indoc::{formatdoc, indoc};

use super::{json, run};

/// One root module with backend and variable files for two environments. Each `#- PATH` line starts
/// a file.
const FILES: &str = indoc! {r#"
    #- net/main.tf
    terraform {
      backend "s3" {}
    }
    variable "name" {}
    variable "token" {}
    resource "aws_s3_bucket" "b" { bucket = var.name }
    #- net/env/dev/backend.tfvars
    bucket     = "states"
    key        = "dev"
    secret_key = "not-a-real-secret"
    #- net/env/dev/values.tfvars
    name = "files"
    #- net/env/prod/backend.tfvars
    bucket = "states"
    key    = "prod"
    #- net/env/prod/values.tfvars
    name = "files"
"#};

/// The block that `init` should write for [`FILES`].
const BLOCK: &str = indoc! {r#"
    stack "net" {
      backend_files = ["env/*/backend.tfvars"]
      var_files     = ["env/*/values.tfvars"]
    }
"#};

fn workspace() -> Example {
    let workspace = Example::empty();
    write_files(workspace.root(), FILES);
    workspace
}

#[test]
fn other_commands_recommend_init_until_it_has_run() {
    let workspace = workspace();
    // Returns whether each of the three commands mentions `gantrycd-ls init`.
    let recommends_init = || {
        let commands = [
            &["check"][..],
            &["status"],
            &["affected", "net/env/dev/values.tfvars"],
        ];
        commands
            .map(|it| run(workspace.root(), it))
            .map(|it| (it.out + &it.err).contains("`gantrycd-ls init`"))
    };
    assert_eq!(recommends_init(), [true; 3]);
    let status = run(workspace.root(), &["status"]);
    assert_eq!(
        status.out,
        "net: no state; the backend is missing `bucket` and `key`: run `gantrycd-ls init`\n"
    );
    assert!(status.err.contains(BLOCK), "{status:?}");

    // `init` writes the block, and asks for what it can't infer. `--dry-run` only reports that.
    let dry_run = run(workspace.root(), &["init", "--dry-run"]);
    assert!(!workspace.path("gantrycd.hcl").exists());
    let done = run(workspace.root(), &["init"]);
    assert_eq!((done.code, &*done.err), (Some(0), ""));
    assert_eq!(done.out, dry_run.out.replace("Would write", "Wrote"));
    for part in [
        BLOCK,
        "Needs your input: net\n  No file sets these variables: `token`.",
        "2 stacks: 2 with",
    ] {
        assert!(done.out.contains(part), "{done:?}");
    }
    assert!(workspace.read("gantrycd.hcl").ends_with(BLOCK));
    assert_eq!(recommends_init(), [false; 3]);

    // The one directory has become two stacks, `net@dev` and `net@prod`, with complete backends.
    let status = json(&run(workspace.root(), &["status", "--format", "json"]));
    let prod = &status["stacks"][1];
    let backend =
        json!({ "type": "s3", "address": "s3:states/prod", "missing": [], "unknown": [] });
    assert_eq!(prod["backend"], backend);
    assert_eq!(prod["next_step"]["command"], "gantrycd-ls refresh net@prod");
    // Both environments name their bucket `files`, which `check` can now see.
    let checked = run(workspace.root(), &["check"]);
    assert!(checked.out.contains("duplicate-identity"));

    // A second run has nothing to write, but still asks for the value of `token`.
    let again = run(workspace.root(), &["init"]).out;
    assert!(
        again.contains("Needs your input") && again.contains("wasn't written"),
        "{again}"
    );
    assert!(!again.contains("Nothing to add"), "{again}");
}

#[test]
fn init_preserves_the_encoding_and_line_endings_of_the_settings() {
    // Encodes text as UTF-16 with a byte order mark and Windows line endings.
    let utf_16 = |text: &str| {
        let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes))
    };
    let workspace = workspace();
    let old = "# für alle\nexclude = [\"tests/**\"]";
    workspace.write("gantrycd.hcl", utf_16(old));
    assert_eq!(run(workspace.root(), &["init"]).code, Some(0));
    let written = std::fs::read(workspace.path("gantrycd.hcl")).unwrap();
    assert_eq!(written, utf_16(&format!("{old}\n\n{BLOCK}")));
}

#[test]
fn init_does_not_change_settings_that_it_cannot_read() {
    let workspace = workspace();
    // A syntax error, invalid UTF-8, and a file that git-crypt has encrypted.
    for old in [
        &b"stack \"net\" {\n"[..],
        b"# caf\xe9\n",
        b"\0GITCRYPT\0\xff",
    ] {
        workspace.write("gantrycd.hcl", old);
        let done = run(workspace.root(), &["init"]);
        assert_eq!(done.code, Some(2));
        assert!(done.err.contains("so it wasn't changed"), "{done:?}");
        assert_eq!(std::fs::read(workspace.path("gantrycd.hcl")).unwrap(), old);
    }
}

#[test]
fn init_warns_about_errors_in_existing_settings() {
    let workspace = workspace();
    for (old, warns) in [
        // A misspelled setting is an error.
        ("exclud = [\"net\"]\n", true),
        // A block for a stack that doesn't exist isn't an error.
        ("stack \"gone\" {}\n", false),
    ] {
        workspace.write("gantrycd.hcl", old);
        let done = run(workspace.root(), &["init"]);
        assert_eq!(
            (done.code, done.err.contains("has errors")),
            (Some(0), warns),
            "{done:?}"
        );
        assert!(workspace.read("gantrycd.hcl").ends_with(BLOCK));
    }
}

#[test]
fn init_infers_the_environments_of_each_directory_from_a_github_workflow() {
    // The directories `shop`, `blog` and `wiki` each have `dev` and a second environment. Each case
    // lists the names of those three second environments, which differ for all, some or none of
    // them.
    let layouts = [
        ["prod", "live", "main"],
        ["prod", "prod", "live"],
        ["prod", "prod", "prod"],
    ];
    for second_environments in layouts {
        let workspace = Example::empty();
        workspace.write(".git/HEAD", "");
        let mut workflow = "on: push\njobs:\n".to_owned();
        for (name, second) in ["shop", "blog", "wiki"]
            .into_iter()
            .zip(second_environments)
        {
            workspace.write(
                &format!("live/{name}/main.tf"),
                indoc! {r#"
                    terraform {
                      backend "gcs" {}
                    }
                    variable "name" {}
                    resource "google_storage_bucket" "b" { name = var.name }
                "#},
            );
            // The second variable file is always `production.tfvars`, so only the workflow shows
            // which environment it belongs to.
            for (environment, file) in [("dev", "dev"), (second, "production")] {
                workspace.write(
                    &format!("live/{name}/env/{file}.tfvars"),
                    format!("name = \"{name}-{file}\"\n"),
                );
                let prefix = format!("-backend-config=prefix={name}/{environment}");
                let job = formatdoc! {"
                    {name}-{environment}:
                      runs-on: ubuntu-latest
                      steps:
                        - working-directory: live/{name}
                          run: |
                            terraform init -backend-config=bucket=states {prefix}
                            terraform apply -var-file=env/{file}.tfvars
                "};
                workflow.extend(job.lines().map(|line| format!("  {line}\n")));
            }
        }
        workspace.write(".github/workflows/apply.yml", workflow);
        let init = run(workspace.root(), &["init"]);
        let checked = run(workspace.root(), &["check"]);
        // With the settings from `init`, the names of all six buckets are known, and none is a
        // duplicate.
        assert_eq!(checked.code, Some(0), "{}{}", init.out, checked.out);
        assert!(
            checked.out.contains("Compared 6 of 6"),
            "{}{}",
            init.out,
            checked.out
        );
    }
}
