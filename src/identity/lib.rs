//! Decides which cloud object a row of a state is, or why that is not certain.
//!
//! A missing identity is better than a wrong one: if an identity is not certain, it is refused, with
//! a reason.
//!
//! - `rule` runs the rules in order. The first rule that decides counts.
//! - `provider` lists the providers. Each has a folder with `types.json`, and perhaps with rules.
//! - `resource_type` describes a row of `types.json`, and `tables` loads these files.
//! - `template` is the language of the rows. `id_form` builds ids with it, and `overlap` keys.
//! - `import` builds the id that an `import` block takes.
//! - `shared_rules` has the rules for tags, and `tag_scheme` their spelling in each provider.
//! - `mention` finds the ids by which a resource uses other objects.
//! - `replacement` knows the arguments that replace an object, and compares them with a state.
//! - `stand_in` has the texts for the unknown parts of an id, such as the label of a scope.
//! - `provider_file` reads the providers without identities, and `endpoint_source` names their servers.
//! - `endpoint` tells a cloud from an emulator.
//! - `behavior` is the interface through which the planner asks what a provider does in an apply.
//! - `declaration` reads gantrycd's tags, `comment` its ignore comments.

pub mod address;
mod aws;
mod azurerm;
mod behavior;
pub mod comment;
mod data_source_type;
mod declaration;
mod deletion;
mod endpoint;
mod endpoint_source;
mod google;
mod id_form;
mod id_source;
mod import;
mod line_table;
pub mod mention;
pub mod naming;
pub mod overlap;
mod provider;
mod provider_file;
mod realm;
pub mod replacement;
mod resource_type;
mod row;
mod rule;
pub mod search;
mod sensitive_attributes;
mod shared_rules;
pub mod stand_in;
mod tables;
mod tag_scheme;
pub mod template;

use arcstr::ArcStr;

pub use address::{Address, InstanceKey, Mode, ModulePath, ModuleStep};
pub use aws::{Arn, EMULATOR_ACCOUNT, ParentObject};
pub use azurerm::normalize_azure_id;
pub(crate) use behavior::ArgumentLookup;
pub use behavior::{LOCATION_ARGUMENTS, OnConflict, Placement, PlacementPart, ProviderBehavior};
pub use data_source_type::{DataSourceType, IdPart};
pub use declaration::{Declaration, IDENTITY_TAG, LookalikeKey, REALM_TAG, Section, opts_out};
pub use endpoint::{EndpointKind, EndpointRules, Server};
pub use endpoint_source::{EndpointObject, EndpointSource};
pub use id_form::RecordedName;
pub(crate) use id_form::RecordedNames;
pub use id_source::IdSource;
pub(crate) use id_source::IdentityKeys;
pub use import::{ImportEffect, ImportEffects, ImportRefusal, ImportRule, UnreadArgument};
pub use mention::{IdHash, Mention, MentionKind, can_mention, find_ids, is_echo, is_kept_if_unset};
use provider::TagRules;
pub use provider::{CLOUDS, ProviderRules, Support};
pub use provider_file::UserFile;
pub use realm::{Realm, RealmError};
pub use resource_type::{ResourceType, object_noun};
pub use row::{MissingValues, NamedTexts, RowAttributes, RowTags, SENSITIVE, StateRow};
pub(crate) use rule::IdentityRule;
pub use rule::{ConsultedSection, IdentityResult, RuleInput, SectionValue, Trace};
pub use sensitive_attributes::SensitiveAttributes;
pub use tables::TableSummary;
pub use tag_scheme::{DefaultTagsSyntax, TagScheme};

/// Identifies a cloud object. Two managed rows are the same object if id, realm and resource type
/// are equal. A realm never equals a missing realm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Identity {
    /// The id that the provider recorded, or that the user declared.
    pub id: ArcStr,
    /// The realm that the user declared.
    pub realm: Option<Realm>,
    /// The source of the id.
    pub origin: IdOrigin,
}

impl std::fmt::Display for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.id)?;
        match &self.realm {
            Some(realm) => write!(f, " in realm {realm}"),
            None => Ok(()),
        }
    }
}

/// The source of an identity's id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IdOrigin {
    /// The tag `gantrycd:resource-identity`.
    Declared,
    /// The [`IdSource`] of the row, such as its `arn`.
    Discovered,
    /// An inventory. It does not have the original source.
    Inventory,
}

/// Why a row has no identity.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NoIdentity {
    /// There are no identity rules for the provider.
    UnsupportedProvider,
    /// `gantrycd.hcl` turns the provider off. Has its name.
    ProviderOff(ArcStr),
    /// The identity tag is empty or `"null"`.
    OptedOutByTag(&'static TagScheme),
    /// The block has the comment `gantrycd:resource-identity: ignore=true`.
    OptedOutByComment,
    /// The id is in `default_tags`, where it would apply to all resources.
    IdentityInDefaultTags(&'static TagScheme),
    /// The realm is invalid. Has the error.
    MalformedRealm(ArcStr),
    /// The ARN of this resource type belongs to another object. Has a description of that object.
    ForeignArn(ArcStr),
    /// The object is in the catalog of another account. Has that catalog.
    OtherCatalog(ArcStr),
    /// A data source reads an object, but never claims it.
    DataSource,
    /// The row has no ARN.
    NoArn,
    /// The ARN does not identify one object in one account. Has the reason.
    UnanchoredArn(ArcStr),
    /// The type needs a Terraform identity, and the row has none.
    NoRecordedIdentity,
    /// The Terraform identity does not identify one object in one account. Has the reason.
    UnanchoredIdentity(ArcStr),
    /// The row has no id.
    NoId,
    /// The inventory is from a release that did not store the id of this type.
    OlderInventory,
    /// The id does not identify one object. Has the reason.
    UnanchoredId(ArcStr),
    /// Several resources of this type can have the same id. Has the reason.
    ForeignId(ArcStr),
    /// The object is in an emulator of Google Cloud, or in another universe.
    OtherUniverse,
}

impl NoIdentity {
    /// The name of the reason in all output formats. It must never change.
    pub fn name(&self) -> &'static str {
        match self {
            NoIdentity::UnsupportedProvider | NoIdentity::ProviderOff(_) => "unsupported-provider",
            NoIdentity::OptedOutByTag(_) => "opted-out-by-tag",
            NoIdentity::OptedOutByComment => "opted-out-by-comment",
            NoIdentity::IdentityInDefaultTags(_) => "identity-in-default-tags",
            NoIdentity::MalformedRealm(_) => "malformed-realm",
            NoIdentity::ForeignArn(_) => "foreign-arn",
            NoIdentity::OtherCatalog(_) => "other-catalog",
            NoIdentity::DataSource => "data-source",
            NoIdentity::NoArn => "no-arn",
            NoIdentity::UnanchoredArn(_) => "unanchored-arn",
            NoIdentity::NoRecordedIdentity => "no-recorded-identity",
            NoIdentity::UnanchoredIdentity(_) => "unanchored-identity",
            NoIdentity::NoId => "no-id",
            NoIdentity::OlderInventory => "older-inventory",
            NoIdentity::UnanchoredId(_) => "unanchored-id",
            NoIdentity::ForeignId(_) => "foreign-id",
            NoIdentity::OtherUniverse => "other-universe",
        }
    }

    /// The detail that some reasons have.
    pub fn detail(&self) -> Option<&str> {
        match self {
            NoIdentity::MalformedRealm(detail)
            | NoIdentity::ForeignArn(detail)
            | NoIdentity::OtherCatalog(detail)
            | NoIdentity::UnanchoredArn(detail)
            | NoIdentity::UnanchoredIdentity(detail)
            | NoIdentity::UnanchoredId(detail)
            | NoIdentity::ForeignId(detail)
            | NoIdentity::ProviderOff(detail) => Some(detail),
            _ => None,
        }
    }

    /// The reason with this name, as in an inventory. `None` for an unknown name, perhaps of a
    /// later version.
    pub fn from_name(name: &str, detail: Option<&str>, scheme: &'static TagScheme) -> Option<Self> {
        let unsupported = detail.map_or(NoIdentity::UnsupportedProvider, |provider| {
            NoIdentity::ProviderOff(provider.into())
        });
        let detail = ArcStr::from(detail.unwrap_or_default());
        let reasons = [
            unsupported,
            NoIdentity::OptedOutByTag(scheme),
            NoIdentity::OptedOutByComment,
            NoIdentity::IdentityInDefaultTags(scheme),
            NoIdentity::MalformedRealm(detail.clone()),
            NoIdentity::ForeignArn(detail.clone()),
            NoIdentity::OtherCatalog(detail.clone()),
            NoIdentity::DataSource,
            NoIdentity::NoArn,
            NoIdentity::UnanchoredArn(detail.clone()),
            NoIdentity::NoRecordedIdentity,
            NoIdentity::UnanchoredIdentity(detail.clone()),
            NoIdentity::NoId,
            NoIdentity::OlderInventory,
            NoIdentity::UnanchoredId(detail.clone()),
            NoIdentity::ForeignId(detail),
            NoIdentity::OtherUniverse,
        ];
        reasons.into_iter().find(|reason| reason.name() == name)
    }
}

impl std::fmt::Display for NoIdentity {
    /// Writes a sentence without its full stop.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            NoIdentity::UnsupportedProvider => "gantrycd has no identity rules for this provider",
            NoIdentity::ProviderOff(name) => {
                return write!(f, "gantrycd.hcl sets identity.{name} to \"off\"");
            }
            NoIdentity::OptedOutByTag(TagScheme {
                noun, identity_key, ..
            }) => {
                return write!(f, "the {noun} {identity_key} opts this resource out");
            }
            NoIdentity::OptedOutByComment => "an ignore comment opts this resource out",
            NoIdentity::IdentityInDefaultTags(scheme) => {
                let defaults = scheme.defaults_name();
                return write!(
                    f,
                    "its id is in {defaults}, and one id cannot identify all resources"
                );
            }
            NoIdentity::MalformedRealm(_) => "the realm is malformed",
            NoIdentity::ForeignArn(_) => "the arn of this resource type belongs to another object",
            NoIdentity::OtherCatalog(_) => "the object is in another catalog",
            NoIdentity::DataSource => "a data source reads an object, but does not manage it",
            NoIdentity::NoArn => "the state records no arn",
            NoIdentity::UnanchoredArn(_) => "the arn does not identify one object",
            NoIdentity::NoRecordedIdentity => {
                "the state has no Terraform identity for it. Apply once with Terraform or OpenTofu \
                 1.12 or later and a current provider"
            }
            NoIdentity::UnanchoredIdentity(_) => {
                "the Terraform identity does not identify one object"
            }
            NoIdentity::NoId => "the state records no id",
            NoIdentity::OlderInventory => {
                "an older gantrycd-ls stored this state without the id. Run `gantrycd-ls refresh`"
            }
            NoIdentity::UnanchoredId(_) => "the id does not identify one object",
            NoIdentity::ForeignId(_) => "several resources of this type can have the same id",
            NoIdentity::OtherUniverse => {
                "the object is outside googleapis.com, where another project can have the same name"
            }
        })?;
        match self.detail() {
            Some(detail) => write!(f, ": {detail}"),
            None => Ok(()),
        }
    }
}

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

/// Items that only the tests of other crates use.
#[doc(hidden)]
pub mod internals {
    pub use crate::aws::parents::{find_parent, find_reference, has_key};
    pub use crate::deletion::Deletion;
    pub use crate::endpoint::{host, is_local};
    pub use crate::endpoint_source::ENDPOINT_OBJECTS;
    pub use crate::id_form::{IdForm, RecordedNames};
    pub use crate::mention::names::Name;
    pub use crate::mention::plain_name::NameShape;
    pub use crate::mention::references::TABLE as REFERENCE_TABLE;
    pub use crate::overlap::key::{key_value, stored_value};
    pub use crate::provider::is_type_without_objects;
    pub use crate::provider_file::ProviderFile;
    pub use crate::resource_type::SecondResource;
    pub use crate::resource_type::schema_names::{lacks_reader, schema_names};
    pub use crate::rule::RuleStep;
    pub use crate::tables::types_file::cut_out_rows;
    pub use crate::tables::{TABLES, load_all_rows, load_all_rules};
    pub use crate::template::normal_form::NormalForm;
}
