//! Writes the parts of `explain`'s text output that come from the state.
//!
//! These show which state file was read and how the resource's identity was derived from it. The
//! identity rules run in order until one decides, so each is printed as a numbered question with
//! its answer and the values it consulted.

use gantrycd_base::text::escape_control_characters;
use gantrycd_identity::{
    ConsultedSection, IdOrigin, IdSource, IdentityResult, Mode, SectionValue, Trace,
};

use super::super::{Explanation, describe_state};
use super::{EFFECTIVE_MARK, ReportPrinter};

impl ReportPrinter<'_> {
    pub(super) fn write_state(&mut self, explanation: &Explanation) {
        let stack = self.snapshot.stacks.plan(explanation.stack);
        for unreadable in &stack.unreadable {
            let path = self.snapshot.relative(&unreadable.path);
            let text = format!("{path} can't be read: {}", unreadable.problem);
            self.write_field("state", &text);
        }
        let Some(state) = &stack.state else {
            if stack.is_never_applied() {
                self.write_field("state", "this stack was never applied");
            } else if stack.unreadable.is_empty() {
                self.write_field("state", "this stack has no state");
            }
            return;
        };
        let path = self.snapshot.relative(&state.path);
        let is_missing = explanation.record().is_none();
        let missing = if is_missing {
            " doesn't contain this resource"
        } else {
            ""
        };
        self.write_field("state", &format!("{path}{missing}"));
        let format = state.file.format.as_str();
        self.write_field("", &format!("{format}{}", describe_state(stack, None)));
        if let Some(lineage) = &state.file.lineage {
            self.write_field("", &format!("lineage {lineage}"));
        }
    }

    pub(super) fn write_recorded(&mut self, explanation: &Explanation, trace: &Trace) {
        self.write_heading(
            "  In the state: the identity rules in order, up to the first one that matches",
        );
        for (index, step) in trace.steps.iter().enumerate() {
            let same = trace.steps[..index]
                .iter()
                .position(|other| other.consulted == step.consulted);
            let answer = describe_answer(step.rule.answer_if_passed, step.result.as_ref());
            let same_as = match same {
                Some(index) => self.dim(&format!("  (see {})", index + 1)),
                None => String::new(),
            };
            let number = index + 1;
            let question = (step.rule.question)(explanation.scheme());
            self.write_line(&format!(
                "   {number:>2}  {question:<46}  {answer}{same_as}"
            ));
            if same.is_none() {
                self.write_consulted(explanation, &step.consulted);
            }
            if let Some(result) = &step.result {
                self.write_result(explanation, result);
                self.write_line(&format!("       decided by: {}", step.rule.name));
            }
        }
        if !trace.unreached_rules.is_empty() {
            let names: Vec<_> = trace.unreached_rules.iter().map(|it| it.name).collect();
            self.write_wrapped("       not reached: ", &names.join(", "));
        }
    }

    fn write_consulted(&mut self, explanation: &Explanation, consulted: &[ConsultedSection]) {
        let width = consulted
            .iter()
            .map(|it| it.section.len())
            .fold(10, usize::max);
        for section in consulted {
            let mut text = match (&section.value, section.key) {
                (SectionValue::Absent(how), _) => self.dim(how),
                (SectionValue::Text(text), Some(key)) => format!("{key} = {text:?}"),
                (SectionValue::Text(text), None) => escape_control_characters(text),
            };
            if let (Some(location), "comment") = (&explanation.ignore_comment, section.section) {
                text += &format!(", {}", self.describe_location(location));
            }
            if section.is_decisive && consulted.len() > 1 && section.key.is_some() {
                text += EFFECTIVE_MARK;
            }
            self.write_line(&format!("         {:<width$} {text}", section.section));
        }
    }

    fn write_result(&mut self, explanation: &Explanation, result: &IdentityResult) {
        let text = match result {
            Err(reason) => format!("no identity: {reason} ({})", reason.name()),
            Ok(identity) => {
                let address = &explanation.address;
                let source = match explanation.record() {
                    Some(record) => IdSource::for_row(&record.row),
                    None => IdSource::for_type(&address.resource_type, address.mode),
                };
                let id = match identity.origin {
                    IdOrigin::Declared => format!("the ID in its {}", explanation.scheme().noun),
                    IdOrigin::Discovered => format!("this `{}`", source.name()),
                    IdOrigin::Inventory => "the ID in the cached state".to_owned(),
                };
                let verb = match explanation.address.mode {
                    Mode::Data => "it reads",
                    Mode::Managed => "it is identified by",
                };
                match &identity.realm {
                    Some(realm) => format!("{verb} {id}, in realm {realm}"),
                    None => format!("{verb} {id}, without a realm"),
                }
            }
        };
        self.write_wrapped("       => ", &text);
    }
}

/// Returns the answer to print after a rule's question. `result` is `None` if the rule passed on to
/// the next one, in which case the answer is `if_passed`.
fn describe_answer(if_passed: &'static str, result: Option<&IdentityResult>) -> &'static str {
    match (if_passed, result) {
        (passed, None) => passed,
        ("no", Some(_)) | ("yes", Some(Ok(_))) => "yes",
        ("yes", Some(Err(_))) => "no",
        _ => "",
    }
}
