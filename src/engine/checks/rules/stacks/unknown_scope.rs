//! New resources would collide with another stack if both stacks had one scope.
//!
//! A scope is an account, a project, a subscription, a cluster or a server. Most provider blocks do
//! not name it. So without a state, gantrycd-ls cannot tell a copied name from the same name in
//! another account.
//!
//! The editor shows this note at a block that you add. There it also appears if more is unknown, such
//! as the zone of a DNS record.
//!
//! # Example
//!
//! `live/prod` is applied, and `live/test` has no state:
//!
//! ```hcl
//! #- live/prod/main.tf
//! resource "aws_iam_policy" "uploads" {
//!   name = "uploads"
//! }
//! #- live/prod/terraform.tfstate
//! aws_iam_policy.uploads arn=arn:aws:iam::111122223333:policy/uploads
//! #- live/test/main.tf
//! terraform {
//!   backend "s3" {}
//!   ^^^^^^^^^^^^ unknown-scope: 1 new resource may collide with live/prod
//! }
//! resource "aws_iam_policy" "uploads" {
//!   name = "uploads"
//! }
//! ```
//!
//! # Fixed
//!
//! Name the account in [`scopes`](../reference/scopes.md). If both stacks have the same one, each
//! collision becomes an error. Here, `live/test` has its own:
//!
//! ```hcl
//! #- gantrycd.hcl
//! stack "live/test" {
//!   scopes = { aws = "test" }
//! }
//! ```

mod namesakes;
mod typed_blocks;

use std::collections::BTreeSet;

use gantrycd_analysis::{Snapshot, list_set_scopes};
use gantrycd_base::cache::Digest;
use gantrycd_base::text::fetch_call;
use gantrycd_base::text::{count_noun, join_briefly};
use gantrycd_claims::{OtherScope, PossibleCollision};
use gantrycd_identity::stand_in::stand_in;
use gantrycd_identity::{ProviderBehavior, ProviderRules};
use gantrycd_inputs::project::{StackId, WORKSPACE_FILE};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::ScopeKey;

use crate::fixes::scope_fix::{NewScopes, add_scopes, format_key};
use crate::outdated_copies::awaits_fetch;
use crate::{Check, CheckScope, Finding, Fix, Severity, no_fixes};
use typed_blocks::TypedBlock;

pub(crate) const CHECK: Check = Check {
    code: "unknown-scope",
    page: include_str!("../../../../../docs/checks/unknown-scope.md"),
    severity: Severity::Information,
    scope: CheckScope::Workspace(check),
    fixes: no_fixes,
};

fn check(snapshot: &Snapshot) -> Vec<Finding> {
    let may_share = |own: (StackId, &ScopeKey), other: (StackId, OtherScope)| {
        has_same_login(snapshot, own, other)
    };
    let collisions = snapshot.claims.possible_collisions(may_share);
    let blocks = TypedBlock::list(snapshot);
    let mut typed = snapshot
        .claims
        .possible_collisions_of(&blocks, TypedBlock::declares);
    typed.dedup_by(|a, b| a.0 == b.0);
    let taken = list_set_scopes(snapshot);
    let describe = |collision| {
        let mut finding = ScopeWording::new(snapshot, collision, &taken).finding()?;
        finding.problem_id = Some(identify_problem(collision, &collisions));
        Some(finding)
    };
    let mut findings = Vec::new();
    for (block, collision) in &typed {
        findings.extend(describe(collision).map(|it| Finding {
            edit: Some(block.header.clone()),
            ..it
        }));
    }
    for users in blocks.chunk_by(|a, b| a.1 == b.1) {
        if typed.iter().all(|(block, _)| **block != users[0].1) {
            let mut users = users.iter();
            findings.extend(
                users.find_map(|(stack, block)| namesakes::check(snapshot, *stack, block, &taken)),
            );
        }
    }
    for collision in &collisions {
        let own = typed.iter().filter(|(_, it)| it.stack == collision.stack);
        let is_shown = |address| own.clone().any(|(_, it)| it.addresses.contains(address));
        if !collision.addresses.iter().all(is_shown) {
            findings.extend(describe(collision));
        }
    }
    findings
}

impl Finding {
    /// Whether the setting `scopes` for its stack would decide it.
    pub fn asks_for_scope(&self) -> bool {
        self.code == CHECK.code
    }
}

/// Equal for both ends of a collision, and for further copies of the same resources. `all` is sorted by
/// stack.
fn identify_problem(own: &PossibleCollision, all: &[PossibleCollision]) -> Digest {
    let position = all.binary_search_by_key(&own.other, |collision| collision.stack);
    let end = match position.map(|position| &all[position]) {
        Ok(reverse) if reverse.other == own.stack && own.stack < reverse.stack => reverse,
        _ => own,
    };
    Digest::new((end.other, &end.addresses))
}

/// If the other scope is known, any configuration of the other stack can have it.
fn has_same_login(
    snapshot: &Snapshot,
    (stack, key): (StackId, &ScopeKey),
    (other, other_scope): (StackId, OtherScope),
) -> bool {
    let other_key = match other_scope {
        OtherScope::Unknown(key) => Some(key),
        OtherScope::Known(_) => None,
    };
    let [own, other] = [stack, other].map(|id| snapshot.stacks.lazy(id));
    own.has_same_login(key, other, other_key)
}

struct ScopeWording<'a> {
    snapshot: &'a Snapshot,
    collision: &'a PossibleCollision<'a>,
    behavior: &'static dyn ProviderBehavior,
    /// The values that the settings have already.
    taken: &'a BTreeSet<&'a str>,
}

impl<'a> ScopeWording<'a> {
    fn new(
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

    fn finding(&self) -> Option<Finding> {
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

    /// A state shows the account of a cloud, but neither a cluster nor a server.
    fn help(&self, has_fix: bool) -> String {
        let PossibleCollision { stack, key, .. } = self.collision;
        if self.behavior.endpoint_source().is_none()
            && awaits_fetch(self.snapshot.stacks.lazy(*stack))
        {
            return format!(
                "run {}, because these resources may exist already",
                fetch_call("refresh --all")
            );
        }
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
            "declare the {noun}{way} add `stack {} {{ scopes = {{ {} = \"{example}\" }} }}` to {WORKSPACE_FILE}",
            string_literal(
                &self
                    .snapshot
                    .name_in_repository(self.snapshot.stacks.lazy(*stack))
            ),
            format_key(key)
        )
    }

    fn list_fixes(&self) -> Vec<Fix> {
        Vec::from_iter(self.same_fix().into_iter().chain(self.different_fix()))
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
        self.fix("the same", "as", [&scope, &scope])
    }

    fn different_fix(&self) -> Option<Fix> {
        let PossibleCollision { stack, other, .. } = self.collision;
        let [own, mut other] = [stack, other].map(|id| self.new_label(*id));
        if own == other {
            other += "_other";
        }
        self.fix("another", "than", [&own, &other])
    }

    /// Sets the scope of this stack, and that of the other one if it is unknown.
    fn fix(&self, which: &str, conjunction: &str, [own, of_other]: [&str; 2]) -> Option<Fix> {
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
        let mut label = Vec::from_iter(words).join("_");
        if label.is_empty() {
            label += "root";
        }
        while self.behavior.is_scope_id(&label) || self.taken.contains(&*label) {
            label = format!("{label}_{}", self.behavior.scope_noun());
        }
        label
    }
}
