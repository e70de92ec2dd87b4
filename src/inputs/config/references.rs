//! Finds where a module refers to a variable, local value, resource or module call, without
//! evaluating anything. Callers use this to tell whether a variable is used at all, or whether a
//! quick fix can remove a block without breaking references to it.
//!
//! References are grouped by their *root*, the first name in the address: `var` in `var.region`, or
//! `aws_vpc` in `aws_vpc.main.id`. Each root is indexed on first use, and blocks whose text doesn't
//! contain it are skipped.

use std::ptr;
use std::sync::Arc;

use compact_str::{CompactString, format_compact};
use gantrycd_identity::Mode;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, SyntaxPath};
use memchr::memmem::{Finder, find_iter};
use parking_lot::Mutex;
use rustc_hash::{FxHashMap, FxHashSet};

use super::{BlockRef, ConfigFile, Module};

/// One occurrence of a reference such as `var.region` or `aws_vpc.main.id`.
#[derive(Clone, Debug)]
pub struct ModuleReference {
    /// Where the target's address is written: just the `aws_vpc.main` in `aws_vpc.main.id`.
    pub location: Location,
    pub part: ReferencedPart,
    /// The local value whose definition contains the reference, if it is in a `locals` block.
    local: Option<CompactString>,
}

/// How much of its target a reference uses.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReferencedPart {
    /// No attribute is used, because the reference is in `depends_on` or is passed to `length`.
    Nothing,
    /// Only this attribute is used.
    Attribute(Box<str>),
    /// Any attribute may be used, or the reference is in `replace_triggered_by`, which reacts to
    /// the target's planned changes.
    Everything,
}

/// A module's references, grouped by root (first name). Each root is indexed when a query first
/// needs it, so most blocks are never parsed.
#[derive(Default, Debug)]
pub(super) struct ReferenceTable(Mutex<FxHashMap<CompactString, Arc<RootReferences>>>);

/// All references that start with one root, such as `var`.
#[derive(Default, Debug)]
struct RootReferences {
    /// The references keyed by the rest of the target's address, such as `region` for `var.region`
    /// or `aws_vpc.main` for `data.aws_vpc.main`.
    by_name: FxHashMap<CompactString, Vec<ModuleReference>>,
    /// Whether some references may have been missed, because a file is missing, has a syntax error,
    /// or is JSON, where `depends_on` entries are plain strings.
    may_have_more: bool,
}

impl Module {
    /// Whether a block other than `locals` refers to `root.name`, either directly or through local
    /// values.
    pub fn uses(&self, root: &str, name: &str) -> bool {
        self.references(root).get(name).iter().any(|reference| {
            (reference.local.as_ref()).is_none_or(|local| self.used_locals().contains(local))
        })
    }

    /// Returns the locations of the references outside `locals` blocks that depend on `root.name`,
    /// either directly or through local values.
    pub fn find_final_uses(&self, root: &str, name: &str) -> Vec<Location> {
        let mut uses = Vec::new();
        let mut seen = FxHashSet::default();
        let mut pending = self.references(root).get(name).to_vec();
        while let Some(reference) = pending.pop() {
            match reference.local {
                None => uses.push(reference.location),
                Some(local) if seen.insert(local.clone()) => {
                    pending.extend_from_slice(self.references("local").get(&local));
                }
                Some(_) => {}
            }
        }
        uses
    }

    /// Like [`Self::uses`] for `local.<name>`, but usually faster, because the first block whose
    /// text mentions the local value tends to settle it.
    pub(super) fn uses_local(&self, name: &str) -> bool {
        let reference = format!("local.{name}");
        let mut first = RootReferences::default();
        for file in &self.files {
            let offsets = find_iter(file.source().text().as_bytes(), &reference);
            let mut blocks = offsets.filter_map(|offset| file.block_at(offset as u32));
            if let Some(block) = blocks.find(|block| block.keyword != "locals") {
                first.add_block("local", file, block.keyword, &file.body(block.id));
                break;
            }
        }
        !first.get(name).is_empty() || self.uses("local", name)
    }

    fn used_locals(&self) -> &FxHashSet<CompactString> {
        self.used_locals.get_or_init(|| {
            let locals = self.references("local");
            let mut by_user = FxHashMap::<_, Vec<_>>::default();
            for (name, references) in &locals.by_name {
                for reference in references {
                    by_user
                        .entry(reference.local.as_ref())
                        .or_default()
                        .push(name);
                }
            }
            let mut used = FxHashSet::default();
            let mut pending = by_user.remove(&None).unwrap_or_default();
            while let Some(name) = pending.pop() {
                used.insert(name.clone());
                pending.extend(by_user.remove(&Some(name)).unwrap_or_default());
            }
            used
        })
    }

    /// Whether a `data` or `module` block may list `module.<call>` in its `depends_on`.
    pub(crate) fn data_or_module_depends_on_call(&self, call: &str) -> bool {
        let blocks = self
            .data_sources()
            .map(|(_, block)| block)
            .chain(self.calls.blocks());
        let mut lists = blocks.filter_map(|it| it.attribute("depends_on"));
        // In JSON the entries are plain strings, so assume a match.
        lists.any(|list| {
            list.file.syntax().is_none()
                || has_reference(&list.value, &mut |root, name| {
                    root == "module" && name == call
                })
        })
    }

    /// Whether `expression` refers directly to one of this module's managed resources.
    pub fn refers_to_resource(&self, expression: &Expression) -> bool {
        has_reference(expression, &mut |root, name| {
            self.resource(Mode::Managed, root, name).is_some()
        })
    }

    /// Whether `expression` refers directly to one of this module's managed resources or module
    /// calls.
    pub fn refers_to_resource_or_call(&self, expression: &Expression) -> bool {
        self.refers_to_resource(expression)
            || has_reference(expression, &mut |root, name| {
                root == "module" && self.calls.get(name).is_some()
            })
    }

    /// Returns the references from other blocks to `block`, which is a resource, data source or
    /// module call. Returns `None` if the list may be incomplete.
    pub fn references_to(&self, block: &BlockRef) -> Option<Vec<ModuleReference>> {
        let (root, name) = match block.resource() {
            Some((Mode::Managed, resource_type, name)) => (resource_type, name.into()),
            Some((_, kind, name)) => (block.block().keyword, format_compact!("{kind}.{name}")),
            None => (block.block().keyword, block.block().label()?.into()),
        };
        let references = self.references(root);
        if references.may_have_more {
            return None;
        }
        let own = Location::new(&block.file.path, block.block().span);
        let is_own = |it: &Location| it.path == own.path && own.span.contains(it.span);
        let all = references.get(&name).iter();
        Some(all.filter(|it| !is_own(&it.location)).cloned().collect())
    }

    fn references(&self, root: &str) -> Arc<RootReferences> {
        let mut table = self.reference_table.0.lock();
        let entry = table.entry(root.into());
        Arc::clone(entry.or_insert_with(|| self.find_references(root).into()))
    }

    fn find_references(&self, root: &str) -> RootReferences {
        let mut found = RootReferences::default();
        let finder = Finder::new(root);
        let has_root = |text: &str| finder.find(text.as_bytes()).is_some();
        for file in self.files.iter().filter(|it| has_root(it.source().text())) {
            let is_json = file.syntax().is_none();
            found.may_have_more |= is_json || !file.syntax_errors().is_empty();
            for block in file.blocks() {
                if is_json || has_root(file.source().slice(block.header.end..block.span.end)) {
                    found.add_block(
                        root,
                        file,
                        block.keyword,
                        &file.parse_body_uncached(block.id),
                    );
                }
            }
        }
        found.may_have_more |= self.missing_files.is_some();
        found
    }
}

impl RootReferences {
    fn get(&self, name: &str) -> &[ModuleReference] {
        self.by_name.get(name).map_or(&[], Vec::as_slice)
    }

    fn add_block(&mut self, root: &str, file: &ConfigFile, keyword: &str, body: &Body) {
        let length = if matches!(root, "data" | "ephemeral") {
            3
        } else {
            2
        };
        for mut path in body.find_variables(root) {
            let names = path.reference_names().unwrap_or_default();
            let name = match names.get(1..length) {
                Some([(name, _)]) => CompactString::new(name),
                Some([(kind, _), (name, _)]) => format_compact!("{kind}.{name}"),
                _ => continue,
            };
            for _ in 1..length {
                path.leave();
            }
            let argument = &path.attribute.name.text;
            let location = Location::new(&file.path, path.expression.span);
            let part = match (keyword, &**argument) {
                // These arguments are addresses rather than values, and only their instance keys
                // are evaluated.
                ("moved" | "removed" | "import", "from" | "to")
                    if !matches!(root, "var" | "local") =>
                {
                    continue;
                }
                (_, "depends_on") => ReferencedPart::Nothing,
                (_, "replace_triggered_by") => ReferencedPart::Everything,
                _ => find_used_part(path),
            };
            let local = (keyword == "locals").then(|| argument.clone());
            self.by_name.entry(name).or_default().push(ModuleReference {
                location,
                part,
                local,
            });
        }
    }
}

/// Whether `matches` accepts the first two names of any reference in `expression`.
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

/// Walks outward from a reference to find which attribute it reads. If the whole value is passed
/// on, any part of it may be used.
fn find_used_part(mut path: SyntaxPath) -> ReferencedPart {
    while let Some(inner) = path.leave() {
        match &path.expression.kind {
            ExpressionKind::Index(source, _) if ptr::eq(&**source, inner) => {}
            ExpressionKind::Attribute(_, name) => {
                return ReferencedPart::Attribute(name.text.as_str().into());
            }
            ExpressionKind::Splat(splat) if ptr::eq(&splat.source, inner) => {
                return part_of_element(&splat.each);
            }
            ExpressionKind::Call(call) if call.name.text == "length" => {
                return ReferencedPart::Nothing;
            }
            _ => break,
        }
    }
    ReferencedPart::Everything
}

/// Returns the part of each element that a splat expression reads, such as `id` in
/// `aws_subnet.a[*].id`.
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
