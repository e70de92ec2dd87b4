//! Finds the words that make a closer look at a text worthwhile. Fast, with false positives.

use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, MatchKind};
use gantrycd_identity::IDENTITY_TAG;

use super::{ConfigFile, Module};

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
    ("antrycd-ls:", &[Topic::AllowComment, Topic::IgnoreComment]),
    (IDENTITY_TAG, &[Topic::Tag, Topic::IgnoreComment]),
    ("antrycd", &[Topic::Tag, Topic::IgnoreComment]),
    ("source-identi", &[Topic::Tag]),
    ("ANTRYCD", &[Topic::Tag, Topic::IgnoreComment]),
    ("antryCD", &[Topic::Tag, Topic::IgnoreComment]),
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
    fn find_offsets(self, text: &str) -> impl Iterator<Item = u32> {
        let words = SEARCHER.find_iter(text);
        let own = words.filter(move |word| WORDS[word.pattern().as_usize()].1.contains(&self));
        own.map(|word| word.start() as u32)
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

impl Module {
    /// Whether a block may get a gantrycd tag from the code, perhaps misspelt.
    pub fn may_use_gantrycd_tag(&self) -> bool {
        self.may_use(Topic::Tag)
    }

    /// Whether a block may take values from a YAML or JSON file.
    pub fn may_decode_data(&self) -> bool {
        self.may_use(Topic::DecodedData)
    }

    /// Whether the module may use a topic. Comments and unused locals do not count.
    fn may_use(&self, topic: Topic) -> bool {
        let mut locals = Vec::new();
        for file in self.files.iter().filter(|it| it.mentions.contains(topic)) {
            let offsets = topic.find_offsets(file.source().text());
            for offset in offsets.filter(|offset| !is_in_comment(file, *offset)) {
                let block = file.block_at(offset).filter(|it| it.keyword == "locals");
                let Some(body) = block.map(|block| file.body(block.id)) else {
                    return true;
                };
                let local = body
                    .attributes
                    .iter()
                    .take_while(|it| it.name.span.start <= offset)
                    .last();
                locals.extend(local.map(|local| local.name.text.clone()));
            }
        }
        // Text that was not parsed may use any local.
        let is_parsed =
            |file: &ConfigFile| file.syntax().is_some() && file.syntax_errors().is_empty();
        locals.iter().any(|name| {
            self.uses_local(name)
                || self.missing_files.is_some()
                || !self.files.iter().all(|file| is_parsed(file))
        })
    }
}

fn is_in_comment(file: &ConfigFile, offset: u32) -> bool {
    let comments = file.syntax().map(|syntax| syntax.comments_near(offset));
    comments
        .iter()
        .flatten()
        .any(|comment| (comment.span.start..comment.span.end).contains(&offset))
}

/// Whether a text may have a gantrycd tag, perhaps misspelt.
pub fn mentions_gantrycd_tag(text: &str) -> bool {
    Mentions::find(text).contains(Topic::Tag)
}
