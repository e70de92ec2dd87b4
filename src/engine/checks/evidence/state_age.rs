//! Adds a note to findings that rely on old state, since the infrastructure may have changed after
//! that state was cached or published.
//!
//! With `states.max_age_days` set to 7, for example, a finding may say "the cached state of stack
//! `live/shop` is 12 days old".

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::describe_stacks;
use gantrycd_inputs::published::IndexRow;
use gantrycd_inputs::settings::StateSettings;

use crate::model::Finding;

/// Formats an age, such as `less than a minute`, `one hour` or `3 days`.
pub fn format_age(age: Duration) -> String {
    let minutes = age.as_secs() / 60;
    let (count, unit) = match minutes {
        0..60 => (minutes, "minute"),
        60..2880 => (minutes / 60, "hour"),
        _ => (minutes / 1440, "day"),
    };
    match count {
        0 => "less than a minute".to_owned(),
        1 => format!("one {unit}"),
        n => format!("{n} {unit}s"),
    }
}

/// Adds a note if any state that the finding relies on is older than `states.max_age_days`.
pub(crate) fn append_state_age(
    snapshot: &Snapshot,
    settings: &StateSettings,
    finding: &mut Finding,
) {
    let now = SystemTime::now();
    let stacks = finding
        .source_stacks()
        .filter(|id| settings.is_old(snapshot.stacks.lazy(*id), now).is_some());
    let old: Vec<_> = stacks
        .into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(|id| snapshot.stacks.lazy(id))
        .collect();
    let modified = old
        .iter()
        .filter_map(|stack| stack.state.as_ref()?.modified);
    let Some(age) = modified
        .min()
        .and_then(|time| now.duration_since(time).ok())
    else {
        return;
    };
    let age = format_age(age);
    let names = describe_stacks(old.iter().map(|it| it.id.name()));
    finding.text.add_caveat(if old.len() == 1 {
        format!("the cached state of {names} is {age} old")
    } else {
        format!("the cached state of {names} is up to {age} old")
    });
}

/// Adds a note if the finding involves a stack in another repository that was published more than
/// `states.max_age_days` ago.
pub(crate) fn append_published_age(settings: &StateSettings, finding: &mut Finding) {
    let oldest = finding.elsewhere.iter().map(|row| published_age(row)).max();
    if let Some(days) = oldest.and_then(|age| settings.exceeded_days(age)) {
        let note = format!(
            "a state in the organization index is older than `states.max_age_days` ({days})"
        );
        finding.text.add_caveat(note);
    }
}

/// Returns how long ago the stack containing `row` was published to the organization index.
pub fn published_age(row: &IndexRow) -> Duration {
    let age = SystemTime::now().duration_since(row.stack.published_at);
    age.unwrap_or_default()
}
