//! The name by which a data source asks for its object.
//!
//! `data "aws_sqs_queue" "jobs" { name = "jobs" }` finds any queue with this name, also a new one
//! that takes the place of the recorded queue.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Identity, SENSITIVE};
use gantrycd_inputs::state::RecordedRow;
use serde::{Deserialize, Serialize};

use super::place::Place;
use super::uncertainty::Uncertainty;

/// The name or id by which a data source asks for its object after the next apply.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LookupName {
    pub text: ArcStr,
    /// The reason why the data source may be gone, may search, or may ask for another object.
    pub uncertainty: Option<Uncertainty>,
    /// The configured name, if only root variables make it unknown: `${var.env}-pages`.
    pub template: Option<ArcStr>,
    /// The place in which it asks.
    pub place: Place,
}

impl LookupName {
    pub fn certain(text: impl Into<ArcStr>) -> Self {
        Self {
            text: text.into(),
            uncertainty: None,
            template: None,
            place: Place::default(),
        }
    }

    /// The name or id of the object that a data source has found, in place of an unknown one.
    pub(crate) fn uncertain(
        object: &Identity,
        record: Option<&RecordedRow>,
        uncertainty: Uncertainty,
    ) -> Self {
        let name = record.and_then(|record| record.row.attributes.text("name"));
        let name = name.filter(|name| *name != SENSITIVE);
        Self {
            uncertainty: Some(uncertainty),
            ..Self::certain(name.map_or_else(|| object.id.clone(), ArcStr::from))
        }
    }

    /// The name of a recorded data source in a stack without configuration.
    pub(crate) fn without_configuration(object: &Identity, record: &RecordedRow) -> Arc<Self> {
        Self::uncertain(object, Some(record), Uncertainty::NoConfiguration).into()
    }
}
