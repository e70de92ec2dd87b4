//! Tests the optimized workspace symbol search by comparing it with a naive implementation.
//!
//! The search looks for the query in each resource's address, ID and realm (a tag that tells apart
//! objects with equal IDs). Results are ordered by the kind of match, then by the length of the
//! matching field. From best to worst, the query is the whole ID, the whole address, the start of a
//! field, the start of a word in it, or any other substring.

use gantrycd_analysis::Snapshot;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::ide::MAX_SYMBOLS;
use gantrycd_views::ide::SymbolMatch;
use gantrycd_views::internals::{SearchHit, search};

/// The workspace has more than [`MAX_SYMBOLS`] matches, so the search has to keep the best ones.
#[test]
fn search_returns_the_same_results_as_a_naive_scan() {
    // These contain `abc` as a whole, a prefix, a word or a substring, or not at all.
    let names = [
        "abc", "xabc", "x-abc", "abcabc", "ab", "zz-abc-1", "aabc", "q",
    ];
    // Build 12 state files with 600 queues each, one per line: `ADDRESS id=ID [realm=REALM]`.
    let mut text = String::new();
    for stack in 0..12 {
        text += &format!("#- s{stack:02}/only.tfstate\n");
        // Count down, so that the shortest names, which rank highest, come last. The arithmetic
        // only serves to mix names, lengths and IDs.
        for row in (0..600).rev() {
            let name = names[(row * 7 + stack) % names.len()];
            let filler = "y".repeat((row / 10 * 13 + stack * 5) % 17);
            let realm = if row % 9 == 0 { " realm=abc" } else { "" };
            let id = names[(row + stack * 3) % names.len()];
            text += &format!("aws_sqs_queue.{name}{filler}{row} id={filler}:{id}/{row}{realm}\n");
        }
    }
    let fixture = Fixture::new(&text);
    let snapshot = fixture.snapshot();
    // A single thread always scans the stacks in the same order, which makes failures repeatable.
    let one_thread = rayon::ThreadPoolBuilder::new()
        .num_threads(1)
        .build()
        .unwrap();
    for query in [
        "abc",
        "ab",
        "a",
        "aws_sqs_queue.abc",
        "aws_sqs_queue.",
        "x-a",
        ":abc",
        "1",
        "abc/7",
        "nothing",
    ] {
        let found = one_thread.install(|| search(&snapshot, query, &|| false));
        assert_eq!(found, naive_scan(&snapshot, query), "{query}");
    }
}

/// Ranks every occurrence of `query` in each resource's address, ID and realm, and returns the best
/// [`MAX_SYMBOLS`] resources.
fn naive_scan(snapshot: &Snapshot, query: &str) -> Vec<SearchHit> {
    let mut all = Vec::new();
    // Visit every stack, evaluating it if necessary.
    for (stack, stack_data) in snapshot.stacks.plan_all().enumerate() {
        // A row is a resource instance in the state.
        for (row, resolved) in stack_data.rows.unpack_all().iter_enumerated() {
            let address = stack_data.address(row).to_string();
            // The instance's ID and realm according to the state.
            let identity = resolved.recorded_claim().unwrap();
            let realm = identity.realm.as_ref().map_or("", |it| it.as_str());
            // Each field, with the kind of match that results if it equals the query.
            let fields = [
                (&*address, SymbolMatch::Address),
                (&*identity.id, SymbolMatch::Id),
                (realm, SymbolMatch::Start),
            ];
            let ranks = fields.into_iter().flat_map(|(field, exact_match)| {
                let starts =
                    (0..field.len()).filter(move |start| field[*start..].starts_with(query));
                starts.filter_map(move |start| {
                    let previous_character = field[..start].chars().next_back();
                    let kind = match previous_character {
                        None if field == query => exact_match,
                        None => SymbolMatch::Start,
                        // A short query only matches as a prefix.
                        _ if query.len() < 3 => return None,
                        Some(letter) if letter.is_alphanumeric() => SymbolMatch::Substring,
                        Some(_) => SymbolMatch::Word,
                    };
                    Some((kind, field.len() as u32))
                })
            });
            let (stack, row) = (stack as u32, Some(row));
            all.extend(ranks.min().map(|rank| SearchHit { rank, stack, row }));
        }
    }
    all.sort();
    all.truncate(MAX_SYMBOLS);
    all
}
