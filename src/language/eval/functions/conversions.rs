//! Type conversions and sensitive marks.

use super::*;
use crate::eval::convert::convert;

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
    // Each ephemeral value is unknown here.
    fixed("ephemeralasnull", &[VERBATIM], ANY, |_, args| {
        Ok(if args[0].is_wholly_known() {
            args[0].clone()
        } else {
            Value::unknown().with_marks(args[0].all_marks())
        })
    }),
    fixed(
        "issensitive",
        &[ANY.allow(NULL | SENSITIVE)],
        BOOL,
        |evaluator, args| {
            // A provider can mark the value of a reference, and a hover marks further values.
            let is_literal = args[0]
                .origin
                .as_ref()
                .is_some_and(|it| !it.is_computed && it.last_reference.is_none());
            let is_certain =
                is_literal || args[0].is_sensitive() && !evaluator.scope.is_inspection();
            or_unknown(
                evaluator,
                is_certain.then(|| Value::bool(args[0].is_sensitive())),
            )
        },
    ),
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
        |evaluator, args| {
            let mut value = args[0].clone();
            // Users also unmark real secrets, for example to loop over them.
            if !evaluator.scope.is_inspection() || value.ty() == Type::Bool {
                value.marks = value.marks.only_references();
            }
            Ok(value)
        },
    ),
];
