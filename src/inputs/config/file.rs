//! One configuration file. Its blocks are found by their headers. Bodies are parsed only on demand,
//! because the analysis needs few of them.

use std::cell::LazyCell;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_base::cache::{Cache, Digest};
use gantrycd_base::files::file_name;
use gantrycd_base::text::{Source, Span, without_hash_comments};
use gantrycd_identity::comment::{IgnoreDirective, parse_directives};
use gantrycd_language::syntax::{
    self, Attribute, BlockId, Body, CommentPosition, EntryRef, Expression, JsonBlock, SyntaxError,
    parse_json_attributes, parse_json_blocks, parse_yaml,
};
use smallvec::SmallVec;

use super::allow_comment::{AllowComment, find_allow_comments};
use super::block::{BlockHeader, HeaderLabel};
use super::block_outline::{BlockOutline, BlockOutlines};
use super::body_cache::BodyCache;
use super::broken_text::has_all_blocks;
use super::mentions::{Mentions, Topic};

/// One configuration file.
#[derive(Debug)]
pub struct ConfigFile {
    /// The absolute path.
    pub path: Arc<Path>,
    /// Ignore comments, in order. JSON has none.
    pub comments: Box<[IgnoreComment]>,
    /// The blocks that these comments opt out, sorted.
    opted_out_blocks: Box<[BlockId]>,
    allow_comments: OnceLock<Box<[AllowComment]>>,
    content: Content,
    /// The bodies of the blocks, followed by the top level.
    bodies: BodyCache,
    outlines: BlockOutlines,
    syntax_errors: OnceLock<Box<[SyntaxError]>>,
    has_all_blocks: OnceLock<bool>,
    pub(super) mentions: Mentions,
    digest: OnceLock<Digest>,
}

#[derive(Debug)]
enum Content {
    Native(syntax::HclFile),
    /// The text, and the blocks without their bodies.
    Json(Source, Box<[JsonBlock]>),
    /// The text, and its value, which is parsed on first use.
    Yaml(Source, OnceLock<(Expression, Option<SyntaxError>)>),
}

/// A comment that opts a block out, or was meant to.
#[derive(Clone, Debug)]
pub struct IgnoreComment {
    /// The directive in the comment.
    pub directive: IgnoreDirective,
    /// The span of the directive in the file.
    pub span: Span,
    /// Where the comment is, relative to the blocks around it.
    pub placement: CommentPosition,
}

impl ConfigFile {
    /// Parses a file. Parts with syntax errors are left out.
    pub fn parse(path: Arc<Path>, source: Source) -> Self {
        let extension = path.extension().and_then(|extension| extension.to_str());
        let mentions = Mentions::find(source.text());
        let mut comments: Box<[IgnoreComment]> = Box::default();
        let mut syntax_errors = OnceLock::new();
        let content = match extension {
            Some("json") => {
                let blocks = parse_json_headers(&path, &source);
                let errors: Box<[SyntaxError]> =
                    blocks.as_ref().err().into_iter().copied().collect();
                syntax_errors = OnceLock::from(errors);
                Content::Json(source, blocks.unwrap_or_default().into())
            }
            Some("yml" | "yaml") => Content::Yaml(source, OnceLock::new()),
            _ => {
                let syntax = syntax::HclFile::from_source(source);
                if mentions.contains(Topic::IgnoreComment) {
                    comments = ignore_comments(&syntax);
                }
                Content::Native(syntax)
            }
        };
        let opted_out = comments.iter().filter_map(IgnoreComment::opted_out_block);
        Self {
            path,
            opted_out_blocks: opted_out.collect(),
            comments,
            content,
            bodies: BodyCache::default(),
            allow_comments: OnceLock::new(),
            outlines: BlockOutlines::default(),
            mentions,
            digest: OnceLock::new(),
            syntax_errors,
            has_all_blocks: OnceLock::new(),
        }
    }

    /// All syntax errors, in order. The first call parses all bodies that are not in memory.
    pub fn syntax_errors(&self) -> &[SyntaxError] {
        self.syntax_errors.get_or_init(|| match &self.content {
            Content::Native(syntax) => syntax
                .syntax_errors_with(|id| self.parse_body_uncached(id))
                .into(),
            Content::Json(..) => Box::default(),
            Content::Yaml(source, parsed) => {
                let (_, error) = parsed.get_or_init(|| parse_yaml(source));
                error.iter().copied().collect()
            }
        })
    }

    /// Stands for the path and the text.
    pub fn digest(&self) -> Digest {
        let digest = || Digest::new((self.path.as_os_str(), self.source()));
        *self.digest.get_or_init(digest)
    }

    /// Saves the search for syntax errors if an earlier run found none in this text.
    pub fn restore_syntax_errors(&self, cache: &Cache) {
        if cache.get_bytes(self.digest()).is_some() {
            _ = self.syntax_errors.set(Box::default());
        }
    }

    /// The counterpart of [`Self::restore_syntax_errors`].
    pub fn store_syntax_errors(&self, cache: &Cache) {
        let is_valid = self.syntax_errors.get().is_some_and(|it| it.is_empty());
        if is_valid && cache.get_bytes(self.digest()).is_none() {
            cache.insert_bytes(self.digest(), &[]);
        }
    }

    /// The syntax errors to report: one for each block, because one typo can cause many. Each has
    /// the span to underline, on one line.
    pub fn main_syntax_errors(&self) -> impl Iterator<Item = (SyntaxError, Span)> {
        let block_id = |error: &SyntaxError| self.block_at(error.span().start).map(|it| it.id);
        let mut errors = self.syntax_errors();
        if !errors.is_empty() && self.source().text().contains('\0') {
            // An encrypted or compressed file has one error.
            errors = errors.get(..1).unwrap_or_default();
        }
        let by_block =
            errors.chunk_by(move |a, b| block_id(a).is_some() && block_id(a) == block_id(b));
        by_block.map(|errors| {
            let error = root_error(errors);
            (error, self.source().first_line(error.span()))
        })
    }

    /// The comments that hide findings, in order. JSON and YAML have none.
    pub fn allow_comments(&self) -> &[AllowComment] {
        self.allow_comments
            .get_or_init(|| find_allow_comments(self))
    }

    /// The value of a YAML file. `None` for other files.
    pub fn yaml(&self) -> Option<&Expression> {
        match &self.content {
            Content::Yaml(source, parsed) => Some(&parsed.get_or_init(|| parse_yaml(source)).0),
            _ => None,
        }
    }

    /// The text.
    pub fn source(&self) -> &Source {
        match &self.content {
            Content::Native(syntax) => syntax.source(),
            Content::Json(source, _) | Content::Yaml(source, _) => source,
        }
    }

    /// The text with spaces in place of its comments.
    pub fn code(&self) -> String {
        let text = self.source().text();
        let Some(syntax) = self.syntax() else {
            return without_hash_comments(text).into_owned();
        };
        let mut code = text.to_owned();
        for comment in syntax.comments() {
            code.replace_range(comment.span.range(), &" ".repeat(comment.span.len()));
        }
        code
    }

    /// The text split into blocks. `None` for JSON and YAML.
    pub fn syntax(&self) -> Option<&syntax::HclFile> {
        match &self.content {
            Content::Native(syntax) => Some(syntax),
            Content::Json(..) | Content::Yaml(..) => None,
        }
    }

    /// Whether the headers of all blocks could be parsed.
    pub fn is_complete(&self) -> bool {
        match &self.content {
            Content::Native(syntax) => syntax.is_well_formed(),
            Content::Json(..) | Content::Yaml(..) => self.syntax_errors().is_empty(),
        }
    }

    /// Like [`Self::is_complete`], but a body may have an open quote or bracket that hides no block.
    pub(super) fn has_all_blocks(&self) -> bool {
        let find = || self.syntax().is_some_and(has_all_blocks);
        self.is_complete() || *self.has_all_blocks.get_or_init(find)
    }

    /// Whether a part that could not be parsed contains `word`, so that it may be a block with it.
    /// Comments do not count.
    pub(crate) fn may_have_unparsed_block(&self, word: &str) -> bool {
        let Content::Native(syntax) = &self.content else {
            return !self.is_complete();
        };
        let code = LazyCell::new(|| self.code());
        !syntax.is_well_formed()
            && syntax.chunks().iter().any(|chunk| {
                let is_unparsed = match &chunk.kind {
                    syntax::ChunkKind::Unreadable(_) => true,
                    // the user may still be typing the labels
                    syntax::ChunkKind::Block(block) => block.body.is_none(),
                    syntax::ChunkKind::Space | syntax::ChunkKind::Attribute { .. } => false,
                };
                is_unparsed && code[chunk.span.range()].contains(word)
            })
    }

    /// All blocks, in order.
    pub fn blocks(&self) -> impl Iterator<Item = BlockHeader<'_>> {
        self.block_ids().map(|id| self.block_header(id))
    }

    /// The ids of all blocks, in order.
    pub fn block_ids(&self) -> Box<dyn Iterator<Item = BlockId> + '_> {
        match &self.content {
            Content::Native(syntax) => Box::new(syntax.block_ids()),
            Content::Json(_, blocks) => Box::new((0..blocks.len()).map(BlockId::from_json_index)),
            Content::Yaml(..) => Box::new(std::iter::empty()),
        }
    }

    pub(super) fn block_header(&self, id: BlockId) -> BlockHeader<'_> {
        let (keyword, labels, header, span) = match &self.content {
            Content::Native(syntax) => {
                let source = syntax.source();
                let (keyword, spans, header) = syntax.header(id);
                let mut labels = SmallVec::new();
                for label in spans {
                    labels.push(HeaderLabel {
                        text: source.slice(label.text),
                        span: label.text,
                    });
                }
                (source.slice(keyword), labels, header, syntax.block_span(id))
            }
            Content::Json(_, blocks) => {
                let JsonBlock { block, span } = &blocks[id.index()];
                let labels = block.labels.iter().map(|label| HeaderLabel {
                    text: &label.text,
                    span: label.span,
                });
                (&*block.keyword.text, labels.collect(), block.header, *span)
            }
            Content::Yaml(..) => panic!("{id:?} belongs to another file: YAML has no blocks"),
        };
        BlockHeader {
            id,
            keyword,
            labels,
            header,
            span,
            is_opted_out: self.is_opted_out(id),
        }
    }

    pub(super) fn is_opted_out(&self, id: BlockId) -> bool {
        self.opted_out_blocks.binary_search(&id).is_ok()
    }

    /// The body of a block. It stays in memory until [`ConfigFile::drop_bodies`].
    pub fn body(&self, block: BlockId) -> Arc<Body> {
        let index = block.index();
        self.bodies
            .get(index)
            .unwrap_or_else(|| match &self.content {
                Content::Native(syntax) => self.bodies.insert(index, syntax.parse_body(block)),
                Content::Json(source, _) => {
                    // JSON can only be parsed as a whole
                    let blocks = parse_json_blocks(source).unwrap_or_default();
                    let bodies = blocks.into_iter().map(|json_block| json_block.block.body);
                    let bodies = bodies
                        .enumerate()
                        .map(|(at, body)| self.bodies.insert(at, body));
                    bodies
                        .collect::<Vec<_>>()
                        .into_iter()
                        .nth(index)
                        .unwrap_or_default()
                }
                Content::Yaml(..) => Arc::default(),
            })
    }

    /// The value of an argument of a block. Faster than through [`Self::body`].
    #[inline]
    pub(super) fn attribute(&self, block: BlockId, name: &str) -> Option<Arc<Expression>> {
        if !self.outline(block).may_have(name) {
            return None;
        }
        let find = |body: &Body| body.attribute(name).cloned();
        self.bodies
            .read(block.index(), find)
            .unwrap_or_else(|| find(&self.body(block)))
    }

    /// Returns the outline of a block. The first call for a block parses its body.
    #[inline]
    pub(super) fn outline(&self, block: BlockId) -> BlockOutline {
        let known = self.outlines.get(block.index());
        known.unwrap_or_else(|| self.add_outline(block))
    }

    fn add_outline(&self, block: BlockId) -> BlockOutline {
        let count = match &self.content {
            Content::Native(syntax) => syntax.item_count(),
            Content::Json(..) | Content::Yaml(..) => self.block_ids().count(),
        };
        self.outlines
            .insert(block.index(), count, &self.body(block))
    }

    /// The body of a block, without adding it to the cache.
    pub fn parse_body_uncached(&self, block: BlockId) -> Arc<Body> {
        let cached = self.bodies.get(block.index());
        cached.unwrap_or_else(|| match &self.content {
            Content::Native(syntax) => syntax.parse_body(block).into(),
            Content::Json(..) | Content::Yaml(..) => self.body(block),
        })
    }

    /// The argument at byte `offset`: in a block, or at the top level.
    pub fn attribute_at(&self, offset: u32) -> Option<Attribute> {
        let body = match self.block_at(offset) {
            Some(block) => self.parse_body_uncached(block.id),
            None => self.top_level(),
        };
        Some(body.path_at(offset)?.attribute.clone())
    }

    /// The arguments outside of blocks, such as those of a `.tfvars` file.
    pub fn top_level(&self) -> Arc<Body> {
        let (index, parse): (_, &dyn Fn() -> Body) = match &self.content {
            Content::Native(syntax) => (syntax.item_count(), &|| syntax.top_level()),
            Content::Json(source, _) if is_json_tfvars(&self.path) => (0, &|| Body {
                attributes: parse_json_attributes(source).unwrap_or_default(),
                ..Body::default()
            }),
            Content::Json(..) | Content::Yaml(..) => return Arc::default(),
        };
        let cached = self.bodies.get(index);
        cached.unwrap_or_else(|| self.bodies.insert(index, parse()))
    }

    /// The whole file as one body, without adding its blocks to the cache.
    pub fn whole_body(&self) -> Body {
        let mut body = match self.syntax() {
            Some(syntax) => syntax.top_level(),
            None => Arc::unwrap_or_clone(self.top_level()),
        };
        body.blocks.extend(self.blocks().map(|block| {
            let name = |text: &str, span| syntax::Name {
                text: text.into(),
                span,
            };
            let start = block.header.range().start;
            Arc::new(syntax::NestedBlock {
                keyword: name(block.keyword, Span::new(start, start + block.keyword.len())),
                labels: block
                    .labels
                    .iter()
                    .map(|it| name(it.text, it.span))
                    .collect(),
                header: block.header,
                body: Arc::unwrap_or_clone(self.parse_body_uncached(block.id)),
            })
        }));
        body
    }

    /// Frees the memory of all bodies. They are parsed again when needed.
    pub fn drop_bodies(&self) {
        self.bodies.clear();
    }

    /// The entry of an object whose key or value has exactly this span.
    pub fn entry_at(&self, span: Span) -> Option<EntryRef> {
        match self.block_at(span.start) {
            Some(block) => self.body(block.id).entry_at(span),
            None => self.top_level().entry_at(span),
        }
    }

    /// The block at byte `offset`.
    pub fn block_at(&self, offset: u32) -> Option<BlockHeader<'_>> {
        match &self.content {
            Content::Native(syntax) => Some(self.block_header(syntax.block_at(offset)?)),
            Content::Json(_, blocks) => {
                let index = blocks.partition_point(|block| block.span.end < offset);
                let block = self.find_block(BlockId::from_json_index(index));
                block.filter(|block| block.span.touches(offset))
            }
            Content::Yaml(..) => None,
        }
    }

    /// The block with this id, if the file still has it.
    pub fn find_block(&self, id: BlockId) -> Option<BlockHeader<'_>> {
        let exists = match &self.content {
            Content::Native(syntax) => syntax.has_block(id),
            Content::Json(_, blocks) => id.index() < blocks.len(),
            Content::Yaml(..) => false,
        };
        exists.then(|| self.block_header(id))
    }

    /// Whether the file may have a gantrycd tag, perhaps misspelt.
    pub fn mentions_gantrycd(&self) -> bool {
        self.mentions.contains(Topic::Tag)
    }

    /// Whether the file may have a `backend` block. In JSON, escapes can hide the word.
    pub(crate) fn may_have_backend(&self) -> bool {
        self.mentions.contains(Topic::Backend) || self.syntax().is_none()
    }
}

impl IgnoreComment {
    /// The block that the comment applies to.
    pub fn target_block(&self) -> Option<BlockId> {
        match self.placement {
            CommentPosition::Above(id)
            | CommentPosition::HeaderLine(id)
            | CommentPosition::Body(id) => Some(id),
            CommentPosition::Nested(_) | CommentPosition::Elsewhere => None,
        }
    }

    /// The block that the comment opts out.
    pub fn opted_out_block(&self) -> Option<BlockId> {
        let opts_out = matches!(self.directive, IgnoreDirective::Ignore { ignore: true, .. });
        if opts_out { self.target_block() } else { None }
    }
}

/// The error to fix first: an unclosed quote, bracket or heredoc causes the others.
fn root_error(errors: &[SyntaxError]) -> SyntaxError {
    let is_unclosed = |error: &&SyntaxError| {
        matches!(
            error,
            SyntaxError::UnclosedQuote(_)
                | SyntaxError::UnclosedBracket(_)
                | SyntaxError::UnclosedHeredoc(_)
        )
    };
    *errors.iter().find(is_unclosed).unwrap_or(&errors[0])
}

fn is_json_tfvars(path: &Path) -> bool {
    // `-var-file` accepts any name
    !super::is_configuration(file_name(path)) && !super::is_test_file(file_name(path))
}

/// The blocks of a JSON file without their bodies.
fn parse_json_headers(path: &Path, source: &Source) -> Result<Vec<JsonBlock>, SyntaxError> {
    if is_json_tfvars(path) {
        return parse_json_attributes(source).map(|_| Vec::new());
    }
    let mut blocks = parse_json_blocks(source)?;
    for json_block in &mut blocks {
        json_block.block.body = Body::default();
    }
    Ok(blocks)
}

fn ignore_comments(file: &syntax::HclFile) -> Box<[IgnoreComment]> {
    let mut found = Vec::new();
    for comment in file.comments() {
        for directive in parse_directives(file.source().slice(comment.span)) {
            let (IgnoreDirective::Ignore { span, .. } | IgnoreDirective::NearMiss { span, .. }) =
                &directive;
            found.push(IgnoreComment {
                span: span.shifted(comment.span.start),
                directive,
                placement: comment.position,
            });
        }
    }
    found.into()
}
