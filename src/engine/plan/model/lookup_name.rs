//! The name that a data source looks up, as opposed to the object it found last time.
//!
//! `data "aws_sqs_queue" "jobs" { name = "jobs" }` finds any queue with that name. Keeping the name
//! lets us tell whether the lookup still succeeds after another stack destroys the queue or
//! replaces it with a new one.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Identity, SENSITIVE};
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::PartialText;
use serde::{Deserialize, Serialize};

use super::place::Place;
use super::uncertainty::Uncertainty;

/// The name or ID that a data source will look up in the next apply.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LookupName {
    pub text: ArcStr,
    /// Why the lookup is uncertain: the data source may have been removed, may search by other
    /// attributes, or may ask for a different object.
    pub uncertainty: Option<Uncertainty>,
    /// The configured name, such as `<var.env>-pages`, if it has holes and all of them are inputs.
    pub template: Option<PartialText>,
    /// Where the lookup happens, such as the account and region.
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

    /// Falls back to the name or ID of the object that the data source last found, for when the
    /// configured name is unknown.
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

    /// Returns the name of the object found by a data source in the state, for a stack whose
    /// configuration isn't available.
    pub(crate) fn without_configuration(object: &Identity, record: &RecordedRow) -> Arc<Self> {
        Self::uncertain(object, Some(record), Uncertainty::NoConfiguration).into()
    }
}
