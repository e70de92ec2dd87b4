//! Marks a typed block with the name of another stack's resource, if more than its scope is unproven.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{OtherScope, PossibleCollision};
use gantrycd_identity::ProviderRules;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::predict::WrittenName;
use gantrycd_plan::{LazyStack, object_noun};

use super::{CHECK, ScopeWording, TypedBlock};
use crate::Finding;

#[derive(Clone, Copy)]
struct Namesake<'a> {
    stack: &'a LazyStack,
    name: &'a WrittenName,
}

/// `taken` has the scopes in the settings.
pub(super) fn check(
    snapshot: &Snapshot,
    stack: StackId,
    block: &TypedBlock,
    taken: &BTreeSet<&str>,
) -> Option<Finding> {
    let stack = snapshot.stacks.lazy(stack);
    // A state shows the scope and the parents, so the exact comparison decides.
    if stack.state.is_some() || !stack.completeness.is_root_module() {
        return None;
    }
    let typed = stack
        .written_names()
        .iter()
        .filter(|it| block.declares(&it.address));
    let mut typed = typed.map(|name| Namesake { stack, name });
    let (own, other) = typed.find_map(|own| Some((own, own.find_other(snapshot)?)))?;
    let noun = object_noun(&own.name.address.resource_type);
    let title = format!("This {noun} may collide with {}", other.stack.id);
    let doubt = own.describe_doubt().or_else(|| other.describe_doubt());
    let collision = own
        .ask_for_scope(other)
        .or_else(|| other.ask_for_scope(own));
    let fixes = collision.map(|it| ScopeWording::new(snapshot, &it, taken).list_fixes());
    let header = other
        .stack
        .resource(other.name.block)
        .base()
        .header_location();
    let mut finding = CHECK
        .finding(block.header.clone(), title)
        .with_label(format!("{} has the same name there", other.name.address))
        .with_caveats([doubt.unwrap_or_else(|| "a variable may get another value".to_owned())])
        .with_help(format!(
            "if this block was never applied and means the same {noun}, use a data source instead"
        ))
        .with_related(
            format!("{} has the same name", other.stack.id),
            snapshot.written_location(header),
        )
        .with_choices(fixes.unwrap_or_default());
    finding.parties.push(stack.id.into());
    Some(finding)
}

impl<'a> Namesake<'a> {
    fn find_other(self, snapshot: &'a Snapshot) -> Option<Self> {
        let state = &snapshot.claims.facts(self.stack.id).state;
        let stacks = snapshot.stacks.iter_lazy().filter(|it| {
            // The workspaces of one directory share each block.
            it.directory != self.stack.directory
                && it.completeness.is_root_module()
                && has_type(it, &self.name.address.resource_type)
                && !snapshot.claims.facts(it.id).state.is_same(state)
        });
        let mut all = stacks.flat_map(|stack| {
            stack
                .written_names()
                .iter()
                .map(move |name| Self { stack, name })
        });
        // Other checks compare two rows.
        all.find(|other| self.name.may_repeat(other.name) && !(self.has_row() && other.has_row()))
    }

    fn has_row(self) -> bool {
        self.stack
            .force()
            .rows_of_resource(self.name.block)
            .next()
            .is_some()
    }

    fn describe_doubt(self) -> Option<String> {
        let id = self.stack.id;
        if let Some(argument) = self.name.unknown_argument() {
            Some(format!("`{argument}` is unknown in {id}"))
        } else if !self.stack.completeness.is_deployed() {
            Some(format!(
                "{id} may be an example, because it has neither a backend nor a state"
            ))
        } else if self.name.scope.is_none() {
            let behavior = ProviderRules::for_type(&self.name.address.resource_type).behavior;
            Some(format!("the {} of {id} is unknown", behavior.scope_noun()))
        } else {
            None
        }
    }

    /// `None` if its scope is known, or if no setting can name both.
    fn ask_for_scope(self, other: Self) -> Option<PossibleCollision<'a>> {
        if self.name.scope.is_some() {
            return None;
        }
        Some(PossibleCollision {
            stack: self.stack.id,
            key: self.name.missing_scope.as_ref()?,
            other: other.stack.id,
            other_scope: match &other.name.scope {
                Some(scope) => OtherScope::Known(scope),
                None => OtherScope::Unknown(other.name.missing_scope.as_ref()?),
            },
            addresses: vec![&self.name.address],
        })
    }
}

/// It spares the evaluation of most stacks.
fn has_type(stack: &LazyStack, wanted: &str) -> bool {
    let modules = stack.tree.iter().flat_map(|tree| tree.distinct_modules());
    let mut blocks = modules.flat_map(|module| module.resources());
    blocks.any(|block| {
        block
            .base()
            .resource()
            .is_some_and(|(_, resource_type, _)| resource_type == wanted)
    })
}
