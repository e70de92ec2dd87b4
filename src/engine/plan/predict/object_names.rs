//! Evaluates the argument that names the object in a `data` or `resource` block, even if its value
//! is only partly known.
//!
//! ```hcl
//! locals { prefix = "${var.env}-shop" }
//! data "aws_s3_bucket" "pages" { bucket = "${local.prefix}-pages" }
//! ```
//!
//! If the variable is unknown, the name evaluates to `<var.env>-shop-pages`. That is
//! enough to rule out most buckets, and to compare the name with a *successor*: a new object that
//! the data source may find instead of a removed one.

use arcstr::ArcStr;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_language::eval::{PartialText, Value};

use crate::evaluation::{BlockInstance, Evaluation, Evaluations};
use crate::model::Uncertainty;

/// Nouns that denote content rather than a name. An argument named after its type's last word is
/// usually the name, like `bucket` in `aws_s3_bucket`, but `policy` in `aws_s3_bucket_policy` is a
/// document.
const CONTENT_NOUNS: [&str; 8] = [
    "acl",
    "certificate",
    "configuration",
    "definition",
    "document",
    "password",
    "policy",
    "secret",
];

/// Whether an argument names its block's object. Unlike [`is_name_argument`], this excludes
/// arguments that hold content, such as `policy`.
pub fn is_plain_name(resource_type: &str, argument: &str) -> bool {
    is_name_argument(resource_type, argument)
        && !CONTENT_NOUNS.iter().any(|noun| argument.ends_with(noun))
}

/// Returns the argument that names a block's object, along with its value. If several qualify,
/// `name` wins.
pub(crate) fn name_argument(
    evaluation: &Evaluation,
    instance: &BlockInstance,
) -> Option<(Box<str>, Value)> {
    let resource_type = instance.block.base().block().label()?;
    instance
        .block
        .attribute_names()
        .into_iter()
        .filter(|name| is_name_argument(resource_type, name))
        .filter_map(|name| {
            let value = evaluation.argument(instance, &name);
            (!value.is_null()).then_some((name, value))
        })
        .min_by_key(|(name, _)| **name != *"name")
}

/// Evaluates a name without using variable defaults, and says why it is unknown. `resource` is the
/// address to show in messages.
pub(super) fn unknown_name(
    evaluations: &Evaluations,
    instance: &BlockInstance,
    (resource, argument): (&str, &str),
) -> (PartialText, Uncertainty) {
    let name = (evaluations.without_defaults.argument(instance, argument)).to_partial_text();
    let uncertainty = match first_variable(&name) {
        Some(variable) => Uncertainty::UnknownVariable(variable),
        None => Uncertainty::UnknownArgument(format!("{resource}.{argument}").into()),
    };
    (name, uncertainty)
}

/// Returns the root variable that the first hole in a name comes from, if it does.
pub(super) fn first_variable(name: &PartialText) -> Option<ArcStr> {
    let hole = name.holes().next().filter(|it| it.is_input())?;
    Some(
        hole.name()
            .strip_prefix("var.")?
            .split(['.', ','])
            .next()?
            .into(),
    )
}
