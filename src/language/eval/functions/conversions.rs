//! Type conversions and sensitive marks.

use super::*;
use crate::language::eval::convert::convert;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("tobool", &[VERBATIM], ConstType::Bool, |_, args| {
        convert(&args[0], &Type::Bool)
    }),
    fixed("tonumber", &[VERBATIM], ConstType::Number, |_, args| {
        convert(&args[0], &Type::Number)
    }),
    fixed("tostring", &[VERBATIM], ConstType::Text, |_, args| {
        convert(&args[0], &Type::Text)
    }),
    fixed("tolist", &[VERBATIM], ConstType::Any, |_, args| {
        convert(&args[0], &Type::list(Type::Any))
    }),
    fixed("toset", &[VERBATIM], ConstType::Any, |_, args| {
        convert(&args[0], &Type::set(Type::Any))
    }),
    fixed("tomap", &[VERBATIM], ConstType::Any, |_, args| {
        convert(&args[0], &Type::map(Type::Any))
    }),
    fixed(
        "sensitive",
        &[VERBATIM.allow(UNKNOWN_CONTENT)],
        ConstType::Any,
        |_, args| Ok(args[0].clone().with_marks(Marks::SENSITIVE)),
    ),
    fixed(
        "nonsensitive",
        &[VERBATIM.allow(UNKNOWN_CONTENT)],
        ConstType::Any,
        |_, args| {
            let mut value = args[0].clone();
            value.marks = value.marks.only_references();
            Ok(value)
        },
    ),
];
