//! Builds a release with `.ci/package` and serves it locally for other tests. Also tests that the
//! script rejects bad arguments, and that the release's version numbers agree.

use std::fs;
use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::thread;

use gantrycd_support::example::Example;
use gantrycd_support::tools;

use crate::packaging::{in_repository, read};

pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The Rust target whose archive the GitHub Action downloads on Linux. The archive built here has
/// that name, but contains the binary under test.
const TARGET: &str = "x86_64-unknown-linux-musl";

pub fn archive_name() -> String {
    format!("gantrycd-ls-v{VERSION}-{TARGET}.tar.gz")
}

/// Returns the directory that contains the archive and `SHA256SUMS`, building them on first use.
pub fn release() -> &'static Path {
    static RELEASE: LazyLock<PathBuf> = LazyLock::new(|| {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("release");
        _ = fs::remove_dir_all(&directory);
        // Stripping the debug information makes the archive much smaller.
        let binary = directory.with_extension("stripped");
        tools::run(
            Command::new("strip")
                .arg("-o")
                .arg(&binary)
                .arg(env!("CARGO_BIN_EXE_gantrycd-ls")),
        );
        let mut package = Command::new(in_repository(".ci/package"));
        package.args(["archive", "checksums", "--target", TARGET, "--binary"]);
        tools::run(package.arg(binary).arg("--out").arg(&directory));
        directory
    });
    &RELEASE
}

/// Serves a directory over HTTP on the loopback interface, and returns its URL.
pub fn serve(directory: &Path) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let directory = directory.to_owned();
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            _ = respond(&stream, &directory);
        }
    });
    url
}

/// Responds to one request with the file's contents, 403 for a directory, or 404.
fn respond(mut stream: &TcpStream, directory: &Path) -> std::io::Result<()> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    // Read the request up to the blank line that ends its headers.
    while reader.read_line(&mut head)? > "\r\n".len() {}
    let path = head
        .strip_prefix("GET /")
        .and_then(|rest| rest.split(' ').next());
    let (status, body) = match path.map(|path| fs::read(directory.join(path))) {
        Some(Ok(body)) => (200, body),
        Some(Err(error)) if error.kind() == ErrorKind::IsADirectory => (403, Vec::new()),
        _ => (404, Vec::new()),
    };
    let length = body.len();
    write!(
        stream,
        "HTTP/1.1 {status} X\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"
    )?;
    stream.write_all(&body)
}

#[test]
fn package_script_rejects_invalid_arguments_and_leaves_no_package_behind() {
    let (out, programs) = (Example::empty(), Example::empty());
    // A fake binary that prints the right version, but does nothing else.
    let script = format!("#!/bin/sh\necho gantrycd-ls {VERSION}\n");
    programs.write("version-only", script);
    let version_only = programs.path("version-only");
    tools::run(Command::new("chmod").arg("+x").arg(&version_only));
    for (arguments, message) in [
        // The tag doesn't match the version in `Cargo.toml`.
        (&["--tag", "v0.0.1", "checksums"][..], "the tag is v0.0.1"),
        // The binary must print the right version, and then the right report for `tests/example`.
        (
            &["--binary", "/bin/true", "archive"],
            "does not have the version",
        ),
        (
            &["--binary", version_only.to_str().unwrap(), "archive"],
            "gives another report for the example",
        ),
        // With no package named, the script builds them all, but a wheel can't take `--binary`.
        (&["--binary", "/bin/true"], "maturin builds the binary"),
        // This is a misspelling of `archive`.
        (&["archives"], "unknown argument archives"),
    ] {
        let mut package = Command::new(in_repository(".ci/package"));
        let output = package
            .arg("--out")
            .arg(out.root())
            .args(arguments)
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        assert!(
            String::from_utf8_lossy(&output.stderr).contains(message),
            "{output:?}"
        );
        // The script leaves no incomplete package behind.
        assert_eq!(fs::read_dir(out.root()).unwrap().count(), 0);
    }
}

#[test]
fn extension_and_changelog_versions_match_the_binary() {
    let extension: serde_json::Value =
        serde_json::from_str(&read("editors/vscode/package.json")).unwrap();
    assert_eq!(extension["version"], VERSION);
    assert!(read("CHANGELOG.md").contains(&format!("\n## {VERSION}\n")));
}
