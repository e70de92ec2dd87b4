//! Finds the objects that a stack's backend depends on, such as its bucket, lock table, encryption
//! key and role.
//!
//! ```hcl
//! terraform {
//!   backend "s3" {
//!     bucket         = "acme-states"
//!     dynamodb_table = "acme-locks"
//!   }
//! }
//! ```
//!
//! No resource in the state reveals these dependencies, but if another stack destroys the bucket or
//! the table, Terraform can no longer plan this stack.

use std::sync::Arc;

use gantrycd_identity::mention::{ReferringType, TargetTypes, WordHash};
use gantrycd_identity::{Mode, can_mention};
use serde_json::Value as Json;

use crate::evaluation::Evaluations;
use crate::model::{Place, Stack};

use super::declared_names::LinkedBlock;
use super::found_ids::{find_ids_in_json, to_mentions};
use super::id_arguments::IdArgument;

pub(super) fn find_backend_uses(evaluations: &Evaluations, stack: &Stack) -> Vec<IdArgument> {
    // Skip stacks that aren't deployed, such as examples, since their backend is never used.
    let (Some(backend), true) = (&stack.backend, stack.completeness.is_deployed()) else {
        return Vec::new();
    };
    let cloud = backend.state_bucket_provider();
    let mut place = match cloud {
        Some(cloud) if !backend.has_own_login() => evaluations.find_default_place(cloud),
        _ => Place::for_provider(cloud.unwrap_or_default()),
    };
    let region = backend
        .arguments
        .get("region")
        .and_then(|it| it.as_ref()?.as_str());
    place.region = WordHash::new(region.unwrap_or_default());
    let block = Arc::new(LinkedBlock {
        address: arcstr::literal!("backend"),
        location: stack.backend_location(),
    });
    let rules_name = format!("{}_backend", cloud.unwrap_or_default());
    let rules = ReferringType::new(Mode::Managed, &rules_name);
    let mut uses = Vec::new();
    for (name, value) in &backend.arguments {
        let found = find_ids_in_json(value.clone().unwrap_or(Json::Null));
        let mut mentions = to_mentions(&found, &rules, name);
        // The backend's other strings are paths and credentials, not names of objects.
        mentions.retain(|it| {
            can_mention("", name) && it.target_types.is_none_or(TargetTypes::is_complete)
        });
        uses.extend(mentions.into_iter().map(|mention| IdArgument {
            mention,
            row: None,
            block: block.clone(),
            place,
            is_new: false,
            is_read: true,
            is_exported: false,
            is_input: false,
            is_applied: false,
            uncertainty: None,
            guess: None,
            location: block.location.clone(),
            gap: None,
        }));
    }
    uses
}
