//! Tests the Linux packages that `.ci/package` builds (the archive, the Python wheels and the VS
//! Code extensions), and the Git configuration of the container image.

use std::path::{Path, PathBuf};
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;

use crate::packaging::release::VERSION;
use crate::packaging::{in_repository, read};

/// Returns a command that runs `script` in `directory`, stopping at the first error.
fn shell(directory: &Example, script: &str) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-ec", script]).current_dir(directory.root());
    shell
}

fn copy_example() -> Example {
    Example::copy_of(&in_repository("tests/example"))
}

/// Returns a `.ci/package` command that writes to `out`.
fn package(out: &Example) -> Command {
    let mut package = Command::new(in_repository(".ci/package"));
    package.arg("--out").arg(out.root());
    package
}

/// Asserts that an unpacked package has the binary's license notices at `path`.
fn assert_has_notices(out: &Example, path: &str) {
    assert!(
        out.read(path) == read("docs/THIRD-PARTY-NOTICES.txt"),
        "{path}"
    );
}

/// Installs the wheel that pip selects for `platform`, and returns the path of its binary.
fn install_wheel(out: &Example, platform: &str) -> PathBuf {
    let script = format!(
        "venv/bin/pip install --no-index --find-links . --only-binary :all: \
         --platform {platform} --target {platform} gantrycd-ls"
    );
    tools::run(&mut shell(out, &script));
    let licenses = format!("{platform}/gantrycd_ls-{VERSION}.dist-info/licenses");
    assert_has_notices(out, &format!("{licenses}/docs/THIRD-PARTY-NOTICES.txt"));
    out.path(&format!("{platform}/bin/gantrycd-ls"))
}

/// Unpacks the VS Code extension for `platform`, and returns the path of its binary.
fn unpack_extension(out: &Example, platform: &str) -> PathBuf {
    let script = format!("unzip -q gantrycd-{platform}-{VERSION}.vsix -d {platform}");
    tools::run(&mut shell(out, &script));
    let manifest = out.read(&format!("{platform}/extension.vsixmanifest"));
    let attribute = format!(r#"TargetPlatform="{platform}""#);
    assert!(manifest.contains(&attribute), "{manifest}");
    assert_has_notices(
        out,
        &format!("{platform}/extension/server/THIRD-PARTY-NOTICES.txt"),
    );
    let npm_notices = out.read(&format!("{platform}/extension/THIRD-PARTY-NOTICES.txt"));
    assert!(npm_notices.contains("vscode-languageclient@"));
    out.path(&format!("{platform}/extension/server/gantrycd-ls"))
}

/// Unpacks the release archive for the Rust `target`, and returns the path of its binary.
fn unpack_archive(out: &Example, target: &str) -> PathBuf {
    let name = format!("gantrycd-ls-v{VERSION}-{target}");
    tools::run(&mut shell(out, &format!("tar -xzf {name}.tar.gz")));
    assert_has_notices(out, &format!("{name}/THIRD-PARTY-NOTICES.txt"));
    out.path(&format!("{name}/gantrycd-ls"))
}

/// Returns whether `binary` needs neither a dynamic loader nor a shared library.
fn is_static(binary: &Path) -> bool {
    let mut readelf = Command::new("readelf");
    let headers = tools::run(readelf.args(["--program-headers", "--dynamic"]).arg(binary));
    !headers.contains("INTERP") && !headers.contains("(NEEDED)")
}

/// Asserts that `binary` prints the expected report for `tests/example`.
fn assert_checks_example(binary: &Path) {
    let example = copy_example();
    let output = Command::new(binary)
        .arg("check")
        .current_dir(example.root())
        .env_clear()
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(1), "{binary:?}: {output:?}");
    let report = String::from_utf8_lossy(&output.stdout);
    assert_eq!(report, read("tests/example.check.txt"), "{binary:?}");
}

#[test]
#[ignore = "needs Rust's target for musl, musl-gcc, binutils, unzip, Node.js and Python"]
fn each_package_contains_a_working_static_binary() {
    tools::require(&["binutils", "musl-gcc", "nodejs", "python3-venv", "unzip"]);
    // Make sure that `is_static` can fail, using the dynamically linked binary under test.
    assert!(!is_static(Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"))));
    let out = Example::empty();
    // Build all the packages. Releases use the `dist` profile, which links the same libraries but
    // takes much longer.
    tools::run(package(&out).args(["--profile", "dev"]));
    let archived = unpack_archive(&out, "x86_64-unknown-linux-gnu");
    // Package the same binary again as the VS Code extension for Alpine.
    let for_alpine = ["vscode", "--target", "x86_64-unknown-linux-musl"];
    tools::run(
        package(&out)
            .args(for_alpine)
            .arg("--binary")
            .arg(&archived),
    );
    tools::run(&mut shell(&out, "python3 -m venv venv"));
    for binary in [
        archived,
        // This platform stands for old distributions, with glibc 2.17.
        install_wheel(&out, "manylinux2014_x86_64"),
        install_wheel(&out, "musllinux_1_2_x86_64"),
        unpack_extension(&out, "linux-x64"),
        unpack_extension(&out, "alpine-x64"),
    ] {
        assert!(is_static(&binary), "{binary:?}");
        assert_checks_example(&binary);
    }
}

/// A repository that is mounted into a container usually belongs to another user, so Git refuses to
/// read it by default. This test runs the Dockerfile's `git` commands directly, without Docker.
#[test]
fn container_image_can_read_the_git_history_of_a_repository_owned_by_another_user() {
    let (workspace, system) = (copy_example(), Example::empty());
    // Returns a command whose system-wide Git configuration is a temporary file.
    let in_image = |script: &str| {
        let mut command = shell(&workspace, script);
        command
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .env("BINARY", env!("CARGO_BIN_EXE_gantrycd-ls"))
            .env("GANTRYCD_LS_NO_CACHE", "1")
            .env("GIT_CONFIG_SYSTEM", system.path("gitconfig"));
        command
    };
    let commit = "git init -q; git add -A; git -c user.name=a -c user.email=a commit -qm a";
    tools::run(&mut in_image(commit));
    let mut check = in_image("\"$BINARY\" check --since HEAD");
    // Only root can change the files' owner, so make Git pretend instead.
    check.env("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1");
    let refused = check.output().unwrap();
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");

    // Once the image's `git` commands have run, the same check succeeds.
    let dockerfile = read("Dockerfile");
    let (_, last_stage) = dockerfile.rsplit_once("\nFROM ").unwrap();
    assert!(last_stage.contains("\nRUN apk add --no-cache git\n"));
    let commands = last_stage.lines().filter_map(|it| it.strip_prefix("RUN "));
    for command in commands.filter(|it| it.starts_with("git ")) {
        tools::run(&mut in_image(command));
    }
    tools::run(&mut check);
}
