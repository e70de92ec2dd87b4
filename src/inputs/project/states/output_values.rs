//! Turns the shapes of outputs into the values that a reader evaluates.

use gantrycd_identity::StateRow;
use gantrycd_language::eval::{Children, Type, Value, ValueData, ValueEntry};

use crate::state::{
    OutputShape, OutputShapes, PlannedShape, RecordedRows, RowReference, SequenceKind,
};

impl OutputShapes {
    /// The object that a reader gets. It may have further outputs. See [`OutputShape::to_value`].
    pub fn to_value(&self, rows: &RecordedRows, keeps_sets: bool) -> Value {
        let entries = self.iter();
        let entries =
            entries.map(|(name, it)| ValueEntry::new(name, it.to_value(rows, keeps_sets)));
        Value::partial(entries.collect(), true)
    }

    /// Builds the object that a reader gets, with the value that `to_address` gives for the row
    /// behind each address.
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
    /// The value that a reader gets. Without `keeps_sets`, a set arrives as a list, as in JSON.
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
    /// Converts the shape to null, or to an unknown value of its type.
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
