//! Finds the resources and data sources that supply the unknown parts of an argument.
//!
//! ```hcl
//! data "aws_subnet" "a" { tags = { Name = "a" } }
//! locals { subnets = [data.aws_subnet.a.id, "subnet-0a1b2c3d"] }
//! resource "aws_lb" "web" { subnets = local.subnets }
//! ```
//!
//! `subnets` consists of one known text and the `id` of `data.aws_subnet.a`. So the load balancer
//! needs the subnet that the data source finds, although its id is unknown.
//!
//! The result is complete: an expression that is not followed counts as another source. The search
//! goes on beside it, so that it lists all known parts.

mod expressions;
mod references;

use std::cell::RefCell;
use std::rc::Rc;

use compact_str::CompactString;
use gantrycd_base::limits::Limit;
use gantrycd_base::text::Span;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, InstanceKey, Mode, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::NodeId;
use gantrycd_language::eval::{Value, ValueData};
use gantrycd_language::syntax::{Expression, ExpressionKind};
use rustc_hash::FxHashMap;

use crate::model::QueryCache;

use super::{BlockInstance, Evaluation, EvaluationScope, Flow, InstanceId, Repetition};

/// Everything that an argument is made of.
#[derive(Default)]
pub(crate) struct ValueSources {
    /// After the limit, it also has the partly known values that were not searched.
    pub known: Vec<Rc<SourceValue>>,
    pub attributes: Vec<SourceAttribute>,
    /// The references that lead to no definition, such as an unset variable: the root, then the
    /// keys.
    pub open_references: Vec<(Vec<InstanceKey>, Flow)>,
    /// Whether the search has ended at its limit.
    pub is_truncated: bool,
    /// Whether it also needs an unset variable, an unread module, the time or the like.
    pub has_other_source: bool,
    /// Whether a template or a function may build new texts from these parts.
    pub is_transformed: bool,
}

/// The value of an expression. Each instance of a block can lead to one large map, so they share
/// it.
pub(crate) struct SourceValue {
    pub value: Value,
    /// The results that follow from the value alone.
    pub query_cache: QueryCache,
}

/// The values that need neither `each` nor `count`, by module instance and code.
pub(super) type SourceValues = RefCell<FxHashMap<(InstanceId, SourceCode), Rc<SourceValue>>>;

#[derive(PartialEq, Eq, Hash)]
pub(super) enum SourceCode {
    /// Many blocks can have one reference, such as `local.sites`.
    Text(CompactString),
    /// The address of a file, and a span in it.
    Location(usize, Span),
}

/// A part of a resource or a data source that only its provider knows.
pub(crate) struct SourceAttribute {
    pub address: Address,
    /// The attribute, followed by the keys in it. Empty for the whole object.
    pub path: Vec<InstanceKey>,
    pub flow: Flow,
}

impl SourceAttribute {
    /// Empty for the whole object.
    pub(crate) fn attribute(&self) -> &str {
        split_name(&self.path).map_or("", |(name, _)| name)
    }

    /// Whether it is a name or an id of the object, and so lasts as long as that object.
    pub(crate) fn names_object(&self) -> bool {
        let resource_type = &self.address.resource_type;
        let name = self.attribute();
        is_name_argument(resource_type, name)
            || ResourceType::find(resource_type).names.contains(&name)
            || OverlapType::find(resource_type)
                .is_some_and(|known| known.references().any(|(it, _)| it == name))
    }

    fn is_template(&self) -> bool {
        self.address.mode == Mode::Data
            && (self.attribute() == "rendered"
                || ResourceType::find(&self.address.resource_type).is_document)
    }

    pub(crate) fn may_be_unique_name(&self) -> bool {
        let resource_type = &self.address.resource_type;
        !is_name_argument(resource_type, self.attribute())
            && !ResourceType::find(resource_type).names.is_empty()
    }
}

impl Evaluation<'_> {
    /// The sources of an argument or of nested blocks. `path` can continue in them:
    /// `metadata.name`.
    pub(crate) fn find_sources(&self, resource: &BlockInstance, path: &str) -> ValueSources {
        self.search_sources(resource, path, false)
    }

    /// Finds the sources of an argument, and goes on into the arguments of a data source that only
    /// builds a text, such as a policy or a script.
    pub(crate) fn find_sources_through_templates(
        &self,
        resource: &BlockInstance,
        path: &str,
    ) -> ValueSources {
        self.search_sources(resource, path, true)
    }

    /// The sources of all expressions in a module.
    pub(crate) fn find_module_sources(&self, node: NodeId) -> Vec<SourceAttribute> {
        let mut found = Vec::new();
        let instance = self.any_instance(node);
        let flow = &Flow::default();
        for file in &self.tree.nodes()[node].module.files {
            let scope = EvaluationScope {
                evaluation: self,
                instance,
                repetition: &Repetition::Unknown,
                file,
                loop_variables: &[],
            };
            for block in file.blocks() {
                for argument in file.parse_body_uncached(block.id).argument_paths() {
                    let mut search = SourceSearch::new(self, false);
                    search.add(
                        SourceContext {
                            scope,
                            block: None,
                            flow,
                        },
                        argument.expression,
                        &[],
                    );
                    found.extend(search.found.attributes);
                }
            }
        }
        found
    }

    fn search_sources(
        &self,
        resource: &BlockInstance,
        path: &str,
        enters_templates: bool,
    ) -> ValueSources {
        let mut search = SourceSearch::new(self, enters_templates);
        let (name, rest) = path.split_once('.').unwrap_or((path, ""));
        let block = resource.block;
        let flow = &Flow::default();
        let in_file = |file| SourceContext {
            scope: self.scope(resource, file),
            block: Some(block),
            flow,
        };
        let mut is_complete = block.is_complete();
        if let Some(argument) = block.attribute(name) {
            is_complete &= search
                .follow(in_file(argument.file), &argument.value, &[])
                .is_some();
        } else {
            for (file, nested) in block
                .blocks(name)
                .into_iter()
                .chain(block.dynamic_blocks(name))
            {
                let context = in_file(file);
                let result = match nested.body.attribute(rest) {
                    Some(value) => search.add(context, value, &[]),
                    None => search.add_body(context, &nested.body),
                };
                is_complete &= result.is_some();
            }
        }
        search.found.is_truncated = search.is_truncated();
        if search.found.is_truncated {
            self.report_limit(
                Limit::SourceSteps,
                resource.module_instance,
                block.base().header_location(),
            );
        }
        search.found.has_other_source = !is_complete;
        search.found
    }
}

/// The surroundings of an expression.
#[derive(Clone, Copy)]
struct SourceContext<'a> {
    scope: EvaluationScope<'a>,
    /// The block that gives it `each`.
    block: Option<&'a MergedBlock>,
    flow: &'a Flow,
}

impl<'a> SourceContext<'a> {
    fn with(self, flow: &'a Flow) -> Self {
        Self { flow, ..self }
    }

    fn evaluate(&self, expression: &Expression) -> Value {
        self.scope.evaluation.evaluate_in(&self.scope, expression)
    }
}

impl EvaluationScope<'_> {
    /// Evaluates an expression only once for all instances of a block, unless it needs their keys.
    pub(crate) fn evaluate_source(&self, expression: &Expression) -> Rc<SourceValue> {
        let evaluation = self.evaluation;
        let file = self.file;
        let span = expression.span;
        let code = match expression.kind {
            ExpressionKind::Attribute(..) => SourceCode::Text(file.source().slice(span).into()),
            _ => SourceCode::Location(std::ptr::from_ref(file) as usize, span),
        };
        let key = (self.instance, code);
        if let Some(known) = evaluation.source_values.borrow().get(&key)
            && evaluation.budget().spend_stack_steps(1)
        {
            return known.clone();
        }
        let (value, is_common) =
            evaluation.for_any_key(|| evaluation.evaluate_in(self, expression));
        let source = Rc::new(SourceValue {
            value,
            query_cache: QueryCache::default(),
        });
        if is_common {
            evaluation
                .source_values
                .borrow_mut()
                .insert(key, source.clone());
        }
        source
    }

    pub(crate) fn evaluate_key(&self, key: &Expression) -> Option<InstanceKey> {
        match &self.evaluate_source(key).value.data {
            ValueData::Text(name) => Some(to_key(name)),
            ValueData::Number(index) => index.as_integer().map(InstanceKey::Index),
            _ => None,
        }
    }
}

/// The walk from one argument back to its sources. Its methods return `None` if they meet another
/// source. Their `path` has the keys that the enclosing expressions select: it is `[id]` for the
/// local in `local.network.id`.
struct SourceSearch<'a> {
    evaluation: &'a Evaluation<'a>,
    found: ValueSources,
    steps: usize,
    enters_templates: bool,
    /// The expressions on the way to the current one, each with its module instance.
    active: Vec<(InstanceId, *const Expression)>,
}

impl<'a> SourceSearch<'a> {
    fn new(evaluation: &'a Evaluation<'a>, enters_templates: bool) -> Self {
        Self {
            evaluation,
            found: ValueSources::default(),
            steps: 0,
            enters_templates,
            active: Vec::new(),
        }
    }

    fn is_truncated(&self) -> bool {
        !Limit::SourceSteps.allows(self.steps)
    }

    fn take_step(&mut self) -> Option<()> {
        self.steps += 1;
        Limit::SourceSteps.allows(self.steps).then_some(())
    }
}

fn split_name(path: &[InstanceKey]) -> Option<(&str, &[InstanceKey])> {
    match path {
        [InstanceKey::Name(name), rest @ ..] => Some((name, rest)),
        _ => None,
    }
}

fn to_key(name: &str) -> InstanceKey {
    InstanceKey::Name(name.into())
}
