//! Tests the language server in Vim with ALE.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;

use crate::editors::{configuration, run_editor, script};

#[test]
#[ignore = "needs Vim"]
fn diagnostics_hover_and_fixes_work() {
    tools::require(&["vim-nox", "vim-ale"]);
    let mut vim = Command::new("vim");
    vim.args("-N -u NONE -i NONE -n -es --not-a-term -S".split(' '))
        .arg(script("vim.vim"));
    let configuration = configuration("vim");
    run_editor(
        &mut vim,
        &Example::copy(),
        &Example::empty(),
        &configuration,
    );
}
