//! Tests how the language server copes when the organization index's database is down or
//! unresponsive, and that it closes an idle connection. The server runs on a test clock, which
//! `advance` moves forward.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{Index, Repository, set_up};
use gantrycd_support::postgres::Postgres;
use gantrycd_support::postgres_proxy::PostgresProxy;
use gantrycd_support::test_editor::{Hold, TestEditor};
use gantrycd_support::tools::wait_until;
use serde_json::{Value, json};

use crate::index::editor::{EDIT_DELAY, IndexEditor, SALES, message};

const PUBLISH: &str = "textDocument/publishDiagnostics";

/// How long the server keeps an unused connection open.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the server waits before reconnecting after a failure.
const FIRST_RETRY: Duration = Duration::from_secs(30);
const MOMENT: Duration = Duration::from_millis(1);

#[test]
#[ignore = "needs PostgreSQL"]
fn connection_is_closed_after_the_idle_timeout() {
    let index = Index::new();
    let checkout = Repository::events(Example::empty());
    let mut editor = IndexEditor::start(&checkout, &index.url("reader"), SALES);
    editor.expect_state("answered");
    let count = "select count(*) from pg_stat_activity \
                 where datname = current_database() and usename = 'reader'";
    editor.advance(IDLE_TIMEOUT - MOMENT);
    assert_eq!(index.sql(count), "1");
    editor.advance(MOMENT);
    // PostgreSQL doesn't acknowledge a disconnect, so poll for it.
    wait_until("the connection is closed", || index.sql(count) == "0");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn cached_responses_are_used_while_the_database_is_down_even_after_a_restart() {
    let mut postgres = Postgres::started();
    set_up(&postgres, "own");
    let (events, orders) = (Repository::events(Example::empty()), Repository::orders());
    let (reader, publisher) = (
        postgres.url("reader", "own"),
        postgres.url("publisher", "own"),
    );
    assert_eq!(orders.run(&publisher, &["publish"]).code, 0);
    // Delete the topic that `orders` reads.
    events.write_blocks("live/sales", "output \"arn\" { value = 1 }\n");
    let is_outdated =
        |it: &[Value]| message(it).contains("its last response is less than a minute old");

    let mut first = IndexEditor::start(&events, &reader, SALES);
    assert!(!is_outdated(&first.expect_diagnostics()));
    first.expect_state("answered");
    first.take(PUBLISH);
    postgres.stop();
    // Append an output, so that the server has something new to look up.
    first.replace_lines(7, 7, "output \"new\" { value = 1 }\n");
    first.advance(EDIT_DELAY);
    assert!(first.expect_state("unreachable")["answered_at"].is_u64());
    assert!(is_outdated(&first.expect_diagnostics()));
    for published in first.take(PUBLISH) {
        let is_cleared =
            published["uri"] == first.uri(SALES) && published["diagnostics"] == json!([]);
        assert!(!is_cleared, "the finding was cleared");
    }

    // A new server uses the responses cached on disk, in a file that only its owner can read.
    let mut second = IndexEditor::start(&events, &reader, SALES);
    assert!(is_outdated(&second.expect_diagnostics()));
    let file = fs::read_dir(events.path(".git/cache/gantrycd-ls/index"))
        .unwrap()
        .next();
    assert_eq!(
        file.unwrap()
            .unwrap()
            .metadata()
            .unwrap()
            .permissions()
            .mode()
            & 0o777,
        0o600
    );
    drop(second);

    // The first server reconnects by itself. It logs the outage, but never shows a notification.
    postgres.start();
    first.advance(FIRST_RETRY - MOMENT);
    first.expect_state("unreachable");
    first.advance(MOMENT);
    first.expect_state("answered");
    assert!(!is_outdated(&first.expect_diagnostics()));
    let log = first.take_log();
    assert_eq!(log.len(), 3, "{log:#?}");
    assert_eq!(first.take_notices(), [""; 0]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lsp_requests_are_answered_while_the_database_hangs() {
    let (index, events, _) = Index::with_two_repositories();
    // The proxy lets the login through, and then never responds.
    let proxy = PostgresProxy::start(index.postgres.port, 0);
    let url = format!(
        "postgres://reader@127.0.0.1:{}/{}",
        proxy.port, index.database
    );
    let builder = TestEditor::builder(events.root())
        .command(events.command(&url))
        .hold(Hold::Network);
    let mut editor = IndexEditor::start_from(builder, SALES);
    editor.wait_until("the editor asks", |_| proxy.round_trips() > 0);
    // Insert a stray brace above the topic, which moves it to zero-based line 7.
    editor.replace_lines(6, 6, "}\n");
    editor.expect_diagnostics();
    assert!(editor.hover_line(7).contains("Identity"));
    // The query was still pending throughout.
    editor.expect_state("waiting");

    // With a short timeout, the server gives up and reports the index as unreachable.
    let mut command = events.command(&url);
    command.env("GANTRYCD_LS_TEST_ANSWER_MS", "100");
    let mut impatient = IndexEditor::start_with(command, &events, json!({}), SALES);
    assert_eq!(
        impatient.expect_state("unreachable")["answered_at"],
        json!(null)
    );
}
