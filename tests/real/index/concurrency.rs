//! Tests that the index stays consistent when publishers arrive out of order, run concurrently or
//! are killed.

use std::process::Stdio;
use std::sync::Barrier;
use std::thread;

use gantrycd_organization_index::client::{IndexQuery, StackToPublish};
use gantrycd_support::index_client::{IndexClient, queue_key, stack_with_queues};
use gantrycd_support::organization::{Index, topic_attributes};
use gantrycd_support::postgres_proxy::PostgresProxy;
use gantrycd_support::tools::wait_until;

use crate::index::with_topic;

/// Each serial has one queue of its own, and one that all share.
fn version(name: &str, serial: u32) -> StackToPublish {
    stack_with_queues(name, serial, [format!("{name}-{serial}"), name.to_owned()])
}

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
fn the_order_of_arrival_does_not_matter() {
    let index = Index::new();
    let client = IndexClient::open(&index.url("publisher"));
    // Pairs of serial and commit. The last one is a rollback.
    let history = [(3, 30), (4, 40), (4, 41), (5, 50), (6, 10)];
    for (name, versions, expected) in [
        ("all", &history[..], "6|10|6|240"),
        ("tie", &history[..3], "4|41|4|12"),
    ] {
        for (number, order) in permutations(versions).into_iter().enumerate() {
            for (serial, commit) in order {
                client.publish(name, commit, &[version(&number.to_string(), serial)]);
            }
        }
        let result = "select serial, commit_id, line, count(*) from resource_index \
                      join stack s on s.id = stack_id join repository r on r.id = repository_id";
        assert_eq!(
            index.sql(&format!(
                "{result} where r.name = '{name}' group by 1, 2, 3"
            )),
            expected
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn eight_publishers_of_one_stack_leave_the_highest_serial() {
    let index = Index::new();
    let (url, start) = (index.url("publisher"), Barrier::new(8));
    thread::scope(|scope| {
        for publisher in 0..8 {
            let (client, start) = (IndexClient::open(&url), &start);
            scope.spawn(move || {
                for round in 0..200 {
                    start.wait();
                    client.publish(
                        "a",
                        1,
                        &[version(&format!("s{round}"), 1 + (publisher + round) % 8)],
                    );
                }
            });
        }
    });
    let rows = "select serial, line, replace(cloud_identity_id, name, 'NAME'), count(*) \
                from resource_index join stack s on s.id = stack_id group by 1, 2, 3 order by 3";
    assert_eq!(index.sql(rows), "8|8|NAME|200\n8|8|NAME-8|200");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn checkouts_with_different_orders_do_not_deadlock() {
    let index = Index::new();
    thread::scope(|scope| {
        for is_reversed in [false, true] {
            let client = IndexClient::open(&index.url("publisher"));
            scope.spawn(move || {
                // Every second round finds all stacks unchanged.
                for round in 0..20 {
                    let mut stacks =
                        Vec::from_iter((0..10).map(|it| version(&format!("s{it}"), round / 2)));
                    if is_reversed {
                        stacks.reverse();
                    }
                    client.publish("a", 1, &stacks);
                }
            });
        }
    });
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
fn a_killed_publisher_leaves_the_old_rows() {
    let index = Index::new();
    let web = with_topic("web", "old");
    index.publish(&web, &[]);
    let rows =
        || index.sql("select serial from stack; select address from visible_resource order by 1");
    let before = rows();
    web.write_state(
        "live/web",
        "live/web",
        2,
        &[("aws_sns_topic.new", topic_attributes("new"))],
    );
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
fn a_look_up_is_one_round_trip_unless_its_answer_is_too_long() {
    let index = Index::new();
    let ids = || (0..2000).map(|number| number.to_string());
    IndexClient::open(&index.url("publisher")).publish("a", 1, &[stack_with_queues("a", 1, ids())]);
    let proxy = PostgresProxy::start(index.postgres.port, usize::MAX);
    let reader = IndexClient::open(&format!(
        "postgres://reader@127.0.0.1:{}/{}",
        proxy.port, index.database
    ));
    let query = IndexQuery {
        keys: ids().map(|id| queue_key(&id)).collect(),
        ..IndexQuery::default()
    };
    let row_counts = || {
        let answers = reader
            .runtime
            .block_on(reader.connection.look_up(&query))
            .unwrap();
        Vec::from_iter(answers.by_key.values().map(|answer| answer.rows.len()))
    };
    assert_eq!((row_counts(), proxy.round_trips()), (vec![1; 2000], 1));
    index.sql(
        "insert into resource_index select identity_key, stack_id, n, line, type, \
         cloud_identity_id, null, address from resource_index, generate_series(1, 10) n",
    );
    assert_eq!((row_counts(), proxy.round_trips()), (vec![11; 2000], 4));
}
