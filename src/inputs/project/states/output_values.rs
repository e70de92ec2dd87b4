//! Rebuilds a stack's output values, so that downstream stacks can be evaluated against them.
//!
//! Outputs can contain secrets, so we only keep their *shape*: the structure of the value, plus
//! references to the [rows](gantrycd_identity::StateRow) whose ID or name it contains. When a shape
//! is converted back, those references become known strings, and other strings, numbers and
//! booleans become unknown values.

use gantrycd_identity::StateRow;
use gantrycd_language::eval::{Children, Type, Value, ValueData, ValueEntry};

use crate::state::{
    OutputShape, OutputShapes, PlannedShape, RecordedRows, RowReference, SequenceKind,
};

impl OutputShapes {
    /// Builds the `outputs` object that a consumer sees. It is partial, because the stack may have
    /// more outputs. See [`OutputShape::to_value`].
    pub fn to_value(&self, rows: &RecordedRows, keeps_sets: bool) -> Value {
        let entries = self.iter();
        let entries =
            entries.map(|(name, it)| ValueEntry::new(name, it.to_value(rows, keeps_sets)));
        Value::partial(entries.collect(), true)
    }

    /// Builds the `outputs` object that a consumer sees. Where an output holds the address of a
    /// cluster or server, `to_address` supplies the value from that resource's row.
    pub(super) fn to_value_with_addresses(
        &self,
        rows: &RecordedRows,
        to_address: &dyn Fn(&StateRow) -> Option<Value>,
    ) -> Value {
        let to_text = |reference: &RowReference| {
            if reference.is_address() {
                return to_address(&rows.get(reference.row)?.row);
            }
            reference.text(rows).map(Value::text)
        };
        let entries = self
            .iter()
            .map(|(name, it)| ValueEntry::new(name, it.convert(&to_text, true)));
        Value::partial(entries.collect(), true)
    }
}

impl OutputShape {
    /// Builds the value that a consumer sees. Unless `keeps_sets` is true, sets become lists, as
    /// they do when passed through JSON.
    pub fn to_value(&self, rows: &RecordedRows, keeps_sets: bool) -> Value {
        self.convert(&|row| row.text(rows).map(Value::text), keeps_sets)
    }

    fn convert(&self, to_text: &dyn Fn(&RowReference) -> Option<Value>, keeps_sets: bool) -> Value {
        let to_value = |shape: &Self| shape.convert(to_text, keeps_sets);
        match self {
            Self::Reference(row) => to_text(row).unwrap_or_else(|| self.to_leaf()),
            Self::Sequence(SequenceKind::Set, shapes) if !keeps_sets => {
                to_sequence(SequenceKind::List, shapes.iter().map(to_value).collect())
            }
            Self::Sequence(kind, shapes) => {
                to_sequence(*kind, shapes.iter().map(to_value).collect())
            }
            Self::Keyed(entries) => {
                Value::with_hashed_keys(entries.iter().map(|(hash, it)| (*hash, to_value(it))))
            }
            _ => self.to_leaf(),
        }
    }
}

impl PlannedShape {
    pub fn to_planned_value(&self) -> Value {
        match self {
            Self::Sequence(kind, shapes) => {
                to_sequence(*kind, shapes.iter().map(Self::to_planned_value).collect())
            }
            Self::Keyed(entries) => {
                let entries = entries
                    .iter()
                    .map(|(key, it)| ValueEntry::new(key, it.to_planned_value()));
                Value::partial(entries.collect(), false)
            }
            _ => self.to_leaf(),
        }
    }
}

impl<Key> OutputShape<Key> {
    /// Converts the shape to null or to an unknown value, keeping the type if it is primitive.
    fn to_leaf(&self) -> Value {
        match self {
            Self::Null => Value::null(Type::Unknown),
            Self::Bool => Value::unknown_of(Type::Bool),
            Self::Number => Value::unknown_of(Type::Number),
            Self::Text | Self::Reference(_) => Value::unknown_of(Type::Text),
            Self::Unknown | Self::Sequence(..) | Self::Keyed(_) => Value::unknown(),
        }
    }
}

fn to_sequence(kind: SequenceKind, elements: Children<Value>) -> Value {
    let is_text = |element: &Value| element.is_primitive() && element.ty() == Type::Text;
    let ty = if !elements.is_empty() && elements.iter().all(is_text) {
        Type::Text
    } else {
        Type::Unknown
    };
    Value::from(match kind {
        SequenceKind::Tuple => ValueData::Tuple(elements),
        SequenceKind::List => ValueData::List(ty, elements),
        SequenceKind::Set => ValueData::Set(ty, elements),
        SequenceKind::Unknown => ValueData::List(Type::Unknown, elements),
    })
}
