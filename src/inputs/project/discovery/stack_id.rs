//! The id of a stack.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash, Hasher};

use gantrycd_base::text::{describe_root_stack, describe_stack, stack_label};
use internment::Intern;
use serde::{Deserialize, Serialize};

/// Identifies a stack. It stays the same when other stacks are added or removed, and in another
/// process. Ids are ordered by name.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StackId(Intern<NumberedName>);

#[derive(PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct NumberedName {
    name: Box<str>,
    /// Keeps stacks with one name apart, such as the directory `a` and the file `a.tfstate`.
    number: u32,
    /// Stands for both.
    hash: u64,
}

/// Marks the number of a stack of another repository.
const ELSEWHERE: u32 = 1 << 31;

impl StackId {
    /// The id of the first stack with this name.
    pub fn new(name: &str) -> Self {
        Self::numbered(name, 0)
    }

    /// The id of a stack of another repository. `number` keeps equal names apart.
    pub fn elsewhere(name: &str, number: u32) -> Self {
        Self::numbered(name, number | ELSEWHERE)
    }

    /// Whether the stack is in another repository. Only its facts are known, and no snapshot lists it.
    pub fn is_elsewhere(self) -> bool {
        self.0.number & ELSEWHERE != 0
    }

    /// The id of the next stack with the same name.
    pub(super) fn next_with_same_name(self) -> Self {
        Self::numbered(self.name(), self.0.number + 1)
    }

    fn numbered(name: &str, number: u32) -> Self {
        let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one((name, number));
        let name = name.into();
        Self(Intern::new(NumberedName { name, number, hash }))
    }

    /// The exact name, for commands, settings, JSON and hashes.
    pub fn name(self) -> &'static str {
        &self.0.as_ref().name
    }

    /// The unquoted name, for places where it stands alone, such as a tree or a table.
    pub fn label(self) -> String {
        stack_label(self.name())
    }

    /// ``the deleted stack `live/web` ``, or `the deleted root stack`.
    pub fn describe_deleted(self) -> String {
        match describe_root_stack(self.name()) {
            Some(words) => words.replacen("root", "deleted root", 1),
            None => format!("the deleted {self}"),
        }
    }
}

/// The hash is the same in every process, so that it can be part of a cache's key.
impl Hash for StackId {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.0.hash);
    }
}

impl Ord for StackId {
    fn cmp(&self, other: &Self) -> Ordering {
        // Equal ids have equal pointers, which saves the comparison of their names.
        if self == other {
            return Ordering::Equal;
        }
        self.0.cmp(&other.0)
    }
}

impl PartialOrd for StackId {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// The stack's [name](StackId::name), so that IDs can be passed to `describe_stacks`.
impl AsRef<str> for StackId {
    fn as_ref(&self) -> &str {
        self.name()
    }
}

/// Names the stack in a sentence: ``stack `live/web` ``, or `the root stack`.
impl fmt::Display for StackId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&describe_stack(self.name()))
    }
}

impl fmt::Debug for StackId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.name(), self.0.number)
    }
}
