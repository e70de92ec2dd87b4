//! Copies the backend of a stack, so that `init` can run in an empty directory.

use std::collections::BTreeSet;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackInput;
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, NestedBlock, string_literal};

/// A backend argument holds a file path if its name has one of these endings.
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

/// The arguments of a `variable` block that decide its value. A `validation` can need the module.
const VARIABLE_ARGUMENTS: &[&str] = &["default", "nullable", "sensitive", "type"];

/// A file for the empty directory.
pub struct CopiedFile {
    pub name: String,
    pub text: String,
    /// Whether `init` gets it with `-backend-config`.
    pub(super) is_backend_file: bool,
}

/// The backend block, OpenTofu's `encryption` block with its variables, and the options for `init` of
/// a stack. `None` if they work only in the stack's directory.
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
    let mut variables = BTreeSet::new();
    for file in &module.files {
        for block in file.blocks().filter(|block| block.keyword == "terraform") {
            let text = copier(file).copy_settings(&file.body(block.id), &mut variables)?;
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
    Some(files)
}

/// The end of the name for a part of a file. With the same name, the tool itself decides which files
/// it reads, and which blocks override others.
fn copied_name(file: &ConfigFile) -> Option<String> {
    let name = file.path.file_name()?.to_str()?;
    Some(format!("_{}", name.trim_end_matches(".json")))
}

/// Whether a variable has the same value without the variable files of the stack.
fn needs_no_file(stack: &StackInput, name: &str) -> bool {
    let is_declared = stack.module().is_some_and(|it| it.variables.contains(name));
    let is_in_environment = std::env::var_os(format!("TF_VAR_{name}")).is_some();
    is_declared
        && !stack.is_set_by_file(name)
        && (is_in_environment || stack.input_variables.input(name).is_none())
}

/// The arguments of `backend_config` as a backend file. `None` if one is unknown.
fn copy_arguments(stack: &StackInput) -> Option<String> {
    let lines = stack.backend_arguments.iter().map(|(name, value)| {
        let value = value.as_deref()?;
        let path = absolute_path(&stack.directory, name, value);
        Some(format!(
            "{name} = {}\n",
            path.unwrap_or_else(|| string_literal(value))
        ))
    });
    lines.collect()
}

pub(super) fn takes_path(argument: &str) -> bool {
    FILE_ARGUMENTS
        .iter()
        .any(|ending| argument.ends_with(ending))
}

/// A literal of the absolute path, if the value of an argument names a file.
fn absolute_path(directory: &Path, name: &str, value: &str) -> Option<String> {
    let path = directory.join(value);
    // Some of these arguments also accept the content of the file.
    (takes_path(name) && !value.is_empty() && path.exists())
        .then(|| string_literal(&path.to_string_lossy()))
}

struct BlockCopier<'a> {
    file: &'a ConfigFile,
    /// The directory of the stack.
    directory: &'a Path,
}

impl BlockCopier<'_> {
    /// Copies the parts of a `terraform` block that `state pull` needs, and adds their `variables`.
    fn copy_settings(&self, body: &Body, variables: &mut BTreeSet<String>) -> Option<String> {
        let is_needed = |name: &str| matches!(name, "backend" | "cloud" | "encryption");
        let blocks = body.blocks.iter().filter(|it| is_needed(&it.keyword.text));
        for block in blocks.clone() {
            let used = find_variables(&block.body)?;
            // For another address, the user's `init` may have got other values.
            if block.keyword.text != "encryption" && !used.is_empty() {
                return None;
            }
            variables.extend(used);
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

    /// The text of a span with replacements, which are in order.
    fn copy_text(&self, span: Span, replacements: Vec<(Span, String)>) -> String {
        let mut text = self.file.source().slice(span).to_owned();
        for (old, new) in replacements.into_iter().rev() {
            let range = (old.start - span.start) as usize..(old.end - span.start) as usize;
            text.replace_range(range, &new);
        }
        text
    }

    /// The literals in an argument that name a file, each with a literal of its absolute path.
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
                path.map(|path| (value.span, path)).into_iter().collect()
            }
        }
    }
}

/// The variables in a body. `None` if it needs anything else of the stack: a local, a file or a
/// program.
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

/// Like [`find_variables`], for one value.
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
        // These two refer to other parts of an `encryption` block.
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
