//! Lets other tests contribute their workspaces to `tests/laws`, which checks invariants (*laws*)
//! that must hold for any workspace. The tests that replay recorded applies call [`export`] to do
//! so. See `tests/data/cases/README.md`.

use std::path::PathBuf;
use std::{env, fs};

use serde_json::{Value as Json, json};

use crate::example::Example;

/// Saves `workspace` as the case `replay/{name}` in the directory that `GANTRYCD_LAW_CASES` names.
/// Does nothing if that variable isn't set.
///
/// `workspace` has been edited, and `base` is what [`read_files`] returned before that edit.
/// `plans` maps stack names to their recorded Terraform plans.
pub fn export(name: &str, base: &str, workspace: &Example, plans: Json) {
    let Some(directory) = env::var_os("GANTRYCD_LAW_CASES").map(PathBuf::from) else {
        return;
    };
    let files = read_files(workspace);
    let case =
        json!({ "name": format!("replay/{name}"), "base": base, "files": files, "plans": plans });
    fs::create_dir_all(&directory).unwrap();
    fs::write(directory.join(name), case.to_string()).unwrap();
}

/// Returns all files in a workspace as one string, each introduced by a `#- path` line as in a
/// fixture.
pub fn read_files(workspace: &Example) -> String {
    let mut files = String::new();
    for entry in ignore::WalkBuilder::new(workspace.root())
        .standard_filters(false)
        .build()
    {
        let path = entry.unwrap().into_path();
        if path.is_file() {
            let file = path.strip_prefix(workspace.root()).unwrap().display();
            files += &format!(
                "#- {file}\n{}\n",
                String::from_utf8_lossy(&fs::read(&path).unwrap()).trim_end()
            );
        }
    }
    files
}
