//! Tests how the language server copes when the organization index's database is down or
//! unresponsive, and that it closes an idle connection. The editor opens the repository `events`,
//! whose topic `sales` is read by the repository `orders`.
//!
//! The language server runs on a test clock, which `advance` moves forward. `expect_state` checks
//! the connection status that it reports: `waiting`, `answered` or `unreachable`.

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

use crate::index::editor::{EDIT_DELAY, FIRST_BLOCK_LINE, IndexEditor, SALES, message};

const PUBLISH_DIAGNOSTICS: &str = "textDocument/publishDiagnostics";

/// How long the language server keeps an unused connection open.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the language server waits before reconnecting after a failure.
const FIRST_RETRY: Duration = Duration::from_secs(30);
/// The smallest step of the clock, for checking just before and exactly at a deadline.
const MOMENT: Duration = Duration::from_millis(1);

#[test]
#[ignore = "needs PostgreSQL"]
fn language_server_closes_an_idle_database_connection_after_the_timeout() {
    let index = Index::new();
    let checkout = Repository::events(Example::empty());
    let mut editor = IndexEditor::start(&checkout, &index.url("reader"), SALES);
    editor.expect_state("answered");
    let count_connections = "select count(*) from pg_stat_activity \
                             where datname = current_database() and usename = 'reader'";
    editor.advance(IDLE_TIMEOUT - MOMENT);
    assert_eq!(index.sql(count_connections), "1");
    editor.advance(MOMENT);
    // PostgreSQL doesn't acknowledge a disconnect, so poll for it.
    wait_until("the connection is closed", || {
        index.sql(count_connections) == "0"
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn editor_keeps_cross_repository_findings_while_the_database_is_down_and_then_reconnects() {
    let mut postgres = Postgres::started();
    // This test stops PostgreSQL, so it can't use the instance that the other tests share. Create
    // an index in a database named `own`.
    set_up(&postgres, "own");
    let (events, orders) = (Repository::events(Example::empty()), Repository::orders());
    let (reader, publisher) = (
        postgres.url("reader", "own"),
        postgres.url("publisher", "own"),
    );
    assert_eq!(orders.run(&publisher, &["publish"]).code, 0);
    // Delete the topic that `orders` reads, by replacing the stack's blocks with just its output.
    events.write_blocks("live/sales", "output \"arn\" { value = 1 }\n");
    let has_outage_caveat =
        |it: &[Value]| message(it).contains("its last response is less than a minute old");

    let mut first = IndexEditor::start(&events, &reader, SALES);
    assert!(!has_outage_caveat(&first.expect_diagnostics()));
    first.expect_state("answered");
    // Discard the notifications so far, so that the loop below only sees those from the outage.
    first.take(PUBLISH_DIAGNOSTICS);
    postgres.stop();
    // Append an output, so that the language server has something new to look up.
    let end = FIRST_BLOCK_LINE + 1;
    first.replace_lines(end, end, "output \"new\" { value = 1 }\n");
    first.advance(EDIT_DELAY);
    // The status says when the index last responded. The finding stays, with a caveat.
    assert!(first.expect_state("unreachable")["answered_at"].is_u64());
    assert!(has_outage_caveat(&first.expect_diagnostics()));
    for published in first.take(PUBLISH_DIAGNOSTICS) {
        let is_cleared =
            published["uri"] == first.uri(SALES) && published["diagnostics"] == json!([]);
        assert!(!is_cleared, "the finding was cleared");
    }

    // A second language server uses the responses cached on disk, in a file that only its owner can
    // read.
    let mut second = IndexEditor::start(&events, &reader, SALES);
    assert!(has_outage_caveat(&second.expect_diagnostics()));
    let file = fs::read_dir(events.path(".git/cache/gantrycd-ls/index"))
        .unwrap()
        .next();
    let permissions = file.unwrap().unwrap().metadata().unwrap().permissions();
    assert_eq!(permissions.mode() & 0o777, 0o600);
    drop(second);

    // The first language server reconnects by itself.
    postgres.start();
    first.advance(FIRST_RETRY - MOMENT);
    first.expect_state("unreachable");
    first.advance(MOMENT);
    first.expect_state("answered");
    assert!(!has_outage_caveat(&first.expect_diagnostics()));
    // It has logged each status (answered, unreachable, answered), but never shown the user a
    // message.
    let log = first.take_log();
    assert_eq!(log.len(), 3, "{log:#?}");
    assert_eq!(first.take_notices(), [""; 0]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lsp_requests_are_answered_while_the_database_hangs() {
    let (index, events, _) = Index::with_two_repositories();
    // The proxy lets the login through, followed by zero queries, so the first query hangs.
    let proxy = PostgresProxy::start(index.postgres.port, 0);
    let url = format!(
        "postgres://reader@127.0.0.1:{}/{}",
        proxy.port, index.database
    );
    // `Hold::Network` stops the test editor from waiting for the query to finish.
    let builder = TestEditor::builder(events.root())
        .command(events.command(&url))
        .hold(Hold::Network);
    let mut editor = IndexEditor::start_from(builder, SALES);
    editor.wait_until("the index is queried", |_| proxy.round_trips() > 0);
    // Insert a stray `}` above the topic. The syntax error is still reported, and the topic, now
    // one line down, still has a hover.
    editor.replace_lines(FIRST_BLOCK_LINE, FIRST_BLOCK_LINE, "}\n");
    editor.expect_diagnostics();
    assert!(editor.hover_line(FIRST_BLOCK_LINE + 1).contains("Identity"));
    // The query was still pending throughout.
    editor.expect_state("waiting");

    // With a short timeout, the language server gives up without ever receiving a response.
    let mut command = events.command(&url);
    command.env("GANTRYCD_LS_TEST_ANSWER_MS", "100");
    let mut impatient = IndexEditor::start_with(command, &events, json!({}), SALES);
    assert_eq!(
        impatient.expect_state("unreachable")["answered_at"],
        json!(null)
    );
}
