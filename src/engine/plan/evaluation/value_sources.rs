//! Finds the resources and data sources that supply the unknown parts of an argument.
//!
//! The result is complete: an expression that is not followed counts as another source. The search
//! goes on beside it, so that it lists all known parts.

use std::hash::Hasher;

use gantrycd_base::limits::Limit;
use gantrycd_identity::mention::is_ignored_start;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, InstanceKey, Mode, ResourceType};
use gantrycd_inputs::config::{Argument, ConfigFile, MergedBlock};
use gantrycd_language::eval::{Value, ValueData};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, TemplatePart};
use rustc_hash::FxHasher;

use super::{BlockInstance, BlockInstances, Evaluation, InstanceId, Repetition, is_repeated};

/// The functions whose results have only whole texts of their arguments.
const COPYING_FUNCTIONS: &str = "coalesce compact concat distinct element flatten jsonencode \
                                 nonsensitive one sensitive tolist toset tostring try";

/// Everything that an argument is made of.
#[derive(Default)]
pub(crate) struct ValueSources {
    pub known: Vec<Value>,
    pub attributes: Vec<SourceAttribute>,
    /// Whether it also needs an unset variable, an unread module, the time or the like.
    pub has_other_source: bool,
    /// Whether a template or a function may build new texts from these parts.
    pub is_transformed: bool,
    /// A hash of the code that does so, without its spaces.
    pub transforming_code: u64,
}

/// A part of a resource or a data source that only its provider knows.
pub(crate) struct SourceAttribute {
    pub address: Address,
    /// The attribute, followed by the keys in it. Empty for the whole object.
    pub path: Vec<InstanceKey>,
}

impl SourceAttribute {
    /// Whether it is a name or an id of the object, and so lasts as long as that object.
    pub(crate) fn names_object(&self) -> bool {
        let (resource_type, Some(InstanceKey::Name(name))) =
            (&self.address.resource_type, self.path.first())
        else {
            return false;
        };
        is_name_argument(resource_type, name)
            || ResourceType::find(resource_type)
                .names
                .contains(&name.as_str())
            || OverlapType::find(resource_type)
                .is_some_and(|known| known.references().any(|(it, _)| it == name.as_str()))
    }

    pub(crate) fn may_be_unique_name(&self) -> bool {
        let resource_type = &self.address.resource_type;
        let is_id = matches!(
            self.path.first(),
            Some(InstanceKey::Name(name)) if is_name_argument(resource_type, name)
        );
        !is_id && !ResourceType::find(resource_type).names.is_empty()
    }
}

/// Whether a template has the same ids as its expression, as `"serviceAccount:${…}"` does.
fn keeps_ids(parts: &[TemplatePart]) -> bool {
    match parts {
        [TemplatePart::Literal(start, _), _] => is_ignored_start(start),
        _ => parts.len() == 1,
    }
}

impl Evaluation<'_> {
    /// The sources of an argument or of nested blocks. `path` can continue in them: `metadata.name`.
    pub(crate) fn find_sources(&self, resource: &BlockInstance, path: &str) -> ValueSources {
        let mut search = SourceSearch {
            evaluation: self,
            found: ValueSources::default(),
            steps: 0,
            active: Vec::new(),
        };
        let (name, rest) = path.split_once('.').unwrap_or((path, ""));
        let block = resource.block;
        let mut is_complete = block.is_complete();
        if let Some(argument) = block.attribute(name) {
            let context = SourceContext::in_block(resource, argument.file);
            is_complete &= search.follow(context, &argument.value, &[]).is_some();
        } else {
            for (file, nested) in block
                .blocks(name)
                .into_iter()
                .chain(block.dynamic_blocks(name))
            {
                let context = SourceContext::in_block(resource, file);
                let result = match nested.body.attribute(rest) {
                    Some(value) => search.add(context, value, &[]),
                    None => search.add_body(context, &nested.body),
                };
                is_complete &= result.is_some();
            }
        }
        if !Limit::SourceSteps.allows(search.steps) {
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

/// The module instance, the file and the block that have an expression.
#[derive(Clone, Copy)]
struct SourceContext<'a> {
    module: InstanceId,
    file: &'a ConfigFile,
    block: Option<&'a BlockInstance<'a>>,
}

impl<'a> SourceContext<'a> {
    fn in_block(block: &'a BlockInstance<'a>, file: &'a ConfigFile) -> Self {
        Self {
            module: block.module_instance,
            file,
            block: Some(block),
        }
    }
}

/// Its methods return `None` if they meet another source. Their `path` has the keys that the
/// enclosing expressions select: it is `[id]` for the local in `local.network.id`.
struct SourceSearch<'a> {
    evaluation: &'a Evaluation<'a>,
    found: ValueSources,
    steps: usize,
    /// The expressions on the way to the current one, each with its module instance.
    active: Vec<(InstanceId, *const Expression)>,
}

impl SourceSearch<'_> {
    fn evaluate(&self, context: SourceContext, expression: &Expression) -> Value {
        let repetition = context
            .block
            .map_or(&Repetition::Single, |block| &block.repetition);
        self.evaluation
            .evaluate_expression(context.module, repetition, context.file, expression)
    }

    fn take_step(&mut self) -> Option<()> {
        self.steps += 1;
        Limit::SourceSteps.allows(self.steps).then_some(())
    }

    fn add(
        &mut self,
        context: SourceContext,
        expression: &Expression,
        path: &[InstanceKey],
    ) -> Option<()> {
        let value = self.evaluate(context, expression);
        if value.is_wholly_known() {
            self.found.known.push(value);
            return Some(());
        }
        let key = (context.module, std::ptr::from_ref(expression));
        if self.active.contains(&key) {
            // Terraform refuses a cycle, so it must not look like a limit.
            return None;
        }
        self.active.push(key);
        let result = self.follow(context, expression, path);
        self.active.pop();
        result
    }

    fn add_body(&mut self, context: SourceContext, body: &Body) -> Option<()> {
        let values = body.attributes.iter().map(|attribute| &*attribute.value);
        let mut result = self.add_all(context, values, &[]);
        for block in &body.blocks {
            result = self.add_body(context, &block.body).and(result);
        }
        result
    }

    fn add_all<'e>(
        &mut self,
        context: SourceContext,
        expressions: impl IntoIterator<Item = &'e Expression>,
        path: &[InstanceKey],
    ) -> Option<()> {
        let mut result = Some(());
        for expression in expressions {
            result = self.add(context, expression, path).and(result);
        }
        result
    }

    fn add_definition(
        &mut self,
        module: InstanceId,
        definition: Argument,
        path: &[InstanceKey],
    ) -> Option<()> {
        let context = SourceContext {
            module,
            file: definition.file,
            block: None,
        };
        self.add(context, &definition.value, path)
    }

    fn add_argument(
        &mut self,
        block: &BlockInstance,
        name: &str,
        path: &[InstanceKey],
    ) -> Option<()> {
        let argument = block.block.attribute(name)?;
        self.add(
            SourceContext::in_block(block, argument.file),
            &argument.value,
            path,
        )
    }

    fn follow(
        &mut self,
        context: SourceContext,
        expression: &Expression,
        path: &[InstanceKey],
    ) -> Option<()> {
        self.take_step()?;
        let below = |key| [&[key][..], path].concat();
        match &expression.kind {
            ExpressionKind::Variable(root) => return self.follow_reference(context, root, path),
            ExpressionKind::Parenthesis(inner) => return self.follow(context, inner, path),
            ExpressionKind::Attribute(source, name) => {
                return self.follow(
                    context,
                    source,
                    &below(InstanceKey::Name(name.text.as_str().into())),
                );
            }
            ExpressionKind::Index(source, key) => {
                let key = match self.evaluate(context, key).data {
                    ValueData::Text(name) => InstanceKey::Name((*name).into()),
                    ValueData::Number(index) => InstanceKey::Index(index.as_integer()?),
                    // An unknown key may select any element.
                    _ => return self.add(context, source, &[]).and(None),
                };
                return self.follow(context, source, &below(key));
            }
            ExpressionKind::Splat(splat) => {
                let ExpressionKind::Attribute(element, name) = &splat.each.kind else {
                    return None;
                };
                let is_plain = matches!(element.kind, ExpressionKind::Element);
                let path = is_plain.then(|| [InstanceKey::Name(name.text.as_str().into())])?;
                return self.follow(context, &splat.source, &path);
            }
            ExpressionKind::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                let Some(is_true) = self.evaluate(context, condition).as_bool() else {
                    return self.add_all(context, [then, otherwise], path).and(None);
                };
                return self.add(context, if is_true { then } else { otherwise }, path);
            }
            ExpressionKind::Object(entries) => {
                if let [InstanceKey::Name(name), rest @ ..] = path {
                    let mut entries = entries.iter();
                    let entry = entries.rfind(|entry| {
                        entry
                            .key
                            .literal()
                            .is_some_and(|(key, _)| key == name.as_str())
                    })?;
                    return self.add(context, &entry.value, rest);
                }
            }
            ExpressionKind::Tuple(_) => {}
            ExpressionKind::Call(call)
                if COPYING_FUNCTIONS
                    .split(' ')
                    .any(|name| name == call.name.text) => {}
            ExpressionKind::Template(template) if keeps_ids(&template.parts) => {}
            _ => {
                let mut hasher = FxHasher::with_seed(self.found.transforming_code as usize);
                let code = context.file.source().slice(expression.span);
                code.split_ascii_whitespace()
                    .for_each(|word| hasher.write(word.as_bytes()));
                self.found.transforming_code = hasher.finish();
                self.found.is_transformed = true;
            }
        }
        // The keys now select from a result, and no longer from a source.
        self.found.is_transformed |= matches!(path, [InstanceKey::Name(_), ..]);
        let count = self.found.attributes.len();
        self.add_all(context, expression.children(), &[])?;
        // If all its parts are known, the expression itself is the source, as in `timestamp()`.
        (self.found.attributes.len() > count).then_some(())
    }

    fn follow_reference(
        &mut self,
        context: SourceContext,
        root: &str,
        path: &[InstanceKey],
    ) -> Option<()> {
        let (evaluation, instance) = (self.evaluation, context.module);
        let module = &evaluation.tree.nodes()[evaluation.module_node(instance)].module;
        let (name, rest) = split_name(path)?;
        match root {
            "local" => self.add_definition(instance, module.local(name)?, rest),
            "var" => self.add_argument(&evaluation.calling_block(instance)?, name, rest),
            "each" => {
                let block = context.block?;
                let elements = block.block.attribute("for_each")?;
                let Some(key) = block.repetition.key() else {
                    return self.add_definition(instance, elements, &[]).and(None);
                };
                let path = [std::slice::from_ref(key), rest].concat();
                self.add_definition(instance, elements, &path)
            }
            "module" => self.follow_output(instance, module.calls.get(name)?, rest),
            "data" => {
                let (label, rest) = split_name(rest)?;
                self.add_attribute(instance, module.resource(Mode::Data, name, label)?, rest)
            }
            _ => self.add_attribute(instance, module.resource(Mode::Managed, root, name)?, rest),
        }
    }

    fn follow_output(
        &mut self,
        caller: InstanceId,
        call: &MergedBlock,
        path: &[InstanceKey],
    ) -> Option<()> {
        let (evaluation, name) = (self.evaluation, call.base().block().label()?);
        let called = &evaluation.tree.nodes()[evaluation.called_node(caller, name)?];
        if called.is_outdated {
            return None;
        }
        let (keys, path) = self.select_instances(caller, call, path)?;
        let (output, rest) = split_name(path)?;
        for key in keys {
            let instance = evaluation.called_instance(caller, &(name.into(), key))?;
            self.add_definition(
                instance,
                called.module.outputs.get(output)?.attribute("value")?,
                rest,
            )?;
        }
        Some(())
    }

    fn add_attribute(
        &mut self,
        module: InstanceId,
        block: &MergedBlock,
        path: &[InstanceKey],
    ) -> Option<()> {
        let (keys, path) = self.select_instances(module, block, path)?;
        for key in keys {
            self.take_step()?;
            let resource = self.evaluation.block_instance(module, block, &key);
            let source = SourceAttribute {
                address: self.evaluation.instance_address(&resource)?,
                path: path.to_vec(),
            };
            match split_name(path) {
                Some(("output", rest)) if source.address.resource_type == "terraform_data" => {
                    self.add_argument(&resource, "input", rest)?;
                }
                Some((name, rest)) if !source.names_object() && block.attribute(name).is_some() => {
                    self.add_argument(&resource, name, rest)?;
                }
                _ => self.found.attributes.push(source),
            }
        }
        Some(())
    }

    /// The keys of the instances that a path selects, and the rest of the path.
    fn select_instances<'p>(
        &mut self,
        module: InstanceId,
        block: &MergedBlock,
        path: &'p [InstanceKey],
    ) -> Option<(Vec<Option<InstanceKey>>, &'p [InstanceKey])> {
        if !is_repeated(block) {
            return Some((vec![None], path));
        }
        // After a splat, the path has an attribute in place of the index.
        if let [key, rest @ ..] = path
            && matches!(key, InstanceKey::Index(_)) == block.attribute("count").is_some()
        {
            return Some((vec![Some(key.clone())], rest));
        }
        let BlockInstances::Known(known) = self.evaluation.block_instances(module, block) else {
            return None;
        };
        if !Limit::SourceSteps.allows(known.all.len()) {
            self.steps += known.all.len();
            return None;
        }
        Some((known.all.iter().map(|it| it.key().cloned()).collect(), path))
    }
}

fn split_name(path: &[InstanceKey]) -> Option<(&str, &[InstanceKey])> {
    match path {
        [InstanceKey::Name(name), rest @ ..] => Some((name, rest)),
        _ => None,
    }
}
