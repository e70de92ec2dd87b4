//! A small, copyable identifier for a stack.
//!
//! IDs are interned names rather than indices into a list, so they remain valid when stacks are
//! added or removed and can be cached between runs. Stacks from other repositories, which we know
//! through the organization index, have IDs too.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash, Hasher};

use gantrycd_base::text::{describe_root_stack, describe_stack, stack_label};
use internment::Intern;
use serde::{Deserialize, Serialize};

/// Identifies a stack. An ID is stable across processes and when other stacks are added or removed.
/// IDs are ordered by name.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StackId(Intern<NumberedName>);

#[derive(PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct NumberedName {
    name: Box<str>,
    /// Distinguishes stacks with the same name, such as the directory `a` and the file `a.tfstate`.
    number: u32,
    /// The precomputed hash of `name` and `number`.
    hash: u64,
}

/// The bit that is set in `number` for a stack in another repository.
const ELSEWHERE: u32 = 1 << 31;

impl StackId {
    /// Returns the ID of the first stack called `name`.
    pub fn new(name: &str) -> Self {
        Self::numbered(name, 0)
    }

    /// Returns the ID of a stack in another repository. `number` distinguishes stacks with the same
    /// name.
    pub fn elsewhere(name: &str, number: u32) -> Self {
        Self::numbered(name, number | ELSEWHERE)
    }

    /// Whether the stack is in another repository. We only know the facts published about such a
    /// stack, and it doesn't appear in a snapshot's list of stacks.
    pub fn is_elsewhere(self) -> bool {
        self.0.number & ELSEWHERE != 0
    }

    /// Returns the ID for the next stack with the same name.
    pub(super) fn next_with_same_name(self) -> Self {
        Self::numbered(self.name(), self.0.number + 1)
    }

    fn numbered(name: &str, number: u32) -> Self {
        let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one((name, number));
        let name = name.into();
        Self(Intern::new(NumberedName { name, number, hash }))
    }

    /// Returns the exact name, for use in commands, settings, JSON and hashes.
    pub fn name(self) -> &'static str {
        &self.0.as_ref().name
    }

    /// Returns the unquoted name for display on its own, such as in a tree or table.
    pub fn label(self) -> String {
        stack_label(self.name())
    }

    /// Describes the stack as deleted: ``the deleted stack `live/web` ``, or `the deleted root
    /// stack`.
    pub fn describe_deleted(self) -> String {
        match describe_root_stack(self.name()) {
            Some(words) => words.replacen("root", "deleted root", 1),
            None => format!("the deleted {self}"),
        }
    }
}

/// The hashed value is the same in every process, so an ID can be part of a cache key.
impl Hash for StackId {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.0.hash);
    }
}

impl Ord for StackId {
    fn cmp(&self, other: &Self) -> Ordering {
        // IDs are interned, so a pointer comparison detects equality without comparing the names.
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
