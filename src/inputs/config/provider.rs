//! References to provider configurations.

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_language::syntax::{Expression, ExpressionKind, KeyExpression};

use super::MergedBlock;

/// A reference to a provider configuration: `aws` or `aws.west`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct ProviderRef {
    /// The local name of the provider.
    pub name: CompactString,
    /// The alias. `None` for the default configuration.
    pub alias: Option<CompactString>,
    /// The instance of the configuration.
    pub instance: ProviderInstance,
}

/// An instance of a provider configuration. OpenTofu supports `for_each` in provider blocks.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub enum ProviderInstance {
    /// The configuration has no `for_each`.
    #[default]
    Single,
    /// `aws.by_region["…"]`
    Named(Box<str>),
    /// The key is not a literal. Has the span of the whole reference.
    Computed(Span),
}

/// The alias of a provider block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Alias {
    /// The default configuration.
    None,
    /// `alias = "…"`
    Named(Box<str>),
    /// Not a literal.
    Unknown,
}

impl Alias {
    /// Whether this is the wanted alias. `None` if it is unknown.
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
    /// Missing: the module inherits the default configurations.
    Inherited,
    /// Configurations of the module, each with the caller's configuration that it gets.
    Map(Vec<(ProviderRef, ProviderRef)>),
    /// Not a literal, or with a syntax error.
    Unknown,
}

/// The full form of a provider source: `Hashicorp/aws` is `registry.terraform.io/hashicorp/aws`. Case
/// does not matter: <https://github.com/hashicorp/terraform-registry-address/blob/v0.2.4/provider.go>,
/// `ParseProviderPart`.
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
    /// Parses `NAME` or `NAME.ALIAS`. The key of a block in a called module starts with `module.NAME:`.
    pub fn from_root_key(key: &str) -> Option<Self> {
        let mut parts = Some(key).filter(|key| !key.contains(':'))?.split('.');
        Some(Self {
            name: parts.next()?.into(),
            alias: parts.next().map(Into::into),
            instance: ProviderInstance::Single,
        })
    }

    /// The default configuration of a provider.
    pub fn from_name(name: &str) -> Self {
        Self {
            name: name.into(),
            alias: None,
            instance: ProviderInstance::Single,
        }
    }

    /// Reads `aws`, `aws.west`, `"aws.west"` (Terraform 0.11) and `aws.by_region[key]` (OpenTofu).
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
        // a block with this name is a mistake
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
