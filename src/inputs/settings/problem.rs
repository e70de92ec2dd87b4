//! Describes a mistake in the settings, such as a misspelled key, along with an optional fix.
//!
//! A mistake doesn't invalidate the other settings, so each one also says what is ignored as a
//! result. Mistakes in a file become findings, while those in the editor's settings are shown as a
//! plain message.

use gantrycd_base::text::nearest::nearest;
use gantrycd_base::text::{Source, Span, capitalize, end_sentence};
use gantrycd_language::syntax::string_literal;

/// A mistake in the settings. Its messages don't end in a period.
#[derive(Debug)]
pub struct SettingsProblem {
    /// The source range to underline.
    pub span: Span,
    pub title: String,
    /// More detail, such as the expected and actual values.
    pub label: Option<String>,
    /// What happens as a result, such as "it is ignored", assuming that the other settings still
    /// apply.
    pub consequence: &'static str,
    /// What the user should do about the mistake.
    pub help: Option<String>,
    /// For a duplicate, the location of the first declaration.
    pub first_declaration: Option<Span>,
    /// An automatic fix, if the correction is unambiguous.
    pub fix: Option<SettingsFix>,
}

/// An edit that corrects a mistake in a settings file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SettingsFix {
    /// A user-facing description of the edit.
    pub title: String,
    /// The source range to replace.
    pub span: Span,
    /// The replacement text.
    pub new_text: String,
    /// Whether the edit is certain to be what the user meant.
    pub is_safe: bool,
}

/// How a misspelled word is quoted: `None` for a bare key, `Present` for a quoted string, and
/// `Missing` for a value that needs quotes but has none.
#[derive(Clone, Copy)]
pub(super) enum Quotes {
    None,
    Present,
    Missing,
}

impl SettingsProblem {
    /// Creates a problem that underlines the first line of `span`.
    pub(crate) fn new(source: &Source, span: Span, title: &str) -> Self {
        Self {
            span: source.first_line(span),
            title: title.to_owned(),
            label: None,
            consequence: "it is ignored",
            help: None,
            first_declaration: None,
            fix: None,
        }
    }

    /// Adds "did you mean" help if `word` resembles one of the `known` words, and a fix if the
    /// match is unambiguous.
    pub(super) fn suggest<'w>(
        &mut self,
        source: &Source,
        word: &str,
        known: impl IntoIterator<Item = &'w str>,
        quotes: Quotes,
    ) {
        let Some(near) = nearest(word, known) else {
            return;
        };
        let literal = string_literal(near.word);
        let (meant, new_text) = match quotes {
            Quotes::None => (format!("`{}`", near.word), near.word.to_owned()),
            Quotes::Present => (literal.clone(), literal[1..literal.len() - 1].to_owned()),
            Quotes::Missing => (literal.clone(), literal),
        };
        self.help = Some(format!("did you mean {meant}?"));
        // For a heredoc or a YAML alias, the underlined text isn't the word itself.
        let is_replaceable = near.is_only && source.slice(self.span) == word;
        self.fix = is_replaceable.then(|| SettingsFix {
            title: format!("Change `{word}` to `{new_text}`"),
            span: self.span,
            new_text,
            is_safe: true,
        });
    }

    /// Joins the label and the help into one string.
    pub fn details(&self) -> String {
        let parts = self.label.iter().chain(&self.help);
        parts.map(String::as_str).collect::<Vec<_>>().join(": ")
    }

    /// Formats the mistake and its consequence as two sentences.
    pub(super) fn message(&self) -> String {
        let mistake = match self.details().as_str() {
            "" => self.title.clone(),
            details => format!("{}: {details}", self.title),
        };
        let consequence = capitalize(self.consequence);
        format!("{} {consequence}.", end_sentence(mistake))
    }
}

impl SettingsFix {
    /// Creates a fix that escapes the `${` at byte offset `start` as `$${`.
    pub(crate) fn escape_template(start: usize, is_safe: bool) -> Self {
        Self {
            title: "Escape `${` as `$${`".to_owned(),
            span: Span::empty_at(start),
            new_text: "$".to_owned(),
            is_safe,
        }
    }
}
