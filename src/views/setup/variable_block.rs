//! Builds an example `stack` block for a stack whose resources can't be compared because input
//! variables have no known value.
//!
//! The "Next step" recommendation prints the block for the user to paste into `gantrycd.hcl` and
//! complete, as in `variables = { env = "VALUE" }`. Variables that look like secrets are left out.

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_base::text::secrets::is_secret_name;
use gantrycd_language::syntax::string_literal;

const MAX_VARIABLES: usize = 5;

/// Returns a block for the stack with the most resources in `gap`. It names only that stack,
/// because a glob would give every environment the same values.
///
/// Returns `None` if there are no variables to list, or if the user has to extend an existing block
/// instead.
pub(super) fn propose_variable_block(snapshot: &Snapshot, gap: &Gap) -> Option<String> {
    let stack = snapshot.stacks.lazy(*gap.main_stacks.first()?);
    let mut repeated = String::new();
    if let Some(block) = stack.origin.find_block(&snapshot.settings().stack) {
        let is_hidden = block.label != *stack.name;
        let variables = snapshot.settings().file_variables.for_label(&block.label);
        // The new block overrides the existing one. For an environment, that only affects the
        // variable values, but for a plain directory it would hide every key.
        if !variables.is_empty()
            || is_hidden
                && !stack
                    .origin
                    .uses_directory_block(&snapshot.settings().stack)
        {
            return None;
        }
        if let Some(patterns) = block.var_files.as_ref()
            && is_hidden
        {
            let patterns: Vec<_> = patterns.iter().map(|it| string_literal(it)).collect();
            repeated = format!("  var_files = [{}]\n", patterns.join(", "));
        }
    }
    let causes = &stack.outline.coverage.gaps.get(&gap.reason)?.causes;
    let names = causes.iter().filter_map(|cause| cause.strip_prefix("var."));
    let names = names
        .filter(|name| !is_secret_name(name))
        .take(MAX_VARIABLES);
    let entries: Vec<_> = names.map(|name| format!("{name} = \"VALUE\"")).collect();
    let label = string_literal(&stack.name);
    let variables = format!("  variables = {{ {} }}\n", entries.join(", "));
    (!entries.is_empty()).then(|| format!("stack {label} {{\n{repeated}{variables}}}"))
}
