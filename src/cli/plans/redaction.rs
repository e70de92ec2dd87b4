//! Hides the ids that contain a sensitive name of a plan or a state, also those of other stacks.
//!
//! The analysis needs these ids to find the harm. So they are removed from the finished output,
//! which covers every check and every format.

use std::borrow::Cow;
use std::collections::BTreeSet;

use aho_corasick::{AhoCorasick, BuildError, MatchKind};
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::escape_control_characters;
use gantrycd_checks::{Finding, Fix};
use gantrycd_identity::SENSITIVE;
use gantrycd_plan::{LazyStack, Stack};
use percent_encoding::percent_decode_str;
use rayon::iter::ParallelIterator as _;

/// Finds the texts to hide. `None` if there are none.
pub(crate) struct Redaction(Option<AhoCorasick>);

impl Redaction {
    pub(crate) fn new(snapshot: &Snapshot) -> Result<Self, BuildError> {
        let stacks = snapshot.stacks.iter_lazy();
        let names: Vec<_> = stacks.flat_map(|stack| sensitive_texts(stack)).collect();
        if names.is_empty() {
            return Ok(Self(None));
        }
        let names = AhoCorasick::new(names)?;
        let stacks: Vec<_> = snapshot.stacks.par_plan_all().collect();
        let ids = stacks.into_iter().flat_map(|stack| ids_of_stack(stack));
        let hidden = ids.filter(|id| {
            let decoded = percent_decode_str(id).decode_utf8_lossy();
            [&**id, &*decoded]
                .iter()
                .any(|text| names.is_match(&text.to_lowercase()))
        });
        let patterns: BTreeSet<_> = hidden.flat_map(|id| spellings(&id)).collect();
        let finder = AhoCorasick::builder()
            .match_kind(MatchKind::LeftmostLongest)
            .build(patterns)?;
        Ok(Self(Some(finder)))
    }

    pub(crate) fn apply(&self, output: String) -> String {
        match &self.0 {
            Some(finder) => finder.replace_all(&output, &vec![SENSITIVE; finder.patterns_len()]),
            None => output,
        }
    }
}

/// Removes the fixes with a sensitive name. A fix can write the bare name of an object.
pub(crate) fn remove_sensitive_fixes(
    snapshot: &Snapshot,
    findings: &[Finding],
    fixes: &mut [Vec<Fix>],
) {
    let mut stacks = snapshot.stacks.iter_lazy();
    if stacks.any(|stack| sensitive_texts(stack).next().is_some()) {
        for (finding, fixes) in findings.iter().zip(fixes) {
            remove_from_finding(snapshot, finding, fixes);
        }
    }
}

fn remove_from_finding(snapshot: &Snapshot, finding: &Finding, fixes: &mut Vec<Fix>) {
    let stacks = finding.source_stacks().map(|id| snapshot.stacks.lazy(id));
    for text in stacks.flat_map(|stack| sensitive_texts(stack)) {
        // A state has only the id, which usually ends with the name.
        let name = text
            .rsplit([':', '/'])
            .find(|it| !it.is_empty())
            .unwrap_or(&text);
        fixes.retain(|fix| {
            !fix.edits
                .iter()
                .any(|edit| edit.new_text.to_lowercase().contains(name))
        });
    }
}

/// The sensitive names of the stack's plan, and the ids with those of its state, in lower case.
fn sensitive_texts(stack: &LazyStack) -> impl Iterator<Item = String> {
    let names = stack
        .saved_plan()
        .into_iter()
        .flat_map(|it| &it.sensitive_names);
    let ids = stack.sensitive_ids().map(|id| id.to_lowercase());
    names.cloned().chain(ids)
}

/// The ids of all rows, and the recorded attributes that `explain` shows.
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
            .chain(attributes.arn.as_deref());
        // A bare name may also be a word of the output, so it is found only with its key.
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

/// An id as messages write it, in text, JSON, XML and the commands of GitHub workflows.
fn spellings(id: &str) -> impl Iterator<Item = String> + use<> {
    let in_messages = [
        id.to_owned(),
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
