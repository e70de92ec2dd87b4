//! Parses references to provider configurations, such as `provider = aws.west` in a resource or
//! `providers = { aws = aws.west }` in a module call, and normalizes provider source addresses.
//!
//! Following these references leads to the `provider` block that a resource uses, which in turn
//! determines the account and region it is deployed to.

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_language::syntax::{Expression, ExpressionKind, KeyExpression};

use super::MergedBlock;

/// A reference to a provider configuration, such as `aws` or `aws.west`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct ProviderRef {
    /// The provider's local name.
    pub name: CompactString,
    /// The alias, or `None` for the default configuration.
    pub alias: Option<CompactString>,
    /// The selected instance, if the configuration uses `for_each`.
    pub instance: ProviderInstance,
}

/// Selects an instance of a provider configuration. OpenTofu supports `for_each` in `provider`
/// blocks.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub enum ProviderInstance {
    /// The reference has no instance key.
    #[default]
    Single,
    /// The key is a literal, as in `aws.by_region["eu"]`.
    Named(Box<str>),
    /// The key has to be evaluated. The span covers the whole reference.
    Computed(Span),
}

/// The `alias` argument of a `provider` block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Alias {
    /// There is no alias, so this is the default configuration.
    None,
    /// The alias is a literal.
    Named(Box<str>),
    /// The alias isn't a literal, or a syntax error may hide it.
    Unknown,
}

impl Alias {
    /// Whether the alias equals `wanted`, where `None` means the default configuration. Returns
    /// `None` if the alias is unknown.
    pub(super) fn matches(&self, wanted: Option<&str>) -> Option<bool> {
        match self {
            Alias::None => Some(wanted.is_none()),
            Alias::Named(alias) => Some(wanted == Some(alias)),
            Alias::Unknown => None,
        }
    }
}

/// The `providers` argument of a module call.
#[derive(Debug)]
pub(crate) enum PassedProviders {
    /// The argument is omitted, so the child module inherits the default configurations.
    Inherited,
    /// Pairs of a configuration in the child module and the caller's configuration that is passed
    /// for it.
    Map(Vec<(ProviderRef, ProviderRef)>),
    /// The argument isn't a literal map of references, or the call is malformed.
    Unknown,
}

/// Expands a provider source to its fully qualified, lowercase form, so that `Hashicorp/aws`
/// becomes `registry.terraform.io/hashicorp/aws`.
///
/// Sources are case-insensitive; see `ParseProviderPart` in
/// <https://github.com/hashicorp/terraform-registry-address/blob/v0.2.4/provider.go>.
pub fn normalize_provider_source(source: &str) -> String {
    let prefix = match source.bytes().filter(|byte| *byte == b'/').count() {
        0 => "registry.terraform.io/hashicorp/",
        1 => "registry.terraform.io/",
        _ => "",
    };
    let mut source = [prefix, source].concat();
    source.make_ascii_lowercase();
    source
}

impl ProviderRef {
    /// Parses a provider configuration key from a saved plan: `NAME` or `NAME.ALIAS`. Returns
    /// `None` for a configuration in a child module, whose key starts with `module.NAME:`.
    pub fn from_root_key(key: &str) -> Option<Self> {
        let mut parts = Some(key).filter(|key| !key.contains(':'))?.split('.');
        Some(Self {
            name: parts.next()?.into(),
            alias: parts.next().map(Into::into),
            instance: ProviderInstance::Single,
        })
    }

    /// Refers to the default configuration of the provider with this local name.
    pub fn from_name(name: &str) -> Self {
        Self {
            name: name.into(),
            alias: None,
            instance: ProviderInstance::Single,
        }
    }

    /// Parses `aws`, `aws.west`, `"aws.west"` (Terraform 0.11) or `aws.by_region[key]` (OpenTofu).
    pub(crate) fn from_expression(expression: &Expression) -> Option<Self> {
        let (name, alias) = match &expression.kind {
            ExpressionKind::Variable(name) => (&**name, None),
            ExpressionKind::Attribute(source, alias) => match &source.kind {
                ExpressionKind::Variable(name) => (&**name, Some(&*alias.text)),
                _ => return None,
            },
            ExpressionKind::Index(source, key) => {
                return Some(Self {
                    instance: match key.literal() {
                        Some((key, _)) => ProviderInstance::Named(key.into()),
                        None => ProviderInstance::Computed(expression.span),
                    },
                    ..Self::from_expression(source)?
                });
            }
            _ => {
                let (text, _) = expression.literal()?;
                let (name, alias) = text.split_once('.').unzip();
                (name.unwrap_or(text), alias)
            }
        };
        Some(Self {
            alias: alias.map(Into::into),
            ..Self::from_name(name)
        })
    }
}

/// Reads the `providers` argument of a module call.
pub(crate) fn passed_providers(call: &MergedBlock) -> PassedProviders {
    let Some(providers) = call.attribute("providers") else {
        // A `providers` block is a mistake for the argument, so we can't assume inheritance.
        return if call.is_complete() && call.blocks("providers").is_empty() {
            PassedProviders::Inherited
        } else {
            PassedProviders::Unknown
        };
    };
    let ExpressionKind::Object(entries) = &providers.value.kind else {
        return PassedProviders::Unknown;
    };
    let references = entries.iter().map(|entry| {
        let inner = match &entry.key {
            KeyExpression::Name(name) => ProviderRef::from_name(&name.text),
            KeyExpression::Expression(key) => ProviderRef::from_expression(key)?,
        };
        Some((inner, ProviderRef::from_expression(&entry.value)?))
    });
    let map: Option<_> = references.collect();
    map.map_or(PassedProviders::Unknown, PassedProviders::Map)
}
