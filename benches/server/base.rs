//! Compares a server that has a base with one that finds no `git`.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use crate::compare::{self, Side};
use crate::table::Column;

pub fn compare((workspace, program): Side, column: &mut Column) -> io::Result<()> {
    let git = |arguments: &str| {
        let mut command = Command::new("git");
        command.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]);
        command
            .args(arguments.split(' '))
            .current_dir(workspace.root());
        assert!(command.status()?.success(), "git {arguments}");
        io::Result::Ok(())
    };
    git("init --quiet")?;
    fs::write(
        workspace.root().join(".git/info/exclude"),
        "*.tfstate\n.gantrycd\n",
    )?;
    git("add --all")?;
    git("commit --quiet --allow-empty --message=base")?;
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
