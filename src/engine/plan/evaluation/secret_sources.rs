//! Finds the locals and variables whose values go into a sensitive variable, output or argument.
//!
//! ```hcl
//! locals {
//!   db = { user = "shop", word = "hunter2" }
//! }
//!
//! resource "aws_db_instance" "main" {
//!   identifier = "shop-${var.stage}"
//!   password   = "${var.stage}-${local.db.word}"
//! }
//! ```
//!
//! Terraform hides the value only from `password` on. A hover must hide it at its source too:
//! `local.db` shows `user`, but not `word`.
//!
//! - A **receiver** is an argument that gets a secret, here `password`.
//! - A **path** has the keys that lead to the secret in a value, here `[word]` in `local.db`.
//! - A **piece** is a value that may be only a part of a secret, here `var.stage` and
//!   `local.db.word`. If a piece is an entire variable or local that an ordinary argument uses too,
//!   it stays visible. So `identifier` keeps `var.stage` visible.
//!
//! The search reads the syntax of one module backwards, and evaluates nothing:
//!
//! 1. `SecretSources::new` lists the receivers.
//! 2. `follow` walks the expression of each receiver down to the variables and locals in it.
//! 3. `follow_symbols` records these, and repeats step 2 for the definition of each local.
//!
//! The search ends at a variable. The search of the calling module goes on from there, with the
//! argument for that variable as a receiver.

use std::rc::Rc;
use std::sync::Arc;

use compact_str::CompactString;
use gantrycd_base::text::secrets::holds_secret;
use gantrycd_identity::SensitiveAttributes;
use gantrycd_inputs::config::{Argument, ConfigFile, MergedBlock, Module};
use gantrycd_inputs::project::{ModuleTree, NodeId};
use gantrycd_language::eval::{Location, Value};
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, TemplatePart};
use rustc_hash::{FxHashMap, FxHashSet};

use super::ModuleSymbol;
use super::definitions::named_symbol;

/// The maximum length of a path. A longer path is cut, which hides more. That also ends a cycle
/// such as `a = local.a.b`.
const MAX_KEYS: usize = 4;

/// The functions whose result has the keys of their arguments.
const PASSING_FUNCTIONS: &str =
    "coalesce concat merge nonsensitive sensitive tolist tomap toset tostring trimspace try";

/// The keys that lead to a secret in a value. `None` stands for any key or index, so
/// `local.users[var.name].word` gives `[None, Some("word")]` for `local.users`. An empty path means
/// the entire value.
type SecretPath = Vec<Option<CompactString>>;

/// The result of the search in one module node: the values that a hover must hide.
#[derive(Default)]
pub(super) struct SecretSources {
    /// The paths to hide in each variable and local.
    symbols: FxHashMap<ModuleSymbol, Vec<SecretPath>>,
    /// The symbols that have a whole secret, and not only a piece. The search of the calling module
    /// needs this to go on from a variable.
    whole: FxHashSet<ModuleSymbol>,
    /// The paths to hide in each expression on the way to a receiver. A user can also ask about an
    /// expression, such as one entry of a local.
    expressions: FxHashMap<Location, Vec<SecretPath>>,
}

impl SecretSources {
    /// Lists the receivers of a module, and follows each one to its sources. `sources_of` gives the
    /// result for a called module, which can pass a variable on to a receiver of its own.
    pub(super) fn new(
        tree: &ModuleTree,
        node: NodeId,
        sources_of: &dyn Fn(NodeId) -> Rc<Self>,
    ) -> Self {
        let module = &*tree.nodes()[node].module;
        // Each entry has an argument, the block that gives it `each`, the path, and `is_piece`.
        let mut receivers = Vec::new();
        // An input of a call is a receiver if its variable is sensitive, or reaches a receiver.
        for child in tree.nodes()[node].children() {
            let called = &tree.nodes()[child];
            let inner = sources_of(child);
            let Some((_, call)) = &called.caller else {
                continue;
            };
            for (name, variable) in called.module.variables.iter() {
                let symbol = ModuleSymbol::Variable(name.into());
                let passed_on = inner.symbols.get(&symbol);
                let is_piece = !is_secret(variable) && !inner.whole.contains(&symbol);
                let paths = passed_on.into_iter().flatten().cloned();
                for path in paths.chain(is_secret(variable).then(Vec::new)) {
                    receivers.extend(
                        call.attribute(name)
                            .map(|it| (it, Some(call), path, is_piece)),
                    );
                }
            }
        }
        for output in module.outputs.blocks().filter(|it| is_secret(it)) {
            receivers.extend(
                output
                    .attribute("value")
                    .map(|it| (it, None, Vec::new(), false)),
            );
        }
        for block in module.resources().iter().chain(module.providers()) {
            // The provider calls the `value` of each `aws_ssm_parameter` sensitive, also if it is
            // only the name of the stage. So the sources of a sensitive argument count as pieces.
            for (argument, path) in list_sensitive_arguments(block) {
                receivers.push((argument, Some(block), path, true));
            }
        }
        let mut search = SourceSearch {
            module,
            receivers: receivers
                .iter()
                .map(|(argument, ..)| locate(argument))
                .collect(),
            found: Self::default(),
            pending: Vec::new(),
        };
        for (argument, call, path, is_piece) in &receivers {
            search.follow((argument.file, *call), &argument.value, path, *is_piece);
        }
        search.follow_symbols();
        search.found
    }

    /// Marks the secret parts in the value of a variable or a local as sensitive.
    pub(super) fn hide_in_symbol(&self, symbol: &ModuleSymbol, value: Value) -> Value {
        hide(value, self.symbols.get(symbol))
    }

    /// Marks the secret parts in the value of the expression at a location as sensitive.
    pub(super) fn hide_in_expression(&self, expression: &Location, value: Value) -> Value {
        hide(value, self.expressions.get(expression))
    }
}

/// Whether a `variable` or `output` block is sensitive or ephemeral. A block with a syntax error
/// counts too.
fn is_secret(receiver: &MergedBlock) -> bool {
    receiver.secret_mark().is_sensitive()
}

/// The arguments that the provider calls sensitive, each with the path to the secret in its value.
fn list_sensitive_arguments(block: &MergedBlock) -> Vec<(Argument<'_>, SecretPath)> {
    let mut found = Vec::new();
    let sensitive = block
        .base()
        .block()
        .label()
        .and_then(SensitiveAttributes::find);
    for path in sensitive.iter().flat_map(|sensitive| &sensitive.paths) {
        for part in block.parts() {
            collect_arguments(&part.file, &part.body(), path, &mut found);
        }
    }
    found
}

/// Collects the arguments at a path of the provider's schema. Its first names can be nested blocks.
/// The names after that of the argument are the path to the secret in its value.
fn collect_arguments<'a>(
    file: &'a Arc<ConfigFile>,
    body: &Body,
    path: &[&str],
    found: &mut Vec<(Argument<'a>, SecretPath)>,
) {
    let Some((name, rest)) = path.split_first() else {
        return;
    };
    for attribute in body.attributes.iter().filter(|it| it.name.text == *name) {
        let keys: SecretPath = rest.iter().map(|key| Some((*key).into())).collect();
        let argument = Argument {
            file,
            value: attribute.value.clone(),
        };
        // Nested attributes are in one object, or in a list of objects.
        if !keys.is_empty() {
            found.push((argument.clone(), [&[None], &keys[..]].concat()));
        }
        found.push((argument, keys));
    }
    for nested in body
        .blocks
        .iter()
        .filter(|it| it.effective_keyword() == *name)
    {
        if nested.is_dynamic() {
            let count = found.len();
            collect_arguments(file, &nested.body, &[&["content"], rest].concat(), found);
            // The secret can come from any part of the collection.
            if found.len() > count {
                collect_arguments(file, &nested.body, &["for_each"], found);
            }
        } else {
            collect_arguments(file, &nested.body, rest, found);
        }
    }
}

fn locate(argument: &Argument) -> Location {
    Location::new(&argument.file.path, argument.value.span)
}

fn hide(value: Value, paths: Option<&Vec<SecretPath>>) -> Value {
    let paths = paths.into_iter().flatten();
    paths.fold(value, |value, path| value.hidden_at(path))
}

/// The file of an expression, and the block that gives it `each`.
type Context<'a> = (&'a ConfigFile, Option<&'a MergedBlock>);

/// The walk from the receivers of one module back to their sources.
///
/// Its methods pass on `is_piece`, which is true if the value may be only a part of the secret, as
/// `var.stage` is in `"${var.stage}-${local.word}"`.
struct SourceSearch<'a> {
    module: &'a Module,
    /// The arguments that get a secret.
    receivers: Vec<Location>,
    found: SecretSources,
    /// The variables and locals that wait for `follow_symbols`, each with its path and `is_piece`.
    pending: Vec<(ModuleSymbol, SecretPath, bool)>,
}

impl SourceSearch<'_> {
    /// Records each pending symbol as a source, unless it is an openly used piece. The definition
    /// of a local is followed too, which can add further symbols.
    fn follow_symbols(&mut self) {
        let mut seen = FxHashSet::default();
        while let Some(next) = self.pending.pop() {
            if !seen.insert(next.clone()) {
                continue;
            }
            let (symbol, path, is_piece) = next;
            // In "${var.stage}-${local.word}", the stage is no secret if it also names resources.
            if is_piece && path.is_empty() && self.is_used_openly(&symbol) {
                continue;
            }
            if let ModuleSymbol::Local(name) = &symbol
                && let Some(local) = self.module.local(name)
            {
                self.follow((local.file, None), &local.value, &path, is_piece);
            }
            if !is_piece {
                self.found.whole.insert(symbol.clone());
            }
            self.found.symbols.entry(symbol).or_default().push(path);
        }
    }

    /// Whether the symbol also reaches an argument that is no secret.
    fn is_used_openly(&self, symbol: &ModuleSymbol) -> bool {
        let (root, name) = match symbol {
            ModuleSymbol::Variable(name) => ("var", name),
            ModuleSymbol::Local(name) => ("local", name),
            ModuleSymbol::Output(_) => return false,
        };
        let uses = self.module.find_final_uses(root, name);
        uses.iter().any(|used| {
            let is_receiver = |it: &Location| it.path == used.path && it.span.contains(used.span);
            let file = self.module.files.iter().find(|file| file.path == used.path);
            let is_open = |file: &Arc<ConfigFile>| {
                // The validation of a variable shows nothing.
                file.block_at(used.span.start)
                    .is_some_and(|it| it.keyword != "variable")
                    && (file.attribute_at(used.span.start))
                        .is_some_and(|it| !holds_secret(&it.name.text))
            };
            !self.receivers.iter().any(is_receiver) && file.is_some_and(is_open)
        })
    }

    /// Follows the part at `path` of an expression to its sources. It records the expressions on
    /// the way, and adds each variable and local to `pending`.
    ///
    /// A selection makes the path longer: `local.db.word` leads to `[word]` in `local.db`. A
    /// written object makes it shorter: `[word]` in `{ word = var.a }` leads to all of `var.a`.
    fn follow(
        &mut self,
        context: Context,
        expression: &Expression,
        path: &[Option<CompactString>],
        is_piece: bool,
    ) {
        let path = &path[..path.len().min(MAX_KEYS)];
        if let Some(symbol) = named_symbol(expression) {
            return self.pending.push((symbol, path.to_vec(), is_piece));
        }
        let location = Location::new(&context.0.path, expression.span);
        let paths = self.found.expressions.entry(location).or_default();
        paths.push(path.to_vec());

        let below = |key: Option<&str>| [&[key.map(CompactString::new)], path].concat();
        let literal = |key: &Expression| below(key.literal().map(|(text, _)| text));
        match &expression.kind {
            // `each.value` can be any entry of the block's `for_each`.
            ExpressionKind::Attribute(source, name) if source.variable() == Some("each") => {
                let instances = context.1.and_then(|call| call.attribute("for_each"));
                if let Some(instances) = instances
                    && name.text == "value"
                {
                    self.follow(
                        (instances.file, None),
                        &instances.value,
                        &below(None),
                        is_piece,
                    );
                }
            }
            ExpressionKind::Attribute(source, name) => {
                self.follow(context, source, &below(Some(&name.text)), is_piece);
            }
            ExpressionKind::Index(source, key) => {
                self.follow(context, source, &literal(key), is_piece)
            }
            ExpressionKind::Parenthesis(inner) => self.follow(context, inner, path, is_piece),
            // Either result can be the secret, but the condition is no part of it.
            ExpressionKind::Conditional(parts) => {
                for choice in &parts[1..] {
                    self.follow(context, choice, path, is_piece);
                }
            }
            ExpressionKind::Object(entries) => {
                for entry in entries {
                    let key = entry.key.literal().map(|(text, _)| text);
                    self.follow_child(context, (key, &entry.value), path, is_piece);
                }
            }
            ExpressionKind::Tuple(elements) => {
                for element in elements {
                    self.follow_child(context, (None, element), path, is_piece);
                }
            }
            ExpressionKind::Call(call) if call.name.text == "lookup" => {
                if let [map, key, default @ ..] = &call.arguments[..] {
                    self.follow(context, map, &literal(key), is_piece);
                    for default in default {
                        self.follow(context, default, path, is_piece);
                    }
                }
            }
            _ if passes_value(expression) => {
                for child in expression.children() {
                    self.follow(context, child, path, is_piece);
                }
            }
            // Any other expression builds a new value, so each entire operand is a piece.
            _ => {
                for child in expression.children() {
                    self.follow(context, child, &[], true);
                }
            }
        }
    }

    /// Follows an entry or an element, unless `path` selects another one.
    fn follow_child(
        &mut self,
        context: Context,
        (key, child): (Option<&str>, &Expression),
        path: &[Option<CompactString>],
        is_piece: bool,
    ) {
        match (path, key) {
            // The entire collection is the secret, so each child is a piece.
            ([], _) => self.follow(context, child, &[], true),
            ([Some(wanted), ..], Some(key)) if wanted != key => {}
            ([_, rest @ ..], _) => self.follow(context, child, rest, is_piece),
        }
    }
}

/// Whether the value of an expression is that of its children, as in `"${local.word}"` or
/// `try(a, b)`.
fn passes_value(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Template(template) => {
            matches!(template.parts[..], [TemplatePart::Interpolation(_)])
        }
        ExpressionKind::Call(call) => {
            !call.expands_last && PASSING_FUNCTIONS.split(' ').any(|it| call.name.text == it)
        }
        _ => false,
    }
}
