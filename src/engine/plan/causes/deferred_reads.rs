//! Finds the stores that a new `depends_on` may replace.
//!
//! ```hcl
//! module "volume" {
//!   source     = "./volume" # sets `kms_key_id = data.aws_kms_key.main.arn`
//!   depends_on = [module.network]
//! }
//! ```
//!
//! Whenever the network has a pending change, the module's data sources are only read during the
//! apply. The key is then unknown in the plan, which forces replacement of the volume.

use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_identity::{Address, Mode, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::ResourceId;

use super::losses::with_calls;
use super::stack_version::list_resources;
use crate::evaluation::{BlockInstance, Evaluation};

pub(super) const DEPENDS_ON: &str = "depends_on";

/// Lists the existing stores for which a data source with a new dependency supplies an argument
/// that forces replacement.
pub(super) fn list_deferred_stores(versions: Versions<&Evaluation>) -> Vec<(Address, ResourceId)> {
    let Versions { old, new } = versions;
    let mut modules = new.tree.distinct_modules();
    if !modules.any(|module| {
        let calls = module.calls.blocks();
        (calls.chain(module.data_sources().map(|it| it.1))).any(|it| it.contains_word(DEPENDS_ON))
    }) {
        return Vec::new();
    }
    let gains_dependency = |address: &Address| {
        let [before, after] = [old, new].map(|it| list_dependencies(it, address));
        (before.zip(after)).is_some_and(|(before, after)| !after.is_subset(&before))
    };
    let is_store = |name: &str| ResourceType::find(name).is_irreplaceable();
    let stores = list_resources(new, is_store).into_iter();
    let deferred = stores.filter(|(address, _)| {
        let resource = old.resource_at(address).and(new.resource_at(address));
        resource
            .is_some_and(|it| list_data_sources(new, address, &it).any(|it| gains_dependency(&it)))
    });
    deferred.map(|(address, it)| (address, it.block)).collect()
}

/// Lists the data sources that supply the arguments for which an unknown value forces replacement.
fn list_data_sources(
    evaluation: &Evaluation,
    address: &Address,
    resource: &BlockInstance,
) -> impl Iterator<Item = Address> {
    let arguments = evaluation.stack.list_compared_arguments(address);
    let replacing = arguments
        .filter(|it| it.is_replaced_by_unknown(&[]) && !resource.block.may_ignore_path(it.path));
    let sources = replacing.flat_map(|it| evaluation.find_sources(resource, it.path).attributes);
    sources
        .map(|it| it.address)
        .filter(|it| it.mode == Mode::Data)
}

/// Returns the `depends_on` entries of a data source and of the module calls that lead to it, or
/// `None` if it isn't declared.
fn list_dependencies(evaluation: &Evaluation, address: &Address) -> Option<BTreeSet<String>> {
    let data = evaluation.resource_at(address)?;
    let blocks = with_calls(evaluation, &data);
    Some(blocks.flat_map(|it| list_entries(it.block)).collect())
}

fn list_entries(block: &MergedBlock) -> Vec<String> {
    block.attribute(DEPENDS_ON).map_or_default(|argument| {
        let entries = argument.value.elements().iter();
        let source = argument.file.source();
        entries.map(|it| source.slice(it.span).to_owned()).collect()
    })
}
