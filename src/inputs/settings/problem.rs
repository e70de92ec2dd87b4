//! A mistake in settings, and its correction.

use gantrycd_base::text::nearest::nearest;
use gantrycd_base::text::{Source, Span, capitalize, end_sentence};
use gantrycd_language::syntax::string_literal;

/// A mistake in the settings. Its texts have no full stop.
#[derive(Debug)]
pub struct SettingsProblem {
    /// The text to underline.
    pub span: Span,
    pub title: String,
    /// Details of the mistake.
    pub label: Option<String>,
    /// Says which settings are lost, if the other settings count.
    pub consequence: &'static str,
    /// Tells the user what to do.
    pub help: Option<String>,
    /// The first declaration of something that is declared twice.
    pub first_declaration: Option<Span>,
    /// The correction, if there is only one.
    pub fix: Option<SettingsFix>,
}

/// A correction in a settings file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SettingsFix {
    /// What it does.
    pub title: String,
    /// The text to replace.
    pub span: Span,
    /// The text to insert.
    pub new_text: String,
    /// Whether the user can have meant nothing else.
    pub is_safe: bool,
}

/// Whether a misspelt word is in quotes, and whether it has to be.
#[derive(Clone, Copy)]
pub(super) enum Quotes {
    None,
    Present,
    Missing,
}

impl SettingsProblem {
    /// A mistake in the first line of `span`.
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

    /// Adds the known word that the user probably meant.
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
        // The word of a heredoc or an alias differs from the underlined text.
        let is_replaceable = near.is_only && source.slice(self.span) == word;
        self.fix = is_replaceable.then(|| SettingsFix {
            title: format!("Change `{word}` to `{new_text}`"),
            span: self.span,
            new_text,
            is_safe: true,
        });
    }

    /// The label and the help, as one text.
    pub fn details(&self) -> String {
        let parts = self.label.iter().chain(&self.help);
        parts.map(String::as_str).collect::<Vec<_>>().join(": ")
    }

    /// The mistake and its consequence, as two sentences.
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
    /// Writes `$${` for the `${` at byte `start`.
    pub(crate) fn escape_template(start: usize, is_safe: bool) -> Self {
        Self {
            title: "Escape `${` as `$${`".to_owned(),
            span: Span::empty_at(start),
            new_text: "$".to_owned(),
            is_safe,
        }
    }
}
