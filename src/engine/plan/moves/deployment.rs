//! Distinguishes a renamed stack directory from a different deployment of the same code, by
//! comparing the inputs, names, accounts and regions of both stacks.
//!
//! ```hcl
//! # The change deletes the acme/ directory and adds globex/.
//! module "db" {
//!   source     = "../db"
//!   identifier = "globex"  # was "acme"
//! }
//! ```
//!
//! Treating this as a rename would be harmful: given a copy of the old state, the new stack would
//! replace acme's database.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_identity::{Address, CLOUDS, Mode};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::PartialText;

use super::fingerprints::first_unread_call;
use crate::evaluation::{BlockInstance, Evaluation, Evaluations, InstanceId};
use crate::model::{Place, PlaceMatch, Stack, StackContext};
use crate::predict::{is_plain_name, with_evaluations};

/// Fully or partly known strings, keyed by the name of their argument or variable.
#[derive(Default)]
pub(super) struct KnownTexts(BTreeMap<String, PartialText>);

impl KnownTexts {
    /// Collects the arguments that name a resource's object.
    pub(super) fn for_names(evaluation: &Evaluation, resource: &BlockInstance) -> Self {
        let mut texts = Self::default();
        texts.add_arguments(evaluation, resource, "");
        texts
    }

    fn add_arguments(&mut self, evaluation: &Evaluation, instance: &BlockInstance, prefix: &str) {
        for name in instance.block.provider_arguments() {
            if selects_objects(instance.block, &name)
                && let Some(text) = evaluation.argument_text(instance, &name)
            {
                self.0.insert(format!("{prefix}{name}"), text);
            }
        }
    }

    /// Returns the name of an entry that is certain to differ in `other`.
    pub(super) fn find_difference(&self, other: &Self) -> Option<&str> {
        self.0
            .iter()
            .find(|(name, own)| other.0.get(*name).is_some_and(|text| !own.may_equal(text)))
            .map(|(name, _)| name.as_str())
    }
}

/// Whether an argument may determine which objects a block manages. This includes every module
/// input, since a module can build names from any of them.
fn selects_objects(block: &MergedBlock, argument: &str) -> bool {
    match block.base().resource() {
        Some((_, resource_type, _)) => is_plain_name(resource_type, argument),
        None => !matches!(argument, "source" | "version"),
    }
}

/// The known values that determine which objects a stack manages.
#[derive(Default)]
pub struct Deployment {
    inputs: KnownTexts,
    /// The default account and region for each cloud, in the order of `CLOUDS`.
    places: Vec<Place>,
}

impl Deployment {
    pub fn new(stack: &Stack) -> Self {
        let mut deployment = with_evaluations(stack, Self::from_root_module).unwrap_or_default();
        let variables = stack
            .input_variables
            .values
            .iter()
            .map(|(name, value)| (&**name, value));
        let inputs = stack
            .unit
            .iter()
            .flat_map(|unit| unit.inputs.entries())
            .map(|input| (&*input.key, &input.value));
        for (name, value) in inputs.chain(variables) {
            if let Some(text) = value.as_text() {
                deployment
                    .inputs
                    .0
                    .insert(format!("var.{name}"), text.into());
            }
        }
        deployment
    }

    fn from_root_module(evaluations: &Evaluations) -> Self {
        let evaluation = evaluations.with_defaults;
        let root = evaluations.tree.root_module();
        let mut inputs = KnownTexts::default();
        let mut add = |block, prefix: String| {
            inputs.add_arguments(
                evaluation,
                &evaluation.block_instance(InstanceId::ROOT, block, &None),
                &prefix,
            );
        };
        for (name, call) in root.calls.iter() {
            add(call, format!("module.{name}."));
        }
        for block in root.resources() {
            if let Some((Mode::Managed, resource_type, name)) = block.base().resource() {
                add(block, format!("{resource_type}.{name}."));
            }
        }
        let places = CLOUDS
            .iter()
            .map(|cloud| evaluations.find_default_place(cloud.name))
            .collect();
        Self { inputs, places }
    }

    /// Returns the name of an input or naming argument whose value is certain to differ in `other`.
    pub fn find_other_input(&self, other: &Self) -> Option<&str> {
        self.inputs.find_difference(&other.inputs)
    }

    /// Whether the two deployments are certain to use different accounts or regions.
    pub fn has_other_place(&self, other: &Self) -> bool {
        self.places
            .iter()
            .zip(&other.places)
            .any(|(own, other)| own.compare(*other) == PlaceMatch::Apart)
    }
}

/// Filters `addresses` to those that the stack may declare, including in files or modules that we
/// couldn't read.
pub fn select_declared<'a>(
    stack: &StackContext,
    addresses: impl Iterator<Item = &'a Address>,
) -> BTreeSet<&'a Address> {
    let may_declare =
        |evaluations: &Evaluations, address: &Address| match evaluations.find_resource(address) {
            Some(id) => evaluations.presence_with_defaults(address, id) != Some(false),
            None => {
                !stack.has_all_files()
                    || first_unread_call(evaluations.tree, address)
                        .is_some_and(|(node, call)| stack.node_module(node).calls.contains(call))
            }
        };
    with_evaluations(stack, |evaluations| {
        addresses
            .filter(|address| may_declare(evaluations, address))
            .collect()
    })
    .unwrap_or_default()
}
