//! A fast keyword search that tells whether a file is worth parsing for a rarely used feature, such
//! as a gantrycd tag, an ignore comment or `yamldecode`.
//!
//! One pass over the raw text finds the keywords for every `Topic`. False positives are expected,
//! so a match only means that the caller should look closer. "Mention" here just means that a
//! keyword occurs, and is unrelated to the analysis's mentions of object IDs.

use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, MatchKind};
use gantrycd_identity::IDENTITY_TAG;

use super::{ConfigFile, Module};

/// A feature that a file may use, judging by the keywords in it.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Topic {
    /// A gantrycd tag, even a misspelled one.
    Tag,
    IgnoreComment,
    AllowComment,
    /// A call to `yamldecode` or `jsondecode`.
    DecodedData,
    Backend,
}

/// The keywords and the topics they indicate. Some omit their first letter so that they match
/// regardless of its case. If several match at the same position, the first one listed wins.
const WORDS: [(&str, &[Topic]); 11] = [
    // Listed first so that an allow comment isn't mistaken for a tag, which would change how tags
    // are planned.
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
    /// Returns the offsets of this topic's keywords in `text`.
    fn find_offsets(self, text: &str) -> impl Iterator<Item = u32> {
        let words = SEARCHER.find_iter(text);
        let own = words.filter(move |word| WORDS[word.pattern().as_usize()].1.contains(&self));
        own.map(|word| word.start() as u32)
    }
}

/// A bit set of the topics whose keywords occur in a file.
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
    /// Whether the module's code may set a gantrycd tag, even a misspelled one.
    pub fn may_use_gantrycd_tag(&self) -> bool {
        self.may_use(Topic::Tag)
    }

    /// Whether the module may decode YAML or JSON data.
    pub fn may_decode_data(&self) -> bool {
        self.may_use(Topic::DecodedData)
    }

    /// Whether one of the topic's keywords occurs in the module, ignoring comments and unused local
    /// values.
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
        // A local value may also be used from a file that is missing, broken or not HCL.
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

/// Whether `text` may contain a gantrycd tag, even a misspelled one.
pub fn mentions_gantrycd_tag(text: &str) -> bool {
    Mentions::find(text).contains(Topic::Tag)
}
