//! Finds the consumers of a removed name whose block can't be planned, because its module isn't
//! installed, its instances are unknown, or its Terragrunt unit wasn't fully read.
//!
//! ```hcl
//! # net: the module isn't installed, and the change deletes this call.
//! module "vpc" {
//!   source = "terraform-aws-modules/vpc/aws"
//!   name   = "shop"
//! }
//!
//! # app
//! data "aws_vpc" "main" { tags = { Name = "shop" } }
//! ```
//!
//! No plan shows what such a block manages, so its links are only possible. They can be assumed
//! like any other if the edit plainly deletes the block or changes the name.

use std::collections::BTreeSet;

use gantrycd_claims::{Ambiguity, Confidence, User};
use gantrycd_identity::{Address, Mode, ModulePath};
use gantrycd_inputs::project::ModuleTree;
use gantrycd_plan::assumed::applied_configuration;
use gantrycd_plan::uses::DeclaredName;

use crate::revision::former_objects::FormerAddress;
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit};

/// How an edit takes a name away.
enum Removal {
    Deletion,
    Rename,
}

impl StackEdit<'_> {
    pub(super) fn add_unplanned_users(
        &self,
        leaving: &mut ConsumersByAddress,
        renamed: &mut ConsumersByAddress,
    ) {
        for (block, names) in self.list_ended_names() {
            let address = Address::parse(block);
            if address.as_ref().is_some_and(|it| self.is_planned(it)) {
                continue;
            }
            let removal = self.find_plain_removal(block, &names);
            let found = match removal {
                Some(Removal::Rename) => &mut *renamed,
                Some(Removal::Deletion) | None => &mut *leaving,
            };
            for mut user in self.list_users(&names) {
                // In a module that wasn't read, the consumer's lookup is the only sign of the type.
                let lookup = find_lookup(&user).filter(|_| address.is_none());
                if lookup.is_some() || !user.is_only_possible() {
                    user.set_confidence(Confidence::Possible(Ambiguity::UnknownObject));
                }
                let typed = address.as_ref().or(lookup.as_ref());
                let resource_type = typed.map_or("", |it| &it.resource_type);
                if removal.is_some()
                    && typed.is_some()
                    && !self.settle_link(resource_type, &names, &mut user)
                {
                    continue;
                }
                if let Some(consumer) = self.for_uncertain_user(&user, resource_type) {
                    let address = FormerAddress::Block(block.clone());
                    found.entry(address).or_default().push(consumer);
                }
            }
        }
    }

    /// Whether the plan against the assumed state shows what happens to a resource. In a partly
    /// read unit, it can't tell that a block is gone.
    fn is_planned(&self, address: &Address) -> bool {
        let rows = &applied_configuration(self.old, &self.current.registry).rows;
        let is_partly_read = self.new.unit.as_ref().is_some_and(|it| it.gap.is_some());
        rows.contains_key(address) && (!is_partly_read || self.is_lost(address))
    }

    /// Determines whether the edit deletes `block` or changes the literal text of one of its
    /// `ended` names. Returns `None` if the object may keep its name, for example because that has
    /// merely become unknown.
    fn find_plain_removal(&self, block: &str, ended: &[&DeclaredName]) -> Option<Removal> {
        let (old, new) = (self.old.tree.as_ref()?, self.new.tree.as_ref()?);
        let [old_gap, new_gap] = [self.old, self.new].map(|it| it.unit.as_ref()?.gap);
        let mut files = new.distinct_modules().flat_map(|it| &it.files);
        if old_gap != new_gap || !files.all(|it| it.is_complete()) {
            return None;
        }
        if !declares(new, block) {
            return (!may_take_over(old, new, block)).then_some(Removal::Deletion);
        }
        let old_names = &self.old.argument_ids().declared;
        let mut gained = self.new.argument_ids().declared.iter().filter(|new| {
            new.block.address == block && old_names.iter().all(|it| it.name.id != new.name.id)
        });
        let replaces_ended = |new: &DeclaredName| {
            let mut forms = ended.iter().map(|it| it.name.form);
            forms.any(|it| it.is_comparable_with(new.name.form))
        };
        gained.any(replaces_ended).then_some(Removal::Rename)
    }
}

/// Returns the address of a consumer that is a data source in the configuration.
fn find_lookup(user: &User) -> Option<Address> {
    match user {
        User::Argument(_, argument, confidence)
            if argument.is_read
                && *confidence != Confidence::Possible(Ambiguity::SeveralObjects) =>
        {
            Address::parse(&argument.block.address)
        }
        _ => None,
    }
}

/// Whether a tree has a resource or a module call at this address.
fn declares(tree: &ModuleTree, address: &str) -> bool {
    if let Some(resource) = Address::parse(address) {
        return tree.find_resource(&resource).is_some();
    }
    let path = ModulePath::parse(address).unwrap_or_default();
    let Some(((name, _), parent)) = path.steps().split_last() else {
        return true;
    };
    let node = tree.find(&parent.iter().cloned().collect());
    node.is_some_and(|it| tree.nodes()[it].module.calls.contains(name))
}

/// Whether another block in `new` may keep the object of the `deleted` one: a `moved` or `removed`
/// block that mentions it, or a new block of the same kind.
fn may_take_over(old: &ModuleTree, new: &ModuleTree, deleted: &str) -> bool {
    let resource = Address::parse(deleted);
    let path = ModulePath::parse(deleted).or_else(|| Some(resource.as_ref()?.module.clone()));
    let calls = path.iter().flat_map(|it| it.steps());
    let mut targets: Vec<_> = calls.map(|(name, _)| format!("module.{name}")).collect();
    targets.extend(
        resource
            .iter()
            .map(|it| format!("{}.{}", it.resource_type, it.name)),
    );
    let mut refactorings = new.distinct_modules().flat_map(|it| &it.refactorings);
    let is_mentioned = refactorings.any(|it| {
        let text = it.file.source().slice(it.block().span);
        it.block().keyword != "import" && targets.iter().any(|target| text.contains(target))
    });
    let resource_type = resource.as_ref().map(|it| &*it.resource_type);
    is_mentioned || !list_labels(new, resource_type).is_subset(&list_labels(old, resource_type))
}

/// Lists the names of the resources of one type, or of the module calls if `resource_type` is
/// `None`.
fn list_labels<'a>(tree: &'a ModuleTree, resource_type: Option<&str>) -> BTreeSet<&'a str> {
    let modules = tree.distinct_modules();
    let Some(wanted) = resource_type else {
        return modules.flat_map(|it| it.calls.names()).collect();
    };
    let resources = modules.flat_map(|it| it.resources());
    resources
        .filter_map(|it| it.base().resource())
        .filter(|(mode, resource_type, _)| *mode == Mode::Managed && *resource_type == wanted)
        .map(|(.., name)| name)
        .collect()
}
