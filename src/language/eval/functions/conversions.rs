//! Terraform's explicit conversion functions, such as `tostring` and `toset`, and the functions
//! that add, remove or test the sensitive mark.
//!
//! The latter are more cautious during an *inspection*: an evaluation whose values are shown to the
//! user, as in a hover. There, we also mark values that merely look like secrets.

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
    // Ephemeral values always evaluate to unknown here, so a fully known value contains none.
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
            // We can only be sure that a literal isn't sensitive, because a provider may mark a
            // referenced value. Conversely, an inspection marks more values than Terraform does.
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
            // People also call `nonsensitive` on real secrets, for example to use them in
            // `for_each`, so keep anything but a Boolean hidden from display.
            if !evaluator.scope.is_inspection() || value.ty() == Type::Bool {
                value.marks = value.marks.without(Marks::SENSITIVE);
            }
            Ok(value)
        },
    ),
];
