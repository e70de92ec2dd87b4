//! Measures the cost of comparing with a base revision, by timing a normal server against one that
//! can't find `git`.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;

use crate::compare::{self, Side};
use crate::generate::pull_requests::commit_all;
use crate::table::Column;

pub fn compare((workspace, program): Side, column: &mut Column) -> io::Result<()> {
    commit_all(workspace.root())?;
    let without_git = workspace.beside("scripts")?.join("without-git");
    fs::write(
        &without_git,
        format!("#!/bin/sh\nPATH= exec '{}'\n", program.display()),
    )?;
    fs::set_permissions(&without_git, fs::Permissions::from_mode(0o755))?;
    let result = compare::builds([(workspace, program), (workspace, &without_git)], column);
    fs::remove_dir_all(workspace.root().join(".git"))?;
    result
}
