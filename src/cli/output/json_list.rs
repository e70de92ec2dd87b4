//! Writes a JSON document with one long list in pieces, because it can have many megabytes.

use rayon::prelude::*;
use serde::Serialize;

use super::{Cleaner, Writer};

/// One thread renders this many elements at once.
const PIECE_LENGTH: usize = 8;

/// The pieces of one batch. A batch is rendered while the previous one is written.
const PIECES: usize = 16;

/// `frame` is the formatted document, in which the list under `key` is empty. Each piece passes
/// through `clean`.
pub(super) fn write_document<Entry: Sync, Element: Serialize>(
    (frame, key): (String, &str),
    entries: &[Entry],
    to_element: impl Fn(&Entry) -> Element + Sync,
    clean: Cleaner,
    write: Writer,
) -> Result<(), String> {
    let parts = frame.split_once(&format!("\"{key}\": []"));
    let Some((start, end)) = parts.filter(|_| !entries.is_empty()) else {
        return write(&clean(frame));
    };
    let line_start = &start[start.trim_end_matches(' ').len() - 1..];
    write(&clean(format!("{start}\"{key}\": [")))?;
    let render_batch = |number: usize, batch: &[Entry]| {
        let pieces = batch.par_chunks(PIECE_LENGTH).enumerate();
        let pieces = pieces.map(|(position, entries)| {
            let list =
                serde_json::to_string_pretty(&Vec::from_iter(entries.iter().map(&to_element)))?;
            let separator = if number + position == 0 { "" } else { "," };
            let elements = list["[".len()..list.len() - "\n]".len()].replace('\n', line_start);
            Ok(clean([separator, &elements].concat()))
        });
        let pieces: serde_json::Result<Vec<_>> = pieces.collect();
        pieces.map_err(|error| error.to_string())
    };
    let mut ready = Vec::new();
    for (number, batch) in entries.chunks(PIECES * PIECE_LENGTH).enumerate() {
        let write_ready = || ready.drain(..).try_for_each(|piece: String| write(&piece));
        let (written, next) = rayon::join(write_ready, || render_batch(number, batch));
        ready = written.and(next)?;
    }
    ready.iter().try_for_each(|piece| write(piece))?;
    write(&clean(format!("{line_start}]{end}")))
}
