//! Describes a resource that isn't in any known state and whose identity can't be predicted. The
//! hover and `explain` share this, so that they agree.
//!
//! The description starts from the block's type and text, so it also works outside any stack. An
//! incomplete ID names what is missing, so it comes with a next step but needs no reason.

use gantrycd_analysis::{Snapshot, lone_module};
use gantrycd_base::text::{capitalize, join_briefly};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::shown_key::{ShownKey, find_key_rule};
use gantrycd_identity::{Address, Mode, NoIdentity, ProviderRules};
use gantrycd_inputs::config::{BlockHeader, ConfigFile, MergedBlock};
use gantrycd_inputs::project::{NodeId, ResourceId, StackId};
use gantrycd_language::eval::{PartialText, has_holes};
use gantrycd_plan::predict::{KnownParts, MissingPart, find_known_parts};
use gantrycd_plan::{GapReason, Stack};

use super::{EndpointReport, GapRow, Markup, describe_key, shorten_id};

const UNCONFIRMED_DEFAULT: &str =
    "it depends on a variable default that your pipeline may override";

/// The heading of a resource whose ID we know nothing about.
pub(crate) const UNKNOWN: &str = "Identity unknown";

const NO_IDENTITY: &str = "No identity";

const NO_FORM: &str = "gantrycd doesn't know the form of this type's ID";

pub(crate) const UNKNOWN_TAGS: &str = "its tags are unknown, and could set a realm";

pub(crate) struct MissingIdentity {
    pub(crate) heading: Heading,
    /// A sentence without a final period, unless the heading says enough.
    pub(crate) reason: Option<String>,
    pub(crate) need: Need,
}

/// The first line of the description.
pub(crate) enum Heading {
    /// The IDs of the block's instances, which may have unknown parts.
    Ids {
        ids: Vec<PartialText>,
        mode: Mode,
        uses_default: bool,
    },
    /// The keys of the block's instances, which are never empty, after a sentence about their IDs.
    Keys(&'static str, Vec<ShownKey>),
    /// The sentence for a block that has no ID to show.
    Text(String),
}

/// What would make the identity known.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Need {
    State,
    /// The scope with this noun, such as `account`, which the state would reveal too.
    Scope(&'static str),
    Variables,
    /// This `scopes` key, to name a cluster or server.
    Endpoint(String),
    Nothing,
    /// The block is turned off.
    Instances,
}

impl Heading {
    fn new(known: &KnownParts, block: &MergedBlock) -> Option<Self> {
        let (mode, resource_type, _) = block.base().resource()?;
        let text = match (known.has_id, &known.missing, mode) {
            (_, MissingPart::Refused(reason), _) => format!("{NO_IDENTITY}: {reason}"),
            _ if !known.ids.is_empty() => {
                return Some(Self::Ids {
                    ids: known.ids.clone(),
                    mode,
                    uses_default: known.uses_default,
                });
            }
            (Some(false) | None, _, Mode::Data) => return None,
            (Some(false), ..) if !known.keys.is_empty() => {
                return Some(Self::Keys(NO_IDENTITY, known.keys.clone()));
            }
            (Some(false), ..) if find_key_rule(resource_type).is_some() => NO_IDENTITY.to_owned(),
            (Some(false), ..) => format!("{NO_IDENTITY}. Not checked for duplicates"),
            (_, MissingPart::Tags, _) => UNKNOWN.to_owned(),
            _ if known.keys.is_empty() => UNKNOWN.to_owned(),
            _ => return Some(Self::Keys(UNKNOWN, known.keys.clone())),
        };
        Some(Self::Text(text))
    }

    /// Describes a block in a module that no stack uses. Returns `None` unless it is for one of the
    /// clouds.
    pub(crate) fn describe_outside_stacks(
        snapshot: &Snapshot,
        (file, block): (&ConfigFile, &BlockHeader),
        markup: Markup,
    ) -> Option<String> {
        let module = lone_module(snapshot, file)?;
        let root = module.node_module(NodeId::ROOT);
        let id = ResourceId::new(NodeId::ROOT, root.declared_resource_index(file, block)?);
        let resource = module.resource(id);
        let source = root.provider_source_in_read_files(&root.provider_of(resource)?.name)?;
        snapshot.registry.provider(&source).ok()?;
        let known = find_known_parts(&module, &snapshot.registry, id, None)?;
        let is_formless = resource.base().resource()?.0 == Mode::Managed
            && !matches!(known.missing, MissingPart::Tags);
        Some(match Self::new(&known, resource)? {
            Self::Ids { ids, mode, .. } if mode == Mode::Managed && are_complete(&ids) => {
                let (noun, ids) = (name_ids(&ids), list_ids(&ids, markup));
                format!("{noun} in any stack that calls this module: {ids}")
            }
            Self::Text(text) if text == UNKNOWN && is_formless => format!("{UNKNOWN}. {NO_FORM}"),
            heading => heading.describe(markup),
        })
    }

    pub(crate) fn describe(&self, markup: Markup) -> String {
        let (ids, mode, uses_default) = match self {
            Self::Ids {
                ids,
                mode,
                uses_default,
            } => (ids, mode, uses_default),
            Self::Keys(start, keys) => {
                let others = (keys.len() > 1).then(|| format!(" (and {} more)", keys.len() - 1));
                let key = describe_key(&keys[0], markup);
                return format!("{start}. {key}{}", others.unwrap_or_default());
            }
            Self::Text(text) => return markup.reason(text),
        };
        let start = match mode {
            Mode::Managed if are_complete(ids) => name_ids(ids).to_owned(),
            Mode::Managed => format!("Incomplete {}", name_ids(ids)),
            Mode::Data => "Reads".to_owned(),
        };
        let assumption = uses_default.then_some(", assuming variable defaults");
        let ids = list_ids(ids, markup);
        format!("{start} {ids}{}", assumption.unwrap_or_default())
    }
}

fn are_complete(ids: &[PartialText]) -> bool {
    ids.iter().all(|it| !has_holes(it))
}

fn name_ids(ids: &[PartialText]) -> &'static str {
    if ids.len() == 1 { "ID" } else { "IDs" }
}

fn list_ids(ids: &[PartialText], markup: Markup) -> String {
    let first = ids[0].to_string();
    let others = ids[1..]
        .iter()
        .map(|it| shorten_id(&it.to_string(), &first));
    join_briefly(
        ids.len(),
        [first.clone()]
            .into_iter()
            .chain(others)
            .map(|it| markup.code(it)),
    )
}

impl MissingIdentity {
    /// Describes the instance `only`, or the block as a whole if that is `None`. Returns `None` if
    /// the block involves no object that could be compared.
    pub(crate) fn find(
        snapshot: &Snapshot,
        (stack, id): (StackId, ResourceId),
        only: Option<&Address>,
    ) -> Option<Self> {
        let stack = snapshot.stacks.plan(stack);
        let block = stack.resource(id);
        let (mode, resource_type, _) = block.base().resource()?;
        if !stack.has_objects(resource_type, &snapshot.registry) {
            return None;
        }
        let mut known = find_known_parts(stack, &snapshot.registry, id, only)?;
        let source = stack.provider_source(Some(id), resource_type);
        let subject = Subject {
            snapshot,
            stack,
            id,
            mode,
            resource_type,
        };
        if snapshot.registry.provider(&source).is_err() {
            (known.ids, known.has_id) = (Vec::new(), Some(false));
            if mode == Mode::Managed && OverlapType::find(resource_type).is_none() {
                known.missing = MissingPart::Refused(NoIdentity::UnsupportedProvider);
            }
        }
        let heading = Heading::new(&known, block)?;
        let (reason, need) = subject.explain(&known);
        Some(Self {
            heading,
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
    fn explain(&self, known: &KnownParts) -> (Option<String>, Need) {
        let ids = &known.ids;
        let is_complete = !ids.is_empty() && are_complete(ids);
        match (&known.missing, known.has_id) {
            (MissingPart::Refused(_), _) => (None, Need::Nothing),
            (MissingPart::NoInstance, _) => {
                let values = if self.stack.has_unverifiable_defaults() {
                    "the variables' defaults"
                } else {
                    "the known variable values"
                };
                let reason = format!(
                    "With {values}, `count` or `for_each` turns this block or its module off"
                );
                (Some(reason), Need::Instances)
            }
            (_, None) if !self.has_compared_arguments() => {
                (Some(NO_FORM.to_owned()), Need::Nothing)
            }
            (_, Some(false) | None) => self.explain_by_arguments(&known.keys),
            // A syntax error may hide an argument that is part of the ID, or a gantrycd tag.
            (MissingPart::Arguments { .. } | MissingPart::Tags, _)
                if is_complete && let Some(gap @ GapReason::UnreadableFile) = self.find_gap() =>
            {
                let phrase = GapRow::of(gap).phrase;
                (Some(format!("Not compared yet ({phrase})")), Need::Nothing)
            }
            (MissingPart::Arguments { .. }, _) if is_complete => {
                let reason = "Not compared by ID, because the cloud may reject or rewrite this one";
                (Some(reason.to_owned()), Need::Nothing)
            }
            (MissingPart::Tags, _) if is_complete => {
                let (cause, need) = self.explain_id(&known.missing, known.uses_default);
                (Some(capitalize(&cause)), need)
            }
            (missing, _) if !ids.is_empty() => {
                let (cause, need) = self.explain_id(missing, known.uses_default);
                // An emulator's IDs may not even have this form.
                let is_evident = !is_complete && !matches!(missing, MissingPart::Endpoint);
                let reason = format!("Not compared by ID, because {cause}");
                ((!is_evident).then_some(reason), need)
            }
            (missing, Some(true)) => {
                let (cause, need) = self.explain_id(missing, known.uses_default);
                (Some(capitalize(&cause)), need)
            }
        }
    }

    /// Explains why a resource's ID isn't its identity yet, in a clause that can follow "because".
    fn explain_id(&self, missing: &MissingPart, uses_default: bool) -> (String, Need) {
        let (cause, need) = match missing {
            MissingPart::Arguments {
                has_root_variable: true,
            } => ("its arguments are unknown", Need::Variables),
            MissingPart::Placement {
                is_only_scope: true,
            } => return self.explain_scope(Need::Scope(self.scope_noun())),
            MissingPart::Endpoint => ("its provider may use a custom endpoint", Need::State),
            MissingPart::Tags => (UNKNOWN_TAGS, Need::State),
            MissingPart::Provider => ("its provider configuration is unknown", Need::State),
            MissingPart::UnknownInstances => {
                ("the value of `count` or `for_each` is unknown", Need::State)
            }
            MissingPart::Deployment => (
                "its directory has no state and looks like an example or a module",
                Need::Nothing,
            ),
            // The stack relies on defaults, but this resource may not.
            MissingPart::ConfirmedDefault
                if uses_default || self.find_gap() == Some(GapReason::UnconfirmedDefault) =>
            {
                (UNCONFIRMED_DEFAULT, Need::Variables)
            }
            _ if self.awaits_state() => (
                "its ID comes from the state, which hasn't been fetched",
                Need::State,
            ),
            _ if self.mode == Mode::Data => (
                "its ID is only known once Terraform reads it",
                Need::Nothing,
            ),
            _ => ("its ID is only known after an apply", Need::Nothing),
        };
        (cause.to_owned(), need)
    }

    fn explain_scope(&self, need: Need) -> (String, Need) {
        (format!("the {} is unknown", self.scope_noun()), need)
    }

    /// Says why a resource that is normally compared by its arguments isn't, unless its `keys` show
    /// what is missing. Fetching the state wouldn't give it an ID, so that is never the next step.
    fn explain_by_arguments(&self, keys: &[ShownKey]) -> (Option<String>, Need) {
        let registry = &self.snapshot.registry;
        let gap = self.find_gap().filter(|_| {
            self.has_compared_arguments() && !self.stack.compares_all_instances(self.id, registry)
        });
        let (cause, need) = match gap {
            None => return (None, Need::Nothing),
            Some(GapReason::UnknownEndpoint) => {
                let key = EndpointReport::for_block(self.snapshot, self.stack.id, self.id)
                    .and_then(|it| it.missing_key());
                self.explain_scope(key.map_or(Need::Nothing, Need::Endpoint))
            }
            Some(GapReason::UnconfirmedDefault) => (UNCONFIRMED_DEFAULT.into(), Need::Variables),
            Some(_) if keys.is_empty() || !keys.iter().all(ShownKey::is_complete) => {
                return (None, Need::Nothing);
            }
            Some(GapReason::UnknownScope) => self.explain_scope(Need::Nothing),
            Some(gap) => {
                let phrase = GapRow::of(gap).phrase;
                return (Some(format!("Not compared yet ({phrase})")), Need::Nothing);
            }
        };
        (Some(format!("Not compared yet, because {cause}")), need)
    }

    fn has_compared_arguments(&self) -> bool {
        find_key_rule(self.resource_type).is_some()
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

    fn scope_noun(&self) -> &'static str {
        ProviderRules::for_type(self.resource_type)
            .behavior
            .scope_noun()
    }
}
