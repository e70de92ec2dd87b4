//! Parses JSON configuration, such as `.tf.json` and `.tfvars.json` files, into the same syntax
//! tree as HCL, so that later stages can treat both alike.
//!
//! In JSON, a nested block looks just like an argument with an object value, and only the
//! resource's schema can tell them apart. Such a property is therefore added to the body as both an
//! attribute and a block.
//!
//! See <https://developer.hashicorp.com/terraform/language/syntax/json>.

use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, Span};
use jsonc_parser::ast::{Object, ObjectProp, ObjectPropName, StringLit, Value};
use jsonc_parser::common::{Range, Ranged};
use jsonc_parser::{CollectOptions, CommentCollectionStrategy, ParseOptions, parse_to_ast};
use smallvec::SmallVec;

use super::expression::{
    Attribute, Body, EntryExpression, Expression, ExpressionKind, KeyExpression, Name, NestedBlock,
    Template, unreadable,
};
use super::{JsonSize, SyntaxError, parse_expression, parse_template};

/// A top-level block of a JSON file.
#[derive(Debug)]
pub struct JsonBlock {
    /// The parsed block. Its `header` is the quoted property name that holds its last label, or its
    /// keyword if it has no labels.
    pub block: NestedBlock,
    /// The span from the header to the end of the block's object.
    pub span: Span,
}

/// The number of labels that a top-level block with this keyword takes.
fn label_count(keyword: &str) -> usize {
    match keyword {
        "resource" | "data" | "ephemeral" | "action" => 2,
        "provider" | "module" | "variable" | "output" | "check" => 1,
        // These occur in test files.
        "run" | "mock_provider" => 1,
        _ => 0,
    }
}

/// The keywords of nested blocks that take a label.
const LABELED_BLOCKS: &[&str] = &["backend", "dynamic", "provisioner", "provider_meta"];

/// The nesting depth at which properties stop being read as blocks, and are only read as arguments.
/// Each level that is read both ways duplicates everything below it.
const BLOCK_LEVELS: usize = 8;

/// How to interpret the JSON strings in an argument's value.
#[derive(Clone, Copy)]
enum StringSyntax {
    /// Strings are HCL templates, and may contain `${…}`.
    Template,
    /// Strings are taken literally. Terraform evaluates these arguments without a scope, which
    /// disables templates: <https://github.com/hashicorp/hcl/blob/v2.23.0/json/structure.go#L370>.
    Literal,
    /// Strings contain HCL expressions, such as type constraints and resource addresses.
    Expression,
}

impl StringSyntax {
    fn for_argument(keyword: &str, name: &str) -> Self {
        match (keyword, name) {
            ("variable", "default") => Self::Literal,
            ("variable", "type") | ("moved" | "removed" | "import", "from" | "to") => {
                Self::Expression
            }
            _ => Self::Template,
        }
    }
}

/// Parses the top-level blocks of a `.tf.json` file.
///
/// # Errors
///
/// Fails if the source is nested too deeply, or isn't a JSON object or an array of objects.
pub fn parse_json_blocks(source: &Source) -> Result<Vec<JsonBlock>, SyntaxError> {
    let reader = JsonConfigReader::for_terraform(source);
    let root = reader.parse_root()?;
    let blocks = root.properties.iter().flat_map(|property| {
        let label_count = label_count(property.name.as_str());
        reader.read_blocks(property, label_count)
    });
    Ok(blocks.collect())
}

/// Parses the variable assignments in a `.tfvars.json` file.
///
/// # Errors
///
/// Fails if the source is nested too deeply, or isn't a JSON object or an array of objects.
pub fn parse_json_attributes(source: &Source) -> Result<Vec<Attribute>, SyntaxError> {
    let reader = JsonConfigReader::for_terraform(source);
    let root = reader.parse_root()?;
    let attributes =
        arguments(&root).map(|property| reader.read_attribute(property, StringSyntax::Literal));
    Ok(attributes.collect())
}

/// Parses the JSON form of another HCL-based language, such as Terragrunt's.
///
/// Given the name of a top-level property, `label_count` returns how many labels its blocks take,
/// or `None` if it is an argument. All nested blocks are assumed to take one label.
///
/// # Errors
///
/// Fails if the source is nested too deeply, or isn't a JSON object or an array of objects.
pub fn parse_json_body(
    source: &Source,
    label_count: fn(&str) -> Option<usize>,
) -> Result<Body, SyntaxError> {
    let reader = JsonConfigReader {
        source,
        level: 0,
        is_labeled: |_| true,
    };
    let mut body = Body::default();
    for property in arguments(&reader.parse_root()?) {
        match label_count(property.name.as_str()) {
            Some(count) => {
                let blocks = reader.read_blocks(property, count).into_iter();
                body.blocks.extend(blocks.map(|it| it.block.into()));
            }
            None => {
                let attribute = reader.read_attribute(property, StringSyntax::Template);
                body.attributes.push(attribute);
            }
        }
    }
    Ok(body)
}

struct JsonConfigReader<'a> {
    source: &'a Source,
    /// The nesting depth of the blocks being read, which is 0 at the top level.
    level: usize,
    /// Tells whether nested blocks with a given keyword take a label.
    is_labeled: fn(&str) -> bool,
}

fn to_span(range: Range) -> Span {
    Span::new(range.start, range.end)
}

impl<'a> JsonConfigReader<'a> {
    fn for_terraform(source: &'a Source) -> Self {
        Self {
            source,
            level: 0,
            is_labeled: |keyword| LABELED_BLOCKS.contains(&keyword),
        }
    }

    fn parse_root(&self) -> Result<Object<'a>, SyntaxError> {
        let strict = ParseOptions {
            allow_comments: false,
            allow_loose_object_property_names: false,
            allow_trailing_commas: false,
            allow_missing_commas: false,
            allow_single_quoted_strings: false,
            allow_hexadecimal_numbers: false,
            allow_unary_plus_numbers: false,
            allow_bare_decimal_point_numbers: false,
            allow_non_finite_numbers: false,
            allow_extended_string_escapes: false,
        };
        let collect = CollectOptions {
            comments: CommentCollectionStrategy::Off,
            tokens: false,
        };
        let text = self.source.text();
        if let Some(at) = JsonSize::measure(text, Limit::Nesting.maximum()).too_deep_at {
            return Err(SyntaxError::TooDeep(Span::new(at, at + 1)));
        }
        let parsed = parse_to_ast(text, &collect, &strict).map_err(|error| {
            let range = error.range();
            SyntaxError::InvalidJson(Span::new(range.start, range.end.max(range.start)))
        })?;
        let not_an_object = SyntaxError::InvalidJson(Span::new(0, text.len()));
        match parsed.value {
            Some(Value::Object(root)) => Ok(root),
            // An array of objects is treated as one object with all their properties.
            Some(Value::Array(array)) => {
                let mut properties = Vec::new();
                for element in array.elements {
                    let Value::Object(object) = element else {
                        return Err(not_an_object);
                    };
                    properties.extend(object.properties);
                }
                let range = array.range;
                Ok(Object { range, properties })
            }
            _ => Err(not_an_object),
        }
    }

    fn read_attribute(&self, property: &ObjectProp, syntax: StringSyntax) -> Attribute {
        Attribute {
            name: read_name(&property.name),
            value: self.read_expression(&property.value, syntax).into(),
        }
    }

    /// Reads the blocks in a property's value, using the property's name as their keyword.
    fn read_blocks(&self, property: &ObjectProp, label_count: usize) -> Vec<JsonBlock> {
        let mut blocks = Vec::new();
        let keyword = read_name(&property.name);
        self.add_blocks(&keyword, &[], label_count, property, &mut blocks);
        blocks
    }

    /// Descends through nested objects, using property names as labels until there are
    /// `label_count` of them, and then reads each object as a block. `header` is the property that
    /// supplied the latest label or the keyword.
    fn add_blocks(
        &self,
        keyword: &Name,
        labels: &[Name],
        label_count: usize,
        header: &ObjectProp,
        blocks: &mut Vec<JsonBlock>,
    ) {
        for object in objects(&header.value) {
            if labels.len() < label_count {
                for property in arguments(object) {
                    let labels = [labels, &[read_name(&property.name)]].concat();
                    self.add_blocks(keyword, &labels, label_count, property, blocks);
                }
                continue;
            }
            let header = to_span(header.name.range());
            let block = NestedBlock {
                keyword: keyword.clone(),
                labels: labels.to_vec(),
                header,
                body: self.read_body(&keyword.text, object),
            };
            let span = Span::new(header.range().start, object.range.end);
            blocks.push(JsonBlock { block, span });
        }
    }

    fn read_body(&self, keyword: &str, object: &Object) -> Body {
        let mut body = Body::default();
        let inner = Self {
            level: self.level + 1,
            ..*self
        };
        for property in arguments(object) {
            let name = property.name.as_str();
            let label_count = usize::from((self.is_labeled)(name));
            if inner.level < BLOCK_LEVELS {
                let blocks = inner.read_blocks(property, label_count).into_iter();
                body.blocks.extend(blocks.map(|it| it.block.into()));
            }
            let syntax = StringSyntax::for_argument(keyword, name);
            body.attributes.push(self.read_attribute(property, syntax));
        }
        body
    }

    fn read_expression(&self, value: &Value, syntax: StringSyntax) -> Expression {
        let kind = match value {
            Value::StringLit(text) => return self.read_string(text, syntax),
            Value::NumberLit(number) => ExpressionKind::Number(number.value.into()),
            Value::BooleanLit(it) => ExpressionKind::Bool(it.value),
            Value::NullKeyword(_) => ExpressionKind::Null,
            Value::Array(array) => {
                let elements = array
                    .elements
                    .iter()
                    .map(|element| self.read_expression(element, syntax));
                ExpressionKind::Tuple(elements.collect())
            }
            Value::Object(object) => {
                let entry = |property: &ObjectProp| EntryExpression {
                    // Object keys can be templates too.
                    key: KeyExpression::Expression(match &property.name {
                        ObjectPropName::String(text) => self.read_string(text, syntax),
                        ObjectPropName::Word(word) => literal(word.value, word.range),
                    }),
                    value: self.read_expression(&property.value, syntax),
                };
                ExpressionKind::Object(object.properties.iter().map(entry).collect())
            }
        };
        Expression {
            span: to_span(value.range()),
            kind,
        }
    }

    /// Converts a JSON string to an expression according to `syntax`. If the string contains JSON
    /// escapes, the decoded text is parsed, and the spans are mapped back to the file.
    fn read_string(&self, text: &StringLit, syntax: StringSyntax) -> Expression {
        let has_template = || text.value.contains("${") || text.value.contains("%{");
        let parse = match syntax {
            StringSyntax::Expression => parse_expression,
            StringSyntax::Template if has_template() => parse_template,
            StringSyntax::Template | StringSyntax::Literal => {
                return literal(&text.value, text.range);
            }
        };
        let inner = between_quotes(text.range);
        let raw = self.source.slice(inner);
        let mut expression = if raw == text.value {
            parse(self.source, inner)
        } else {
            let decoded = Source::new(&text.value);
            let all = Span::new(0, text.value.len());
            let offsets = byte_offsets(raw, inner.start);
            // The spans can't be mapped back if `Source` stripped a byte order mark, or if the
            // string contains an unpaired surrogate.
            if decoded.text() != text.value || offsets.len() != all.len() + 1 {
                return unreadable(to_span(text.range));
            }
            let mut expression = parse(&decoded, all);
            expression.remap_spans(&|span| {
                (offsets[span.start as usize]..offsets[span.end as usize]).into()
            });
            expression
        };
        expression.span = to_span(text.range);
        expression
    }
}

fn read_name(name: &ObjectPropName) -> Name {
    Name {
        text: name.as_str().into(),
        span: between_quotes(name.range()),
    }
}

/// Maps each byte of a decoded JSON string, plus its end, to an offset in the file. `raw` is the
/// string as written, without quotes, and begins at byte `start`.
fn byte_offsets(raw: &str, start: u32) -> Vec<u32> {
    let mut offsets = Vec::with_capacity(raw.len() + 1);
    let mut rest = raw;
    while let Some(first) = rest.chars().next() {
        let at = start + (raw.len() - rest.len()) as u32;
        let hex = |from: usize| u16::from_str_radix(rest.get(from..from + 4)?, 16).ok();
        let (written, decoded) = match (first, rest.as_bytes().get(1)) {
            ('\\', Some(b'u')) => match (hex(2), hex(8)) {
                // A surrogate pair uses two escapes for one character.
                (Some(0xD800..0xDC00), Some(0xDC00..0xE000)) => (12, 4),
                (Some(unit), _) => {
                    let decoded = char::from_u32(unit.into()).map_or(3, char::len_utf8);
                    (6, decoded)
                }
                (None, _) => (2, 1),
            },
            ('\\', Some(_)) => (2, 1),
            _ => (first.len_utf8(), first.len_utf8()),
        };
        offsets.extend(std::iter::repeat_n(at, decoded));
        rest = rest.get(written..).unwrap_or_default();
    }
    offsets.push(start + raw.len() as u32);
    offsets
}

/// Iterates over an object's properties, skipping those named `//`, which are comments.
fn arguments<'a>(object: &'a Object<'a>) -> impl Iterator<Item = &'a ObjectProp<'a>> {
    object
        .properties
        .iter()
        .filter(|property| property.name.as_str() != "//")
}

/// Returns the object in `value`, or all objects in an array. An array declares several blocks with
/// the same labels.
fn objects<'a>(value: &'a Value<'a>) -> SmallVec<&'a Object<'a>, 1> {
    match value {
        Value::Object(object) => SmallVec::from([object]),
        Value::Array(array) => array.elements.iter().flat_map(objects).collect(),
        _ => SmallVec::new(),
    }
}

fn between_quotes(range: Range) -> Span {
    let start = range.start + 1;
    Span::new(start, range.end.saturating_sub(1).max(start))
}

fn literal(text: &str, range: Range) -> Expression {
    let template = Template::literal(text, between_quotes(range), false);
    Expression {
        span: to_span(range),
        kind: ExpressionKind::Template(template),
    }
}
