//! A per-thread cache of recent `jsondecode` and `yamldecode` results for large documents.
//!
//! A thousand stacks may all decode the same YAML file, which contains an entry for each of them.
//! Without this cache, the total work would be quadratic in the number of stacks.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use gantrycd_base::text::Source;

use super::budget::BudgetUse;
use super::evaluate::Evaluator;
use super::{EvalResult, Location, Value};

/// The minimum length in bytes of a cached document. Shorter ones are decoded every time, so that
/// they don't evict large ones.
pub(super) const MIN_LENGTH: usize = 1024;

/// The number of documents cached per thread.
const CAPACITY: usize = 8;

thread_local! {
    /// The cached documents, most recently used first.
    static RECENT: RefCell<VecDeque<Rc<DecodedText>>> = RefCell::default();
}

/// The part of the cache key that identifies the call: the function's name, and the location that
/// the decoded values' origins refer to.
pub(super) type Decoder = (&'static str, Option<Location>);

struct DecodedText {
    decoder: Decoder,
    source: Source,
    value: Value,
    cost: BudgetUse,
    may_be_error: bool,
}

/// Creates a `Source` for `text`, reusing the allocation of an identical document in the cache if
/// there is one.
pub(super) fn shared_source(text: &str) -> Source {
    let known = RECENT.with_borrow(|recent| {
        let mut sources = recent.iter().map(|decoded| &decoded.source);
        sources.find(|source| source.text() == text).cloned()
    });
    known.unwrap_or_else(|| Source::new(text))
}

impl Evaluator<'_> {
    /// Returns the cached result for `decoder` and `source`, or calls `decode`, which must depend
    /// on nothing else. A cache hit is charged the same steps as the original call, so results
    /// don't depend on the order in which stacks are evaluated.
    pub(super) fn decode_once(
        &self,
        decoder: Decoder,
        source: &Source,
        decode: impl FnOnce() -> EvalResult,
    ) -> EvalResult {
        if source.text().len() < MIN_LENGTH {
            return decode();
        }
        if let Some(known) = find(&decoder, source).filter(|it| self.budget.try_spend(it.cost)) {
            if known.may_be_error {
                self.note_possible_error();
            }
            return Ok(known.value.clone());
        }
        let ((result, possible_errors), cost) =
            self.budget.record(|| self.count_possible_errors(decode));
        if let (Ok(value), Some(cost)) = (&result, cost) {
            let decoded = DecodedText {
                decoder,
                source: source.clone(),
                value: value.clone(),
                cost,
                may_be_error: possible_errors > 0,
            };
            RECENT.with_borrow_mut(|recent| {
                recent.push_front(decoded.into());
                recent.truncate(CAPACITY);
            });
        }
        result
    }
}

fn find(decoder: &Decoder, source: &Source) -> Option<Rc<DecodedText>> {
    RECENT.with_borrow_mut(|recent| {
        let is_wanted = |it: &Rc<DecodedText>| it.decoder == *decoder && it.source.is_same(source);
        let found = recent.remove(recent.iter().position(is_wanted)?)?;
        recent.push_front(found.clone());
        Some(found)
    })
}
