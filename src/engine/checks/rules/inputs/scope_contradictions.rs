//! The part of the `workspace-file` check that compares the `scopes` setting with provider blocks
//! and state. A scope is the account, project or subscription that a stack deploys to.
//!
//! ```hcl
//! # gantrycd.hcl
//! stack "live/prod" { scopes = { aws = "444455556666" } }
//!
//! # live/prod
//! provider "aws" { allowed_account_ids = ["111122223333"] }
//! ```
//!
//! The provider block names a different account, so the setting is ignored for this stack. A label
//! such as `aws = "prod"` is also reported if the stacks that share it turn out to use different
//! accounts.

use std::collections::BTreeMap;

use gantrycd_analysis::{ScopeContradiction, Snapshot, find_scope_contradictions};
use gantrycd_base::text::{capitalize, describe_stacks};
use gantrycd_identity::ProviderRules;
use gantrycd_language::eval::Location;

use super::workspace_file::CHECK;
use crate::model::{Finding, Severity};

/// Reports each contradicted `scopes` value once, no matter how many stacks contradict it.
pub(super) fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let mut by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for contradiction in find_scope_contradictions(snapshot) {
        let path = contradiction.shown.setting.path();
        let settings = snapshot.settings_at(&snapshot.stacks.lazy(contradiction.stack).directory);
        if let Some(location) = path.and_then(|path| settings.location(&path)) {
            by_value.entry(location).or_default().push(contradiction);
        }
    }
    by_value
        .into_iter()
        .map(|(location, all)| finding(location, &all))
        .collect()
}

fn finding(location: &Location, contradictions: &[ScopeContradiction]) -> Finding {
    let ScopeContradiction {
        stack,
        shown,
        other,
    } = &contradictions[0];
    let behavior = ProviderRules::for_type(shown.key.provider()).behavior;
    let noun = behavior.scope_noun();
    let id = &shown.id;
    let finding = match other {
        Some((other, other_id)) => CHECK
            .finding(
                location.clone(),
                format!("This scope label refers to more than one {noun}"),
            )
            .with_label(format!(
                "{stack} uses `{id}`, but {other} uses `{other_id}`"
            ))
            .with_note("other stacks with this label aren't compared with either of them")
            .with_help(format!("give each {noun} its own label")),
        None => {
            let stacks = contradictions.iter().map(|it| it.stack);
            CHECK
                .finding(
                    location.clone(),
                    capitalize(&format!("{stack} uses a different {noun}: `{id}`")),
                )
                .with_label("the provider block or the state contradicts this value")
                .with_note(format!(
                    "the value is ignored for {}",
                    describe_stacks(stacks.map(|it| it.name()))
                ))
                .with_help("correct the value, or set `scopes` in a `stack` block")
        }
    };
    finding.with_severity(Severity::Warning)
}
