//! Works out what the user wants to rename, and which module declares it.
//!
//! The cursor can be on the declaration, on a reference or address, on a key that sets a variable
//! (in a `module` block, a variable file or Terragrunt `inputs`), or on a read of an output. In the
//! last two cases, the name usually belongs to a different module than the file being edited.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use compact_str::CompactString;
use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::{ConfigFile, is_variables_file};
use gantrycd_inputs::project::{StackId, StateAddress, is_module_file};
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Expression, ExpressionKind, SyntaxPath};
use gantrycd_views::ide::{ArgumentKind, Namespace, list_declarations, reads_at};

use super::RESERVED_VARIABLES;
use super::code_index::{Code, CodeIndex};
use super::root_variables::{InputKeys, module_above};
use super::selections::{Route, find_selections, written_keys};

/// The declared name that a rename applies to.
pub(super) struct RenamedSymbol {
    pub home: SymbolHome,
    pub namespace: Namespace,
    pub name: CompactString,
    /// The occurrence of the name under the cursor.
    pub location: Location,
}

/// Where a name is declared. `UnreadModule` means a module whose source isn't available locally or
/// can't be determined.
pub(super) enum SymbolHome {
    Module(PathBuf),
    TerragruntFile(Arc<ConfigFile>),
    UnreadModule,
}

impl From<Option<PathBuf>> for SymbolHome {
    fn from(directory: Option<PathBuf>) -> Self {
        directory.map_or(Self::UnreadModule, Self::Module)
    }
}

pub(super) fn find_symbol(index: &CodeIndex, path: &Path, offset: u32) -> Option<RenamedSymbol> {
    let file = index.snapshot.file(index.snapshot.used_path(path))?;
    let code = &index.read(file);
    let finder = SymbolFinder {
        index,
        file,
        code,
        offset,
    };
    finder.find_declaration().or_else(|| {
        let path = code.body.path_at(offset)?;
        (finder.find_reference(&path)).or_else(|| finder.find_input_or_output(&path))
    })
}

struct SymbolFinder<'a> {
    index: &'a CodeIndex<'a>,
    file: &'a Arc<ConfigFile>,
    code: &'a Code<'a>,
    offset: u32,
}

impl SymbolFinder<'_> {
    fn symbol(
        &self,
        home: SymbolHome,
        namespace: Namespace,
        (name, span): (&str, Span),
    ) -> RenamedSymbol {
        RenamedSymbol {
            home,
            namespace,
            name: name.into(),
            location: self.code.location(span),
        }
    }

    fn is_module_code(&self) -> bool {
        is_module_file(&self.file.path) || self.code.is_test()
    }

    /// Returns the module that the block at the cursor belongs to, or `None` outside module and
    /// test files.
    fn module(&self) -> Option<PathBuf> {
        let block = self
            .code
            .body
            .blocks
            .iter()
            .rfind(|it| it.header.start <= self.offset)?;
        self.is_module_code()
            .then(|| self.index.module_of_block(self.file, block))
    }

    /// Builds the symbol for a name declared in the file's own module, or for a local value in a
    /// Terragrunt file.
    fn own_symbol(&self, namespace: Namespace, name: (&str, Span)) -> Option<RenamedSymbol> {
        let home = match self.module() {
            Some(directory) => SymbolHome::Module(directory),
            None if namespace == Namespace::Local => SymbolHome::TerragruntFile(self.file.clone()),
            None => return None,
        };
        Some(self.symbol(home, namespace, name))
    }

    fn find_declaration(&self) -> Option<RenamedSymbol> {
        let declared = list_declarations(&self.code.body)
            .into_iter()
            .find(|it| it.name.span.touches(self.offset))?;
        self.own_symbol(
            declared.namespace,
            (&declared.name.text, declared.name.span),
        )
    }

    fn find_reference(&self, path: &SyntaxPath) -> Option<RenamedSymbol> {
        match ArgumentKind::at(path) {
            ArgumentKind::Names => None,
            ArgumentKind::Address => {
                let step = self
                    .index
                    .resolve_address(&self.module()?, self.code, path.expression)
                    .pop()?;
                let name = Some((&*step.name, step.location.span))
                    .filter(|it| it.1.touches(self.offset))?;
                Some(self.symbol(SymbolHome::Module(step.directory), step.namespace, name))
            }
            ArgumentKind::Value | ArgumentKind::References => {
                let (namespace, name) = Namespace::split_reference(&path.reference_names()?)?;
                if name.1.touches(self.offset) {
                    self.own_symbol(namespace, name)
                } else {
                    None
                }
            }
        }
    }

    /// Resolves a name that is used from outside its module: a key that sets a variable, or a read
    /// of an output.
    fn find_input_or_output(&self, path: &SyntaxPath) -> Option<RenamedSymbol> {
        let name = name_at(path, self.offset)?;
        let location = self.code.location(name.1);
        if let Some(home) = self.find_variable(path, name.0, &location) {
            return Some(self.symbol(home, Namespace::Variable, name));
        }
        let home = (self.find_module_output(&location).map(SymbolHome::Module))
            .or_else(|| self.find_stack_output(path, &location))?;
        Some(self.symbol(home, Namespace::Output, name))
    }

    fn find_variable(&self, path: &SyntaxPath, name: &str, key: &Location) -> Option<SymbolHome> {
        let is_argument = path.attribute.name.span == key.span;
        let Some(module) = self.module() else {
            let keys = InputKeys::new(self.index, name);
            let stack = self.index.snapshot.stacks.iter_lazy().find(|stack| {
                stack.module().is_some_and(|it| it.variables.contains(name))
                    && keys.of_stack(stack).contains(key)
            });
            let is_variable = is_argument && is_variables_file(file_name(&key.path));
            let above = if is_variable {
                module_above(self.index, &key.path)
            } else {
                None
            };
            let directory = stack.and_then(|it| self.root_module(it.id));
            return directory
                .or(above.map(Path::to_owned))
                .map(SymbolHome::Module);
        };
        match path.keywords()[..] {
            _ if !is_argument || RESERVED_VARIABLES.contains(&name) => None,
            ["module"] => Some(
                self.index
                    .called_directory(&module, &path.blocks[0].labels.first()?.text)
                    .into(),
            ),
            ["variables"] | ["run", "variables"] => Some(SymbolHome::Module(module)),
            _ => None,
        }
    }

    fn find_module_output(&self, name: &Location) -> Option<PathBuf> {
        let selects = |code: &[Code], route: Route| {
            find_selections(code, route)
                .iter()
                .any(|it| it.location == *name)
        };
        let module = self.module()?;
        let code = self.index.readable_code(&module);
        let calls = self
            .index
            .calls(&module)
            .filter(|it| selects(&code, it.route_to_outputs()));
        let runs = self
            .index
            .run_outputs(self.code)
            .into_iter()
            .filter_map(|(module, route)| {
                selects(std::slice::from_ref(self.code), route).then_some(module)
            });
        let mocks = self
            .index
            .mocked_outputs(self.code)
            .into_iter()
            .filter_map(|(module, mock)| has_key(mock, name.span).then_some(module));
        calls
            .map(|call| call.called)
            .chain(runs)
            .chain(mocks)
            .next()
    }

    fn find_stack_output(&self, path: &SyntaxPath, name: &Location) -> Option<SymbolHome> {
        let snapshot = self.index.snapshot;
        let state = if path.attribute.name.text == "mock_outputs"
            && has_key(&path.attribute.value, name.span)
        {
            let label = &path.blocks.last()?.labels.first()?.text;
            let mut dependencies = snapshot
                .units_reading(&name.path)
                .flat_map(|(_, it)| &it.dependencies);
            let dependency = dependencies.find(|it| it.name.as_deref() == Some(label))?;
            Arc::new(StateAddress::Unit(dependency.directory.to_path_buf()))
        } else {
            reads_at(snapshot, self.file, self.offset)
                .into_iter()
                .find(|read| read.location == *name)?
                .state
                .clone()
        };
        let owner = snapshot.state_owners(&state).first();
        Some(owner.and_then(|owner| self.root_module(*owner)).into())
    }

    fn root_module(&self, stack: StackId) -> Option<PathBuf> {
        Some(
            self.index
                .snapshot
                .stacks
                .lazy(stack)
                .module()?
                .directory
                .to_path_buf(),
        )
    }
}

/// Returns the argument name, attribute name, object key or string literal at byte `offset`.
fn name_at<'a>(path: &SyntaxPath<'a>, offset: u32) -> Option<(&'a str, Span)> {
    let attribute = match &path.expression.kind {
        ExpressionKind::Attribute(_, name) => Some(name),
        _ => None,
    };
    let names = attribute
        .into_iter()
        .chain([&path.attribute.name])
        .map(|it| (&*it.text, it.span));
    let keys = path
        .expression
        .entries()
        .iter()
        .filter_map(|it| it.key.literal());
    names
        .chain(keys)
        .chain(path.expression.literal())
        .find(|(_, span)| span.touches(offset))
}

fn has_key(object: &Expression, key: Span) -> bool {
    written_keys(object)
        .iter()
        .flatten()
        .any(|(_, span)| *span == key)
}
