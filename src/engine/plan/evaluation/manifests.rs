//! Reads names from an argument that contains YAML, such as the `yaml_body` of `kubectl_manifest`.
//!
//! ```hcl
//! resource "kubectl_manifest" "shop" {
//!   yaml_body = <<-YAML
//!     apiVersion: v1
//!     kind: Namespace
//!     metadata: { name: shop }
//!   YAML
//! }
//! ```
//!
//! Before the apply, only the YAML reveals that this block manages the namespace `shop`.
//!
//! Identifying one resource takes several fields from the manifest, and all instances of a block
//! may share a large document. Each argument is therefore evaluated once, and each distinct string
//! is parsed once.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_identity::overlap::KeyValues;
use gantrycd_identity::template::unknown;
use gantrycd_language::eval::{BYTES_PER_STEP, YAML_BYTES_PER_STEP};
use gantrycd_language::syntax::{Expression, SyntaxError, find_ignored_yaml, parse_yaml};
use rustc_hash::FxHashMap;

use super::instances::RepetitionKey;
use super::{BlockInstance, BlockKey, Evaluation, block_key};

/// A parsed YAML document, or `None` if the string is unknown, is invalid or exceeds a limit.
type Manifest = Option<Rc<Expression>>;

/// Identifies an argument in a block instance. The instance key is `None` if the argument has the
/// same value in every instance.
type ArgumentKey = (BlockKey, &'static str, Option<RepetitionKey>);

/// Caches parsed manifests, both by the argument that contains them and by their text.
#[derive(Default)]
pub(super) struct Manifests {
    by_argument: RefCell<FxHashMap<ArgumentKey, Manifest>>,
    by_text: Rc<RefCell<FxHashMap<Arc<str>, Manifest>>>,
}

impl Manifests {
    /// Creates the cache for another evaluation of the same stack. Only the parsed strings are
    /// shared, because an argument may evaluate differently there.
    pub(super) fn share_texts(&self) -> Self {
        Self {
            by_argument: RefCell::default(),
            by_text: self.by_text.clone(),
        }
    }
}

impl Evaluation<'_> {
    /// Reads the string at a path such as `metadata.name` from the YAML in `argument`, which must
    /// be a required argument.
    pub(crate) fn read_manifest<'v>(
        &self,
        resource: &BlockInstance,
        argument: &'static str,
        path: &str,
    ) -> KeyValues<'v> {
        let Some(root) = self.manifest(resource, argument) else {
            return unknown();
        };
        let leaf = path.split('.').try_fold(&*root, |object, name| {
            let entry = object
                .entries()
                .iter()
                .rfind(|it| it.key.literal().is_some_and(|(key, _)| key == name));
            Some(&entry?.value)
        });
        let text = leaf.map(|leaf| leaf.literal().map(|(text, _)| text.to_owned().into()));
        text.into_iter().collect()
    }

    fn manifest(&self, resource: &BlockInstance, argument: &'static str) -> Manifest {
        let block = block_key(resource.module_instance, resource.block);
        let common_key = (block, argument, None);
        let own_key = (
            block,
            argument,
            Some(resource.repetition.to_repetition_key()),
        );
        let known = &self.manifests.by_argument;
        for key in [&common_key, &own_key] {
            if let Some(manifest) = known.borrow().get(key) {
                return manifest.clone();
            }
        }
        let (value, is_common) =
            self.track_instance_key_reads(|| self.argument_or_blocks(resource, argument));
        let text = value.to_visible_text();
        let manifest = text.and_then(|text| self.parse_manifest_once(text));
        self.report_refusal(resource.module_instance, || {
            resource.block.base().header_location()
        });
        let key = if is_common { common_key } else { own_key };
        known.borrow_mut().insert(key, manifest.clone());
        manifest
    }

    fn parse_manifest_once(&self, text: Arc<str>) -> Manifest {
        // Even a cache hit uses up budget, because the lookup hashes the whole string.
        if !self.budget().spend_stack_steps(text.len() / BYTES_PER_STEP) {
            return None;
        }
        let mut known = self.manifests.by_text.borrow_mut();
        let manifest = known
            .entry(text)
            .or_insert_with_key(|text| self.parse_manifest(text));
        manifest.clone()
    }

    fn parse_manifest(&self, text: &str) -> Manifest {
        let budget = self.budget();
        let source = Source::new(text);
        if !budget.spend_stack_steps(text.len() / YAML_BYTES_PER_STEP)
            || find_ignored_yaml(&source).is_some()
        {
            return None;
        }
        let (root, error) = parse_yaml(&source);
        if let Some(limit) = error.and_then(SyntaxError::limit) {
            budget.refuse(limit);
            budget.spend_stack_steps(Limit::ValueSize.maximum());
        } else {
            // YAML aliases can expand even a short document into a large value.
            budget.spend_stack_steps(count_values(&root));
        }
        error.is_none().then(|| Rc::new(root))
    }
}

fn count_values(expression: &Expression) -> usize {
    let children = expression.children().into_iter();
    1 + children.map(count_values).sum::<usize>()
}
