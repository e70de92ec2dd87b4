//! Benchmarks the organization index against a PostgreSQL server that it starts on loopback.
//!
//! Run it with `cargo bench --bench index -- --claims 10000000`. It fails if a lookup takes more
//! than one round trip or more than twice as long as in `psql`, or if a row goes missing while
//! readers and publishers run concurrently.

#[cfg(unix)]
mod crowd;
#[cfg(unix)]
mod database;
#[cfg(unix)]
mod editor;
#[cfg(unix)]
mod lookup;

#[cfg(unix)]
fn main() {
    use std::time::Instant;

    use gantrycd_support::index_client::IndexClient;

    let claims = std::env::args().skip_while(|it| it != "--claims").nth(1);
    let claims = claims.map_or(1_000_000, |it| {
        it.parse().expect("a number follows --claims")
    });
    let database = database::Database::load(claims);
    let is_fast = lookup::compare_with_psql(&database);
    editor::compare_typing(&database);
    crowd::read_and_publish_at_once(&database);

    let (auditor, start) = (IndexClient::open(&database.url("auditor")), Instant::now());
    let duplicates = auditor
        .runtime
        .block_on(auditor.connection.list_duplicates());
    let count = duplicates.expect("the auditor may list duplicates").len();
    println!("all {count} duplicates: {:.1?}", start.elapsed());
    assert_eq!(count, database.duplicate_count());
    assert!(is_fast, "the look-up is too slow");
}

#[cfg(not(unix))]
fn main() {}
