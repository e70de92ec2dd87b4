//! Tests for the Linux packages and the container image.

use std::path::{Path, PathBuf};
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;

use crate::packaging::release::VERSION;
use crate::packaging::{in_repository, read};

fn shell(directory: &Example, script: &str) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-ec", script]).current_dir(directory.root());
    shell
}

fn copy_example() -> Example {
    Example::copy_of(&in_repository("tests/example"))
}

fn package(out: &Example) -> Command {
    let mut package = Command::new(in_repository(".ci/package"));
    package.arg("--out").arg(out.root());
    package
}

/// Installs the wheel as pip does on this platform, and returns the binary.
fn install_wheel(out: &Example, platform: &str) -> PathBuf {
    let script = format!(
        "venv/bin/pip install --no-index --find-links . --only-binary :all: \
         --platform {platform} --target {platform} gantrycd-ls"
    );
    tools::run(&mut shell(out, &script));
    out.path(&format!("{platform}/bin/gantrycd-ls"))
}

/// Unpacks the extension for this platform, and returns the binary.
fn unpack_extension(out: &Example, platform: &str) -> PathBuf {
    let script = format!("unzip -q gantrycd-{platform}-{VERSION}.vsix -d {platform}");
    tools::run(&mut shell(out, &script));
    let manifest = out.read(&format!("{platform}/extension.vsixmanifest"));
    let attribute = format!(r#"TargetPlatform="{platform}""#);
    assert!(manifest.contains(&attribute), "{manifest}");
    out.path(&format!("{platform}/extension/server/gantrycd-ls"))
}

fn unpack_archive(out: &Example, target: &str) -> PathBuf {
    let name = format!("gantrycd-ls-v{VERSION}-{target}");
    tools::run(&mut shell(out, &format!("tar -xzf {name}.tar.gz")));
    out.path(&format!("{name}/gantrycd-ls"))
}

/// A static binary names neither a loader nor a shared library.
fn is_static(binary: &Path) -> bool {
    let mut readelf = Command::new("readelf");
    let headers = tools::run(readelf.args(["--program-headers", "--dynamic"]).arg(binary));
    !headers.contains("INTERP") && !headers.contains("(NEEDED)")
}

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
fn each_package_has_a_static_binary_that_checks_the_example() {
    tools::require(&["binutils", "musl-gcc", "nodejs", "python3-venv", "unzip"]);
    assert!(!is_static(Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"))));
    let out = Example::empty();
    // The profile `dist` links the same libraries, and takes much longer.
    tools::run(package(&out).args(["--profile", "dev"]));
    let archived = unpack_archive(&out, "x86_64-unknown-linux-gnu");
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
        // glibc 2.17
        install_wheel(&out, "manylinux2014_x86_64"),
        install_wheel(&out, "musllinux_1_2_x86_64"),
        unpack_extension(&out, "linux-x64"),
        unpack_extension(&out, "alpine-x64"),
    ] {
        assert!(is_static(&binary), "{binary:?}");
        assert_checks_example(&binary);
    }
}

/// Runs the git commands of the Dockerfile on this machine, so it needs no Docker engine.
#[test]
fn the_settings_of_the_image_let_since_read_a_repository_of_another_owner() {
    let (workspace, system) = (copy_example(), Example::empty());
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
    // Only root could give the files to another user.
    check.env("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1");
    let refused = check.output().unwrap();
    assert_eq!(refused.status.code(), Some(2), "{refused:?}");

    let dockerfile = read("Dockerfile");
    let (_, last_stage) = dockerfile.rsplit_once("\nFROM ").unwrap();
    assert!(last_stage.contains("\nRUN apk add --no-cache git\n"));
    let commands = last_stage.lines().filter_map(|it| it.strip_prefix("RUN "));
    for command in commands.filter(|it| it.starts_with("git ")) {
        tools::run(&mut in_image(command));
    }
    tools::run(&mut check);
}
