//! A pair of old and new values, such as a stack before and after an edit. The named fields make
//! the two harder to swap by accident than separate arguments or a tuple.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Versions<T> {
    pub old: T,
    pub new: T,
}

impl<T> Versions<T> {
    /// Applies `function` to both versions, starting with the old one.
    pub fn map<U>(self, mut function: impl FnMut(T) -> U) -> Versions<U> {
        Versions {
            old: function(self.old),
            new: function(self.new),
        }
    }
}
