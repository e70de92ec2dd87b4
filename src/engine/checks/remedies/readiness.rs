//! Withholds the advice to apply another stack if that stack has a warning or error of its own.
//!
//! For example, if the backend key of `net` is changed, its state looks empty, and its consumer
//! `app` appears to be waiting for its outputs. But applying `net` would create a second VPC, which
//! is exactly what its `abandoned-state` finding warns about.

use std::collections::BTreeMap;

use gantrycd_inputs::project::StackId;

use crate::model::steps::{Investigate, Step};
use crate::model::{Finding, Severity, codes};

/// The stacks that shouldn't be applied yet, each with the code of a finding that explains why.
pub(crate) struct UnreadyStacks(BTreeMap<StackId, &'static str>);

impl UnreadyStacks {
    pub(crate) fn find<'a>(findings: impl Iterator<Item = &'a Finding>) -> Self {
        let mut stacks = BTreeMap::new();
        for finding in findings {
            // Ignore findings that just advise another apply, since `--before-apply` turns merely
            // having to wait into an error.
            if finding.severity >= Severity::Warning && !finding.advises_apply() {
                for stack in finding.responsible_stacks() {
                    let code = stacks.entry(stack).or_insert(finding.code);
                    *code = finding.code.min(code);
                }
            }
        }
        Self(stacks)
    }

    /// If the finding advises applying a stack that isn't ready, replaces that with advice to wait.
    pub(crate) fn withhold_apply_advice(&self, finding: &mut Finding) {
        let Some(Step::Apply(apply)) = finding.text.step() else {
            return;
        };
        let Some((&stack, &code)) = apply.stacks.iter().find_map(|it| self.0.get_key_value(it))
        else {
            return;
        };
        finding.text.set_step(Investigate::NotReady {
            stack,
            code: code.to_owned(),
        });
        if finding.code == codes::APPLY_ORDER {
            let title = format!("This must wait for {stack}, which isn't ready to apply");
            for site in &mut finding.causes.sites {
                site.title.clone_from(&title);
            }
            finding.text.title = title;
        }
    }
}
