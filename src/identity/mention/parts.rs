//! Describes the parts of an object that have their own ID and can be removed by an in-place
//! update.
//!
//! For example, setting `stream_enabled = false` on a DynamoDB table keeps the table, but breaks
//! any stack that uses the stream's ARN. The same goes for deleting one of its
//! `global_secondary_index` blocks.

use gantrycd_language::eval::Value;
use serde::Deserialize;

use super::{IdHash, NameForm, OwnName, hash_whole_id};

/// One element of a type's `parts` in `types.json`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, untagged)]
pub enum ObjectPart {
    /// A part that exists while the argument `switch` is true. The attribute named by `id` holds
    /// its ID.
    Switched { switch: Box<str>, id: Box<str> },
    /// One part per nested block, named by the attribute at the path `names`. A part's ID consists
    /// of the object's ID, `separator` and the part's name.
    Named {
        names: Box<str>,
        separator: Box<str>,
    },
}

impl ObjectPart {
    /// Returns the path of the argument that determines which parts exist.
    pub fn argument(&self) -> &str {
        match self {
            Self::Switched { switch: path, .. } | Self::Named { names: path, .. } => path,
        }
    }

    /// Returns the path of the attribute to read from the state, which holds the part's ID or name.
    pub fn attribute(&self) -> &str {
        match self {
            Self::Switched { id: path, .. } | Self::Named { names: path, .. } => path,
        }
    }

    /// Returns the ID of a part found in the state. `text` is a value of [`Self::attribute`].
    pub fn read(&self, object_id: &str, text: &str) -> Option<OwnName> {
        Some(OwnName {
            id: self.hash(object_id, text)?,
            path: self.argument().into(),
            form: NameForm::Generated,
            parent: None,
        })
    }

    fn hash(&self, object_id: &str, text: &str) -> Option<IdHash> {
        match self {
            Self::Switched { .. } => hash_whole_id(text),
            Self::Named { separator, .. } => {
                hash_whole_id(&[object_id, &**separator, text].concat())
            }
        }
    }

    /// Whether the part with the ID `part` is certain to be gone once the top-level argument is set
    /// to `value`.
    pub fn is_removed(&self, object_id: &str, part: IdHash, value: &Value) -> bool {
        let Self::Named { names, .. } = self else {
            return value.is_null() || value.as_bool() == Some(false);
        };
        let key = names.rsplit('.').next().unwrap_or(names);
        let is_other = |block: &Value| match block.entry_value(key).and_then(Value::as_text) {
            Some(name) => self.hash(object_id, name) != Some(part),
            None => false,
        };
        // If there are no blocks at all, the parts may be managed by separate resources.
        value.is_known() && !value.elements().is_empty() && value.elements().iter().all(is_other)
    }
}
