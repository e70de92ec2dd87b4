//! Determines whether Terragrunt may leave a unit out of an apply, because of `skip = true` or a
//! block such as `exclude { if = true, actions = ["apply"] }`.
//!
//! We can't assume that such a unit will ever be applied. An unknown condition or action list is
//! treated as a possible exclusion.

use gantrycd_language::eval::Value;
use gantrycd_language::syntax::Body;

use super::scope::FileScope;
use super::sections::may_be_true;

/// The values in an `exclude` block's `actions` that include `apply`.
const APPLY_ACTIONS: [&str; 3] = ["apply", "all", "all_except_output"];

/// A configuration's `skip` and `exclude` settings. Each field is `None` if no file sets it.
#[derive(Clone, Copy, Default)]
pub(super) struct UnitExclusion {
    may_skip: Option<bool>,
    /// Whether the `exclude` block's `if` condition may be true.
    may_exclude: Option<bool>,
    may_list_apply: Option<bool>,
}

impl UnitExclusion {
    pub(super) fn read(scope: &FileScope, body: &Body) -> Self {
        let block = body.blocks("exclude").next();
        let argument = |name| scope.attribute(&block?.body, name);
        let actions = argument("actions").filter(|it| !it.is_known() || !it.elements().is_empty());
        Self {
            may_skip: scope.attribute(body, "skip").map(|it| may_be_true(&it)),
            may_exclude: block.map(|_| argument("if").is_some_and(|it| may_be_true(&it))),
            may_list_apply: actions.map(|it| may_list_apply(&it)),
        }
    }

    /// Merges a file's settings over those of the `parent` it includes. An `exclude` block replaces
    /// the parent's, except that a deep merge inherits `actions` if the block lists none.
    pub(super) fn merged_over(self, parent: Self, is_deep: bool) -> Self {
        let inherits_actions = is_deep || self.may_exclude.is_none();
        let inherited = if inherits_actions {
            parent.may_list_apply
        } else {
            None
        };
        Self {
            may_skip: self.may_skip.or(parent.may_skip),
            may_exclude: self.may_exclude.or(parent.may_exclude),
            may_list_apply: self.may_list_apply.or(inherited),
        }
    }

    pub(super) fn may_prevent_apply(self) -> bool {
        self.may_skip == Some(true)
            || self.may_exclude == Some(true) && self.may_list_apply == Some(true)
    }
}

fn may_list_apply(actions: &Value) -> bool {
    let is_apply = |text: &str| APPLY_ACTIONS.iter().any(|it| it.eq_ignore_ascii_case(text));
    let mut texts = actions.elements().iter().map(Value::as_text);
    !actions.is_known() || texts.any(|text| text.is_none_or(is_apply))
}
