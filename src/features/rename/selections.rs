//! Traces an object through expressions to find every access to one of its attributes (a
//! *selection*), so that rename can update them.
//!
//! The object might be `var`, or the outputs of a module. For example, given
//! `locals { net = module.network }`, the expression `local.net.vpc_id` selects the output
//! `vpc_id`. Starting from each reference, we walk outward through the enclosing expressions while
//! a [`Route`] tracks where the object is within the current value. Any use that we don't
//! understand is reported as a use of the whole object, so that no reference is missed.
//!
//! The tracing is purely syntactic. Planning finds the reads that certainly happen, whereas a
//! rename needs every read that could happen, even in modules that no stack uses.

use std::ptr;

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_inputs::config::MergedBlock;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Call, Expression, ExpressionKind, Splat, SyntaxPath};
use gantrycd_views::ide::ArgumentKind;
use rustc_hash::FxHashSet;

use super::code_index::Code;

/// The maximum length of a route. Without a limit, a local value that contains itself would produce
/// ever longer routes.
const MAX_STEPS: usize = 8;

/// One use of the traced object: an access by name, an access by computed key, or a use of the
/// whole object.
#[derive(Debug)]
pub(super) struct AttributeSelection {
    pub kind: SelectionKind,
    /// The location of the use. For a name, it excludes any quotes.
    pub location: Location,
    /// False if the same expression might also access a different object.
    pub is_certain: bool,
    /// Whether a missing attribute would be tolerated, because of `try`, `can` or a `lookup`
    /// default.
    pub has_fallback: bool,
}

#[derive(PartialEq, Eq, Debug)]
pub(super) enum SelectionKind {
    Name(CompactString),
    ComputedKey,
    Whole,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum RouteStep {
    Name(CompactString),
    /// Any element of a list.
    Elements,
    /// Any value in a map.
    Entries,
}

/// The path from a value to the traced object inside it. With no steps, the value is the object
/// itself.
///
/// A route passed to [`find_selections`] starts with the first name of a reference, as in `module`,
/// `network`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Route {
    steps: Vec<RouteStep>,
    is_certain: bool,
}

impl RouteStep {
    /// Returns the step that leads to any instance of a block, or `None` if the block has neither
    /// `count` nor `for_each`.
    pub(crate) fn to_instances(block: &MergedBlock) -> Option<Self> {
        let count = block.attribute("count").map(|_| Self::Elements);
        count.or_else(|| block.attribute("for_each").map(|_| Self::Entries))
    }
}

impl From<&str> for RouteStep {
    fn from(name: &str) -> Self {
        Self::Name(name.into())
    }
}

impl Route {
    pub(crate) fn new<'n>(names: impl IntoIterator<Item = &'n str>) -> Self {
        Self {
            steps: names.into_iter().map(RouteStep::from).collect(),
            is_certain: true,
        }
    }

    pub(crate) fn then(mut self, steps: impl IntoIterator<Item = RouteStep>) -> Self {
        self.steps.extend(steps);
        self
    }

    pub(crate) fn certain_if(mut self, is_certain: bool) -> Self {
        self.is_certain &= is_certain;
        self
    }

    /// Prepends `step`, producing the route from a value that contains the current one.
    pub(crate) fn behind(mut self, step: impl Into<RouteStep>) -> Self {
        self.steps.insert(0, step.into());
        self
    }

    fn take_step(&mut self) -> Option<RouteStep> {
        (!self.steps.is_empty()).then(|| self.steps.remove(0))
    }

    /// Returns the remaining route from an arbitrary element of the current value, or `None` if
    /// that value is the traced object itself.
    fn to_element(&self) -> Option<Self> {
        let mut rest = self.clone();
        let is_for_all = !matches!(rest.take_step()?, RouteStep::Name(_));
        Some(rest.certain_if(is_for_all))
    }
}

impl AttributeSelection {
    pub(crate) fn has_name(&self, name: &str) -> bool {
        matches!(&self.kind, SelectionKind::Name(own) if own == name)
    }
}

/// Finds all uses of the object at the end of `route`. The files in `module` are assumed to share
/// their local values.
pub(super) fn find_selections(module: &[Code], route: Route) -> Vec<AttributeSelection> {
    let mut found = Vec::new();
    let mut pending = vec![route];
    let mut seen = FxHashSet::default();
    while let Some(mut route) = pending.pop() {
        if seen.insert(route.clone())
            && let Some(RouteStep::Name(root)) = route.take_step()
        {
            for code in module {
                let mut follower = RouteFollower {
                    code,
                    found: &mut found,
                    locals: &mut pending,
                };
                follower.follow_variable(&root, &route, |it| it.loop_collection(&root).is_none());
            }
        }
    }
    found
}

/// Walks outward from a reference through its enclosing expressions, until their value no longer
/// contains the traced object.
struct RouteFollower<'a> {
    code: &'a Code<'a>,
    found: &'a mut Vec<AttributeSelection>,
    /// Routes that remain to be searched, one for each local value found to contain the object.
    locals: &'a mut Vec<Route>,
}

/// What an expression does with an operand that contains the traced object. `Unknown` is reported
/// as a use of the whole object.
enum RouteEffect {
    /// The expression's value also contains the object, at the given route.
    Passes(Route),
    /// Nothing is left to trace: the use has been handled, or the result doesn't depend on the
    /// object's attribute names.
    Ends,
    Unknown,
}

impl<'a> RouteFollower<'a> {
    fn follow_variable(
        &mut self,
        name: &str,
        route: &Route,
        is_wanted: impl Fn(&SyntaxPath) -> bool,
    ) {
        for path in self.code.body.find_variables(name) {
            let kind = ArgumentKind::at(&path);
            if matches!(kind, ArgumentKind::Value | ArgumentKind::References) && is_wanted(&path) {
                self.follow(path, route.clone());
            }
        }
    }

    fn follow(&mut self, mut path: SyntaxPath<'a>, mut route: Route) {
        loop {
            let inner = path.expression;
            let effect = match path.leave() {
                _ if route.steps.len() > MAX_STEPS => RouteEffect::Unknown,
                Some(_) => self.follow_parent(&path, inner, route.clone()),
                None => self.follow_argument(&path, route.clone()),
            };
            match effect {
                RouteEffect::Passes(next) => route = next,
                RouteEffect::Ends => return,
                RouteEffect::Unknown => {
                    return self.add(SelectionKind::Whole, inner.span, &path, &route);
                }
            }
        }
    }

    fn follow_parent(
        &mut self,
        path: &SyntaxPath<'a>,
        inner: &Expression,
        route: Route,
    ) -> RouteEffect {
        let parent = path.expression;
        let is_inner = |it: &Expression| ptr::eq(it, inner);
        if let Some(found) = parent.loops().iter().find(|it| is_inner(it.collection)) {
            return self.follow_loop(&found.value.text, inner, route.to_element());
        }
        match &parent.kind {
            ExpressionKind::Attribute(_, name) => {
                self.select(path, Some(&name.text), name.span, route)
            }
            ExpressionKind::Index(source, key) if is_inner(source) => {
                self.select(path, constant_key(key), key.text_span(), route)
            }
            ExpressionKind::Splat(splat) if is_inner(&splat.source) => {
                self.follow_splat(path, splat, route)
            }
            ExpressionKind::Call(call) if !call.expands_last => {
                self.follow_call(path, call, inner, route)
            }
            ExpressionKind::Binary(_, left, right) if is_empty(left) || is_empty(right) => {
                RouteEffect::Ends
            }
            _ => {
                pass_through(parent, inner, route).map_or(RouteEffect::Unknown, RouteEffect::Passes)
            }
        }
    }

    fn follow_call(
        &mut self,
        path: &SyntaxPath,
        call: &Call,
        inner: &Expression,
        route: Route,
    ) -> RouteEffect {
        let passed = match (&*call.name.text, &call.arguments[..]) {
            ("lookup" | "element", [source, key, defaults @ ..]) if ptr::eq(source, inner) => {
                let is_certain = route.steps.is_empty() || are_others_empty(defaults, inner);
                return self.select(
                    path,
                    constant_key(key),
                    key.text_span(),
                    route.certain_if(is_certain),
                );
            }
            ("length" | "can", _) => return RouteEffect::Ends,
            ("keys", _) if !route.steps.is_empty() => return RouteEffect::Ends,
            ("one", _) => route.to_element(),
            ("values", _) => route.to_element().map(|it| it.behind(RouteStep::Elements)),
            ("try" | "merge" | "sensitive" | "nonsensitive" | "tolist" | "tomap", all) => {
                Some(route.certain_if(are_others_empty(all, inner)))
            }
            _ => None,
        };
        passed.map_or(RouteEffect::Unknown, RouteEffect::Passes)
    }

    fn follow_splat(
        &mut self,
        path: &SyntaxPath<'a>,
        splat: &'a Splat,
        route: Route,
    ) -> RouteEffect {
        let mut element = path.clone();
        element.enter(&splat.each);
        while let Some(source) = element.expression.children().first() {
            element.enter(source);
        }
        let is_list = match route.steps.first() {
            Some(RouteStep::Name(index)) => index.parse::<usize>().is_ok(),
            step => step == Some(&RouteStep::Elements),
        };
        // A splat wraps a value that isn't a list in one, so that value is itself the element.
        self.follow(
            element,
            route.to_element().filter(|_| is_list).unwrap_or(route),
        );
        RouteEffect::Ends
    }

    fn follow_loop(
        &mut self,
        variable: &str,
        collection: &Expression,
        route: Option<Route>,
    ) -> RouteEffect {
        let Some(route) = route else {
            return RouteEffect::Unknown;
        };
        self.follow_variable(variable, &route, |path| {
            (path.loop_collection(variable)).is_some_and(|it| ptr::eq(it, collection))
        });
        RouteEffect::Ends
    }

    fn follow_argument(&mut self, path: &SyntaxPath, route: Route) -> RouteEffect {
        let each = route.to_element().map(|element| element.behind("value"));
        match (&path.blocks[..], &*path.attribute.name.text, each) {
            _ if ArgumentKind::at(path) == ArgumentKind::References => {}
            ([block], name, _) if block.keyword.text == "locals" => {
                self.locals.push(route.behind(name).behind("local"));
            }
            ([.., block], "for_each", each) if block.is_dynamic() => {
                return self.follow_loop(block.iterator_name(), path.expression, each);
            }
            ([block], "for_each", Some(each)) => self.follow_variable("each", &each, |user| {
                user.blocks.first().is_some_and(|it| ptr::eq(*it, *block))
                    && !ptr::eq(user.attribute, path.attribute)
                    && user.loop_collection("each").is_none()
            }),
            _ => return RouteEffect::Unknown,
        }
        RouteEffect::Ends
    }

    /// Advances `route` through an attribute access or index, and records a selection if the
    /// accessed value is the traced object. `key` is `None` if it is computed.
    fn select(
        &mut self,
        path: &SyntaxPath,
        key: Option<&str>,
        span: Span,
        mut route: Route,
    ) -> RouteEffect {
        match (route.take_step(), key) {
            (None, Some(name)) => self.add(SelectionKind::Name(name.into()), span, path, &route),
            (None, None) => self.add(SelectionKind::ComputedKey, span, path, &route),
            (Some(RouteStep::Name(wanted)), Some(name)) if wanted != name => {}
            (Some(RouteStep::Name(_)), None) => {
                return RouteEffect::Passes(route.certain_if(false));
            }
            (Some(_), _) => return RouteEffect::Passes(route),
        }
        RouteEffect::Ends
    }

    fn add(&mut self, kind: SelectionKind, span: Span, path: &SyntaxPath, route: &Route) {
        let catches_errors = |it: &&Expression| it.call_of("try").or(it.call_of("can")).is_some();
        let lookup = path.expression.call_of("lookup");
        self.found.push(AttributeSelection {
            kind,
            location: self.code.location(span),
            is_certain: route.is_certain,
            has_fallback: lookup.is_some_and(|call| call.arguments.len() > 2)
                || path.parents.iter().any(catches_errors),
        });
    }
}

/// Returns the route from `parent` if that expression merely wraps or chooses `inner`, as
/// parentheses or a tuple do.
fn pass_through(parent: &Expression, inner: &Expression, route: Route) -> Option<Route> {
    match &parent.kind {
        ExpressionKind::Parenthesis(_) => Some(route),
        ExpressionKind::Template(template) if template.parts.len() == 1 => Some(route),
        // The other branch must be empty, because Terraform converts both branches to a common type
        // that depends on their attribute names.
        ExpressionKind::Conditional(parts) if are_others_empty(&parts[1..], inner) => Some(route),
        ExpressionKind::Splat(_) => Some(route.behind(RouteStep::Elements)),
        ExpressionKind::Tuple(elements) => Some(
            route
                .behind(RouteStep::Elements)
                .certain_if(elements.len() == 1),
        ),
        ExpressionKind::Object(entries) => {
            let entry = entries.iter().find(|entry| ptr::eq(&entry.value, inner))?;
            Some(route.behind(entry.key.literal()?.0))
        }
        ExpressionKind::For(parts) if ptr::eq(&parts.result, inner) && !parts.is_grouped => {
            let key = parts.result_key.as_ref();
            Some(route.behind(key.map_or(RouteStep::Elements, |_| RouteStep::Entries)))
        }
        _ => None,
    }
}

fn constant_key(key: &Expression) -> Option<&str> {
    match &key.kind {
        ExpressionKind::Number(index) => Some(index),
        _ => Some(key.literal()?.0),
    }
}

fn are_others_empty(all: &[Expression], own: &Expression) -> bool {
    all.iter().all(|it| ptr::eq(it, own) || is_empty(it))
}

/// Whether an expression is `null`, `[]` or `{}`.
fn is_empty(expression: &Expression) -> bool {
    match &expression.kind {
        ExpressionKind::Null => true,
        ExpressionKind::Tuple(elements) => elements.is_empty(),
        ExpressionKind::Object(entries) => entries.is_empty(),
        _ => false,
    }
}

/// Lists the literal keys of an object expression, looking through `merge` calls and both branches
/// of a conditional. A `None` entry stands for a part whose keys are computed.
pub(super) fn written_keys(object: &Expression) -> Vec<Option<(&str, Span)>> {
    let parts = match &object.kind {
        ExpressionKind::Null => &[],
        ExpressionKind::Object(entries) => {
            return entries.iter().map(|it| it.key.literal()).collect();
        }
        ExpressionKind::Parenthesis(inner) => std::slice::from_ref(&**inner),
        ExpressionKind::Conditional(parts) => &parts[1..],
        ExpressionKind::Call(call) if call.name.text == "merge" => &call.arguments,
        _ => return vec![None],
    };
    parts.iter().flat_map(written_keys).collect()
}
