//! Links from ARNs in literals and comments to the resources that own the objects.

use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, join_names};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_language::syntax::Comment;
use memchr::memmem;

use crate::report::row_name;

use super::target::{NavigationTarget, targets};

/// An ARN, and the resource that owns the object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArnLink {
    /// The ARN, in bytes of the file.
    pub span: Span,
    /// The block of the owner.
    pub target: NavigationTarget,
    /// The names of the owners.
    pub tooltip: String,
}

/// The links of a file, in order. An ARN has no link if blocks in several places own it, for example
/// in different realms.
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

/// The link that a cursor touches.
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
    /// Parsed only if the file has an ARN.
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

    /// Where an ARN may start, from byte `from` on.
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

    /// The link of the ARN that starts at a byte.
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

    /// The offsets where the ARN that starts at a byte may end. In a literal, it ends with the
    /// literal or the line. In a comment, it ends with the word, with or without punctuation at its
    /// end.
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

/// The resources that claim an ARN; without one, those that will claim it after the next apply.
fn owners_of_arn(snapshot: &Snapshot, arn: &str) -> Vec<RowRef> {
    let matches = snapshot.identity_matches(arn);
    if matches.recorded.is_empty() {
        matches.planned
    } else {
        matches.recorded
    }
}
