//! Follows the setup guide in `docs/guide/organization-index.md` by running its code blocks against
//! a real PostgreSQL server.

use std::path::Path;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::manual;
use gantrycd_support::organization::{
    DATABASE_TIMEOUTS, FIRST_COMMIT, Outcome, Repository, topic, topic_attributes,
};
use gantrycd_support::postgres::Postgres;
use gantrycd_support::programs::Tool;
use gantrycd_support::states::StateServer;
use gantrycd_support::tools;
use serde_json::{Value, json};

use crate::index::editor::IndexEditor;
use crate::index::titles;

const PAGE: &str = include_str!("../../../docs/guide/organization-index.md");

/// Returns the guide's code blocks in one language.
fn code_blocks(language: &str) -> Vec<&'static str> {
    let blocks = manual::code_blocks(PAGE).filter(|block| block.language == language);
    blocks.map(|block| block.code).collect()
}

/// Creates the stack `live/sales` with its state in a remote backend, for `refresh` to fetch.
fn use_backend(events: &Repository, backend: &StateServer) {
    events.write("live/sales/main.tf", backend.backend("sales"));
    events.write_state(
        ".git",
        "sales",
        1,
        &[("aws_sns_topic.sales", topic_attributes("sales"))],
    );
    let (directory, state) = (
        events.path("live/sales"),
        events.path(".git/terraform.tfstate"),
    );
    for arguments in [&["init"][..], &["state", "push", state.to_str().unwrap()]] {
        Tool::OpenTofu.run(&directory, arguments, &StateServer::credentials());
    }
    events.write("live/sales/topic.tf", topic("resource", "sales"));
    events.write(".gitignore", ".terraform\n");
    events.commit(FIRST_COMMIT);
}

#[test]
#[ignore = "needs PostgreSQL and OpenTofu"]
fn following_the_setup_guide_produces_a_working_index() {
    Tool::OpenTofu.require();
    let (postgres, backend, home) = (Postgres::started(), StateServer::start(), Example::empty());
    postgres.sql(
        "postgres",
        "create role admin login createdb createrole password 'one'",
    );
    let events = Repository::new("other", Example::empty());
    events.write("gantrycd.hcl", code_blocks("hcl")[0]);
    use_backend(&events, &backend);

    // Run all the guide's shell commands, with its hostname replaced by the test server's address.
    let localize = |text: &str| {
        let text = text.replace("@db.acme.example", &format!("@127.0.0.1:{}", postgres.port));
        text.replace("db.acme.example", "127.0.0.1")
    };
    let binary = Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    let directories = [
        binary.parent().unwrap().to_owned(),
        tools::postgresql().unwrap(),
        Tool::OpenTofu.search_path(),
    ];
    let path = std::env::var_os("PATH").unwrap();
    let path = std::env::join_paths(directories.into_iter().chain(std::env::split_paths(&path)));
    let mut shell = Command::new("sh");
    shell
        .args(["-ec", &localize(&code_blocks("sh").concat())])
        .current_dir(events.root());
    shell
        .env("PATH", path.unwrap())
        .envs(DATABASE_TIMEOUTS)
        .envs([("HOME", home.root()), ("XDG_CACHE_HOME", home.root())]);
    shell.envs([
        ("ADMIN_PASSWORD", "one"),
        ("PUBLISHER_PASSWORD", "two"),
        ("READER_PASSWORD", "three"),
    ]);
    let outcome = Outcome::new(shell.envs(StateServer::credentials()));
    assert_eq!(outcome.code, 0, "{outcome:#?}");
    for line in [
        "now has version 2",
        "live/sales  published  1 object",
        "0 errors, 0 warnings",
    ] {
        assert!(outcome.stdout.contains(line), "{outcome:#?}");
    }

    // Deleting a topic that another repository reads produces the warning shown in the guide.
    let orders = Repository::orders();
    let publisher = postgres.url("pipeline:two", "gantrycd");
    assert_eq!(orders.run(&publisher, &["publish"]).code, 0);
    let clone = events.fresh_clone();
    clone.remove("live/sales/topic.tf");
    let report = clone.run(
        &postgres.url("developer:three", "gantrycd"),
        &["check", "--format", "json"],
    );
    let (level, title) = code_blocks("text")[0]
        .lines()
        .next()
        .unwrap()
        .split_once(": ")
        .unwrap();
    assert_eq!(level, "warning[breaks-reader]");
    assert_eq!(
        titles(&report.json()),
        [format!("warning breaks-reader: {title}")]
    );

    // The editor reports it too, using the guide's setting and the password file that it created.
    let setting: Value = serde_json::from_str(&localize(code_blocks("json")[0])).unwrap();
    let mut server = clone.command("");
    server.env_remove("PGPASSFILE").env("HOME", home.root());
    let settings = json!({ "index": { "server": setting["gantrycd.index.server"] } });
    let mut editor = IndexEditor::start_with(server, &clone, settings, "live/sales/main.tf");
    assert_eq!(editor.expect_diagnostics()[0]["code"], "breaks-reader");
}
