//! Terraform's set functions: `setintersection`, `setproduct`, `setsubtract` and `setunion`.
//!
//! Except for `setproduct`, these need fully known arguments, since an unknown element might equal
//! any other.

use super::*;
use crate::eval::convert::convert;
use crate::eval::set::{ValueSet, build_set};
use crate::eval::unify::unify;

pub(super) const FUNCTIONS: &[Function] = &[
    variadic("setintersection", &[SET], SET, ANY, |evaluator, args| {
        combine_sets(args, |a, b| select(evaluator, a, b, true))
    }),
    variadic(
        "setproduct",
        &[],
        ANY.allow(UNKNOWN | SENSITIVE),
        ANY,
        setproduct,
    ),
    fixed("setsubtract", &[SET, SET], ANY, |evaluator, args| {
        combine_sets(args, |a, b| select(evaluator, a, b, false))
    }),
    variadic("setunion", &[SET], SET, ANY, |_, args| {
        combine_sets(args, |mut a, b| {
            a.extend_from_slice(b);
            Some(a)
        })
    }),
];

/// Keeps the `elements` that occur in `others` if `is_among_others` is true, and those that don't
/// otherwise. Returns `None` if a limit is exceeded.
fn select(
    evaluator: &Evaluator<'_>,
    elements: Vec<Value>,
    others: &[Value],
    is_among_others: bool,
) -> Option<Vec<Value>> {
    evaluator.spend_steps(elements.len()).then_some(())?;
    let mut set = ValueSet::default();
    others.iter().for_each(|other| set.insert(other));
    let mut selected = Vec::new();
    for element in elements {
        if set.contains(evaluator, &element)? == is_among_others {
            selected.push(element);
        }
    }
    Some(selected)
}

fn combine_sets(
    sets: &[Value],
    combine: impl Fn(Vec<Value>, &[Value]) -> Option<Vec<Value>>,
) -> EvalResult {
    if !sets.iter().all(Value::is_wholly_known) {
        return Ok(Value::unknown());
    }
    // An empty, untyped set is compatible with any element type, so leave it out of the
    // unification.
    let typed = sets
        .iter()
        .map(Value::ty)
        .filter(|ty| *ty != Type::set(Type::Any));
    let typed: Vec<Type> = typed.collect();
    let has_untyped_elements = sets
        .iter()
        .any(|set| set.ty() == Type::set(Type::Any) && !set.elements().is_empty());
    let ty = match &typed[..] {
        [] => Type::set(Type::Any),
        types => unify(types).ok_or(EvalError)?,
    };
    if has_untyped_elements || ty.is_dynamic() && !typed.is_empty() {
        return Ok(Value::unknown());
    }
    let mut result: Option<Vec<Value>> = None;
    for set in sets {
        let set = convert(set, &ty)?;
        result = match result {
            None => Some(set.elements().to_vec()),
            Some(before) => combine(before, set.elements()),
        };
        if !set.is_known() || result.is_none() {
            return Ok(Value::unknown());
        }
    }
    let element = ty.children().next().cloned().unwrap_or(Type::Unknown);
    Ok(build_set(element, result.unwrap_or_default()).into())
}

/// Returns the Cartesian product of the arguments. The result is a set if any argument is a set,
/// and a list otherwise.
fn setproduct(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    if args.len() < 2 {
        return Err(EvalError);
    }
    let mut marks: Marks = args.iter().map(|arg| arg.marks).collect();
    let mut types = Vec::new();
    let mut product: Vec<Vec<Value>> = vec![Vec::new()];
    let mut values = 0_usize;
    let mut bytes = 0_usize;
    for arg in args {
        let ValueData::List(ty, elements) = convert(arg, &Type::list(Type::Any))?.data else {
            return Ok(Value::unknown().with_marks(marks));
        };
        let Some(size) = evaluator.spend_steps_for(arg) else {
            return Ok(Value::unknown().with_marks(marks));
        };
        // Check the size before building the product. Each existing tuple is repeated once per new
        // element, and each new element once per existing tuple.
        let grow = |total: usize, added: usize| {
            let repeated = total.saturating_mul(elements.len());
            repeated.saturating_add(added.saturating_mul(product.len()))
        };
        (values, bytes) = (grow(values, size.values), grow(bytes, size.bytes));
        let is_open = ty.is_dynamic() && !elements.is_empty();
        if is_open || !evaluator.allows_text(bytes) || !evaluator.reserve_values(values) {
            return Ok(Value::unknown().with_marks(marks));
        }
        let before = product.iter();
        let longer = before.flat_map(|before| {
            elements
                .iter()
                .map(|element| [before.as_slice(), std::slice::from_ref(element)].concat())
        });
        product = longer.collect();
        types.push(ty);
    }
    let ty = Type::Tuple(types.into());
    let tuples: Vec<Value> = product.into_iter().map(Value::tuple).collect();
    let data = if args.iter().all(is_sequence) {
        ValueData::List(ty, tuples.into())
    } else {
        marks |= tuples.iter().map(Value::all_marks).collect();
        build_set(ty, tuples)
    };
    Ok(Value::from(data).with_marks(marks))
}
