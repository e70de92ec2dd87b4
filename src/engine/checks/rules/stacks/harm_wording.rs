//! Phrases for all checks that report the harm of an apply.

use crate::engine::analysis::Snapshot;
use crate::engine::claims::RowRef;
use crate::engine::plan::Action;

/// The help for a resource that wants the name or the slot of another. The finding can be at either
/// of them, and only the newer one can change without a loss.
pub(super) fn describe_collision_remedy(noun: &str) -> String {
    format!(
        "give the newer resource another name or target, or undo its change; renaming or deleting an \
         applied resource can destroy its {noun}"
    )
}

/// `live/legacy destroys aws_s3_bucket.files, because count is 0`.
pub(super) fn describe_change(snapshot: &Snapshot, row: RowRef) -> String {
    let change = &snapshot.row(row).change;
    let verb = match change.action {
        Action::Keep => "keeps",
        Action::Update => "updates",
        Action::Rename => "renames",
        Action::Create => "creates",
        Action::Import => "imports",
        Action::Replace => "replaces",
        Action::Destroy => "destroys",
        Action::Forget => "forgets",
        Action::Unknown => "may change",
    };
    let action = format!("{} {verb} {}", row.stack, snapshot.address(row));
    match change.evidence.describe_cause() {
        Some(cause) => format!("{action}, because {cause}"),
        None => action,
    }
}

/// `a bucket`, `an alias`, `a user`.
pub(super) fn with_article(noun: &str) -> String {
    let article = if noun.starts_with(['a', 'e', 'i', 'o', 'A', 'E', 'I', 'O']) {
        "an"
    } else {
        "a"
    };
    format!("{article} {noun}")
}
