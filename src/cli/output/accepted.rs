//! Lists the losses that `allow` comments accept. They don't fail the check, but they are what a
//! reviewer most needs to see. The text, Markdown and JSON formats of `check` share this module.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{
    Acceptance, NamedLoss, Snapshot, find_acceptance, list_losing_environments,
};
use gantrycd_base::text::{describe_stacks, quote};
use gantrycd_checks::Finding;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::Action;
use gantrycd_plan::causes::EnvironmentLabel;
use gantrycd_views::report::json::JsonLocation;
use serde_json::{Value, json};

/// Everything that is accepted about one object, output or backend.
pub(super) struct AcceptedLoss<'a> {
    loss: &'a NamedLoss,
    pub(super) comment: &'a Acceptance,
    codes: BTreeSet<&'a str>,
    has_content: bool,
    consumers: BTreeSet<StackId>,
    environments: Vec<EnvironmentLabel>,
}

/// Lists the losses of the accepted `findings`, ordered by stack and address.
pub(super) fn list<'a>(snapshot: &'a Snapshot, findings: &'a [Finding]) -> Vec<AcceptedLoss<'a>> {
    let mut by_object = BTreeMap::new();
    for finding in findings {
        for loss in &finding.losses {
            let Ok(comment) = find_acceptance(snapshot, loss, finding.has_new_losses) else {
                continue;
            };
            let accepted = by_object.entry((loss.stack, &loss.address));
            let accepted = accepted.or_insert_with(|| AcceptedLoss {
                loss,
                comment,
                codes: BTreeSet::new(),
                has_content: false,
                consumers: BTreeSet::new(),
                environments: list_losing_environments(snapshot, loss),
            });
            accepted.codes.insert(finding.code);
            accepted.has_content |= loss.has_content;
            accepted.consumers.extend(&loss.consumers);
        }
    }
    by_object.into_values().collect()
}

impl AcceptedLoss<'_> {
    /// Describes the loss in one line, which ends with the comment's reason.
    pub(super) fn describe(&self) -> String {
        let NamedLoss { stack, action, .. } = self.loss;
        let mut line = format!(
            "{stack} {} {}",
            action.third_person(),
            quote(&self.loss.address)
        );
        if matches!(action, Action::Replace | Action::Rename) && !self.loss.is_cause_assumed {
            line += &format!(" ({})", quote(&self.loss.causes[0]));
        }
        if !self.environments.is_empty() {
            line += &format!(" {}", EnvironmentLabel::describe(&self.environments));
        }
        if self.has_content {
            line += ", losing its contents";
        }
        if !self.consumers.is_empty() {
            line += &format!(", which affects {}", describe_stacks(&self.consumers));
        }
        match self.comment.reason() {
            "" => line + ". No reason is given",
            reason => format!("{line}. Reason: {reason}"),
        }
    }

    pub(super) fn to_json(&self, snapshot: &Snapshot) -> Value {
        json!({
            "stack": self.loss.stack.name(),
            "address": self.loss.address,
            "cause": self.loss.causes[0],
            "codes": self.codes,
            "consumers": Vec::from_iter(self.consumers.iter().map(|it| it.name())),
            "environments": Vec::from_iter(self.environments.iter().map(|it| it.name())),
            "reason": Some(self.comment.reason()).filter(|it| !it.is_empty()),
            "comment": JsonLocation::new(snapshot, &self.comment.location()),
        })
    }
}
