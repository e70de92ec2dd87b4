//! Tests the language server in Helix. Helix has no headless mode, so it runs inside tmux, and
//! the test presses keys and waits for text to appear on the screen. In the workspace, a copy of
//! `tests/example`, the stacks `live/legacy` and `live/account` manage the same bucket.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::terminal::Terminal;
use gantrycd_support::tools;

use crate::editors::{configuration, path_with_server};

#[test]
#[ignore = "installs Helix"]
fn diagnostics_hover_fixes_and_definitions_work() {
    let runtime = "HELIX_RUNTIME=usr/lib/hx/runtime";
    tools::require(&["tmux"]);
    let helix = tools::from_debian_13("hx", "usr/lib/hx/hx", runtime);
    let workspace = Example::copy();
    // Helix looks for `.git` to find the workspace root.
    fs::create_dir(workspace.path(".git")).unwrap();
    let home = Example::empty();
    home.write(".config/helix/languages.toml", configuration("toml"));
    // Helix only recognizes the `.tofu` extension if it has loaded our configuration.
    let file = "live/legacy/main.tofu";
    fs::rename(workspace.path("live/legacy/main.tf"), workspace.path(file)).unwrap();
    let environment = [("HOME", home.root().into()), ("PATH", path_with_server())];
    let editor = Terminal::start(
        home.path("tmux"),
        160,
        workspace.root(),
        &environment,
        &[helix.to_str().unwrap(), file],
    );

    // The status line counts one diagnostic. Going to the bucket on line 4 shows its message.
    editor.wait_for("● 1 ");
    editor.press(&["4", "G"]);
    editor.wait_for("This bucket is also managed by stack `live/account`");
    // Open the hover, and close it again.
    editor.press(&["Space", "k"]);
    editor.wait_for("Identity arn:aws:s3");
    editor.press(&["Escape"]);
    editor.wait_until("the hover disappears", |screen| {
        !screen.contains("Identity arn:aws:s3")
    });

    // Open the quick fixes, pick the second one, which inserts the ignore comment, and save.
    let before = workspace.read(file);
    let header = r#"resource "aws_s3_bucket" "customer_uploads" {"#;
    let comment = "# gantrycd:resource-identity: ignore=true";
    editor.press(&["Space", "a"]);
    editor.wait_for("Ignore aws_s3_bucket.customer_uploads with a comment");
    editor.press(&["Down", "Enter"]);
    // The comment appears next to the line number 4.
    editor.wait_for(&format!("4  {comment}"));
    editor.wait_until("the diagnostic disappears", |screen| {
        !screen.contains("is also managed by")
    });
    editor.press(&[":w", "Enter"]);
    editor.wait_for("written");
    let after = before.replace(header, &format!("{comment}\n{header}"));
    assert_eq!(workspace.read(file), after);

    // "Go to definition" (`gd`) leads from the data source on line 2 to the resource that it reads,
    // which is in another stack.
    editor.press(&[":o live/web/data.tf", "Enter"]);
    editor.wait_for(r#"data "aws_acm_certificate" "wildcard""#);
    editor.press(&["2", "G", "g", "d"]);
    editor.wait_for("live/account/dns.tf");
    editor.press(&[":qa", "Enter"]);
}
