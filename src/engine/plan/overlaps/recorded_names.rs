//! Compares the names in the keys of a row with its block. Without an id, only these show whether
//! the defaults of variables are in use.
//!
//! ```hcl
//! # The state has the name "shop-prod" for this resource.
//! variable "env" { default = "dev" }
//! resource "github_repository" "shop" { name = "shop-${var.env}" }
//! ```
//!
//! The default gives another name than the state has, so a pipeline probably overrides it.

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, Mode, ProviderRules, StateRow};

use crate::evaluation::{Evaluation, SourceAttribute};

use super::configuration::read_attribute;
use super::values;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyNames {
    /// Also if they are the names of other resources, which have their own prediction.
    Equal,
    /// One needs another unknown value.
    Unknown,
    Different,
}

impl KeyNames {
    /// Compares the recorded names of a row with the block at `address`. The row of a cloud has its
    /// names in its id, and is skipped.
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
