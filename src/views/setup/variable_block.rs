//! Writes a `stack` block with placeholders for the variables that one stack lacks.

use gantrycd_analysis::{Gap, Snapshot};
use gantrycd_base::text::secrets::is_secret_name;
use gantrycd_language::syntax::string_literal;

const MAX_VARIABLES: usize = 5;

/// The block for the largest stack of the gap. A glob would give all environments one value. `None`
/// if the user must extend an existing block.
pub(super) fn propose_variable_block(snapshot: &Snapshot, gap: &Gap) -> Option<String> {
    let stack = snapshot.stacks.lazy(*gap.main_stacks.first()?);
    let mut repeated = String::new();
    if let Some(block) = stack.origin.find_block(&snapshot.settings().stack) {
        let is_hidden = block.label != *stack.name;
        let variables = snapshot.settings().file_variables.for_label(&block.label);
        // The block of an environment hides only values, and that of a directory all keys.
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
