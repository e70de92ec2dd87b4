//! Chooses the text that stands for the suspects of a change.
//!
//! A suspect is a value whose edit would undo the change.
//!
//! ```hcl
//! # The module has `count = var.is_live || var.has_backup ? 1 : 0`, and loses that instance.
//! module "db" {
//!   source     = "../modules/db"
//!   is_live    = false
//!   has_backup = false
//! }
//! ```
//!
//! Both arguments are suspects, so the header of the call stands for them. A single suspect stands
//! for itself.

use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{is_editable, is_module_file};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind};
use serde::{Deserialize, Serialize};

use crate::evaluation::named_symbol;

use super::suspects::{Suspect, SuspectText};

/// A text that may decide a change.
#[derive(Clone, PartialEq, Eq)]
pub struct ChangeSource {
    pub location: Location,
    pub likelihood: Likelihood,
}

/// How strongly the state points at a text.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Likelihood {
    /// It points elsewhere. But no state shows that a call has a new `source`.
    Unlikely,
    /// An edit of the changing block is just as likely.
    Possible,
    Confirmed,
}

impl ChangeSource {
    pub(super) fn possible(location: Location) -> Self {
        Self::confirmed_if(false, location)
    }

    pub(super) fn confirmed(location: Location) -> Self {
        Self::confirmed_if(true, location)
    }

    pub(super) fn confirmed_if(is_confirmed: bool, location: Location) -> Self {
        let likelihood = if is_confirmed {
            Likelihood::Confirmed
        } else {
            Likelihood::Possible
        };
        Self {
            location,
            likelihood,
        }
    }
}

pub(super) struct SourceLocator<'a> {
    /// The resource or the output that changes.
    pub(super) block: &'a MergedBlock,
    /// The texts that name the modules on the way to it: the `source` of the unit, then the headers
    /// of the calls.
    pub(super) headers: &'a [Location],
}

impl SourceLocator<'_> {
    /// The text of the only suspect outside of the module, or else the header of a call. Without
    /// such suspects, it is the only local or default that is one.
    pub(super) fn locate(&self, suspects: &[Suspect]) -> Option<Location> {
        let mut outside = Vec::new();
        let mut in_module = Vec::new();
        let mut headers = Vec::new();
        for Suspect { text, .. } in suspects {
            match text {
                SuspectText::Omitted(header) if is_editable(&header.path) => {
                    return Some(header.clone());
                }
                SuspectText::Omitted(_) => {}
                SuspectText::Written(text) if self.is_outside(text) => outside.push(text),
                SuspectText::Written(text) => in_module.push(text),
                SuspectText::Computed(header) => headers.push(header.as_ref()),
            }
        }
        for texts in [&mut outside, &mut in_module] {
            texts.sort_unstable();
            texts.dedup();
        }
        outside.retain(|text| is_editable(&text.path));
        match (&outside[..], &in_module[..]) {
            ([only], _) => Some((*only).clone()),
            ([], []) => {
                let own = headers.first()?.filter(|it| is_editable(&it.path));
                own.or(self.headers.first()).cloned()
            }
            ([], [only]) if !self.is_in_block(only) => Some((*only).clone()),
            ([], _) => None,
            _ => self.headers.first().cloned(),
        }
    }

    /// Whether a text is outside of the block's module.
    pub(super) fn is_outside(&self, location: &Location) -> bool {
        !is_module_file(&location.path)
            || location.path.parent() != self.block.base().file.path.parent()
    }

    pub(super) fn is_in_block(&self, location: &Location) -> bool {
        let block = self.block.base();
        location.path == block.file.path && block.block().span.contains(location.span)
    }

    /// Whether an argument only passes on a variable or a local, and the location is not just a
    /// header.
    pub(super) fn is_passed_on(&self, argument: &str, location: &Location) -> bool {
        let argument = self.block.attribute(argument);
        argument.is_some_and(|it| is_plain_reference(&it.value)) && !self.headers.contains(location)
    }
}

/// Whether an expression is `var.a` or `local.a`, also inside of a conversion such as `toset`.
fn is_plain_reference(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Call(call) => {
            call.name.text.starts_with("to")
                && matches!(&call.arguments[..], [only] if is_plain_reference(only))
        }
        _ => named_symbol(expression).is_some(),
    }
}
