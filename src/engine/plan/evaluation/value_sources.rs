//! Traces an argument back to its *sources*: the known values and the resource or data source
//! attributes that it is built from. This reveals dependencies even when the argument's value is
//! unknown until the apply.
//!
//! ```hcl
//! data "aws_subnet" "a" { tags = { Name = "a" } }
//! locals { subnets = [data.aws_subnet.a.id, "subnet-0a1b2c3d"] }
//! resource "aws_lb" "web" { subnets = local.subnets }
//! ```
//!
//! `subnets` consists of one known string and the `id` of `data.aws_subnet.a`. The load balancer
//! therefore depends on whichever subnet the data source finds, even though we don't know its ID.
//!
//! Nothing is dropped silently: an expression that can't be followed sets `has_other_source`, and
//! the search continues with its siblings so that the known parts are still listed.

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

/// The values and attributes that an argument is built from.
#[derive(Default)]
pub(crate) struct ValueSources {
    /// The fully known parts. If the search was truncated, this also includes the partly known
    /// values that it didn't finish.
    pub known: Vec<Rc<SourceValue>>,
    pub attributes: Vec<SourceAttribute>,
    /// References that couldn't be followed to a definition, such as an unset variable. Each is
    /// stored as its root name followed by its keys.
    pub open_references: Vec<(Vec<InstanceKey>, Flow)>,
    /// Whether the search stopped early because it reached its step limit.
    pub is_truncated: bool,
    /// Whether the argument also depends on something that couldn't be traced, such as an unset
    /// variable, an unread module or the current time.
    pub has_other_source: bool,
    /// Whether a template or function may build new strings from the sources, instead of passing
    /// them through unchanged.
    pub is_transformed: bool,
}

/// The value of an expression. It is shared because every instance of a block may refer to the same
/// large map.
pub(crate) struct SourceValue {
    pub value: Value,
    /// Caches results that depend on nothing but this value.
    pub query_cache: QueryCache,
}

/// Caches the values of expressions that use neither `each` nor `count`, keyed by module instance
/// and expression.
pub(super) type SourceValues = RefCell<FxHashMap<(InstanceId, SourceCode), Rc<SourceValue>>>;

/// Identifies an expression in [`SourceValues`].
#[derive(PartialEq, Eq, Hash)]
pub(super) enum SourceCode {
    /// The source text of an attribute access such as `local.sites`, so that all blocks using it
    /// share one entry.
    Text(CompactString),
    /// The file's address in memory, and the expression's span within the file.
    Location(usize, Span),
}

/// An attribute of a resource or data source whose value comes from the provider.
pub(crate) struct SourceAttribute {
    pub address: Address,
    /// The attribute name followed by the keys within it. Empty if the whole object is referenced.
    pub path: Vec<InstanceKey>,
    pub flow: Flow,
}

impl SourceAttribute {
    /// The top-level attribute name, or an empty string if the whole object is referenced.
    pub(crate) fn attribute(&self) -> &str {
        split_name(&self.path).map_or("", |(name, _)| name)
    }

    /// Whether the attribute is the object's name or ID, and is therefore valid for as long as the
    /// object exists.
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
    /// Finds the sources of an argument or of nested blocks. `path` may name an argument inside a
    /// nested block, as in `metadata.name`.
    pub(crate) fn find_sources(&self, resource: &BlockInstance, path: &str) -> ValueSources {
        self.search_sources(resource, path, false)
    }

    /// Like `find_sources`, but continues into the arguments of data sources that merely render a
    /// document, such as a policy or script.
    pub(crate) fn find_sources_through_templates(
        &self,
        resource: &BlockInstance,
        path: &str,
    ) -> ValueSources {
        self.search_sources(resource, path, true)
    }

    /// Lists the resource and data source attributes used by any expression in a module.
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

/// The scope of the expression being searched, and how its value reaches the argument.
#[derive(Clone, Copy)]
struct SourceContext<'a> {
    scope: EvaluationScope<'a>,
    /// The block whose `for_each` defines `each` here.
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
    /// Evaluates an expression, sharing the result between all instances of a block unless it uses
    /// `each` or `count`.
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
            evaluation.track_instance_key_reads(|| evaluation.evaluate_in(self, expression));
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

/// The state of the search from one argument back to its sources.
///
/// Methods that return `Option<()>` return `None` when they meet something that can't be traced.
/// Their `path` parameter holds the keys selected by the enclosing expressions: in
/// `local.network.id`, the local's definition is followed with the path `[id]`.
struct SourceSearch<'a> {
    evaluation: &'a Evaluation<'a>,
    found: ValueSources,
    steps: usize,
    enters_templates: bool,
    /// The stack of expressions being followed, each with its module instance. Used to detect
    /// cycles.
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
