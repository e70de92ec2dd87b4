//! Exports workspaces from the tests that replay recorded applies, so that the invariants (*laws*)
//! in `tests/laws` can run on them too. See `tests/data/cases/README.md`.

use std::path::PathBuf;
use std::{env, fs};

use serde_json::{Value as Json, json};

use crate::example::Example;

/// Saves `workspace` as the case `replay/{name}` in the directory that `GANTRYCD_LAW_CASES` names.
/// Does nothing if that variable isn't set.
///
/// `base` is what [`read_files`] returned before the edit, and `plans` maps stack names to their
/// recorded plans.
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
