//! Completes the placement of a provider configuration with the setting `scopes`.
//!
//! ```hcl
//! # gantrycd.hcl
//! stack "live/prod/*" {
//!   scopes = { aws = "prod", "aws.dns" = "111122223333" }
//! }
//! ```
//!
//! A scope is an account, a project, a subscription or an endpoint. Code often leaves it to the
//! login, so the user gives its id, or a label such as `prod`. A predicted ARN then has `‹prod›` in
//! place of the account.
//!
//! The provider block and the state win over the setting. A label counts only in ids and keys: no
//! expression can read it.

use std::rc::Rc;
use std::sync::Arc;

use gantrycd_base::cache::Digest;
use gantrycd_identity::placeholder::placeholder;
use gantrycd_identity::{Address, CLOUDS, PlacementPart, ProviderRules, StateRow};
use gantrycd_inputs::config::{ProviderRef, provider_name};
use gantrycd_inputs::settings::ScopeSetting;
use gantrycd_language::eval::value_to_json;

use crate::model::{Endpoint, EndpointProof, ProviderLogin, ScopeKey, ShownScope};

use super::{BlockInstance, Evaluation, Evaluations, InstanceId, PlacedProvider, ServingBlock};

impl Evaluation<'_> {
    /// The key of a configuration and its setting. No key names a block of a called module that has
    /// its own login, because each call can give it another scope.
    pub(super) fn find_scope_setting(
        &self,
        rules: &ProviderRules,
        source: &str,
        serving: &ServingBlock,
    ) -> (Option<ScopeKey>, Option<ScopeSetting>) {
        let (local_name, alias) = match serving {
            ServingBlock::Known(it) if it.module_instance == InstanceId::ROOT => {
                let alias = self.argument(it, "alias").to_visible_text();
                (provider_name(it.block), alias)
            }
            ServingBlock::Known(it) if self.has_login_of_stack(rules, it) => {
                (provider_name(it.block), None)
            }
            ServingBlock::Implicit => (source.rsplit('/').next().unwrap_or_default(), None),
            ServingBlock::Known(_) | ServingBlock::Unknown => return (None, None),
        };
        let keys = [local_name, rules.name, rules.scope_name()]
            .map(|it| ScopeKey::new(it, alias.as_deref()));
        let setting = keys
            .iter()
            .find_map(|key| self.stack.scopes.get(key.as_str()));
        let [.., usual] = keys;
        (Some(usual), setting.cloned())
    }

    /// Whether a block of a called module and the default configuration both leave the scope to the
    /// environment.
    fn has_login_of_stack(&self, rules: &ProviderRules, block: &BlockInstance) -> bool {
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
            && match self.serving_block(InstanceId::ROOT, Some(&default)) {
                ServingBlock::Known(root) => is_inherited(&root),
                ServingBlock::Implicit => true,
                ServingBlock::Unknown => false,
            }
    }

    /// A part of the placement, also from the settings.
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
        let value = match provider.set_scope() {
            Some(value) if part == PlacementPart::Account => value,
            _ => return self.shown_placement(provider, part),
        };
        self.shown_scope(provider).or_else(|| {
            if provider.rules.behavior.is_scope_id(value) {
                return Some(value.clone());
            }
            let id = self.stack.scopes.label_id(provider.rules.name, value);
            id.cloned()
        })
    }

    /// The stand-in for the label of a provider configuration.
    ///
    /// A type has none if one of its rows shows a scope. Its new ids would differ from the recorded
    /// ones, so that a moved object would look lost.
    pub(crate) fn label(&self, provider: &PlacedProvider, resource_type: &str) -> Option<Arc<str>> {
        if provider.endpoint.is_some() {
            return None;
        }
        let label = provider.set_scope()?;
        let types = self.placements.types_with_scope.get_or_init(|| {
            let rows = self.stack.records().map(|record| &record.row);
            let rows = rows.filter(|row| recorded_scope(row).is_some());
            rows.map(|row| row.address.resource_type.clone()).collect()
        });
        (!types.contains(resource_type)).then(|| placeholder(label).into())
    }

    /// The scope that the block or the state of a provider configuration shows.
    fn shown_scope(&self, provider: &PlacedProvider) -> Option<Arc<str>> {
        self.shown_placement(provider, PlacementPart::Account)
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
        // The argument of a resource may depend on the scope. Such a cycle ends here.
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

    /// The scope that a row will show once it is imported, if its provider has a setting.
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

    /// The configurations of the clouds in the root module, also those without a block.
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

    /// The scope that the block or the state of each configuration of the root module shows.
    pub(crate) fn list_login_scopes(&self) -> Vec<(ScopeKey, Arc<str>)> {
        let scopes = self.root_providers().into_iter().filter_map(|wanted| {
            let provider = self.root_provider(&wanted)?;
            Some((provider.scope_key.clone()?, self.shown_scope(&provider)?))
        });
        scopes.collect()
    }

    /// The key of the provider configuration that a resource or data source uses.
    pub(crate) fn find_scope_key(&self, address: &Address) -> Option<ScopeKey> {
        self.provider_at(address)?.scope_key.clone()
    }

    /// How each configuration of the root module logs in.
    pub(crate) fn list_logins(&self) -> Box<[ProviderLogin]> {
        let logins = self.root_providers().into_iter().filter_map(|wanted| {
            let provider = self.root_provider(&wanted)?;
            let names = provider.rules.behavior.login_arguments().iter();
            let values = match self.serving_block(InstanceId::ROOT, Some(&wanted)) {
                ServingBlock::Known(block) if provider.endpoint.is_some() => {
                    vec![("", self.whole_login(&block))]
                }
                ServingBlock::Known(block) => names
                    .filter_map(|it| Some((*it, self.login(&block, it)?)))
                    .collect::<Vec<_>>(),
                ServingBlock::Implicit | ServingBlock::Unknown => Vec::new(),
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

    /// Hashes all arguments of a provider block into one login. Each argument may choose the
    /// server, such as the context of a kubeconfig file.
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

    /// Evaluates an argument that decides a login, such as `profile`. `path` can be `keyword.name`.
    /// Returns `None` if the block does not set the argument.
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

/// The value of an argument that decides a login.
#[derive(Hash)]
enum LoginValue {
    Known(Arc<str>),
    /// The expression of an unknown value.
    Code(String),
}

impl Evaluations<'_> {
    /// The settings that the provider blocks or the state can confirm or contradict.
    pub(crate) fn find_shown_scopes(&self) -> Vec<ShownScope> {
        let certain = self.without_defaults;
        if certain.stack.scopes.is_empty() {
            return Vec::new();
        }
        let shown = certain.root_providers().into_iter().filter_map(|wanted| {
            let provider = certain.root_provider(&wanted)?;
            let find = |it: &Evaluation| it.shown_scope(&*it.root_provider(&wanted)?);
            // An id in the settings is stronger evidence than the default of a variable.
            let id = if provider.rules.behavior.is_scope_id(provider.set_scope()?) {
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
    /// The id or the label that the user sets.
    pub(crate) fn set_scope(&self) -> Option<&Arc<str>> {
        self.setting.as_ref()?.value.as_ref()
    }

    pub(crate) fn has_assumed_scope(&self) -> bool {
        self.setting.as_ref().is_some_and(ScopeSetting::is_assumed)
    }

    /// Whether the user sets its scope to `null`.
    pub(crate) fn is_turned_off(&self) -> bool {
        self.setting.is_some() && self.set_scope().is_none()
    }

    /// `NAME` or `NAME.ALIAS`. `None` for a block of a called module.
    pub(crate) fn key_in_state(&self) -> Option<String> {
        let key = self.scope_key.as_ref()?;
        Some(key.as_str().replacen(key.provider(), self.rules.name, 1))
    }

    /// The key that the settings lack. One scope cannot stand for all instances of `for_each`.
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
