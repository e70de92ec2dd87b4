//! Finds other programs on the `PATH`, and lists the environment variables that they must not
//! inherit.
//!
//! Relative `PATH` entries are ignored, so that a repository can't get us to run its own files.

use std::env::consts::EXE_SUFFIX;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The environment variable that holds the organization index's URL.
pub const INDEX_VARIABLE: &str = "GANTRYCD_LS_INDEX";
pub const INDEX_PASSWORD_VARIABLE: &str = "GANTRYCD_LS_INDEX_PASSWORD";

/// Environment variables that may contain the index's password, so child processes must not inherit
/// them.
pub const SECRET_VARIABLES: [&str; 2] = [INDEX_VARIABLE, INDEX_PASSWORD_VARIABLE];

/// Environment variables that Git sets for its hooks. If inherited, they would make every `git`
/// command operate on the hook's repository.
pub const REPOSITORY_VARIABLES: [&str; 4] = [
    "GIT_COMMON_DIR",
    "GIT_DIR",
    "GIT_INDEX_FILE",
    "GIT_WORK_TREE",
];

/// Returns the absolute path of a program on the `PATH`.
pub fn find_program(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    search_directories(&path).find_map(|directory| find_program_in(&directory, name))
}

/// Builds a command for a program on the `PATH`, with no standard input and without the
/// organization index's credentials in its environment. Returns `None` if the program isn't
/// installed.
pub fn helper_command(directory: &Path, program: &str) -> Option<Command> {
    let mut command = Command::new(find_program(program)?);
    command.current_dir(directory).stdin(Stdio::null());
    for name in SECRET_VARIABLES {
        command.env_remove(name);
    }
    Some(command)
}

/// Runs a program such as `gh` and returns its trimmed output, or `None` if it fails or prints
/// nothing.
pub fn program_output(directory: &Path, program: &str, arguments: &[&str]) -> Option<String> {
    let mut command = helper_command(directory, program)?;
    let output = command.args(arguments).output().ok()?;
    let text = str::from_utf8(&output.stdout).ok()?.trim();
    (output.status.success() && !text.is_empty()).then(|| text.to_owned())
}

/// Returns the absolute directories in a `PATH`. Relative ones would resolve into the workspace.
pub fn search_directories(path: &OsStr) -> impl Iterator<Item = PathBuf> {
    std::env::split_paths(path).filter(|directory| directory.is_absolute())
}

/// Returns the path of the program called `name`, if `directory` contains it.
pub fn find_program_in(directory: &Path, name: &str) -> Option<PathBuf> {
    // The Azure CLI is a batch file on Windows.
    let is_batch_file = cfg!(windows) && name == "az";
    let suffix = if is_batch_file { ".cmd" } else { EXE_SUFFIX };
    let program = directory.join(format!("{name}{suffix}"));
    is_program(&program).then_some(program)
}

#[cfg(unix)]
fn is_program(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;
    let metadata = path.metadata();
    metadata.is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}

#[cfg(not(unix))]
fn is_program(path: &Path) -> bool {
    path.is_file()
}
