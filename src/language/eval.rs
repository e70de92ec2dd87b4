//! Evaluates Terraform expressions, tracking where each value came from.
//!
//! [`evaluate`] takes an expression and a [`Scope`], which resolves references such as `var.name`,
//! and returns a [`Value`]. The value's *origin* records where it was written or computed, so that
//! findings can point there. Anything we can't be certain of evaluates to unknown: a missing
//! resource identity only costs us a finding, whereas a wrong one conflates two real objects.
//!
//! We have our own evaluator because no library supports both unknown values and origin tracking.
//! Functions that it doesn't implement safely return unknown.

mod budget;
mod call;
mod children;
mod composition;
mod conditional;
mod constraint;
mod convert;
mod decoded_texts;
mod evaluate;
mod functions;
mod hashed_keys;
mod hole;
mod known_parts;
mod number;
mod opaque;
mod operators;
mod partial_text;
mod preview;
mod repetition;
pub mod scope;
mod secrets;
mod set;
mod shared_calls;
mod template;
mod traversal;
pub mod types;
mod unconverted;
mod unify;
mod unknown_calls;
pub mod value;

pub use budget::{BYTES_PER_STEP, Budget, YAML_BYTES_PER_STEP};
pub use children::Children;
pub use composition::{PieceText, TextPiece};
pub use constraint::{TypeConstraint, parse_type_constraint};
pub use convert::{EvalError, EvalResult};
pub use evaluate::{constant, evaluate, evaluate_with_uncertainty, try_evaluate};
pub use functions::json::{encode as encode_json, json_to_value, value_to_json};
pub use hole::{Hole, HoleKind, Part, has_hole_of, has_holes, is_hole, list_holes, split_holes};
pub use opaque::Traced;
pub use partial_text::{PartialText, may_match_glob};
pub use scope::{ResolvedReference, Scope};
pub use types::Type;
pub use unknown_calls::builds_text;
pub use value::{
    KeyLookup, Location, Marks, ReferenceStep, Value, ValueData, ValueEntry, ValueOrigin,
};
