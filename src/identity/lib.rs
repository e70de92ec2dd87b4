//! Decides which cloud object a row of a state is, or why that is not certain.
//!
//! A missing identity is better than a wrong one: if an identity is not certain, it is refused, with
//! a reason.
//!
//! - `contract` has the rules that all providers share, the two tags and the ignore comment.
//! - `provider` lists the providers. Each has a folder with `types.json`, and perhaps with rules.
//! - `resource_type` describes a row of `types.json`, and `tables` loads these files.
//! - `template` is the language of the rows. `id_form` builds ids with it, and `overlap` keys.
//! - `import` builds the id that an `import` block takes.
//! - `mention` finds the ids by which a resource uses other objects.
//! - `replacement` knows the arguments that replace an object, and compares them with a state.
//! - `placeholder` has the texts for the unknown parts of an id, such as the label of a scope.
//! - `provider_file` reads the providers without identities, and `endpoint_source` names their servers.
//! - `endpoint` tells a cloud from an emulator.
//! - `behavior` is the interface through which the planner asks what a provider does in an apply.

pub mod address;
mod aws;
mod azurerm;
mod behavior;
mod contract;
mod data_source_type;
mod deletion;
mod endpoint;
mod endpoint_source;
mod google;
mod id_form;
mod import;
mod line_table;
pub mod mention;
pub mod naming;
pub mod overlap;
pub mod placeholder;
mod provider;
mod provider_file;
pub mod replacement;
mod resource_type;
mod row;
pub mod search;
mod sensitive_attributes;
mod tables;
pub mod template;

pub use address::{
    Address, InstanceKey, Mode, ModulePath, ModuleStep, output_address, parse_output_address,
};
pub use aws::{Arn, EMULATOR_ACCOUNT, ParentObject};
pub use azurerm::normalize_azure_id;
pub(crate) use behavior::ArgumentLookup;
pub use behavior::{LOCATION_ARGUMENTS, OnConflict, Placement, PlacementPart, ProviderBehavior};
pub use contract::declaration::{
    Declaration, IDENTITY_TAG, LookalikeKey, REALM_TAG, Section, opts_out,
};
pub use contract::id_source::IdSource;
pub(crate) use contract::id_source::IdentityKeys;
pub use contract::no_identity::NoIdentity;
pub use contract::realm::{Realm, RealmError};
pub use contract::registry::IdentityRegistry;
pub(crate) use contract::rule::IdentityRule;
pub use contract::rule::{ConsultedSection, IdentityResult, RuleInput, SectionValue, Trace};
pub use contract::tag_scheme::{DefaultTagsSyntax, TagScheme};
pub use contract::{IdOrigin, Identity, comment};
pub use data_source_type::{DataSourceType, IdPart};
pub use endpoint::{EndpointKind, EndpointRules, Server};
pub use endpoint_source::{EndpointObject, EndpointSource};
pub use id_form::RecordedName;
pub(crate) use id_form::RecordedNames;
pub use import::{ImportEffect, ImportEffects, ImportRefusal, ImportRule, UnreadArgument};
pub use mention::{IdHash, Mention, MentionKind, can_mention, find_ids, is_echo, is_kept_if_unset};
use provider::TagRules;
pub use provider::{CLOUDS, ProviderRules, Support};
pub use provider_file::UserFile;
pub use resource_type::{ResourceType, object_noun};
pub use row::{MissingValues, NamedTexts, RowAttributes, RowTags, SENSITIVE, StateRow};
pub use sensitive_attributes::SensitiveAttributes;
pub use tables::TableSummary;

/// Items that only the tests of other crates use.
#[doc(hidden)]
pub mod internals {
    pub use crate::aws::parents::{find_parent, find_reference, has_key};
    pub use crate::contract::rule::RuleStep;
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
    pub use crate::tables::types_file::cut_out_rows;
    pub use crate::tables::{TABLES, load_all_rows, load_all_rules};
    pub use crate::template::normal_form::NormalForm;
}
