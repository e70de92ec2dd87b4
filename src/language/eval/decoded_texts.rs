//! Keeps the last large texts that a thread has decoded.
//!
//! A thousand stacks can decode one YAML file with an entry for each of them. Without this module, the
//! work would grow with the square of their number.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use gantrycd_base::text::Source;

use super::budget::BudgetUse;
use super::evaluate::Evaluator;
use super::{EvalResult, Location, Value};

/// A shorter text is decoded each time, so that it does not displace a large one.
pub(super) const MIN_LENGTH: usize = 1024;

/// The number of texts that each thread keeps.
const CAPACITY: usize = 8;

thread_local! {
    /// The one that was used last comes first.
    static RECENT: RefCell<VecDeque<Rc<DecodedText>>> = RefCell::default();
}

/// The name of the function, and the location that the origins in its result have.
pub(super) type Decoder = (&'static str, Option<Location>);

struct DecodedText {
    decoder: Decoder,
    source: Source,
    value: Value,
    cost: BudgetUse,
    may_be_error: bool,
}

/// A source with this text. It shares its memory with an equal one that was decoded recently.
pub(super) fn shared_source(text: &str) -> Source {
    let known = RECENT.with_borrow(|recent| {
        let mut sources = recent.iter().map(|decoded| &decoded.source);
        sources.find(|source| source.text() == text).cloned()
    });
    known.unwrap_or_else(|| Source::new(text))
}

impl Evaluator<'_> {
    /// The result of `decode`, which must depend only on the other two arguments. A kept result takes
    /// the same steps from the budget, so the order of stacks decides nothing.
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
