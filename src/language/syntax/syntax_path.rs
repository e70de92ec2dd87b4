//! Locates expressions in a block body together with their ancestors: the enclosing nested blocks,
//! argument and parent expressions.
//!
//! The syntax tree has no parent pointers, but the meaning of a name depends on its context. For
//! example, `local.name` normally refers to a local value, but in
//! `[for local in var.list : local.name]` it reads a loop variable.

use std::ptr;

use gantrycd_base::text::Span;

use super::expression::{
    Attribute, Body, Expression, ExpressionKind, Name, NestedBlock, TemplatePart, add_children,
};

/// An expression together with all of its ancestors within a block body.
#[derive(Clone, Debug)]
pub struct SyntaxPath<'a> {
    /// The nested blocks that enclose `attribute`, outermost first.
    pub blocks: Vec<&'a NestedBlock>,
    pub attribute: &'a Attribute,
    /// The expressions that enclose `expression`, outermost first, starting with the value of
    /// `attribute`.
    pub parents: Vec<&'a Expression>,
    pub expression: &'a Expression,
}

/// A `for` expression, or a `%{ for }` directive in a template.
pub struct Loop<'a> {
    key: Option<&'a Name>,
    pub value: &'a Name,
    pub collection: &'a Expression,
    /// The expressions in which the loop variables are in scope.
    scope: Vec<&'a Expression>,
}

impl Body {
    /// Returns a path to the value of every argument, including those in nested blocks.
    pub fn argument_paths(&self) -> Vec<SyntaxPath<'_>> {
        let own = self.attributes.iter().map(|attribute| SyntaxPath {
            blocks: Vec::new(),
            attribute,
            parents: Vec::new(),
            expression: &attribute.value,
        });
        let nested = self.blocks.iter().flat_map(|block| {
            block.body.argument_paths().into_iter().map(|mut path| {
                path.blocks.insert(0, block);
                path
            })
        });
        own.chain(nested).collect()
    }

    /// Returns the path to the innermost expression at byte `offset`. If the offset is on an
    /// argument's name, the path leads to that argument's whole value.
    pub fn path_at(&self, offset: u32) -> Option<SyntaxPath<'_>> {
        let mut path = self.argument_paths().into_iter().find(|path| {
            path.attribute.name.span.touches(offset) || path.expression.span.touches(offset)
        })?;
        while let Some(child) =
            (path.expression.children().into_iter()).find(|child| child.span.touches(offset))
        {
            path.enter(child);
        }
        Some(path)
    }

    /// Finds every reference that starts with `name`, such as `var`. This includes uses of a loop
    /// variable that shadows the name.
    pub fn find_variables(&self, name: &str) -> Vec<SyntaxPath<'_>> {
        let is_wanted = |expression: &Expression| expression.variable() == Some(name);
        self.argument_paths()
            .into_iter()
            .flat_map(|it| it.find(&is_wanted))
            .collect()
    }
}

impl<'a> SyntaxPath<'a> {
    pub fn enter(&mut self, child: &'a Expression) {
        self.parents.push(self.expression);
        self.expression = child;
    }

    /// Moves up to the parent expression and returns the previous one, or `None` if there is no
    /// parent.
    pub fn leave(&mut self) -> Option<&'a Expression> {
        let parent = self.parents.pop()?;
        Some(std::mem::replace(&mut self.expression, parent))
    }

    /// Returns the keywords of the enclosing nested blocks, outermost first.
    pub fn keywords(&self) -> Vec<&'a str> {
        self.blocks.iter().map(|it| &*it.keyword.text).collect()
    }

    /// Iterates over the `(parent, child)` expression pairs along the path, outermost first.
    pub fn steps(&self) -> impl Iterator<Item = (&'a Expression, &'a Expression)> {
        let children = self.parents.iter().skip(1).chain([&self.expression]);
        self.parents.iter().copied().zip(children.copied())
    }

    /// Returns paths to the expressions that match `is_wanted`, searching the current expression
    /// and all of its descendants.
    pub fn find(mut self, is_wanted: &dyn Fn(&Expression) -> bool) -> Vec<Self> {
        let mut found = Vec::new();
        self.collect(is_wanted, &mut found);
        found
    }

    fn collect(&mut self, is_wanted: &dyn Fn(&Expression) -> bool, found: &mut Vec<Self>) {
        if is_wanted(self.expression) {
            found.push(self.clone());
        }
        for child in self.expression.children() {
            self.enter(child);
            self.collect(is_wanted, found);
            self.leave();
        }
    }

    /// If `variable` is a loop variable or `dynamic` block iterator at this position, returns the
    /// collection it iterates over. The innermost declaration wins.
    pub fn loop_collection(&self, variable: &str) -> Option<&'a Expression> {
        let blocks = self.dynamic_blocks();
        let of_blocks = blocks
            .filter(|block| block.iterator_name() == variable)
            .filter_map(|block| Some(&**block.body.attribute("for_each")?));
        let loops = self.steps().flat_map(|(parent, child)| {
            parent
                .loops()
                .into_iter()
                .filter(move |it| it.declares(variable, child))
        });
        of_blocks.chain(loops.map(|it| it.collection)).last()
    }

    /// Returns the enclosing `dynamic` blocks whose iterator is in scope, outermost first. A
    /// block's iterator isn't in scope in its own `for_each`.
    pub fn dynamic_blocks(&self) -> impl Iterator<Item = &'a NestedBlock> {
        let is_collection = self.attribute.name.text == "for_each";
        let count = self.blocks.len().saturating_sub(is_collection.into());
        let blocks = self.blocks[..count].iter().copied();
        blocks.filter(|block| block.is_dynamic())
    }

    /// Returns the dotted names of the reference that contains the expression, up to the first
    /// index: `var` and `subnets` for `var.subnets[0].id`.
    ///
    /// Returns `None` if the expression isn't part of those names, or if the reference starts with
    /// a loop variable.
    pub fn reference_names(&self) -> Option<Vec<(&'a str, Span)>> {
        let is_attribute = |it: &&&Expression| matches!(it.kind, ExpressionKind::Attribute(..));
        let outermost = self.parents.iter().rev().take_while(is_attribute).last();
        let mut current = *outermost.unwrap_or(&self.expression);
        let mut names = Vec::new();
        while let ExpressionKind::Attribute(source, name) = &current.kind {
            names.insert(0, (&*name.text, name.span));
            current = source;
        }
        let root = current.variable()?;
        names.insert(0, (root, current.span));
        self.loop_collection(root).is_none().then_some(names)
    }
}

impl Loop<'_> {
    fn declares(&self, variable: &str, user: &Expression) -> bool {
        let mut names = self.key.into_iter().chain([self.value]);
        names.any(|name| name.text == variable) && self.scope.iter().any(|it| ptr::eq(*it, user))
    }
}

impl NestedBlock {
    /// Returns the name of a `dynamic` block's iterator variable, which is its label unless
    /// `iterator` is set.
    pub fn iterator_name(&self) -> &str {
        let custom = self.body.attribute("iterator").and_then(|it| it.variable());
        custom.unwrap_or_else(|| self.effective_keyword())
    }
}

impl Expression {
    /// Returns the name if this expression is a bare identifier, such as the `var` in `var.region`.
    pub fn variable(&self) -> Option<&str> {
        match &self.kind {
            ExpressionKind::Variable(name) => Some(name),
            _ => None,
        }
    }

    /// Returns the loops that this expression itself introduces, outermost first. A `for`
    /// expression is one loop, whereas a template can contain several `%{ for }` directives.
    pub fn loops(&self) -> Vec<Loop<'_>> {
        match &self.kind {
            ExpressionKind::For(parts) => {
                let optional = parts.result_key.iter().chain(&parts.condition);
                vec![Loop {
                    key: parts.key.as_ref(),
                    value: &parts.value,
                    collection: &parts.collection,
                    scope: optional.chain([&parts.result]).collect(),
                }]
            }
            ExpressionKind::Template(template) => template_loops(&template.parts),
            _ => Vec::new(),
        }
    }
}

fn template_loops(parts: &[TemplatePart]) -> Vec<Loop<'_>> {
    let mut loops = Vec::new();
    for part in parts {
        match part {
            TemplatePart::Literal(..) | TemplatePart::Interpolation(_) => {}
            TemplatePart::If(_, then, otherwise) => {
                loops.extend(template_loops(then));
                loops.extend(template_loops(otherwise));
            }
            TemplatePart::For(directive) => {
                let mut scope = Vec::new();
                add_children(&directive.body, &mut scope);
                loops.push(Loop {
                    key: directive.key.as_ref(),
                    value: &directive.value,
                    collection: &directive.collection,
                    scope,
                });
                loops.extend(template_loops(&directive.body));
            }
        }
    }
    loops
}
