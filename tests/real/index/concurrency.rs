//! Tests that the organization index stays consistent when publishers arrive out of order, run
//! concurrently or are killed, and how many round trips a lookup takes.
//!
//! The table `stack` has each stack's state serial and commit, and `resource_index` has a row for
//! each of its resources. `Index::sql` returns one line per row, with `|` between the columns.

use std::process::Stdio;
use std::sync::Barrier;
use std::thread;

use gantrycd_organization_index::client::{IndexQuery, StackToPublish};
use gantrycd_support::index_client::{IndexClient, queue_key, stack_with_queues};
use gantrycd_support::organization::{Index, topic_attributes};
use gantrycd_support::postgres_proxy::PostgresProxy;
use gantrycd_support::tools::wait_until;

use crate::index::with_topic;

// The repository and commit to publish from, in tests where they don't matter.
const REPOSITORY: &str = "a";
const COMMIT: u64 = 1;

/// Returns a stack whose state has the version number `serial`, and contains two queues:
/// `{name}-{serial}` and `{name}`. Their line number is also set to `serial`, so the `line` column
/// of a row reveals which publication wrote it.
fn stack_at_serial(name: &str, serial: u32) -> StackToPublish {
    stack_with_queues(name, serial, [format!("{name}-{serial}"), name.to_owned()])
}

/// Returns every possible ordering of `items`.
fn permutations<T: Copy>(items: &[T]) -> Vec<Vec<T>> {
    let with_first = |at: usize| {
        let rest = permutations(&[&items[..at], &items[at + 1..]].concat());
        rest.into_iter()
            .map(move |rest| [&items[at..=at], &rest].concat())
    };
    match items {
        [] => vec![Vec::new()],
        _ => (0..items.len()).flat_map(with_first).collect(),
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn index_keeps_the_highest_state_serial_and_then_the_newest_commit_in_any_publishing_order() {
    let index = Index::new();
    let client = IndexClient::open(&index.url("publisher"));
    // Each entry is a state serial and a commit, where a higher number is a newer commit. The last
    // one applies an older commit again, and must still win because of its serial.
    let history = [(3, 30), (4, 40), (4, 41), (5, 50), (6, 10)];
    // Publish the history in every possible order, each to a stack of its own. All stacks must end
    // up the same, so the query returns one line: `SERIAL|COMMIT|LINE|ROW_COUNT`. With two queues
    // per stack, there are 240 rows for the 120 orders of five entries, and 12 for the 6 orders of
    // three.
    for (repository, versions, expected) in [
        ("all", &history[..], "6|10|6|240"),
        // Of two publications with the same serial, the newer commit wins.
        ("tie", &history[..3], "4|41|4|12"),
    ] {
        for (number, order) in permutations(versions).into_iter().enumerate() {
            for (serial, commit) in order {
                client.publish(
                    repository,
                    commit,
                    &[stack_at_serial(&number.to_string(), serial)],
                );
            }
        }
        let query = "select serial, commit_id, line, count(*) from resource_index \
                      join stack s on s.id = stack_id join repository r on r.id = repository_id";
        assert_eq!(
            index.sql(&format!(
                "{query} where r.name = '{repository}' group by 1, 2, 3"
            )),
            expected
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn index_keeps_the_highest_state_serial_when_a_stack_is_published_concurrently() {
    let index = Index::new();
    let (url, start) = (index.url("publisher"), Barrier::new(8));
    thread::scope(|scope| {
        for publisher in 0..8 {
            let (client, start) = (IndexClient::open(&url), &start);
            scope.spawn(move || {
                // In each round, the publishers race for a new stack with the serials 1 to 8.
                for round in 0..200 {
                    let serial = 1 + (publisher + round) % 8;
                    start.wait();
                    client.publish(
                        REPOSITORY,
                        COMMIT,
                        &[stack_at_serial(&format!("s{round}"), serial)],
                    );
                }
            });
        }
    });
    // All 200 stacks must have serial 8, and only the two queues from that serial. Each line is
    // `SERIAL|LINE|QUEUE|ROW_COUNT`, where `NAME` stands for the stack's name.
    let rows = "select serial, line, replace(cloud_identity_id, name, 'NAME'), count(*) \
                from resource_index join stack s on s.id = stack_id group by 1, 2, 3 order by 3";
    assert_eq!(index.sql(rows), "8|8|NAME|200\n8|8|NAME-8|200");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn publishing_the_same_stacks_in_opposite_orders_does_not_deadlock() {
    let index = Index::new();
    thread::scope(|scope| {
        for is_reversed in [false, true] {
            let client = IndexClient::open(&index.url("publisher"));
            scope.spawn(move || {
                // Each serial is published twice, so every other round finds the stacks unchanged.
                for round in 0..20 {
                    let mut stacks = Vec::from_iter(
                        (0..10).map(|it| stack_at_serial(&format!("s{it}"), round / 2)),
                    );
                    if is_reversed {
                        stacks.reverse();
                    }
                    client.publish(REPOSITORY, COMMIT, &stacks);
                }
            });
        }
    });
    // All 20 queues (two in each stack) have line 9, so they come from the last serial.
    assert_eq!(
        index.sql("select line, count(*) from resource_index group by 1"),
        "9|20"
    );
    assert!(
        !std::fs::read_to_string(index.postgres.path("log"))
            .unwrap()
            .contains("deadlock")
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn killed_publisher_leaves_the_index_unchanged() {
    let index = Index::new();
    let web = with_topic("web", "old");
    index.publish(&web, &[]);
    let rows =
        || index.sql("select serial from stack; select address from visible_resource order by 1");
    let before = rows();
    // The state to publish has serial 2, and replaces the topic `old` with `new`.
    web.write_state(
        "live/web",
        "live/web",
        2,
        &[("aws_sns_topic.new", topic_attributes("new"))],
    );
    // Stall and kill the publisher one statement later each time, until it manages to finish.
    for statements in 0.. {
        let proxy = PostgresProxy::start(index.postgres.port, statements);
        let url = format!(
            "postgres://publisher@127.0.0.1:{}/{}",
            proxy.port, index.database
        );
        let mut publish = web
            .command(&url)
            .arg("publish")
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        wait_until("the publisher hangs or has ended", || {
            proxy.round_trips() > statements || publish.try_wait().unwrap().is_some()
        });
        publish.kill().unwrap();
        if publish.wait().unwrap().success() {
            // It was killed at many different points, and the complete run did publish the state.
            assert!(
                statements > 10 && rows().starts_with("2\naws_sns_topic.new\n"),
                "{statements}"
            );
            return;
        }
        assert_eq!(rows(), before, "killed after {statements} statements");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn index_query_takes_one_database_round_trip_unless_its_result_is_too_large() {
    let index = Index::new();
    let ids = || (0..2000).map(|number| number.to_string());
    IndexClient::open(&index.url("publisher")).publish(
        REPOSITORY,
        COMMIT,
        &[stack_with_queues("a", 1, ids())],
    );
    // This proxy never stalls, and only counts the round trips.
    let proxy = PostgresProxy::start(index.postgres.port, usize::MAX);
    let reader = IndexClient::open(&format!(
        "postgres://reader@127.0.0.1:{}/{}",
        proxy.port, index.database
    ));
    let query = IndexQuery {
        keys: ids().map(|id| queue_key(&id)).collect(),
        ..IndexQuery::default()
    };
    // Looks up all 2,000 queues, and returns the number of rows found for each.
    let row_counts = || {
        let answers = reader
            .runtime
            .block_on(reader.connection.look_up(&query))
            .unwrap();
        Vec::from_iter(answers.by_key.values().map(|answer| answer.rows.len()))
    };
    assert_eq!((row_counts(), proxy.round_trips()), (vec![1; 2000], 1));
    // Add ten copies of each row. The 22,000 rows exceed the limit of 20,000, so the first attempt
    // is followed by one for each half of the keys. That adds three round trips to the one above.
    index.sql(
        "insert into resource_index select identity_key, stack_id, n, line, type, \
         cloud_identity_id, null, address from resource_index, generate_series(1, 10) n",
    );
    assert_eq!((row_counts(), proxy.round_trips()), (vec![11; 2000], 4));
}
