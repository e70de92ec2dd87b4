//! Builds the hover for a gantrycd identity or realm tag on a resource type that doesn't take a map
//! of tags, such as `aws_autoscaling_group`.
//!
//! The hover says that the tag has no effect and cites the evidence. It gives no advice, because
//! the editor shows the `untaggable-type` finding alongside it.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::{Tag, missing_support};

use crate::report::markdown::prose;

use super::Hover;

/// Explains that the tag at the cursor has no effect on its resource type. Returns `None` if the
/// cursor isn't on a gantrycd tag, if the resource has an ignore comment, or if the tag may have an
/// effect in any of `stacks`.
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
