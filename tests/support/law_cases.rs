//! Exports workspaces from the large replay tests, so that the invariants in `tests/laws` can run
//! on them. See `tests/data/cases/README.md`.

use std::path::PathBuf;
use std::{env, fs};

use serde_json::{Value as Json, json};

use crate::example::Example;

/// Does nothing unless `GANTRYCD_LAW_CASES` names a directory. `base` is the result of
/// [`read_files`] before the edit. `plans` has the real plans by stack.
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

/// All files, as the text of a fixture.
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
