//! Tests the `id-form` invariant, which compares a block's hover with and without state. The ID in
//! the state must fit the form that the hover shows without it, such as
//! `arn:aws:iam::<account>:role/ci`. And if that hover suggests getting the state, doing so must
//! give the block an ID or reveal a relation to another stack.

use std::collections::BTreeMap;
use std::fs;
use std::sync::LazyLock;

use gantrycd_support::fixture::Fixture;
use gantrycd_views::ide;
use regex::Regex;

use super::case::{in_repository, list_files, parse_files, read_json};
use super::case_run::CaseRun;
use super::edit::is_state;
use super::law::{Violations, combine_attempts};

/// Captures an ID from the state, unless a tag declares it.
static RECORDED: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"Identity `([^`]+)`( \(from its)?").unwrap());

/// Captures the IDs or forms on one line of a hover without state.
static FORMS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?m)(?:IDs? |identity: |module: |^- [^:]*: )(`.*)").unwrap());

/// The types whose recorded ARN can't fit an empty block: the first two have an argument whose
/// default is part of the ARN, and the emulator leaves a part out of the others.
const SKIPPED_TYPES: [&str; 4] = [
    "aws_ecs_service",
    "aws_scheduler_schedule",
    "aws_mq_broker",
    "aws_vpc_dhcp_options",
];

pub fn recorded_id_fits_the_form_shown_without_state(case: &CaseRun) -> Violations {
    // The state in these cases is made up, and often leaves out attributes.
    if case.name.starts_with("findings/") {
        return None;
    }
    let fixture = Fixture::new(case.base.as_ref().unwrap_or(&case.files));
    let with_state = list_hovers(&fixture);
    for path in list_files(&fixture.path("")) {
        if is_state(&path) {
            fs::remove_file(path).unwrap();
        }
    }
    let attempts = list_hovers(&fixture)
        .into_iter()
        .filter_map(|(block, hover)| {
            let mistakes = compare(with_state.get(&block)?, &hover)?.into_iter();
            Some(mistakes.map(|it| format!("{block}: {it}")).collect())
        });
    combine_attempts(attempts.collect())
}

/// Checks the forms for blocks without any arguments, which covers types that no case contains.
pub fn recorded_arns_fit_the_forms_of_their_types() {
    let recording = read_json(&in_repository("tests/data/recordings/import_ids.json")).unwrap();
    let mut text = "#- modules/unused/main.tf\n".to_owned();
    let mut arns = Vec::new();
    for (name, instance) in recording.as_object().unwrap() {
        let (resource_type, _) = name.rsplit(' ').next().unwrap().split_once('.').unwrap();
        let arn = instance["attributes"]["arn"].as_str().unwrap_or_default();
        if !arn.is_empty() && !SKIPPED_TYPES.contains(&resource_type) {
            let header = format!("resource \"{resource_type}\" \"r{}\" {{}}", arns.len());
            text += &format!("{header}\n");
            arns.push((format!("modules/unused/main.tf {header}"), arn));
        }
    }
    let hovers = list_hovers(&Fixture::new(&text));
    let results = arns
        .iter()
        .filter_map(|(block, arn)| compare(&format!("Identity `{arn}`"), hovers.get(block)?));
    let results: Vec<_> = results.collect();
    assert!(results.len() >= 150, "only {} forms", results.len());
    assert_eq!(results.concat(), [""; 0]);
}

/// Returns the hover of each resource block, keyed by its file and first line.
fn list_hovers(fixture: &Fixture) -> BTreeMap<String, String> {
    let snapshot = fixture.snapshot();
    let mut hovers = BTreeMap::new();
    for file in parse_files(fixture) {
        for block in file.blocks().filter(|it| it.keyword == "resource") {
            let (settings, link) = (Default::default(), |_: &_| String::new());
            let hover = ide::hover(
                &snapshot,
                &settings,
                &file.path,
                block.span.start,
                &link,
                Default::default(),
            );
            let header = file.source().slice(block.span).lines().next().unwrap();
            let key = format!("{} {header}", snapshot.relative(&file.path));
            hovers.extend(hover.map(|it| (key, it.markdown)));
        }
    }
    hovers
}

/// Returns the mistakes in a block's hover without state, or `None` if it promises nothing.
fn compare(with_state: &str, without_state: &str) -> Violations {
    let lists = FORMS.captures_iter(without_state);
    let forms: Vec<_> = lists
        .flat_map(|it| it.get(1).unwrap().as_str().split('`').skip(1).step_by(2))
        .collect();
    let ids = RECORDED.captures_iter(with_state);
    let ids: Vec<_> = ids.filter(|it| it.get(2).is_none()).collect();
    // An edit that isn't applied yet may rename the object, and a long list is cut short.
    let is_comparable = !with_state.contains("next apply") && !without_state.contains(" more");
    let mut mistakes = Vec::new();
    if is_comparable && !forms.is_empty() {
        let misfits = ids
            .iter()
            .filter(|id| !forms.iter().any(|it| fits(&id[1], it)));
        mistakes.extend(misfits.map(|id| format!("{} doesn't fit {forms:?}", &id[1])));
    }
    let suggests_state = without_state.contains("the state.");
    if suggests_state && with_state.starts_with("No ") && !with_state.contains("stack `") {
        mistakes.push(format!("getting the state only leads to {with_state:?}"));
    }
    (suggests_state || !(ids.is_empty() || forms.is_empty())).then_some(mistakes)
}

fn fits(id: &str, form: &str) -> bool {
    static UNKNOWN_PART: LazyLock<Regex> = LazyLock::new(|| Regex::new("<[^>]*>|…").unwrap());
    let texts: Vec<_> = UNKNOWN_PART.split(form).map(regex::escape).collect();
    // An Azure identity is lowercased, but its form is spelled as Azure does.
    let flags = if id.starts_with('/') { "(?i)" } else { "" };
    let pattern = Regex::new(&format!("{flags}^{}$", texts.join(".+")));
    pattern.unwrap().is_match(id)
}
