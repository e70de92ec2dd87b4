//! Evaluates nested blocks, including `dynamic` ones, to the list of objects that the provider
//! receives. Other code can then read nested blocks the same way as arguments.
//!
//! ```hcl
//! resource "aws_security_group" "web" {
//!   dynamic "ingress" {
//!     for_each = [80, 443]
//!     content { from_port = ingress.value }
//!   }
//! }
//! ```
//!
//! `ingress` evaluates to `[{ from_port = 80 }, { from_port = 443 }]`, just as if two blocks had
//! been written out.

use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::{Type, Value, ValueData, ValueEntry};
use gantrycd_language::syntax::{Body, ExpressionKind, NestedBlock};

use super::scope::EvaluationScope;
use super::{BlockInstance, Evaluation};

impl Evaluation<'_> {
    /// Evaluates the value at a path such as `metadata.name`. The result is unknown if a step along
    /// the path matches several nested blocks.
    pub(crate) fn argument_at(&self, instance: &BlockInstance, path: &str) -> Value {
        let mut steps = path.split('.');
        let argument = self.argument_or_blocks(instance, steps.next().unwrap_or_default());
        steps.fold(argument, |outer, name| {
            let object = match outer.elements() {
                [block] => block,
                _ => &outer,
            };
            let inner = match (&object.data, object.entry_value(name)) {
                (_, Some(value)) => value.clone(),
                (ValueData::Null(_) | ValueData::Object(_) | ValueData::Map(..), None) => {
                    Value::null(Type::Unknown)
                }
                (_, None) => Value::unknown(),
            };
            inner.with_marks(outer.marks).with_marks(object.marks)
        })
    }

    /// Like [`Self::argument_or_blocks`], but without the nested arguments and map entries that
    /// `ignore_changes` covers.
    pub(crate) fn argument_without_ignored(&self, instance: &BlockInstance, name: &str) -> Value {
        let value = self.argument_or_blocks(instance, name);
        if !instance.block.may_ignore_part_of(name) {
            return value;
        }
        remove_ignored(instance.block, &[name], &value)
    }

    /// Evaluates an argument, or the nested blocks of that type as a tuple of objects. The result
    /// is null if there is neither, which includes a `dynamic` block that generates nothing.
    pub(crate) fn argument_or_blocks(&self, instance: &BlockInstance, name: &str) -> Value {
        let block = instance.block;
        if let Some(argument) = block.attribute(name) {
            return self.evaluate(instance.module_instance, &instance.repetition, argument);
        }
        if !block.is_complete() {
            return Value::unknown();
        }
        // Most arguments aren't set, and this check is faster than searching for nested blocks.
        if !block.contains_word(name) {
            return Value::null(Type::Unknown);
        }
        let mut objects = Vec::new();
        for (file, nested) in block
            .blocks(name)
            .into_iter()
            .chain(block.dynamic_blocks(name))
        {
            if self
                .scope(instance, file)
                .add_objects(&nested, &mut objects)
                .is_none()
            {
                return Value::unknown();
            }
        }
        if objects.is_empty() {
            Value::null(Type::Unknown)
        } else {
            Value::tuple(objects)
        }
    }
}

/// Removes the parts that `block` ignores from its `value` at `path`.
fn remove_ignored(block: &MergedBlock, path: &[&str], value: &Value) -> Value {
    let elements = value.elements().iter();
    let elements = elements.map(|element| remove_ignored(block, path, element));
    let entries = value.entries().iter().filter_map(|entry| {
        let path = [path, &[&entry.key]].concat();
        let is_kept = !block.may_ignore_at(path.iter().copied());
        is_kept.then(|| ValueEntry::new(&entry.key, remove_ignored(block, &path, &entry.value)))
    });
    let rest = match &value.data {
        ValueData::Tuple(_) | ValueData::List(..) => Value::tuple(Vec::from_iter(elements)),
        ValueData::Object(_) | ValueData::Map(..) => Value::object(entries.collect()),
        ValueData::Partial(partial) => Value::partial(entries.collect(), !partial.all_keys_known()),
        _ => return value.clone(),
    };
    rest.with_marks(value.marks)
}

impl EvaluationScope<'_> {
    /// Adds one object for a static nested block, or one for each block that a `dynamic` block
    /// generates. Returns `None` if their number is unknown.
    fn add_objects(&self, block: &NestedBlock, objects: &mut Vec<Value>) -> Option<()> {
        if !block.is_dynamic() {
            objects.push(self.body_object(&block.body));
            return Some(());
        }
        let content = &block.body.blocks("content").next()?.body;
        for iterator in self.iterators(&block.body, block.effective_keyword())? {
            let scope = EvaluationScope {
                loop_variables: &[self.loop_variables, &[iterator]].concat(),
                ..*self
            };
            objects.push(scope.body_object(content));
        }
        Some(())
    }

    /// Returns the value of a `dynamic` block's iterator for each block that it generates, or
    /// `None` if they are unknown.
    pub(super) fn iterators(&self, dynamic: &Body, keyword: &str) -> Option<Vec<ValueEntry>> {
        let each = self
            .evaluation
            .evaluate_in(self, dynamic.attribute("for_each")?);
        let name = match dynamic.attribute("iterator").map(|it| &it.kind) {
            None => keyword,
            Some(ExpressionKind::Variable(name)) => name,
            Some(_) => return None,
        };
        let iterator = |key: Value, value: &Value| {
            let entries = vec![
                ValueEntry::new("key", key),
                ValueEntry::new("value", value.clone()),
            ];
            ValueEntry::new(name, Value::object(entries).with_marks(each.marks))
        };
        let elements = each.elements().iter();
        Some(match &each.data {
            _ if !dynamic.errors.is_empty() => return None,
            ValueData::Set(..) => elements.map(|it| iterator(it.clone(), it)).collect(),
            ValueData::Tuple(_) | ValueData::List(..) => (0..)
                .zip(elements)
                .map(|(index, element)| iterator(Value::integer(index), element))
                .collect(),
            ValueData::Partial(partial) if !partial.all_keys_known() => return None,
            ValueData::Object(_) | ValueData::Map(..) | ValueData::Partial(_) => each
                .entries()
                .iter()
                .map(|entry| iterator(Value::text(&entry.key), &entry.value))
                .collect(),
            ValueData::Null(_) => Vec::new(),
            _ if each.is_untyped_empty_sequence() => Vec::new(),
            _ => return None,
        })
    }

    fn body_object(&self, body: &Body) -> Value {
        if !body.errors.is_empty() {
            return Value::unknown();
        }
        let arguments = body.attributes.iter().map(|attribute| {
            let value = self.evaluation.evaluate_in(self, &attribute.value);
            ValueEntry::new(&attribute.name.text, value)
        });
        let mut entries: Vec<_> = arguments.collect();
        let mut keywords: Vec<_> = body
            .blocks
            .iter()
            .map(|it| it.effective_keyword())
            .collect();
        keywords.sort_unstable();
        keywords.dedup();
        for keyword in keywords {
            let mut objects = Vec::new();
            let value = body
                .blocks
                .iter()
                .filter(|block| block.effective_keyword() == keyword)
                .try_for_each(|block| self.add_objects(block, &mut objects))
                .map_or_else(Value::unknown, |()| Value::tuple(objects));
            entries.push(ValueEntry::new(keyword, value));
        }
        Value::object(entries)
    }
}
