//! Runs identity rules in order, and records each step for `explain`. So an explanation can never
//! differ from the decision.

use crate::{IdSource, Identity, NoIdentity, ResourceType, StateRow, TagScheme};

/// The identity of a row, or the reason why it has none.
pub type IdentityResult = Result<Identity, NoIdentity>;

/// The result that an inventory has for a row.
pub type InventoryVerdict<'a> = Result<&'a Identity, &'a NoIdentity>;

/// An identity rule. The first rule that decides counts.
#[derive(Debug)]
pub struct IdentityRule {
    /// The name of the rule in all output formats. It must never change.
    pub name: &'static str,
    /// The question that the rule answers, in the words of a provider.
    pub question: fn(&TagScheme) -> String,
    /// The answer if the rule does not decide.
    pub answer_if_passed: &'static str,
    /// The sections that the rule consults, with their values.
    pub(crate) consulted_sections: fn(&RuleInput) -> Vec<ConsultedSection>,
    /// Decides, or returns `None` to pass the row on to the next rule. This runs for every row of
    /// every state, so it must be fast.
    pub(crate) apply: fn(&RuleInput) -> Option<IdentityResult>,
}

/// A section of a state or configuration that a rule consults.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConsultedSection {
    /// `provider`, `comment`, `type`, `identity`, `inventory`, or the name of an attribute.
    pub section: &'static str,
    /// For tags: the key.
    pub key: Option<&'static str>,
    /// The value.
    pub value: SectionValue,
    /// Whether this value counts.
    pub is_decisive: bool,
}

/// The value of a section.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SectionValue {
    /// The literal value. Sensitive values were replaced before.
    Text(Box<str>),
    /// There is no value. Has the reason.
    Absent(Box<str>),
}

/// A row and the rules for it.
pub struct RuleInput<'a> {
    /// The row.
    pub(crate) row: &'a StateRow,
    /// Whether the block of the row has an ignore comment.
    pub(crate) is_ignored: bool,
    /// Why there are no rules for the provider.
    pub(crate) provider_refusal: Option<NoIdentity>,
    pub(crate) known_type: &'static ResourceType,
    pub(crate) scheme: &'static TagScheme,
    pub(crate) id_source: IdSource,
    pub(crate) inventory_verdict: Option<InventoryVerdict<'a>>,
    /// The common rules, then those of the provider.
    pub(crate) rules: [&'static [IdentityRule]; 2],
}

/// The steps that led to a result.
#[derive(Debug)]
pub struct Trace {
    /// The rules that were applied, in order. The last one decided.
    pub steps: Vec<RuleStep>,
    /// The rules after the one that decided. They were not applied.
    pub unreached_rules: Vec<&'static IdentityRule>,
    /// The result.
    pub result: IdentityResult,
}

/// One rule that was applied.
#[derive(Debug)]
pub struct RuleStep {
    /// The rule.
    pub rule: &'static IdentityRule,
    /// The sections that it consulted.
    pub consulted: Vec<ConsultedSection>,
    /// The result, if the rule decided.
    pub result: Option<IdentityResult>,
}

impl<'a> RuleInput<'a> {
    /// Input for a row of an inventory. It has no attributes, but the inventory has its result.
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

    /// The identity of the object that the row manages or reads.
    ///
    /// # Errors
    /// The reason why it has none.
    pub fn identity(&self) -> IdentityResult {
        self.apply_rules(|_, _| {})
    }

    /// Like [`Self::identity`], but also returns all steps.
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
    /// A section without a key. If it has a value, that counts. Otherwise `absent` is the reason.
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
    /// The value or, if there is none, the reason.
    pub(crate) fn new(value: Option<&str>, absent: &str) -> Self {
        match value {
            Some(text) => SectionValue::Text(text.into()),
            None => SectionValue::Absent(absent.into()),
        }
    }
}

/// The rules that come before those of a provider.
pub(crate) const COMMON_RULES: &[IdentityRule] = &[PROVIDER_RULE, COMMENT_RULE];

/// The rules for a row of an inventory.
const INVENTORY_RULES: &[IdentityRule] = &[COMMENT_RULE, INVENTORY_RULE];

const PROVIDER_RULE: IdentityRule = IdentityRule {
    name: "provider",
    question: |_| "Does gantrycd have rules for its provider?".into(),
    answer_if_passed: "yes",
    consulted_sections: |input| {
        let provider = ConsultedSection::new("provider", Some(&input.row.provider), "");
        vec![provider]
    },
    apply: |input| input.provider_refusal.clone().map(Err),
};

const COMMENT_RULE: IdentityRule = IdentityRule {
    name: "comment",
    question: |_| "Does an ignore comment opt it out?".into(),
    answer_if_passed: "no",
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
    answer_if_passed: "none",
    consulted_sections: |input| {
        let id = input
            .inventory_verdict
            .and_then(Result::ok)
            .map(|it| &*it.id);
        vec![ConsultedSection::new("inventory", id, "no identity")]
    },
    apply: |input| Some(input.inventory_verdict?.cloned().map_err(NoIdentity::clone)),
};
