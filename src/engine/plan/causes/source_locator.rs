//! Picks the one location to report as the source of a planned change, given its *suspects*: the
//! values that could be edited to undo the change.
//!
//! ```hcl
//! # The apply destroys a resource in this module that sets
//! # `count = var.is_live || var.has_backup ? 1 : 0`.
//! module "db" {
//!   source     = "../modules/db"
//!   is_live    = false
//!   has_backup = false
//! }
//! ```
//!
//! Both arguments are suspects, so the header of the module call represents them. If there is only
//! one suspect, its own location is used.

use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{is_editable, is_module_file};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind};
use serde::{Deserialize, Serialize};

use crate::evaluation::named_symbol;

use super::suspects::{Suspect, SuspectText};

/// A place in the configuration that may cause a planned change.
#[derive(Clone, PartialEq, Eq)]
pub struct ChangeSource {
    pub location: Location,
    pub likelihood: Likelihood,
}

/// How strongly the state suggests that a [`ChangeSource`] is the cause.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Likelihood {
    /// The evidence points elsewhere. The source is still listed because the state can't reveal
    /// that a module call has a new `source`.
    Unlikely,
    /// An edit to the changing block itself is just as likely.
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
    /// The resource or output that changes.
    pub(super) block: &'a MergedBlock,
    /// The locations that select the modules leading to `block`: the Terragrunt unit's `source`,
    /// followed by the headers of the module calls.
    pub(super) headers: &'a [Location],
}

impl SourceLocator<'_> {
    /// Picks the location that best represents `suspects`. In order of preference, that is:
    ///
    /// - the header of a call or unit that omits a suspect argument
    /// - the only suspect outside the block's module, or the outermost header if there are several
    /// - the only suspect inside the module, such as a local or a default, unless it's in the block
    ///   itself
    /// - a header, if there are only computed suspects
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

    /// Whether `location` is outside the module that contains the block.
    pub(super) fn is_outside(&self, location: &Location) -> bool {
        !is_module_file(&location.path)
            || location.path.parent() != self.block.base().file.path.parent()
    }

    pub(super) fn is_in_block(&self, location: &Location) -> bool {
        let block = self.block.base();
        location.path == block.file.path && block.block().span.contains(location.span)
    }

    /// Whether `argument` just passes on a variable or local, and `location` is more specific than
    /// one of the headers.
    pub(super) fn is_passed_on(&self, argument: &str, location: &Location) -> bool {
        let argument = self.block.attribute(argument);
        argument.is_some_and(|it| is_plain_reference(&it.value)) && !self.headers.contains(location)
    }
}

/// Whether an expression is `var.a` or `local.a`, possibly wrapped in a conversion such as `toset`.
fn is_plain_reference(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Call(call) => {
            call.name.text.starts_with("to")
                && matches!(&call.arguments[..], [only] if is_plain_reference(only))
        }
        _ => named_symbol(expression).is_some(),
    }
}
