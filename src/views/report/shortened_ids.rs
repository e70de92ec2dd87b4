//! Shortens an ID that follows a similar one, by leaving out what they have in common.
//!
//! An Azure ID takes up three lines of a hover, although the instances of one block usually differ
//! in a single segment.

/// The length from which a run of equal segments is worth leaving out.
const MIN_OMITTED: usize = 24;

/// Replaces the long runs of segments that `id` shares with `first` by an ellipsis, as in
/// `…/rg-prod/…/subnet-1`. The last segment always stays. Sensitive IDs must be redacted first.
pub(crate) fn shorten_id(id: &str, first: &str) -> String {
    let split = |text| str::split_inclusive(text, ['/', ':']);
    let mut others = split(first);
    let segments = split(id).map(|it| (it, others.next() == Some(it) && it.ends_with(['/', ':'])));
    let segments: Vec<_> = segments.collect();
    let runs = segments.chunk_by(|a, b| a.1 == b.1).map(|run| {
        let text: String = run.iter().map(|(segment, _)| *segment).collect();
        if run[0].1 && text.len() >= MIN_OMITTED {
            format!("…{}", &text[text.len() - 1..])
        } else {
            text
        }
    });
    runs.collect()
}
