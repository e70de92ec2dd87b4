//! Copies a stack's backend configuration, so that `terraform init` and `state pull` can run in an
//! empty temporary directory.
//!
//! This lets us fetch state without initializing the stack's own directory or installing its
//! modules and providers. The copy keeps the `backend`, `cloud` and `encryption` blocks and the
//! `-backend-config` options, with relative file paths made absolute. A backend that uses variables
//! or local values is written with their values instead, including credentials from `TF_VAR_NAME`.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackInput;
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, NestedBlock, string_literal};
use serde_json::{Map, Value as Json, json};

/// Suffixes of the backend argument names that may hold a file path.
const FILE_ARGUMENTS: &[&str] = &[
    "_file",
    "_files",
    "_path",
    "_paths",
    "_dir",
    "_bundle",
    "credentials",
    "encryption_key",
];

/// The arguments of a `variable` block that affect its value. `validation` blocks aren't copied,
/// because they may refer to the rest of the module.
const VARIABLE_ARGUMENTS: &[&str] = &["default", "nullable", "sensitive", "type"];

/// A file to write into the temporary directory.
pub struct CopiedFile {
    pub name: String,
    pub text: String,
    /// Whether the file must be passed to `init` with `-backend-config`.
    pub(super) is_backend_file: bool,
}

/// Builds the files that reproduce a stack's backend: its `backend` or `cloud` block, OpenTofu's
/// `encryption` block with the variables it uses, and the `-backend-config` options.
///
/// Returns `None` if the configuration would only work in the stack's own directory.
pub fn copy_backend(snapshot: &Snapshot, stack: &StackInput) -> Option<Vec<CopiedFile>> {
    let copier = |file| BlockCopier {
        file,
        directory: &stack.directory,
    };
    let mut files = Vec::new();
    let mut add = |extension: &str, source: &ConfigFile, text| {
        let json = if source.syntax().is_some() {
            ""
        } else {
            ".json"
        };
        files.push(CopiedFile {
            name: format!("{:03}{extension}{json}", files.len()),
            text,
            is_backend_file: extension == ".tfbackend",
        });
    };
    let module = stack.module()?;
    let is_computed = has_computed_backend(stack);
    let copied_blocks: &[&str] = if is_computed {
        &["encryption"]
    } else {
        &["backend", "cloud", "encryption"]
    };
    let mut variables = BTreeSet::new();
    for file in &module.files {
        for block in file.blocks().filter(|block| block.keyword == "terraform") {
            let body = file.body(block.id);
            let text = copier(file).copy_settings(&body, copied_blocks, &mut variables)?;
            add(&copied_name(file)?, file, text);
        }
    }
    if !variables.iter().all(|name| needs_no_file(stack, name)) {
        return None;
    }
    if !variables.is_empty() {
        for file in module.files.iter() {
            for block in file.blocks().filter(|block| block.keyword == "variable") {
                if let Some(name) = block.label().filter(|name| variables.contains(*name)) {
                    let text = copier(file).copy_variable(name, &file.body(block.id));
                    add(&copied_name(file)?, file, text);
                }
            }
        }
    }
    for path in &stack.backend_files {
        let file = snapshot.file(path)?;
        add(".tfbackend", file, copier(file).copy_backend_file());
    }
    if !stack.backend_arguments.is_empty() {
        files.push(CopiedFile {
            name: format!("{:03}.tfbackend", files.len()),
            text: copy_arguments(stack)?,
            is_backend_file: true,
        });
    }
    if is_computed {
        let backend = stack.backend.as_deref().filter(|it| it.is_complete)?;
        let mut arguments = backend.arguments.clone();
        for (name, value) in stack.backend_arguments_from_environment() {
            arguments.insert(name, Some(value));
        }
        let arguments = arguments.into_iter().map(|(name, value)| {
            let value = with_absolute_paths(&stack.directory, &name, value?);
            Some((name.into(), value))
        });
        // Put these first, so that the stack's own backend files still take precedence.
        let written = write_backend(&backend.kind, arguments.collect::<Option<_>>()?)?;
        files.splice(..0, written);
    }
    Some(files)
}

/// Whether a stack's own backend block uses variables or local values.
pub(super) fn has_computed_backend(stack: &StackInput) -> bool {
    let backend = stack.module().and_then(|it| it.backend());
    stack.unit.is_none() && backend.is_some_and(|it| it.is_computed())
}

/// Writes a backend of type `kind` as a configuration file.
///
/// In JSON, OpenTofu would interpret `${` or `%{` as a template but Terraform wouldn't, so a string
/// that contains either goes into a backend file. Returns `None` if that isn't possible.
pub(super) fn write_backend(
    kind: &str,
    mut arguments: Map<String, Json>,
) -> Option<Vec<CopiedFile>> {
    let has_template = |text: &str| text.contains("${") || text.contains("%{");
    let mut lines = String::new();
    arguments.retain(|name, value| match value.as_str() {
        Some(text) if has_template(text) && kind != "cloud" => {
            lines += &format!("{name} = {}\n", string_literal(text));
            false
        }
        _ => true,
    });
    let settings = match kind {
        "cloud" => json!({ "cloud": arguments }),
        _ => json!({ "backend": { kind: arguments } }),
    };
    let block = CopiedFile {
        name: "backend.tf.json".to_owned(),
        text: json!({ "terraform": settings }).to_string(),
        is_backend_file: false,
    };
    let escaped = (!lines.is_empty()).then(|| CopiedFile {
        name: "backend.tfbackend".to_owned(),
        text: lines,
        is_backend_file: true,
    });
    (!has_template(&block.text)).then(|| [block].into_iter().chain(escaped).collect())
}

/// Replaces each string in the argument `name` that names an existing file with its absolute path.
fn with_absolute_paths(directory: &Path, name: &str, value: Json) -> Json {
    match value {
        Json::String(text) => absolute_path(directory, name, &text).unwrap_or(text).into(),
        Json::Array(elements) => elements
            .into_iter()
            .map(|it| with_absolute_paths(directory, name, it))
            .collect(),
        Json::Object(entries) => entries
            .into_iter()
            .map(|(name, it)| (name.clone(), with_absolute_paths(directory, &name, it)))
            .collect(),
        _ => value,
    }
}

/// Returns the file name suffix for a block copied from `file`. Keeping the original name lets
/// Terraform or OpenTofu apply its own rules for which files to read and which blocks override
/// others.
fn copied_name(file: &ConfigFile) -> Option<String> {
    let name = file.path.file_name()?.to_str()?;
    Some(format!("_{}", name.trim_end_matches(".json")))
}

/// Whether a variable would have the same value in the temporary directory, where the stack's
/// variable files aren't available.
fn needs_no_file(stack: &StackInput, name: &str) -> bool {
    let is_declared = stack.module().is_some_and(|it| it.variables.contains(name));
    let is_in_environment = std::env::var_os(format!("TF_VAR_{name}")).is_some();
    is_declared
        && !stack.is_set_by_file(name)
        && (is_in_environment || stack.input_variables.input(name).is_none())
}

/// Renders the `backend_config` setting as a backend file. Returns `None` if any value is unknown.
fn copy_arguments(stack: &StackInput) -> Option<String> {
    let lines = stack.backend_arguments.iter().map(|(name, value)| {
        let value = value.as_deref()?;
        let path = absolute_path(&stack.directory, name, value);
        let literal = string_literal(path.as_deref().unwrap_or(value));
        Some(format!("{name} = {literal}\n"))
    });
    lines.collect()
}

pub(super) fn takes_path(argument: &str) -> bool {
    FILE_ARGUMENTS
        .iter()
        .any(|ending| argument.ends_with(ending))
}

/// If the argument's value names an existing file, returns its absolute path.
fn absolute_path(directory: &Path, name: &str, value: &str) -> Option<String> {
    let path = directory.join(value);
    // Some of these arguments also accept the file's contents, so check that the path exists.
    (takes_path(name) && !value.is_empty() && path.exists())
        .then(|| path.to_string_lossy().into_owned())
}

struct BlockCopier<'a> {
    file: &'a ConfigFile,
    /// The stack's directory, against which relative paths are resolved.
    directory: &'a Path,
}

impl BlockCopier<'_> {
    /// Copies the blocks of the `needed` types from a `terraform` block, and adds the variables they
    /// use to `variables`. Returns `None` if they can't be used outside the stack's directory.
    fn copy_settings(
        &self,
        body: &Body,
        needed: &[&str],
        variables: &mut BTreeSet<String>,
    ) -> Option<String> {
        let is_needed = |name: &str| needed.contains(&name);
        let blocks = body.blocks.iter().filter(|it| is_needed(&it.keyword.text));
        for block in blocks.clone() {
            variables.extend(find_variables(&block.body)?);
        }
        if self.file.syntax().is_some() {
            let blocks: String = blocks.map(|it| self.copy_block(it)).collect();
            return Some(format!("terraform {{\n{blocks}}}\n"));
        }
        let properties = body.attributes.iter().filter(|it| is_needed(&it.name.text));
        let properties = properties.map(|property| {
            let name = &property.name.text;
            format!("\"{name}\": {}", self.copy_value(name, &property.value))
        });
        Some(format!(
            "{{\"terraform\": {{{}}}}}",
            properties.collect::<Vec<_>>().join(", ")
        ))
    }

    fn copy_variable(&self, name: &str, body: &Body) -> String {
        let arguments = body
            .attributes
            .iter()
            .filter(|it| VARIABLE_ARGUMENTS.contains(&&*it.name.text))
            .map(|it| (&it.name.text, self.file.source().slice(it.value.span)));
        if self.file.syntax().is_some() {
            let lines: String = arguments
                .map(|(key, value)| format!("{key} = {value}\n"))
                .collect();
            return format!("variable \"{name}\" {{\n{lines}}}\n");
        }
        let properties: Vec<_> = arguments
            .map(|(key, value)| format!("\"{key}\": {value}"))
            .collect();
        format!(
            "{{\"variable\": {{\"{name}\": {{{}}}}}}}",
            properties.join(", ")
        )
    }

    fn copy_block(&self, block: &NestedBlock) -> String {
        let mut text = format!("{} {{\n", self.file.source().slice(block.header));
        for attribute in &block.body.attributes {
            let name = &attribute.name.text;
            text += &format!("{name} = {}\n", self.copy_value(name, &attribute.value));
        }
        text.extend(block.body.blocks.iter().map(|it| self.copy_block(it)));
        text + "}\n"
    }

    fn copy_value(&self, name: &str, value: &Expression) -> String {
        self.copy_text(value.span, self.absolute_paths(name, value))
    }

    fn copy_backend_file(&self) -> String {
        let body = self.file.top_level();
        let paths = body
            .attributes
            .iter()
            .flat_map(|attribute| self.absolute_paths(&attribute.name.text, &attribute.value));
        self.copy_text(
            Span::new(0, self.file.source().text().len()),
            paths.collect(),
        )
    }

    /// Returns the source text of `span` with `replacements` applied. They must be in source order.
    fn copy_text(&self, span: Span, replacements: Vec<(Span, String)>) -> String {
        let mut text = self.file.source().slice(span).to_owned();
        for (old, new) in replacements.into_iter().rev() {
            let range = (old.start - span.start) as usize..(old.end - span.start) as usize;
            text.replace_range(range, &new);
        }
        text
    }

    /// Finds the string literals in an argument that name a file, and returns the span and absolute
    /// replacement for each.
    fn absolute_paths(&self, name: &str, value: &Expression) -> Vec<(Span, String)> {
        match &value.kind {
            ExpressionKind::Tuple(elements) => elements
                .iter()
                .flat_map(|it| self.absolute_paths(name, it))
                .collect(),
            ExpressionKind::Object(entries) => {
                let entries = entries.iter();
                let entries =
                    entries.filter_map(|entry| Some((entry.key.literal()?.0, &entry.value)));
                entries
                    .flat_map(|(name, value)| self.absolute_paths(name, value))
                    .collect()
            }
            _ => {
                let literal = value.literal();
                let path = literal.and_then(|(text, _)| absolute_path(self.directory, name, text));
                path.map(|path| (value.span, string_literal(&path)))
                    .into_iter()
                    .collect()
            }
        }
    }
}

/// Returns the variables used in `body`. Returns `None` if it has syntax errors or may depend on
/// anything else in the stack, such as a local value, a function call or an external `command`.
fn find_variables(body: &Body) -> Option<Vec<String>> {
    if !body.errors.is_empty() || body.attribute("command").is_some() {
        return None;
    }
    let mut variables = Vec::new();
    for attribute in &body.attributes {
        variables.extend(find_used_variables(&attribute.value)?);
    }
    for block in &body.blocks {
        variables.extend(find_variables(&block.body)?);
    }
    Some(variables)
}

/// Like [`find_variables`], but for a single expression.
fn find_used_variables(value: &Expression) -> Option<Vec<String>> {
    match &value.kind {
        ExpressionKind::Attribute(source, name)
            if matches!(
                &source.kind,
                ExpressionKind::Variable(root) if root == "var"
            ) =>
        {
            Some(vec![name.text.to_string()])
        }
        // `key_provider` and `method` refer to other parts of the `encryption` block.
        ExpressionKind::Variable(name) => {
            matches!(&**name, "key_provider" | "method").then(Vec::new)
        }
        ExpressionKind::Call(_) => None,
        _ => {
            let children = value.children().into_iter().map(find_used_variables);
            Some(children.collect::<Option<Vec<_>>>()?.concat())
        }
    }
}
