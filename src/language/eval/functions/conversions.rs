//! Type conversions and sensitive marks.

use super::*;
use crate::language::eval::convert::convert;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("tobool", &[VERBATIM], BOOL, |_, args| {
        convert(&args[0], &Type::Bool)
    }),
    fixed("tonumber", &[VERBATIM], NUMBER, |_, args| {
        convert(&args[0], &Type::Number)
    }),
    fixed("tostring", &[VERBATIM], TEXT, |_, args| {
        convert(&args[0], &Type::Text)
    }),
    fixed("tolist", &[VERBATIM], ANY, |_, args| {
        convert(&args[0], &Type::list(Type::Any))
    }),
    fixed("toset", &[VERBATIM], ANY, |_, args| {
        convert(&args[0], &Type::set(Type::Any))
    }),
    fixed("tomap", &[VERBATIM], ANY, |_, args| {
        convert(&args[0], &Type::map(Type::Any))
    }),
    fixed(
        "sensitive",
        &[VERBATIM.allow(UNKNOWN_CONTENT)],
        ANY,
        |_, args| Ok(args[0].clone().with_marks(Marks::SENSITIVE)),
    ),
    fixed(
        "nonsensitive",
        &[VERBATIM.allow(UNKNOWN_CONTENT)],
        ANY,
        |_, args| {
            let mut value = args[0].clone();
            value.marks = value.marks.only_references();
            Ok(value)
        },
    ),
];
