//! The objects that a search in [`PossibleIds`](super::PossibleIds) looks for.

use rustc_hash::FxHashSet;

use crate::identity::IdHash;

pub(crate) struct WantedIds {
    hashes: FxHashSet<IdHash>,
    /// Sorted, and in lower case.
    full_ids: Vec<String>,
    /// Whether the full id of an object is unknown, so that any id may be it.
    pub(super) lacks_full_id: bool,
}

impl WantedIds {
    /// Takes the full id of each object, and the hashes of all its ids.
    pub(crate) fn new<'a>(
        objects: impl IntoIterator<Item = (Option<&'a str>, &'a [IdHash])>,
    ) -> Self {
        let (mut hashes, mut full_ids) = (FxHashSet::default(), Vec::new());
        let mut lacks_full_id = false;
        for (full_id, ids) in objects {
            hashes.extend(ids);
            match full_id {
                Some(id) => full_ids.push(id.trim_matches(['/', ':', '*']).to_ascii_lowercase()),
                None => lacks_full_id = true,
            }
        }
        full_ids.sort_unstable();
        Self {
            hashes,
            full_ids,
            lacks_full_id,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.hashes.is_empty()
    }

    pub(crate) fn contains(&self, id: IdHash) -> bool {
        self.hashes.contains(&id)
    }

    /// Whether the mention of a full id can start with a text in lower case.
    pub(super) fn may_start_with(&self, start: &str) -> bool {
        let next_id = |text: &str| {
            let position = self.full_ids.partition_point(|id| id.as_str() < text);
            self.full_ids.get(position)
        };
        // A mention can have a suffix, as in `arn:aws:s3:::logs/*`.
        let mut without_suffix = start.match_indices([':', '/']).map(|(at, _)| &start[..at]);
        next_id(start).is_some_and(|id| id.starts_with(start))
            || without_suffix.any(|text| next_id(text).is_some_and(|id| id == text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_may_be_shorter_than_an_id_or_have_a_suffix() {
        let ids = [
            "arn:s3:::zoo",
            "arn:s3:::Logs/",
            "arn:s3:::logs-2",
            "arn:s3:::app",
        ];
        let wanted = WantedIds::new(ids.map(|id| (Some(id), &[][..])));
        for (start, expected) in [
            ("arn:", true),
            ("arn:s3:::lo", true),
            ("arn:s3:::logs", true),
            ("arn:s3:::logs/a/b", true),
            ("arn:s3:::zoo:1", true),
            ("arn:s3:::logs-3", false),
            ("arn:s3:::apple/a", false),
            ("arn:sns:", false),
        ] {
            assert_eq!(wanted.may_start_with(start), expected, "{start}");
        }
    }
}
