//! Finds the references in a module.

use std::sync::Arc;

use compact_str::CompactString;
use memchr::memmem::{Finder, find_iter};
use parking_lot::Mutex;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::base::text::Span;
use crate::identity::Mode;
use crate::language::eval::Location;
use crate::language::syntax::{Body, Expression, ExpressionKind};

use super::{BlockRef, Module};

/// A reference to a managed resource.
#[derive(Clone, Debug)]
pub(crate) struct ResourceReference {
    /// The type and the name of the resource.
    pub location: Location,
    /// What it refers to.
    pub part: ReferencedPart,
}

/// The part of a resource that a reference uses.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ReferencedPart {
    /// None: the reference is in `depends_on`, or only counts the instances.
    Nothing,
    /// One attribute.
    Attribute(Box<str>),
    /// Any attribute, or the planned changes of the resource.
    Everything,
}

/// The references to the resources of one type, by their name.
type ReferencesByName = FxHashMap<Box<str>, Vec<ResourceReference>>;

/// The references in a module, by resource type. A type is added when a fix first needs it.
#[derive(Default, Debug)]
pub(super) struct ReferenceIndex(Mutex<FxHashMap<Box<str>, Option<ReferencesByName>>>);

/// The first two names of the references that can take effect, such as `var` and `region`.
#[derive(Default, Debug)]
pub(crate) struct UsedNames(FxHashSet<(CompactString, CompactString)>);

impl UsedNames {
    pub(crate) fn contains(&self, root: &str, name: &str) -> bool {
        self.0.contains(&(root.into(), name.into()))
    }
}

impl Module {
    /// The references of all blocks. Those in a local count only if a block uses that local.
    pub(crate) fn used_names(&self) -> &UsedNames {
        self.used_names.get_or_init(|| self.find_used_names())
    }

    /// Like [`Self::used_names`] for one local. Usually, the first block that names it decides.
    pub(super) fn uses_local(&self, name: &str) -> bool {
        let reference = format!("local.{name}");
        let first_block = self.files.iter().find_map(|file| {
            let offsets = find_iter(file.source().text().as_bytes(), &reference);
            let mut blocks = offsets.filter_map(|offset| file.block_at(offset as u32));
            Some(file.body(blocks.find(|block| block.keyword != "locals")?.id))
        });
        let mut values = Vec::new();
        first_block.inspect(|body| add_values(body, &mut values));
        let mut is_local = |root: &str, used: &str| (root, used) == ("local", name);
        values.iter().any(|it| has_reference(it, &mut is_local))
            || self.used_names().contains("local", name)
    }

    fn find_used_names(&self) -> UsedNames {
        let mut values = Vec::new();
        for file in &self.files {
            for block in file.blocks().filter(|block| block.keyword != "locals") {
                add_values(&file.parse_body_uncached(block.id), &mut values);
            }
        }
        let mut used = UsedNames::default();
        while let Some(value) = values.pop() {
            has_reference(&value, &mut |root, name| {
                if used.0.insert((root.into(), name.into())) && root == "local" {
                    values.extend(self.local(name).map(|local| local.value));
                }
                false
            });
        }
        used
    }

    /// Whether a `data` or `module` block has a module call in its `depends_on`.
    pub(crate) fn data_may_wait_for_call(&self, call: &str) -> bool {
        let blocks = self
            .data_sources()
            .map(|(_, block)| block)
            .chain(self.calls.blocks());
        let mut lists = blocks.filter_map(|it| it.attribute("depends_on"));
        // In JSON, the entries are strings.
        lists.any(|list| {
            list.file.syntax().is_none()
                || has_reference(&list.value, &mut |root, name| {
                    root == "module" && name == call
                })
        })
    }

    /// Whether an expression of this module refers directly to a managed resource.
    pub(crate) fn refers_to_resource(&self, expression: &Expression) -> bool {
        has_reference(expression, &mut |root, name| {
            self.resource(Mode::Managed, root, name).is_some()
        })
    }

    /// The references to a resource or a module call from other blocks. Addresses in `moved`,
    /// `removed` and `import` blocks are no references. `None` if there may be more: in JSON, or in
    /// text that was not read.
    pub(crate) fn references_to(&self, resource: &BlockRef) -> Option<Vec<ResourceReference>> {
        let (resource_type, name) = match resource.resource() {
            Some((_, resource_type, name)) => (resource_type, name),
            None => (resource.block().keyword, resource.block().label()?),
        };
        let mut index = self.reference_index.0.lock();
        let by_name = index
            .entry(resource_type.into())
            .or_insert_with(|| self.find_references(resource_type));
        let own = Location::new(&resource.file.path, resource.block().span);
        let is_own = |it: &Location| it.path == own.path && own.span.contains(it.span);
        let references = by_name.as_ref()?.get(name).into_iter().flatten();
        Some(
            references
                .filter(|it| !is_own(&it.location))
                .cloned()
                .collect(),
        )
    }

    fn find_references(&self, resource_type: &str) -> Option<ReferencesByName> {
        let mut references = ReferencesByName::default();
        let files = self.files.iter();
        let type_finder = Finder::new(resource_type);
        let has_type = |text: &str| type_finder.find(text.as_bytes()).is_some();
        for file in files.filter(|file| has_type(file.source().text())) {
            if file.syntax().is_none() || !file.syntax_errors().is_empty() {
                return None;
            }
            let mut finder = ReferenceFinder {
                resource_type,
                found: Vec::new(),
            };
            for block in file.blocks() {
                if has_type(file.source().slice(block.header.end..block.span.end)) {
                    finder.visit_body(block.keyword, &file.parse_body_uncached(block.id));
                }
            }
            for (name, span, part) in finder.found {
                let location = Location::new(&file.path, span);
                let reference = ResourceReference { location, part };
                references.entry(name).or_default().push(reference);
            }
        }
        self.missing_files.is_none().then_some(references)
    }
}

fn add_values(body: &Body, values: &mut Vec<Arc<Expression>>) {
    values.extend(body.attributes.iter().map(|it| it.value.clone()));
    for block in &body.blocks {
        add_values(&block.body, values);
    }
}

/// Whether `matches` accepts the first two names of any reference in an expression.
fn has_reference(expression: &Expression, matches: &mut dyn FnMut(&str, &str) -> bool) -> bool {
    if let ExpressionKind::Attribute(source, name) = &expression.kind
        && let ExpressionKind::Variable(root) = &source.kind
    {
        return matches(root, &name.text);
    }
    expression
        .children()
        .into_iter()
        .any(|it| has_reference(it, matches))
}

struct ReferenceFinder<'a> {
    resource_type: &'a str,
    /// The name of each resource, the span of the reference, and the part that it uses.
    found: Vec<(Box<str>, Span, ReferencedPart)>,
}

impl ReferenceFinder<'_> {
    fn visit_body(&mut self, keyword: &str, body: &Body) {
        for attribute in &body.attributes {
            let fixed_part = match (keyword, &*attribute.name.text) {
                ("moved" | "removed" | "import", "from" | "to") => continue,
                (_, "depends_on") => Some(ReferencedPart::Nothing),
                ("lifecycle", "replace_triggered_by") => Some(ReferencedPart::Everything),
                _ => None,
            };
            let first = self.found.len();
            self.visit(&attribute.value, ReferencedPart::Everything);
            if let Some(fixed_part) = fixed_part {
                for (.., part) in &mut self.found[first..] {
                    part.clone_from(&fixed_part);
                }
            }
        }
        for block in &body.blocks {
            self.visit_body(&block.keyword.text, &block.body);
        }
    }

    /// `used` is the part of the value that the enclosing expression uses.
    fn visit(&mut self, expression: &Expression, used: ReferencedPart) {
        match &expression.kind {
            ExpressionKind::Attribute(source, name) => match &source.kind {
                ExpressionKind::Variable(root) if **root == *self.resource_type => {
                    self.found
                        .push((name.text.as_str().into(), expression.span, used));
                }
                _ => self.visit(source, ReferencedPart::Attribute(name.text.as_str().into())),
            },
            ExpressionKind::Index(source, key) => {
                self.visit(source, used);
                self.visit(key, ReferencedPart::Everything);
            }
            ExpressionKind::Splat(splat) => {
                self.visit(&splat.source, part_of_element(&splat.each));
                self.visit(&splat.each, ReferencedPart::Everything);
            }
            ExpressionKind::Call(call) if *call.name.text == *"length" => {
                for argument in &call.arguments {
                    self.visit(argument, ReferencedPart::Nothing);
                }
            }
            _ => {
                for child in expression.children() {
                    self.visit(child, ReferencedPart::Everything);
                }
            }
        }
    }
}

/// The part of each element that a splat uses.
fn part_of_element(each: &Expression) -> ReferencedPart {
    match &each.kind {
        ExpressionKind::Attribute(source, name)
            if matches!(source.kind, ExpressionKind::Element) =>
        {
            ReferencedPart::Attribute(name.text.as_str().into())
        }
        ExpressionKind::Attribute(source, _) | ExpressionKind::Index(source, _) => {
            part_of_element(source)
        }
        _ => ReferencedPart::Everything,
    }
}
