//! Wording shared by the editor and the command line, so that both describe an identity, a
//! dependency or the age of a state in the same way.
//!
//! Functions that take a [`Markup`] can produce either plain text for a terminal or Markdown for a
//! hover.

use std::fmt::Display;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{
    count_noun, describe_resource, describe_root_stack, join_names, join_with, quote,
};
use gantrycd_checks::format_age;
use gantrycd_claims::{RowOrStack, StackDependency, Timing};
use gantrycd_identity::Identity;
use gantrycd_inputs::project::{AddressGap, StackDefinition, StackId};
use gantrycd_inputs::settings::StateSettings;
use gantrycd_plan::Action;

use super::markdown::{code, prose, stack_name};
use super::{IdentityStatus, ResourceReport};

/// The format in which to write names, identities and reasons.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Markup {
    /// Plain text.
    Plain,
    /// Markdown, with names and identities as inline code.
    Markdown,
}

impl Markup {
    fn identity(self, identity: &Identity) -> String {
        match (self, &identity.realm) {
            (Markup::Plain, _) => identity.to_string(),
            (Markup::Markdown, Some(realm)) => {
                format!("{} in realm {}", code(&identity.id), code(realm))
            }
            (Markup::Markdown, None) => code(&identity.id),
        }
    }

    pub(super) fn code(self, name: impl Display) -> String {
        match self {
            Markup::Plain => name.to_string(),
            Markup::Markdown => code(name),
        }
    }

    /// The quoted name of a stack, for places where the noun "stack" is already implied.
    pub(crate) fn stack(self, name: &str) -> String {
        match self {
            Markup::Plain => describe_root_stack(name).unwrap_or_else(|| quote(name)),
            Markup::Markdown => stack_name(name),
        }
    }

    pub(super) fn reason(self, reason: impl Display) -> String {
        match self {
            Markup::Plain => reason.to_string(),
            Markup::Markdown => prose(&reason.to_string()),
        }
    }
}

impl IdentityStatus<'_> {
    /// Describes the status in a phrase such as `ARN in realm R`, `reads ARN`,
    /// `no identity: REASON` or `not in the state`.
    pub fn describe(self, markup: Markup) -> String {
        match self {
            IdentityStatus::Claims(identity) => markup.identity(identity),
            IdentityStatus::Reads(identity) => format!("reads {}", markup.identity(identity)),
            IdentityStatus::ReadsUnknown => {
                "reads a different object, whose realm is unknown".to_owned()
            }
            IdentityStatus::UnknownId => "an ID that isn't known yet".to_owned(),
            IdentityStatus::NoIdentity(reason) => format!("no identity: {}", markup.reason(reason)),
            IdentityStatus::NotInState => "not in the state".to_owned(),
        }
    }
}

impl ResourceReport<'_> {
    /// Describes the identity in the state. If there is none, describes the planned identity, or
    /// failing that, why the resource has no identity.
    pub(crate) fn summary(&self, markup: Markup) -> String {
        let has_planned = self.planned.and_then(IdentityStatus::identity).is_some();
        match self.describe_planned(markup) {
            Some(planned) if has_planned && self.recorded.identity().is_none() => planned,
            _ => self.recorded.describe(markup),
        }
    }

    /// Returns the identity that a resource will have if it isn't in any known state.
    pub(crate) fn predicted(&self) -> Option<&Identity> {
        match (self.recorded, self.planned) {
            (IdentityStatus::NotInState, Some(IdentityStatus::Claims(identity))) => Some(identity),
            _ => self.snapshot.row(self.row).tentative_claim(),
        }
    }

    /// Describes a certain or possible replacement, as in "the next apply replaces it, because
    /// `cidr_block` changes". Returns `None` if nothing suggests one.
    pub(crate) fn describe_replacement(&self, markup: Markup) -> Option<String> {
        let change = &self.snapshot.row(self.row).change;
        let (verb, cause) = match change.action {
            Action::Replace => ("replaces", change.evidence.describe_cause()),
            _ => (
                "may replace",
                Some(self.replacement_uncertainty()?.describe()),
            ),
        };
        let cause = cause.map(|cause| format!(", because {}", markup.reason(cause)));
        Some(format!(
            "the next apply {verb} it{}",
            cause.unwrap_or_default()
        ))
    }

    /// Describes the planned identity as `after the next apply: STATUS`. Returns `None` if the
    /// apply isn't known to change it.
    pub(crate) fn describe_planned(&self, markup: Markup) -> Option<String> {
        let planned = self.planned?.describe(markup);
        Some(timing_prefix(Timing::AfterApply).to_owned() + &planned)
    }
}

/// Returns the prefix for a fact that only holds until the next apply, or only after it.
pub(crate) fn timing_prefix(timing: Timing) -> &'static str {
    match timing {
        Timing::Always => "",
        Timing::UntilApply => "until the next apply: ",
        Timing::AfterApply => "after the next apply: ",
    }
}

/// Names a resource instance as "`ADDRESS` in stack `NAME`", or a whole stack as "the state of
/// stack `NAME`".
pub fn row_name(snapshot: &Snapshot, row: impl Into<RowOrStack>) -> String {
    let row = row.into();
    match row.row() {
        Some(row) => name_resource(snapshot.address_text(row), row.stack),
        None => format!("the state of {}", row.stack),
    }
}

/// Names a resource along with its stack. `address` is `None` for a resource in a repository whose
/// details are hidden.
pub(super) fn name_resource(address: Option<String>, stack: StackId) -> String {
    match address {
        Some(address) => describe_resource(address, stack.name()),
        None => format!("a resource in {stack}"),
    }
}

/// Describes a dependency as "`READER` in stack `a` reads `OWNER` in stack `b`".
pub fn describe_dependency(snapshot: &Snapshot, dependency: &StackDependency) -> String {
    let reader = snapshot.reader_name(dependency);
    let reader = describe_resource(reader, dependency.reader.stack.name());
    format!("{reader} reads {}", row_name(snapshot, dependency.owner))
}

/// Names a resource instance without its stack. Returns `the state` for a whole stack, and
/// `a resource` if the address is hidden.
pub fn name_in_stack(snapshot: &Snapshot, row: RowOrStack) -> String {
    match row.row() {
        Some(row) => (snapshot.address_text(row)).unwrap_or_else(|| "a resource".to_owned()),
        None => "the state".to_owned(),
    }
}

/// Describes the serial and age of a stack's state, as a suffix in which each part starts with a
/// comma. `settings` determines whether the state is flagged as too old.
pub fn describe_state(stack: &StackDefinition, settings: Option<&StateSettings>) -> String {
    let Some(state) = stack.state.as_ref().or(stack.absent_state.as_ref()) else {
        return String::new();
    };
    let serial = state.file.serial.map(|it| format!(", serial {it}"));
    serial.unwrap_or_default() + &describe_state_age(stack, settings)
}

/// Like [`describe_state`], but without the serial.
pub(crate) fn describe_state_age(
    stack: &StackDefinition,
    settings: Option<&StateSettings>,
) -> String {
    let Some(state) = stack.state.as_ref().or(stack.absent_state.as_ref()) else {
        return String::new();
    };
    let now = SystemTime::now();
    // Only cached state has a reliable age. Another file's timestamp may just be the time at which
    // the repository was cloned.
    let cached_at = state.file.cached_at;
    let age = cached_at.and_then(|time| now.duration_since(time).ok());
    let verb = match stack.published {
        Some(_) => "published",
        None if state.file.is_absent => "checked",
        None => "cached",
    };
    let cached = age.map(|age| format!(", {verb} {} ago", format_age(age)));
    let max_days = settings.and_then(|it| it.is_old(stack, now));
    let old = max_days.map(|days| format!(", older than {}", count_noun(days as usize, "day")));
    let outdated = state.file.is_outdated.then(|| ", outdated".to_owned());
    [cached, old, outdated].into_iter().flatten().collect()
}

/// Explains why a state's location is unknown: either the backend type is unsupported, or `subject`
/// has missing or unknown arguments.
pub(crate) fn describe_gap(subject: &str, gap: &AddressGap) -> String {
    let AddressGap::Arguments { missing, unknown } = gap else {
        return "gantrycd-ls can't locate state for this backend type".to_owned();
    };
    let parts = [
        ("is missing", missing),
        ("has an unknown value for", unknown),
    ]
    .into_iter()
    .filter(|(_, names)| !names.is_empty())
    .map(|(verb, names)| format!("{verb} {}", join_with("and", names.iter().map(quote))));
    format!("{subject} {}", Vec::from_iter(parts).join(", and "))
}

/// Suggests the stacks in `directory`, for when the user named the directory instead of one of its
/// stacks. Returns `None` if there are none.
pub fn suggest_stacks_in(snapshot: &Snapshot, directory: &str) -> Option<String> {
    let stacks = snapshot
        .stacks
        .iter_lazy()
        .filter(|stack| stack.origin.directory() == Some(directory));
    let names: Vec<_> = stacks.map(|stack| quote(&stack.name)).collect();
    (!names.is_empty()).then(|| format!("choose one of {}", join_names(names.into_iter(), ", ")))
}
