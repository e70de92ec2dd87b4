//! Predicts the outputs that applying a configuration would write. They are part of the assumed
//! state, which substitutes for real state by supposing that the base revision was applied.
//!
//! ```hcl
//! output "subnets" {
//!   value = { a = aws_subnet.a.id, b = aws_subnet.b.id }
//! }
//! ```
//!
//! The IDs are unknown, but the shape of the value is known: an object with the keys `a` and `b`.
//! The assumed state records that shape, so a later edit that removes `b` can be recognized as a
//! breaking change for downstream stacks.

use arcstr::ArcStr;
use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_base::text::KeyHash;
use gantrycd_identity::{Mode, ResourceType};
use gantrycd_inputs::project::AppliedConfiguration;
use gantrycd_inputs::state::{OutputShape, SequenceKind};
use gantrycd_language::eval::{Type, Value, ValueData};

use crate::evaluation::Evaluations;
use crate::model::Stack;
use crate::outputs::to_visible_part;

pub(super) fn add_outputs(
    applied: &mut AppliedConfiguration,
    evaluations: &Evaluations,
    stack: &Stack,
) {
    applied.output_digest = Some(digest_outputs(evaluations));
    if stack.outputs.is_complete {
        applied.outputs = Some(stack.outputs.planned().map(ArcStr::from).collect());
        applied.output_shapes = list_values(evaluations)
            .into_iter()
            .map(|(name, value)| (name, to_shape(&value)))
            .collect();
    }
}

/// Hashes the values that a stack exports to other stacks: its outputs, and parameters such as
/// `aws_ssm_parameter`.
pub(super) fn digest_outputs(evaluations: &Evaluations) -> Digest {
    let mut digest = DigestBuilder::default();
    for (name, value) in list_values(evaluations) {
        digest.add(name);
        value.hash_without_locations(&mut digest);
    }
    for (address, parameter) in evaluations.likely().list_parameters(Mode::Managed) {
        for name in ResourceType::find(&address.resource_type)
            .passed_values
            .iter()
        {
            digest.add(
                evaluations
                    .likely()
                    .argument(&parameter, name)
                    .to_visible_text(),
            );
        }
    }
    digest.build()
}

/// Evaluates the outputs of the root module. An output that can't be evaluated is listed as
/// unknown.
pub(super) fn list_values(evaluations: &Evaluations) -> Vec<(ArcStr, Value)> {
    let mut values = Vec::new();
    for name in evaluations.tree.root_module().outputs.names() {
        let value = evaluations.likely().root_output(name);
        let value = value.unwrap_or_else(Value::unknown).to_nonsensitive();
        values.push((name.into(), value.map_all(&mut to_visible_part)));
    }
    values
}

fn to_shape(value: &Value) -> OutputShape {
    let sequence = |kind| OutputShape::Sequence(kind, value.children().map(to_shape).collect());
    match &value.data {
        ValueData::Null(_) => OutputShape::Null,
        ValueData::Bool(_) | ValueData::Unknown(Type::Bool) => OutputShape::Bool,
        ValueData::Number(_) | ValueData::Unknown(Type::Number) => OutputShape::Number,
        ValueData::Text(_) | ValueData::Unknown(Type::Text) => OutputShape::Text,
        ValueData::Unknown(_) => OutputShape::Unknown,
        ValueData::Tuple(_) => sequence(SequenceKind::Tuple),
        ValueData::List(..) => sequence(SequenceKind::List),
        ValueData::Set(..) => sequence(SequenceKind::Set),
        ValueData::Partial(partial) if !partial.all_keys_known() => OutputShape::Unknown,
        ValueData::Object(_) | ValueData::Map(..) | ValueData::Partial(_) => {
            let entries = value.entries().iter();
            OutputShape::keyed(entries.map(|it| (KeyHash::new(&it.key), to_shape(&it.value))))
        }
    }
}
