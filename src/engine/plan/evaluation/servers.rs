//! Determines whether each resource lives in its provider's own cloud or on another server, based
//! on the custom endpoints in its provider configuration.
//!
//! ```hcl
//! provider "aws" {
//!   endpoints { s3 = "https://fra1.digitaloceanspaces.com" }
//! }
//! resource "aws_s3_bucket" "logs" { bucket = "logs" }
//! ```
//!
//! This bucket has the same ARN as an AWS bucket named `logs`. Without knowing its server, we would
//! mistake the two for the same object.

use gantrycd_identity::{CLOUDS, ProviderRules, Server};
use gantrycd_inputs::config::ProviderRef;
use gantrycd_inputs::project::{ModuleTree, RowId};
use gantrycd_language::eval::{Type, Value};
use index_vec::IndexSlice;
use rustc_hash::FxHashMap;

use crate::model::{ResolvedRow, RowServers};

use super::Evaluation;
use super::blocks::ResolvedProviderBlock;
use super::defaults::Evaluations;
use super::instances::InstanceId;

/// Finds the server of each resource instance in `rows`. Variable defaults are used only if the
/// server is unknown without them and they can be trusted for this stack.
pub(crate) fn find_servers(
    tree: &ModuleTree,
    evaluations: &Evaluations,
    rows: &IndexSlice<RowId, [ResolvedRow]>,
) -> RowServers {
    if tree.root_module().missing_files.is_some() {
        return RowServers::default();
    }
    if !may_set_endpoints(tree) {
        return RowServers {
            usual: Server::Cloud,
            exceptions: Box::default(),
        };
    }
    let mut likely = ServerFinder::new(evaluations.with_defaults);
    let mut certain = ServerFinder::new(evaluations.without_defaults);
    let known = rows.iter_enumerated().filter_map(|(id, row)| {
        let server = match certain.find(row) {
            None if evaluations.have_defaults() => {
                let found = likely.find(row)?;
                evaluations.accepts(false).then_some(found)
            }
            server => server,
        };
        Some((id, server?))
    });
    RowServers {
        usual: Server::Unknown,
        exceptions: known.collect(),
    }
}

fn may_set_endpoints(tree: &ModuleTree) -> bool {
    let keywords: Vec<_> = CLOUDS
        .iter()
        .filter_map(|it| it.behavior.endpoints()?.block)
        .collect();
    let mut blocks = tree.nodes().iter().flat_map(|node| node.module.providers());
    blocks.any(|block| block.has_blocks(&keywords) || !block.is_complete())
}

struct ServerFinder<'a> {
    evaluation: &'a Evaluation<'a>,
    /// Caches the evaluated endpoint blocks for each provider reference in a module instance.
    endpoints: FxHashMap<(InstanceId, ProviderRef), Value>,
}

impl<'a> ServerFinder<'a> {
    fn new(evaluation: &'a Evaluation<'a>) -> Self {
        let endpoints = FxHashMap::default();
        Self {
            evaluation,
            endpoints,
        }
    }

    /// Finds the server that hosts a resource instance's object, or returns `None` if it is
    /// unknown.
    fn find(&mut self, row: &ResolvedRow) -> Option<Server> {
        let evaluation = self.evaluation;
        let address = row.planned_address();
        let provider = ProviderRules::for_type(&address.resource_type);
        let rules = provider.behavior.endpoints()?;
        let identity = row
            .recorded_claim()
            .or(row.predicted_claim())
            .or(row.planned_lookup());
        let service = (rules.service)(&address.resource_type, identity.map(|it| &*it.id))?;
        let (instance, configurations) = match evaluation.resource_at(address) {
            Some(block) => (block.module_instance, vec![evaluation.provider_of(&block)?]),
            // Without a block, the resource may have used any provider configuration, so they must
            // all agree.
            None => (InstanceId::ROOT, evaluation.root_configurations(provider)?),
        };
        let keyword = rules.block?;
        let mut servers = configurations.into_iter().map(|wanted| {
            let blocks = self.endpoints.entry((instance, wanted));
            let blocks = blocks.or_insert_with_key(|(_, wanted)| {
                match evaluation.resolve_provider_block(instance, Some(wanted)) {
                    ResolvedProviderBlock::Known(block) => {
                        evaluation.argument_or_blocks(&block, keyword)
                    }
                    ResolvedProviderBlock::Implicit => Value::null(Type::Unknown),
                    ResolvedProviderBlock::Unknown => Value::unknown(),
                }
            });
            rules.find_server(blocks, service)
        });
        let first = servers.next().filter(|it| *it != Server::Unknown)?;
        servers.all(|other| other == first).then_some(first)
    }
}
