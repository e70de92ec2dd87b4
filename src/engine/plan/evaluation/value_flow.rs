//! Describes the way from a source to the argument that gets its value.
//!
//! In `{ vpc = aws_vpc.main.id }`, the id certainly arrives under the key `vpc`. In
//! `var.is_new ? aws_vpc.main.id : null` with an unknown variable, it may not arrive at all.

use std::rc::Rc;

use gantrycd_identity::InstanceKey;

#[derive(Clone, Default)]
pub(crate) struct Flow {
    /// The keys of the objects and lists that are written around the source, the outermost first.
    pub keys: Vec<InstanceKey>,
    /// The number of `keys` outside of the first expression that builds a new shape.
    reshaped_at: Option<usize>,
    /// Set if only a part of the source arrives, as in `split(",", a)[0]`. It has the known keys.
    pub selection: Option<Vec<InstanceKey>>,
    /// Whether the argument may get another value in its place.
    pub is_uncertain: bool,
    /// Whether a template file gets the source. It may take only a part of it.
    pub is_in_template: bool,
    /// The text of a template file, if the next key is one of its variables.
    template: Option<Rc<str>>,
}

impl Flow {
    /// The keys that lead to the source in the value of the argument, as far as they are known.
    pub(crate) fn position(&self) -> &[InstanceKey] {
        self.reshaped_at
            .and_then(|end| self.keys.get(..end))
            .unwrap_or(&self.keys)
    }

    /// The way from an entry or an element. `None` stands for an unknown key.
    pub(super) fn below(&self, key: Option<InstanceKey>) -> Self {
        let mut flow = if key.is_some() {
            self.clone()
        } else {
            self.reshaped()
        };
        if let (Some(text), Some(InstanceKey::Name(variable))) = (flow.template.take(), &key) {
            // Several templates often share one map of variables.
            flow.is_uncertain |= !text.contains(variable.as_str());
        }
        flow.keys.extend(key);
        // The selection may take another entry.
        flow.is_uncertain |= self.selection.is_some();
        flow
    }

    /// The way through an expression that builds a new shape, such as `flatten`.
    pub(super) fn reshaped(&self) -> Self {
        Self {
            reshaped_at: Some(self.position().len()),
            ..self.clone()
        }
    }

    /// The way from the collection of a loop that keeps the keys, but builds new values.
    pub(super) fn reshaped_below_keys(&self) -> Self {
        Self {
            reshaped_at: self.reshaped_at.or(Some(self.keys.len() + 1)),
            ..self.clone()
        }
    }

    /// The way through an expression that takes only a part of its operand, such as `slice`.
    pub(super) fn selected(&self, keys: &[InstanceKey]) -> Self {
        let mut flow = self.reshaped();
        flow.selection
            .get_or_insert_default()
            .extend_from_slice(keys);
        flow
    }

    /// The way from the variables of a template file. `text` is `None` if that cannot be read.
    pub(super) fn through_template(&self, text: Option<&str>) -> Self {
        Self {
            is_in_template: true,
            template: text.map(Rc::from),
            ..self.reshaped()
        }
    }

    pub(super) fn uncertain(&self) -> Self {
        Self {
            is_uncertain: true,
            ..self.clone()
        }
    }
}
