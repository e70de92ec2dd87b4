//! Identifies the object that a data source looks up when its result isn't available from the
//! state.
//!
//! ```hcl
//! data "aws_route_table" "main" { tags = { Name = "main" } }
//!
//! resource "aws_route" "internet" {
//!   route_table_id         = data.aws_route_table.main.id
//!   destination_cidr_block = "0.0.0.0/0"
//! }
//! ```
//!
//! Two stacks with this code create the same route, even though the route table's ID is unknown.
//!
//! Some IDs can be predicted from the arguments. The others are replaced with a hole derived
//! from the arguments, because identical lookups find the same object within one scope (such as an
//! account) and region.

use gantrycd_identity::mention::{ID_ATTRIBUTES, ID_LIST_ATTRIBUTE};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{PlacementPart, ResourceType, RowAttributes};
use gantrycd_language::eval::{HoleKind, Value, value_to_json};

use super::planned_object::ConfiguredObject;
use super::{BlockInstance, Evaluation, PlannedObject};

impl Evaluation<'_> {
    /// Derives an evaluation with the same inputs that ignores the data source results in the
    /// state. Identical lookups in two stacks then produce equal strings, whether or not the stacks
    /// have been applied.
    pub(crate) fn with_lookup_holes(&self) -> Self {
        Self {
            shows_questions: true,
            ..self.with_objects(Default::default())
        }
    }

    /// Evaluates an attribute, such as `id`, that other blocks use to refer to a data source's
    /// object. The result is a predicted value or a hole.
    pub(super) fn looked_up_reference(&self, data: &BlockInstance, name: &str) -> Option<Value> {
        if !data.block.is_complete() {
            return None;
        }
        let lookup = Lookup::new(self.object(data.clone()));
        if let Some(attributes) = lookup.predict_id() {
            return OverlapType::recorded_reference(&attributes, name).map(Value::text);
        }
        if !self.shows_questions && self.stack.has_used_state() && self.stack.assumed.is_none() {
            // A hole would never match the real IDs in the state.
            return None;
        }
        match name.rsplit('_').next()? {
            end if ID_ATTRIBUTES.contains(&end) => Some(Value::text(&lookup.hole()?)),
            ID_LIST_ATTRIBUTE => Some(Value::texts([&*lookup.hole()?])),
            _ => None,
        }
    }
}

/// One instance of a data source.
struct Lookup<'a> {
    object: ConfiguredObject<'a>,
    /// The arguments that aren't null, sorted by name.
    arguments: Vec<(Box<str>, Value)>,
}

impl<'a> Lookup<'a> {
    fn new(object: ConfiguredObject<'a>) -> Self {
        let arguments = object
            .resource
            .block
            .provider_arguments()
            .into_iter()
            .filter_map(|name| {
                let value = object.argument(&name);
                (!value.is_null()).then_some((name, value))
            });
        Self {
            arguments: arguments.collect(),
            object,
        }
    }

    /// Predicts the object's ID if the data source sets exactly the arguments that the ID is built
    /// from. An extra argument may select a different account, and a missing one, such as a role's
    /// path, could have any value.
    fn predict_id(&self) -> Option<RowAttributes> {
        let behavior = self.object.id_provider()?;
        let known = ResourceType::find(self.object.resource_type());
        let set = || self.arguments.iter().map(|(name, _)| &**name);
        let inherited = PlacementPart::ALL.map(|part| behavior.placement_argument(part));
        let is_given = |name| set().any(|it| it == name) || inherited.contains(&Some(name));
        let is_in_id = |name| known.used_arguments().any(|it| it == name);
        let mut needed = known
            .used_arguments()
            .filter(|name| known.adopts_with != Some(name));
        let is_exact = needed.all(is_given) && set().all(is_in_id);
        is_exact.then(|| self.object.predict_id())?
    }

    /// Builds the hole for the object's ID. Returns `None` if an argument is unknown or
    /// sensitive, if the scope or region is unknown, or if the provider may use an emulator.
    fn hole(&self) -> Option<String> {
        let object = &self.object;
        let data_type = self.object.resource_type();
        // Skip providers that connect to a cluster or server, which can have several owners or
        // namespaces.
        let behavior = object
            .id_provider()
            .filter(|it| it.endpoint_source().is_none())?;
        let scope = (object.placement(PlacementPart::Account)).or_else(|| object.label())?;
        let is_regional = behavior.placement_argument(PlacementPart::Region).is_some()
            && !ResourceType::find(data_type).is_global();
        let region = if is_regional {
            Some(object.placement(PlacementPart::Region)?)
        } else {
            None
        };
        let arguments = self.arguments.iter().map(|(name, value)| {
            let is_visible = value.is_wholly_known() && !value.all_marks().is_sensitive();
            if !is_visible {
                return None;
            }
            Some((name, value_to_json(value)?))
        });
        let arguments: Vec<_> = arguments.collect::<Option<_>>()?;
        Some(HoleKind::Lookup.distinct_hole(data_type, (scope, region, arguments)))
    }
}
