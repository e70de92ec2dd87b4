//! Writes the parts of `explain`'s text output that come from the state.
//!
//! These show which state file was read, and which identity rule decided the resource's identity.
//! The JSON output also lists the rules that ran before it.

use gantrycd_base::text::escape_control_characters;
use gantrycd_identity::{SectionValue, Trace};

use super::super::{Explanation, describe_state};
use super::ReportPrinter;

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

    /// Names the rule that decided the identity in the state, and the values that it used.
    pub(super) fn write_recorded(&mut self, trace: &Trace) {
        let Some(step) = trace.steps.last() else {
            return;
        };
        self.write_heading("  In the state");
        self.write_inner_field("decided by", step.rule.name);
        for section in &step.consulted {
            if let SectionValue::Text(text) = &section.value {
                let text = match section.key {
                    Some(key) => format!("{key} = {text:?}"),
                    None => escape_control_characters(text),
                };
                // Don't wrap the line, because a split ID wouldn't be redacted.
                self.write_line(&format!("    {:<14} {text}", section.section));
            }
        }
    }
}
