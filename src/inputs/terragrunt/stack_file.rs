//! Reads `terragrunt.stack.hcl`, as if `terragrunt stack generate` had copied its units.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_base::files::{file_name, normalize};
use gantrycd_base::limits::Limit;
use gantrycd_base::text::Span;
use gantrycd_language::eval::{Location, Value, ValueEntry};
use gantrycd_language::syntax::NestedBlock;

use crate::packages::UnitSource;

use super::context::{Mount, Reads, SharedContext, UnitContext};
use super::file::{STACK_AUTOINCLUDE_FILE, STACK_DIRECTORY, STACK_FILE, UNIT_FILES, label};
use super::output_references::find_output_references;
use super::scope::FileScope;
use super::sections::Sections;
use super::unit::UnitPlacement;

/// A `unit` or `stack` block.
struct Component {
    is_stack: bool,
    name: Box<str>,
    /// The value of `source`.
    location: Location,
    /// `None` if it is unknown.
    source: Option<Arc<str>>,
    /// `None` if it is unknown.
    path: Option<Arc<str>>,
    /// Whether it lies below `.terragrunt-stack`.
    is_hidden: bool,
    /// Whether `enabled` may be false. Terragrunt ignores it unless an experiment is turned on.
    may_be_disabled: bool,
    values: Option<Value>,
    autoinclude: Option<Sections>,
    /// The blocks in the `autoinclude` of a `stack` block.
    added: Vec<Component>,
}

/// The units of a stack file and of all stack files below it.
#[derive(Default)]
pub struct StackContents {
    pub units: Vec<UnitPlacement>,
    /// The directories that are copied, and their copies. Neither are read by themselves.
    pub(super) copied_directories: Vec<Arc<Path>>,
    /// The blocks and files whose units are not known.
    pub(super) unread: Vec<Location>,
    pub(super) reads: Reads,
}

/// A stack file at its position.
struct StackPlacement {
    directory: PathBuf,
    mounts: Vec<Mount>,
    values: Option<Value>,
    added: Vec<Component>,
    may_be_disabled: bool,
}

/// Terragrunt refuses a stack file, or its content is unknown.
struct UnreadStack(Location);

impl StackContents {
    pub fn read(shared: &SharedContext, file: &Arc<Path>) -> Self {
        let mut contents = Self::default();
        let top = StackPlacement {
            directory: file.parent().unwrap_or(file).to_owned(),
            mounts: Vec::new(),
            values: None,
            added: Vec::new(),
            may_be_disabled: false,
        };
        let start = Location::new(file, Span::empty_at(0));
        if let Err(UnreadStack(location)) = contents.add_stack(shared, top, &start) {
            contents.units.clear();
            contents.unread.push(location);
        }
        for unit in &mut contents.units {
            unit.reads = contents.reads.clone();
        }
        contents
    }

    /// Adds the units and the nested stacks of a stack file. `location` is the text that names the
    /// stack file.
    fn add_stack(
        &mut self,
        shared: &SharedContext,
        placement: StackPlacement,
        location: &Location,
    ) -> Result<(), UnreadStack> {
        let mounts = &placement.mounts;
        let added = placement.added;
        let context = &UnitContext::new(shared, &placement.directory, mounts);
        self.unread.extend(locate_include(context));
        let result = read_components(context, placement.values);
        let result = result.ok_or_else(|| UnreadStack(location.clone()));
        let result = result.and_then(|mut components| {
            let is_same =
                |a: &Component, b: &Component| a.is_stack == b.is_stack && a.name == b.name;
            components.retain(|own| !added.iter().any(|added| is_same(own, added)));
            for mut component in components.into_iter().chain(added) {
                component.may_be_disabled |= placement.may_be_disabled;
                self.add_component(context, mounts, component)?;
            }
            Ok(())
        });
        let mut reads = context.take_reads();
        reads.entries.sort_unstable_by_key(Arc::as_ptr);
        reads.entries.dedup_by_key(|entry| Arc::as_ptr(entry));
        self.reads.extend(&reads);
        result
    }

    fn add_component(
        &mut self,
        context: &UnitContext,
        mounts: &[Mount],
        component: Component,
    ) -> Result<(), UnreadStack> {
        let refusal = || UnreadStack(component.location.clone());
        let Some(directory) = component.directory(context.directory) else {
            self.unread.push(component.location);
            return Ok(());
        };
        let mut mounts = mounts.to_vec();
        let source = component.source.as_deref();
        let source = source.map(|it| UnitSource::parse(it, context.directory));
        self.copied_directories.push(directory.as_path().into());
        if let Some(UnitSource::Local(path)) = source {
            let source = context
                .entry(&path)
                .filter(|it| it.exists())
                .ok_or_else(refusal)?;
            self.copied_directories.push(source.path.clone());
            mounts.push(Mount {
                target: directory.clone(),
                source: source.path.clone(),
            });
        } else if component.is_stack {
            self.unread.push(component.location);
            return Ok(());
        }
        if !Limit::ModuleDepth.allows(mounts.len())
            || !Limit::ModuleCalls.allows(self.copied_directories.len() / 2)
        {
            return Err(refusal());
        }
        if component.is_stack {
            let placement = StackPlacement {
                directory,
                mounts,
                values: component.values,
                added: component.added,
                may_be_disabled: component.may_be_disabled,
            };
            return self.add_stack(context.shared, placement, &component.location);
        }
        self.units.push(UnitPlacement {
            directory,
            mounts,
            values: component.values,
            autoinclude: component.autoinclude,
            location: Some(component.location),
            may_be_disabled: component.may_be_disabled,
            reads: Reads::default(),
        });
        Ok(())
    }
}

/// The first `include` of the stack file in the directory of `context`. Its units are not read.
fn locate_include(context: &UnitContext) -> Option<Location> {
    let file = context.shared_file(&context.entry(&context.directory.join(STACK_FILE))?)?;
    Some(file.location(file.body.blocks("include").next()?.header))
}

/// The blocks of the stack file in the directory of `context`. `None` if it cannot be used.
fn read_components(context: &UnitContext, values: Option<Value>) -> Option<Vec<Component>> {
    let file = context.shared_file(&context.entry(&context.directory.join(STACK_FILE))?)?;
    let scope = FileScope::new(context, file.clone(), context.directory, values);
    let blocks = || file.body.blocks.iter().filter(|block| is_component(block));
    let has_expansion = blocks().any(|it| it.body.blocks("expansion").next().is_some());
    let autoinclude = context.find_file(context.directory, STACK_AUTOINCLUDE_FILE);
    if file.has_errors || has_expansion || autoinclude.is_some() {
        return None;
    }
    let by_name = |keyword: &str| {
        let entries = file.body.blocks(keyword).map(|block| {
            let directory = Component::locate(&scope, block).directory(context.directory);
            let path = directory.map_or_else(Value::unknown, |it| Value::path(&it));
            let attributes = Value::partial(vec![ValueEntry::new("path", path)], true);
            ValueEntry::new(label(block), attributes)
        });
        ValueEntry::new(keyword, Value::object(entries.collect()))
    };
    let components = Value::object(vec![by_name("unit"), by_name("stack")]);
    scope.components.get_or_init(|| components);
    scope.inspect();
    let components = blocks()
        .map(|block| Component::read(&scope, block))
        .collect();
    Some(if scope.is_template() {
        Vec::new()
    } else {
        components
    })
}

/// The directories of the units of a stack file, by label. `None` for a nested stack, and for an
/// unknown path.
pub(super) type StackMembers = BTreeMap<Box<str>, Option<Arc<Path>>>;

/// The blocks of the stack file that the path of a dependency names. `None` if it names a unit, or
/// if the blocks are not known.
pub(super) fn find_stack_members(reader: &UnitContext, path: &Path) -> Option<StackMembers> {
    if !reader.shared.has_stack_files() {
        return None;
    }
    let has_file = |name: &str| reader.find_file(path, name).is_some();
    let directory = if file_name(path) == STACK_FILE {
        path.parent()?
    } else {
        (has_file(STACK_FILE) && !UNIT_FILES.into_iter().any(has_file)).then_some(path)?
    };
    let context = reader.with_directory(directory);
    let components = read_components(&context, None);
    reader.add_entries(context.take_reads());
    let mut components = components.filter(|it| !it.is_empty())?;
    // A unit replaces a stack with its label.
    components.sort_by_key(|component| !component.is_stack);
    let members = components.into_iter().map(|component| {
        let unit = if component.is_stack {
            None
        } else {
            component.directory(directory)
        };
        (component.name, unit.map(Arc::from))
    });
    Some(members.collect())
}

fn is_component(block: &NestedBlock) -> bool {
    matches!(&*block.keyword.text, "unit" | "stack")
}

impl Component {
    /// Evaluates only the arguments that decide its position.
    fn locate(scope: &FileScope, block: &NestedBlock) -> Self {
        let body = &block.body;
        let is_beside = scope.attribute(body, "no_dot_terragrunt_stack");
        let is_beside = is_beside.map_or(Some(false), |it| it.as_bool());
        let path = is_beside.and(scope.attribute(body, "path"));
        let span = body.attribute("source").map(|it| it.text_span());
        Self {
            is_stack: *block.keyword.text == *"stack",
            name: label(block).into(),
            location: scope.file.location(span.unwrap_or(block.header)),
            source: None,
            path: path.and_then(|it| it.to_visible_text()),
            is_hidden: is_beside == Some(false),
            may_be_disabled: false,
            values: None,
            autoinclude: None,
            added: Vec::new(),
        }
    }

    fn read(scope: &FileScope, block: &NestedBlock) -> Self {
        let autoinclude = block.body.blocks("autoinclude").next().map(|it| &it.body);
        let nested = autoinclude.iter().flat_map(|body| &body.blocks);
        let source = scope.attribute(&block.body, "source");
        let enabled = scope.attribute(&block.body, "enabled");
        Self {
            source: source.and_then(|it| it.to_visible_text()),
            may_be_disabled: enabled.is_some_and(|it| it.as_bool() != Some(true)),
            values: scope.attribute(&block.body, "values"),
            added: nested
                .filter(|it| is_component(it))
                .map(|it| Self::read(scope, it))
                .collect(),
            autoinclude: autoinclude.map(|body| {
                let sections = Sections::read(scope, body);
                Sections {
                    output_references: find_output_references(scope, body),
                    ..sections
                }
            }),
            ..Self::locate(scope, block)
        }
    }

    /// The directory of its copy, if the stack file lies in `parent`. Terragrunt refuses a path
    /// that leads elsewhere.
    fn directory(&self, parent: &Path) -> Option<PathBuf> {
        let hidden = if self.is_hidden { STACK_DIRECTORY } else { "" };
        let directory = normalize(&parent.join(hidden).join(&**self.path.as_ref()?));
        (directory.starts_with(parent) && directory != parent).then_some(directory)
    }
}
