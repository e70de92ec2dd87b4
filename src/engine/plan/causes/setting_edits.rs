//! Finds the edits to a stack's `terraform` block that no check looks at.
//!
//! ```hcl
//! terraform {
//!   required_version = ">= 1.10"  # Editing this can't affect another stack.
//!   encryption {}                 # Adding this can lock out the stacks that read the state.
//! }
//! ```
//!
//! Terraform and OpenTofu keep adding settings, so everything counts unless it is known not to
//! matter.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::versions::Versions;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::locating_arguments;

use super::argument_digests::{Digester, InputEdits, hash};
use crate::evaluation::{BlockInstance, Evaluation, InstanceId, Repetition};
use crate::model::StackContext;

/// The settings that only select versions and features, or that `abandoned-state` compares. A
/// provider's `source` is left to the prediction for each of its resources.
const IGNORED_SETTINGS: [&str; 5] = [
    "cloud",
    "experiments",
    "provider_meta",
    "required_providers",
    "required_version",
];

/// The backend arguments that make no difference to the stacks that read the state.
const IGNORED_BACKEND_ARGUMENTS: [&str; 3] = ["dynamodb_table", "encrypt", "use_lockfile"];

/// The digest of each setting by its name and, for a backend, the name of each argument.
type SettingDigests = BTreeMap<(Box<str>, Box<str>), u64>;

/// Lists the arguments and blocks in the root module's `terraform` blocks that an edit may change.
pub fn list_edited_settings(
    stacks: Versions<&StackContext>,
    input_edits: &InputEdits,
) -> BTreeSet<Box<str>> {
    let old = digest_settings(stacks.old, None);
    let new = digest_settings(stacks.new, Some(input_edits));
    // A move to another state is reported on its own, and explains the backend's other edits.
    let is_moved = stacks.old.find_state_address() != stacks.new.find_state_address();
    let edited = old
        .keys()
        .chain(new.keys())
        .filter(|key| old.get(*key) != new.get(*key));
    let names = edited.map(|(name, _)| name.clone());
    names
        .filter(|name| !is_moved || **name != *"backend")
        .collect()
}

fn digest_settings(stack: &StackContext, input_edits: Option<&InputEdits>) -> SettingDigests {
    let mut digests = SettingDigests::new();
    let Some(tree) = &stack.tree else {
        return digests;
    };
    let settings = tree.root_module().settings.iter();
    let blocks: Vec<_> = settings.cloned().map(MergedBlock::new).collect();
    let digester = Digester::new(
        Evaluation::new(tree, &stack.input_variables, stack),
        input_edits,
    );
    for block in &blocks {
        let instance = BlockInstance {
            block,
            module_instance: InstanceId::ROOT,
            repetition: Repetition::Single,
        };
        for (name, argument) in list_relevant(block) {
            let path = [&*name, &*argument].join(".");
            if let Some(digest) = digester.digest_argument(&instance, path.trim_end_matches('.')) {
                let known = digests.entry((name, argument)).or_default();
                *known = hash((*known, digest));
            }
        }
    }
    digests
}

/// Lists the keys of the [`SettingDigests`] for one `terraform` block.
fn list_relevant(block: &MergedBlock) -> Vec<(Box<str>, Box<str>)> {
    let mut names = block.provider_arguments();
    names.retain(|name| **name != *"backend" && !IGNORED_SETTINGS.contains(&&**name));
    let mut keys: Vec<_> = names.into_iter().map(|it| (it, Box::default())).collect();
    for (_, backend) in block.blocks("backend") {
        let locating = locating_arguments(backend.labels.first().map_or("", |it| &it.text));
        let attributes = backend.body.attributes.iter().map(|it| &*it.name.text);
        let arguments = attributes.chain(backend.body.blocks.iter().map(|it| &*it.keyword.text));
        let relevant = arguments
            .filter(|it| !locating.contains(it) && !IGNORED_BACKEND_ARGUMENTS.contains(it));
        keys.extend(relevant.map(|it| ("backend".into(), it.into())));
    }
    keys
}
