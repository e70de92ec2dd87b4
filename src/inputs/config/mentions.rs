//! Finds the words that make a closer look at a text worthwhile. Fast, with false positives.

use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, MatchKind};

use crate::identity::IDENTITY_TAG;

/// A topic that a text may have.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Topic {
    /// A gantrycd tag, perhaps misspelt.
    Tag,
    IgnoreComment,
    AllowComment,
    /// Values from a YAML or JSON file.
    DecodedData,
    Backend,
}

/// At one position, only the first word that matches counts.
const WORDS: [(&str, &[Topic]); 11] = [
    // An `allow` comment must not change how tags are planned.
    ("antrycd-ls:", &[Topic::AllowComment]),
    (IDENTITY_TAG, &[Topic::Tag, Topic::IgnoreComment]),
    ("antrycd", &[Topic::Tag]),
    ("source-identi", &[Topic::Tag]),
    ("ANTRYCD", &[Topic::Tag]),
    ("antryCD", &[Topic::Tag]),
    ("gnore", &[Topic::IgnoreComment]),
    ("GNORE", &[Topic::IgnoreComment]),
    ("yamldecode", &[Topic::DecodedData]),
    ("jsondecode", &[Topic::DecodedData]),
    ("backend", &[Topic::Backend]),
];

static SEARCHER: LazyLock<AhoCorasick> = LazyLock::new(|| {
    let mut builder = AhoCorasick::builder();
    builder.match_kind(MatchKind::LeftmostFirst);
    let searcher = builder.build(WORDS.map(|(word, _)| word));
    searcher.expect("the words are few and short")
});

impl Topic {
    /// The offsets of the words of this topic in a text.
    pub(super) fn find_offsets(self, text: &str) -> impl Iterator<Item = usize> {
        let words = SEARCHER.find_iter(text);
        let own = words.filter(move |word| WORDS[word.pattern().as_usize()].1.contains(&self));
        own.map(|word| word.start())
    }
}

/// The topics of one text.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mentions(u8);

impl Mentions {
    pub(super) fn find(text: &str) -> Self {
        let topics = SEARCHER
            .find_iter(text)
            .flat_map(|it| WORDS[it.pattern().as_usize()].1);
        Self(topics.fold(0, |all, topic| all | 1 << *topic as u8))
    }

    pub(super) fn contains(self, topic: Topic) -> bool {
        self.0 & 1 << topic as u8 != 0
    }
}

/// Whether a text may have a gantrycd tag, perhaps misspelt.
pub(crate) fn mentions_gantrycd_tag(text: &str) -> bool {
    Mentions::find(text).contains(Topic::Tag)
}
