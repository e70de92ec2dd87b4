//! Lists the blocks of a stack whose arguments can have the id of another stack's object.
//!
//! ```hcl
//! provider "aws" {
//!   assume_role { role_arn = "arn:aws:iam::111122223333:role/deploy" }
//! }
//! ```
//!
//! This stack cannot log in once another stack deletes the role. So provider blocks count beside
//! resources and data sources, and so do the calls of modules that are not installed.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::mention::{IdFinder, ReferringType, TargetTypes, has_objects};
use gantrycd_identity::{Address, Mention, Mode, ModulePath, ResourceType, can_mention};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, ResourceId, RowId};
use gantrycd_language::eval::{Location, Value};
use gantrycd_language::syntax::{Expression, ExpressionKind};

use crate::evaluation::{Evaluations, Instance, OutputSource, ServingBlock};
use crate::model::{Action, IdentityAfter, Place, Stack, Uncertainty};

use super::declared_names::{CALL_NAME, LinkedBlock};
use super::found_ids::{find_document_mentions, find_ids_in, to_mentions};

/// The kinds of blocks that can need an object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BlockKind {
    Resource,
    /// A `data`, `ephemeral` or `action` block that asks a cloud or a backend.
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
    /// The arguments and nested blocks that may mention an object.
    pub arguments: Vec<Box<str>>,
}

/// One instance of a [`UsingBlock`].
pub(super) struct UsingInstance {
    pub address: Address,
    pub row: Option<RowId>,
    /// The reason why it may not exist, or may not need its arguments.
    pub uncertainty: Option<Uncertainty>,
    /// Whether it exists only if a pipeline overrides a default.
    pub is_off_by_default: bool,
}

pub(super) fn list_using_blocks<'a>(evaluations: &Evaluations<'a>) -> Vec<UsingBlock<'a>> {
    let stack = evaluations.stack;
    let mut blocks = Vec::new();
    for (node, module_node) in evaluations.tree.current_nodes() {
        let module = &module_node.module;
        let mut add = |kind, block: &'a MergedBlock, resource| {
            if !block.base().is_opted_out() {
                let mut using = UsingBlock {
                    kind,
                    node,
                    block,
                    resource,
                    arguments: Vec::new(),
                };
                using.arguments = using.list_arguments(&using.find_rules(evaluations));
                blocks.push(using);
            }
        };
        for (position, block) in module.resources().iter().enumerate() {
            let resource = Some(ResourceId::new(node, position));
            match block.base().resource() {
                Some((Mode::Managed, ..)) => add(BlockKind::Resource, block, resource),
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
            if Uncertainty::for_call(stack, node, name).is_some() {
                add(BlockKind::UnreadCall, call, None);
            }
        }
    }
    blocks
}

/// Whether a block asks a cloud or a backend. Other data sources, such as a template, only pass
/// their arguments on to a resource.
fn is_reader(block: &MergedBlock) -> bool {
    let Some((_, data_type, _)) = block.base().resource_or_ephemeral() else {
        return false;
    };
    has_objects(data_type) && ResourceType::find(data_type).placement.is_none()
        || OutputSource::from_block(block).is_some()
}

pub(super) fn asks_by_name_or_id(data_type: &str) -> bool {
    let known = ResourceType::find(data_type);
    known.is_read_by_name() || known.has_short_id()
}

impl UsingBlock<'_> {
    pub(super) fn find_rules(&self, evaluations: &Evaluations) -> ReferringType<'_> {
        let mode = match self.kind {
            BlockKind::Reader => Mode::Data,
            BlockKind::Resource | BlockKind::Provider | BlockKind::UnreadCall => Mode::Managed,
        };
        ReferringType::new(mode, self.find_type(evaluations))
    }

    fn list_arguments(&self, rules: &ReferringType) -> Vec<Box<str>> {
        let lacks_mention = |name: &str, value: &Expression| match value.literal() {
            Some((text, _)) => to_mentions(&IdFinder::search_text(text), rules, name).is_empty(),
            None => matches!(
                value.kind,
                ExpressionKind::Bool(_) | ExpressionKind::Number(_)
            ),
        };
        let counts = |name: &str| match self.kind {
            BlockKind::Resource => can_mention(self.label(), name),
            BlockKind::Reader => name == "id" || can_mention("", name),
            BlockKind::Provider => can_mention("", name),
            BlockKind::UnreadCall => can_mention("", name) && name != CALL_NAME,
        };
        let mut names: Vec<_> = self.block.provider_arguments().into_iter().collect();
        names.retain(|name| {
            let argument = self.block.attribute(name);
            counts(name) && !argument.is_some_and(|it| lacks_mention(name, &it.value))
        });
        names
    }

    pub(super) fn label(&self) -> &str {
        self.block.base().block().label().unwrap_or_default()
    }

    pub(super) fn manages_objects(&self) -> bool {
        matches!(self.kind, BlockKind::Resource | BlockKind::UnreadCall)
    }

    pub(super) fn to_link_end(
        &self,
        evaluations: &Evaluations,
        address: &Address,
    ) -> Arc<LinkedBlock> {
        let header = self.block.base().header_location();
        Arc::new(LinkedBlock {
            address: self.describe_instance(address).into(),
            location: evaluations.tree.editable_location(self.node, header),
        })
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
                && !row.extras.is_tentative
                && row.change.identity_after != IdentityAfter::Gone
            {
                rows.insert(row.planned_address(), id);
            }
        }
        let is_off_by_default =
            LazyCell::new(|| evaluations.is_off_by_default(self.node, self.block));
        let mut instances = Vec::new();
        let mut unknown = Vec::new();
        for instance in evaluations.possible_instances(self.node, self.block) {
            match instance {
                Instance::Known(address) => instances.push(UsingInstance {
                    row: rows.remove(&address),
                    address,
                    uncertainty: None,
                    is_off_by_default: false,
                }),
                Instance::Any(address, uncertainty) => unknown.push(UsingInstance {
                    address,
                    row: None,
                    uncertainty: Some(uncertainty),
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
                    uncertainty: any.uncertainty.clone(),
                    is_off_by_default: false,
                }));
            }
            _ => instances.append(&mut unknown),
        }
        if self.kind == BlockKind::UnreadCall {
            for instance in &mut instances {
                instance.uncertainty =
                    Uncertainty::for_call(stack, self.node, &instance.address.name);
            }
        }
        instances
    }

    /// Whether this is a provider block with an alias that no resource uses. Terraform does not
    /// configure such a provider.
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
            if !module.has_all_blocks()
                || calls.any(|it| Uncertainty::for_call(stack, node, it).is_some())
            {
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

    /// Names an argument as the cause of a gap. All instances have one cause.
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
        format!("{}.{name}", self.describe_instance(address))
    }

    pub(super) fn describe_instance(&self, address: &Address) -> String {
        let text = address.to_string();
        match (self.kind, self.resource) {
            (BlockKind::Provider, _) => {
                let alias = self.block.attribute("alias");
                match alias.as_ref().and_then(|it| it.value.literal()) {
                    Some((alias, _)) => format!("{address}.{alias}"),
                    None => text,
                }
            }
            (BlockKind::Reader, None) => {
                let data = format!("data.{}.", address.resource_type);
                let keyword = self.block.base().block().keyword;
                text.replacen(&data, &format!("{keyword}.{}.", address.resource_type), 1)
            }
            _ => text,
        }
    }

    /// The type whose rules its arguments follow. For a module, that is the first cloud of its
    /// stack.
    pub(super) fn find_type<'s>(&'s self, evaluations: &Evaluations) -> &'s str {
        match self.kind {
            BlockKind::UnreadCall => evaluations.find_main_cloud(),
            BlockKind::Resource | BlockKind::Reader | BlockKind::Provider => self.label(),
        }
    }

    pub(super) fn find_place(&self, evaluations: &Evaluations, address: &Address) -> Place {
        match self.kind {
            BlockKind::Resource => evaluations.find_place(address, self.block),
            BlockKind::Reader => Place {
                parent: evaluations
                    .find_parent(address, self.block)
                    .map(Into::into)
                    .unwrap_or_default(),
                ..evaluations.find_place(address, self.block)
            },
            BlockKind::UnreadCall if self.block.attribute("providers").is_none() => {
                evaluations.find_default_place(self.find_type(evaluations))
            }
            BlockKind::UnreadCall | BlockKind::Provider => {
                Place::for_provider(self.find_type(evaluations))
            }
        }
    }

    /// Whether it is a data source that only builds a policy.
    pub(super) fn is_document(&self) -> bool {
        self.kind == BlockKind::Reader && ResourceType::find(self.label()).is_document
    }

    /// The mentions in the value of one of its arguments.
    pub(super) fn find_mentions(
        &self,
        rules: &ReferringType,
        name: &str,
        value: &Value,
    ) -> Vec<Mention> {
        if self.is_document() {
            return find_document_mentions(rules, name, value);
        }
        let mut mentions = to_mentions(&find_ids_in(value), rules, name);
        // A login and the address of a state have names such as a profile, which mean no object.
        if self.kind == BlockKind::Provider || OutputSource::from_block(self.block).is_some() {
            mentions.retain(|it| it.target_types.is_none_or(TargetTypes::is_complete));
        }
        mentions
    }
}

/// The value of an argument, or the keyword of the first nested block with this name.
pub(super) fn find_argument(block: &MergedBlock, name: &str) -> Option<Location> {
    if let Some(argument) = block.attribute(name) {
        return Some(Location::new(&argument.file.path, argument.value.span));
    }
    let (file, nested) = block
        .blocks(name)
        .into_iter()
        .chain(block.dynamic_blocks(name))
        .next()?;
    Some(Location::new(&file.path, nested.keyword.span))
}
