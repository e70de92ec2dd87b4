//! Describes a resource that isn't in any known state and whose identity can't be predicted: what
//! is known about it, and the one reason why that isn't enough. The hover and `explain` share this,
//! so that they agree.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{capitalize, join_briefly, join_with, quote_briefly};
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::placeholder::has_placeholder;
use gantrycd_identity::{Address, Mode, ProviderRules};
use gantrycd_inputs::project::{ResourceId, StackId};
use gantrycd_plan::predict::{KnownParts, MissingPart, find_known_parts};
use gantrycd_plan::{GapReason, Stack, object_noun};

use super::{EndpointReport, Markup, describe_gap_reason};

pub(crate) struct MissingIdentity {
    /// The incomplete ID or the name, or `None` if neither is known.
    pub(crate) heading: Option<String>,
    /// The ID with placeholders such as `<account>`, if nothing else is missing.
    pub(crate) incomplete_id: Option<String>,
    /// A sentence without a final period.
    pub(crate) reason: String,
    pub(crate) need: Need,
}

/// What would make the identity known.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Need {
    /// The state, which the reason already says.
    RecordedId,
    State,
    /// The account, project or subscription, which the state would reveal too.
    Scope,
    Variables,
    /// This `scopes` key, to name a cluster or server.
    Endpoint(String),
    Nothing,
    /// The block is turned off.
    Instances,
    /// The resource can't have an identity.
    Impossible,
}

impl MissingIdentity {
    /// Describes the instance `only`, or the block as a whole if that is `None`.
    pub(crate) fn find(
        snapshot: &Snapshot,
        (stack, id): (StackId, ResourceId),
        only: Option<&Address>,
    ) -> Option<Self> {
        let stack = snapshot.stacks.plan(stack);
        let known = find_known_parts(stack, &snapshot.registry, id, only)?;
        let block = stack.resource(id).base().block();
        let (mode, resource_type, _) = block.resource()?;
        let subject = Subject {
            snapshot,
            stack,
            id,
            mode,
            resource_type,
        };
        let unsupported = snapshot
            .registry
            .provider(&stack.provider_source(Some(id), resource_type))
            .err();
        let (reason, need) = match &unsupported {
            Some(reason) if !matches!(known.missing, MissingPart::NoInstance) => {
                subject.explain_without_id(&reason.to_string())
            }
            _ => subject.explain(&known),
        };
        let incomplete_id = match &known.missing {
            MissingPart::Placement { incomplete_id, .. } if known.names.len() <= 1 => {
                incomplete_id.clone().filter(|it| !has_placeholder(it))
            }
            _ => None,
        };
        let heading = match (&incomplete_id, mode) {
            _ if need == Need::Instances => None,
            (Some(id), Mode::Managed) => {
                Some(format!("Incomplete ID {}", Markup::Markdown.code(id)))
            }
            (Some(id), Mode::Data) => Some(format!("Reads {}", Markup::Markdown.code(id))),
            (None, _) => subject.describe_name(&known, unsupported.is_none()),
        };
        // Most providers have no rules, so don't add a hover that has nothing else to say.
        if heading.is_none() && unsupported.is_some() && need == Need::Impossible {
            return None;
        }
        let suffix = if known.uses_default {
            ", assuming variable defaults"
        } else {
            ""
        };
        Some(Self {
            heading: heading.map(|it| it + suffix),
            incomplete_id,
            reason,
            need,
        })
    }
}

struct Subject<'a> {
    snapshot: &'a Snapshot,
    stack: &'a Stack,
    id: ResourceId,
    mode: Mode,
    resource_type: &'a str,
}

impl Subject<'_> {
    /// Formats the names and region as Markdown, as in ``Queue: `orders` in eu-west-1``. We only
    /// know nouns such as "queue" for providers that have identity rules.
    fn describe_name(&self, known: &KnownParts, has_noun: bool) -> Option<String> {
        let noun = if has_noun {
            object_noun(self.resource_type)
        } else {
            "object"
        };
        let mut globs = known.names.iter().map(|it| it.to_glob());
        // `serviceAccount:*` would only name a kind of principal, and look like a wildcard.
        let has_known_part =
            globs.any(|it| it.contains(char::is_alphanumeric) && !it.ends_with(":*"));
        let start = match self.mode {
            _ if !has_known_part => return None,
            Mode::Managed if !has_noun => "Named".to_owned(),
            Mode::Managed => capitalize(noun) + ":",
            Mode::Data => format!("Reads the {noun}"),
        };
        let markup = Markup::Markdown;
        let names = known.names.iter().map(|it| markup.code(it.to_glob()));
        let region = known
            .region
            .as_ref()
            .map(|it| format!(" in {}", markup.reason(it)));
        let mut names = join_briefly(known.names.len(), names);
        if known.names.iter().any(|it| it.as_whole_text().is_none())
            && known.names.iter().all(|it| !it.has_asterisk())
        {
            names += " (`*` is an unknown part)";
        }
        Some(format!(
            "{} {names}{}",
            markup.reason(start),
            region.unwrap_or_default()
        ))
    }

    fn explain(&self, known: &KnownParts) -> (String, Need) {
        let (cause, need) = match &known.missing {
            MissingPart::Refused(reason) => {
                return (
                    format!("It has no identity, because {reason}"),
                    Need::Impossible,
                );
            }
            MissingPart::Identity => {
                return self.explain_without_id("gantrycd has no identity rule for this type");
            }
            MissingPart::NoInstance => {
                let values = if self.stack.has_unverifiable_defaults() {
                    "the variables' defaults"
                } else {
                    "the known variable values"
                };
                let reason = format!(
                    "With {values}, `count` or `for_each` turns this block or its \
                     module off"
                );
                return (reason, Need::Instances);
            }
            MissingPart::RecordedId => return self.explain_recorded_id(),
            MissingPart::Endpoint => ("its provider may use a custom endpoint".into(), Need::State),
            MissingPart::Arguments(values) if values.is_empty() => {
                return self.explain_recorded_id();
            }
            MissingPart::Arguments(values) => {
                let has_variables = values.iter().any(|it| it.starts_with("var."));
                let names = quote_briefly(values.len(), values);
                let (noun, verb) = if values.len() == 1 {
                    ("value", "is")
                } else {
                    ("values", "are")
                };
                let need = if has_variables {
                    Need::Variables
                } else {
                    Need::State
                };
                (format!("the {noun} of {names} {verb} unknown"), need)
            }
            MissingPart::Placement { nouns, .. } => {
                let verb = if nouns.len() == 1 { "is" } else { "are" };
                let need = if nouns[..] == [self.scope_noun()] {
                    Need::Scope
                } else {
                    Need::State
                };
                (
                    format!("the {} {verb} unknown", join_with("and", nouns)),
                    need,
                )
            }
            MissingPart::Tags => (
                "its tags are unknown, and could set a realm".into(),
                Need::State,
            ),
            MissingPart::Provider => ("its provider configuration is unknown".into(), Need::State),
            MissingPart::UnknownInstances => (
                "the value of `count` or `for_each` is unknown".into(),
                Need::State,
            ),
            MissingPart::Deployment => (
                "its directory has no state and looks like an example or a module".into(),
                Need::Nothing,
            ),
            // The stack relies on defaults, but this resource may not.
            MissingPart::ConfirmedDefault
                if !known.uses_default
                    && self.find_gap() != Some(GapReason::UnconfirmedDefault) =>
            {
                return self.explain_recorded_id();
            }
            MissingPart::ConfirmedDefault => (
                describe_gap_reason(GapReason::UnconfirmedDefault),
                Need::Variables,
            ),
        };
        (self.state_effect(&cause), need)
    }

    fn explain_recorded_id(&self) -> (String, Need) {
        if self.awaits_state() {
            let reason = "Its ID comes from the state, which hasn't been fetched";
            return (reason.to_owned(), Need::RecordedId);
        }
        let reason = match self.mode {
            Mode::Managed => "Its ID is only known after an apply",
            Mode::Data => "Its ID is only known once Terraform reads it",
        };
        (reason.to_owned(), Need::Nothing)
    }

    /// Explains whether a resource that can't have an identity is compared by its arguments instead.
    /// `cause` says why it has none.
    fn explain_without_id(&self, cause: &str) -> (String, Need) {
        if self.mode == Mode::Data {
            return (String::new(), Need::Impossible);
        }
        let registry = &self.snapshot.registry;
        let is_compared = self.stack.compares_all_instances(self.id, registry);
        let (cause, need) = match self.find_gap().filter(|_| !is_compared) {
            _ if !has_key(self.resource_type) => {
                return (describe_comparison(false, cause), Need::Impossible);
            }
            None => return (describe_comparison(true, cause), Need::Impossible),
            Some(GapReason::NoRule | GapReason::UnsupportedProvider) => {
                return (describe_comparison(false, cause), Need::Impossible);
            }
            Some(GapReason::UnknownEndpoint) => {
                let key = EndpointReport::for_block(self.snapshot, self.stack.id, self.id)
                    .and_then(|it| it.missing_key());
                (
                    format!("the {} is unknown", self.scope_noun()),
                    key.map_or(Need::Nothing, Need::Endpoint),
                )
            }
            Some(GapReason::UnknownScope) => {
                (format!("the {} is unknown", self.scope_noun()), Need::Scope)
            }
            Some(gap @ GapReason::UnconfirmedDefault) => {
                (describe_gap_reason(gap), Need::Variables)
            }
            Some(GapReason::NoState) if self.awaits_state() => {
                ("the state hasn't been fetched".into(), Need::RecordedId)
            }
            Some(GapReason::NoState) => (
                "this stack has no state or remote backend".into(),
                Need::Nothing,
            ),
            Some(GapReason::UnknownValue) => {
                ("some of its arguments are unknown".into(), Need::State)
            }
            Some(gap) => (describe_gap_reason(gap), Need::State),
        };
        (self.state_effect(&cause), need)
    }

    fn find_gap(&self) -> Option<GapReason> {
        match self
            .stack
            .find_block_gap(self.id, &self.snapshot.registry)?
        {
            // Such a setting has no name, so the state could only reveal its account.
            GapReason::NoState if OverlapType::is_scope_wide(self.resource_type) => {
                Some(GapReason::UnknownScope)
            }
            gap => Some(gap),
        }
    }

    fn awaits_state(&self) -> bool {
        let stack = self.stack;
        stack.state.is_none() && !stack.is_never_applied() && stack.completeness.is_deployed()
    }

    fn state_effect(&self, cause: &str) -> String {
        match self.mode {
            Mode::Managed => format!("Duplicates may go unnoticed, because {cause}"),
            Mode::Data => format!("It can't be matched with other stacks by ID, because {cause}"),
        }
    }

    fn scope_noun(&self) -> &'static str {
        ProviderRules::for_type(self.resource_type)
            .behavior
            .scope_noun()
    }
}

/// Whether two resources of this type can be found to conflict from their arguments.
fn has_key(resource_type: &str) -> bool {
    let rules = OverlapType::find(resource_type)
        .into_iter()
        .flat_map(|it| &it.rules);
    rules.map(|id| id.rule().role).any(is_compared_role)
}

pub(crate) fn is_compared_role(role: OverlapRole) -> bool {
    matches!(
        role,
        OverlapRole::Slot | OverlapRole::List | OverlapRole::Child
    )
}

/// Says whether a resource without an identity is still compared. `cause` says why it has none.
pub(crate) fn describe_comparison(is_compared: bool, cause: &str) -> String {
    if is_compared {
        "Checked for duplicates by its arguments, because this type has no ID to compare".to_owned()
    } else {
        format!("Not checked for duplicates, because {cause}")
    }
}
