//! The entry point for determining a resource's identity, the ID that matches it with resources in
//! other stacks.
//!
//! [`IdentityRegistry`] tracks which providers are enabled in a workspace, since `gantrycd.hcl` can
//! turn them off and users can add their own provider files. Given a [row](crate::StateRow), it
//! selects that provider's rules and runs them.

use super::rule;
use crate::{
    CLOUDS, IdentityResult, Mode, NoIdentity, ProviderRules, ResourceType, RuleInput, StateRow,
    Support, TagScheme, UserFile, provider,
};

/// The set of providers whose rules are enabled in a workspace.
#[derive(PartialEq, Eq, Hash)]
pub struct IdentityRegistry {
    names: Vec<&'static str>,
    /// The digests of the workspace's own provider files.
    user_files: Vec<u64>,
}

impl IdentityRegistry {
    /// Creates a registry with all built-in clouds enabled.
    pub fn built_in() -> Self {
        Self {
            names: CLOUDS.iter().map(|it| it.name).collect(),
            user_files: Vec::new(),
        }
    }

    /// Returns a copy that uses the given provider files, identified by the digests from
    /// [`UserFile::add_all`].
    pub fn with_user_files(&self, user_files: Vec<u64>) -> Self {
        Self {
            names: self.names.clone(),
            user_files,
        }
    }

    /// Returns a copy without the providers for which `is_off` returns true.
    pub fn without(&self, is_off: impl Fn(&str) -> bool) -> Self {
        Self {
            names: self
                .names
                .iter()
                .copied()
                .filter(|it| !is_off(it))
                .collect(),
            user_files: self.user_files.clone(),
        }
    }

    /// Whether identity rules exist and are enabled for this provider source.
    pub fn supports(&self, source: &str) -> bool {
        self.provider(source).is_ok()
    }

    /// Returns the identity rules for a provider source.
    ///
    /// # Errors
    /// Fails if the provider has no identity rules or is turned off.
    pub fn provider(&self, source: &str) -> Result<&'static ProviderRules, NoIdentity> {
        match ProviderRules::for_source(source) {
            Some(provider) if self.names.contains(&provider.name) => Ok(provider),
            Some(provider) => Err(NoIdentity::ProviderOff(provider.name.into())),
            None => Err(NoIdentity::UnsupportedProvider),
        }
    }

    /// Whether a resource can be compared by its type's overlap keys, which are built from
    /// arguments rather than from an identity. The type must belong to the fully qualified provider
    /// `source`, and that provider's rules must be enabled.
    pub fn has_keys(&self, resource_type: &str, source: &str) -> bool {
        let provider = ProviderRules::for_type(resource_type);
        provider.has_source(source)
            && if provider.has_identities() {
                self.supports(source)
            } else {
                UserFile::for_type(resource_type)
                    .is_none_or(|it| self.user_files.contains(&it.digest))
            }
    }

    /// Determines whether a resource can be compared across stacks. `source` is the fully qualified
    /// provider source.
    pub fn support(&self, resource_type: &str, source: &str) -> Support {
        match self.provider(source) {
            Ok(_) => Support::Rules,
            Err(NoIdentity::ProviderOff(_)) => Support::NothingToCompare,
            Err(_) if provider::has_no_objects(source) => Support::NothingToCompare,
            Err(_) if self.has_keys(resource_type, source) => Support::Rules,
            Err(_) => Support::NoRules,
        }
    }

    /// Lists the tag scheme of each enabled provider.
    pub fn tag_schemes(&self) -> impl Iterator<Item = &'static TagScheme> {
        self.names.iter().map(|it| TagScheme::for_provider(it))
    }

    /// Lists the provider sources that have identity rules, in the `namespace/type` form used by
    /// the public registries.
    pub fn sources() -> Vec<&'static str> {
        CLOUDS.iter().flat_map(|it| it.sources).copied().collect()
    }

    /// Pairs a resource instance with the rules that apply to it. `is_ignored` says whether its
    /// block has an ignore comment.
    pub fn rule_input<'a>(&self, row: &'a StateRow, is_ignored: bool) -> RuleInput<'a> {
        let provider = self.provider(&row.provider);
        let known_type = ResourceType::find(&row.address.resource_type);
        RuleInput {
            row,
            is_ignored,
            known_type,
            scheme: known_type.tag_scheme(),
            id_source: known_type.id_source(row.address.mode).choose(row),
            inventory_verdict: None,
            rules: [
                rule::COMMON_RULES,
                provider.as_ref().map_or(&[], |it| it.rules),
            ],
            provider_refusal: provider.err(),
        }
    }

    /// Returns the identity of the object that a resource instance manages.
    ///
    /// # Errors
    /// Returns the reason why there is none. For a data source that [`Self::look_up`] accepts, the
    /// reason is [`NoIdentity::DataSource`].
    pub fn claim(&self, row: &StateRow, is_ignored: bool) -> IdentityResult {
        let identity = self.look_up(row, is_ignored)?;
        match row.address.mode {
            Mode::Managed => Ok(identity),
            Mode::Data => Err(NoIdentity::DataSource),
        }
    }

    /// Returns the identity of the object that a resource instance manages or a data source reads.
    ///
    /// # Errors
    /// Returns the reason why there is none.
    pub fn look_up(&self, row: &StateRow, is_ignored: bool) -> IdentityResult {
        self.rule_input(row, is_ignored).identity()
    }
}
