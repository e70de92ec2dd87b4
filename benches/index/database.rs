//! Sets up an organization index that contains millions of generated rows.

use std::time::Instant;

use gantrycd_support::organization::set_up;
use gantrycd_support::postgres::Postgres;

pub const NAME: &str = "organization";
pub const CLAIMS_PER_STACK: usize = 500;
const STACKS_PER_REPOSITORY: usize = 20;

/// One of this many objects is also claimed by the next stack.
const DUPLICATE_INTERVAL: usize = 1500;

/// One of this many objects is read by a data source.
const READER_INTERVAL: usize = 10;

const ID_PREFIX: &str = "arn:aws:sqs:eu-west-1:111122223333:a-rather-long-queue-name-";

pub struct Database {
    pub postgres: Postgres,
    pub claims: usize,
}

/// The id of a generated object. It has 72 characters.
pub fn object_id(number: usize) -> String {
    format!("{ID_PREFIX}{number:012}")
}

/// The number of rows that use a generated object.
pub fn row_count(number: usize) -> usize {
    let is_multiple = |interval| usize::from(number.is_multiple_of(interval));
    1 + is_multiple(DUPLICATE_INTERVAL) + is_multiple(READER_INTERVAL)
}

impl Database {
    pub fn load(claims: usize) -> Self {
        assert!(
            claims >= 10_000 && claims.is_multiple_of(CLAIMS_PER_STACK),
            "--claims must be a multiple of {CLAIMS_PER_STACK}, and at least 10000"
        );
        let mut postgres = Postgres::create(&[
            "shared_buffers=2GB",
            "maintenance_work_mem=512MB",
            "max_connections=120",
        ]);
        postgres.start();
        set_up(&postgres, NAME);
        let (database, start) = (Self { postgres, claims }, Instant::now());
        database.fill();
        let size = database.sql("select pg_size_pretty(pg_database_size(current_database()))");
        let readers = claims / READER_INTERVAL;
        println!(
            "{claims} claims and {readers} data rows: {size}, loaded in {:.0?}",
            start.elapsed()
        );
        database
    }

    pub fn url(&self, user: &str) -> String {
        self.postgres.url(user, NAME)
    }

    pub fn sql(&self, statements: &str) -> String {
        let statements = format!("set search_path = gantrycd_index; {statements}");
        self.postgres.sql(NAME, &statements)
    }

    pub fn duplicate_count(&self) -> usize {
        self.claims.div_ceil(DUPLICATE_INTERVAL)
    }

    /// Builds the indexes of the largest table after its rows, which is much faster.
    fn fill(&self) {
        let stacks = self.claims / CLAIMS_PER_STACK;
        let insert = |table: &str, interval: usize, stack_offset: usize| {
            format!(
                "insert into {table} (identity_key, stack_id, ordinal, line, type, cloud_identity_id, address, path)
                 select encode(substr(sha256('aws_sqs_queue'::bytea || '\\x0000' || id::bytea), 1, 16), 'hex')::uuid,
                   1 + (n / {CLAIMS_PER_STACK} + {stack_offset}) % {stacks}, 0, n % 300, 'aws_sqs_queue', id,
                   'module.queues.aws_sqs_queue.this[' || n || ']', 'modules/queues/main.tf'
                 from generate_series(0, {} - 1, {interval}) n,
                   concat('{ID_PREFIX}', lpad(n::text, 12, '0')) id;",
                self.claims
            )
        };
        self.sql(&format!(
            "insert into repository (name)
               select 'github.com/acme/r' || n from generate_series(0, {stacks} / {STACKS_PER_REPOSITORY}) n;
             insert into stack (repository_id, name, stack_key, state_key, serial, read_at, commit_id, commit_at, digest)
               select 1 + n / {STACKS_PER_REPOSITORY}, 'live/s' || n, gen_random_uuid(), gen_random_uuid(), 1,
                 now(), repeat('c', 40), now(), gen_random_uuid()
               from generate_series(0, {stacks} - 1) n;
             alter table resource_index drop constraint resource_index_pkey,
               drop constraint resource_index_stack_id_fkey;
             drop index resource_index_stack;
             {} {} {}
             alter table resource_index add primary key (identity_key, stack_id, ordinal),
               add foreign key (stack_id) references stack on delete cascade;
             create index resource_index_stack on resource_index (stack_id);
             vacuum analyze; checkpoint;",
            insert("resource_index", 1, 0),
            insert("resource_index", DUPLICATE_INTERVAL, 1),
            insert("resource_lookup", READER_INTERVAL, 2),
        ));
    }
}
