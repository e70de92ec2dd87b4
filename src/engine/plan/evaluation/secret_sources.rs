//! Finds the locals and variables that flow into a sensitive variable, output or argument, so that
//! hovers don't reveal a secret at its source.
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
//! Terraform only treats the value as sensitive once it reaches `password`. A hover has to hide it
//! earlier, so `local.db` shows `user` but not `word`.
//!
//! - A **receiver** is an argument that is assigned a secret, here `password`.
//! - A **path** is the sequence of keys that leads to the secret within a value, here `[word]` in
//!   `local.db`.
//! - A **piece** is a value that may be just part of a secret, here `var.stage` and
//!   `local.db.word`. A piece stays visible if it is an entire variable or local that an ordinary
//!   argument also uses. `var.stage` is therefore shown, because `identifier` uses it.
//!
//! The search works backward through one module's syntax, without evaluating anything. First,
//! `SecretSources::new` lists the receivers. `follow` then walks each receiver's expression down to
//! the variables and locals it refers to. Finally, `follow_symbols` records those symbols and calls
//! `follow` on the definition of each local.
//!
//! The search stops at variables. The calling module's search continues from there, treating the
//! argument passed to the variable as a receiver.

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

/// The maximum length of a [`SecretPath`]. Longer paths are truncated, which errs on the side of
/// hiding more. The limit also terminates cycles such as `a = local.a.b`.
const MAX_KEYS: usize = 4;

/// The functions whose result preserves the structure of their arguments, so that a path into the
/// result also applies to each argument.
const PASSING_FUNCTIONS: &str =
    "coalesce concat merge nonsensitive sensitive tolist tomap toset tostring trimspace try";

/// The keys that lead to a secret within a value, where `None` matches any key or index. For
/// example, `local.users[var.name].word` produces `[None, Some("word")]` for `local.users`. An
/// empty path means the entire value.
type SecretPath = Vec<Option<CompactString>>;

/// The values that hovers must hide in one module of the module tree.
#[derive(Default)]
pub(super) struct SecretSources {
    /// The paths to hide in each variable and local.
    symbols: FxHashMap<ModuleSymbol, Vec<SecretPath>>,
    /// The symbols that contain a complete secret, as opposed to a piece of one. The calling
    /// module's search needs this to continue from a variable.
    whole: FxHashSet<ModuleSymbol>,
    /// The paths to hide in each expression that flows into a receiver. These are needed because
    /// the user can also inspect a subexpression, such as one entry of a local.
    expressions: FxHashMap<Location, Vec<SecretPath>>,
}

impl SecretSources {
    /// Finds the arguments in a module that receive a secret, and traces each back to its sources.
    /// `sources_of` returns the result for a child module, which may pass a variable on to a
    /// receiver of its own.
    pub(super) fn new(
        tree: &ModuleTree,
        node: NodeId,
        sources_of: &dyn Fn(NodeId) -> Rc<Self>,
    ) -> Self {
        let module = &*tree.nodes()[node].module;
        // Each entry holds the argument, the block that defines its `each`, the secret's path and
        // `is_piece`.
        let mut receivers = Vec::new();
        // A module call's argument is a receiver if the variable is sensitive, or flows into a
        // receiver in the child module.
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
            // The provider marks the `value` of every `aws_ssm_parameter` as sensitive, even if it
            // is just the stage name. The sources of a sensitive argument are therefore treated as
            // pieces.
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

    /// Marks the secret parts of a variable's or local's value as sensitive.
    pub(super) fn hide_in_symbol(&self, symbol: &ModuleSymbol, value: Value) -> Value {
        hide(value, self.symbols.get(symbol))
    }

    /// Marks the secret parts of an expression's value as sensitive. The expression is identified
    /// by its location.
    pub(super) fn hide_in_expression(&self, expression: &Location, value: Value) -> Value {
        hide(value, self.expressions.get(expression))
    }
}

/// Whether a `variable` or `output` block is sensitive or ephemeral. A block with a syntax error is
/// assumed to be.
fn is_secret(receiver: &MergedBlock) -> bool {
    receiver.secret_mark().is_sensitive()
}

/// Lists a block's arguments that the provider marks as sensitive, each with the path to the secret
/// within its value.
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

/// Collects the arguments that match a path in the provider's schema. Leading segments may name
/// nested blocks, and any segments after the argument's name locate the secret within its value.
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
        // Nested attributes may be written as a single object or as a list of objects, so cover
        // both.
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
            // The secret may come from any part of the `for_each` collection.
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
    paths.fold(value, |value, path| value.mark_sensitive_at(path))
}

/// The file that contains an expression, and the block whose `for_each` defines `each` there.
type Context<'a> = (&'a ConfigFile, Option<&'a MergedBlock>);

/// Traces one module's secret-receiving arguments back to the variables and locals that they use.
///
/// The methods pass along `is_piece`, which is true if the value may be just part of the secret,
/// like `var.stage` in `"${var.stage}-${local.word}"`.
struct SourceSearch<'a> {
    module: &'a Module,
    /// The locations of the arguments that receive a secret.
    receivers: Vec<Location>,
    found: SecretSources,
    /// The variables and locals queued for `follow_symbols`, each with its path and `is_piece`.
    pending: Vec<(ModuleSymbol, SecretPath, bool)>,
}

impl SourceSearch<'_> {
    /// Records each pending symbol as a source, unless it is just a piece of a secret and is also
    /// used in a non-secret argument. Following a local's definition may queue more symbols.
    fn follow_symbols(&mut self) {
        let mut seen = FxHashSet::default();
        while let Some(next) = self.pending.pop() {
            if !seen.insert(next.clone()) {
                continue;
            }
            let (symbol, path, is_piece) = next;
            // In `"${var.stage}-${local.word}"`, the stage isn't secret if it is also used in
            // resource names.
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

    /// Whether `symbol` also flows into an argument that isn't secret.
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
                // A use in a variable's validation doesn't expose the value.
                file.block_at(used.span.start)
                    .is_some_and(|it| it.keyword != "variable")
                    && (file.attribute_at(used.span.start))
                        .is_some_and(|it| !holds_secret(&it.name.text))
            };
            !self.receivers.iter().any(is_receiver) && file.is_some_and(is_open)
        })
    }

    /// Traces the part of `expression` at `path` back to its sources, recording the subexpressions
    /// along the way and adding variables and locals to `pending`.
    ///
    /// Attribute or index access extends the path: `local.db.word` leads to `[word]` in `local.db`.
    /// An object literal shortens it: `[word]` in `{ word = var.a }` leads to all of `var.a`.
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
            // Either branch may be the secret, but the condition isn't part of it.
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
            // Any other expression computes a new value, so each operand as a whole is a piece of
            // the secret.
            _ => {
                for child in expression.children() {
                    self.follow(context, child, &[], true);
                }
            }
        }
    }

    /// Follows an object entry or tuple element, unless `path` selects a different key.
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

/// Whether an expression passes its operands through with their structure intact, as
/// `"${local.word}"` and `try(a, b)` do.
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
