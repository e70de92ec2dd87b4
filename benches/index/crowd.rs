//! Puts the organization index under load from 100 concurrent readers and 8 publishers, and checks
//! that the readers see consistent data.

use std::collections::BTreeSet;
use std::sync::Barrier;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use gantrycd_organization_index::client::IndexQuery;
use gantrycd_support::index_client::{IndexClient, queue_key, stack_with_queues};
use gantrycd_support::random::Random;

use crate::database::{CLAIMS_PER_STACK, Database};
use crate::lookup::{Sample, median};

const READERS: usize = 100;
const PUBLISHERS: usize = 8;
const ROUNDS: usize = 10;
const SHARED_STACK: &str = "shared";

/// Each serial moves all lines, and replaces a part of the objects.
fn ids(stack: &str, serial: usize) -> impl Iterator<Item = String> {
    (serial..serial + CLAIMS_PER_STACK).map(move |number| format!("{stack}-{number}"))
}

fn publish(client: &IndexClient, stack: &str, serial: usize) -> Duration {
    let (stack, start) = (
        stack_with_queues(stack, serial as u32, ids(stack, serial)),
        Instant::now(),
    );
    client.publish("github.com/acme/busy", 1, &[stack]);
    start.elapsed()
}

/// Each publisher writes a stack of its own, and all fight over one more. Readers must always see
/// exactly one version of that stack.
pub fn read_and_publish_at_once(database: &Database) {
    let alone = IndexClient::open(&database.url("publisher"));
    let mut durations = Vec::from_iter((0..9).map(|it| publish(&alone, &format!("new-{it}"), 0)));
    println!(
        "publish a new stack with {CLAIMS_PER_STACK} rows: median {:.0?}",
        median(&mut durations)
    );
    publish(&alone, SHARED_STACK, 0);

    let (ready, publishing) = (
        Barrier::new(READERS + PUBLISHERS),
        AtomicUsize::new(PUBLISHERS),
    );
    let (ready, publishing, start) = (&ready, &publishing, Instant::now());
    let look_ups: usize = thread::scope(|scope| {
        for publisher in 0..PUBLISHERS {
            let client = IndexClient::open(&database.url("publisher"));
            scope.spawn(move || {
                ready.wait();
                for round in 0..ROUNDS {
                    publish(&client, &format!("own-{publisher}"), round);
                    publish(&client, SHARED_STACK, round * PUBLISHERS + publisher);
                }
                publishing.fetch_sub(1, Ordering::SeqCst);
            });
        }
        let readers = (0..READERS).map(|reader| {
            let client = IndexClient::open(&database.url("reader"));
            scope.spawn(move || {
                ready.wait();
                read_while(database, &client, reader, || {
                    publishing.load(Ordering::SeqCst) > 0
                })
            })
        });
        let readers: Vec<_> = readers.collect();
        readers
            .into_iter()
            .map(|it| it.join().expect("no reader misses a row"))
            .sum()
    });
    let stored = database.sql(
        "select serial, line, count(*) from resource_index join stack s on s.id = stack_id
         where name like 'own-%' or name = 'shared' group by 1, 2 order by 1",
    );
    let (own, shared) = (ROUNDS - 1, ROUNDS * PUBLISHERS - 1);
    let own_rows = PUBLISHERS * CLAIMS_PER_STACK;
    assert_eq!(
        stored,
        format!("{own}|{own}|{own_rows}\n{shared}|{shared}|{CLAIMS_PER_STACK}")
    );
    println!(
        "{READERS} readers and {PUBLISHERS} publishers: {look_ups} look-ups and {} publications in \
         {:.0?}, no row lost",
        2 * ROUNDS * PUBLISHERS,
        start.elapsed()
    );
}

/// Returns the number of look-ups.
fn read_while(
    database: &Database,
    client: &IndexClient,
    seed: usize,
    is_busy: impl Fn() -> bool,
) -> usize {
    let all_ids = ids(SHARED_STACK, 0).chain(ids(SHARED_STACK, ROUNDS * PUBLISHERS));
    let shared = IndexQuery {
        keys: Vec::from_iter(BTreeSet::from_iter(all_ids.map(|id| queue_key(&id)))),
        ..IndexQuery::default()
    };
    let (mut random, mut count) = (Random(seed as u64), 0);
    while is_busy() {
        Sample::new(database, &mut random, CLAIMS_PER_STACK).look_up(client);
        let answers = client.runtime.block_on(client.connection.look_up(&shared));
        let answers = answers.expect("the index answers").by_key;
        let lines = Vec::from_iter(
            answers
                .values()
                .flat_map(|it| &*it.rows)
                .map(|row| row.line),
        );
        assert_eq!(
            lines, [lines[0]; CLAIMS_PER_STACK],
            "the rows of one version"
        );
        count += 2;
    }
    count
}
