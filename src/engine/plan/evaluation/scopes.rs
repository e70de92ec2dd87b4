//! Determines a provider configuration's *scope* (its account, project, subscription or endpoint),
//! falling back to the `scopes` setting.
//!
//! ```hcl
//! # gantrycd.hcl
//! stack "live/prod/*" {
//!   scopes = { aws = "prod", "aws.dns" = "111122223333" }
//! }
//! ```
//!
//! Terraform code often leaves the scope to the credentials in the environment, which we can't see.
//! The user can then supply its ID, or a label such as `prod`. With a label, a predicted ARN
//! contains the hole `<prod>` instead of the account ID.
//!
//! The provider block and the state take precedence over the setting. Labels only appear in
//! predicted IDs and comparison keys, and expressions can't read them.
//!
//! This file also fingerprints each configuration's *login*: the arguments that select its
//! credentials, such as `profile`.
//!
//! Google Cloud state is weaker evidence, because an imported resource can be in any project. We
//! only use it to correct a `scopes` setting that names a different project.

use std::rc::Rc;
use std::sync::Arc;

use gantrycd_base::cache::Digest;
use gantrycd_identity::{Address, CLOUDS, PlacementPart, ProviderRules, StateRow};
use gantrycd_inputs::config::{ProviderRef, provider_name};
use gantrycd_inputs::settings::ScopeSetting;
use gantrycd_language::eval::{HoleKind, value_to_json};

use crate::model::{Endpoint, EndpointProof, ProviderLogin, ScopeKey, ShownScope};

use super::{
    BlockInstance, Evaluation, Evaluations, InstanceId, PlacedProvider, ResolvedProviderBlock,
};

impl Evaluation<'_> {
    /// Returns a provider configuration's key in the `scopes` setting, and the matching entry if
    /// there is one. A child module's block that selects its own credentials has no key, because
    /// each module call could use a different scope.
    pub(super) fn find_scope_setting(
        &self,
        rules: &ProviderRules,
        source: &str,
        serving: &ResolvedProviderBlock,
    ) -> (Option<ScopeKey>, Option<ScopeSetting>) {
        let (local_name, alias) = match serving {
            ResolvedProviderBlock::Known(it) if it.module_instance == InstanceId::ROOT => {
                let alias = self.argument(it, "alias").to_visible_text();
                (provider_name(it.block), alias)
            }
            ResolvedProviderBlock::Known(it) if self.shares_root_credentials(rules, it) => {
                (provider_name(it.block), None)
            }
            ResolvedProviderBlock::Implicit => {
                (source.rsplit('/').next().unwrap_or_default(), None)
            }
            ResolvedProviderBlock::Known(_) | ResolvedProviderBlock::Unknown => {
                return (None, None);
            }
        };
        let keys = [local_name, rules.name, rules.scope_name()]
            .map(|it| ScopeKey::new(it, alias.as_deref()));
        let setting = keys
            .iter()
            .find_map(|key| self.stack.scopes.get(key.as_str()));
        let [.., usual] = keys;
        (Some(usual), setting.cloned())
    }

    /// Whether a child module's provider block uses the same credentials as the root module's
    /// default configuration, because both leave the credentials and scope to the environment.
    fn shares_root_credentials(&self, rules: &ProviderRules, block: &BlockInstance) -> bool {
        let is_inherited = |it: &BlockInstance| {
            it.block.is_complete()
                && rules
                    .behavior
                    .login_arguments()
                    .iter()
                    .all(|name| self.login(it, name).is_none())
                && !it
                    .block
                    .attribute_names()
                    .iter()
                    .any(|name| rules.behavior.is_scope_argument(name))
        };
        let default = ProviderRef::from_name(provider_name(block.block));
        rules.endpoint().is_none()
            && is_inherited(block)
            && match self.resolve_provider_block(InstanceId::ROOT, Some(&default)) {
                ResolvedProviderBlock::Known(root) => is_inherited(&root),
                ResolvedProviderBlock::Implicit => true,
                ResolvedProviderBlock::Unknown => false,
            }
    }

    /// Returns one part of a provider configuration's placement, such as its account or region,
    /// taking the `scopes` setting into account.
    pub(crate) fn placement(
        &self,
        provider: &PlacedProvider,
        part: PlacementPart,
    ) -> Option<Arc<str>> {
        match (&provider.endpoint, part) {
            (Some(endpoint), PlacementPart::Account) => return endpoint.scope().cloned(),
            (Some(Endpoint::Known(_, EndpointProof::Setting(value))), PlacementPart::Declared) => {
                return Some(value.clone());
            }
            (Some(_), _) => return None,
            (None, _) => {}
        }
        let value = match provider.scope_from_settings() {
            Some(value) if part == PlacementPart::Account => value,
            _ => return self.placement_from_block_or_state(provider, part),
        };
        self.shown_scope(provider).or_else(|| {
            if provider.rules.behavior.is_scope_id(value) {
                return Some(value.clone());
            }
            let id = self.stack.scopes.label_id(provider.rules.name, value);
            id.cloned()
        })
    }

    /// Returns the hole, such as `<prod>`, for a provider configuration's scope label.
    ///
    /// Returns `None` if an instance of `resource_type` in the state records a real scope. IDs
    /// predicted with the hole would differ from the recorded ones, making a moved object
    /// look lost.
    pub(crate) fn label(&self, provider: &PlacedProvider, resource_type: &str) -> Option<Arc<str>> {
        if provider.endpoint.is_some() {
            return None;
        }
        let label = provider.scope_from_settings()?;
        let types = self.placements.types_with_scope.get_or_init(|| {
            let rows = self.stack.records().map(|record| &record.row);
            let rows = rows.filter(|row| recorded_scope(row).is_some());
            rows.map(|row| row.address.resource_type.clone()).collect()
        });
        (!types.contains(resource_type)).then(|| HoleKind::Label.hole(label).into())
    }

    /// Returns the scope revealed by the provider block or the state, ignoring the `scopes`
    /// setting.
    fn shown_scope(&self, provider: &PlacedProvider) -> Option<Arc<str>> {
        self.placement_from_block_or_state(provider, PlacementPart::Account)
            .or_else(|| self.inherited_scope(provider))
    }

    /// The scope shared by all recorded resources that don't set their own, such as `project`.
    ///
    /// An imported resource keeps its project whatever the provider's default is, so this is too
    /// weak to predict an ID on its own. It only corrects a `scopes` setting, whose IDs would
    /// otherwise differ from the recorded ones and make a moved object look lost.
    fn inherited_scope(&self, provider: &PlacedProvider) -> Option<Arc<str>> {
        let rules = provider.rules;
        let part = PlacementPart::Account;
        rules.behavior.placement_argument(part)?;
        if let Some(known) = &*provider.inherited_scope.borrow() {
            return known.clone();
        }
        // A resource's argument may itself depend on the scope, so cache `None` first to break the
        // cycle.
        provider.inherited_scope.replace(Some(None));
        let rows = self.stack.records().map(|record| &record.row);
        let rows = rows.filter(|row| rules.has_source(&row.provider));
        let mut scopes = rows.filter_map(|row| {
            let scope = recorded_scope(row)?;
            let serving = self.placed_provider(&self.inheriting_block(rules, row, part)?)?;
            (serving.key == provider.key).then_some(scope)
        });
        let first = scopes.next();
        let scope = first.filter(|first| scopes.all(|other| other == *first));
        let scope = scope.map(Arc::from);
        provider.inherited_scope.replace(Some(scope.clone()));
        scope
    }

    /// Returns the scope that a resource instance will have once it is imported, for comparison
    /// with its provider's `scopes` entry. Returns `None` if there is no such entry.
    pub(crate) fn find_imported_scope(&self, row: &StateRow) -> Option<ShownScope> {
        if self.stack.scopes.is_empty() {
            return None;
        }
        let id = recorded_scope(row)?;
        let rules = ProviderRules::for_type(&row.address.resource_type);
        let block = self.inheriting_block(rules, row, PlacementPart::Account)?;
        let provider = self.placed_provider(&block)?;
        Some(ShownScope {
            key: provider.scope_key.clone()?,
            setting: provider.setting.clone()?,
            id: id.into(),
            is_imported: true,
        })
    }

    /// Lists the root module's provider blocks, plus the implicit default configuration of each
    /// cloud that doesn't have one.
    pub(super) fn root_providers(&self) -> Vec<ProviderRef> {
        let mut references: Vec<_> = self
            .tree
            .root_module()
            .providers()
            .iter()
            .map(|block| {
                let instance = self.block_instance(InstanceId::ROOT, block, &None);
                ProviderRef {
                    alias: self.argument(&instance, "alias").as_text().map(Into::into),
                    ..ProviderRef::from_name(provider_name(block))
                }
            })
            .collect();
        for default in CLOUDS.iter().map(|it| ProviderRef::from_name(it.name)) {
            if !references.contains(&default) {
                references.push(default);
            }
        }
        references
    }

    fn root_provider(&self, wanted: &ProviderRef) -> Option<Rc<PlacedProvider>> {
        self.named_provider(InstanceId::ROOT, wanted)
    }

    /// Lists the scope of each provider configuration in the root module, where the block or the
    /// state reveals it.
    pub(crate) fn list_login_scopes(&self) -> Vec<(ScopeKey, Arc<str>)> {
        let scopes = self.root_providers().into_iter().filter_map(|wanted| {
            let provider = self.root_provider(&wanted)?;
            Some((provider.scope_key.clone()?, self.shown_scope(&provider)?))
        });
        scopes.collect()
    }

    /// Returns the `scopes` key of the provider configuration that a resource or data source uses.
    pub(crate) fn find_scope_key(&self, address: &Address) -> Option<ScopeKey> {
        self.provider_at(address)?.scope_key.clone()
    }

    /// Describes how each provider configuration in the root module selects its credentials.
    pub(crate) fn list_logins(&self) -> Box<[ProviderLogin]> {
        let logins = self.root_providers().into_iter().filter_map(|wanted| {
            let provider = self.root_provider(&wanted)?;
            let names = provider.rules.behavior.login_arguments().iter();
            let values = match self.resolve_provider_block(InstanceId::ROOT, Some(&wanted)) {
                ResolvedProviderBlock::Known(block) if provider.endpoint.is_some() => {
                    vec![("", self.whole_login(&block))]
                }
                ResolvedProviderBlock::Known(block) => names
                    .filter_map(|it| Some((*it, self.login(&block, it)?)))
                    .collect::<Vec<_>>(),
                ResolvedProviderBlock::Implicit | ResolvedProviderBlock::Unknown => Vec::new(),
            };
            Some(ProviderLogin {
                key: provider.scope_key.clone()?,
                digest: Digest::new(&values),
                is_inherited: values.is_empty(),
                profile: match &values[..] {
                    [("profile", LoginValue::Known(name))] => Some(name.clone()),
                    _ => None,
                },
            })
        });
        logins.collect()
    }

    /// Hashes all of a provider block's arguments into a single value. For a cluster or server
    /// provider, any argument may select the server, such as a kubeconfig context.
    fn whole_login(&self, provider: &BlockInstance) -> LoginValue {
        let values = provider.block.provider_arguments().into_iter().map(|name| {
            (
                value_to_json(&self.argument_or_blocks(provider, &name)),
                name,
            )
        });
        LoginValue::Known(
            Digest::new(values.into_iter().collect::<Vec<_>>())
                .to_hex()
                .into(),
        )
    }

    /// Evaluates an argument that selects credentials, such as `profile`. A `path` of the form
    /// `keyword.name` refers to an argument in a nested block. Returns `None` if the argument isn't
    /// set.
    fn login(&self, provider: &BlockInstance, path: &str) -> Option<LoginValue> {
        let (value, code) = match path.split_once('.') {
            Some((keyword, name)) => {
                let code =
                    provider
                        .block
                        .blocks(keyword)
                        .into_iter()
                        .filter_map(|(file, nested)| {
                            Some(file.source().slice(nested.body.attribute(name)?.span))
                        });
                (
                    self.nested_argument(provider, keyword, name),
                    code.collect(),
                )
            }
            None => {
                let argument = provider.block.attribute(path);
                let code = argument.map(|it| it.file.source().slice(it.value.span).to_owned());
                (self.argument(provider, path), code.unwrap_or_default())
            }
        };
        let known = value.to_visible_text().map(LoginValue::Known);
        (!value.is_null()).then(|| known.unwrap_or(LoginValue::Code(code)))
    }
}

/// The value of a provider argument that selects credentials.
#[derive(Hash)]
enum LoginValue {
    Known(Arc<str>),
    /// The expression's source text, used when its value is unknown or sensitive.
    Code(String),
}

impl Evaluations<'_> {
    /// Pairs each `scopes` entry with the scope revealed by the provider block or the state, so
    /// that a mismatch can be reported. Entries with no such evidence are omitted.
    pub(crate) fn find_shown_scopes(&self) -> Vec<ShownScope> {
        let certain = self.without_defaults;
        if certain.stack.scopes.is_empty() {
            return Vec::new();
        }
        let shown = certain.root_providers().into_iter().filter_map(|wanted| {
            let provider = certain.root_provider(&wanted)?;
            let find = |it: &Evaluation| it.shown_scope(&*it.root_provider(&wanted)?);
            // An explicit ID in the settings is stronger evidence than a variable's default.
            let id = if provider
                .rules
                .behavior
                .is_scope_id(provider.scope_from_settings()?)
            {
                find(certain)
            } else {
                self.prove(Option::is_some, find)
            };
            Some(ShownScope {
                key: provider.scope_key.clone()?,
                setting: provider.setting.clone()?,
                id: id?,
                is_imported: false,
            })
        });
        shown.collect()
    }
}

impl PlacedProvider {
    /// The scope ID or label from the `scopes` setting.
    pub(crate) fn scope_from_settings(&self) -> Option<&Arc<str>> {
        self.setting.as_ref()?.value.as_ref()
    }

    pub(crate) fn has_assumed_scope(&self) -> bool {
        self.setting.as_ref().is_some_and(ScopeSetting::is_assumed)
    }

    /// Whether the user has set this configuration's scope to `null`.
    pub(crate) fn is_turned_off(&self) -> bool {
        self.setting.is_some() && self.scope_from_settings().is_none()
    }

    /// The configuration's key as `NAME` or `NAME.ALIAS`, using the provider's canonical name.
    /// Returns `None` if it has no `scope_key`.
    pub(crate) fn key_in_state(&self) -> Option<String> {
        let key = self.scope_key.as_ref()?;
        Some(key.as_str().replacen(key.provider(), self.rules.name, 1))
    }

    /// Returns the key that the user could add to `scopes`, unless it is already set. A provider
    /// block with `for_each` has none, because one scope can't cover all of its instances.
    pub(crate) fn missing_scope(&self) -> Option<&ScopeKey> {
        let is_repeated = matches!(self.key, Some((_, _, Some(_))));
        let key = self.scope_key.as_ref();
        if self.setting.is_some() || is_repeated {
            return None;
        }
        key
    }
}

fn recorded_scope(row: &StateRow) -> Option<&str> {
    ProviderRules::behavior_for(&row.provider).recorded_scope(row)
}
