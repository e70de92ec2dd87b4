//! Passes the workspaces of the large replays to the laws. See `tests/cases/README.md`.

use std::path::PathBuf;
use std::{env, fs};

use serde_json::{Value as Json, json};

use crate::support::example::Example;

/// Does nothing unless `GANTRYCD_LAW_CASES` names a directory. `plans` has the real plans by stack.
pub fn export(name: &str, workspace: &Example, plans: Json) {
    let Some(directory) = env::var_os("GANTRYCD_LAW_CASES").map(PathBuf::from) else {
        return;
    };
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
                fs::read_to_string(&path).unwrap().trim_end()
            );
        }
    }
    let case = json!({ "name": format!("replay/{name}"), "files": files, "plans": plans });
    fs::create_dir_all(&directory).unwrap();
    fs::write(directory.join(name), case.to_string()).unwrap();
}
