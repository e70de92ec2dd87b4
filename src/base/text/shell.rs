//! Quotes arguments in the shell commands that our messages suggest, so that they can be pasted
//! safely even if a path contains spaces or special characters.

use std::borrow::Cow;

/// Quotes a name so that a POSIX shell reads it as a single argument: `'shared services'`.
pub fn shell_word(name: &str) -> Cow<'_, str> {
    // Quoting only fails for a NUL byte, which no path or revision can contain.
    shlex::try_quote(name).unwrap_or(Cow::Borrowed("''"))
}
