//! Builds the quick fix for a malformed realm that is computed by a template or function call. A
//! realm is a tag value that distinguishes objects with the same ID, and only certain characters
//! are allowed in it.
//!
//! ```hcl
//! resource "aws_sqs_queue" "jobs" {
//!   tags = { "gantrycd:resource-identity-realm" = "team/${var.who}" }
//! }
//! ```
//!
//! This realm is malformed whatever the value of `var.who`, so the fix replaces just the `/` with
//! `-`.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_identity::TagScheme;
use gantrycd_inputs::config::{ConfigFile, Module};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Call, Expression, ExpressionKind, TemplatePart, parse_expression};

use crate::fixes::realm_fix::{computed_realm_fix, realm_tags};
use crate::model::{Edit, Fix};

/// A character that isn't allowed in a realm, but appears in every value that an expression can
/// produce.
struct RefusedCharacter {
    character: char,
    /// Where the character is written. `None` if it can't be edited in place, as in a heredoc or a
    /// string with escape sequences.
    location: Option<Location>,
}

/// Finds the invalid characters in the literal parts of the expression at `location`.
fn find_refused(
    snapshot: &Snapshot,
    scheme: &TagScheme,
    location: &Location,
) -> Vec<RefusedCharacter> {
    let mut search = Search {
        scheme,
        is_lowercased: false,
        found: Vec::new(),
    };
    if let Some(file) = snapshot
        .file(&location.path)
        .filter(|it| it.syntax().is_some())
    {
        search.visit(file, &parse_expression(file.source(), location.span));
    }
    search.found
}

pub(super) fn is_refused(scheme: &TagScheme, character: char) -> bool {
    scheme.parse_realm(&character.to_string()).is_err()
}

struct Search<'a> {
    scheme: &'a TagScheme,
    /// Whether the search is inside a call to `lower`, where uppercase letters are harmless.
    is_lowercased: bool,
    found: Vec<RefusedCharacter>,
}

impl Search<'_> {
    fn visit(&mut self, file: &ConfigFile, expression: &Expression) {
        match &expression.kind {
            ExpressionKind::Template(template) => {
                for part in &template.parts {
                    match part {
                        TemplatePart::Literal(text, span) => self.add(file, text, *span),
                        TemplatePart::Interpolation(inner) => self.visit(file, inner),
                        TemplatePart::If(..) | TemplatePart::For(_) => {}
                    }
                }
            }
            ExpressionKind::Parenthesis(inner) => self.visit(file, inner),
            ExpressionKind::Call(call) => self.visit_call(file, call),
            _ => {}
        }
    }

    /// Searches the arguments of `lower`, `join` and `format`. Any other function, such as
    /// `replace`, may remove the character.
    fn visit_call(&mut self, file: &ConfigFile, call: &Call) {
        match (call.name.text.as_str(), &call.arguments[..]) {
            ("lower", [text]) => {
                let outer = std::mem::replace(&mut self.is_lowercased, true);
                self.visit(file, text);
                self.is_lowercased = outer;
            }
            ("join", [separator, list]) => {
                let ExpressionKind::Tuple(elements) = &list.kind else {
                    return;
                };
                if elements.len() > 1 {
                    self.visit(file, separator);
                }
                for element in elements {
                    self.visit(file, element);
                }
            }
            ("format", [format, ..]) => self.visit_format(file, format),
            _ => {}
        }
    }

    /// Searches the literal text of a format string, skipping verbs such as `%s` and `%03d`.
    fn visit_format(&mut self, file: &ConfigFile, format: &Expression) {
        let Some((text, span)) = format.literal() else {
            return;
        };
        let mut is_in_verb = false;
        for (offset, character) in text.char_indices() {
            if is_in_verb {
                is_in_verb = !character.is_ascii_alphabetic() && character != '%';
            } else if character == '%' {
                is_in_verb = true;
            } else {
                self.add_character(file, (text, span), offset, character);
            }
        }
    }

    fn add(&mut self, file: &ConfigFile, text: &str, span: Span) {
        for (offset, character) in text.char_indices() {
            self.add_character(file, (text, span), offset, character);
        }
    }

    fn add_character(
        &mut self,
        file: &ConfigFile,
        (text, span): (&str, Span),
        offset: usize,
        character: char,
    ) {
        let is_repaired = self.is_lowercased && character.is_ascii_uppercase();
        if is_repaired || !is_refused(self.scheme, character) {
            return;
        }
        let written = Span::new(offset, offset + character.len_utf8()).shifted(span.start);
        let is_verbatim = file.source().slice(span) == text && character != '\n';
        self.found.push(RefusedCharacter {
            character,
            location: is_verbatim.then(|| Location::new(&file.path, written)),
        });
    }
}

/// Builds a fix for the computed realm at `location`. Invalid characters are corrected in place
/// where possible. If some come from elsewhere, such as a variable, the fix wraps the tag's value
/// in `replace` instead.
pub(super) fn fix(snapshot: &Snapshot, scheme: &TagScheme, location: &Location) -> Option<Fix> {
    let refused = find_refused(snapshot, scheme, location);
    let tags = realm_tags(snapshot, &location.path);
    let tags = tags.filter(|tag| tag.origin().is_some_and(|it| it.location == *location));
    let mut is_explained = !refused.is_empty();
    for tag in tags {
        let Some(realm) = tag.partial_text().map(|it| String::from_iter(it.texts())) else {
            continue;
        };
        let corrected: String = realm.chars().map(|it| correct(scheme, it)).collect();
        // Replacing characters doesn't help if the realm is empty or too long.
        scheme.parse_realm(&corrected).ok()?;
        is_explained &= realm.chars().filter(|it| is_refused(scheme, *it)).count() == refused.len();
    }
    let edits = refused.iter().map(|refused| {
        Some(Edit::new(
            refused.location.clone()?,
            correct(scheme, refused.character),
        ))
    });
    let edits = if is_explained { edits.collect() } else { None };
    computed_realm_fix(snapshot, scheme, location, edits)
}

fn correct(scheme: &TagScheme, character: char) -> char {
    [character, character.to_ascii_lowercase()]
        .into_iter()
        .find(|it| !is_refused(scheme, *it))
        .unwrap_or('-')
}

/// Returns the module in which a file's `local.*` references are resolved.
pub(super) fn find_module<'a>(snapshot: &'a Snapshot, file: &ConfigFile) -> Option<&'a Module> {
    // A Terragrunt file has its own locals, separate from the module in the same directory.
    if snapshot.is_terragrunt_file(&file.path) {
        return None;
    }
    let node = snapshot.nodes_of_file(file).first()?;
    Some(&snapshot.module_node(*node).module)
}
