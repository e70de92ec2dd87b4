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
//! No plan shows what such a block manages, so its links are only possible. They can be assumed like
//! any other if the edit plainly deletes the block or changes the name.

use std::collections::BTreeSet;

use gantrycd_claims::{Ambiguity, Confidence, User};
use gantrycd_identity::{Address, Mode, ModulePath};
use gantrycd_inputs::project::ModuleTree;
use gantrycd_plan::assumed::applied_configuration;
use gantrycd_plan::uses::DeclaredName;

use crate::revision::former_objects::FormerAddress;
use crate::revision::stack_edit::{ConsumersByAddress, StackEdit};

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
            let is_evident = self.plainly_removes(block, &names);
            let remains = self.new.tree.as_ref().is_some_and(|it| declares(it, block));
            let found = if is_evident && remains {
                &mut *renamed
            } else {
                &mut *leaving
            };
            for mut user in self.list_users(&names) {
                // In a module that wasn't read, the consumer's lookup is the only sign of the type.
                let lookup = find_lookup(&user).filter(|_| address.is_none());
                if lookup.is_some() || !user.is_only_possible() {
                    user.set_confidence(Confidence::Possible(Ambiguity::UnknownObject));
                }
                let typed = address.as_ref().or(lookup.as_ref());
                let resource_type = typed.map_or("", |it| &it.resource_type);
                if is_evident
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

    /// Whether the plan against the assumed state shows what happens to a resource. In a partly read
    /// unit, it can't tell that a block is gone.
    fn is_planned(&self, address: &Address) -> bool {
        let rows = &applied_configuration(self.old, &self.current.registry).rows;
        let is_partly_read = self.new.unit.as_ref().is_some_and(|it| it.gap.is_some());
        rows.contains_key(address) && (!is_partly_read || self.is_lost(address))
    }

    /// Whether the edit deletes `block` or changes the literal text of one of its `ended` names. If
    /// the edit also adds a block, the object may just have moved there, or been forgotten.
    fn plainly_removes(&self, block: &str, ended: &[&DeclaredName]) -> bool {
        let (Some(old), Some(new)) = (&self.old.tree, &self.new.tree) else {
            return false;
        };
        let [old_gap, new_gap] = [self.old, self.new].map(|it| it.unit.as_ref()?.gap);
        let mut files = new.distinct_modules().flat_map(|it| &it.files);
        if old_gap != new_gap || !files.all(|it| it.is_complete()) || adds_block(old, new) {
            return false;
        }
        let old_names = &self.old.argument_ids().declared;
        let mut gained = self.new.argument_ids().declared.iter().filter(|new| {
            new.block.address == block && old_names.iter().all(|it| it.name.id != new.name.id)
        });
        !declares(new, block)
            || gained.any(|new| {
                let mut old = ended.iter();
                old.any(|it| it.name.form.is_comparable_with(new.name.form))
            })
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

/// Whether `new` has a resource, a module call or a block such as `moved` that `old` doesn't.
fn adds_block(old: &ModuleTree, new: &ModuleTree) -> bool {
    !list_blocks(new).is_subset(&list_blocks(old))
}

fn list_blocks(tree: &ModuleTree) -> BTreeSet<[&str; 2]> {
    let mut blocks = BTreeSet::new();
    for module in tree.distinct_modules() {
        for block in module.resources() {
            if let Some((Mode::Managed, resource_type, name)) = block.base().resource() {
                blocks.insert([resource_type, name]);
            }
        }
        blocks.extend(module.calls.names().map(|name| ["module", name]));
        let refactorings = module.refactorings.iter();
        blocks.extend(refactorings.map(|it| ["", it.file.source().slice(it.block().span)]));
    }
    blocks
}
