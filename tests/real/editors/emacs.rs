//! Tests the language server in Emacs with Eglot, configured as in `docs/guide/editors.md`. The
//! steps and assertions are in `emacs.el`, which runs in a copy of `tests/example`.

use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;

use crate::editors::{configuration, run_editor, script};

#[test]
#[ignore = "needs Emacs"]
fn diagnostics_hover_fixes_and_definitions_work() {
    tools::require(&["emacs-nox", "elpa-eglot"]);
    // Don't pass `-Q`, or Emacs won't find Debian's packages.
    let mut emacs = Command::new("emacs");
    emacs.args(["--batch", "-l", &script("emacs.el")]);
    let (workspace, home) = (Example::copy(), Example::empty());
    let configuration = configuration("elisp");
    run_editor(&mut emacs, &workspace, &home, &configuration);
}
