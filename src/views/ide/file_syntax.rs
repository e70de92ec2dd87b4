//! Builds a normalized syntax tree of a whole file, for features such as rename that must see every
//! reference exactly once.
//!
//! JSON and Terraform 0.11 write some references as strings, as in `depends_on = ["aws_vpc.main"]`,
//! so these are parsed into expressions. JSON objects, which could be either arguments or nested
//! blocks, are kept as only one of the two.

use std::sync::Arc;

use gantrycd_base::files::file_name;
use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::terragrunt;
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, SyntaxPath, parse_expression};

/// How Terraform interprets an argument's expression.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ArgumentKind {
    Value,
    /// References whose values aren't used, as in `depends_on`.
    References,
    /// Addresses, as in a `moved` block. Only their index keys are evaluated.
    Address,
    /// Provider, attribute or type names, as in `ignore_changes`. Only their index keys are
    /// evaluated.
    Names,
}

impl ArgumentKind {
    /// Classifies the argument `name`. `keywords` are the types of the enclosing blocks, outermost
    /// first.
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

    /// Classifies the expression at the end of `path`. An index key is an ordinary value in any
    /// argument.
    pub fn at(path: &SyntaxPath) -> Self {
        let is_key = path.steps().any(|(parent, child)| {
            matches!(&parent.kind, ExpressionKind::Index(_, key) if std::ptr::eq(&**key, child))
        });
        if is_key {
            return Self::Value;
        }
        Self::new(&path.keywords(), &path.attribute.name.text)
    }
}

/// Parses the whole file into a normalized body.
pub fn read_body(file: &ConfigFile) -> Body {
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
    // The JSON parser lists each object as both an argument and a block, so keep only one of them.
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

/// Whether `name` is one of the nested blocks defined by Terraform itself that need special
/// handling. Other blocks, including those defined by providers, can be treated as arguments.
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

/// Replaces references that are written as strings, as in JSON and Terraform 0.11, with the parsed
/// expressions.
fn unquote(source: &Source, expression: &mut Expression) {
    if let Some((_, span)) = expression.literal() {
        // Replace the backslash of each escaped quote with a space to preserve offsets. This only
        // affects instance keys.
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
