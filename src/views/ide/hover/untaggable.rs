//! The hover text of a gantrycd tag on a type that takes no tags.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::{Tag, missing_support};

use crate::report::markdown::prose;

use super::Hover;

/// Explains that a tag has no effect on the type of its resource. Returns `None` if no tag is at
/// the cursor, or if it may have an effect in one of the stacks. The editor shows the finding
/// beside this text, and only that gives advice.
pub(super) fn hover(
    snapshot: &Snapshot,
    stacks: &[StackId],
    is_at_cursor: &dyn Fn(&Location) -> bool,
) -> Option<Hover> {
    let span_at_cursor = |(_, tag): (&str, &Tag)| {
        let mut locations = tag.key.iter().chain(tag.location());
        Some(locations.find(|it| is_at_cursor(it))?.span)
    };
    let mut hover = None;
    for stack in stacks.iter().map(|index| snapshot.stacks.plan(*index)) {
        let mut defaults = stack
            .provider_configs
            .iter()
            .flat_map(|provider| provider.default_tags.with_keys(provider.scheme));
        if defaults.any(|tag| span_at_cursor(tag).is_some()) {
            return None;
        }
        for configured in &stack.resource_configs {
            let Some(span) = configured.written_tags().find_map(span_at_cursor) else {
                continue;
            };
            let block = stack.resource(configured.resource_id).base().block();
            if block.is_opted_out {
                return None;
            }
            let (_, resource_type, _) = block.resource()?;
            let source = configured.provider.source.as_deref()?;
            let (tagging, evidence) = missing_support(stack, resource_type, source)?;
            let noun = configured.scheme.noun;
            let tagging = tagging.describe(resource_type);
            hover.get_or_insert_with(|| Hover {
                markdown: prose(&format!(
                    "This {noun} has no effect: `{resource_type}` {tagging} ({}).",
                    evidence.summary()
                )),
                span,
            });
        }
    }
    hover
}
