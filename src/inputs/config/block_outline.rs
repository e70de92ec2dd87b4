//! Summarizes which arguments and nested blocks a top-level block contains, so that looking up an
//! absent one doesn't need the parsed body.
//!
//! Most lookups ask for `count`, `provider` or `lifecycle` and find nothing. Parsed bodies are
//! large and get dropped from their cache, whereas an outline is an eight-byte Bloom filter that
//! stays in memory. It answers those lookups without locking or reparsing.

use std::hash::BuildHasher as _;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use gantrycd_language::syntax::Body;
use rustc_hash::FxBuildHasher;

/// Set in every outline, so that 0 can mean "not computed yet".
const IS_KNOWN: u64 = 1;
const HAS_ERRORS: u64 = 2;
/// `count` and the next three names are looked up for every resource instance, so each has a
/// dedicated bit and no false positives.
const COUNT: u64 = 4;
const FOR_EACH: u64 = 8;
const LIFECYCLE: u64 = 16;
const PROVIDER: u64 = 32;
const HAS_BROKEN_LIFECYCLE: u64 = 64;
/// The number of low bits reserved for the flags above. All other names are hashed into the
/// remaining bits.
const FLAG_BITS: u64 = 7;

/// A Bloom filter over the names of a body's arguments and nested blocks, plus flags for syntax
/// errors.
#[derive(Clone, Copy)]
pub(super) struct BlockOutline(u64);

impl BlockOutline {
    fn new(body: &Body) -> Self {
        let arguments = body.attributes.iter().map(|it| &*it.name.text);
        let keywords = body.blocks.iter().map(|block| block.effective_keyword());
        let mut errors = 0;
        if !body.errors.is_empty() {
            errors |= HAS_ERRORS;
        }
        if body
            .blocks("lifecycle")
            .any(|it| !it.body.errors.is_empty())
        {
            errors |= HAS_BROKEN_LIFECYCLE;
        }
        let names = arguments.chain(keywords).map(name_bit);
        Self(names.fold(IS_KNOWN | errors, |all, bit| all | bit))
    }

    /// Whether the body may contain an argument or nested block called `name`. False positives are
    /// possible.
    #[inline]
    pub(super) fn may_have(self, name: &str) -> bool {
        self.0 & name_bit(name) != 0
    }

    /// Whether the block is certain to have exactly one instance, because its body has no syntax
    /// errors, `count`, `for_each` or `lifecycle` block (which could disable it).
    pub(super) fn is_single(self) -> bool {
        self.0 & (HAS_ERRORS | COUNT | FOR_EACH | LIFECYCLE) == 0
    }

    pub(super) fn has_errors(self) -> bool {
        self.0 & HAS_ERRORS != 0
    }

    pub(super) fn has_broken_lifecycle(self) -> bool {
        self.0 & HAS_BROKEN_LIFECYCLE != 0
    }
}

#[inline]
fn name_bit(name: &str) -> u64 {
    match name {
        "count" => COUNT,
        "for_each" => FOR_EACH,
        "lifecycle" => LIFECYCLE,
        "provider" => PROVIDER,
        _ => 1 << (FLAG_BITS + FxBuildHasher.hash_one(name) % (u64::from(u64::BITS) - FLAG_BITS)),
    }
}

/// The lazily computed outlines of one file's blocks, by block index.
#[derive(Default, Debug)]
pub(super) struct BlockOutlines(OnceLock<Box<[AtomicU64]>>);

impl BlockOutlines {
    #[inline]
    pub(super) fn get(&self, index: usize) -> Option<BlockOutline> {
        let bits = self.0.get()?[index].load(Relaxed);
        (bits != 0).then_some(BlockOutline(bits))
    }

    /// Computes and stores the outline of the block at `index`. `count` is the number of top-level
    /// items in the file, and sizes the table on first use.
    pub(super) fn insert(&self, index: usize, count: usize, body: &Body) -> BlockOutline {
        let empty = || (0..count).map(|_| AtomicU64::new(0)).collect();
        let outline = BlockOutline::new(body);
        self.0.get_or_init(empty)[index].store(outline.0, Relaxed);
        outline
    }
}
