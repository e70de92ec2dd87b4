//! Recognizes references to AWS objects in attribute values: ARNs, and short IDs such as
//! `subnet-0123abcd`.
//!
//! If one stack's resource contains the ID of another stack's object, the first stack probably
//! depends on the second. The same object can be spelled in several ways, so IDs are normalized
//! before they are compared.

use std::sync::LazyLock;

use rustc_hash::FxHashSet;

use super::Arn;
use crate::mention::{IdRules, NormalId};
use crate::tables::TableSummary;

pub(super) const ID_RULES: IdRules = IdRules {
    normalize: |text| normalize_arn(text).or_else(|| normalize_short_id(text)),
    own_attributes: &["arn"],
    computed: include_str!("computed.json"),
};

const REGIONAL_DIGITS: usize = 8;
const GLOBAL_DIGITS: usize = 17;

static SHORT_ID_PREFIXES: LazyLock<FxHashSet<&str>> = LazyLock::new(|| {
    TableSummary::built_in()
        .short_id_prefixes
        .iter()
        .copied()
        .collect()
});

fn normalize_arn(text: &str) -> Option<NormalId<'_>> {
    let mut arn = Arn::split(text)?;
    let mut text = text;
    // An API Gateway invocation ARN wraps the ARN of the function it invokes.
    if arn.service == "apigateway"
        && let Some((_, function)) = arn.resource.split_once("/functions/")
    {
        text = function.strip_suffix("/invocations")?;
        arn = Arn::split(text)?;
    }
    // No stack manages an STS session, an account root or an object owned by AWS itself.
    let has_no_owner = arn.service == "sts" || arn.resource == "root" || arn.account == "aws";
    if has_no_owner || arn.resource.is_empty() || !arn.partition.starts_with("aws") {
        return None;
    }
    // AWS turns the spaces in a CloudFront origin access identity's ARN into underscores.
    if arn.account == "cloudfront" {
        return Some(NormalId::new(text.replace(' ', "_")));
    }
    let is_log_group = arn.resource.starts_with("log-group:");
    let text = match text.strip_suffix(":*") {
        Some(group) if is_log_group => group,
        _ => text,
    };
    Some(NormalId {
        service: arn.service,
        ..NormalId::new(text)
    })
}

/// Recognizes a short ID such as `subnet-0123abcd`: a known prefix followed by 8 or 17 hex digits.
fn normalize_short_id(text: &str) -> Option<NormalId<'_>> {
    let is_digit = |byte: &u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let digits = text.bytes().rev().take_while(is_digit).count();
    if digits != REGIONAL_DIGITS && digits != GLOBAL_DIGITS {
        return None;
    }
    let prefix = text[..text.len() - digits].strip_suffix('-')?;
    SHORT_ID_PREFIXES.contains(prefix).then(|| NormalId {
        is_regional: digits == REGIONAL_DIGITS,
        ..NormalId::new(text)
    })
}
