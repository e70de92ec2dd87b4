//! Runs the rules that determine the identity of a [row](crate::StateRow).
//!
//! Rules are tried in order until one returns either an identity or the reason why there is none.
//! [`RuleInput::identity`] returns just that result, while [`RuleInput::trace`] also records each
//! step for the `explain` command. Both share one loop, so an explanation can't disagree with the
//! decision.

use crate::{IdSource, Identity, NoIdentity, ResourceType, StateRow, TagScheme};

/// A resource instance's identity, or the reason why it has none.
pub type IdentityResult = Result<Identity, NoIdentity>;

/// An identity result that is stored in cached state instead of being computed from attributes.
pub type InventoryVerdict<'a> = Result<&'a Identity, &'a NoIdentity>;

/// One step in determining an identity. Rules are tried in order, and the first to reach a decision
/// wins.
#[derive(Debug)]
pub struct IdentityRule {
    /// The rule's name in all output formats. It must never change.
    pub name: &'static str,
    /// Words the question that the rule answers, using the provider's terms, such as "tag" or
    /// "label".
    pub question: fn(&TagScheme) -> String,
    /// Lists the values that the rule looks at, for `explain`.
    pub(crate) consulted_sections: fn(&RuleInput) -> Vec<ConsultedSection>,
    /// Returns a decision, or `None` to defer to the next rule. This runs for every resource
    /// instance in every state, so it must be fast.
    pub(crate) apply: fn(&RuleInput) -> Option<IdentityResult>,
}

/// A part of the state or configuration that a rule looked at, as shown by `explain`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConsultedSection {
    /// The part's name: `provider`, `comment`, `type`, `identity`, `inventory`, or an attribute
    /// name.
    pub section: &'static str,
    /// The tag's key, if the section is a tag map.
    pub key: Option<&'static str>,
    pub value: SectionValue,
    /// Whether the rule uses this value, as opposed to one that is absent or overridden.
    pub is_decisive: bool,
}

/// The value that a rule found in a [`ConsultedSection`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SectionValue {
    /// The literal value. Sensitive values have already been redacted.
    Text(Box<str>),
    /// There is no value, for the given reason.
    Absent(Box<str>),
}

/// A resource instance together with the identity rules that apply to it.
pub struct RuleInput<'a> {
    pub(crate) row: &'a StateRow,
    /// Whether the resource's block has an ignore comment.
    pub(crate) is_ignored: bool,
    /// Why the provider's rules don't apply, if it is unsupported or turned off.
    pub(crate) provider_refusal: Option<NoIdentity>,
    pub(crate) known_type: &'static ResourceType,
    pub(crate) scheme: &'static TagScheme,
    pub(crate) id_source: IdSource,
    pub(crate) inventory_verdict: Option<InventoryVerdict<'a>>,
    /// The common rules, followed by the provider's own.
    pub(crate) rules: [&'static [IdentityRule]; 2],
}

/// A record of how the rules arrived at an identity result.
#[derive(Debug)]
pub struct Trace {
    /// The rules that ran, in order. The last one made the decision.
    pub steps: Vec<RuleStep>,
    /// The remaining rules, which didn't run.
    pub unreached_rules: Vec<&'static IdentityRule>,
    pub result: IdentityResult,
}

/// One rule's entry in a [`Trace`].
#[derive(Debug)]
pub struct RuleStep {
    pub rule: &'static IdentityRule,
    /// The values that the rule looked at.
    pub consulted: Vec<ConsultedSection>,
    /// The rule's decision, or `None` if it deferred to the next rule.
    pub result: Option<IdentityResult>,
}

impl<'a> RuleInput<'a> {
    /// Creates the input for an entry in cached state that has a stored `verdict` instead of the
    /// attributes to compute one from. An ignore comment still overrides the verdict.
    pub fn from_inventory(
        row: &'a StateRow,
        is_ignored: bool,
        verdict: InventoryVerdict<'a>,
    ) -> Self {
        let known_type = ResourceType::find(&row.address.resource_type);
        Self {
            row,
            is_ignored,
            provider_refusal: None,
            known_type,
            scheme: known_type.tag_scheme(),
            id_source: IdSource::Attributes(&[]),
            inventory_verdict: Some(verdict),
            rules: [INVENTORY_RULES, &[]],
        }
    }

    /// Runs the rules and returns the identity of the object that the resource instance manages or
    /// reads.
    ///
    /// # Errors
    /// Returns the reason why there is none.
    pub fn identity(&self) -> IdentityResult {
        self.apply_rules(|_, _| {})
    }

    /// Like [`Self::identity`], but also records each step.
    pub fn trace(&self) -> Trace {
        let mut steps = Vec::new();
        let result = self.apply_rules(|rule, result| {
            steps.push(RuleStep {
                rule,
                consulted: (rule.consulted_sections)(self),
                result: result.cloned(),
            });
        });
        Trace {
            unreached_rules: self.rules().skip(steps.len()).collect(),
            steps,
            result,
        }
    }

    fn rules(&self) -> impl Iterator<Item = &'static IdentityRule> {
        self.rules.into_iter().flatten()
    }

    fn apply_rules(
        &self,
        mut on_rule: impl FnMut(&'static IdentityRule, Option<&IdentityResult>),
    ) -> IdentityResult {
        for rule in self.rules() {
            let result = (rule.apply)(self).map(|result| match result {
                Err(NoIdentity::NoId | NoIdentity::NoRecordedIdentity)
                    if self.row.attributes.missing.id =>
                {
                    Err(NoIdentity::OlderInventory)
                }
                result => result,
            });
            on_rule(rule, result.as_ref());
            if let Some(result) = result {
                return result;
            }
        }
        unreachable!("the last rule always decides")
    }
}

impl ConsultedSection {
    /// Creates a section that isn't a tag. It is decisive if `value` is present, and otherwise
    /// shows `absent` as the reason.
    pub(crate) fn new(section: &'static str, value: Option<&str>, absent: &str) -> Self {
        Self {
            section,
            key: None,
            value: SectionValue::new(value, absent),
            is_decisive: value.is_some(),
        }
    }
}

impl SectionValue {
    /// Wraps `value`, or uses `absent` as the reason if there is none.
    pub(crate) fn new(value: Option<&str>, absent: &str) -> Self {
        match value {
            Some(text) => SectionValue::Text(text.into()),
            None => SectionValue::Absent(absent.into()),
        }
    }
}

/// The rules that run before any provider's own.
pub(crate) const COMMON_RULES: &[IdentityRule] = &[PROVIDER_RULE, COMMENT_RULE];

/// The rules for an entry in cached state that comes with its own verdict.
const INVENTORY_RULES: &[IdentityRule] = &[COMMENT_RULE, INVENTORY_RULE];

const PROVIDER_RULE: IdentityRule = IdentityRule {
    name: "provider",
    question: |_| "Does gantrycd have rules for its provider?".into(),
    consulted_sections: |input| {
        let provider = ConsultedSection::new("provider", Some(&input.row.provider), "");
        vec![provider]
    },
    apply: |input| input.provider_refusal.clone().map(Err),
};

const COMMENT_RULE: IdentityRule = IdentityRule {
    name: "comment",
    question: |_| "Does an ignore comment opt it out?".into(),
    consulted_sections: |input| {
        let comment = input
            .is_ignored
            .then_some(crate::contract::comment::IGNORE_TRUE);
        vec![ConsultedSection::new(
            "comment",
            comment,
            "none that applies",
        )]
    },
    apply: |input| {
        input
            .is_ignored
            .then_some(Err(NoIdentity::OptedOutByComment))
    },
};

const INVENTORY_RULE: IdentityRule = IdentityRule {
    name: "inventory",
    question: |_| "What identity does it have in the cached state?".into(),
    consulted_sections: |input| {
        let id = input
            .inventory_verdict
            .and_then(Result::ok)
            .map(|it| &*it.id);
        vec![ConsultedSection::new("inventory", id, "no identity")]
    },
    apply: |input| Some(input.inventory_verdict?.cloned().map_err(NoIdentity::clone)),
};
