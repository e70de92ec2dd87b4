//! Parses and prints Terraform resource instance addresses, such as
//! `module.a["k"].data.aws_s3_bucket.b[0]`.
//!
//! An address names a resource instance within one stack, in both its configuration and its state.
//! Parsing reuses the HCL expression parser, and printing follows Terraform's rules for escaping
//! keys.

use std::fmt::Write;
use std::sync::Arc;

use arcstr::ArcStr;
use compact_str::CompactString;
use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{Expression, ExpressionKind, parse_expression};
use serde::{Deserialize, Serialize};

/// Whether a resource manages an object or only reads it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Mode {
    /// A `resource` block.
    Managed,
    /// A `data` block.
    Data,
}

impl Mode {
    /// Returns the name used in state files and in all our output formats.
    pub fn as_str(self) -> &'static str {
        match self {
            Mode::Managed => "managed",
            Mode::Data => "data",
        }
    }
}

/// The key that distinguishes the instances of a block with `count` or `for_each`. `[0]` and
/// `["0"]` are different keys.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum InstanceKey {
    /// A `count` index.
    Index(i64),
    /// A `for_each` key.
    Name(ArcStr),
}

impl InstanceKey {
    /// Converts an integer or string literal to a key. Returns `None` for any other expression.
    pub fn from_literal(expression: &Expression) -> Option<Self> {
        Some(match &expression.kind {
            ExpressionKind::Number(number) => InstanceKey::Index(number.parse().ok()?),
            _ => InstanceKey::Name(expression.literal()?.0.into()),
        })
    }
}

/// One module call in an address: its name and instance key.
pub type ModuleStep = (CompactString, Option<InstanceKey>);

/// The resource part of an address: its mode, type, name and instance key.
pub type ResourceStep = (Mode, Box<str>, Box<str>, Option<InstanceKey>);

/// Identifies a module instance by the module calls that lead to it from the root module. It is a
/// single shared pointer, because every resource instance has one and there are few distinct
/// values.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct ModulePath(Arc<Vec<ModuleStep>>);

impl ModulePath {
    /// Returns the module calls, outermost first. The list is empty for the root module.
    pub fn steps(&self) -> &[ModuleStep] {
        &self.0
    }

    fn write(&self, to: &mut impl Write) -> std::fmt::Result {
        for (at, (name, key)) in self.0.iter().enumerate() {
            write_step(
                to,
                if at == 0 { "module" } else { ".module" },
                name,
                key.as_ref(),
            )?;
        }
        Ok(())
    }

    /// Parses a path such as `module.a["k"].module.b`. An empty string means the root module.
    pub fn parse(text: &str) -> Option<Self> {
        if text.is_empty() {
            return Some(Self::default());
        }
        let mut parts = AddressParts::parse(text)?;
        parts.module.shrink_to_fit();
        parts.resource.is_none().then(|| Self(parts.module.into()))
    }
}

impl FromIterator<ModuleStep> for ModulePath {
    fn from_iter<T: IntoIterator<Item = ModuleStep>>(steps: T) -> Self {
        Self(Arc::new(steps.into_iter().collect()))
    }
}

/// The address of a resource instance within its stack.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Address {
    /// The module instance that declares the resource.
    pub module: ModulePath,
    /// Whether this is a managed resource or a data source.
    pub mode: Mode,
    /// The resource type, such as `aws_s3_bucket`.
    pub resource_type: ArcStr,
    /// The resource name, such as `logs` in `aws_s3_bucket.logs`.
    pub name: ArcStr,
    /// The instance key, if the block uses `count` or `for_each`.
    pub key: Option<InstanceKey>,
}

impl Address {
    /// Removes all instance keys, so that the address covers every instance of the resource.
    pub fn without_keys(&self) -> Self {
        let calls = self.module.steps().iter();
        Self {
            module: calls.map(|(name, _)| (name.clone(), None)).collect(),
            key: None,
            ..self.clone()
        }
    }

    /// Whether `other` is an instance of the same block, with the same key wherever this address
    /// has one.
    pub fn covers(&self, other: &Self) -> bool {
        let fits = |own: &Option<InstanceKey>, other| own.is_none() || own == other;
        let (own_calls, other_calls) = (self.module.steps(), other.module.steps());
        (self.mode, &self.resource_type, &self.name)
            == (other.mode, &other.resource_type, &other.name)
            && fits(&self.key, &other.key)
            && own_calls.len() == other_calls.len()
            && (own_calls.iter().zip(other_calls)).all(|(a, b)| a.0 == b.0 && fits(&a.1, &b.1))
    }

    /// Like `to_string`, but preallocates enough space for a typical address.
    pub fn to_text(&self) -> String {
        let mut text = String::with_capacity(96);
        _ = self.write(&mut text);
        text
    }

    fn write(&self, to: &mut impl Write) -> std::fmt::Result {
        if !self.module.0.is_empty() {
            self.module.write(to)?;
            to.write_char('.')?;
        }
        if self.mode == Mode::Data {
            to.write_str("data.")?;
        }
        write_step(to, &self.resource_type, &self.name, self.key.as_ref())
    }

    /// Parses an address as Terraform prints it.
    pub fn parse(text: &str) -> Option<Self> {
        let parts = AddressParts::parse(text)?;
        let (mode, resource_type, name, key) = parts.resource?;
        Some(Self {
            module: ModulePath(parts.module.into()),
            mode,
            resource_type: (*resource_type).into(),
            name: (*name).into(),
            key,
        })
    }
}

/// A parsed address that can refer to either a resource or a module.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AddressParts {
    /// The module calls, outermost first.
    pub module: Vec<ModuleStep>,
    /// The resource, or `None` if the address refers to a module.
    pub resource: Option<ResourceStep>,
}

impl AddressParts {
    fn parse(text: &str) -> Option<Self> {
        let expression = parse_expression(&Source::new(text), Span::new(0, text.len()));
        Self::from_expression(&expression, &mut |key| {
            InstanceKey::from_literal(key).map(Some)
        })
    }

    /// Interprets an expression in the configuration as an address. `read_key` is called for each
    /// index expression, and returns the instance key, `Some(None)` to ignore the index, or `None`
    /// to reject the address.
    pub fn from_expression(
        expression: &Expression,
        read_key: &mut dyn FnMut(&Expression) -> Option<Option<InstanceKey>>,
    ) -> Option<Self> {
        let mut names: Vec<(&str, Option<InstanceKey>)> = Vec::new();
        let mut rest = expression;
        let mut key = None;
        loop {
            match &rest.kind {
                ExpressionKind::Variable(name) => {
                    names.push((name, key.take()));
                    break;
                }
                ExpressionKind::Attribute(source, name) => {
                    names.push((&name.text, key.take()));
                    rest = source;
                }
                ExpressionKind::Index(source, index)
                    if !matches!(source.kind, ExpressionKind::Index(..)) =>
                {
                    key = read_key(index)?;
                    rest = source;
                }
                _ => return None,
            }
        }
        names.reverse();
        Self::from_names(&names)
    }

    fn from_names(mut rest: &[(&str, Option<InstanceKey>)]) -> Option<Self> {
        let mut module = Vec::new();
        while let [("module", None), (name, key), behind @ ..] = rest {
            module.push(((*name).into(), key.clone()));
            rest = behind;
        }
        let (mode, rest) = match rest {
            [("data", None), behind @ ..] => (Mode::Data, behind),
            rest => (Mode::Managed, rest),
        };
        let resource = match rest {
            [] if !module.is_empty() => None,
            [(resource_type, None), (name, key)] => {
                Some((mode, (*resource_type).into(), (*name).into(), key.clone()))
            }
            _ => return None,
        };
        Some(Self { module, resource })
    }
}

impl std::fmt::Display for InstanceKey {
    /// Writes `[0]` or `["name"]` with the same escapes as Terraform (`toHCLQuotedString`).
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = match self {
            InstanceKey::Index(index) => return write!(f, "[{index}]"),
            InstanceKey::Name(name) => name,
        };
        f.write_str("[\"")?;
        for (at, c) in name.char_indices() {
            match c {
                '\n' => f.write_str("\\n")?,
                '\r' => f.write_str("\\r")?,
                '\t' => f.write_str("\\t")?,
                '"' => f.write_str("\\\"")?,
                '\\' => f.write_str("\\\\")?,
                '$' | '%' if name[at + 1..].starts_with('{') => write!(f, "{c}{c}")?,
                c if is_printable(c) => f.write_char(c)?,
                c if (c as u32) < 0x10000 => write!(f, "\\u{:04x}", c as u32)?,
                c => write!(f, "\\U{:08x}", c as u32)?,
            }
        }
        f.write_str("\"]")
    }
}

/// Approximates Go's `unicode.IsPrint`.
fn is_printable(c: char) -> bool {
    let format = matches!(c, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2064}' | '\u{feff}');
    !format && !c.is_control() && (c == ' ' || !c.is_whitespace())
}

/// Writes `KIND.NAME[KEY]`.
fn write_step(
    to: &mut impl Write,
    kind: &str,
    name: &str,
    key: Option<&InstanceKey>,
) -> std::fmt::Result {
    to.write_str(kind)?;
    to.write_char('.')?;
    to.write_str(name)?;
    key.map_or(Ok(()), |key| write!(to, "{key}"))
}

/// Formats an output's address as Terraform prints it: `output.NAME`.
pub fn output_address(name: &str) -> String {
    format!("{OUTPUT_PREFIX}{name}")
}

/// Returns the `NAME` in `output.NAME`, or `None` for any other address.
pub fn parse_output_address(address: &str) -> Option<&str> {
    address.strip_prefix(OUTPUT_PREFIX)
}

const OUTPUT_PREFIX: &str = "output.";

impl std::fmt::Display for ModulePath {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.write(f)
    }
}

impl std::fmt::Display for Address {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.write(f)
    }
}
