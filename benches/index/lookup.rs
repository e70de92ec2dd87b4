//! Compares the time our client takes to look up 2,000 keys with the time of the same statement in
//! `psql`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use gantrycd_inputs::published::IndexKey;
use gantrycd_organization_index::client::IndexQuery;
use gantrycd_support::index_client::{IndexClient, queue_key};
use gantrycd_support::postgres::psql;
use gantrycd_support::postgres_proxy::PostgresProxy;
use gantrycd_support::random::Random;

use crate::database::{Database, NAME, object_id, row_count};

const KEYS: usize = 2000;
const RUNS: usize = 31;

/// Random objects that all exist, and the number of their rows.
pub struct Sample {
    pub query: IndexQuery,
    rows: usize,
}

impl Sample {
    pub fn new(database: &Database, random: &mut Random, keys: usize) -> Self {
        let mut numbers = BTreeSet::new();
        while numbers.len() < keys {
            numbers.insert(random.below(database.claims));
        }
        Self {
            query: IndexQuery {
                keys: numbers
                    .iter()
                    .map(|it| queue_key(&object_id(*it)))
                    .collect(),
                own_stacks: vec![IndexKey::new(["a stack of this checkout"])],
                stacks: Vec::new(),
            },
            rows: numbers.into_iter().map(row_count).sum(),
        }
    }

    /// Fails if a row is missing.
    pub fn look_up(&self, client: &IndexClient) -> Duration {
        let start = Instant::now();
        let answers = client
            .runtime
            .block_on(client.connection.look_up(&self.query));
        let (answers, duration) = (answers.expect("the index answers"), start.elapsed());
        let rows = answers.by_key.values().map(|answer| answer.rows.len());
        assert_eq!(rows.sum::<usize>(), self.rows);
        duration
    }

    /// The time that `psql` reports. It has neither the login nor the printing. The first statement
    /// warms the connection up, like the earlier runs of our client.
    fn look_up_in_psql(&self, url: &str, warm_up: &Self) -> Duration {
        let script = format!(
            "{} \\g /dev/null\n\\timing on\n{} \\g /dev/null\n",
            warm_up.sql(),
            self.sql()
        );
        let output = psql(url, &script).expect("psql succeeds");
        let milliseconds = output
            .split(' ')
            .nth(1)
            .and_then(|it| it.parse::<f64>().ok());
        Duration::from_secs_f64(milliseconds.expect("psql prints the time") / 1e3)
    }

    fn sql(&self) -> String {
        let array = |keys: &[IndexKey]| {
            let keys: Vec<_> = keys.iter().map(IndexKey::to_string).collect();
            format!("'{{{}}}'::uuid[]", keys.join(","))
        };
        IndexQuery::statement()
            .replace("$1", &array(&self.query.keys))
            .replace("$2", &array(&self.query.own_stacks))
    }
}

pub fn median(durations: &mut [Duration]) -> Duration {
    durations.sort();
    durations[durations.len() / 2]
}

/// Returns whether the look-up is one round trip, and takes at most twice the time of `psql`.
pub fn compare_with_psql(database: &Database) -> bool {
    let mut random = Random(1);
    // Each run has new keys, so that neither side finds its pages in memory because of the other.
    let mut sample = || Sample::new(database, &mut random, KEYS);
    let proxy = PostgresProxy::start(database.postgres.port, usize::MAX);
    let counted = IndexClient::open(&format!(
        "postgres://reader@127.0.0.1:{}/{NAME}",
        proxy.port
    ));
    sample().look_up(&counted);

    let (url, warm_up) = (database.url("reader"), sample());
    let client = IndexClient::open(&url);
    let runs = (0..RUNS).map(|_| {
        (
            sample().look_up(&client),
            sample().look_up_in_psql(&url, &warm_up),
        )
    });
    let (mut ours, mut theirs): (Vec<_>, Vec<_>) = runs.unzip();
    let (own, other) = (median(&mut ours), median(&mut theirs));
    let ratio = own.div_duration_f64(other);
    println!(
        "{KEYS} keys in {} round trip: median {own:.0?}, slowest {:.0?}; psql {other:.0?}; ratio \
         {ratio:.2}",
        proxy.round_trips(),
        ours[RUNS - 1],
    );
    proxy.round_trips() == 1 && ratio <= 2.0
}
