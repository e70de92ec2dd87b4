//! Checks whether a resource's configured names match those in the state, for providers without
//! identities.
//!
//! ```hcl
//! # In the state, the repository is named "shop-prod".
//! variable "env" { default = "dev" }
//! resource "github_repository" "shop" { name = "shop-${var.env}" }
//! ```
//!
//! The default yields a different name than the state contains, so a pipeline probably overrides
//! it. For cloud resources, the ID reveals this. Other providers have no ID to compare, so we use
//! the attributes that make up their overlap keys (the hashes that match resources across stacks).

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, Mode, ProviderRules, StateRow};

use crate::evaluation::{Evaluation, SourceAttribute};

use super::configuration::read_attribute;
use super::values;

/// How the configured names compare with the state. If several attributes are compared, the
/// greatest variant wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyNames {
    /// No difference was found. This includes unknown names that come from other resources, whose
    /// own changes are predicted separately.
    Equal,
    /// A name depends on an unknown value other than another resource's name.
    Unknown,
    Different,
}

impl KeyNames {
    /// Compares a resource instance's names in the state with the block at `address`. Cloud
    /// resources are skipped, because their names are compared as part of the ID.
    pub(crate) fn compare(evaluation: &Evaluation, row: &StateRow, address: &Address) -> Self {
        if address.mode == Mode::Data
            || ProviderRules::for_type(&address.resource_type).has_identities()
        {
            return Self::Equal;
        }
        let known = OverlapType::find(&address.resource_type);
        let Some((known, resource)) = known.zip(evaluation.resource_at(address)) else {
            return Self::Equal;
        };
        let paths = known
            .naming_attributes()
            .filter(|path| !resource.block.may_ignore_path(path));
        let results = paths.filter_map(|path| {
            let recorded =
                known.normalize(path, OverlapType::recorded_values(&row.attributes, path));
            let [Some(_)] = &recorded[..] else {
                return None;
            };
            let configured =
                known.normalize(path, read_attribute(evaluation, &resource, address, path));
            if configured.contains(&None) {
                let sources = evaluation.find_sources(&resource, path);
                let is_predicted =
                    !sources.has_other_source && sources.attributes.iter().all(has_prediction);
                return (!is_predicted).then_some(Self::Unknown);
            }
            (configured.len() == 1 && values::differs(&configured, &recorded))
                .then_some(Self::Different)
        });
        results.max().unwrap_or(Self::Equal)
    }
}

fn has_prediction(source: &SourceAttribute) -> bool {
    source.names_object() && OverlapType::find(&source.address.resource_type).is_some()
}
