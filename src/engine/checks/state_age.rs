//! Adds the age of old cached states to the findings that depend on them.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::inputs::settings::StateSettings;

use super::{Finding, published_age};

/// Formats an age: `less than a minute`, `one hour`, `3 days`.
pub(crate) fn format_age(age: Duration) -> String {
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

/// Adds a note if states that prove the finding are older than the settings allow.
pub(super) fn append_state_age(
    snapshot: &Snapshot,
    settings: &StateSettings,
    finding: &mut Finding,
) {
    if settings.max_age_days.is_none() {
        return;
    }
    let now = SystemTime::now();
    let stacks = finding
        .source_stacks()
        .filter(|id| settings.is_old(snapshot.stacks.lazy(*id), now).is_some());
    let old = Vec::from_iter(
        BTreeSet::from_iter(stacks)
            .into_iter()
            .map(|id| snapshot.stacks.lazy(id)),
    );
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
    let names = join_briefly(old.len(), old.iter().map(|it| it.name.to_string()));
    finding.add_note(if old.len() == 1 {
        format!("the cached state of {names} is {age} old")
    } else {
        format!("the cached states of {names} are up to {age} old")
    });
}

/// Adds a note if a stack of another repository was published longer ago than the settings allow.
pub(super) fn append_published_age(settings: &StateSettings, finding: &mut Finding) {
    let oldest = finding.elsewhere.iter().map(|row| published_age(row)).max();
    if let Some(days) = oldest.and_then(|age| settings.exceeded_days(age)) {
        let note = format!("a published state is older than `states.max_age_days` ({days})");
        finding.add_note(note);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::engine::checks::run;
    use crate::fixture::{Fixture, hover};
    use crate::inputs::settings::Settings;

    const DAY: u64 = 24 * 60 * 60;

    /// A stack with a bucket and a cached state of this age.
    fn stack(name: &str, age_seconds: u64) -> String {
        let now = std::time::SystemTime::UNIX_EPOCH.elapsed().unwrap();
        let inventory = json!({
            "version": 1, "name": name, "cached_at": now.as_secs() - age_seconds,
            "resources": [{
                "address": "aws_s3_bucket.b",
                "provider": "registry.terraform.io/hashicorp/aws",
                "attributes": { "arn": "arn:aws:s3:::x", "tags": {}, "tags_all": {} },
            }],
        });
        format!(
            "#- .gantrycd/state/{name}.json\n{inventory}\n\
             #- {name}/main.tf\nresource \"aws_s3_bucket\" \"b\" {{}}\n"
        )
    }

    /// The sentence about old states in the findings of two stacks with the same bucket.
    fn age_note(ago: [u64; 2], settings: &str, editor: &Value) -> String {
        let file = format!("#- gantrycd.hcl\n{settings}\n");
        let text = [file, stack("a", ago[0]), stack("b", ago[1])].concat();
        let (editor, problems) = Settings::of_editor(editor);
        assert!(problems.is_empty(), "{problems:#?}");
        let findings = run(&Fixture::new(&text).snapshot(), &editor);
        assert_eq!(findings.len(), 2, "{findings:#?}");
        let notes = findings.iter().map(|finding| {
            let note = finding.notes().find(|note| note.ends_with(" old"));
            note.unwrap_or_default()
        });
        let notes: Vec<_> = notes.collect();
        assert_eq!(notes[0], notes[1]);
        notes[0].to_owned()
    }

    const WEEK: &str = "states {\n  max_age_days = 7\n}";

    #[test]
    fn finding_names_old_states() {
        let none = json!({});
        assert_eq!(age_note([0, 7 * DAY - 60], WEEK, &none), "");
        assert_eq!(
            age_note([0, 8 * DAY + 60], WEEK, &none),
            "the cached state of b is 8 days old"
        );
        assert_eq!(
            age_note([9 * DAY + 60, 8 * DAY], WEEK, &none),
            "the cached states of a and b are up to 9 days old"
        );
        assert_eq!(age_note([9 * DAY, 8 * DAY], "", &none), "");
        let month = "states {\n  max_age_days = 30\n}";
        assert_eq!(age_note([9 * DAY, 8 * DAY], month, &none), "");
    }

    #[test]
    fn editor_limit_overrides_workspace_file() {
        let editor = |days: u64| json!({ "states": { "max_age_days": days } });
        assert_eq!(
            age_note([0, 2 * DAY + 60], WEEK, &editor(1)),
            "the cached state of b is 2 days old"
        );
        assert_eq!(age_note([0, 20 * DAY], WEEK, &editor(30)), "");
    }

    #[test]
    fn configuration_findings_have_no_state_age() {
        let text = [
            format!("#- gantrycd.hcl\n{WEEK}\n"),
            stack("a", 30 * DAY).replace(
                "\"b\" {}",
                "\"b\" {\n  tags = { \"gantrycd:resource-identity-realm\" = \"é\" }\n}",
            ),
        ];
        let findings = run(
            &Fixture::new(&text.concat()).snapshot(),
            &Settings::default(),
        );
        assert_eq!(findings.len(), 1, "{findings:#?}");
        assert_eq!(findings[0].code, "malformed-realm");
        assert!(!findings[0].message().contains(" old"), "{findings:#?}");
    }

    #[test]
    fn hover_shows_the_age_of_the_state() {
        let hover = |ago| {
            let text = format!("#- gantrycd.hcl\n{WEEK}\n{}", stack("a", ago));
            let text = text.replace("resource \"aws", "$0resource \"aws");
            let hover = hover(&text).unwrap();
            hover.lines().last().unwrap().to_owned()
        };
        let recorded = "Recorded in the state of stack `a`, cached";
        assert_eq!(hover(3 * DAY + 60), format!("{recorded} 3 days ago"));
        assert_eq!(
            hover(8 * DAY + 60),
            format!("{recorded} 8 days ago, older than 7 days")
        );
    }
}
