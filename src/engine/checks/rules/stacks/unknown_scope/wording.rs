//! The words of a possible collision, and the fixes that declare the scopes.
//!
//! A fix adds blocks such as `stack "live/test" { scopes = { aws = "live_test" } }` to
//! `gantrycd.hcl`. They say whether the two stacks use the same account.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, join_briefly};
use gantrycd_claims::{OtherScope, PossibleCollision};
use gantrycd_identity::stand_in::stand_in;
use gantrycd_identity::{ProviderBehavior, ProviderRules};
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::causes::Likelihood;

use super::{CHECK, TypedBlock, identify_problem};
use crate::evidence::outdated_copies::awaits_fetch;
use crate::evidence::sites::add_known_site;
use crate::fixes::scope_fix::{NewScopes, add_scopes, format_key};
use crate::model::{Finding, Fix, Phrase, Step};

pub(super) struct ScopeWording<'a> {
    snapshot: &'a Snapshot,
    collision: &'a PossibleCollision<'a>,
    behavior: &'static dyn ProviderBehavior,
    /// The values that the settings have already.
    taken: &'a BTreeSet<&'a str>,
}

impl<'a> ScopeWording<'a> {
    pub(super) fn new(
        snapshot: &'a Snapshot,
        collision: &'a PossibleCollision,
        taken: &'a BTreeSet<&str>,
    ) -> Self {
        Self {
            snapshot,
            collision,
            behavior: ProviderRules::for_type(collision.key.provider()).behavior,
            taken,
        }
    }

    pub(super) fn finding(&self) -> Option<Finding> {
        let PossibleCollision {
            stack,
            other,
            addresses,
            ..
        } = self.collision;
        let noun = self.behavior.scope_noun();
        let count = addresses.len();
        let resources = count_noun(count, "new resource");
        let comparison = if count == 1 {
            "has the same name as a resource"
        } else {
            "have the same names as resources"
        };
        let location = self.snapshot.stacks.lazy(*stack).backend_location()?;
        let fixes = self.list_fixes();
        let mut finding = CHECK
            .finding(location, format!("{resources} may collide with {other}"))
            .with_label(format!("the {noun} of {stack} is unknown"))
            .with_note(format!(
                "{} {comparison} in {other}, so they collide if both stacks use one {noun}",
                join_briefly(count, addresses)
            ))
            .with_help(self.help(!fixes.is_empty()))
            .with_choices(fixes);
        if let Some(location) = self.snapshot.stacks.lazy(*other).location() {
            finding = finding.with_related(format!("{other} has the same names"), location);
        }
        finding.parties.push((*stack).into());
        Some(finding)
    }

    pub(super) fn finding_at(&self, block: &TypedBlock) -> Option<Finding> {
        let mut finding = self
            .finding()?
            .with_help(self.describe_setting(!self.list_fixes().is_empty()));
        finding.problem_id = Some(identify_problem(self.collision, &[]));
        // `check` has this note at the backend, so a comment there counts too.
        let backend = std::mem::replace(&mut finding.location, block.header.clone());
        add_known_site(
            &mut finding,
            self.snapshot.written_location(backend),
            Likelihood::Unlikely,
        );
        Some(finding)
    }

    /// Advises a fetch of the states if that can show the scope, and otherwise the setting. A state
    /// shows the account of a cloud, but neither a cluster nor a server.
    fn help(&self, has_fix: bool) -> Phrase {
        if self.behavior.endpoint_source().is_none()
            && awaits_fetch(self.snapshot.stacks.lazy(self.collision.stack))
        {
            return Phrase::from(Step::fetch("--all"))
                .then(", because these resources may exist already");
        }
        self.describe_setting(has_fix).into()
    }

    fn describe_setting(&self, has_fix: bool) -> String {
        let PossibleCollision { stack, key, .. } = self.collision;
        let noun = self.behavior.scope_noun();
        let example = if self.behavior.endpoint_source().is_some() {
            "NAME"
        } else {
            "ID"
        };
        let way = if has_fix {
            " with a quick fix, or"
        } else {
            ":"
        };
        format!(
            "to learn whether they collide, declare the {noun}{way} add `stack {} {{ scopes = {{ {} = \"{example}\" }} }}` to {WORKSPACE_FILE}",
            string_literal(
                &self
                    .snapshot
                    .name_in_repository(self.snapshot.stacks.lazy(*stack))
            ),
            format_key(key)
        )
    }

    pub(super) fn list_fixes(&self) -> Vec<Fix> {
        self.same_fix()
            .into_iter()
            .chain(self.different_fix())
            .collect()
    }

    fn same_fix(&self) -> Option<Fix> {
        let scope = match self.collision.other_scope {
            OtherScope::Unknown(_) => self.new_label(self.collision.other),
            OtherScope::Known(scope) => {
                let settings = self
                    .snapshot
                    .settings_at(&self.snapshot.stacks.lazy(self.collision.other).directory);
                let label = self
                    .taken
                    .iter()
                    .find(|label| stand_in(&settings.qualify_label(label)) == scope);
                match (label, self.behavior.endpoint_source()) {
                    (None, Some(source)) => source.to_setting(scope)?,
                    _ => label.map_or(scope, |label| label).to_owned(),
                }
            }
        };
        self.fix("the same", "as", &scope, &scope)
    }

    fn different_fix(&self) -> Option<Fix> {
        let PossibleCollision { stack, other, .. } = self.collision;
        let own = self.new_label(*stack);
        let mut other = self.new_label(*other);
        if own == other {
            other += "_other";
        }
        self.fix("another", "than", &own, &other)
    }

    /// Sets the scope of this stack, and that of the other one if it is unknown.
    fn fix(&self, which: &str, conjunction: &str, own: &str, of_other: &str) -> Option<Fix> {
        let PossibleCollision {
            stack, key, other, ..
        } = self.collision;
        let stacks = [stack, other].map(|id| self.snapshot.stacks.lazy(*id));
        if stacks[0].root != stacks[1].root && !self.behavior.is_scope_id(own) {
            // A label counts only in its own repository.
            return None;
        }
        let names = stacks.map(|it| self.snapshot.name_in_repository(it));
        let mut scopes = NewScopes::from([(&*names[0], [(*key, own)].into())]);
        if let OtherScope::Unknown(key) = self.collision.other_scope {
            scopes.insert(&names[1], [(key, of_other)].into());
        }
        let noun = self.behavior.scope_noun();
        let title = format!("Declare that {stack} has {which} {noun} {conjunction} {other}");
        Some(Fix::new(
            title,
            add_scopes(self.snapshot, &stacks[0].root, &scopes)?,
        ))
    }

    /// A label from the name of a stack. It is neither in use nor an id.
    fn new_label(&self, stack: StackId) -> String {
        let is_separator = |character: char| !character.is_ascii_alphanumeric();
        let words = stack.name().split(is_separator).filter(|it| !it.is_empty());
        let mut label = words.into_iter().collect::<Vec<_>>().join("_");
        if label.is_empty() {
            label += "root";
        }
        while self.behavior.is_scope_id(&label) || self.taken.contains(&*label) {
            label = format!("{label}_{}", self.behavior.scope_noun());
        }
        label
    }
}
