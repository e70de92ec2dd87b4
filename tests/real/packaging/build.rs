//! Tests that the GitHub Action builds the binary from source when there is no release to download,
//! and when it caches and reuses that build.
//!
//! A real build takes minutes, so all tests but the first replace Cargo with a script. `runs_cargo`
//! takes the action's inputs and its expected exit code: 0 if it only installs the binary, 1 if it
//! also checks the workspace (which has problems), and 2 if the installation fails.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;
use std::{env, fs};

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use indoc::indoc;
use serde_json::{Value, json};

use crate::packaging::in_repository;
use crate::packaging::release::{VERSION, archive_name, serve};
use crate::packaging::runner::Job;

/// A fake `cargo` that records its arguments, and installs a wrapper for the binary under test.
/// It fails if `BUILD_FAILS` is set or a source file is missing. The empty `for` loop leaves the
/// last argument, which is the installation directory, in `root`.
const CARGO: &str = indoc! {r#"
    #!/bin/sh
    set -e
    echo "$*" >> "$CALLS"
    test -f Cargo.lock -a -f src/main.rs -a -f docs/checks/syntax.md
    test -z "$BUILD_FAILS"
    for root; do :; done
    mkdir -p "$root/bin"
    printf '#!/bin/sh\nexec "%s" "$@"\n' "$BINARY" > "$root/bin/gantrycd-ls"
    chmod +x "$root/bin/gantrycd-ls"
"#};

/// A workspace with findings, a copy of the action, and everything that persists between jobs.
struct Project {
    workspace: Example,
    /// Contains the action's copy in `action`, the fake Cargo in `bin`, GitHub's cache in `cache`,
    /// the files available for download in `server`, and Cargo's arguments in `calls`.
    outside: Example,
}

impl Project {
    fn new() -> Self {
        let outside = Example::empty();
        outside.write("calls", "");
        outside.write("bin/cargo", CARGO);
        fs::set_permissions(outside.path("bin/cargo"), fs::Permissions::from_mode(0o755)).unwrap();
        for directory in ["action", "cache", "server"] {
            fs::create_dir(outside.path(directory)).unwrap();
        }
        let mut copy = Command::new("cp");
        copy.args(["-R", "--parents", ".dockerignore", ".github/action"])
            .args(["Cargo.toml", "Cargo.lock", "src/main.rs", "docs/checks"])
            .arg(outside.path("action"));
        tools::run(copy.current_dir(in_repository("")));
        let workspace = Example::copy();
        Self { workspace, outside }
    }

    /// Returns a job that gets the action from a repository without releases.
    fn job(&self) -> Job<'_> {
        let mut job = Job::new(&self.workspace);
        let path = |name| self.outside.path(name).display().to_string();
        for (name, value) in [
            ("BINARY", env!("CARGO_BIN_EXE_gantrycd-ls").to_owned()),
            ("CALLS", path("calls")),
            ("GITHUB_ACTION_PATH", path("action")),
            ("GITHUB_EVENT_NAME", "push".to_owned()),
            ("GITHUB_SERVER_URL", serve(&self.outside.path("server"))),
            ("PATH", path("bin") + ":/usr/bin:/bin"),
        ] {
            job.environment.insert(name.to_owned(), value);
        }
        job.cache = Some(self.outside.path("cache"));
        job
    }

    /// Returns a job that uses a local copy of the action, as with `uses: ./PATH`, so there is no
    /// repository to download a release from.
    fn local_job(&self) -> Job<'_> {
        let mut job = self.job();
        job.context["github"]["action_repository"] = "".into();
        job
    }

    /// Runs the action, asserts that it exits with `code`, and returns whether it called Cargo.
    #[track_caller]
    fn runs_cargo(&self, job: &mut Job, inputs: Value, code: i32) -> bool {
        self.outside.write("calls", "");
        assert_eq!(job.run_action(&inputs), code, "{}", job.log);
        !self.outside.read("calls").is_empty()
    }

    /// Returns the names of the entries in the emulated GitHub cache.
    fn cache_keys(&self) -> Vec<String> {
        let entries = fs::read_dir(self.outside.path("cache")).unwrap();
        Vec::from_iter(entries.map(|it| it.unwrap().file_name().into_string().unwrap()))
    }
}

/// Returns the inputs that make the action install the binary without running a check.
fn install_only() -> Value {
    json!({ "check": "false" })
}

/// The container image is built from the same files, because the action reads `.dockerignore`.
#[test]
#[ignore = "slow: compiles an optimized binary from scratch"]
fn action_builds_the_binary_with_real_cargo_and_checks_the_example() {
    let workspace = Example::copy();
    let cache = Example::empty();
    let mut job = Job::new(&workspace);
    job.context["github"]["action_repository"] = "".into();
    job.cache = Some(cache.root().into());
    // Cargo needs the developer's toolchain and downloaded crates, but not their build directory.
    let is_needed = |name: &str| ["PATH", "HOME", "CARGO_HOME", "RUSTUP_HOME"].contains(&name);
    job.environment
        .extend(env::vars().filter(|(name, _)| is_needed(name)));
    job.environment
        .insert("CARGO_NET_OFFLINE".into(), "true".into());
    job.environment
        .insert("GITHUB_EVENT_NAME".into(), "push".into());

    assert_eq!(job.run_action(&json!({})), 1, "{}", job.log);
    assert!(job.log.contains("Compiling gantrycd-checks"), "{}", job.log);
    assert!(job.log.contains("\n::error file="), "{}", job.log);
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn built_binary_is_cached_even_if_the_check_fails() {
    let project = Project::new();
    // The first job builds the binary, and the second one finds it in the cache.
    for should_build in [true, false] {
        let mut job = project.local_job();
        assert_eq!(project.runs_cargo(&mut job, json!({}), 1), should_build);
        assert!(job.log.contains("\n::error file="), "{}", job.log);
        if should_build {
            let calls = project.outside.read("calls");
            assert!(calls.starts_with("install --locked "), "{calls}");
        }
    }
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn later_job_reuses_the_binary_that_an_install_only_job_built() {
    let project = Project::new();
    let mut job = project.job();
    let code = job.run_action(&install_only());
    assert_eq!((code, project.cache_keys().len()), (0, 1), "{}", job.log);
    assert!(!project.runs_cargo(&mut project.job(), json!({}), 1));
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn cached_binary_is_rebuilt_when_its_sources_change() {
    let project = Project::new();
    let outside = &project.outside;
    let runs_cargo = || project.runs_cargo(&mut project.local_job(), install_only(), 0);
    assert!(runs_cargo());
    let [first_key]: [String; 1] = project.cache_keys().try_into().unwrap();
    // Changing a file that the build doesn't use keeps the cached binary.
    outside.write("action/editors/README.md", "not an input of the build");
    assert!(!runs_cargo());
    // The pages in `docs/checks` are sources, because the binary embeds them.
    for file in ["Cargo.lock", "docs/checks/syntax.md", "src/new.rs"] {
        outside.write(&format!("action/{file}"), "changed");
        assert!(runs_cargo(), "{file}");
    }

    // Give the other entries the first one's stamp, as if GitHub had restored the wrong entry. The
    // stamp is the file that ties a binary to its cache key.
    for key in project.cache_keys().iter().filter(|key| **key != first_key) {
        outside.write(
            &format!("cache/{key}/stamp"),
            outside.read(&format!("cache/{first_key}/stamp")),
        );
    }
    let mut job = project.local_job();
    assert!(project.runs_cargo(&mut job, install_only(), 0));
    assert!(job.log.contains("::warning"), "{}", job.log);
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn corrupted_binary_in_the_cache_is_rebuilt_instead_of_run() {
    let project = Project::new();
    assert!(project.runs_cargo(&mut project.local_job(), install_only(), 0));
    let binary = format!("cache/{}/bin/gantrycd-ls", project.cache_keys()[0]);
    project.outside.write(&binary, "#!/bin/sh\necho it ran\n");
    let mut job = project.local_job();
    assert!(project.runs_cargo(&mut job, json!({}), 1));
    assert!(!job.log.contains("it ran"), "{}", job.log);
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn build_is_not_cached_if_caching_is_off_or_on_pull_request_target() {
    let project = Project::new();
    // `pull_request_target` may run the code of a fork, which must not write to the cache.
    for (event, cache) in [("push", "false"), ("pull_request_target", "auto")] {
        let mut job = project.local_job();
        job.environment
            .insert("GITHUB_EVENT_NAME".into(), event.into());
        let inputs = json!({ "check": "false", "cache": cache });
        assert!(project.runs_cargo(&mut job, inputs.clone(), 0));
        assert!(
            !project.runs_cargo(&mut job, inputs, 0),
            "a second run in the same job reuses the binary"
        );
        assert!(project.cache_keys().is_empty(), "{event}");
    }
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn failed_build_fails_the_job_and_is_not_cached() {
    let project = Project::new();
    let mut job = project.local_job();
    job.environment.insert("BUILD_FAILS".into(), "1".into());
    assert!(project.runs_cargo(&mut job, json!({}), 2));
    assert!(job.log.contains("Building gantrycd-ls failed"));

    // If a source file is missing, the action fails before it even calls Cargo.
    project.outside.remove("action/Cargo.lock");
    let mut job = project.local_job();
    assert!(!project.runs_cargo(&mut job, json!({}), 2));
    assert!(job.log.contains("is missing Cargo.lock"), "{}", job.log);
    assert!(project.cache_keys().is_empty());
}

#[test]
#[ignore = "needs binutils, curl and jq"]
fn failed_download_does_not_fall_back_to_building_from_source() {
    let project = Project::new();
    let outside = &project.outside;
    // Asserts that the action fails with `message`, without calling Cargo.
    let assert_refused = |inputs: Value, message: &str| {
        let mut job = project.job();
        assert!(!project.runs_cargo(&mut job, inputs, 2), "{}", job.log);
        assert!(job.log.contains(message), "{}", job.log);
    };
    let no_archive = "Cannot download gantrycd-ls-v";
    // Each of these inputs explicitly asks for a release.
    for (input, value) in [
        ("version", VERSION.to_owned()),
        ("sha256", "0".repeat(64)),
        ("release-url", serve(&outside.path("server"))),
    ] {
        assert_refused(json!({ input: value }), no_archive);
    }
    let release = format!("server/OWNER/gantrycd-ls/releases/download/v{VERSION}");
    let [archive, sums] = [&archive_name(), "SHA256SUMS"].map(|it| format!("{release}/{it}"));
    // The test server responds with 403 for a directory, which doesn't prove that there's no
    // release.
    for denied in [&archive, &sums] {
        fs::create_dir_all(outside.path(denied)).unwrap();
        assert_refused(json!({}), no_archive);
        fs::remove_dir(outside.path(denied)).unwrap();
    }
    // A release that is incomplete or corrupt is an error too. This one first lacks `SHA256SUMS`,
    // then has the wrong checksum, and finally lacks the archive.
    outside.write(&archive, "cut off");
    assert_refused(json!({}), "Cannot download SHA256SUMS");
    outside.write(&sums, format!("{}  {}\n", "0".repeat(64), archive_name()));
    assert_refused(json!({}), "unexpected checksum");
    outside.remove(&archive);
    assert_refused(json!({}), no_archive);
}
