//! Top-level blocks.

use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_identity::Mode;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{BlockId, Body};
use smallvec::SmallVec;

use super::ConfigFile;

/// A top-level block without its body.
#[derive(Clone, Debug)]
pub struct BlockHeader<'a> {
    /// Which block of the file it is.
    pub id: BlockId,
    /// `resource`, `provider`, …
    pub keyword: &'a str,
    /// The labels.
    pub labels: SmallVec<[HeaderLabel<'a>; 2]>,
    /// From the keyword to the last label.
    pub header: Span,
    /// The whole block.
    pub span: Span,
    /// Whether a valid ignore comment opts the block out.
    pub is_opted_out: bool,
}

/// A label of a block, without quotes.
#[derive(Clone, Copy, Debug)]
pub struct HeaderLabel<'a> {
    /// The text.
    pub text: &'a str,
    /// Its span in the file.
    pub span: Span,
}

impl<'a> BlockHeader<'a> {
    /// The mode, the type and the name of a `resource` or `data` block.
    pub fn resource(&self) -> Option<(Mode, &'a str, &'a str)> {
        match self.labels[..] {
            [resource_type, name] => as_resource([self.keyword, resource_type.text, name.text]),
            _ => None,
        }
    }

    /// The first label.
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

/// A block and its file.
#[derive(Clone, Debug)]
pub struct BlockRef {
    /// The file.
    pub file: Arc<ConfigFile>,
    id: BlockId,
}

impl BlockRef {
    /// A block of a file.
    pub fn new(file: &Arc<ConfigFile>, id: BlockId) -> Self {
        Self {
            file: file.clone(),
            id,
        }
    }

    /// The location of the header.
    pub fn header_location(&self) -> Location {
        Location::new(&self.file.path, self.block().header)
    }

    /// The header.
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

    /// Like [`Self::resource`], but an `ephemeral` or `action` block counts as a data source.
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

    /// Whether a valid ignore comment opts the block out.
    pub fn is_opted_out(&self) -> bool {
        self.file.is_opted_out(self.id)
    }

    /// The comments that opt it out.
    pub fn ignore_comments(&self) -> impl Iterator<Item = Location> {
        self.file
            .comments
            .iter()
            .filter(|comment| comment.opted_out_block() == Some(self.id))
            .map(|comment| Location::new(&self.file.path, comment.span))
    }

    /// The id of the block within its file.
    pub fn id(&self) -> BlockId {
        self.id
    }

    /// The body.
    pub fn body(&self) -> Arc<Body> {
        self.file.body(self.id)
    }

    /// The body, unless it certainly has no argument or nested block with this name.
    #[inline]
    pub(super) fn body_with(&self, name: &str) -> Option<Arc<Body>> {
        let outline = self.file.outline(self.id);
        outline.may_have(name).then(|| self.body())
    }

    /// The whole text of the block.
    pub(super) fn text(&self) -> &str {
        let syntax = self.file.syntax();
        let span = syntax.map_or_else(|| self.block().span, |it| it.block_span(self.id));
        self.file.source().slice(span)
    }

    /// The body, without adding it to the cache.
    pub(crate) fn parse_body_uncached(&self) -> Arc<Body> {
        self.file.parse_body_uncached(self.id)
    }
}
