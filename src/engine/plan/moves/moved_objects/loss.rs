//! Determines what is lost if a moved object is destroyed and recreated instead of imported.
//!
//! ```hcl
//! resource "aws_ssm_parameter" "token" {
//!   name  = "/app/token"
//!   value = "change-me"
//!   lifecycle { ignore_changes = [value] }
//! }
//! ```
//!
//! Here the real token was set by hand, so recreating the parameter loses it. Other resource types
//! lose their data, messages or credentials.

use gantrycd_identity::mention::has_objects;
use gantrycd_identity::{Address, ImportEffects, OnConflict, ResourceType, TagScheme};

use crate::evaluation::Evaluations;
use crate::moves::moved_object::Loss;
use crate::predict::on_conflict;

/// The suffix of write-only arguments, whose values aren't stored in the state.
const WRITE_ONLY_ENDING: &str = "_wo";

/// Finds what is lost if the object at `address` is recreated. Returns `None` if its block
/// describes the object completely.
pub(super) fn find_loss(evaluations: &Evaluations, address: &Address) -> Option<Loss> {
    let known = ResourceType::find(&address.resource_type);
    if let Some(content) = known.loses {
        return Some(Loss::Content(content));
    }
    if known.is_irreplaceable() {
        return Some(Loss::Data);
    }
    if ImportEffects::find(&address.resource_type).is_some_and(|it| it.generates_secret) {
        return Some(Loss::Content("its credentials"));
    }
    if let Some(argument) = find_externally_set_argument(evaluations, address) {
        return Some(Loss::OutsideValue(argument));
    }
    (has_objects(&address.resource_type) && !known.loses_nothing()).then_some(Loss::Unknown)
}

/// Whether a new resource needs an import to take over an existing object intact. Some don't:
/// creating a topic simply adopts the existing one.
pub(super) fn needs_import(evaluations: &Evaluations, address: &Address) -> bool {
    let adopts = on_conflict(evaluations, address).is_some_and(|it| it != OnConflict::Fails);
    !adopts || find_externally_set_argument(evaluations, address).is_some()
}

/// Finds an ignored or write-only argument, other than tags. Terraform doesn't compare these, so a
/// person or another program may have set the real value.
fn find_externally_set_argument(evaluations: &Evaluations, address: &Address) -> Option<Box<str>> {
    let resource = evaluations.with_defaults.resource_at(address)?;
    let tags = TagScheme::for_type(&address.resource_type);
    let is_tags = |name: &str| name == tags.own || Some(name) == tags.all;
    let ignored = resource.block.ignored_arguments().into_iter();
    let write_only = resource.block.attribute_names().into_iter().find(|name| {
        name.ends_with(WRITE_ONLY_ENDING)
            && !evaluations
                .with_defaults
                .argument(&resource, name)
                .is_null()
    });
    ignored.chain(write_only).find(|name| !is_tags(name))
}
