//! Reads of outputs whose state or name is unknown.

use std::sync::Arc;

use arcstr::ArcStr;
use serde::{Deserialize, Serialize};

use crate::inputs::project::StateAddress;
use crate::language::eval::TextPattern;

use super::doubt::Doubt;

/// The outputs that a stack may need, although no reference certainly names one of them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct PossibleRead {
    /// The address of the state, with `*` for each unknown part.
    pub state: Arc<StateAddress>,
    /// `None` if all outputs escape as one value.
    pub name: Option<ArcStr>,
    /// `None` if a rehearsal decides whether the stack needs an output.
    pub doubt: Option<Doubt>,
}

impl PossibleRead {
    pub(crate) fn escaping(state: Arc<StateAddress>) -> Self {
        Self {
            state,
            name: None,
            doubt: None,
        }
    }

    /// Whether the loss of an output is worth a warning without a rehearsal.
    pub(crate) fn may_read(&self, state: &StateAddress, name: &str) -> bool {
        self.doubt.is_some()
            && self.name.as_ref().is_none_or(|own| own == name)
            && self.state.may_match(state)
    }
}

impl StateAddress {
    /// For an address with `*` for its unknown parts: whether it may be that of `state`.
    pub(crate) fn may_match(&self, state: &Self) -> bool {
        let matches = |glob: &str, text: &str| TextPattern::from_glob(glob).may_match(text);
        match (self, state) {
            (StateAddress::File(glob), StateAddress::File(path)) => {
                matches(&glob.to_string_lossy(), &path.to_string_lossy())
            }
            (StateAddress::Remote(globs), StateAddress::Remote(values)) => {
                let mut pairs = globs.iter().zip(values);
                globs.len() == values.len() && pairs.all(|(glob, value)| matches(glob, value))
            }
            _ => false,
        }
    }
}
