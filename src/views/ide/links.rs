//! Turns hard-coded ARNs in strings and comments into document links to the resource that manages
//! the object (its *owner*).
//!
//! ARNs are found by scanning the raw text for `arn:`, so this also works inside policy documents
//! and heredocs.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, join_names};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::syntax::Comment;
use memchr::memmem;

use crate::report::row_name;

use super::target::{NavigationTarget, targets};

/// A link from an ARN to the resource that manages the object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArnLink {
    /// The byte range of the ARN.
    pub span: Span,
    /// The block that manages the object.
    pub target: NavigationTarget,
    /// `Managed by`, followed by the names of the resource instances.
    pub tooltip: String,
}

/// Returns a file's ARN links in source order. An ARN isn't linked if several blocks manage it, for
/// example in different realms, or if it appears inside the block that manages it.
pub fn links(snapshot: &Snapshot, path: &Path) -> Vec<ArnLink> {
    let Some(file) = snapshot.file(path) else {
        return Vec::new();
    };
    let finder = ArnFinder::new(file);
    finder
        .find_starts(0)
        .filter_map(|at| finder.link_from(snapshot, at))
        .collect()
}

/// Returns the ARN link at byte `offset`, if any.
pub fn link_at(snapshot: &Snapshot, file: &ConfigFile, offset: u32) -> Option<ArnLink> {
    let finder = ArnFinder::new(file);
    let line = file.source().line_start(offset) as usize;
    let mut starts = finder
        .find_starts(line)
        .take_while(|at| *at <= offset as usize);
    starts.find_map(|at| {
        let link = finder.link_from(snapshot, at);
        link.filter(|it| it.span.touches(offset))
    })
}

/// Finds ARNs in a file.
struct ArnFinder<'a> {
    file: &'a ConfigFile,
    text: &'a str,
    /// The file's comments, parsed lazily because they are only needed once an ARN is found.
    comments: std::cell::OnceCell<Vec<Comment>>,
}

const ARN_PREFIX: &str = "arn:";

impl<'a> ArnFinder<'a> {
    fn new(file: &'a ConfigFile) -> Self {
        Self {
            file,
            text: file.source().text(),
            comments: Default::default(),
        }
    }

    /// Returns the offsets, from byte `from` onward, at which `arn:` starts a word.
    fn find_starts(&self, from: usize) -> impl Iterator<Item = usize> {
        let prefixes = memmem::find_iter(&self.text.as_bytes()[from..], ARN_PREFIX);
        let starts = prefixes.map(move |at| from + at);
        starts.filter(|at| {
            let before = self.text[..*at].chars().next_back();
            before.is_none_or(|letter| {
                !letter.is_alphanumeric() && !matches!(letter, '_' | '-' | ':' | '/')
            })
        })
    }

    /// Builds the link for the ARN that starts at byte `at`.
    fn link_from(&self, snapshot: &Snapshot, at: usize) -> Option<ArnLink> {
        let ends = self.possible_ends(at);
        ends.into_iter().find_map(|end| {
            let owners = owners_of_arn(snapshot, &self.text[at..end]);
            let [target] = &targets(snapshot, owners.iter().copied())[..] else {
                return None;
            };
            let span = Span::new(at, end);
            let is_own_block =
                target.location.path == self.file.path && target.block_span.contains(span);
            let names = owners.iter().map(|it| row_name(snapshot, *it));
            (!is_own_block).then(|| ArnLink {
                span,
                target: target.clone(),
                tooltip: format!("Managed by {}", join_names(names, ", ")),
            })
        })
    }

    /// Returns the candidate end offsets for the ARN that starts at byte `at`, longest first. In a
    /// string, the ARN extends to the next quote, backslash or line break. In a comment, it ends
    /// with the word, and trailing punctuation may or may not be part of it.
    fn possible_ends(&self, at: usize) -> Vec<usize> {
        let rest = &self.text[at..];
        if !self.is_in_comment(at) {
            let literal = rest.split(['"', '\\', '\n', '\r']).next();
            return vec![at + literal.unwrap_or_default().trim_end().len()];
        }
        let is_end = |letter: char| letter.is_whitespace() || "\"'`,;()[]{}<>".contains(letter);
        let mut word = rest.split(is_end).next().unwrap_or_default();
        let mut ends = vec![at + word.len()];
        while let Some(shorter) = word.strip_suffix(['.', ':', '!', '?']) {
            word = shorter;
            ends.push(at + word.len());
        }
        ends
    }

    fn is_in_comment(&self, at: usize) -> bool {
        let parse = || self.file.syntax().map(|it| it.comments());
        let comments = self.comments.get_or_init(|| parse().unwrap_or_default());
        let behind = comments.partition_point(|comment| comment.span.range().end <= at);
        let comment = comments.get(behind);
        comment.is_some_and(|comment| comment.span.range().contains(&at))
    }
}

/// Finds the resource instances that manage `arn` according to the state or, if there are none,
/// those that will manage it after the next apply.
fn owners_of_arn(snapshot: &Snapshot, arn: &str) -> Vec<RowRef> {
    let matches = snapshot.identity_matches(arn);
    if matches.recorded.is_empty() {
        matches.planned
    } else {
        matches.recorded
    }
}
