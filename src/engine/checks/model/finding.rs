//! A finding, its builder and its texts.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::iter::once;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::cache::Digest;
use gantrycd_base::text::{TextChange, end_sentence};
use gantrycd_claims::{Conflict, RowOrStack, RowRef};
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::published::IndexRow;
use gantrycd_language::eval::Location;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

use super::causes::{CallSite, CauseSite, ChangingParty, Impact, Place};
use super::{Check, Fix};

/// How serious a finding is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[allow(missing_docs)] // the four severities of the language server protocol
pub enum Severity {
    Hint,
    Information,
    Warning,
    Error,
}

impl Severity {
    /// The name in settings and in the output.
    pub fn as_str(self) -> &'static str {
        match self {
            Severity::Hint => "hint",
            Severity::Information => "information",
            Severity::Warning => "warning",
            Severity::Error => "error",
        }
    }
}

/// A problem that a check reports.
///
/// The title starts like a sentence. Labels, notes and help start in lower case, as in `rustc`.
/// None of them ends with a full stop.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// The code of the check.
    #[serde(deserialize_with = "deserialize_code")]
    pub code: CheckCode,
    /// How serious it is.
    pub severity: Severity,
    /// The harm between stacks that it reports.
    pub conflict: Option<Arc<Conflict>>,
    /// The problem, with the harm and the other stack first. At most 60 characters without names.
    pub title: String,
    /// Describes the underlined text.
    pub label: Option<String>,
    /// Consequences and further facts.
    pub notes: Vec<FindingNote>,
    /// Tells the user what to do.
    pub help: Option<String>,
    /// The text to underline.
    pub location: Location,
    /// The rows or stacks with the problem. Several stacks can share a block; the texts speak about
    /// the first.
    pub parties: Vec<RowOrStack>,
    /// The address of the resource with the problem; of several, the first.
    pub address: Option<String>,
    /// The sorted stacks that depend on each other. Text output joins the findings of one cycle.
    pub cycle: Option<Arc<[StackId]>>,
    /// Equal for findings that say the same about several resources or stacks. Text output joins them.
    pub problem_id: Option<Digest>,
    /// Other locations that explain the problem.
    pub related: Vec<RelatedLocation>,
    /// The resources of other repositories that explain the problem.
    #[serde(skip)]
    pub elsewhere: Box<[Arc<IndexRow>]>,
    /// The stacks whose states prove the problem, besides the parties of its conflict.
    pub(super) further_sources: Vec<StackId>,
    /// The stacks whose new state address or directory causes the problem.
    pub moved_stacks: Vec<StackId>,
    /// Whether the underlined text has no effect, so that editors may fade it.
    pub is_unnecessary: bool,
    /// Whether the severity comes from the settings.
    pub has_custom_severity: bool,
    pub(super) fix_data: FixData,
    /// The symbolic link through which a stack uses the file, if the finding has its real name.
    pub(super) link: Option<Arc<Path>>,
    pub(super) changing_parties: Vec<ChangingParty>,
    /// The changes of the first of these parties.
    pub(super) impact: Option<Arc<Impact>>,
    /// Whether it sums up the findings of one cause. Its notes then name the victims.
    pub is_story: bool,
    /// For a story whose harm one comment can accept: the codes in that comment.
    pub(super) acceptable_codes: Option<Box<str>>,
    /// The texts outside of its block that may cause the harm.
    pub(super) cause_sites: Vec<CauseSite>,
    /// The calls that lead to its parties, if no change causes it.
    pub(super) call_sites: Vec<CallSite>,
    /// The edit that a report blames. See [`choose_causes`](super::choose_causes).
    #[serde(skip)]
    pub(super) cause: Option<Box<Place>>,
    /// The edit that has added the problem, if no cause site shows it. A comment there has no effect.
    #[serde(skip)]
    pub(super) edit: Option<Location>,
    /// For a copy at a cause site or a call: the finding at the resource.
    #[serde(skip)]
    pub(super) original: Option<Arc<Finding>>,
}

/// The code of a check. With the type written out, serde would borrow it from its input.
pub(super) type CheckCode = &'static str;

pub(super) fn deserialize_code<'de, D: Deserializer<'de>>(
    source: D,
) -> Result<CheckCode, D::Error> {
    let check = Check::by_code(&String::deserialize(source)?);
    Ok(check.ok_or_else(|| D::Error::custom("unknown check"))?.code)
}

/// Data that a check passes to its quick fixes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum FixData {
    None,
    /// A fix that the check already knows when it reports the problem.
    Prepared(Fix),
    /// Several such fixes, of which the user chooses one.
    Choices(Vec<Fix>),
    /// The finding is about a realm tag with this key.
    RealmKey(Box<str>),
    /// Another finding lists the fix for all readers, or for the whole file.
    WithoutSharedFix,
    /// No fix is possible, so a report need not plan the stack to look for one.
    WithoutFix,
    /// The realm reaches its resource through a reference.
    PassedRealm,
    /// The duplicate exists because a realm or an opt-out does not reach its type.
    UnreachedTag,
    /// These stacks have such a duplicate or note in the same file.
    UnreachedIn(BTreeSet<StackId>),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct FindingNote {
    pub text: String,
    pub(super) audience: Audience,
    /// The start of the text, if a reason or a remedy follows it.
    short: Option<Box<str>>,
    /// Whether the rest is advice about `scopes`, which a fetch of the states makes needless.
    pub(super) advises_scopes: bool,
}

impl<Text: Into<String>> From<Text> for FindingNote {
    fn from(text: Text) -> Self {
        Self {
            text: text.into(),
            audience: Audience::All,
            short: None,
            advises_scopes: false,
        }
    }
}

impl FindingNote {
    /// A doubt that the setting `scopes` decides.
    pub(super) fn for_unknown_scope(doubt: &str) -> Self {
        Self {
            advises_scopes: true,
            ..Self::from(doubt).followed_by("To be sure, set `scopes` in gantrycd.hcl")
        }
    }

    pub(super) fn because(self, reason: impl Display) -> Self {
        self.extended(": ", reason)
    }

    pub(super) fn followed_by(self, sentence: impl Display) -> Self {
        self.extended(". ", sentence)
    }

    /// Adds words that the [short form](Self::short) leaves out.
    pub(super) fn extended(mut self, separator: &str, words: impl Display) -> Self {
        self.short.get_or_insert_with(|| self.text.as_str().into());
        self.text += &format!("{separator}{words}");
        self
    }

    pub(super) fn short(&self) -> &str {
        self.short.as_deref().unwrap_or(&self.text)
    }

    pub(super) fn is_caveat(&self) -> bool {
        self.audience == Audience::Caveat
    }

    pub(super) fn is_shown_in(&self, output: Audience) -> bool {
        match self.audience {
            Audience::All | Audience::Essential | Audience::Caveat => true,
            Audience::Reports => output != Audience::Editors,
            Audience::OnlyReports => output == Audience::Reports,
            Audience::Editors | Audience::Messages | Audience::Stories => output == self.audience,
        }
    }
}

/// Selects where a note appears.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(super) enum Audience {
    /// For a consequence. An editor has the first in its message, and more if they fit.
    All,
    /// For a consequence that the message in an editor needs more than the first.
    Essential,
    /// For a reason to doubt the finding. A story keeps these notes too.
    Caveat,
    /// For a detail. An editor has it in a related location, the hover or the help page.
    Reports,
    /// For the part of a summary that the related locations of a report lack.
    OnlyReports,
    /// For the short form of a detail.
    Editors,
    /// For a fact that reports show in a related location, or that people do not need. Only
    /// [`Finding::message`] has it.
    Messages,
    /// For what the title says, as a note of a story with another title.
    Stories,
}

/// A location that explains a finding.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RelatedLocation {
    /// How the location is related to the finding.
    pub message: String,
    /// The location.
    pub location: Location,
    /// Whether it is the block of a resource whose finding is shown elsewhere.
    pub(super) is_declaration: bool,
}

impl RelatedLocation {
    pub(super) fn new(message: impl Into<String>, location: Location) -> Self {
        let message = message.into();
        Self {
            message,
            location,
            is_declaration: false,
        }
    }

    pub(super) fn declaration(address: impl Display, location: Location) -> Self {
        Self {
            is_declaration: true,
            ..Self::new(format!("{address} is declared here"), location)
        }
    }
}

impl Check {
    /// A finding of this check.
    pub(super) fn finding(&self, location: Location, title: impl Into<String>) -> Finding {
        Finding {
            code: self.code,
            severity: self.severity,
            conflict: None,
            title: title.into(),
            label: None,
            notes: Vec::new(),
            help: None,
            location,
            parties: Vec::new(),
            address: None,

            cycle: None,
            problem_id: None,
            related: Vec::new(),
            elsewhere: Box::default(),
            further_sources: Vec::new(),
            moved_stacks: Vec::new(),
            is_unnecessary: false,
            has_custom_severity: false,
            fix_data: FixData::None,
            link: None,
            changing_parties: Vec::new(),
            impact: None,
            is_story: false,
            acceptable_codes: None,
            cause_sites: Vec::new(),
            call_sites: Vec::new(),
            cause: None,
            edit: None,
            original: None,
        }
    }
}

impl Finding {
    /// The title, label, notes and help on one line.
    pub fn message(&self) -> String {
        let start = match &self.label {
            Some(label) => format!("{}: {label}", self.title),
            None => self.title.clone(),
        };
        let notes = self
            .notes_for(Audience::Messages)
            .map(|note| format!("Note: {note}"));
        let help = self.help.iter().map(|help| format!("Help: {help}"));
        let parts = once(start).chain(notes).chain(help);
        parts.map(end_sentence).collect::<Vec<_>>().join(" ")
    }

    /// The title, label, notes and help, each on its own line.
    pub fn multiline_message(&self) -> String {
        let start = once(&self.title).chain(&self.label).cloned();
        let notes = self.notes().map(|note| format!("note: {note}"));
        let help = self.help.iter().map(|help| format!("help: {help}"));
        let lines: Vec<_> = start.chain(notes).chain(help).collect();
        lines.join("\n")
    }

    /// The notes of a full report. It also shows the first related location, so none repeats that.
    pub fn notes(&self) -> impl Iterator<Item = &str> {
        let shown = self.related.first().map(|related| &*related.message);
        self.notes_for(Audience::Reports)
            .filter(move |note| Some(*note) != shown)
    }

    fn notes_for(&self, audience: Audience) -> impl Iterator<Item = &str> {
        let notes = self.notes.iter();
        let shown = notes.filter(move |note| note.is_shown_in(audience));
        shown.map(|note| &*note.text)
    }

    /// The same finding after an edit of a file. `None` if the edit changed the underlined text.
    pub(super) fn moved(&self, path: &Path, change: TextChange) -> Option<Self> {
        let move_location = |location: &mut Location| {
            if *location.path == *path {
                location.span = change.move_span(location.span)?;
            }
            Some(())
        };
        let mut finding = self.clone();
        move_location(&mut finding.location)?;
        finding
            .related
            .retain_mut(|it| move_location(&mut it.location).is_some());
        finding
            .cause_sites
            .retain_mut(|site| move_location(site.location_mut()).is_some());
        finding
            .call_sites
            .retain_mut(|site| move_location(&mut site.location).is_some());
        finding.edit.take_if(|edit| move_location(edit).is_none());
        if let Some(original) = &mut finding.original {
            *original = Arc::new(original.moved(path, change)?);
        }
        // A prepared fix belongs to the old text.
        if matches!(finding.fix_data, FixData::Prepared(_) | FixData::Choices(_)) {
            finding.fix_data = FixData::None;
        }
        Some(finding)
    }

    /// The quick fixes, the most likely first. `snapshot` is the one with the finding.
    pub fn fixes(&self, snapshot: &Snapshot) -> Vec<Fix> {
        let mut fixes = self.untried_fixes(snapshot);
        let mut trial = super::Trial::new(snapshot);
        fixes.retain(|fix| trial.passes(fix));
        fixes
    }

    pub(super) fn untried_fixes(&self, snapshot: &Snapshot) -> Vec<Fix> {
        if let Some(link) = &self.link {
            return self.fixes_through_link(snapshot, link);
        }
        let check = Check::by_code(self.code);
        let fixes = check.map_or_else(Vec::new, |check| (check.fixes)(snapshot, self));
        let prepared = match &self.fix_data {
            FixData::Prepared(fix) => vec![fix.clone()],
            FixData::Choices(fixes) => fixes.clone(),
            _ => Vec::new(),
        };
        let fixes = prepared.into_iter().chain(fixes);
        let fixes = fixes.filter_map(|it| it.into_written(snapshot));
        let fixes = fixes.filter(|it| it.is_lasting(snapshot));
        fixes.map(|it| it.with_stack_count(snapshot)).collect()
    }

    /// The stack with the problem; of several, the first.
    pub fn stack(&self) -> Option<StackId> {
        Some(self.parties.first()?.stack)
    }

    pub fn stack_name(&self) -> Option<&'static str> {
        self.stack().map(StackId::name)
    }

    /// Whether it repeats the finding of a symbolic link in the file behind it.
    pub fn is_copy(&self) -> bool {
        self.link.is_some()
    }

    /// The severity in an editor.
    pub fn severity_in_editor(&self) -> Severity {
        // Without the history, an edit of the module cannot be ruled out. So a hint stays there.
        if self.is_caused_elsewhere() || self.is_shown_at_calls() {
            return Severity::Hint;
        }
        match Check::by_code(self.code) {
            Some(check)
                if !self.has_custom_severity && check.severity_in_editor() < check.severity =>
            {
                self.severity.min(check.severity_in_editor())
            }
            _ => self.severity,
        }
    }

    pub(super) fn with_severity(mut self, severity: Severity) -> Self {
        self.severity = severity;
        self
    }

    pub(super) fn with_label(mut self, label: impl Into<String>) -> Self {
        self.label = Some(label.into());
        self
    }

    pub(super) fn with_note(self, note: impl Into<String>) -> Self {
        self.with_notes([note])
    }

    pub(super) fn with_notes(self, notes: impl IntoIterator<Item: Into<FindingNote>>) -> Self {
        self.with_notes_for(Audience::All, notes)
    }

    pub(super) fn with_essentials(self, notes: impl IntoIterator<Item: Into<String>>) -> Self {
        self.with_notes_for(Audience::Essential, notes)
    }

    /// Adds a note that editors leave out.
    pub(super) fn with_detail(self, detail: impl Into<String>) -> Self {
        self.with_details([detail])
    }

    pub(super) fn with_details(self, details: impl IntoIterator<Item: Into<String>>) -> Self {
        self.with_notes_for(Audience::Reports, details)
    }

    pub(super) fn with_notes_for(
        mut self,
        audience: Audience,
        notes: impl IntoIterator<Item: Into<FindingNote>>,
    ) -> Self {
        let notes = notes.into_iter().map(Into::into);
        self.notes
            .extend(notes.map(|note| FindingNote { audience, ..note }));
        self
    }

    /// Adds a note that related locations make needless.
    pub(super) fn with_summary(self, summary: impl Into<String>) -> Self {
        self.with_notes_for(Audience::Messages, [summary])
    }

    pub(super) fn with_caveats(self, caveats: impl IntoIterator<Item: Into<FindingNote>>) -> Self {
        self.with_notes_for(Audience::Caveat, caveats)
    }

    /// Adds a caveat after the check has run.
    pub fn add_note(&mut self, note: impl Into<FindingNote>) {
        let audience = Audience::Caveat;
        self.notes.push(FindingNote {
            audience,
            ..note.into()
        });
    }

    pub(super) fn with_choices(mut self, fixes: impl IntoIterator<Item = Fix>) -> Self {
        self.fix_data = FixData::Choices(fixes.into_iter().collect());
        self
    }

    pub(super) fn with_help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    pub(super) fn with_related(mut self, label: impl Into<String>, location: Location) -> Self {
        self.related.push(RelatedLocation::new(label, location));
        self
    }

    /// Adds a quick fix that the check already knows.
    pub(super) fn with_fix(mut self, fix: impl Into<Option<Fix>>) -> Self {
        self.fix_data = fix.into().map_or(FixData::None, FixData::Prepared);
        self
    }

    /// Adds the stack and the address of a row.
    pub(super) fn with_row(mut self, snapshot: &Snapshot, row: RowRef) -> Self {
        self.parties = vec![row.into()];
        self.address = Some(snapshot.address(row).to_string());
        self
    }

    /// The order of findings in a file.
    pub(super) fn sort_key(&self) -> impl Ord {
        (
            self.location.span,
            self.code,
            &self.title,
            &self.label,
            &self.notes,
        )
    }
}
