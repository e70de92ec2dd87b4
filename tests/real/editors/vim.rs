//! Tests the language server in Vim with ALE, configured as in `docs/guide/editors.md`. The steps
//! and assertions are in `vim.vim`, which runs in a copy of `tests/example`.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;

use crate::editors::{configuration, run_editor, script};

#[test]
#[ignore = "needs Vim"]
fn diagnostics_hover_and_fixes_work() {
    tools::require(&["vim-nox", "vim-ale"]);
    let mut vim = Command::new("vim");
    // Run the script in silent batch mode, without any user configuration or swap files.
    vim.args("-N -u NONE -i NONE -n -es --not-a-term -S".split(' '))
        .arg(script("vim.vim"));
    let (workspace, home) = (Example::copy(), Example::empty());
    let configuration = configuration("vim");
    run_editor(&mut vim, &workspace, &home, &configuration);
}
