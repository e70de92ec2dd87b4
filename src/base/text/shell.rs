//! Quotes names for the commands that messages suggest.

use std::borrow::Cow;

/// Quotes a name so that a POSIX shell reads it as a single argument: `'shared services'`.
pub fn shell_word(name: &str) -> Cow<'_, str> {
    // Quoting only fails for a NUL byte, which no path or revision can contain.
    shlex::try_quote(name).unwrap_or(Cow::Borrowed("''"))
}
