//! Tells an unedited copy of a stack from an edited one.

use std::collections::BTreeMap;
use std::hash::BuildHasher;

use rustc_hash::FxBuildHasher;
use serde_json::Value as Json;

use crate::base::text::Span;
use crate::inputs::config::{BlockHeader, ConfigFile};
use crate::inputs::project::{StackInput, is_local};
use crate::language::eval::value_to_json;
use crate::language::syntax::Body;

/// The parts of a configuration that decide its resources. Comments, white space, the order of
/// blocks and the paths of files do not count.
pub(super) struct ConfigurationDigest {
    /// The sorted hashes of the blocks of each module, by the path of its call.
    modules: BTreeMap<Vec<Box<str>>, Vec<u64>>,
    /// The known inputs. `None` stands for the default.
    inputs: BTreeMap<Box<str>, Option<Json>>,
    /// For a unit whose module is not downloaded: its source without the version.
    remote_source: Option<Box<str>>,
}

impl ConfigurationDigest {
    pub(super) fn new(stack: &StackInput) -> Self {
        let mut modules = BTreeMap::new();
        if let Some(tree) = &stack.tree {
            for (position, node) in tree.current_nodes() {
                let files = node.module.files.iter();
                let mut hashes: Vec<_> = files.flat_map(|it| hash_blocks(it)).collect();
                hashes.sort_unstable();
                modules.insert(tree.call_path(position), hashes);
            }
        }
        let variables = &stack.input_variables;
        let names = stack
            .module()
            .into_iter()
            .flat_map(|it| it.variables.names());
        let inputs = names.filter_map(|name| match variables.values.get(name) {
            Some(value) => Some((name.into(), Some(value_to_json(value)?))),
            None => variables.is_complete.then(|| (name.into(), None)),
        });
        let mut digest = Self {
            modules,
            inputs: inputs.collect(),
            remote_source: None,
        };
        if let Some(unit) = stack.unit.as_ref().filter(|unit| unit.gap.is_some()) {
            let source = unit.source.as_ref().and_then(|it| it.split('?').next());
            let inputs = unit.inputs.entries().iter();
            let known =
                inputs.filter_map(|it| Some(((*it.key).into(), Some(value_to_json(&it.value)?))));
            digest.modules.clear();
            digest.inputs = known.collect();
            digest.remote_source = source.map(Into::into);
        }
        digest
    }

    /// Compares only what both know: one copy may lack the installed modules.
    pub(super) fn differs_from(&self, other: &Self) -> bool {
        has_other_value(&self.modules, &other.modules)
            || has_other_value(&self.inputs, &other.inputs)
            || (self
                .remote_source
                .as_ref()
                .zip(other.remote_source.as_ref()))
            .is_some_and(|(own, other)| own != other)
    }
}

fn has_other_value<K: Ord, V: PartialEq>(a: &BTreeMap<K, V>, b: &BTreeMap<K, V>) -> bool {
    a.iter()
        .any(|(key, value)| b.get(key).is_some_and(|other| other != value))
}

fn hash_blocks(file: &ConfigFile) -> Vec<u64> {
    let comments = file.syntax().into_iter().flat_map(|it| it.comments());
    let sources = file.blocks().filter_map(|it| local_source(file, &it));
    let mut code = file.source().text().as_bytes().to_vec();
    for ignored in comments.map(|it| it.span).chain(sources) {
        code[ignored.range()].fill(b' ');
    }
    let hashes = file.blocks().filter_map(|block| {
        let span = match block.keyword {
            // An empty `provider` block changes nothing.
            "provider" if is_empty(&file.parse_body_uncached(block.id)) => return None,
            "resource" | "data" | "module" | "locals" | "provider" => block.span,
            "variable" => {
                file.parse_body_uncached(block.id)
                    .attribute("default")?
                    .span
            }
            _ => return None,
        };
        let mut text = code[span.range()].to_vec();
        text.retain(|byte| !byte.is_ascii_whitespace());
        Some(FxBuildHasher.hash_one((block.label(), text)))
    });
    hashes.collect()
}

fn is_empty(body: &Body) -> bool {
    body.attributes.is_empty() && body.blocks.is_empty()
}

/// The `source` of a call of a local module. A copy at another depth needs another path.
fn local_source(file: &ConfigFile, block: &BlockHeader) -> Option<Span> {
    let body = (block.keyword == "module").then(|| file.parse_body_uncached(block.id))?;
    let (source, span) = body.attribute("source")?.literal()?;
    is_local(source).then_some(span)
}
