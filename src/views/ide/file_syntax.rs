//! The syntax tree of a whole file, in which each reference occurs once, and as an expression.

use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::terragrunt;
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, SyntaxPath, parse_expression};

/// How Terraform reads the value of an argument.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ArgumentKind {
    Value,
    /// References whose values do not matter, as in `depends_on`.
    References,
    /// Addresses, as in `moved`. Only their keys are evaluated.
    Address,
    /// Names of providers, attributes or types. Only their keys are evaluated.
    Names,
}

impl ArgumentKind {
    /// `keywords` are those of the blocks around the argument.
    fn new(keywords: &[&str], name: &str) -> Self {
        match (keywords, name) {
            (["locals"], _) | (["variables"] | ["run", "variables"], _) => Self::Value,
            ([_] | ["check", "data"], "depends_on")
            | ([_, "lifecycle"], "replace_triggered_by")
            | (["run"], "expect_failures") => Self::References,
            (["moved" | "removed" | "import"], "from" | "to")
            | (["run", "plan_options"], "target" | "replace")
            | (
                [
                    ..,
                    "override_resource" | "override_data" | "override_module",
                ],
                "target",
            ) => Self::Address,
            (["resource" | "data" | "ephemeral" | "import"] | ["check", "data"], "provider")
            | (["module" | "run"], "providers")
            | (["terraform", "required_providers"], _)
            | (["variable"], "type")
            | ([_, "lifecycle"], "ignore_changes")
            | ([.., "dynamic"], "iterator") => Self::Names,
            _ => Self::Value,
        }
    }

    pub(super) fn at(path: &SyntaxPath) -> Self {
        let is_key = path.steps().any(|(parent, child)| {
            matches!(&parent.kind, ExpressionKind::Index(_, key) if std::ptr::eq(&**key, child))
        });
        if is_key {
            return Self::Value;
        }
        Self::new(&path.keywords(), &path.attribute.name.text)
    }
}

/// The arguments and blocks of a file.
pub(super) fn read_body(file: &ConfigFile) -> Body {
    let mut body = if terragrunt::may_be_terragrunt_file(file_name(&file.path)) {
        terragrunt::parse_body(file)
    } else {
        file.whole_body()
    };
    body.blocks.retain(|block| block.keyword.text != "//");
    normalize(file, &[], &mut body);
    body
}

fn normalize(file: &ConfigFile, keywords: &[&str], body: &mut Body) {
    // The parser of JSON lists each object both as an argument and as a block.
    if file.syntax().is_none() && !keywords.is_empty() {
        (body.attributes).retain(|it| !is_block(keywords, &it.name.text));
        (body.blocks).retain(|it| is_block(keywords, &it.keyword.text));
    }
    for attribute in &mut body.attributes {
        if ArgumentKind::new(keywords, &attribute.name.text) != ArgumentKind::Value {
            unquote(file.source(), Arc::make_mut(&mut attribute.value));
        }
    }
    for block in body.blocks.iter_mut().map(Arc::make_mut) {
        let keywords = [keywords, &[&*block.keyword.text]].concat();
        normalize(file, &keywords, &mut block.body);
    }
}

/// Whether the language itself defines a nested block. Those of providers can count as arguments.
fn is_block(keywords: &[&str], name: &str) -> bool {
    match keywords {
        ["resource" | "data" | "ephemeral" | "provider"] => matches!(name, "lifecycle" | "dynamic"),
        [.., "dynamic"] => name == "content",
        [.., "content"] => name == "dynamic",
        ["run" | "mock_provider"] => {
            matches!(name, "variables" | "module" | "plan_options") || name.starts_with("override_")
        }
        _ => false,
    }
}

/// Parses the references that JSON and Terraform 0.11 write as strings.
fn unquote(source: &Source, expression: &mut Expression) {
    if let Some((_, span)) = expression.literal() {
        // A space replaces the backslash, so offsets stay valid. This changes only instance keys.
        let text = Source::new(&source.slice(span).replace("\\\"", " \""));
        *expression = parse_expression(&text, Span::new(0, text.text().len()));
        return expression.remap_spans(&|inner| inner.shifted(span.start));
    }
    match &mut expression.kind {
        ExpressionKind::Tuple(elements) => elements.iter_mut().for_each(|it| unquote(source, it)),
        ExpressionKind::Object(entries) => {
            (entries.iter_mut()).for_each(|entry| unquote(source, &mut entry.value));
        }
        _ => {}
    }
}
