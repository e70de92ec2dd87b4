//! The hovers that explain how a provider block's default tags or an ignore comment affect
//! identities.

use std::sync::Arc;

use gantrycd_analysis::ModuleNodeRef;
use gantrycd_checks::calls_downloaded_module;
use gantrycd_identity::{DefaultTagsSyntax, opts_out};
use gantrycd_inputs::config::{BlockRef, ConfigFile};
use gantrycd_language::syntax::BlockId;
use gantrycd_plan::ProviderConfig;

use super::{HoverPrinter, code, stack_list};

/// The hover for an ignore comment that has no effect. The comment's diagnostic explains why.
pub(super) const ORDINARY_COMMENT: &str =
    "gantrycd treats this as an ordinary comment, so it has no effect.";

const COMMENT_AT_CALL: &str = "gantrycd-ls doesn't report duplicates in this module, unless an \
    apply destroys or renames the object. The module's resources keep their identities and \
    dependencies, because gantrycd itself only reads this comment on a resource.";

impl HoverPrinter<'_> {
    pub(super) fn ignore_comment(
        &self,
        file: &Arc<ConfigFile>,
        ignore: bool,
        block: Option<BlockId>,
    ) -> String {
        if ignore
            && block
                .is_some_and(|id| calls_downloaded_module(self.snapshot, &BlockRef::new(file, id)))
        {
            return COMMENT_AT_CALL.to_owned();
        }
        let block = block.and_then(|it| file.find_block(it));
        let Some((_, resource_type, name)) = block.and_then(|it| it.resource()) else {
            return ORDINARY_COMMENT.to_owned();
        };
        if !ignore {
            return "`ignore=false` has no effect.".to_owned();
        }
        format!(
            "This comment opts {} out of having an identity, so gantrycd ignores it when looking \
             for duplicates and dependencies.",
            code(format!("{resource_type}.{name}"))
        )
    }

    pub(super) fn provider(&self, provider: &ProviderConfig, nodes: &[ModuleNodeRef]) -> String {
        let tags = &provider.default_tags;
        let scheme = provider.scheme;
        let mut lines = describe_default_tags(provider);
        if tags.realm.unknown_references().is_some() {
            lines.push(format!(
                "The value of `{}` is unknown",
                scheme.defaults_name()
            ));
        } else if scheme.defaults == DefaultTagsSyntax::None {
            lines.push(format!(
                "This provider has no default {}s, so each resource sets its own realm",
                scheme.noun
            ));
        } else if lines.is_empty() {
            lines.push("This provider doesn't set a realm".to_owned());
        }
        let mut stacks: Vec<_> = nodes.iter().map(|it| it.stack).collect();
        stacks.dedup();
        if !stacks.is_empty() {
            let names = stacks.iter().map(|stack| stack.name());
            lines.push(format!("Used in {}", stack_list(names)));
        }
        lines.join("  \n")
    }
}

/// Describes the effect of the identity tag and the realm tag among a provider's default tags.
fn describe_default_tags(provider: &ProviderConfig) -> Vec<String> {
    let (tags, scheme) = (&provider.default_tags, provider.scheme);
    let subject = format!(
        "every resource that uses this provider and supports {}s",
        scheme.noun
    );
    let mut lines = Vec::new();
    match tags.identity.text() {
        Some(value) if opts_out(value) => {
            lines.push(format!("Turns off the identity of {subject}"))
        }
        Some(value) => lines.push(format!(
            "The ID {} isn't allowed here, because `{}` would give every resource the same ID",
            code(value),
            scheme.defaults_name()
        )),
        None => {}
    }
    if let Some(value) = tags.realm.text() {
        lines.push(match scheme.parse_realm(value) {
            Ok(_) => format!("Sets realm {} for {subject}", code(value)),
            Err(_) => format!(
                "Realm {} is malformed, which removes the identity of {subject}",
                code(value)
            ),
        });
    }
    lines
}
