//! Renders an [`Explanation`] as the terminal output of the `explain` command.
//!
//! Each resource starts with a summary of its identity, type and declaration, followed by sections
//! for its findings, related resources, planned identity and state. Text wraps at 96 columns, but
//! long words such as IDs aren't split. Control characters in names and values are escaped, since
//! they come from the user's files.

mod planned;
mod recorded;
mod stack;

pub use stack::render_stacks;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{
    Encoding, MAX_NAMES, describe_resource, escape_control_characters, quote,
};
use gantrycd_claims::{LinkEnd, RowRef};
use gantrycd_identity::{Mode, NoIdentity};
use gantrycd_language::eval::Location;

use super::phrases::name_resource;
use super::uses::{end_address, locate_end};
use super::{
    Explanation, GapRow, IdentityStatus, Markup, MissingIdentity, QueryKind, Relation,
    ResourceMatches, RowRelation, group_by_phrase, row_name,
};

/// The width of wrapped text, in characters.
const WIDTH: usize = 96;

/// Renders each explanation in turn, preceded by an overview if there are several matches or the
/// query was an identity. `colored` enables ANSI styling.
pub fn render_text(
    snapshot: &Snapshot,
    subject: &str,
    matches: &ResourceMatches,
    explanations: &[Explanation],
    colored: bool,
) -> String {
    let mut printer = ReportPrinter {
        snapshot,
        colored,
        out: String::new(),
    };
    if explanations.len() > 1 || matches.omitted > 0 || matches.query_kind == QueryKind::Identity {
        printer.write_list(subject, matches, explanations);
    }
    for explanation in explanations {
        printer.write_resource(explanation);
    }
    printer.out
}

struct ReportPrinter<'a> {
    snapshot: &'a Snapshot,
    colored: bool,
    out: String,
}

impl ReportPrinter<'_> {
    fn write_line(&mut self, text: &str) {
        self.out += text.trim_end();
        self.out.push('\n');
    }

    /// Writes a bold line, separated from any earlier output by a blank line.
    fn write_heading(&mut self, text: &str) {
        if !self.out.is_empty() {
            self.out.push('\n');
        }
        if self.colored {
            self.write_line(&format!("\u{1b}[1m{text}\u{1b}[0m"));
        } else {
            self.write_line(text);
        }
    }

    fn write_title(&mut self, text: &str) {
        self.write_heading(text);
        self.write_line(&"─".repeat(text.chars().count()));
    }

    /// Writes a label and its wrapped text in two columns.
    fn write_field(&mut self, label: &str, text: &str) {
        self.write_wrapped(&format!("  {label:<10} "), text);
    }

    /// Like [`Self::write_field`], but indented for use inside a section.
    fn write_inner_field(&mut self, label: &str, text: &str) {
        self.write_wrapped(&format!("    {label:<14} "), text);
    }

    /// Writes `text` after `lead`, escaping control characters and wrapping with a hanging indent.
    fn write_wrapped(&mut self, lead: &str, text: &str) {
        let indent = lead.chars().count();
        let text = escape_control_characters(text);
        for (index, line) in wrap_words(&text, WIDTH - indent).iter().enumerate() {
            let lead = if index == 0 { lead } else { "" };
            self.write_line(&format!("{lead:<indent$}{line}"));
        }
    }

    fn write_list(
        &mut self,
        subject: &str,
        matches: &ResourceMatches,
        explanations: &[Explanation],
    ) {
        self.write_title(&escape_control_characters(subject));
        let rows = explanations
            .iter()
            .map(|it| (self.resource_name(it), self.describe_relation(it)));
        let rows: Vec<_> = rows.collect();
        let length = |text: &str| text.chars().count();
        let names = rows.iter().map(|row| length(&row.0)).max().unwrap_or(0);
        let fits = rows.iter().all(|row| names + length(&row.1) <= WIDTH - 4);
        for (name, relation) in &rows {
            if fits {
                self.write_line(&format!("  {name:<names$}  {relation}"));
            } else {
                self.write_line(&format!("  {name}"));
                self.write_wrapped("      ", relation);
            }
        }
        if matches.omitted > 0 {
            let more = matches.omitted;
            self.write_line(&format!(
                "  and {more} more: narrow the search with an instance key or `--stack`"
            ));
        }
    }

    fn describe_relation(&self, explanation: &Explanation) -> String {
        let summary = match &explanation.report {
            Some(report) => report.summary(Markup::Plain),
            None if self.has_state(explanation) => {
                IdentityStatus::NotInState.describe(Markup::Plain)
            }
            None => match self.find_missing_identity(explanation) {
                Some(missing) => missing.heading.describe(Markup::Plain),
                None => NO_STATE.to_owned(),
            },
        };
        let text = match explanation.relation {
            Relation::Requested => summary,
            Relation::RecordsArn => format!("{}: {summary}", Relation::RecordsArn.phrase()),
            relation => relation.phrase().to_owned(),
        };
        escape_control_characters(&text)
    }

    fn resource_name(&self, explanation: &Explanation) -> String {
        let record = explanation.record();
        let deposed = record
            .and_then(|it| it.row.deposed.as_ref())
            .map(|key| format!(" (deposed {key})"));
        let name = describe_resource(&explanation.address, explanation.stack.name());
        escape_control_characters(&(name + &deposed.unwrap_or_default()))
    }

    fn write_resource(&mut self, explanation: &Explanation) {
        self.write_title(&self.resource_name(explanation));
        self.write_identity(explanation);
        let mode = match explanation.address.mode {
            Mode::Managed => "a managed resource",
            Mode::Data => "a data source",
        };
        let resource_type = &explanation.address.resource_type;
        self.write_field("type", &format!("{resource_type}, {mode}"));
        let provider = explanation.provider_source.as_deref();
        self.write_field("provider", provider.unwrap_or("unknown"));
        if let Some(endpoint) = &explanation.endpoint {
            self.write_field("endpoint", &endpoint.describe(Markup::Plain));
        }
        self.write_declaration(explanation);
        self.write_state(explanation);
        if let Some(reason) = explanation.gap {
            self.write_field("compared", &format!("no ({})", GapRow::of(reason).phrase));
            if let Some(uncertainty) = &explanation.uncertainty {
                self.write_field("uncertain", &uncertainty.to_string());
            }
        }
        self.write_findings(explanation);
        self.write_related_rows(explanation);
        self.write_planned(explanation);
        if let Some(trace) = &explanation.recorded_trace {
            self.write_recorded(trace);
        }
    }

    fn write_findings(&mut self, explanation: &Explanation) {
        if !explanation.findings.is_empty() {
            self.write_heading("  Findings");
            for finding in &explanation.findings {
                let location = self.describe_location(&finding.location);
                let severity = finding.severity.as_str();
                self.write_line(&format!("    {severity}[{}] {location}", finding.code));
                self.write_wrapped("      ", &finding.message());
            }
        }
    }

    fn write_identity(&mut self, explanation: &Explanation) {
        if explanation.read_states.is_some() || !explanation.missing_owners.is_empty() {
            return self.write_field("identity", "none: it reads state, not a cloud object");
        }
        let (label, identity) = match explanation.recorded() {
            IdentityStatus::Claims(identity) => ("identity", identity),
            IdentityStatus::Reads(identity) => ("reads", identity),
            IdentityStatus::NoIdentity(reason) => {
                return self.write_field("identity", &format!("none: {reason}"));
            }
            _ => match explanation.report.as_ref().and_then(|it| it.predicted()) {
                Some(identity) => {
                    let text = format!("{} (predicted)", identity);
                    return self.write_field("identity", &text);
                }
                None => return self.write_missing_identity(explanation),
            },
        };
        let id = escape_control_characters(&identity.id);
        self.write_line(&format!("  {label:<10} {id}"));
        let realm = identity.realm.as_ref().map_or("none", |it| it.as_str());
        self.write_field("realm", realm);
    }

    fn write_missing_identity(&mut self, explanation: &Explanation) {
        if let Some(reason) = self.find_planned_no_identity_reason(explanation) {
            return self.write_field("identity", &format!("none: {reason}"));
        }
        let Some(missing) = self.find_missing_identity(explanation) else {
            return self.write_field("identity", "unknown");
        };
        // Don't wrap the line, because an unknown part of an ID can contain spaces.
        let heading = escape_control_characters(&missing.heading.describe(Markup::Plain));
        self.write_line(&format!("  {:<10} {heading}", "identity"));
        if let Some(reason) = missing.reason.filter(|_| explanation.gap.is_none()) {
            self.write_field("", &reason);
        }
    }

    fn find_missing_identity(&self, explanation: &Explanation) -> Option<MissingIdentity> {
        let (stack, address) = (explanation.stack, &explanation.address);
        let tree = self.snapshot.stacks.lazy(stack).tree.as_ref()?;
        let (id, _) = tree.find_resource(address)?;
        MissingIdentity::find(self.snapshot, (stack, id), Some(address))
    }

    /// Whether state is available for the resource's stack. Without it, we can't tell whether the
    /// resource is new.
    fn has_state(&self, explanation: &Explanation) -> bool {
        self.snapshot.stacks.lazy(explanation.stack).state.is_some()
    }

    /// Returns the reason why a resource that isn't in the state will have no identity, if its
    /// provider or an ignore comment already rules one out.
    fn find_planned_no_identity_reason(&self, explanation: &Explanation) -> Option<NoIdentity> {
        let source = explanation.provider_source.as_ref();
        if let Some(Err(reason)) = source.map(|it| self.snapshot.registry.provider(it)) {
            return Some(reason);
        }
        let comment = explanation.ignore_comment.as_ref();
        comment.map(|_| NoIdentity::OptedOutByComment)
    }

    fn write_declaration(&mut self, explanation: &Explanation) {
        let text = match (&explanation.block, &explanation.module_call) {
            (Some(block), call) => {
                let location = self.describe_location(&block.header_location());
                match (block.block().keyword, call) {
                    ("resource" | "data", None) => location,
                    ("resource" | "data", Some(call)) => {
                        let call = self.describe_location(call);
                        format!("{location}, through the module call at {call}")
                    }
                    (keyword, _) => format!("only in the `{keyword}` block at {location}"),
                }
            }
            (None, _) if self.snapshot.stacks.lazy(explanation.stack).tree.is_some() => {
                "no block found".to_owned()
            }
            (None, _) => "unknown: this stack's configuration isn't in the workspace".to_owned(),
        };
        self.write_field("declared", &text);
    }

    fn write_related_rows(&mut self, explanation: &Explanation) {
        if let Some(states) = &explanation.read_states {
            let text = states.describe(|owner| owner.stack.to_string());
            self.write_heading("  Related");
            return self.write_wrapped("    ", &text);
        }
        if !explanation.missing_owners.is_empty() {
            self.write_heading("  Related");
            for reason in explanation.missing_owners.iter().take(MAX_NAMES) {
                self.write_wrapped("    unresolved: ", &reason.message);
            }
            return;
        }
        let reads = matches!(explanation.recorded(), IdentityStatus::Reads(_));
        let mut owners = explanation.related(RowRelation::Owner, |it| it.is_recorded());
        let has_no_owner = reads && owners.next().is_none();
        let other_realms = &explanation.other_realms;
        if explanation.related.is_empty() && other_realms.is_empty() && !has_no_owner {
            return;
        }
        self.write_heading("  Related");
        for (phrase, rows) in group_by_phrase(&explanation.related) {
            self.write_rows(&phrase, &rows, |printer, related| {
                printer.describe_end(&related.end) + &related.attribute_suffix(|name| quote(name))
            });
        }
        if has_no_owner {
            self.write_line("    no stack in this workspace manages it");
        }
        self.write_rows(
            "same ID in another realm",
            other_realms,
            |printer, other| format!("{} {}", printer.describe_row(other.row), other.describe()),
        );
    }

    fn write_rows<T>(&mut self, label: &str, rows: &[T], describe: fn(&Self, &T) -> String) {
        if rows.is_empty() {
            return;
        }
        self.write_line(&format!("    {label}"));
        for row in rows.iter().take(MAX_NAMES) {
            self.write_wrapped("      ", &describe(self, row));
        }
        if rows.len() > MAX_NAMES {
            self.write_line(&format!("      and {} more", rows.len() - MAX_NAMES));
        }
    }

    fn describe_end(&self, end: &LinkEnd) -> String {
        if let Some(row) = end.row() {
            return self.describe_row(row);
        }
        let name = name_resource(end_address(end, self.snapshot), end.stack());
        match locate_end(end, self.snapshot) {
            Some(location) => format!("{name} ({})", self.describe_location(&location)),
            None => name,
        }
    }

    fn describe_row(&self, row: RowRef) -> String {
        let name = row_name(self.snapshot, row);
        match self.snapshot.location(row) {
            Some(location) => format!("{name} ({})", self.describe_location(&location)),
            None => name,
        }
    }

    /// Formats a location as `path:line:column`, counting from 1. Returns just the path if the
    /// file's text isn't loaded, as with a state file.
    fn describe_location(&self, location: &Location) -> String {
        let location = &self.snapshot.written_location(location.clone());
        let path = escape_control_characters(&self.snapshot.relative(&location.path));
        match self.snapshot.source(&location.path) {
            Some(source) => {
                let at = source.position(location.span.start, Encoding::Utf32);
                format!("{path}:{}:{}", at.line + 1, at.character + 1)
            }
            None => path,
        }
    }
}

/// Shown instead of an identity when we can't tell whether the resource exists.
const NO_STATE: &str = "unknown, because the stack has no state";

/// Wraps text into lines of at most `width` characters. A longer word is put on a line of its own.
fn wrap_words(text: &str, width: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    for word in text.split(' ') {
        let line = lines.last_mut().expect("there is always a line");
        if line.is_empty() {
            line.push_str(word);
        } else if line.chars().count() + 1 + word.chars().count() <= width {
            line.push(' ');
            line.push_str(word);
        } else {
            lines.push(word.to_owned());
        }
    }
    lines
}
