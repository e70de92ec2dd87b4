//! Validates a provider file, the JSON file that describes how a provider's resources can conflict,
//! and reports the first error with its location.
//!
//! [`ProviderFile::check`] applies to every file. User-supplied files are restricted further,
//! because anyone who can open a pull request can add one. Parsed strings borrow from the file's
//! text, so an error is located by the memory address of the offending string.

use std::collections::BTreeMap;

use gantrycd_base::text::{Span, capitalize};

use crate::overlap::{MAX_ENTRY_PARTS, OverlapEffect, OverlapRole, OverlapRule};
use crate::provider::is_type_without_objects;
use crate::tables::load_all_rules;
use crate::template::{KeyInput, NormalForm, ValueTemplate};
use crate::{PlacementPart, ProviderRules};

use super::ProviderFile;

/// The normal forms allowed in user-supplied files. Others can select part of a value, which would
/// let findings reveal it piece by piece.
const USER_FORMS: [NormalForm; 8] = [
    NormalForm::ApiGroup,
    NormalForm::Dns,
    NormalForm::Hash,
    NormalForm::Last,
    NormalForm::Lower,
    NormalForm::NoDot,
    NormalForm::NoScheme,
    NormalForm::Path,
];

#[derive(Clone, Debug)]
pub struct FileMistake {
    pub span: Span,
    pub message: String,
}

/// The offending slice of the file's text, and the error message for it.
pub(super) type WrongWord = (&'static str, String);

type FirstMistake = Result<(), WrongWord>;

impl FileMistake {
    /// Locates an error by the position of `word` within `text`. Falls back to the start of the
    /// file if `word` isn't a slice of `text`.
    pub(super) fn at_word(text: &str, (word, message): WrongWord) -> Self {
        let span =
            (text.substr_range(word)).map_or(Span::empty_at(0), |it| Span::new(it.start, it.end));
        Self { span, message }
    }

    /// Converts a JSON parse error to a [`FileMistake`]. The parser reports the end of the
    /// offending value or key, so the span extends backward from there.
    pub(super) fn from_json(text: &str, error: &serde_json::Error) -> Self {
        let mut lines = text.split_inclusive('\n');
        let offset: usize = lines
            .by_ref()
            .take(error.line().saturating_sub(1))
            .map(str::len)
            .sum();
        let line = lines.next().unwrap_or_default().trim_end();
        let read = line.get(..error.column()).unwrap_or(line);
        let quote = read.strip_suffix('"').and_then(|it| it.rfind('"'));
        let start = quote.unwrap_or(read.len() - read.trim_start().len());
        let message = error.to_string();
        let message = message
            .rsplit_once(" at line ")
            .map_or(&*message, |(start, _)| start);
        Self {
            span: Span::new(offset + start, offset + read.len()),
            message: capitalize(&message.replace("a borrowed string", "a string")),
        }
    }
}

fn require(holds: bool, word: &'static str, message: &str) -> FirstMistake {
    if holds {
        Ok(())
    } else {
        Err((word, message.to_owned()))
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty()
        && text
            .bytes()
            .all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it))
}

impl ProviderFile {
    pub fn check(&self) -> FirstMistake {
        let name = self.provider;
        require(
            is_name(name) && !name.contains('_'),
            name,
            "`provider` must be the prefix of its resource types, up to the first `_`",
        )?;
        require(!self.sources.is_empty(), name, "`sources` is empty")?;
        for source in &self.sources {
            let is_valid =
                matches!(source.split('/').count(), 2 | 3) && *source == source.to_lowercase();
            require(
                is_valid,
                source,
                "A source must be `namespace/type` or `host/namespace/type`, in lowercase",
            )?;
        }
        let provider = ProviderRules::with_only_keys(name, &[]);
        let in_rules = self.rules.iter().flat_map(|rule| rule.types.names());
        for named in in_rules.chain(self.types.keys()).filter(|it| **it != "*") {
            require(
                provider.has_type(named),
                named,
                &format!("A type must start with `{name}_`"),
            )?;
        }
        self.rules
            .iter()
            .try_for_each(|rule| self.check_rule(rule))?;
        self.check_groups()?;
        self.check_hashes()
    }

    /// Returns the string to underline for an error in `rule`: its first type, or else the provider
    /// name.
    fn anchor(&self, rule: &OverlapRule) -> &'static str {
        rule.types.names().first().unwrap_or(&self.provider)
    }

    fn templates<'a>(&'a self, rule: &'a OverlapRule) -> impl Iterator<Item = &'a ValueTemplate> {
        let scope = rule.scope.and_then(|name| self.scopes.get(name));
        rule.key
            .iter()
            .chain(&rule.entry)
            .chain(scope.into_iter().flatten())
    }

    fn check_rule(&self, rule: &OverlapRule) -> FirstMistake {
        use OverlapEffect::{
            Adopts, AdoptsIfEqual, Breaks, Deletes, DeletesOrFails, Empty, Fails, Shares,
        };
        let at = self.anchor(rule);
        require(!rule.types.names().is_empty(), at, "A rule needs a `type`")?;
        match rule.scope {
            Some(scope) => require(
                self.scopes.contains_key(scope),
                scope,
                "This scope isn't defined in `scopes`",
            )?,
            None => require(
                !rule.key.is_empty(),
                at,
                "A rule needs a `key` or a `scope`",
            )?,
        }
        require(
            !rule.is_range,
            at,
            "A provider file can't compare ranges, because its values are hashed",
        )?;
        let is_list = rule.role == OverlapRole::List;
        require(
            rule.list.is_some() == is_list,
            at,
            "The `list` field is required for the `list` role, and not allowed for other roles",
        )?;
        require(
            rule.entry.len() <= MAX_ENTRY_PARTS,
            at,
            &format!("`entry` has more than {MAX_ENTRY_PARTS} parts"),
        )?;
        let (effects, names): (&[_], _) = match rule.role {
            OverlapRole::Slot => (
                &[Fails, Adopts, AdoptsIfEqual, Shares],
                "`fails`, `adopts`, `adopts-if-equal` or `shares`",
            ),
            OverlapRole::Reader => (&[Fails, Empty], "`fails` or `empty`"),
            _ => (
                &[Deletes, Fails, DeletesOrFails, Breaks],
                "`deletes`, `fails`, `deletes-or-fails` or `breaks`",
            ),
        };
        require(
            effects.contains(&rule.effect),
            at,
            &format!("For this role, `effect` must be {names}"),
        )?;
        self.templates(rule)
            .flat_map(ValueTemplate::inputs)
            .try_for_each(|(input, _)| match input {
                KeyInput::Attribute(path) | KeyInput::Written(path) | KeyInput::Provider(path) => {
                    require(
                        path == "." || path.split('.').all(is_name),
                        path,
                        "Invalid attribute path. Write `block.name` without an index, and separate \
                 alternatives with `, `",
                    )
                }
                KeyInput::Placement(PlacementPart::Account | PlacementPart::Declared)
                | KeyInput::Host => require(
                    self.endpoint.is_some(),
                    at,
                    "The rule needs an endpoint, but the file has no `endpoint`",
                ),
                KeyInput::Placement(_) | KeyInput::Id | KeyInput::Service => require(
                    false,
                    at,
                    "Only `@endpoint` and `@declared` may start with `@`",
                ),
            })
    }

    fn check_groups(&self) -> FirstMistake {
        let mut lengths = BTreeMap::new();
        for rule in &self.rules {
            let group = rule.group_in_file();
            let length = (!rule.joins_paths).then(|| self.templates(rule).count());
            let first = *lengths
                .entry((rule.role.relation().as_str(), group))
                .or_insert(length);
            let message = format!(
                "The rules in group `{group}` can never match, because their keys differ in length"
            );
            require(first == length, self.anchor(rule), &message)?;
        }
        Ok(())
    }

    /// Checks that all rules apply the same normal forms to a hashed attribute, because only one
    /// hash is stored per attribute.
    fn check_hashes(&self) -> FirstMistake {
        let mut uses: BTreeMap<_, Vec<(&str, &[NormalForm])>> = BTreeMap::new();
        for rule in &self.rules {
            let scope = rule.scope.iter().flat_map(|name| &self.scopes[name]);
            for (path, forms) in rule
                .own_attributes()
                .chain(scope.flat_map(ValueTemplate::attributes))
            {
                let uses = uses.entry(path).or_default();
                for &name in rule.types.names() {
                    let differs = uses.iter().any(|&(other, other_forms)| {
                        (other == name || other == "*" || name == "*")
                            && other_forms != forms
                            && forms
                                .iter()
                                .chain(other_forms)
                                .any(|it| *it == NormalForm::Hash)
                    });
                    require(
                        !differs,
                        path,
                        "This attribute is stored as a hash, so every rule must use the same forms \
                         for it",
                    )?;
                    uses.push((name, forms));
                }
            }
        }
        Ok(())
    }

    /// Rejects the features and names that are reserved for built-in providers. A pull request can
    /// add a provider file, so the file must not be able to change a built-in rule or print state
    /// values.
    pub(super) fn check_limits_of_users(&self) -> FirstMistake {
        let is_taken = |name: &str| {
            ProviderRules::built_in().any(|it| it.name == name || it.scope_name() == name)
                || is_type_without_objects(&format!("{name}_"))
        };
        require(
            !is_taken(self.provider),
            self.provider,
            "This provider is built in and can't be redefined",
        )?;
        for source in &self.sources {
            require(
                !ProviderRules::built_in().any(|it| it.has_source(source)),
                source,
                "This source belongs to a built-in provider",
            )?;
        }
        if let Some(endpoint) = &self.endpoint {
            require(
                !is_taken(endpoint.kind),
                endpoint.kind,
                "This endpoint kind is reserved for a built-in provider",
            )?;
            require(
                endpoint.objects.is_empty(),
                endpoint.kind,
                "Only a built-in provider can have `objects`",
            )?;
        }
        if let Some(attribute) = self.types.values().find_map(|it| it.derived.keys().next()) {
            return require(
                false,
                attribute,
                "Only a built-in provider can have `derived`",
            );
        }
        // An import template would let a repository print any value from the state.
        for (name, facts) in &self.types {
            require(
                facts.import.is_none(),
                name,
                "Only a built-in provider can have `import`",
            )?;
            require(
                facts.names.is_empty(),
                name,
                "Only a built-in provider can have `names`",
            )?;
        }
        for (attribute, argument) in self.types.values().flat_map(|it| &it.references) {
            require(
                argument.is_some(),
                attribute,
                "Name the argument that this attribute repeats",
            )?;
        }
        for rule in &self.rules {
            let at = self.anchor(rule);
            let group = rule.group_in_file();
            require(
                load_all_rules().all(|it| *it.group != *group),
                at,
                &format!("The group `{group}` is reserved for built-in rules"),
            )?;
            require(
                !rule.joins_paths,
                at,
                "Only a built-in provider can have `joins_paths`",
            )?;
            let mut forms = self
                .templates(rule)
                .flat_map(ValueTemplate::inputs)
                .flat_map(|(_, forms)| forms);
            let message = "A provider file can only use the forms `api-group`, `dns`, `last`, \
                           `lower`, `no-dot`, `no-scheme` and `path`";
            require(forms.all(|form| USER_FORMS.contains(form)), at, message)?;
        }
        Ok(())
    }
}
