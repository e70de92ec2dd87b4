//! Describes how a value travels from its source, such as another resource's ID, to the argument
//! that uses it. The search in `value_sources` builds a [`Flow`] as it descends into an expression,
//! so that callers can tell where in the argument a dependency ends up and how certain it is.
//!
//! In `{ vpc = aws_vpc.main.id }`, the ID definitely ends up under the key `vpc`. In
//! `var.is_new ? aws_vpc.main.id : null` with an unknown variable, it may not be used at all.

use std::rc::Rc;

use gantrycd_identity::InstanceKey;

#[derive(Clone, Default)]
pub(crate) struct Flow {
    /// The keys of the object and list literals that enclose the source, outermost first.
    pub keys: Vec<InstanceKey>,
    /// The number of `keys` that lie outside the first reshaping expression, such as `flatten`.
    /// Later keys don't describe the argument's final value.
    reshaped_at: Option<usize>,
    /// Set if only part of the source is used, as in `split(",", a)[0]`. Holds the selecting keys
    /// that are known.
    pub selection: Option<Vec<InstanceKey>>,
    /// Whether the argument may end up with another value instead of the source.
    pub is_uncertain: bool,
    /// Whether the source is passed to a template file, which may use just part of it.
    pub is_in_template: bool,
    /// The contents of a template file, set while the next key names one of the template's
    /// variables.
    template: Option<Rc<str>>,
}

impl Flow {
    /// The known prefix of the keys that lead to the source within the argument's value.
    pub(crate) fn position(&self) -> &[InstanceKey] {
        self.reshaped_at
            .and_then(|end| self.keys.get(..end))
            .unwrap_or(&self.keys)
    }

    /// The known prefix of the source's path in a resource, as `ignore_changes` would name it. It
    /// omits list indices, and the `content` of `dynamic` blocks.
    pub(crate) fn path_in<'a>(
        &'a self,
        argument: &'a str,
    ) -> impl Iterator<Item = &'a str> + Clone {
        let names = self.position().iter().filter_map(|key| match key {
            InstanceKey::Name(name) if name != "content" => Some(name.as_str()),
            InstanceKey::Name(_) | InstanceKey::Index(_) => None,
        });
        [argument].into_iter().chain(names)
    }

    /// Descends into an object entry or list element. `key` is `None` if it is unknown.
    pub(super) fn below(&self, key: Option<InstanceKey>) -> Self {
        let mut flow = if key.is_some() {
            self.clone()
        } else {
            self.reshaped()
        };
        if let (Some(text), Some(InstanceKey::Name(variable))) = (flow.template.take(), &key) {
            // Templates often share one map of variables, so this template may not use the
            // variable.
            flow.is_uncertain |= !text.contains(variable.as_str());
        }
        flow.keys.extend(key);
        // An enclosing selection may pick a different entry.
        flow.is_uncertain |= self.selection.is_some();
        flow
    }

    /// Descends through an expression that changes the value's structure, such as `flatten`.
    pub(super) fn reshaped(&self) -> Self {
        Self {
            reshaped_at: Some(self.position().len()),
            ..self.clone()
        }
    }

    /// Descends into the collection of a `for` expression that keeps the keys but builds new
    /// values.
    pub(super) fn reshaped_below_keys(&self) -> Self {
        Self {
            reshaped_at: self.reshaped_at.or(Some(self.keys.len() + 1)),
            ..self.clone()
        }
    }

    /// Descends through an expression that selects part of its operand, such as `slice`.
    pub(super) fn selected(&self, keys: &[InstanceKey]) -> Self {
        let mut flow = self.reshaped();
        flow.selection
            .get_or_insert_default()
            .extend_from_slice(keys);
        flow
    }

    /// Descends into the variables passed to `templatefile`. `text` is the template's contents, or
    /// `None` if it can't be read.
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
