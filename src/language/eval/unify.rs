//! Type unification: finds a common type that several types can all be converted to.
//!
//! Terraform does this for the branches of a conditional, the elements of a list and the arguments
//! of some functions. For example, `true ? 1 : "a"` is the string `"1"`, because `number` and
//! `string` unify to `string`.
//!
//! See <https://github.com/zclconf/go-cty/blob/v1.16.0/cty/convert/unify.go>.

use super::types::{Type, is_convertible};

/// Returns a type that all `types` can be converted to, or `None` if there is none. The result is
/// `Type::Unknown` if it can't be determined, or if there are more than 64 distinct types.
pub(crate) fn unify(types: &[Type]) -> Option<Type> {
    let mut distinct: Vec<&Type> = Vec::new();
    for ty in types {
        if !distinct.contains(&ty) {
            distinct.push(ty);
            if distinct.len() > 64 {
                return Some(Type::Unknown);
            }
        }
    }
    unify_distinct(&distinct)
}

fn unify_distinct(types: &[&Type]) -> Option<Type> {
    let contains = |test: fn(&Type) -> bool| types.iter().any(|ty| test(ty));
    if contains(|ty| *ty == Type::Unknown) {
        let known = types.iter().copied().filter(|ty| **ty != Type::Unknown);
        let known: Vec<&Type> = known.collect();
        // `string` is the only result that doesn't depend on what the unknown type turns out to be.
        return match unify_distinct(&known) {
            Some(Type::Text) => Some(Type::Text),
            _ => Some(Type::Unknown),
        };
    }
    let maps = contains(|ty| matches!(ty, Type::Map(_)));
    let lists = contains(|ty| matches!(ty, Type::List(_)));
    let sets = contains(|ty| matches!(ty, Type::Set(_)));
    let objects = contains(|ty| matches!(ty, Type::Object(_)));
    let tuples = contains(|ty| matches!(ty, Type::Tuple(_)));
    if objects && tuples {
        return None;
    }
    if contains(Type::is_primitive) {
        return most_general(types);
    }
    let kinds = [maps, lists, sets, objects, tuples];
    match kinds.iter().filter(|is_there| **is_there).count() {
        // Terraform leaves the type undecided if there is an untyped null.
        1 if contains(|ty| *ty == Type::Any) => Some(Type::Any),
        1 if maps => unify_children(types).map(Type::map),
        1 if lists => unify_children(types).map(Type::list),
        1 if sets => unify_children(types).map(Type::set),
        1 => unify_structures(types),
        2 if maps && objects || lists && tuples => match unify_with_collections(types) {
            Some(found) if found != Type::Any => Some(found),
            _ => most_general(types),
        },
        _ => most_general(types),
    }
}

/// Picks one of `types` that all the others can be converted to. Prefers strings, then lists and
/// maps, then the remaining types, and `any` last.
fn most_general(types: &[&Type]) -> Option<Type> {
    let candidates = types.iter().filter(|to| accepts_all(to, types));
    let best = candidates.min_by_key(|ty| match ty {
        Type::Text => 0,
        Type::List(_) | Type::Map(_) => 1,
        Type::Any => 3,
        _ => 2,
    });
    best.map(|ty| (*ty).clone())
}

fn accepts_all(to: &Type, types: &[&Type]) -> bool {
    types.iter().all(|from| is_convertible(from, to))
}

fn unify_children(types: &[&Type]) -> Option<Type> {
    let children = types.iter().flat_map(|ty| ty.children().cloned());
    unify(&children.collect::<Vec<_>>())
}

/// Unifies a mix of objects and maps into a map type, or a mix of tuples and lists into a list
/// type.
fn unify_with_collections(types: &[&Type]) -> Option<Type> {
    let is_structure = |ty: &&&Type| matches!(ty, Type::Object(_) | Type::Tuple(_));
    let structures: Vec<&Type> = types.iter().filter(is_structure).copied().collect();
    let converted = unify_as_collection(&structures)?;
    let others = types.iter().filter(|ty| !is_structure(ty));
    let mut collections: Vec<Type> = others.map(|ty| (*ty).clone()).collect();
    collections.push(converted.clone());
    let found = unify(&collections)?;
    // Terraform converts nested types twice here, and we don't reproduce the results.
    let is_nested = converted
        .children()
        .any(|ty| !ty.is_primitive() && *ty != Type::Any);
    if is_nested && found != converted {
        return Some(Type::Unknown);
    }
    Some(found)
}

/// Unifies objects with the same attribute names into an object type, or tuples of the same length
/// into a tuple type. If the shapes differ, falls back to a map or list.
fn unify_structures(types: &[&Type]) -> Option<Type> {
    let names = |ty: &Type| match ty {
        Type::Object(attributes) => attributes.iter().map(|(name, _)| name.clone()).collect(),
        _ => Vec::new(),
    };
    let first_names = names(types[0]);
    let length = types[0].children().count();
    let has_same_shape = |ty: &&Type| ty.children().count() == length && names(ty) == first_names;
    if !types.iter().all(has_same_shape) {
        return unify_as_collection(types);
    }
    let rows: Vec<Vec<&Type>> = types.iter().map(|ty| ty.children().collect()).collect();
    let mut children = Vec::with_capacity(length);
    for index in 0..length {
        let column: Vec<Type> = rows.iter().map(|row| row[index].clone()).collect();
        children.push(unify(&column)?);
    }
    let found = match types[0] {
        Type::Object(_) => Type::Object(first_names.into_iter().zip(children).collect()),
        _ => Type::Tuple(children.into()),
    };
    if accepts_all(&found, types) {
        return Some(found);
    }
    unify_as_collection(types)
}

/// Unifies objects into a map type, or tuples into a list type.
fn unify_as_collection(types: &[&Type]) -> Option<Type> {
    let element = unify_children(types)?;
    let found = match types[0] {
        Type::Object(_) => Type::map(element),
        _ => Type::list(element),
    };
    accepts_all(&found, types).then_some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn object(attributes: &[(&str, Type)]) -> Type {
        let attributes = attributes
            .iter()
            .map(|(key, ty)| ((*key).into(), ty.clone()));
        Type::Object(attributes.collect())
    }

    #[test]
    fn types_unify_as_in_a_conditional() {
        let text = object(&[("a", Type::Text)]);
        let number = object(&[("a", Type::Number)]);
        let other = object(&[("b", Type::Number)]);
        for (types, found) in [
            (vec![Type::Number, Type::Text], Some(Type::Text)),
            (vec![Type::Bool, Type::Number], None),
            (vec![Type::Any, Type::Number], Some(Type::Number)),
            (vec![text.clone(), number.clone()], Some(text.clone())),
            (vec![text.clone(), other], Some(Type::map(Type::Text))),
            (
                vec![Type::map(Type::Bool), text.clone()],
                Some(Type::map(Type::Text)),
            ),
            (vec![text.clone(), Type::Tuple([].into())], None),
            (vec![Type::Unknown, Type::Text], Some(Type::Text)),
            (vec![Type::Unknown, Type::Number], Some(Type::Unknown)),
        ] {
            assert_eq!(unify(&types), found, "{types:?}");
        }
    }
}
