//! Finds the identity rules for a resource, among the providers that a workspace leaves on.

use super::rule;
use crate::{
    CLOUDS, IdentityResult, Mode, NoIdentity, ProviderRules, ResourceType, RuleInput, StateRow,
    Support, TagScheme, UserFile, provider,
};

/// The providers whose rules count in a workspace.
#[derive(PartialEq, Eq, Hash)]
pub struct IdentityRegistry {
    names: Vec<&'static str>,
    /// The digests of the workspace's own provider files.
    user_files: Vec<u64>,
}

impl IdentityRegistry {
    /// The providers that this build supports.
    pub fn built_in() -> Self {
        Self {
            names: CLOUDS.iter().map(|it| it.name).collect(),
            user_files: Vec::new(),
        }
    }

    /// A copy with the results of [`UserFile::add_all`].
    pub fn with_user_files(&self, user_files: Vec<u64>) -> Self {
        Self {
            names: self.names.clone(),
            user_files,
        }
    }

    /// A copy without the providers for which `is_off` returns true.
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

    /// Whether there are identity rules for this provider source.
    pub fn supports(&self, source: &str) -> bool {
        self.provider(source).is_ok()
    }

    /// The rules for a provider source.
    ///
    /// # Errors
    /// If there are none, or if they are off.
    pub fn provider(&self, source: &str) -> Result<&'static ProviderRules, NoIdentity> {
        match ProviderRules::for_source(source) {
            Some(provider) if self.names.contains(&provider.name) => Ok(provider),
            Some(provider) => Err(NoIdentity::ProviderOff(provider.name.into())),
            None => Err(NoIdentity::UnsupportedProvider),
        }
    }

    /// Whether the keys of a type count for a resource of the provider with this full source.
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

    /// Whether a resource of the provider with this full source can be compared.
    pub fn support(&self, resource_type: &str, source: &str) -> Support {
        match self.provider(source) {
            Ok(_) => Support::Rules,
            Err(NoIdentity::ProviderOff(_)) => Support::NothingToCompare,
            Err(_) if provider::has_no_objects(source) => Support::NothingToCompare,
            Err(_) if self.has_keys(resource_type, source) => Support::Rules,
            Err(_) => Support::NoRules,
        }
    }

    /// The spelling of tags in each provider that is on.
    pub fn tag_schemes(&self) -> impl Iterator<Item = &'static TagScheme> {
        self.names.iter().map(|it| TagScheme::for_provider(it))
    }

    /// The sources that have rules in the public registries, as `namespace/type`.
    pub fn sources() -> Vec<&'static str> {
        CLOUDS.iter().flat_map(|it| it.sources).copied().collect()
    }

    /// Prepares the rules for a row. `is_ignored`: the row's block has an ignore comment.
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

    /// The identity that a row claims.
    ///
    /// # Errors
    /// The reason why it claims none. For a data source that [`Self::look_up`] accepts,
    /// the reason is [`NoIdentity::DataSource`].
    pub fn claim(&self, row: &StateRow, is_ignored: bool) -> IdentityResult {
        let identity = self.look_up(row, is_ignored)?;
        match row.address.mode {
            Mode::Managed => Ok(identity),
            Mode::Data => Err(NoIdentity::DataSource),
        }
    }

    /// The identity of the object that a row manages or reads.
    ///
    /// # Errors
    /// The reason why it has none.
    pub fn look_up(&self, row: &StateRow, is_ignored: bool) -> IdentityResult {
        self.rule_input(row, is_ignored).identity()
    }
}
