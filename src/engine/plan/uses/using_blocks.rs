//! Lists the blocks of a stack whose arguments can have the id of another stack's object.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use crate::engine::plan::evaluation::{Evaluations, Instance, OutputSource, ServingBlock};
use crate::engine::plan::model::{Action, Doubt, IdentityAfter, Stack};
use crate::identity::mention::IdFinder;
use crate::identity::naming::is_name_argument;
use crate::identity::search::SearchType;
use crate::identity::{Address, Mode, ModulePath, ResourceType, can_mention};
use crate::inputs::config::MergedBlock;
use crate::inputs::project::{NodeId, ResourceId, RowId};
use crate::language::eval::Location;
use crate::language::syntax::{Expression, ExpressionKind};

/// The kinds of blocks that can need an object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BlockKind {
    Resource,
    /// A `data` or `ephemeral` block that asks a cloud or a backend.
    Reader,
    /// It logs in with a role or an account, or talks to a server.
    Provider,
    /// A module call whose module was not read. Any of its resources may get the arguments.
    UnreadCall,
}

/// A block with its instances.
pub(super) struct UsingBlock<'a> {
    pub kind: BlockKind,
    pub node: NodeId,
    pub block: &'a MergedBlock,
    /// `None` for a block that no state records.
    pub resource: Option<ResourceId>,
}

/// One instance of a [`UsingBlock`].
pub(super) struct UsingInstance {
    pub address: Address,
    pub row: Option<RowId>,
    /// The reason why it may not exist, or may not need its arguments.
    pub doubt: Option<Doubt>,
    /// Whether it exists only if a pipeline overrides a default.
    pub is_off_by_default: bool,
}

pub(super) fn list_using_blocks<'a>(evaluations: &Evaluations<'a>) -> Vec<UsingBlock<'a>> {
    let stack = evaluations.stack;
    // A real plan has the values of all resources, also of those in unread modules.
    let is_predicted = stack.plan.is_none();
    let mut blocks = Vec::new();
    for (node, module_node) in evaluations.tree.current_nodes() {
        let module = &module_node.module;
        let mut add = |kind, block: &'a MergedBlock, resource| {
            if !block.base().is_opted_out() {
                blocks.push(UsingBlock {
                    kind,
                    node,
                    block,
                    resource,
                });
            }
        };
        for (position, block) in module.resources().iter().enumerate() {
            let resource = Some(ResourceId::new(node, position));
            match block.base().resource() {
                Some((Mode::Managed, ..)) if is_predicted => {
                    add(BlockKind::Resource, block, resource)
                }
                Some((Mode::Data, ..)) if is_reader(block) => {
                    add(BlockKind::Reader, block, resource)
                }
                _ => {}
            }
        }
        for block in module.ephemeral_blocks.iter().filter(|it| is_reader(it)) {
            add(BlockKind::Reader, block, None);
        }
        for block in module.providers() {
            add(BlockKind::Provider, block, None);
        }
        for (name, call) in module.calls.iter() {
            if is_predicted && Doubt::for_call(stack, node, name).is_some() {
                add(BlockKind::UnreadCall, call, None);
            }
        }
    }
    blocks
}

/// Other data sources, such as a policy document, only pass their arguments on to a resource.
fn is_reader(block: &MergedBlock) -> bool {
    let Some((_, data_type, _)) = block.base().resource_or_ephemeral() else {
        return false;
    };
    asks_by_name_or_id(data_type)
        || SearchType::find(data_type).is_some()
        || OutputSource::from_block(block).is_some()
}

pub(super) fn asks_by_name_or_id(data_type: &str) -> bool {
    let known = ResourceType::find(data_type);
    known.is_read_by_name() || known.has_short_id()
}

impl UsingBlock<'_> {
    /// The arguments and nested blocks that may mention an object. The name that a reader asks for
    /// is none of them, because it makes a [`NewRead`](crate::engine::plan::model::NewRead).
    pub(super) fn list_arguments(&self) -> Vec<Box<str>> {
        let label = self.block.base().block().label().unwrap_or_default();
        let lacks_ids = |value: &Expression| match value.literal() {
            Some((text, _)) => IdFinder::search_text(text).is_empty(),
            None => matches!(
                value.kind,
                ExpressionKind::Bool(_) | ExpressionKind::Number(_)
            ),
        };
        let counts = |name: &str| match self.kind {
            BlockKind::Resource => can_mention(label, name),
            // The `config` of a remote state is that of a backend.
            BlockKind::Reader if OutputSource::from_block(self.block).is_some() => {
                can_mention("", name)
            }
            BlockKind::Reader => {
                let reads = ResourceType::find(label).reads;
                can_mention(label, name)
                    && !is_name_argument(label, name)
                    && reads.is_none_or(|(_, argument)| argument != name)
            }
            BlockKind::Provider | BlockKind::UnreadCall => can_mention("", name),
        };
        let mut names = Vec::from_iter(self.block.provider_arguments());
        names.retain(|name| {
            let argument = self.block.attribute(name);
            !argument.is_some_and(|it| lacks_ids(&it.value)) && counts(name)
        });
        names
    }

    pub(super) fn list_instances(
        &self,
        evaluations: &Evaluations,
        stack: &Stack,
    ) -> Vec<UsingInstance> {
        let mut rows = BTreeMap::new();
        for id in self
            .resource
            .into_iter()
            .flat_map(|it| stack.rows_of_resource(it))
        {
            let row = &stack.rows[id];
            if row.change.action != Action::Destroy
                && row.change.identity_after != IdentityAfter::Gone
            {
                rows.insert(row.planned_address(), id);
            }
        }
        let is_off_by_default =
            LazyCell::new(|| evaluations.is_off_by_default(self.node, self.block));
        let (mut instances, mut unknown) = (Vec::new(), Vec::new());
        for instance in evaluations.possible_instances(self.node, self.block) {
            match instance {
                Instance::Known(address) => instances.push(UsingInstance {
                    row: rows.remove(&address),
                    address,
                    doubt: None,
                    is_off_by_default: false,
                }),
                Instance::Any(address, doubt) => unknown.push(UsingInstance {
                    address,
                    row: None,
                    doubt: Some(doubt),
                    is_off_by_default: *is_off_by_default,
                }),
            }
        }
        match unknown.first() {
            // The state shows the keys of the unknown instances.
            Some(any) if !rows.is_empty() => {
                instances.extend(rows.into_iter().map(|(address, row)| UsingInstance {
                    address: address.clone(),
                    row: Some(row),
                    doubt: any.doubt.clone(),
                    is_off_by_default: false,
                }));
            }
            _ => instances.append(&mut unknown),
        }
        if self.kind == BlockKind::UnreadCall {
            for instance in &mut instances {
                instance.doubt = Doubt::for_call(stack, self.node, &instance.address.name);
            }
        }
        instances
    }

    /// Whether Terraform skips it: it configures an alias of a provider only for its resources.
    pub(super) fn is_unused_alias(&self, evaluations: &Evaluations, stack: &Stack) -> bool {
        if self.kind != BlockKind::Provider || self.block.attribute("alias").is_none() {
            return false;
        }
        // The resources of an unread module, and those to destroy, may need any configuration.
        let mut rows = stack.rows.indices();
        if rows.any(|row| stack.rows.resource_id(row).is_none()) {
            return false;
        }
        let evaluation = evaluations.with_defaults;
        for (node, module_node) in evaluations.tree.nodes().iter_enumerated() {
            let module = &module_node.module;
            let mut calls = module.calls.names();
            if !module.is_complete() || calls.any(|it| Doubt::for_call(stack, node, it).is_some()) {
                return false;
            }
            for resource in module.resources().iter().chain(&module.ephemeral_blocks) {
                let provider = module.provider_of(resource);
                match evaluation.serving_block(evaluation.any_instance(node), provider.as_ref()) {
                    ServingBlock::Known(it) if !std::ptr::eq(it.block, self.block) => {}
                    ServingBlock::Implicit => {}
                    ServingBlock::Known(_) | ServingBlock::Unknown => return false,
                }
            }
        }
        true
    }

    /// An argument as the cause of a gap. All instances have one cause.
    pub(super) fn describe_cause(&self, address: &Address, name: &str) -> String {
        let address = Address {
            module: ModulePath::default(),
            key: None,
            ..address.clone()
        };
        self.describe_argument(&address, name)
    }

    /// An argument as Terraform would name it, such as `data.aws_subnets.all.filter`.
    pub(super) fn describe_argument(&self, address: &Address, name: &str) -> String {
        let text = format!("{address}.{name}");
        match (self.kind, self.resource) {
            (BlockKind::Provider, _) => {
                let alias = self.block.attribute("alias");
                match alias.as_ref().and_then(|it| it.value.literal()) {
                    Some((alias, _)) => format!("{address}.{alias}.{name}"),
                    None => text,
                }
            }
            (BlockKind::Reader, None) => {
                let data = format!("data.{}.", address.resource_type);
                text.replacen(&data, &format!("ephemeral.{}.", address.resource_type), 1)
            }
            _ => text,
        }
    }
}

/// The value of an argument, or the keyword of the first nested block with this name.
pub(super) fn find_argument(block: &MergedBlock, name: &str) -> Option<Location> {
    if let Some(argument) = block.attribute(name) {
        return Some(Location::new(&argument.file.path, argument.value.span));
    }
    let nested = block.blocks(name).into_iter();
    let (file, nested) = nested.chain(block.dynamic_blocks(name)).next()?;
    Some(Location::new(&file.path, nested.keyword.span))
}
