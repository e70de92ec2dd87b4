//! Renders a [`StackReport`] as the terminal output of `explain` for a whole stack.
//!
//! The output starts with the stack's backend, options and state, followed by its findings and then
//! its relations to other stacks, grouped by stack.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::escape_control_characters;
use gantrycd_claims::{Link, RowOrStack, StackDependency};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Stack;

use super::ReportPrinter;
use crate::report::uses::describe_link;
use crate::report::{StackReport, describe_gap, name_in_stack, timing_prefix};

/// Renders each stack's report. `describe_status` supplies the text of the `state` field, and
/// `describe_coverage` supplies the lines that say which resources were compared.
pub fn render_stacks(
    snapshot: &Snapshot,
    reports: &[StackReport],
    describe_status: impl Fn(&Stack) -> String,
    describe_coverage: impl Fn(&Stack) -> Vec<String>,
    colored: bool,
) -> String {
    let mut printer = ReportPrinter {
        snapshot,
        colored,
        out: String::new(),
    };
    for report in reports {
        printer.write_stack(
            report,
            &describe_status(report.stack),
            &describe_coverage(report.stack),
        );
    }
    printer.out
}

impl ReportPrinter<'_> {
    fn write_stack(&mut self, report: &StackReport, status: &str, coverage: &[String]) {
        let stack = report.stack;
        self.write_title(&escape_control_characters(&stack.name));
        self.write_field("directory", &self.snapshot.relative(&stack.directory));
        self.write_field("workspace", &stack.workspace);
        self.write_field("backend", &describe_backend(stack));
        self.write_options("-backend-config", &stack.backend_files);
        for (name, value) in stack.known_backend_arguments() {
            self.write_field("option", &format!("-backend-config={name}={value}"));
        }
        if let Some(files) = &stack.var_files {
            self.write_options("-var-file", files);
        }
        self.write_field("state", status);
        if stack.state.is_some() {
            let rows = stack.record_count();
            let claims = report.claim_count();
            self.write_field("resources", &format!("{rows}, {claims} with an identity"));
        }
        for (index, line) in coverage.iter().enumerate() {
            self.write_field(if index == 0 { "compared" } else { "" }, line);
        }
        if !report.findings.is_empty() {
            self.write_heading("  Findings");
        }
        for finding in &report.findings {
            let severity = finding.severity.as_str();
            let code = finding.code;
            self.write_wrapped(
                "    ",
                &format!("{severity}[{code}]: {}", finding.text.title),
            );
            self.write_line(&format!(
                "      {}",
                self.describe_location(&finding.location)
            ));
        }
        self.write_dependencies("Reads from", &report.reads, |read| read.owner);
        self.write_dependencies("Read by", &report.read_by, |read| read.reader);
        self.write_uses("Uses objects in", &report.uses, |used| used.owner.stack());
        self.write_uses("Used by", &report.used_by, |used| used.user.stack());
    }

    fn write_options(&mut self, option: &str, files: &[Arc<Path>]) {
        for file in files {
            self.write_field(
                "option",
                &format!("{option}={}", self.snapshot.relative(file)),
            );
        }
    }

    /// Lists uses under `heading`, grouped by the `other` stack. `uses` must be sorted by that
    /// stack.
    fn write_uses(&mut self, heading: &str, uses: &[Link], other: fn(&Link) -> StackId) {
        if !uses.is_empty() {
            self.write_heading(&format!("  {heading}"));
        }
        for uses in uses.chunk_by(|first, second| other(first) == other(second)) {
            let name = escape_control_characters(other(&uses[0]).name());
            self.write_rows(&name, uses, |printer, used| {
                timing_prefix(used.timing).to_owned() + &describe_link(used, printer.snapshot)
            });
        }
    }

    /// Lists dependencies under `heading`, grouped by the `other` stack. `reads` must be sorted by
    /// that stack.
    fn write_dependencies(
        &mut self,
        heading: &str,
        reads: &[&StackDependency],
        other: fn(&StackDependency) -> RowOrStack,
    ) {
        self.write_heading(&format!("  {heading}"));
        if reads.is_empty() {
            self.write_line("    none found");
        }
        for reads in reads.chunk_by(|first, second| other(first).stack == other(second).stack) {
            let name = escape_control_characters(other(reads[0]).stack.name());
            self.write_rows(&name, reads, |printer, read| {
                let reader = printer.snapshot.reader_name(read);
                let owner = name_in_stack(printer.snapshot, read.owner);
                format!("{}{reader} reads {owner}", timing_prefix(read.timing))
            });
        }
    }
}

fn describe_backend(stack: &Stack) -> String {
    match (&stack.state_address, &stack.backend, stack.address_gap()) {
        (Some(address), Some(backend), _) if !backend.is_local() => address.describe(&stack.root),
        (None, Some(backend), Some(gap)) => describe_gap(&backend.kind, &gap),
        (_, Some(backend), _) => backend.kind.to_string(),
        (_, None, _) => "none".to_owned(),
    }
}
