//! A pair of old and new values, such as a stack before and after an edit. The named fields make
//! the two harder to swap by accident than separate arguments or a tuple.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Versions<T> {
    pub old: T,
    pub new: T,
}

impl<T> Versions<T> {
    pub fn as_ref(&self) -> Versions<&T> {
        Versions {
            old: &self.old,
            new: &self.new,
        }
    }

    pub fn zip<U>(self, other: Versions<U>) -> Versions<(T, U)> {
        Versions {
            old: (self.old, other.old),
            new: (self.new, other.new),
        }
    }

    /// Applies `function` to both versions, starting with the old one.
    pub fn map<U>(self, mut function: impl FnMut(T) -> U) -> Versions<U> {
        Versions {
            old: function(self.old),
            new: function(self.new),
        }
    }
}
