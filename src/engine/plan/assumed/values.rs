//! The values that a stack has passed to its readers at an older revision.
//!
//! ```hcl
//! output "prefix" { value = "store" }  # In a. It was "shop".
//!
//! resource "aws_dynamodb_table" "orders" {  # In b, whose state is unknown.
//!   name = "${data.terraform_remote_state.a.outputs.prefix}-orders"
//! }
//! ```
//!
//! Only the older output shows that `b` has the table `shop-orders`, which its next apply replaces.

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

/// The older values of an edited stack. They can have secrets, so they are never stored or shown.
pub struct ChangedValues {
    /// The object with all older outputs.
    pub outputs: Value,
    /// The outputs that have one known value before the change, and another one after it.
    pub output_names: Vec<ArcStr>,
    /// The older value of each parameter that gets another one. It can be unknown.
    pub parameters: BTreeMap<Address, Value>,
}

/// The values of one version of a stack.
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
        // A state has no null output.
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

/// The value that a stack's configuration gives to a parameter, if it is known.
pub fn find_parameter_value(owner: &LazyStack, address: &Address) -> Option<Value> {
    OfferedValues::find(owner)
        .parameters
        .get(address)?
        .as_deref()
        .map(Value::text)
}

/// Whether a known part has another known value. Unknown ids often stand beside it.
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

/// The last assumed state of a reader, with the values it read. Most edits of an owner leave its older
/// values as they are.
type LastApply = Mutex<Option<(GivenValues, Arc<AppliedConfiguration>)>>;

/// The state that the apply of a reader writes if it reads these values.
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
