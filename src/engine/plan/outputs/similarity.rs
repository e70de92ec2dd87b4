//! Decides whether a new output may be a renamed version of one in the state.
//!
//! ```hcl
//! # In the state, this VPC's ID is in the output `vpc`, whose block has been deleted.
//! output "vpc_id" { value = aws_vpc.main.id }
//! ```
//!
//! Outputs have no `moved` block, so we compare values instead. An equal value is evidence that
//! consumers of `vpc` can switch to `vpc_id`.

use gantrycd_identity::Mode;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_inputs::project::{ModuleTree, NodeId, ResourceId, RowId};
use gantrycd_inputs::state::{OutputShape, RecordedRows};
use gantrycd_language::eval::{Value, ValueEntry};
use gantrycd_language::syntax::{Expression, ExpressionKind};

use crate::model::Stack;
use crate::overlaps::StackConfiguration;
use crate::predict::with_evaluations;

use super::changes::{ShapeComparison, to_visible_part};

/// An object containing the non-sensitive parts of the planned outputs, or `None` if the stack has
/// no configuration.
struct VisibleOutputs(Option<Value>);

impl Stack {
    /// Whether the output `new` will have the value that `old` has in the state.
    ///
    /// Returns `None` if we can't tell, since all we keep of the old value is its shape and the
    /// resources that it names.
    pub fn has_output_value(&self, old: &str, new: &str) -> Option<bool> {
        let value = self.planned_output(new)?;
        if value.is_null() {
            return Some(false);
        }
        let state = &self.state.as_ref()?.file;
        let shape = state.output_shapes.get(old)?;
        if let OutputShape::Reference(reference) = shape
            && !value.is_known()
            && let Some(is_same) =
                self.names_row(new, RowId::new(reference.row), reference.text(&state.rows)?)
        {
            return Some(is_same);
        }
        let is_same = compare_value(shape, value, &state.rows)?;
        (!is_same || !state.output_shapes.named_rows(old).is_empty()).then_some(is_same)
    }

    /// Whether `output` refers to the attribute of `row` whose value in the state is `text`.
    ///
    /// Few computed attributes can be evaluated, so this follows the syntax instead. Returns `None`
    /// if it can't tell, for example because the output isn't a plain reference to a resource.
    fn names_row(&self, output: &str, row: RowId, text: &str) -> Option<bool> {
        let (resource, attribute) = find_attribute(self.tree.as_ref()?, NodeId::ROOT, output)?;
        if self.rows[row].resource_id != Some(resource) {
            return Some(false);
        }
        if self.rows_of_resource(resource).count() > 1 {
            return None;
        }
        if let Some(recorded) =
            OverlapType::recorded_reference(&self.record(row)?.row.attributes, &attribute)
        {
            return Some(recorded == text);
        }
        // Few rows store their `id`, but a generated one such as `i-0a1b2c3d` is recognizable by
        // its format.
        let (_, digits) = text.split_once('-')?;
        let is_generated = digits.len() >= 8 && digits.bytes().all(|it| it.is_ascii_hexdigit());
        is_generated.then_some(attribute == "id")
    }

    fn planned_output(&self, name: &str) -> Option<&Value> {
        let VisibleOutputs(outputs) = self.query_cache.get_or_init(|| {
            VisibleOutputs(with_evaluations(self, |evaluations| {
                let objects =
                    StackConfiguration::new(self, self.rows.unpack_all(), evaluations, false);
                let evaluation = evaluations
                    .with_defaults
                    .with_objects(objects.lasting_objects());
                let entries = self.outputs.planned().filter_map(|name| {
                    let value = evaluation.root_output(name)?;
                    Some(ValueEntry::new(name, value.map_all(&mut to_visible_part)))
                });
                Value::object(entries.collect())
            }))
        });
        outputs.as_ref()?.entry_value(name)
    }
}

/// Whether `value` matches every part of a recorded shape, or `None` if we can't tell.
fn compare_value(shape: &OutputShape, value: &Value, rows: &RecordedRows) -> Option<bool> {
    match shape {
        OutputShape::Reference(row) if value.as_text().is_some() => {
            Some(row.text(rows)? == value.as_text()?)
        }
        // Terraform converts between these types.
        OutputShape::Text | OutputShape::Number | OutputShape::Bool if value.is_primitive() => None,
        _ => {
            let mut comparison = ShapeComparison::new(rows);
            if comparison.lasting_parts(shape, value) == *shape {
                return Some(true);
            }
            comparison.change.is_some().then_some(false)
        }
    }
}

/// Follows an output through child modules' outputs to an attribute of a managed resource.
fn find_attribute(tree: &ModuleTree, node: NodeId, output: &str) -> Option<(ResourceId, String)> {
    let module = &tree.nodes()[node].module;
    let value = module.outputs.get(output)?.attribute("value")?.value;
    match list_names(&value)?[..] {
        ["module", call, output] => find_attribute(tree, tree.child(node, call)?, output),
        [resource_type, name, attribute] => {
            let position = module.resource_index(Mode::Managed, resource_type, name)?;
            Some((ResourceId::new(node, position), attribute.to_owned()))
        }
        _ => None,
    }
}

/// Splits a reference into its names, ignoring indices. It also looks inside `try`, since modules
/// often write `try(aws_vpc.this[0].arn, null)`.
fn list_names(expression: &Expression) -> Option<Vec<&str>> {
    match &expression.kind {
        ExpressionKind::Variable(name) => Some(vec![name.as_str()]),
        ExpressionKind::Attribute(source, name) => {
            Some([list_names(source)?, vec![name.text.as_str()]].concat())
        }
        ExpressionKind::Index(source, _) => list_names(source),
        _ => list_names(expression.call_of("try")?.arguments.first()?),
    }
}
