//! Reconstructs the outputs and parameters (such as `aws_ssm_parameter`) that a stack exported at
//! the base revision. A downstream stack without state can then be evaluated against the old values
//! to work out what it has deployed.
//!
//! ```hcl
//! # a: the value changes from "shop" to "store".
//! output "prefix" { value = "store" }
//!
//! # b: no state is available.
//! resource "aws_dynamodb_table" "orders" {
//!   name = "${data.terraform_remote_state.a.outputs.prefix}-orders"
//! }
//! ```
//!
//! Only the old output reveals that stack `b` manages the table `shop-orders`, which its next apply
//! replaces.

use std::collections::BTreeMap;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Address, IdentityRegistry, Mode, ResourceType};
use gantrycd_inputs::project::AppliedConfiguration;
use gantrycd_language::eval::{Value, ValueEntry};
use parking_lot::Mutex;

use super::apply;
use super::outputs::list_values;
use crate::evaluation::Evaluations;
use crate::predict::with_evaluations;
use crate::stacks::{GivenValues, LazyStack, replan};

/// The values that an edited stack exported before the edit. They may contain secrets, so they are
/// never stored or displayed.
pub struct ChangedValues {
    /// An object that contains all the old outputs, except for null ones.
    pub outputs: Value,
    /// The outputs in which a known value changes to a different known value.
    pub output_names: Vec<ArcStr>,
    /// The old value of each parameter whose value changes. The old value may be unknown.
    pub parameters: BTreeMap<Address, Value>,
}

/// The outputs and parameter values that one version of a stack exports.
#[derive(Default)]
struct OfferedValues {
    outputs: BTreeMap<ArcStr, Value>,
    parameters: BTreeMap<Address, Option<Arc<str>>>,
}

impl ChangedValues {
    pub fn is_empty(&self) -> bool {
        self.output_names.is_empty() && self.parameters.is_empty()
    }

    pub fn find(old: &LazyStack, new: &LazyStack) -> Self {
        let before = OfferedValues::find(old);
        let after = OfferedValues::find(new);
        let mut entries = Vec::new();
        let mut output_names = Vec::new();
        // Terraform doesn't write null outputs to the state.
        for (name, value) in before.outputs.iter().filter(|(_, it)| !it.is_null()) {
            entries.push(ValueEntry::new(name, value.clone()));
            if after
                .outputs
                .get(name)
                .is_some_and(|next| differs(value, next))
            {
                output_names.push(name.clone());
            }
        }
        let parameters = before
            .parameters
            .iter()
            .filter(|(address, text)| {
                after
                    .parameters
                    .get(*address)
                    .is_some_and(|next| next != *text)
            })
            .map(|(address, text)| {
                (
                    address.clone(),
                    text.as_deref().map_or_else(Value::unknown, Value::text),
                )
            })
            .collect();
        Self {
            outputs: Value::partial(entries, true),
            output_names,
            parameters,
        }
    }
}

/// Returns the value that a stack's configuration assigns to a parameter, if it's known.
pub fn find_parameter_value(owner: &LazyStack, address: &Address) -> Option<Value> {
    OfferedValues::find(owner)
        .parameters
        .get(address)?
        .as_deref()
        .map(Value::text)
}

/// Whether some part of a value is known in both versions and differs. Objects are compared entry
/// by entry, because known values often sit next to unknown IDs.
fn differs(old: &Value, new: &Value) -> bool {
    if old.is_wholly_known() && new.is_wholly_known() {
        return old != new;
    }
    old.entries().iter().any(|entry| {
        new.entry_value(&entry.key)
            .is_some_and(|next| differs(&entry.value, next))
    })
}

impl OfferedValues {
    fn find(stack: &LazyStack) -> &Self {
        stack.query_cache.get_or_init(|| {
            with_evaluations(&stack.evaluation_context(), Self::evaluate).unwrap_or_default()
        })
    }

    fn evaluate(evaluations: &Evaluations) -> Self {
        let evaluation = evaluations.likely();
        let mut parameters = BTreeMap::new();
        for (address, parameter) in evaluation.list_parameters(Mode::Managed) {
            let text = ResourceType::find(&address.resource_type)
                .passed_values
                .iter()
                .find_map(|name| evaluation.argument(&parameter, name).to_visible_text());
            parameters.insert(address, text);
        }
        Self {
            outputs: list_values(evaluations).into_iter().collect(),
            parameters,
        }
    }
}

/// Caches a consumer's most recent assumed state along with the upstream values it was built from.
/// Those are the upstream stack's old values, which most edits don't affect.
type LastApply = Mutex<Option<(GivenValues, Arc<AppliedConfiguration>)>>;

/// Predicts the state that applying a consumer would write if it read `values` from its upstream
/// stacks.
pub fn apply_with_values(
    reader: &LazyStack,
    values: GivenValues,
    registry: &IdentityRegistry,
) -> Arc<AppliedConfiguration> {
    let last = reader.query_cache.get_or_init(LastApply::default);
    if let Some((known, applied)) = &*last.lock()
        && *known == values
    {
        return applied.clone();
    }
    let applied = Arc::new(apply(&replan(reader, &values, registry), registry));
    *last.lock() = Some((values, applied.clone()));
    applied
}
