//! Provides uniform access to one configuration file, whether it is HCL (`.tf`, `.tfvars`), JSON
//! (`.tf.json`) or YAML.
//!
//! Loading an HCL file only finds its top-level blocks and their headers, such as
//! `resource "aws_s3_bucket" "logs"`. The analysis needs few of the block bodies, so they are
//! parsed on demand and cached until `drop_bodies` is called. A YAML file has no blocks, just a
//! single value.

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

use super::allow_comment::{AllowComment, parse_allow_comments};
use super::block::{BlockHeader, HeaderLabel};
use super::block_outline::{BlockOutline, BlockOutlines};
use super::body_cache::BodyCache;
use super::broken_text::has_all_blocks;
use super::mentions::{Mentions, Topic};

/// An HCL, JSON or YAML file, with lazily parsed block bodies.
#[derive(Debug)]
pub struct ConfigFile {
    /// The absolute path.
    pub path: Arc<Path>,
    /// The ignore comments, in source order. Always empty for JSON and YAML.
    pub comments: Box<[IgnoreComment]>,
    /// The blocks that `comments` opt out of having an identity, sorted.
    opted_out_blocks: Box<[BlockId]>,
    allow_comments: OnceLock<Box<[AllowComment]>>,
    content: Content,
    /// The cached block bodies. The slot after the last item holds the file's top-level arguments.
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
    /// The source, and the blocks with their bodies removed.
    Json(Source, Box<[JsonBlock]>),
    /// The source, and its value and syntax error, which are parsed on first use.
    Yaml(Source, OnceLock<(Expression, Option<SyntaxError>)>),
}

/// A `gantrycd:resource-identity: ignore=true` comment, which opts a block out of having an
/// identity. Also represents `ignore=false` and mistyped attempts.
#[derive(Clone, Debug)]
pub struct IgnoreComment {
    /// The parsed directive, or the mistake in it.
    pub directive: IgnoreDirective,
    /// The directive's position in the file.
    pub span: Span,
    /// The comment's position relative to the surrounding blocks.
    pub placement: CommentPosition,
}

impl ConfigFile {
    /// Parses `source` in the format that the extension of `path` indicates. This never fails:
    /// parts with syntax errors are left out.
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

    /// Returns all syntax errors in source order. The first call has to parse every body that isn't
    /// cached.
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

    /// Returns a digest of the file's path and contents.
    pub fn digest(&self) -> Digest {
        let digest = || Digest::new((self.path.as_os_str(), self.source()));
        *self.digest.get_or_init(digest)
    }

    /// Marks the file as free of syntax errors if `cache` says so from an earlier run, which avoids
    /// parsing every body.
    pub fn restore_syntax_errors(&self, cache: &Cache) {
        if cache.get_bytes(self.digest()).is_some() {
            _ = self.syntax_errors.set(Box::default());
        }
    }

    /// Records in `cache` that the file is known to have no syntax errors, for
    /// [`Self::restore_syntax_errors`] to find.
    pub fn store_syntax_errors(&self, cache: &Cache) {
        let is_valid = self.syntax_errors.get().is_some_and(|it| it.is_empty());
        if is_valid && cache.get_bytes(self.digest()).is_none() {
            cache.insert_bytes(self.digest(), &[]);
        }
    }

    /// Returns the syntax errors worth reporting, each with a single-line span to underline. One
    /// typo can cause many errors, so each block reports at most one.
    pub fn main_syntax_errors(&self) -> impl Iterator<Item = (SyntaxError, Span)> {
        let block_id = |error: &SyntaxError| self.block_at(error.span().start).map(|it| it.id);
        let mut errors = self.syntax_errors();
        if !errors.is_empty() && self.source().text().contains('\0') || self.is_template() {
            // Report just one error for a template, or for a binary file such as an encrypted one.
            errors = errors.get(..1).unwrap_or_default();
        }
        let by_block =
            errors.chunk_by(move |a, b| block_id(a).is_some() && block_id(a) == block_id(b));
        by_block.map(|errors| {
            let error = root_error(errors);
            (error, self.source().first_line(error.span()))
        })
    }

    /// Whether the file is invalid because a template engine such as Jinja has yet to render it.
    pub fn is_template(&self) -> bool {
        let source = self.source();
        self.syntax_errors().iter().any(|error| {
            let line = &source.text()[source.line_start(error.span().start) as usize..];
            ["{%", "{{"]
                .iter()
                .any(|it| line.trim_start().starts_with(it))
        })
    }

    /// Returns the comments that suppress findings, in source order. JSON and YAML files have none.
    pub fn allow_comments(&self) -> &[AllowComment] {
        self.allow_comments
            .get_or_init(|| parse_allow_comments(self))
    }

    /// Returns the parsed value of a YAML file, or `None` for other formats.
    pub fn yaml(&self) -> Option<&Expression> {
        match &self.content {
            Content::Yaml(source, parsed) => Some(&parsed.get_or_init(|| parse_yaml(source)).0),
            _ => None,
        }
    }

    /// Returns the file's contents.
    pub fn source(&self) -> &Source {
        match &self.content {
            Content::Native(syntax) => syntax.source(),
            Content::Json(source, _) | Content::Yaml(source, _) => source,
        }
    }

    /// Returns the file's contents with the comments replaced by spaces.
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

    /// Returns the HCL syntax, split into top-level items, or `None` for JSON and YAML.
    pub fn syntax(&self) -> Option<&syntax::HclFile> {
        match &self.content {
            Content::Native(syntax) => Some(syntax),
            Content::Json(..) | Content::Yaml(..) => None,
        }
    }

    /// Whether the file's top-level structure is free of syntax errors. In HCL, block bodies may
    /// still contain some.
    pub fn is_complete(&self) -> bool {
        match &self.content {
            Content::Native(syntax) => syntax.is_well_formed(),
            Content::Json(..) | Content::Yaml(..) => self.syntax_errors().is_empty(),
        }
    }

    /// Whether all of the file's blocks are known. Unlike [`Self::is_complete`], this tolerates an
    /// unclosed quote or bracket in a body, provided that it doesn't hide another block.
    pub fn has_all_blocks(&self) -> bool {
        let find = || self.syntax().is_some_and(has_all_blocks);
        self.is_complete() || *self.has_all_blocks.get_or_init(find)
    }

    /// Whether text that couldn't be parsed as a block contains `word` outside comments, and so may
    /// be a block that mentions it. For JSON and YAML, any syntax error is enough.
    pub(crate) fn may_have_unparsed_block(&self, word: &str) -> bool {
        let Content::Native(syntax) = &self.content else {
            return !self.is_complete();
        };
        let code = LazyCell::new(|| self.code());
        !syntax.is_well_formed()
            && syntax.chunks().iter().any(|chunk| {
                let is_unparsed = match &chunk.kind {
                    syntax::ChunkKind::Unreadable(_) => true,
                    // The user may still be typing the labels.
                    syntax::ChunkKind::Block(block) => block.body.is_none(),
                    syntax::ChunkKind::Space | syntax::ChunkKind::Attribute { .. } => false,
                };
                is_unparsed && code[chunk.span.range()].contains(word)
            })
    }

    /// Iterates over the headers of all top-level blocks, in source order.
    pub fn blocks(&self) -> impl Iterator<Item = BlockHeader<'_>> {
        self.block_ids().map(|id| self.block_header(id))
    }

    /// Iterates over the IDs of all top-level blocks, in source order.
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

    /// Returns a block's body, parsing it if necessary. The body stays cached until
    /// [`ConfigFile::drop_bodies`] is called.
    pub fn body(&self, block: BlockId) -> Arc<Body> {
        let index = block.index();
        self.bodies
            .get(index)
            .unwrap_or_else(|| match &self.content {
                Content::Native(syntax) => self.bodies.insert(index, syntax.parse_body(block)),
                Content::Json(source, _) => {
                    // JSON can only be parsed as a whole, so cache all of the bodies at once.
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

    /// Returns the value of argument `name` in `block`. This is faster than going through
    /// [`Self::body`].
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

    /// Returns a block's outline, a compact summary of the names in its body. The first call for a
    /// block parses the body.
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

    /// Returns a block's body without adding it to the cache. JSON bodies are cached regardless.
    pub fn parse_body_uncached(&self, block: BlockId) -> Arc<Body> {
        let cached = self.bodies.get(block.index());
        cached.unwrap_or_else(|| match &self.content {
            Content::Native(syntax) => syntax.parse_body(block).into(),
            Content::Json(..) | Content::Yaml(..) => self.body(block),
        })
    }

    /// Returns the argument at byte `offset`, whether it is in a block or at the top level.
    pub fn attribute_at(&self, offset: u32) -> Option<Attribute> {
        let body = match self.block_at(offset) {
            Some(block) => self.parse_body_uncached(block.id),
            None => self.top_level(),
        };
        Some(body.path_at(offset)?.attribute.clone())
    }

    /// Returns the arguments that are outside any block, such as those in a `.tfvars` file.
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

    /// Returns the whole file as a single body, with the top-level blocks as nested blocks. HCL
    /// bodies aren't added to the cache.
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

    /// Frees all cached bodies. They are reparsed when next needed.
    pub fn drop_bodies(&self) {
        self.bodies.clear();
    }

    /// Finds the object entry whose key or value has exactly this span.
    pub fn entry_at(&self, span: Span) -> Option<EntryRef> {
        match self.block_at(span.start) {
            Some(block) => self.body(block.id).entry_at(span),
            None => self.top_level().entry_at(span),
        }
    }

    /// Returns the top-level block that contains byte `offset`.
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

    /// Returns the block with this ID, or `None` if the file has no such block, for example after
    /// an edit.
    pub fn find_block(&self, id: BlockId) -> Option<BlockHeader<'_>> {
        let exists = match &self.content {
            Content::Native(syntax) => syntax.has_block(id),
            Content::Json(_, blocks) => id.index() < blocks.len(),
            Content::Yaml(..) => false,
        };
        exists.then(|| self.block_header(id))
    }

    /// Whether the file may contain a gantrycd tag, even a misspelled one.
    pub fn mentions_gantrycd(&self) -> bool {
        self.mentions.contains(Topic::Tag)
    }

    /// Whether the file may contain a `backend` block. Always true for non-HCL files, because
    /// escapes in JSON can hide the word from a text search.
    pub(crate) fn may_have_backend(&self) -> bool {
        self.mentions.contains(Topic::Backend) || self.syntax().is_none()
    }
}

impl IgnoreComment {
    /// Returns the top-level block that the comment is attached to, if any.
    pub fn target_block(&self) -> Option<BlockId> {
        match self.placement {
            CommentPosition::Above(id)
            | CommentPosition::HeaderLine(id)
            | CommentPosition::Body(id) => Some(id),
            CommentPosition::Nested(_) | CommentPosition::Elsewhere => None,
        }
    }

    /// Returns the block that the comment opts out, which requires a valid `ignore=true`.
    pub fn opted_out_block(&self) -> Option<BlockId> {
        let opts_out = matches!(self.directive, IgnoreDirective::Ignore { ignore: true, .. });
        if opts_out { self.target_block() } else { None }
    }
}

/// Picks the error to fix first. An unclosed quote, bracket or heredoc takes precedence, because it
/// tends to cause the others.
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
    // `-var-file` accepts any name, so any other JSON file is treated as a variable file.
    !super::is_configuration(file_name(path)) && !super::is_test_file(file_name(path))
}

/// Parses a JSON file and returns its blocks with the bodies removed. A variable file has no
/// blocks, but is still checked for syntax errors.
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
