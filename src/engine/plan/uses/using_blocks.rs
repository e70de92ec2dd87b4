//! Lists the blocks in a stack whose arguments may contain the ID or name of another stack's
//! object. Callers evaluate those arguments to find out what breaks if the object is destroyed.
//!
//! ```hcl
//! provider "aws" {
//!   assume_role { role_arn = "arn:aws:iam::111122223333:role/deploy" }
//! }
//! ```
//!
//! This stack can't authenticate once another stack deletes the role. The list therefore covers
//! provider blocks as well as resources and data sources, and also calls to modules that couldn't
//! be read.
//!
//! An ID or name found in an argument is called a *mention*.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use gantrycd_identity::mention::{IdFinder, ReferringType, TargetTypes, has_objects};
use gantrycd_identity::{Address, Mention, Mode, ModulePath, ResourceType, can_mention};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, ResourceId, RowId};
use gantrycd_language::eval::{Location, Value};
use gantrycd_language::syntax::{Expression, ExpressionKind};

use crate::evaluation::{Evaluations, Instance, OutputSource, ResolvedProviderBlock};
use crate::model::{Action, IdentityAfter, Place, Stack, Uncertainty};

use super::declared_names::{CALL_NAME, LinkedBlock};
use super::found_ids::{find_document_mentions, find_ids_in, to_mentions};

/// The kinds of block that can depend on another stack's object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BlockKind {
    Resource,
    /// A `data`, `ephemeral` or `action` block that queries a cloud API or a backend.
    Reader,
    /// A `provider` block, which may authenticate with a role or account, or connect to a server.
    Provider,
    /// A call to a module that couldn't be read. Its arguments may end up in any of the module's
    /// resources.
    UnreadCall,
}

/// A block whose arguments may refer to another stack's object.
pub(super) struct UsingBlock<'a> {
    pub kind: BlockKind,
    pub node: NodeId,
    pub block: &'a MergedBlock,
    /// Set for `resource` and `data` blocks, and `None` for blocks that are never stored in the
    /// state.
    pub resource: Option<ResourceId>,
    /// The names of the arguments and nested blocks that may mention an object.
    pub arguments: Vec<Box<str>>,
}

/// One instance of a [`UsingBlock`], after expanding `count` and `for_each`.
pub(super) struct UsingInstance {
    pub address: Address,
    pub row: Option<RowId>,
    /// Why the instance may not exist, or may not use its arguments.
    pub uncertainty: Option<Uncertainty>,
    /// Whether the instance only exists if a variable's default is overridden, for example by a
    /// pipeline.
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

/// Whether a block queries a cloud API or a backend for an object or a state. Other data sources,
/// such as templates, merely pass their arguments on to a resource.
fn is_reader(block: &MergedBlock) -> bool {
    let Some((_, data_type, _)) = block.base().resource_or_ephemeral() else {
        return false;
    };
    has_objects(data_type)
        && ResourceType::find(data_type)
            .placement
            .as_ref()
            .is_none_or(|it| it.can_select_scope())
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

    /// Lists the instances that the block may have after the next apply, each paired with its row
    /// if it has one.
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
            // If the instance keys can't be evaluated, fall back on the ones in the state.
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

    /// Whether this is an aliased provider block that no resource uses. Terraform doesn't configure
    /// unused aliases, so their arguments don't matter.
    pub(super) fn is_unused_alias(&self, evaluations: &Evaluations, stack: &Stack) -> bool {
        if self.kind != BlockKind::Provider || self.block.attribute("alias").is_none() {
            return false;
        }
        // A row without a block is either in an unread module or about to be destroyed, and may
        // need any provider configuration.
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
                match evaluation
                    .resolve_provider_block(evaluation.any_instance(node), provider.as_ref())
                {
                    ResolvedProviderBlock::Known(it) if !std::ptr::eq(it.block, self.block) => {}
                    ResolvedProviderBlock::Implicit => {}
                    ResolvedProviderBlock::Known(_) | ResolvedProviderBlock::Unknown => {
                        return false;
                    }
                }
            }
        }
        true
    }

    /// Names an argument as the reason why something wasn't checked. The module path and instance
    /// key are omitted, so that all instances share one reason.
    pub(super) fn describe_cause(&self, address: &Address, name: &str) -> String {
        let address = Address {
            module: ModulePath::default(),
            key: None,
            ..address.clone()
        };
        self.describe_argument(&address, name)
    }

    /// Formats an argument in the style of a Terraform address, such as
    /// `data.aws_subnets.all.filter`.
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

    /// Returns the resource type or provider name that determines how IDs are recognized in the
    /// block's arguments. An unread module call uses the first cloud provider in the root module.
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
                    .map_or_default(Into::into),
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

    /// Whether this is a data source that only builds a policy document.
    pub(super) fn is_document(&self) -> bool {
        self.kind == BlockKind::Reader && ResourceType::find(self.label()).is_document
    }

    /// Finds the IDs and names in `value`, the evaluated value of the argument `name`.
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
        // Provider settings and state addresses contain names that don't refer to objects, such as
        // a profile. Only keep a plain name if we know every type that its attribute accepts.
        if self.kind == BlockKind::Provider || OutputSource::from_block(self.block).is_some() {
            mentions.retain(|it| it.target_types.is_none_or(TargetTypes::is_complete));
        }
        mentions
    }
}

/// Locates the value of the argument `name`, or else the keyword of the first nested block with
/// that name.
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
