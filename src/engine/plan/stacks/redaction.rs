//! Redacts IDs that would reveal a sensitive name. State files and plans mark the name as
//! sensitive, but not the ARN that contains it.
//!
//! ```hcl
//! variable "customer" { sensitive = true }
//! resource "aws_s3_bucket" "export" { bucket = "export-${var.customer}" }
//! ```
//!
//! A finding about `arn:aws:s3:::export-acme` would leak the customer's name into the CI log.
//!
//! The analysis needs these IDs to find breaking changes, so the CLI and the language server remove
//! them from their final output, which covers every check and format. Code that shortens an ID must
//! redact it first, or it will no longer match.

use std::borrow::Cow;
use std::collections::BTreeSet;

use aho_corasick::{AhoCorasick, MatchKind};
use arcstr::ArcStr;
use gantrycd_base::text::escape_control_characters;
use gantrycd_identity::partial_id::show_holes;
use gantrycd_identity::{IdOrigin, SENSITIVE};
use gantrycd_inputs::project::StackInput;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use serde::{Deserialize, Serialize};

use crate::model::Stack;
use crate::predict::{predict_attributes, with_evaluations};

use super::lazy_stack::LazyStack;
use super::stack_list::Stacks;

/// The characters that are percent-encoded in the values of an ID built from a Terraform identity.
const ENCODED_IN_IDS: &AsciiSet = &CONTROLS.add(b' ').add(b'%').add(b'&').add(b'=');

/// The IDs of one stack's objects whose name is sensitive, or comes from outside the repository.
#[derive(Serialize, Deserialize)]
pub(super) struct SensitiveIds(Box<[ArcStr]>);

impl SensitiveIds {
    pub(super) fn find(stack: &Stack) -> Self {
        // Most states have no sensitive names, so avoid unpacking their rows.
        if !has_sensitive_names(stack) {
            return Self(Box::default());
        }
        let rows = stack.records().zip(stack.rows.unpack_all());
        let rows = rows.filter(|(record, _)| record.row.attributes.has_sensitive_name);
        let ids = rows.flat_map(|(record, row)| {
            let identities = row.objects().into_iter().flatten();
            let discovered = identities.filter(|it| it.origin != IdOrigin::Declared);
            let attributes = &record.row.attributes;
            // `explain` also shows IDs that no identity rule accepted. Only take those with a
            // slash, since a bare ID may be an ordinary word.
            let further = ["id", "self_link"]
                .into_iter()
                .filter_map(|name| attributes.text(name));
            let paths = further.filter(|id| id.contains('/'));
            discovered
                .map(|it| &it.id)
                .chain(attributes.full_id())
                .chain(paths)
        });
        Self(
            ids.filter(|id| !id.is_empty() && *id != SENSITIVE)
                .cloned()
                .chain(list_external_ids(stack))
                .collect(),
        )
    }
}

/// Lists the predicted IDs that contain a value from outside the repository.
fn list_external_ids(stack: &Stack) -> Vec<ArcStr> {
    if stack.external_files.is_empty() {
        return Vec::new();
    }
    let ids = with_evaluations(stack, |evaluations| {
        let rows = stack.rows.unpack_all().iter();
        let hidden = rows.filter_map(|row| {
            let attributes = predict_attributes(evaluations, row.planned_address())?;
            let claim = row.planned_claim().or(row.possible_claim());
            let claim = claim.or(row.kept_ignored_claim()).map(|it| &it.id);
            let ids = claim.into_iter().chain(attributes.full_id()).cloned();
            attributes.has_sensitive_name.then(|| Vec::from_iter(ids))
        });
        hidden.flatten().collect()
    });
    ids.unwrap_or_default()
}

pub(super) fn has_sensitive_names(stack: &StackInput) -> bool {
    (stack.state.as_ref()).is_some_and(|state| state.file.has_sensitive_names)
        || !stack.external_files.is_empty()
}

impl LazyStack {
    /// Returns the IDs whose objects have a sensitive name. They are cached as part of
    /// the `StackSummary`.
    pub fn sensitive_ids(&self) -> &[ArcStr] {
        if !has_sensitive_names(self) {
            return &[];
        }
        &self
            .query_cache
            .get_or_init(|| self.search(SensitiveIds::find))
            .0
    }
}

impl Stacks {
    pub fn redaction(&self) -> &Redaction {
        if let Some(known) = self.redaction.get() {
            return known;
        }
        // Compute this outside `get_or_init`: planning may run other tasks on this thread, so it
        // must not hold the lock.
        let recorded = self.iter_lazy().flat_map(|stack| stack.sensitive_ids());
        let ids = recorded
            .map(|id| id.as_str().into())
            .chain(self.find_ids_with_planned_names());
        let redaction = Redaction::new(ids.flat_map(|id| spellings(&id)).collect());
        self.redaction.get_or_init(|| redaction)
    }

    /// Finds the IDs that contain a name which a saved plan marks as sensitive. The names
    /// themselves may be ordinary words, so only the IDs containing them are redacted.
    fn find_ids_with_planned_names(&self) -> Vec<Cow<'_, str>> {
        let plans = self.iter_lazy().filter_map(|stack| stack.saved_plan());
        let names = plans.flat_map(|plan| &plan.sensitive_names).cloned();
        let Redaction(Some(names)) = Redaction::new(names.collect()) else {
            return Vec::new();
        };
        let ids = self.plan_all().flat_map(|stack| ids_of_stack(stack));
        let hidden = ids.filter(|id| {
            let decoded = percent_decode_str(id).decode_utf8_lossy();
            [&**id, &*decoded]
                .iter()
                .any(|text| names.is_match(&text.to_lowercase()))
        });
        hidden.collect()
    }
}

/// Finds and replaces sensitive IDs in output. Holds `None` if there is nothing to redact. Cheap to
/// clone.
#[derive(Clone, Default)]
pub struct Redaction(Option<AhoCorasick>);

impl Redaction {
    fn new(texts: BTreeSet<String>) -> Self {
        if texts.is_empty() {
            return Self(None);
        }
        // Azure spells the same ID with different capitalization.
        let finder = AhoCorasick::builder()
            .ascii_case_insensitive(true)
            .match_kind(MatchKind::LeftmostLongest)
            .build(texts);
        Self(Some(finder.expect("the ids have less than 2 GB")))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Whether `text` contains a sensitive ID.
    pub fn matches(&self, text: &str) -> bool {
        self.0.as_ref().is_some_and(|finder| finder.is_match(text))
    }

    /// Replaces each sensitive ID in `text` with a placeholder, and spells out the holes in the others.
    pub fn apply(&self, text: String) -> String {
        let Some(finder) = &self.0 else {
            return show_holes(text);
        };
        let mut shown = String::new();
        let mut rest = &*text;
        while let Some(found) = finder.find(rest) {
            shown.extend([&rest[..found.start()], SENSITIVE]);
            rest = skip_rest_of_id(&rest[found.end()..]);
        }
        show_holes(shown + rest)
    }
}

/// Skips any characters at the start of `text` that continue an ID. A sensitive ID may be the
/// prefix of another ID, and leaving a suffix such as `-dlq` would reveal how the two names differ.
fn skip_rest_of_id(mut text: &str) -> &str {
    let is_in_word = |c: char| c.is_alphanumeric();
    loop {
        text = text.trim_start_matches(is_in_word);
        match text.strip_prefix(['-', '_', '.', '/', ':']) {
            Some(rest) if rest.starts_with(is_in_word) => text = rest,
            _ => return text,
        }
    }
}

/// Returns the IDs of all the stack's resource instances, plus the state attributes that `explain`
/// shows.
fn ids_of_stack(stack: &Stack) -> impl Iterator<Item = Cow<'_, str>> {
    let identities = stack
        .rows
        .unpack_all()
        .iter()
        .flat_map(|row| row.objects())
        .flatten();
    let attributes = stack.records().flat_map(|record| {
        let attributes = &record.row.attributes;
        let ids = attributes
            .others
            .iter()
            .map(|(_, text)| text)
            .chain(attributes.full_id().map(ArcStr::as_str));
        // A bare name could also be an ordinary word in the output, so only match it together with
        // its key.
        let pairs = attributes
            .terraform_identity
            .iter()
            .flat_map(|identity| identity.iter());
        ids.map(Cow::from)
            .chain(pairs.map(|(key, value)| format!("{key} = {value:?}").into()))
    });
    identities
        .map(|identity| identity.id.as_str().into())
        .chain(attributes)
}

/// Returns the ways an ID may be escaped in plain text, JSON, XML and GitHub Actions workflow
/// commands.
fn spellings(id: &str) -> impl Iterator<Item = String> + use<> {
    let in_messages = [
        id.to_owned(),
        show_holes(id.to_owned()),
        utf8_percent_encode(id, ENCODED_IN_IDS).to_string(),
        escape_control_characters(id).to_string(),
        unquote(&format!("{id:?}")),
    ];
    in_messages.into_iter().flat_map(|text| {
        let xml = text
            .replace('&', "&amp;")
            .replace('<', "&lt;")
            .replace('>', "&gt;");
        let command = text
            .replace('%', "%25")
            .replace('\r', "%0D")
            .replace('\n', "%0A");
        [
            unquote(&serde_json::Value::from(&*text).to_string()),
            xml.replace('"', "&quot;").replace('\'', "&apos;"),
            xml,
            command.replace(':', "%3A").replace(',', "%2C"),
            command,
            text,
        ]
    })
}

fn unquote(quoted: &str) -> String {
    quoted[1..quoted.len() - 1].to_owned()
}
