//! The language server while the database is down or silent.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::time::Duration;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{Index, Repository, can_test_index, set_up};
use gantrycd_support::postgres::Postgres;
use gantrycd_support::postgres_proxy::PostgresProxy;
use gantrycd_support::tools::wait_until;
use serde_json::{Value, json};

use crate::index::editor::{IndexEditor, SALES, message};

/// An editor that closes an unused connection, and repeats a failed query, after these times.
fn start_with_pauses(
    repository: &Repository,
    url: &str,
    idle: Duration,
    retry: Duration,
) -> IndexEditor {
    let mut command = repository.command(url);
    command.env("GANTRYCD_LS_TEST_IDLE_MS", idle.as_millis().to_string());
    command.env("GANTRYCD_LS_TEST_RETRY_MS", retry.as_millis().to_string());
    IndexEditor::start_with(command, repository, json!({}), SALES)
}

const SOON: Duration = Duration::from_millis(100);
const NEVER: Duration = Duration::from_secs(60 * 60);

#[test]
fn an_editor_holds_one_connection_until_it_is_idle() {
    for (idle, connections) in [(NEVER, "1"), (SOON, "0")] {
        let Some(index) = Index::new() else {
            return;
        };
        let checkout = Repository::events(Example::empty());
        let mut editor = start_with_pauses(&checkout, &index.url("reader"), idle, NEVER);
        editor.wait_for_state("answered");
        let count = "select count(*) from pg_stat_activity \
                     where datname = current_database() and usename = 'reader'";
        wait_until("the number of connections is right", || {
            index.sql(count) == connections
        });
    }
}

#[test]
fn answers_outlive_the_database_and_the_session() {
    if !can_test_index() {
        return;
    }
    let mut postgres = Postgres::started();
    set_up(&postgres, "own");
    let (events, orders) = (Repository::events(Example::empty()), Repository::orders());
    let (reader, publisher) = (
        postgres.url("reader", "own"),
        postgres.url("publisher", "own"),
    );
    assert_eq!(orders.run(&publisher, &["publish"]).code, 0);
    events.write_blocks("live/sales", "output \"arn\" { value = 1 }\n");
    let is_outdated =
        |it: &[Value]| message(it).contains("Its last answer is less than a minute old");

    let mut first = start_with_pauses(&events, &reader, NEVER, SOON);
    assert!(!is_outdated(
        &first.wait_for_diagnostics(|it| !it.is_empty())
    ));
    first.wait_for_state("answered");
    postgres.stop();
    first.replace_lines(7, 7, "output \"new\" { value = 1 }\n");
    assert!(first.wait_for_state("unreachable")["answered_at"].is_u64());
    first.wait_for_diagnostics(|it| {
        assert!(!it.is_empty(), "the finding was cleared");
        is_outdated(it)
    });

    let mut second = IndexEditor::start(&events, &reader, SALES);
    second.wait_for_diagnostics(is_outdated);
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

    postgres.start();
    first.wait_for_state("answered");
    first.wait_for_diagnostics(|it| !it.is_empty() && !is_outdated(it));
    let mut messages = Vec::from_iter(std::iter::from_fn(|| {
        first.client.next(Duration::from_millis(100))
    }));
    messages.retain(|it| it["method"].as_str().unwrap().starts_with("window/"));
    assert!(
        messages.len() == 3
            && messages
                .iter()
                .all(|it| it["method"] == "window/logMessage"),
        "{messages:#?}"
    );
}

#[test]
fn no_request_waits_for_a_database_that_never_answers() {
    let Some((index, events, _)) = Index::with_two_repositories() else {
        return;
    };
    let proxy = PostgresProxy::start(index.postgres.port, 0);
    let url = format!(
        "postgres://reader@127.0.0.1:{}/{}",
        proxy.port, index.database
    );
    let mut editor = IndexEditor::start(&events, &url, SALES);
    wait_until("the editor asks", || proxy.round_trips() > 0);
    editor.replace_lines(6, 6, "}\n");
    editor.wait_for_diagnostics(|it| !it.is_empty());
    assert!(editor.hover(7).contains("Identity"));
    // All these answers came while the query was still waiting.
    let mut received = std::iter::from_fn(|| editor.client.next(Duration::ZERO));
    assert!(received.all(|it| it["params"]["index"]["state"] != "unreachable"));

    let mut command = events.command(&url);
    command.env("GANTRYCD_LS_TEST_ANSWER_MS", "100");
    let mut impatient = IndexEditor::start_with(command, &events, json!({}), SALES);
    assert_eq!(
        impatient.wait_for_state("unreachable")["answered_at"],
        json!(null)
    );
}
