//! Tests the language server in real editors, and the graph page in a real browser.
//!
//! Each editor is configured as described in `docs/guide/editors.md`, and the server runs with its
//! real timers.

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

/// Longer than any scenario takes, on the slowest machine.
const TIMEOUT: Duration = Duration::from_secs(600);

/// The code blocks in one language, from the page that sets the editor up.
fn configuration(language: &str) -> String {
    let path = match language {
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

/// The example, in which `live/web` reads the recorded output `deploy_role_arn` of `live/account`.
fn with_output_reader() -> Example {
    let (example, file) = (Example::with_remote_state(), "live/web/remote.tf");
    example.write(file, example.read(file).replace("shop", "deploy_role_arn"));
    example
}

/// Like [`with_output_reader`]. `live/web` also uses the first of two subnets of `live/account`.
fn with_reader_and_user() -> Example {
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

/// The `PATH` with the server that is tested at its start.
fn path_with_server() -> OsString {
    let server = Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    let mut path = OsString::from(server.parent().unwrap());
    path.push(":");
    path.push(std::env::var_os("PATH").unwrap_or_default());
    path
}

/// The path of a file beside this one.
fn script(name: &str) -> String {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/real/editors");
    scripts.join(name).display().to_string()
}

const SIGPIPE: i32 = 13;

/// Runs an editor in a workspace until it ends, and returns its standard output. `home` gets its
/// configuration and caches.
fn run_editor(
    editor: &mut Command,
    workspace: &Example,
    home: &Example,
    configuration: &str,
) -> String {
    home.write("configuration", configuration);
    // editors look for it to find the root of a workspace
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
    // While Neovim 0.10 quits, it can write to a server that has ended already.
    let has_passed = status.signal() == Some(SIGPIPE) && stdout.ends_with("passed\n");
    assert!(
        status.success() || has_passed,
        "{status}\n{stdout}\n{stderr}\n{log}"
    );
    stdout
}

/// The example with `split/old`, which has a table and a key pair, and the empty stack `split/new`.
fn with_stack_to_split() -> Example {
    let example = Example::copy();
    gantrycd_support::terraform::write_files(example.root(), include_str!("editors/move.txt"));
    example
}

/// Two folders that declare the same bucket, and nothing else.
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
