//! Resolves the argument of `explain` to the resources that the user means.
//!
//! A query is tried as a file position (`main.tf:12`), then as an address
//! (`live/web/aws_s3_bucket.logs`), and finally as an identity such as an ARN, optionally with its
//! *realm* (a tag value that tells apart objects with equal IDs). A match is usually a
//! [row](gantrycd_identity::StateRow), but can also be a block that is only declared.

use std::path::{Path, PathBuf};

use gantrycd_analysis::{ModuleNodeRef, Snapshot};
use gantrycd_base::files::canonical_path;
use gantrycd_base::text::{Encoding, Position, Span, describe_resource, quote};
use gantrycd_claims::RowRef;
use gantrycd_identity::partial_id::show_holes;
use gantrycd_identity::{Address, Identity, ModulePath, Realm, normalize_azure_id};
use gantrycd_inputs::config::{BlockHeader, BlockRef, ConfigFile, MoveEndpoint};
use gantrycd_inputs::project::{NodeId, StackId, normalize};
use gantrycd_language::eval::has_holes;
use gantrycd_plan::Stack;

use super::suggestions::{find_nearest, not_found_message};
use super::{GapRow, Heading, Markup};

/// How a query was interpreted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QueryKind {
    /// A resource address, with or without a stack prefix.
    Address,
    /// An object's ID, such as an ARN or the value of an identity tag.
    Identity,
    /// A position in a file.
    Location,
}

/// How a resource matched a query. Matches are listed in the order of these variants.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Relation {
    /// The resource manages the object with the requested identity.
    Claims,
    /// The resource will manage the object after the next apply.
    WillClaim,
    /// The data source reads the object with the requested identity.
    Reads,
    /// The data source will read the object after the next apply.
    WillRead,
    /// The resource's state contains the requested ARN, but it has a different identity or none.
    RecordsArn,
    /// The query selected the resource directly, by address or position.
    Requested,
}

impl Relation {
    /// Returns the name used in JSON output.
    pub(super) fn name(self) -> &'static str {
        match self {
            Relation::Claims => "claims",
            Relation::WillClaim => "will-claim",
            Relation::Reads => "reads",
            Relation::WillRead => "will-read",
            Relation::RecordsArn => "records",
            Relation::Requested => "is",
        }
    }

    /// Describes the relation in a phrase that can follow the resource's name.
    pub(super) fn phrase(self) -> &'static str {
        match self {
            Relation::Claims => "manages it",
            Relation::WillClaim => "will manage it after the next apply",
            Relation::Reads => "reads it",
            Relation::WillRead => "will read it after the next apply",
            Relation::RecordsArn => "has this ARN in its state",
            Relation::Requested => "matches",
        }
    }
}

/// The resources that a query found.
#[derive(Debug)]
pub struct ResourceMatches {
    /// How the query was interpreted.
    pub query_kind: QueryKind,
    /// The first few matches. Those for an identity are sorted by relation, stack and row.
    pub matches: Vec<ResourceMatch>,
    /// The number of matches left out because of the limit.
    pub omitted: usize,
}

/// A resource that matches a query.
#[derive(Clone, Debug)]
pub struct ResourceMatch {
    pub stack: StackId,
    /// The resource's address, which may lack instance keys if `row` is `None`.
    pub(crate) address: Address,
    /// The resource instance, or `None` if the resource is declared but is in neither the state nor
    /// the plan.
    pub row: Option<RowRef>,
    /// How the resource matched the query.
    pub(crate) relation: Relation,
}

/// The maximum number of resources to explain. Further matches are only counted.
const MAX_MATCHES: usize = 10;

/// Why a query found no resource.
#[derive(Debug, thiserror::Error)]
pub enum QueryError {
    #[error("there is no stack named {}", quote(.0))]
    NoStack(String),
    #[error("there is no stack named {}; did you mean {}?", quote(.0), quote(.1))]
    MisspelledStack(String, String),
    #[error("{0} is not in this workspace")]
    UnknownFile(String),
    #[error("line and column numbers start at 1")]
    ZeroPosition,
    #[error("{0} ends at line {1}")]
    BeyondFile(Box<str>, u32),
    #[error("there is no block at {0}")]
    NoBlock(String),
    #[error("{0} is in a `{1}` block; only resources can be explained")]
    OtherBlock(String, String),
    /// Holds the location, and what the block alone reveals about its ID.
    #[error("no stack uses the block at {0}. {1}")]
    UnusedResource(String, String),
    #[error("no stack uses the block at {0}")]
    UnusedBlock(String),
    /// Nothing matched. The message suggests a similar address or identity, or explains that the
    /// module wasn't analyzed.
    #[error("{0}")]
    NotFound(String),
}

/// Finds the resources that `text` refers to, which may be:
///
/// - `ADDRESS` or `STACK/ADDRESS`. An address without a key matches all instances.
/// - `FILE:LINE` or `FILE:LINE:COLUMN`, counting from 1. The file is relative to `directory` or the
///   workspace root.
/// - An ARN, the ID in an identity tag, or `ID in realm REALM`.
///
/// If `stack` is given, only the stack with that name is searched.
pub fn find_resources(
    snapshot: &Snapshot,
    text: &str,
    directory: &Path,
    stack: Option<&str>,
) -> Result<ResourceMatches, QueryError> {
    if let Some(wanted) = stack
        && snapshot.stack_id(wanted).is_none()
    {
        let names = snapshot.stacks.iter_lazy().map(|it| it.name.to_string());
        return Err(match find_nearest(wanted, names) {
            Some(name) => QueryError::MisspelledStack(wanted.into(), name),
            None => QueryError::NoStack(wanted.into()),
        });
    }
    let query = ResourceQuery {
        snapshot,
        text,
        directory,
        stack,
    };
    let (query_kind, mut matches) = query.run()?;
    let omitted = matches.len().saturating_sub(MAX_MATCHES);
    matches.truncate(MAX_MATCHES);
    Ok(ResourceMatches {
        query_kind,
        matches,
        omitted,
    })
}

struct ResourceQuery<'a> {
    snapshot: &'a Snapshot,
    text: &'a str,
    directory: &'a Path,
    stack: Option<&'a str>,
}

impl<'a> ResourceQuery<'a> {
    fn run(&self) -> Result<(QueryKind, Vec<ResourceMatch>), QueryError> {
        if let Some((file, line, column)) = parse_file_line(self.text) {
            if let Some(file) = self.find_file(file) {
                return Ok((QueryKind::Location, self.find_at_line(file, line, column)?));
            }
            if gantrycd_inputs::config::is_configuration(file_name(file)) {
                return Err(QueryError::UnknownFile(file.into()));
            }
        }
        let by_address = self.find_by_address();
        if !by_address.is_empty() {
            return Ok((QueryKind::Address, by_address));
        }
        let by_identity = self.find_by_identity();
        if !by_identity.is_empty() {
            return Ok((QueryKind::Identity, by_identity));
        }
        let message = self.describe_unread_module();
        let message = message.unwrap_or_else(|| not_found_message(self.text, self.stacks()));
        Err(QueryError::NotFound(message))
    }

    /// Explains the lack of matches if the query names a module that wasn't loaded, or an address
    /// inside one.
    fn describe_unread_module(&self) -> Option<String> {
        self.stacks().find_map(|stack| {
            let text = self.text.trim_prefix(&format!("{}/", stack.name));
            // A module call does not parse as an address, so append a placeholder resource.
            let address = Address::parse(text).filter(|it| !it.module.steps().is_empty());
            let address = address.or_else(|| Address::parse(&format!("{text}.any.name")))?;
            let cause = GapRow::of(stack.explain_unread_module(&address)?.gap()).phrase;
            let name = describe_resource(text, &stack.name);
            Some(format!("{name} wasn't analyzed ({cause})"))
        })
    }

    /// Returns the stacks to search.
    fn stacks(&self) -> impl Iterator<Item = &'a Stack> {
        let wanted = self.stack;
        let stacks = self.snapshot.stacks.plan_all().map(|stack| &**stack);
        stacks.filter(move |stack| wanted.is_none_or(|name| *stack.name == *name))
    }

    fn find_by_address(&self) -> Vec<ResourceMatch> {
        let in_any_stack = Address::parse(self.text);
        let mut found = Vec::new();
        for stack in self.stacks() {
            let rest = self.text.strip_prefix(&*stack.name);
            let in_this_stack = rest
                .and_then(|it| it.strip_prefix('/'))
                .and_then(Address::parse);
            for wanted in in_this_stack.iter().chain(&in_any_stack) {
                let rows = self.rows_with_address(stack.id, |it| address_matches(wanted, it));
                if rows.is_empty() {
                    found.extend(self.declared_match(stack.id, wanted));
                } else {
                    found.extend(rows);
                }
            }
        }
        found
    }

    /// Finds a stack's resource instances whose address satisfies `is_wanted`, either now or after
    /// a `moved` block takes effect.
    fn rows_with_address(
        &self,
        stack: StackId,
        is_wanted: impl Fn(&Address) -> bool,
    ) -> Vec<ResourceMatch> {
        let stack_data = self.snapshot.stacks.plan(stack).temporary();
        let rows = stack_data
            .rows
            .unpack_all()
            .iter_enumerated()
            .filter(|(_, row)| {
                is_wanted(&row.address) || row.extras.moved_to.as_deref().is_some_and(&is_wanted)
            });
        rows.map(|(row, _)| self.row_match(RowRef { stack, row }, Relation::Requested))
            .collect()
    }

    fn row_match(&self, row: RowRef, relation: Relation) -> ResourceMatch {
        ResourceMatch {
            stack: row.stack,
            address: self.snapshot.address(row).clone(),
            row: Some(row),
            relation,
        }
    }

    /// Builds a match without a row, provided that the stack's configuration declares `address`.
    fn declared_match(&self, stack: StackId, address: &Address) -> Option<ResourceMatch> {
        self.snapshot.declared_config(stack, address)?;
        Some(ResourceMatch {
            stack,
            address: address.clone(),
            row: None,
            relation: Relation::Requested,
        })
    }

    fn find_by_identity(&self) -> Vec<ResourceMatch> {
        let parts = self.text.rsplit_once(" in realm ");
        let with_realm = parts.and_then(|(id, realm)| Some((id, Realm::parse(realm).ok()?)));
        let azure_id = normalize_azure_id(self.text).ok();
        let is_wanted = |identity: &Identity| {
            *identity.id == *self.text
                || has_holes(&identity.id) && show_holes(identity.id.to_string()) == *self.text
                || azure_id.as_ref() == Some(&identity.id)
                || with_realm.as_ref().is_some_and(|(id, realm)| {
                    *identity.id == **id && identity.realm.as_ref() == Some(realm)
                })
        };
        let mut found = Vec::new();
        for stack in self.stacks().map(Stack::temporary) {
            for (row, resolved) in stack.rows.unpack_all().iter_enumerated() {
                let record = stack.record(row);
                let arn = record.and_then(|it| it.row.attributes.arn.as_ref());
                let relation = if resolved.recorded_claim().is_some_and(is_wanted) {
                    Relation::Claims
                } else if resolved.predicted_claim().is_some_and(is_wanted) {
                    Relation::WillClaim
                } else if resolved.lookup.as_deref().is_some_and(is_wanted) {
                    Relation::Reads
                } else if resolved.planned_lookup().is_some_and(is_wanted) {
                    Relation::WillRead
                } else if arn.is_some_and(|arn| **arn == *self.text) {
                    Relation::RecordsArn
                } else {
                    continue;
                };
                let stack = stack.id;
                found.push(self.row_match(RowRef { stack, row }, relation));
            }
        }
        found.sort_by_key(|found| (found.relation, found.stack, found.row));
        found
    }

    fn find_file(&self, name: &str) -> Option<&'a ConfigFile> {
        let here = self.directory.join(name);
        let real = canonical_path(&here).unwrap_or_else(|_| PathBuf::from(name));
        let below = self.snapshot.root.join(name);
        let found = [real, here, below]
            .into_iter()
            .find_map(|path| self.snapshot.file(&normalize(&path)));
        found.map(|it| &**it)
    }

    fn find_at_line(
        &self,
        file: &'a ConfigFile,
        line: u32,
        column: Option<u32>,
    ) -> Result<Vec<ResourceMatch>, QueryError> {
        let source = file.source();
        let at = |line, character| source.offset(Position { line, character }, Encoding::Utf32);
        let name = self.snapshot.relative(&file.path);
        if line == 0 || column == Some(0) {
            return Err(QueryError::ZeroPosition);
        }
        if line > source.line_count() {
            return Err(QueryError::BeyondFile(name, source.line_count()));
        }
        let line_span: Span = (at(line - 1, 0)..at(line - 1, u32::MAX)).into();
        let touches = |span: Span| span.start <= line_span.end && line_span.start <= span.end;
        let cursor = column.map(|it| at(line - 1, it - 1));
        let in_block = |block: &BlockHeader| match cursor {
            Some(cursor) => block.span.touches(cursor),
            None => touches(block.span),
        };
        let block = file.blocks().find(in_block).or_else(|| {
            let mut comments = file.comments.iter().filter(|it| touches(it.span));
            comments.find_map(|comment| file.find_block(comment.target_block()?))
        });
        let location = format!("{name}:{line}");
        let Some(block) = block else {
            return Err(QueryError::NoBlock(location));
        };
        let found = match block.keyword {
            "resource" | "data" => self.find_by_block(file, &block),
            "module" => self.find_by_module_call(file, &block),
            "moved" | "removed" | "import" => self.find_by_refactoring(file, &block),
            keyword => return Err(QueryError::OtherBlock(location, keyword.into())),
        };
        if found.is_empty() {
            let id = Heading::describe_outside_stacks(self.snapshot, (file, &block), Markup::Plain);
            return Err(match id {
                Some(id) => QueryError::UnusedResource(location, id),
                None => QueryError::UnusedBlock(location),
            });
        }
        Ok(found)
    }

    /// Lists the module nodes that include `file`, limited to the stacks being searched.
    fn module_nodes_of(&self, file: &ConfigFile) -> impl Iterator<Item = ModuleNodeRef> {
        let nodes = self.snapshot.nodes_of_file(file).iter().copied();
        nodes.filter(|node| self.stacks().any(|stack| stack.id == node.stack))
    }

    fn find_by_block(&self, file: &ConfigFile, block: &BlockHeader) -> Vec<ResourceMatch> {
        let rows = self.snapshot.rows_of(file, block.id);
        let mut found = Vec::new();
        for at in self.module_nodes_of(file) {
            let node = self.snapshot.module_node(at);
            let declares = node.module.declared_resource(file, block).is_some();
            let in_module = rows.iter().filter(|row| {
                let resource_id = self.snapshot.row(**row).resource_id;
                row.stack == at.stack && resource_id.is_some_and(|id| id.module_node == at.node)
            });
            let in_module: Vec<_> = in_module
                .map(|it| self.row_match(*it, Relation::Requested))
                .collect();
            if !in_module.is_empty() {
                found.extend(in_module);
            } else if declares {
                let address = block_address(self.snapshot.stacks.plan(at.stack), at.node, block);
                found.extend(address.and_then(|it| self.declared_match(at.stack, &it)));
            }
        }
        found
    }

    /// Finds the resource instances in a called module, including its nested modules.
    fn find_by_module_call(&self, file: &ConfigFile, block: &BlockHeader) -> Vec<ResourceMatch> {
        let is_wanted_call = |call: &BlockRef| call.file.path == file.path && call.id() == block.id;
        let mut found = Vec::new();
        for stack_data in self.stacks() {
            let (stack, Some(tree)) = (stack_data.id, &stack_data.tree) else {
                continue;
            };
            let is_below_call = |node| {
                let mut calls = tree.with_callers(node).filter_map(|it| it.caller.as_ref());
                calls.any(|(_, call)| is_wanted_call(call.base()))
            };
            for row in stack_data.rows.indices() {
                let resource_id = stack_data.rows.resource_id(row);
                if resource_id.is_some_and(|it| is_below_call(it.module_node)) {
                    found.push(self.row_match(RowRef { stack, row }, Relation::Requested));
                }
            }
        }
        found
    }

    /// Finds the resource instances that a `moved`, `removed` or `import` block refers to. Only
    /// blocks in a root module are supported.
    fn find_by_refactoring(&self, file: &ConfigFile, block: &BlockHeader) -> Vec<ResourceMatch> {
        let body = file.body(block.id);
        let endpoints: Vec<MoveEndpoint> = ["from", "to"]
            .into_iter()
            .filter_map(|name| MoveEndpoint::from_expression_any_key(body.attribute(name)?))
            .collect();
        let root = ModulePath::default();
        let is_covered = |address: &Address| endpoints.iter().any(|it| it.covers(&root, address));
        let roots = self
            .module_nodes_of(file)
            .filter(|node| node.node == NodeId::ROOT);
        roots
            .flat_map(|it| self.rows_with_address(it.stack, is_covered))
            .collect()
    }
}

/// Whether `address` matches `wanted`. Where `wanted` omits a resource or module instance key, any
/// key matches.
pub fn address_matches(wanted: &Address, address: &Address) -> bool {
    let ours = wanted.module.steps();
    let theirs = address.module.steps();
    let mut steps = ours.iter().zip(theirs);
    wanted.mode == address.mode
        && wanted.resource_type == address.resource_type
        && wanted.name == address.name
        && (wanted.key.is_none() || wanted.key == address.key)
        && ours.len() == theirs.len()
        && steps
            .all(|(ours, theirs)| ours.0 == theirs.0 && (ours.1.is_none() || ours.1 == theirs.1))
}

/// Splits `FILE:LINE` or `FILE:LINE:COLUMN`. The file name may contain colons.
pub fn parse_file_line(text: &str) -> Option<(&str, u32, Option<u32>)> {
    let number = |text: &str| text.parse().ok();
    let (rest, last) = text.rsplit_once(':')?;
    let last = number(last)?;
    match rest.rsplit_once(':') {
        Some((file, line)) if !file.is_empty() && number(line).is_some() => {
            Some((file, number(line)?, Some(last)))
        }
        _ => (!rest.is_empty()).then_some((rest, last, None)),
    }
}

/// Returns the last component of a path, accepting both `/` and `\` as separators.
fn file_name(path: &str) -> &str {
    path.rsplit(['/', '\\']).next().unwrap_or(path)
}

/// Returns the address of a resource block in the module at `node`, without instance keys.
pub(super) fn block_address(stack: &Stack, node: NodeId, block: &BlockHeader) -> Option<Address> {
    let calls = stack.tree.as_ref()?.call_path(node).into_iter();
    let (mode, resource_type, name) = block.resource()?;
    Some(Address {
        module: calls.map(|name| ((*name).into(), None)).collect(),
        mode,
        resource_type: resource_type.into(),
        name: name.into(),
        key: None,
    })
}
