//! Builds the `unknown-scope` findings and quick fixes for two stacks that use the same resource
//! name, and that conflict if they also share a scope (such as an AWS account).
//!
//! The fixes let the user declare that the stacks use the same scope or different ones. They add
//! blocks such as `stack "live/test" { scopes = { aws = "live_test" }
//! }` to `gantrycd.hcl`, where `live_test` is a label: a made-up name that is used instead of the
//! account's ID.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{Snapshot, is_import_added};
use gantrycd_base::cache::Digest;
use gantrycd_base::text::{capitalize, quote, quote_briefly};
use gantrycd_claims::{OtherScope, PossibleCollision, find_same_name};
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, ProviderBehavior, ProviderRules, ResourceType};
use gantrycd_inputs::project::{StackId, is_editable};
use gantrycd_language::eval::{HoleKind, Location};
use gantrycd_language::syntax::string_literal;
use gantrycd_plan::{LazyStack, object_noun};

use super::{CHECK, TypedBlock, has_same_login, identify_problem};
use crate::evidence::outdated_copies::awaits_fetch;
use crate::fixes::scope_fix::{NewScopes, add_scopes, format_key};
use crate::model::steps::{Add, Investigate, Revision, Step, Target};
use crate::model::{Finding, Fix, Severity};

pub(super) struct ScopeWording<'a> {
    snapshot: &'a Snapshot,
    collision: &'a PossibleCollision<'a>,
    behavior: &'static dyn ProviderBehavior,
    /// The scope values that the settings already use.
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

    /// Builds one finding for each block of the stack that is involved in the collision.
    pub(super) fn findings(&self, problem: Digest) -> Vec<Finding> {
        let stack = self.snapshot.stacks.lazy(self.collision.stack);
        let mut blocks = BTreeMap::new();
        for &address in &self.collision.addresses {
            if let Some(location) = locate_in_stack(stack, address) {
                blocks.entry(location).or_insert(address);
            }
        }
        let fixes = self.list_fixes();
        let findings = blocks.into_iter().map(|(location, address)| {
            let finding = self.finding(location, address, problem);
            self.advise(finding, address, self.help(!fixes.is_empty()), &fixes)
        });
        findings.collect()
    }

    pub(super) fn finding_at(&self, block: &TypedBlock) -> Finding {
        let (address, fixes) = (self.collision.addresses[0], self.list_fixes());
        let problem = identify_problem(self.collision, &[]);
        let finding = self.finding(block.header.clone(), address, problem);
        self.advise(
            finding,
            address,
            self.advise_setting(!fixes.is_empty()).into(),
            &fixes,
        )
    }

    /// Adds the `step` and `fixes` that settle the scope. No scope separates globally unique names,
    /// so such a resource needs another name instead.
    fn advise(&self, finding: Finding, address: &Address, step: Step, fixes: &[Fix]) -> Finding {
        if ResourceType::find(&address.resource_type).has_globally_unique_name() {
            let target = Target::for_address(self.collision.stack, address);
            return finding.with_step(target.revise(Revision::Rename(Vec::new(), None)));
        }
        finding.with_step(step).with_choices(fixes.to_vec())
    }

    fn finding(&self, location: Location, address: &Address, problem: Digest) -> Finding {
        let PossibleCollision {
            stack,
            other,
            addresses,
            ..
        } = self.collision;
        let [own_stack, other_stack] = [stack, other].map(|id| self.snapshot.stacks.lazy(*id));
        let noun = object_noun(&address.resource_type);
        let is_at_resource = locate_resource(own_stack, address).as_ref() == Some(&location);
        let subject = if is_at_resource && address.key.is_none() {
            format!("This {noun}")
        } else {
            format!("The {noun} {}", quote(address))
        };
        let scope = self.behavior.scope_noun();
        let label = if ResourceType::find(&address.resource_type).has_globally_unique_name() {
            format!("the name must be globally unique, so they conflict in any {scope}")
        } else if self.collision.has_unset_location {
            format!(
                "they conflict if both stacks use the same {scope} and region, which are unknown \
                 for {stack}"
            )
        } else {
            format!(
                "they conflict if both stacks use the same {scope}, which is unknown for {stack}"
            )
        };
        let is_setting = OverlapType::is_scope_wide(&address.resource_type);
        let title = if is_setting && is_at_resource {
            capitalize(&format!("{other} also declares this {scope}-wide {noun}"))
        } else if is_setting {
            let address = quote(address);
            capitalize(&format!(
                "{other} also declares the {scope}-wide {noun} {address}"
            ))
        } else {
            format!("{subject} has the same name as one in {other}")
        };
        let mut finding = CHECK.finding(location, title).with_label(label);
        if self.imports_known_object(address) {
            finding = finding.with_severity(Severity::Warning).with_note(format!(
                "the new `import` block would then take over the {noun}"
            ));
        }
        if addresses.len() > 1 {
            let rest = addresses.iter().filter(|it| **it != address);
            let rest = quote_briefly(addresses.len() - 1, rest);
            finding = finding.with_detail(format!("{rest} may conflict too"));
        }
        let counterpart = find_same_name(&self.snapshot.claims, *stack, address, *other);
        let location = counterpart.and_then(|it| locate_in_stack(other_stack, it));
        if let Some(location) = location.or_else(|| other_stack.location()) {
            let verb = if is_setting {
                "declares it too"
            } else {
                "uses the same name"
            };
            finding = finding.with_related(format!("{other} {verb}"), location);
        }
        finding.parties.push((*stack).into());
        finding.address = Some(address.to_string());
        finding.problem_id = Some(problem);
        finding.is_tentative =
            own_stack.completeness.is_tentative() || other_stack.completeness.is_tentative();
        finding
    }

    /// Whether the change adds an `import` block for a name that the other stack has in a known
    /// scope. An import needs an existing object, and this is the only one that we know of.
    fn imports_known_object(&self, address: &Address) -> bool {
        let &PossibleCollision {
            stack,
            key,
            other,
            other_scope,
            ..
        } = self.collision;
        let snapshot = self.snapshot;
        matches!(other_scope, OtherScope::Known(_))
            && snapshot.revision.is_some()
            && has_same_login(snapshot, (stack, key), (other, other_scope))
            && (snapshot.stacks.plan(stack).imports.by_address.get(address))
                .is_some_and(|import| is_import_added(snapshot, stack, address, import))
    }

    /// Advises fetching the state if that could reveal the scope, and setting `scopes` otherwise.
    /// State reveals a cloud account, but not a cluster or server.
    fn help(&self, has_fix: bool) -> Step {
        if self.behavior.endpoint_source().is_none()
            && awaits_fetch(self.snapshot.stacks.lazy(self.collision.stack))
        {
            return Investigate::WhichScope.into();
        }
        self.advise_setting(has_fix).into()
    }

    fn advise_setting(&self, has_fix: bool) -> Add {
        let PossibleCollision { stack, key, .. } = self.collision;
        let noun = self.behavior.scope_noun();
        let example = if self.behavior.endpoint_source().is_some() {
            "NAME"
        } else {
            "ID"
        };
        let name = self
            .snapshot
            .name_in_repository(self.snapshot.stacks.lazy(*stack));
        let block = format!(
            "stack {} {{ scopes = {{ {} = \"{example}\" }} }}",
            string_literal(&name),
            format_key(key)
        );
        Add::Scope {
            noun: noun.to_owned(),
            block,
            has_fix,
        }
    }

    pub(super) fn list_fixes(&self) -> Vec<Fix> {
        self.same_fix()
            .into_iter()
            .chain(self.different_fix())
            .collect()
    }

    fn same_fix(&self) -> Option<Fix> {
        let other = self.snapshot.stacks.lazy(self.collision.other);
        let scope = match self.collision.other_scope {
            OtherScope::Known(_) if other.scopes.has_assumption() => return None,
            OtherScope::Unknown(_) => self.new_label(self.collision.other),
            OtherScope::Known(scope) => {
                let settings = self.snapshot.settings_at(&other.directory);
                let label = self
                    .taken
                    .iter()
                    .find(|label| HoleKind::Label.hole(&settings.qualify_label(label)) == scope);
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
        self.fix("a different", "from", &own, &other)
    }

    /// Builds a fix that sets this stack's scope to `own` and, if the other stack's scope is
    /// unknown too, sets that to `of_other`. `which` and `conjunction` are words for the title.
    fn fix(&self, which: &str, conjunction: &str, own: &str, of_other: &str) -> Option<Fix> {
        let PossibleCollision {
            stack, key, other, ..
        } = self.collision;
        let stacks = [stack, other].map(|id| self.snapshot.stacks.lazy(*id));
        if stacks[0].root != stacks[1].root && !self.behavior.is_scope_id(own) {
            // A label is only meaningful within its own repository.
            return None;
        }
        let names = stacks.map(|it| self.snapshot.name_in_repository(it));
        let mut scopes = NewScopes::from([(&*names[0], [(*key, own)].into())]);
        if let OtherScope::Unknown(key) = self.collision.other_scope {
            scopes.insert(&names[1], [(key, of_other)].into());
        }
        let noun = self.behavior.scope_noun();
        let title = format!("Declare that {stack} uses {which} {noun} {conjunction} {other}");
        Some(Fix::new(
            title,
            add_scopes(self.snapshot, &stacks[0].root, &scopes)?,
        ))
    }

    /// Derives a scope label from a stack's name, making sure that it isn't already in use and
    /// can't be mistaken for a real scope ID.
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

fn locate_resource(stack: &LazyStack, address: &Address) -> Option<Location> {
    let (_, block) = stack.tree.as_ref()?.find_resource(address)?;
    Some(block.base().header_location())
}

/// Finds the block in the stack's own directory that declares a resource: the resource itself, a
/// module call, or a Terragrunt unit's source. A shared module would collect every caller's notes.
fn locate_in_stack(stack: &LazyStack, address: &Address) -> Option<Location> {
    let outermost_call = stack.module_call_locations(address).into_iter().next();
    outermost_call
        .or_else(|| locate_resource(stack, address))
        .filter(|it| it.path.starts_with(&stack.directory) && is_editable(&it.path))
        .or_else(|| stack.backend_location())
}
