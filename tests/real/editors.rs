//! Tests the language server in real editors, and the graph page in a real browser. Each editor is
//! configured as the manual describes, and the server runs with its real timers. The tests are in
//! the submodules, and this file has their shared helpers and workspaces. An `Example` is a
//! temporary directory, which starts out empty or as a copy of the workspace in `tests/example`.

#![cfg(unix)]

mod applied;
mod emacs;
mod github_workspace;
mod graph_page;
mod helix;
mod neovim;
mod neovim_screen;
mod session;
mod upgrade;
mod vim;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod vscode;
mod working_day;

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use gantrycd_support::organization::DATABASE_TIMEOUTS;
use gantrycd_support::{example::Example, states::StateServer, tools};
use indoc::{formatdoc, indoc};

/// How long an editor may run. No scenario takes this long, even on a slow machine.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Returns an editor's configuration by joining the `language` code blocks in its setup guide.
fn configuration(language: &str) -> String {
    let path = match language {
        // Neovim's manual setup has a page of its own.
        "lua" => "editors/neovim/without-plugin.md",
        _ => "docs/guide/editors.md",
    };
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    let page = fs::read_to_string(page).unwrap();
    let start = format!("```{language}\n");
    let blocks = page.split(&start).skip(1);
    let blocks: Vec<_> = blocks.filter_map(|it| it.split("```").next()).collect();
    assert!(!blocks.is_empty(), "{path} has no code for {language}");
    blocks.concat()
}

/// Returns a copy of `tests/example` in which stack `live/web` reads the output `deploy_role_arn`
/// of stack `live/account`.
fn with_output_reader() -> Example {
    let (example, file) = (Example::with_remote_state(), "live/web/remote.tf");
    // As created, the file reads an output named `shop` through `terraform_remote_state`.
    example.write(file, example.read(file).replace("shop", "deploy_role_arn"));
    example
}

/// Like [`with_output_reader`], but `live/account` also declares the subnets `old` and `new`. The
/// first has been applied, and a network interface in `live/web` refers to it by ID.
fn with_output_and_subnet_consumer() -> Example {
    let (example, id) = (with_output_reader(), "subnet-0123456789abcdef0");
    example.write(
        "live/account/subnets.tf",
        indoc! {r#"
            resource "aws_subnet" "old" {
            }

            resource "aws_subnet" "new" {
            }
        "#},
    );
    example.write(
        "live/web/interface.tf",
        formatdoc! {r#"
            resource "aws_network_interface" "old" {{
              subnet_id = "{id}"
            }}
        "#},
    );
    // Add the subnet and the interface, both named `old`, to the state of their stacks.
    for (stack, resource_type, attribute) in [
        ("account", "aws_subnet", "id"),
        ("web", "aws_network_interface", "subnet_id"),
    ] {
        let file = format!("live/{stack}/terraform.tfstate");
        let mut state: serde_json::Value = serde_json::from_str(&example.read(&file)).unwrap();
        state["resources"]
            .as_array_mut()
            .unwrap()
            .push(serde_json::json!({
                "mode": "managed", "type": resource_type, "name": "old",
                "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
                "instances": [{ "attributes": { attribute: id } }],
            }));
        example.write(&file, state.to_string());
    }
    example
}

/// Returns `PATH` with the directory of the server under test prepended.
fn path_with_server() -> OsString {
    let server = Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    let mut path = OsString::from(server.parent().unwrap());
    path.push(":");
    path.push(std::env::var_os("PATH").unwrap_or_default());
    path
}

/// Returns the path of a file in `tests/real/editors`.
fn script(name: &str) -> String {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/real/editors");
    scripts.join(name).display().to_string()
}

const SIGPIPE: i32 = 13;

/// Runs an editor in `workspace`, asserts that it succeeds, and returns its standard output. The
/// editor's caches go in `home`, as does `configuration`, which the test script loads from the path
/// in `GANTRYCD_CONFIGURATION`.
fn run_editor(
    editor: &mut Command,
    workspace: &Example,
    home: &Example,
    configuration: &str,
) -> String {
    home.write("configuration", configuration);
    // Editors look for `.git` to find the workspace root.
    fs::create_dir_all(workspace.path(".git")).unwrap();
    let output = |name| File::create(home.path(name)).unwrap();
    let mut editor = editor
        .current_dir(workspace.root())
        .env("PATH", path_with_server())
        .env("HOME", home.root())
        .env("GANTRYCD_EXAMPLE", workspace.root())
        .env("GANTRYCD_CONFIGURATION", home.path("configuration"))
        .env("XDG_CONFIG_HOME", home.root())
        .env("XDG_STATE_HOME", home.root())
        .env("XDG_DATA_HOME", home.root())
        .env("XDG_CACHE_HOME", home.root())
        .envs(StateServer::credentials())
        .envs(DATABASE_TIMEOUTS)
        .stdin(Stdio::null())
        .stdout(output("stdout"))
        .stderr(output("stderr"))
        .spawn()
        .unwrap();
    let status = tools::wait_or_kill(&mut editor, Instant::now() + TIMEOUT);
    let log = fs::read_to_string(home.path("nvim/lsp.log")).unwrap_or_default();
    let (stdout, stderr) = (home.read("stdout"), home.read("stderr"));
    // Neovim 0.10 can die of SIGPIPE while quitting, by writing to a server that has exited. That
    // is harmless if the test script has already printed `passed`.
    let died_after_passing = status.signal() == Some(SIGPIPE) && stdout.ends_with("passed\n");
    assert!(
        status.success() || died_after_passing,
        "{status}\n{stdout}\n{stderr}\n{log}"
    );
    stdout
}

/// Returns a copy of `tests/example` with two more stacks, for moving resources between them:
/// `split/old` manages a DynamoDB table and an IAM access key, and `split/new` is empty.
fn with_stack_to_split() -> Example {
    let example = Example::copy();
    gantrycd_support::terraform::write_files(example.root(), include_str!("editors/move.txt"));
    example
}

/// Returns a workspace with nothing but two folders that declare the same bucket.
fn scratch_folder() -> Example {
    let workspace = Example::empty();
    let bucket = indoc! {r#"
        resource "aws_s3_bucket" "photos" {
          bucket = "acme-photos"
        }
    "#};
    workspace.write("a/main.tf", bucket);
    workspace.write("b/main.tf", bucket);
    workspace
}
