//! Determines the realm of a resource's overlap keys, or excludes the resource from overlap checks.
//!
//! ```hcl
//! provider "aws" {
//!   default_tags { tags = { "gantrycd:resource-identity-realm" = "test" } }
//! }
//! resource "aws_s3_bucket_policy" "logs" { bucket = "acme-logs" }
//! ```
//!
//! An overlap *key* is a hash that matches up conflicting resources across stacks, here derived
//! from the bucket name. A *realm* is an optional tag value that separates environments, such as
//! emulators, that reuse the same names. Unlike an identity, a key inherits the realm in the
//! provider's `default_tags` even if the resource type doesn't support tags, so this policy doesn't
//! conflict with a policy for `acme-logs` in another realm.

use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{
    Declaration, IdOrigin, Identity, IdentityResult, Mode, NoIdentity, ProviderRules, Realm,
    RowTags, StateRow, opts_out,
};
use rustc_hash::FxHashMap;

use crate::evaluation::StackConfigReader;
use crate::model::{IdentityAfter, OverlapUse, ProviderConfig, StackContext, Tag};

use super::{OverlapRow, StackConfiguration};

/// The gantrycd tags that affect a resource's overlap keys.
#[derive(Clone, Default, PartialEq)]
pub(super) struct KeyTags {
    pub realm: Option<Realm>,
    /// Whether a tag declares the ID, in which case the user decides which objects are the same.
    pub has_declared_id: bool,
}

impl KeyTags {
    /// Returns `used` with its key qualified by the realm, if there is one. Returns `None` for a
    /// slot if the resource declares its ID.
    pub(super) fn apply(&self, used: &OverlapUse) -> Option<OverlapUse> {
        let realm = self.realm.as_ref();
        (!self.has_declared_id || used.role() != OverlapRole::Slot)
            .then(|| realm.map_or_else(|| used.clone(), |realm| used.in_realm(realm)))
    }
}

/// Facts shared by all of a provider's resources in one stack.
struct ProviderSummary {
    may_be_emulated: bool,
    /// The tags to assume for a resource whose own tags aren't read, or `None` if they are unknown.
    common_tags: Option<KeyTags>,
}

/// Finds the [`KeyTags`] of each resource instance in a stack, caching what a provider's resources
/// have in common.
pub(super) struct RealmFinder<'a> {
    stack: &'a StackContext,
    configuration: Option<(&'a StackConfiguration<'a>, StackConfigReader<'a>)>,
    providers: FxHashMap<&'static str, ProviderSummary>,
}

impl<'a> RealmFinder<'a> {
    pub(super) fn new(
        stack: &'a StackContext,
        configuration: Option<&'a StackConfiguration<'a>>,
    ) -> Self {
        let configured = configuration.zip(stack.tree.as_ref());
        Self {
            stack,
            configuration: configured.map(|(it, tree)| {
                let evaluation = if stack.completeness.lacks_var_files() {
                    it.evaluations.without_defaults
                } else {
                    it.evaluations.with_defaults
                };
                (it, StackConfigReader::new(tree, evaluation))
            }),
            providers: FxHashMap::default(),
        }
    }

    /// Finds the tags that apply to a resource instance's keys. Returns `None` if the resource opts
    /// out, if its realm is unknown, or if it may live in an emulator and has no realm.
    ///
    /// Keys from before and after the apply get the same realm, since changing a realm doesn't move
    /// the object.
    pub(super) fn find(&mut self, row: &OverlapRow) -> Option<KeyTags> {
        let is_ignored = match (row.resolved.resource_id, row.record) {
            (Some(id), _) => self.stack.resource(id).base().is_opted_out(),
            (None, record) => self.stack.tree.is_none() && record?.is_ignored_by_comment(),
        };
        let planned = match &row.resolved.change.identity_after {
            IdentityAfter::Changed(claim) => Some(claim),
            _ => row.resolved.claim.as_ref(),
        };
        if is_ignored || is_refused(planned) {
            return None;
        }
        self.find_tags(row, row.resolved.planned_claim())
    }

    /// Finds the tags of a new resource for which [`Self::find`] has none, assuming that its unknown
    /// tags set no realm or ID.
    pub(super) fn assume(&mut self, row: &OverlapRow) -> Option<KeyTags> {
        let id = row.resolved.resource_id.filter(|_| row.record.is_none())?;
        let provider = ProviderRules::for_type(&row.address.resource_type).name;
        if self.stack.is_ignored(Some(id)) || self.providers.get(provider)?.may_be_emulated {
            return None;
        }
        let (_, reader) = self.configuration.as_mut()?;
        let (_, all) = reader
            .resource_config(id, row.address, None)
            .assumed_tags()?;
        key_tags(all)
    }

    /// Finds the tags in the state, for keys that the next apply removes. This prevents an ignore
    /// comment or tag added in the same edit from hiding the removal.
    pub(super) fn find_recorded(&mut self, row: &OverlapRow) -> Option<KeyTags> {
        let is_opted_out = declaration(&row.record?.row).opts_out();
        if is_opted_out || is_refused(row.resolved.claim.as_ref()) {
            return None;
        }
        self.find_tags(row, None)
    }

    /// Finds the tags that a managed resource's keys would have without its ignore comment. Returns
    /// `None` if there is no such comment.
    pub(super) fn find_ignored(&mut self, row: &OverlapRow) -> Option<KeyTags> {
        if row.address.mode == Mode::Data || !self.stack.is_ignored(row.resolved.resource_id) {
            return None;
        }
        match row.record {
            Some(_) => self.find_recorded(row),
            None => self.find_tags(row, None),
        }
    }

    /// Reads the tags from the state, falling back to the resource block or its provider. The
    /// `planned` identity takes precedence over the tags in the state.
    fn find_tags(&mut self, row: &OverlapRow, planned: Option<&Identity>) -> Option<KeyTags> {
        let rules = ProviderRules::for_type(&row.address.resource_type);
        if rules.tags.is_none() {
            return Some(KeyTags::default());
        }
        if !self.providers.contains_key(rules.name) {
            let summary = self.summarize(rules);
            self.providers.insert(rules.name, summary);
        }
        let summary = &self.providers[rules.name];
        let tagged = row
            .record
            .map(|record| &record.row)
            .filter(|row| has_tags(row));
        let tags = match (tagged, row.resolved.resource_id, &mut self.configuration) {
            (Some(recorded), ..) => recorded_tags(recorded, planned),
            (None, Some(id), Some((configuration, reader))) if configuration.mentions_gantrycd => {
                let configured = reader.resource_config(id, row.address, None);
                configured_tags(configured.identity_tag(), configured.realm_tag())
            }
            (None, ..) => summary.common_tags.clone(),
        }?;
        (tags.realm.is_some() || !summary.may_be_emulated).then_some(tags)
    }

    fn summarize(&mut self, rules: &'static ProviderRules) -> ProviderSummary {
        let rows = self.stack.records().map(|record| &record.row);
        let rows = rows.filter(|row| rules.has_source(&row.provider));
        let mut configurations = self.configuration.iter();
        // Ignore variable defaults here, because the pipeline may pass a different endpoint.
        let may_be_emulated = rows.clone().any(|row| rules.behavior.is_in_emulator(row))
            || configurations
                .any(|(it, _)| it.evaluations.without_defaults.may_use_emulator(rules));
        let providers = self.provider_configs(rules);
        let mentions_gantrycd = self
            .configuration
            .as_ref()
            .is_some_and(|(it, _)| it.mentions_gantrycd);
        let mut defaults = providers.iter().map(|provider| {
            configured_tags(
                &provider.default_tags.identity,
                &provider.default_tags.realm,
            )
        });
        let common_tags = if mentions_gantrycd {
            let first = defaults.next().unwrap_or(Some(KeyTags::default()));
            defaults
                .all(|tags| tags == first)
                .then_some(first)
                .flatten()
        } else {
            // A realm in the state may come from a variable we can't see, which leaves the tags
            // unknown.
            rows.map(declaration)
                .all(|it| it.realm.is_none())
                .then(KeyTags::default)
        };
        ProviderSummary {
            may_be_emulated,
            common_tags,
        }
    }

    fn provider_configs(&mut self, rules: &ProviderRules) -> Vec<ProviderConfig> {
        let (Some((_, reader)), Some(tree)) = (&mut self.configuration, &self.stack.tree) else {
            return Vec::new();
        };
        let all = tree
            .nodes()
            .indices()
            .flat_map(|node| reader.provider_configs(node));
        all.filter(|provider| {
            provider
                .source
                .as_ref()
                .is_some_and(|it| rules.has_source(it))
        })
        .collect()
    }
}

/// Whether a resource was denied an identity for a reason that also rules out overlap keys.
fn is_refused(claim: Option<&IdentityResult>) -> bool {
    matches!(
        claim.and_then(|claim| claim.as_ref().err()),
        Some(
            NoIdentity::OptedOutByTag(_)
                | NoIdentity::IdentityInDefaultTags(_)
                | NoIdentity::MalformedRealm(_)
                | NoIdentity::OtherUniverse
        )
    )
}

fn has_tags(row: &StateRow) -> bool {
    row.attributes.tags.is_some() || row.attributes.tags_all.is_some()
}

fn declaration(row: &StateRow) -> Declaration<'_> {
    Declaration::overlay(
        row.attributes.tags.as_deref(),
        row.attributes.tags_all.as_deref(),
    )
}

fn recorded_tags(recorded: &StateRow, planned: Option<&Identity>) -> Option<KeyTags> {
    let declared = declaration(recorded);
    let realm = match planned {
        Some(claim) => claim.realm.clone(),
        None => declared
            .realm
            .map(|(text, _)| Realm::parse(text))
            .transpose()
            .ok()?,
    };
    let has_declared_id =
        declared.id().is_some() || planned.is_some_and(|claim| claim.origin == IdOrigin::Declared);
    Some(KeyTags {
        realm,
        has_declared_id,
    })
}

fn configured_tags(identity: &Tag, realm: &Tag) -> Option<KeyTags> {
    key_tags(RowTags {
        identity: identity.planned_value()?,
        realm: realm.planned_value()?,
    })
}

fn key_tags(RowTags { identity, realm }: RowTags) -> Option<KeyTags> {
    if identity.as_deref().is_some_and(opts_out) {
        return None;
    }
    Some(KeyTags {
        realm: realm.as_deref().map(Realm::parse).transpose().ok()?,
        has_declared_id: identity.is_some(),
    })
}
