//! Two versions of one thing, such as a stack before and after an edit.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Versions<T> {
    pub old: T,
    pub new: T,
}

impl<T> Versions<T> {
    /// Applies a function to the old version, and then to the new one.
    pub fn map<U>(self, mut function: impl FnMut(T) -> U) -> Versions<U> {
        Versions {
            old: function(self.old),
            new: function(self.new),
        }
    }
}
