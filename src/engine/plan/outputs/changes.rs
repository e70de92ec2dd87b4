//! Predicts how a stack's next apply changes its outputs, so that we can find the downstream stacks
//! it breaks.
//!
//! ```hcl
//! # Before the edit, the key was `host`.
//! output "db" { value = { address = aws_db_instance.main.address } }
//! ```
//!
//! Instead of an output's value, we keep its *shape* from the state: its type, length and keys.
//! Comparing that shape with the planned value shows that `db` still exists but has different keys,
//! so a consumer of `outputs.db.host` will fail.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_base::text::KeyHash;
use gantrycd_inputs::state::{OutputShape, OutputShapes, RecordedRows, SequenceKind, State};
use gantrycd_language::eval::{Type, Value, ValueData};
use serde::{Deserialize, Serialize};

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{Action, ExceededLimits, Stack, StackContext, StackOutputs};
use crate::predict::search_stack;

use super::lasting_rows::LastingRows;
use super::repointed::RepointedOutputs;

/// The effect of a stack's next apply on the outputs in its state.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct OutputChanges {
    /// The shapes from the state, with every part that may change replaced by an unknown. `None` if
    /// nothing may change.
    pub lasting: Option<OutputShapes>,
    pub changed: BTreeMap<ArcStr, OutputChange>,
    /// The outputs with a known planned value that the recorded shape can't confirm, so the value
    /// may be new.
    pub(crate) known_values: BTreeSet<ArcStr>,
    pub limits: ExceededLimits,
    /// A digest of everything that a consumer can see of each output, including its value when
    /// variable defaults are used. See [`StackContext::start_value_digest`].
    digests: BTreeMap<ArcStr, Digest>,
    pub(super) outputs: StackOutputs,
    rows: LastingRows,
}

/// The output values after the next apply. They may contain secrets, so they are never stored or
/// shown.
pub type PlannedOutputs = BTreeMap<ArcStr, Value>;

#[derive(Default)]
struct OutputPrediction {
    changes: OutputChanges,
    planned: PlannedOutputs,
}

/// A change to one output that could break a downstream stack.
#[derive(Clone, Copy, PartialEq, Hash, Debug, Serialize, Deserialize)]
pub struct OutputChange {
    /// How the shape changes, or `None` if the output is removed from the state.
    pub shape: Option<ShapeChange>,
    /// Whether the change only appears if root variables take their default values.
    pub(super) needs_default: bool,
}

/// A definite difference between two output shapes. Variants that are more likely to break a
/// consumer come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ShapeChange {
    OtherType,
    ListToSet,
    /// An object loses some keys and gains others.
    OtherKeys,
    FewerKeys,
    FewerElements,
    NullPart,
    MoreEntries,
    /// The output is sensitive, or is a string that contains JSON or YAML. We don't store its
    /// shape, so a difference only shows up when a consumer fails.
    Unrecorded,
}

impl ShapeChange {
    /// Whether destroying objects could explain the change.
    pub fn may_be_teardown(self) -> bool {
        matches!(self, Self::FewerKeys | Self::FewerElements | Self::NullPart)
    }
}

impl OutputChanges {
    pub fn find(stack: &Stack) -> Self {
        let outputs = stack.outputs.clone();
        if stack.state.is_none() || outputs.actions.is_empty() {
            return Self {
                outputs,
                ..Self::default()
            };
        }
        let rows = search_stack(stack, |it| LastingRows::find(stack, it));
        let OutputPrediction {
            mut changes,
            planned,
        } = OutputPrediction::new(stack, &outputs, &rows.found);
        changes.limits.extend(rows.limits);
        let start = stack.start_value_digest();
        for name in outputs.actions.keys() {
            let mut digest = start.clone();
            digest.add((
                changes.digests.get(name),
                changes.changed.get(name),
                changes.known_values.contains(name),
            ));
            if let Some(value) = planned.get(name) {
                value.hash_without_locations(&mut digest);
            }
            changes.digests.insert(name.clone(), digest.build());
        }
        Self {
            outputs,
            rows: rows.found,
            ..changes
        }
    }

    /// Computes a digest of the next outputs for which `is_read` returns true. It is unaffected by
    /// edits to anything but those outputs and the variables.
    pub fn digest(&self, is_read: impl Fn(&str) -> bool) -> Digest {
        let mut builder = DigestBuilder::default();
        builder.add((
            self.outputs.is_complete,
            self.outputs.planned().next().is_none(),
        ));
        for (name, action) in self
            .outputs
            .actions
            .iter()
            .filter(|(name, _)| is_read(name))
        {
            builder.add((name, action, self.digests.get(name)));
        }
        builder.build()
    }

    /// Re-evaluates the output values without planning the stack.
    pub fn evaluate(&self, owner: &StackContext) -> PlannedOutputs {
        OutputPrediction::new(owner, &self.outputs, &self.rows).planned
    }

    /// Lists the outputs whose next value could change a consumer's plan, compared with their
    /// recorded shape. Changes that rely on a variable's default are excluded.
    pub fn list_outputs_affecting_readers(&self) -> BTreeSet<&ArcStr> {
        let changed = self
            .changed
            .iter()
            .filter(|(_, change)| change.shape != Some(ShapeChange::Unrecorded));
        let mut names: BTreeSet<_> = changed
            .map(|(name, _)| name)
            .chain(&self.known_values)
            .collect();
        names.retain(|name| self.changed.get(*name).is_none_or(|it| !it.needs_default));
        names
    }

    /// Whether the configured outputs certainly differ from the state. Changes that rely on a
    /// default or have no recorded shape are ignored, because they can persist even after an apply.
    pub fn are_pending(&self) -> bool {
        self.changed
            .values()
            .any(|change| !change.needs_default && change.shape != Some(ShapeChange::Unrecorded))
    }
}

impl OutputPrediction {
    fn new(stack: &StackContext, outputs: &StackOutputs, rows: &LastingRows) -> Self {
        let Some(state) = stack.state.as_ref().map(|state| &*state.file) else {
            return Self::default();
        };
        let predicted = search_stack(stack, |it| Self::predict(outputs, state, rows, it));
        let mut prediction = match stack.saved_plan() {
            Some(plan) => {
                let planned = |name: &str| Some(plan.changed_outputs.get(name)?.to_planned_value());
                let mut prediction = Self::compare(outputs, state, planned, |_| None);
                // We only keep the shapes of a saved plan's outputs, so take the actual values from
                // the configuration.
                let Self { changes, planned } = predicted.found;
                for (name, value) in planned {
                    let is_known = changes.known_values.contains(&name);
                    if plan.changed_outputs.contains_key(name.as_str())
                        && (is_known || is_document(&value))
                    {
                        prediction.changes.known_values.insert(name.clone());
                        prediction.planned.insert(name, value);
                    }
                }
                prediction
            }
            None => predicted.found,
        };
        prediction.changes.limits = predicted.limits;
        prediction.add_documents(state);
        prediction.add_sensitive_outputs(stack, outputs, state);
        prediction
    }

    /// Treats each string output that may contain JSON or YAML as changed, because a consumer could
    /// decode it and select a key that the new string lacks.
    fn add_documents(&mut self, state: &State) {
        for (name, value) in &self.planned {
            if is_document(value) && state.output_shapes.get(name) == Some(&OutputShape::Text) {
                self.changes
                    .changed
                    .entry(name.clone())
                    .or_insert(OutputChange {
                        shape: Some(ShapeChange::Unrecorded),
                        needs_default: false,
                    });
            }
        }
    }

    /// Adds sensitive outputs as possible changes. We can't get their shapes from the state or a
    /// saved plan, but we can evaluate their next values from the configuration.
    fn add_sensitive_outputs(
        &mut self,
        stack: &StackContext,
        outputs: &StackOutputs,
        state: &State,
    ) {
        let shapes = &state.output_shapes;
        let sensitive = outputs.actions.iter().filter(|(name, action)| {
            // State cached by an older release has no shapes at all.
            let was_sensitive = !shapes.is_empty() && shapes.get(name).is_none();
            let is_assumed = stack.assumed.is_some() && shapes.get(name).is_some();
            matches!(action, Action::Keep | Action::Update)
                && !self.changes.changed.contains_key(*name)
                && (was_sensitive || is_sensitive_output(stack, name) && !is_assumed)
        });
        let names: Vec<_> = sensitive.map(|(name, _)| name.clone()).collect();
        if names.is_empty() {
            return;
        }
        let searched = search_stack(stack, |evaluations| {
            for name in names {
                let evaluations = [
                    (evaluations.without_defaults, false),
                    (evaluations.with_defaults, true),
                ];
                let mut values =
                    evaluations
                        .into_iter()
                        .filter_map(|(evaluation, needs_default)| {
                            Some((evaluation.root_output(&name)?, needs_default))
                        });
                // Skip values of unknown type. Most secrets come from a provider, and their
                // consumers would otherwise be simulated on every run.
                let has_type = |value: &Value| value.is_collection() || value.is_primitive();
                let Some((value, needs_default)) = values.find(|(value, needs_default)| {
                    has_type(value) || value.is_null() && !needs_default
                }) else {
                    continue;
                };
                let shape = if value.is_null() {
                    None
                } else {
                    Some(ShapeChange::Unrecorded)
                };
                let value = value.to_nonsensitive().map_all(&mut to_visible_part);
                self.planned.insert(name.clone(), value);
                self.changes.changed.insert(
                    name,
                    OutputChange {
                        shape,
                        needs_default,
                    },
                );
            }
        });
        self.changes.limits.extend(searched.limits);
    }

    /// Evaluates the outputs and compares them with the state.
    ///
    /// A variable's default can't prove that a shape changes, because the user may override it. If
    /// the default reproduces the recorded value, however, we assume that the value stays the same.
    fn predict(
        outputs: &StackOutputs,
        state: &State,
        rows: &LastingRows,
        evaluations: &Evaluations,
    ) -> Self {
        let stack = evaluations.stack;
        let objects = rows.to_objects(evaluations.stack);
        let certain = evaluations.without_defaults.with_objects(objects.clone());
        let likely = evaluations.with_defaults.with_objects(objects.clone());
        let evaluate = |evaluation: &Evaluation, name: &str| {
            let mut value = evaluation.root_output(name).unwrap_or_else(Value::unknown);
            // An output with a recorded shape only becomes sensitive with this apply, so it can
            // still be compared.
            if is_sensitive_output(stack, name) {
                value = value.to_nonsensitive();
            }
            Some(value.map_all(&mut to_visible_part))
        };
        let has_defaults = evaluations.have_defaults();
        let mut prediction = Self::compare(
            outputs,
            state,
            |name| evaluate(&certain, name),
            |name| has_defaults.then(|| evaluate(&likely, name))?,
        );
        let repointed = LazyCell::new(|| RepointedOutputs::new(evaluations, state, rows));
        for (name, value) in &mut prediction.planned {
            if !value.is_wholly_known()
                && (state.output_shapes.get(name)).is_some_and(|it| count_references(it) > 0)
                && let Some(new_ids) = repointed.find_new_ids(name)
            {
                *value = value.completed_by(&new_ids);
                prediction.changes.known_values.insert(name.clone());
            }
        }
        if has_defaults {
            for name in outputs.actions.keys() {
                let mut digest = DigestBuilder::default();
                if let Some(value) = evaluate(&likely, name) {
                    value.hash_without_locations(&mut digest);
                }
                // `OutputChanges::find` adds the rest of the digest's inputs.
                prediction
                    .changes
                    .digests
                    .insert(name.clone(), digest.build());
            }
        }
        prediction
    }

    /// Compares each recorded shape with the output's planned value.
    ///
    /// `certain` returns the planned value, or `None` if the output stays the same. `likely`
    /// returns the value with variable defaults, which can show that more parts are unchanged or
    /// reveal a change that relies on a default.
    fn compare(
        outputs: &StackOutputs,
        state: &State,
        certain: impl Fn(&str) -> Option<Value>,
        likely: impl Fn(&str) -> Option<Value>,
    ) -> Self {
        let Self {
            mut changes,
            mut planned,
        } = Self::default();
        let mut lasting = Vec::new();
        for (name, shape) in state.output_shapes.iter() {
            let Some(mut value) = certain(name) else {
                lasting.push((name.clone(), shape.clone()));
                planned.insert(name.clone(), shape.to_value(&state.rows, true));
                continue;
            };
            let examine = |value: &Value, needs_default| {
                let mut comparison = ShapeComparison::new(&state.rows);
                let parts = comparison.lasting_parts(shape, value);
                let change = comparison.change.map(|change| OutputChange {
                    // Terraform doesn't store null outputs, so the apply removes this one.
                    shape: if value.is_null() { None } else { Some(change) },
                    needs_default,
                });
                (parts, change)
            };
            let (mut parts, mut change) = examine(&value, false);
            if count_known_values(&value) > count_references(&parts) {
                changes.known_values.insert(name.clone());
            }
            if (parts != *shape || !value.is_known())
                && let Some(likely) = likely(name)
            {
                let (likely_parts, likely_change) = examine(&likely, true);
                parts = likely_parts;
                if change.is_none() && likely_change.is_some() {
                    (value, change) = (likely, likely_change);
                }
            }
            changes
                .changed
                .extend(change.map(|change| (name.clone(), change)));
            lasting.push((name.clone(), parts));
            planned.insert(name.clone(), value);
        }
        let removal = OutputChange {
            shape: None,
            needs_default: false,
        };
        changes
            .changed
            .extend(outputs.removed().map(|name| (name.clone(), removal)));
        let new = outputs
            .actions
            .iter()
            .filter(|(_, action)| **action == Action::Create);
        planned.extend(new.filter_map(|(name, _)| Some((name.clone(), certain(name)?))));
        changes.lasting =
            Some(lasting.into_iter().collect()).filter(|it| *it != state.output_shapes);
        Self { changes, planned }
    }
}

/// Finds the outputs whose value in `evaluation` differs from their recorded shape by more than
/// just added entries.
pub(super) fn find_reshaped_outputs(
    stack: &StackContext,
    evaluation: &Evaluation,
) -> BTreeSet<ArcStr> {
    let Some(state) = stack.state.as_ref().map(|state| &*state.file) else {
        return BTreeSet::new();
    };
    let reshaped = state.output_shapes.iter().filter(|(name, shape)| {
        let mut comparison = ShapeComparison::new(&state.rows);
        if let Some(value) = evaluation.root_output(name) {
            comparison.lasting_parts(shape, &value.map_all(&mut to_visible_part));
        }
        comparison
            .change
            .is_some_and(|change| change != ShapeChange::MoreEntries)
    });
    reshaped.map(|(name, _)| name.clone()).collect()
}

/// The difference between an output's value and its recorded shape.
pub(crate) struct ShapeDifference {
    /// Whether the value definitely has a different shape.
    pub is_certain: bool,
    /// Whether the value is unknown where the shape has keys or elements.
    pub has_unknown_parts: bool,
    pub lost_keys: Vec<KeyHash>,
}

/// Compares one output's value with its recorded shape. Returns `None` if the output has no
/// recorded shape or isn't declared.
pub(crate) fn compare_with_recorded_shape(
    stack: &StackContext,
    evaluation: &Evaluation,
    name: &str,
) -> Option<ShapeDifference> {
    let state = &stack.state.as_ref()?.file;
    let shape = state.output_shapes.get(name)?;
    let value = evaluation.root_output(name)?;
    let mut comparison = ShapeComparison::new(&state.rows);
    let lasting = comparison.lasting_parts(shape, &value.map_all(&mut to_visible_part));
    Some(ShapeDifference {
        is_certain: comparison.change.is_some(),
        has_unknown_parts: comparison.has_unknown_keys
            || count_parts(&lasting) < count_parts(shape),
        lost_keys: comparison.lost_keys,
    })
}

fn count_parts(shape: &OutputShape) -> usize {
    1 + match shape {
        OutputShape::Sequence(_, parts) => parts.iter().map(count_parts).sum(),
        OutputShape::Keyed(parts) => parts.iter().map(|(_, part)| count_parts(part)).sum(),
        _ => 0,
    }
}

fn count_known_values(value: &Value) -> usize {
    usize::from(value.is_primitive() && value.is_known())
        + value.children().map(count_known_values).sum::<usize>()
}

fn count_references(shape: &OutputShape) -> usize {
    match shape {
        OutputShape::Reference(_) => 1,
        OutputShape::Sequence(_, parts) => parts.iter().map(count_references).sum(),
        OutputShape::Keyed(parts) => parts.iter().map(|(_, part)| count_references(part)).sum(),
        _ => 0,
    }
}

/// Whether `value` is a string that may come from `jsonencode` or `yamlencode`.
fn is_document(value: &Value) -> bool {
    value
        .as_text()
        .is_some_and(|text| text.starts_with(['{', '[']) || text.contains('\n'))
}

fn is_sensitive_output(stack: &StackContext, name: &str) -> bool {
    let output = stack.module().and_then(|root| root.outputs.get(name));
    output.is_some_and(|it| it.sensitive_mark().is_sensitive())
}

/// Replaces a sensitive value with an unknown one, and strips marks and origins from any other
/// value.
pub(crate) fn to_visible_part(value: Value) -> Value {
    if value.is_sensitive() {
        Value::unknown()
    } else if value.is_untyped_empty_sequence() {
        ValueData::List(Type::Unknown, Default::default()).into()
    } else {
        value.data.into()
    }
}

/// Collects the differences found while comparing a recorded shape with a planned value.
pub(super) struct ShapeComparison<'a> {
    rows: &'a RecordedRows,
    /// The definite difference found so far that is most likely to break a consumer.
    pub(super) change: Option<ShapeChange>,
    lost_keys: Vec<KeyHash>,
    /// Whether we couldn't tell if the value still contains one of the recorded keys.
    has_unknown_keys: bool,
}

impl<'a> ShapeComparison<'a> {
    pub(super) fn new(rows: &'a RecordedRows) -> Self {
        Self {
            rows,
            change: None,
            lost_keys: Vec::new(),
            has_unknown_keys: false,
        }
    }

    /// Returns `shape` with every part that may differ from `planned` replaced by an unknown, and
    /// records the definite differences.
    pub(super) fn lasting_parts(&mut self, shape: &OutputShape, planned: &Value) -> OutputShape {
        use OutputShape as Shape;
        use ValueData::{List, Map, Null, Object, Partial, Set, Tuple, Unknown};
        let may_be = |ty: Type| match &planned.data {
            Unknown(Type::Unknown | Type::Any) => true,
            _ => planned.is_primitive() && planned.ty() == ty,
        };
        match (shape, &planned.data) {
            (Shape::Unknown, _) | (Shape::Null, Unknown(_)) => Shape::Unknown,
            (Shape::Null, Null(_)) => Shape::Null,
            (Shape::Bool, _) if may_be(Type::Bool) => Shape::Bool,
            (Shape::Number, _) if may_be(Type::Number) => Shape::Number,
            (Shape::Reference(row), ValueData::Text(text)) if row.text(self.rows) == Some(text) => {
                shape.clone()
            }
            (Shape::Text | Shape::Reference(_), _) if may_be(Type::Text) => Shape::Text,
            (Shape::Sequence(..), Unknown(ty)) if ty.may_be_sequence() => Shape::Unknown,
            (Shape::Keyed(_), Unknown(ty)) if ty.may_be_object() => Shape::Unknown,
            (Shape::Sequence(kind, shapes), Tuple(_) | List(..) | Set(..)) => {
                self.lasting_elements(*kind, shapes, planned)
            }
            (Shape::Keyed(shapes), Object(_) | Map(..) | Partial(_)) => {
                self.lasting_entries(shapes, planned)
            }
            (_, Null(_)) => self.add_change(ShapeChange::NullPart),
            _ => self.add_change(ShapeChange::OtherType),
        }
    }

    fn lasting_elements(
        &mut self,
        kind: SequenceKind,
        shapes: &[OutputShape],
        planned: &Value,
    ) -> OutputShape {
        let elements = planned.elements();
        let is_set = matches!(planned.data, ValueData::Set(..));
        if elements.len() < shapes.len() {
            self.add_change(ShapeChange::FewerElements);
        } else if elements.len() > shapes.len() {
            self.add_change(ShapeChange::MoreEntries);
        } else if is_set != (kind == SequenceKind::Set) {
            self.add_change(if is_set {
                ShapeChange::ListToSet
            } else {
                ShapeChange::OtherType
            });
        }
        let pairs = shapes.iter().zip(elements);
        let lasting: Box<[_]> = pairs
            .map(|(shape, value)| self.lasting_parts(shape, value))
            .collect();
        if elements.len() == shapes.len() {
            OutputShape::Sequence(kind, lasting)
        } else {
            OutputShape::Unknown
        }
    }

    fn lasting_entries(
        &mut self,
        shapes: &[(KeyHash, OutputShape)],
        planned: &Value,
    ) -> OutputShape {
        let mut values: BTreeMap<_, _> = planned
            .entries()
            .iter()
            .map(|it| (KeyHash::new(&it.key), &it.value))
            .collect();
        let has_all_keys = !matches!(&planned.data, ValueData::Partial(it) if !it.all_keys_known());
        let kept = shapes.iter().filter(|(key, _)| values.contains_key(key));
        let loss = if kept.count() < values.len() {
            ShapeChange::OtherKeys
        } else {
            ShapeChange::FewerKeys
        };
        let mut lasting = Vec::new();
        for (key, shape) in shapes {
            let parts = match values.remove(key) {
                Some(value) => self.lasting_parts(shape, value),
                None if has_all_keys => {
                    self.lost_keys.push(*key);
                    self.add_change(loss)
                }
                None => {
                    self.has_unknown_keys = true;
                    OutputShape::Unknown
                }
            };
            lasting.push((*key, parts));
        }
        for key in values.into_keys() {
            lasting.push((key, self.add_change(ShapeChange::MoreEntries)));
        }
        OutputShape::keyed(lasting)
    }

    /// Records a difference. Returns the unknown shape, since nothing of the changed part is
    /// preserved.
    fn add_change(&mut self, change: ShapeChange) -> OutputShape {
        self.change = Some(self.change.map_or(change, |earlier| earlier.min(change)));
        OutputShape::Unknown
    }
}
