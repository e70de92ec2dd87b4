//! Follows the setup guide in `docs/guide/several-repositories.md` by running its code blocks against
//! a real PostgreSQL server. They create the index, publish the repository `events` and check it.
//! Both `check` and the editor must then produce the warning that the guide shows.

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

const PAGE: &str = include_str!("../../../docs/guide/several-repositories.md");

/// Returns the guide's code blocks in one language.
fn code_blocks(language: &str) -> Vec<&'static str> {
    let section = manual::section(PAGE, "## The organization index");
    let blocks = manual::code_blocks(section).filter(|block| block.language == language);
    blocks.map(|block| block.code).collect()
}

/// Creates and commits the stack `live/sales`, which manages the topic `sales`. Its state is pushed
/// to a remote backend, for the guide's `refresh` commands to fetch.
fn create_sales_stack(events: &Repository, backend: &StateServer) {
    events.write("live/sales/main.tf", backend.backend("sales"));
    // `.git` only serves as a scratch directory for the state to push.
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
    // The guide assumes a user who can create databases and roles.
    postgres.sql(
        "postgres",
        "create role admin login createdb createrole password 'admin-password'",
    );
    // The guide's `gantrycd.hcl` names the repository `events`, overriding its Git remote.
    let events = Repository::new("other", Example::empty());
    events.write("gantrycd.hcl", code_blocks("hcl")[0]);
    create_sales_stack(&events, &backend);

    // Run all the guide's shell commands, with its hostname replaced by the test server's address.
    let with_test_host = |text: &str| {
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
        .args(["-ec", &with_test_host(&code_blocks("sh").concat())])
        .current_dir(events.root());
    shell
        .env("PATH", path.unwrap())
        .envs(DATABASE_TIMEOUTS)
        .envs([("HOME", home.root()), ("XDG_CACHE_HOME", home.root())]);
    shell.envs([
        ("ADMIN_PASSWORD", "admin-password"),
        ("PUBLISHER_PASSWORD", "publisher-password"),
        ("READER_PASSWORD", "reader-password"),
    ]);
    let outcome = Outcome::new(shell.envs(StateServer::credentials()));
    assert_eq!(outcome.code, 0, "{outcome:#?}");
    // `index init`, `publish` and `check` each report success.
    for line in [
        "now has version 2",
        "live/sales  published  1 object",
        "0 errors, 0 warnings",
    ] {
        assert!(outcome.stdout.contains(line), "{outcome:#?}");
    }

    // Deleting a topic that another repository reads produces the warning shown in the guide.
    let orders = Repository::orders();
    // The guide has created the users `pipeline` and `developer`.
    let publisher = postgres.url("pipeline:publisher-password", "gantrycd");
    assert_eq!(orders.run(&publisher, &["publish"]).code, 0);
    let clone = events.fresh_clone();
    clone.remove("live/sales/topic.tf");
    let report = clone.run(
        &postgres.url("developer:reader-password", "gantrycd"),
        &["check", "--format", "json"],
    );
    let warning_in_guide = code_blocks("text")[0].lines().next().unwrap();
    let (level, title) = warning_in_guide.split_once(": ").unwrap();
    assert_eq!(level, "warning[breaks-reader]");
    assert_eq!(
        titles(&report.json()),
        [format!("warning breaks-reader: {title}")]
    );

    // The editor reports it too, using the guide's setting and the password file that it created.
    let setting: Value = serde_json::from_str(&with_test_host(code_blocks("json")[0])).unwrap();
    let mut language_server = clone.command("");
    language_server
        .env_remove("PGPASSFILE")
        .env("HOME", home.root());
    let settings = json!({ "index": { "server": setting["gantrycd.index.server"] } });
    let mut editor =
        IndexEditor::start_with(language_server, &clone, settings, "live/sales/main.tf");
    assert_eq!(editor.expect_diagnostics()[0]["code"], "breaks-reader");
}
