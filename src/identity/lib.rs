//! Determines which cloud object a resource manages, and holds our knowledge of providers and
//! resource types.
//!
//! The main entry point is `IdentityRegistry::claim`. It takes a [`StateRow`] and returns its
//! `Identity`: an ID such as an ARN, plus an optional realm that distinguishes equal IDs. A wrong
//! identity would conflate two real objects, so an uncertain case yields a `NoIdentity` reason
//! instead. To follow the logic, read `contract` and then `aws`.
//!
//! Determining an identity:
//!
//! - `row` and `address` define a resource instance and its address.
//! - `contract` contains the rules that all providers share, the two gantrycd tags and the ignore
//!   comment.
//! - `aws`, `azurerm` and `google` add each cloud's own rules and tables, and `provider` lists
//!   them.
//!
//! Facts about resource types, which are mostly JSON data:
//!
//! - `resource_type` describes an entry in a cloud's `types.json`, and `tables` loads those files.
//! - `provider_file` reads the providers that have no identities, each defined by one JSON file.
//!   `endpoint_source` describes how their provider blocks name a server.
//! - `template` is the expression language used in the tables. `id_form` uses it to build IDs, and
//!   `overlap` to build the keys that reveal conflicts between different resources.
//!
//! Predicting an apply:
//!
//! - `behavior` is the interface through which the planner asks what a provider does.
//! - `replacement` knows which arguments force replacement, and compares them with the state.
//! - `deletion` covers objects that survive when their resource is destroyed.
//! - `endpoint` distinguishes a real cloud from an emulator.
//! - `partial_id` reads an ID with unknown parts, such as an account known only by a label.
//! - `shown_id` writes an ID with its unknown parts named, for hovers. `shown_key` does the same
//!   for the key of a resource that has no ID.
//! - `import` builds the ID for an `import` block.
//!
//! Finding dependencies:
//!
//! - `mention` finds the IDs and names by which a resource refers to other objects.
//! - `data_source_type` and `search` describe how data sources look up objects.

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
pub mod module_words;
pub mod naming;
pub mod overlap;
pub mod partial_id;
mod provider;
mod provider_file;
pub mod replacement;
mod resource_type;
mod row;
pub mod search;
mod sensitive_attributes;
mod setting;
pub mod shown_id;
pub mod shown_key;
mod tables;
pub mod template;

pub use address::{
    Address, InstanceKey, Mode, ModulePath, ModuleStep, output_address, parse_output_address,
};
pub use aws::{Arn, EMULATOR_ACCOUNT, ParentObject, is_setting_of};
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
pub use setting::Setting;
pub use tables::TableSummary;

/// Internal items exposed only for tests in other crates.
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
    pub use crate::resource_type::schema_names::{has_unchecked_data_source, schema_names};
    pub use crate::tables::types_file::cut_out_rows;
    pub use crate::tables::{TABLES, list_other_stores, load_all_rows, load_all_rules};
    pub use crate::template::normal_form::NormalForm;
}
