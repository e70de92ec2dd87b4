//! Handles to the top-level blocks of a configuration file, such as
//! `resource "aws_s3_bucket" "logs" { … }`.
//!
//! Block bodies are parsed on demand, so neither type here contains one. `BlockHeader` is a
//! borrowed view of a block's keyword and labels. `BlockRef` keeps the file alive, so it can be
//! stored and used to get the header or body later.

use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_identity::Mode;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{BlockId, Body};
use smallvec::SmallVec;

use super::ConfigFile;

/// The keyword, labels and position of a top-level block, without its body.
#[derive(Clone, Debug)]
pub struct BlockHeader<'a> {
    /// Identifies the block within its file.
    pub id: BlockId,
    /// The block type, such as `resource` or `provider`.
    pub keyword: &'a str,
    pub labels: SmallVec<HeaderLabel<'a>, 2>,
    /// The span from the keyword through the last label.
    pub header: Span,
    /// The span of the whole block, including its body.
    pub span: Span,
    /// Whether a valid ignore comment opts the block out of having an identity.
    pub is_opted_out: bool,
}

/// A block label, without its quotes.
#[derive(Clone, Copy, Debug)]
pub struct HeaderLabel<'a> {
    pub text: &'a str,
    /// The label's position in the file.
    pub span: Span,
}

impl<'a> BlockHeader<'a> {
    /// Returns the mode, resource type and name if this is a `resource` or `data` block.
    pub fn resource(&self) -> Option<(Mode, &'a str, &'a str)> {
        match self.labels[..] {
            [resource_type, name] => as_resource([self.keyword, resource_type.text, name.text]),
            _ => None,
        }
    }

    /// Returns the first label, if any.
    pub fn label(&self) -> Option<&'a str> {
        self.labels.first().map(|label| label.text)
    }
}

fn as_resource([keyword, resource_type, name]: [&str; 3]) -> Option<(Mode, &str, &str)> {
    let mode = match keyword {
        "resource" => Mode::Managed,
        "data" => Mode::Data,
        _ => return None,
    };
    Some((mode, resource_type, name))
}

/// A cheaply cloned handle to a top-level block, which keeps the block's file alive.
#[derive(Clone, Debug)]
pub struct BlockRef {
    /// The file that contains the block.
    pub file: Arc<ConfigFile>,
    id: BlockId,
}

impl BlockRef {
    pub fn new(file: &Arc<ConfigFile>, id: BlockId) -> Self {
        Self {
            file: file.clone(),
            id,
        }
    }

    /// Returns the location of the block's keyword and labels.
    pub fn header_location(&self) -> Location {
        Location::new(&self.file.path, self.block().header)
    }

    /// Returns the block's header.
    pub fn block(&self) -> BlockHeader<'_> {
        self.file.block_header(self.id)
    }

    /// Like [`BlockHeader::resource`], but several times faster.
    pub fn resource(&self) -> Option<(Mode, &str, &str)> {
        match self.file.syntax().and_then(|it| it.plain_words(self.id)) {
            Some(words) => as_resource(words),
            None => self.block().resource(),
        }
    }

    /// Like [`Self::resource`], but also accepts `ephemeral` and `action` blocks, which it treats
    /// as data sources.
    pub fn resource_or_ephemeral(&self) -> Option<(Mode, &str, &str)> {
        self.resource().or_else(|| {
            let block = self.block();
            match (block.keyword, &block.labels[..]) {
                ("ephemeral" | "action", [resource_type, name]) => {
                    Some((Mode::Data, resource_type.text, name.text))
                }
                _ => None,
            }
        })
    }

    /// Whether a valid ignore comment opts the block out of having an identity.
    pub fn is_opted_out(&self) -> bool {
        self.file.is_opted_out(self.id)
    }

    /// Returns the locations of the ignore comments that opt this block out.
    pub fn ignore_comments(&self) -> impl Iterator<Item = Location> {
        self.file
            .comments
            .iter()
            .filter(|comment| comment.opted_out_block() == Some(self.id))
            .map(|comment| Location::new(&self.file.path, comment.span))
    }

    /// Returns the block's ID within its file.
    pub fn id(&self) -> BlockId {
        self.id
    }

    /// Returns the block's body, parsing and caching it on first use.
    pub fn body(&self) -> Arc<Body> {
        self.file.body(self.id)
    }

    /// Returns the body, or `None` if the block's outline rules out an argument or nested block
    /// called `name`.
    #[inline]
    pub(super) fn body_with(&self, name: &str) -> Option<Arc<Body>> {
        let outline = self.file.outline(self.id);
        outline.may_have(name).then(|| self.body())
    }

    /// Returns the source text of the whole block.
    pub(super) fn text(&self) -> &str {
        let syntax = self.file.syntax();
        let span = syntax.map_or_else(|| self.block().span, |it| it.block_span(self.id));
        self.file.source().slice(span)
    }

    /// Returns the body without adding it to the file's cache.
    pub(crate) fn parse_body_uncached(&self) -> Arc<Body> {
        self.file.parse_body_uncached(self.id)
    }
}
