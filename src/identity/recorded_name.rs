//! Compares the names in the id of a row with the arguments of its block.

use smallvec::SmallVec;

use crate::language::eval::{TextPattern, Value};

pub(crate) type RecordedNames<'a> = SmallVec<[RecordedName<'a>; 2]>;

/// The value that an argument had in the last apply, as the id of the object spells it.
pub(crate) struct RecordedName<'a> {
    pub argument: &'static str,
    pub(super) text: &'a str,
    pub(super) spelling: &'static dyn NameSpelling,
}

/// The way in which a provider writes an argument into an id.
pub(super) trait NameSpelling {
    /// Whether a value certainly gives another name than the recorded one.
    fn differs(&self, recorded: &str, value: &Value) -> bool;

    /// Whether every value with this pattern certainly gives another name.
    fn excludes(&self, recorded: &str, pattern: TextPattern) -> bool;
}

impl RecordedName<'_> {
    /// Whether a value of the argument certainly gives another name.
    pub(crate) fn differs_from(&self, value: &Value) -> bool {
        self.spelling.differs(self.text, value)
    }

    /// Whether every value with this pattern certainly gives another name.
    pub(crate) fn is_excluded_by(&self, pattern: TextPattern) -> bool {
        match pattern.as_whole_text() {
            Some(text) => text != self.text && self.differs_from(&Value::text(text)),
            None => self.spelling.excludes(self.text, pattern),
        }
    }
}
