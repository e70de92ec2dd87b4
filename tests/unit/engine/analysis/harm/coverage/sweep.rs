//! Adds the same block to two stacks, for every resource type of AWS, Azure and Google Cloud. If
//! the resource is reported as compared, it must produce a finding, unless the provider tables
//! explain why a second one is harmless.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::read_to_string;

use gantrycd_checks as checks;
use gantrycd_claims::RowRef;
use gantrycd_identity::ResourceType;
use gantrycd_identity::overlap::{OverlapEffect, OverlapRole, OverlapType};
use gantrycd_plan::{ResourceCoverage, overlap_uses_of_row};
use gantrycd_support::fixture::Fixture;
use gantrycd_support::paths;
use indoc::{formatdoc, indoc};

/// Each provider's name, and the arguments that make its account and region known.
const PROVIDERS: [(&str, &str); 3] = [
    (
        "aws",
        indoc! {r#"
            region = "eu-west-1"
            allowed_account_ids = ["111122223333"]"#},
    ),
    (
        "azurerm",
        r#"subscription_id = "aaaaaaaa-2222-3333-4444-555555555555""#,
    ),
    (
        "google",
        indoc! {r#"
            project = "shop-prod"
            region = "europe-west1"
            zone = "europe-west1-b""#},
    ),
];

/// Attributes that come from the provider, so the generated blocks leave them out.
const SET_BY_PROVIDER: [&str; 5] = ["arn", "id", "project", "region", "zone"];

/// Lists every resource type in the provider's tables in `src/identity`.
fn list_types(provider: &str) -> BTreeSet<String> {
    let directory = paths::repository().join("src/identity").join(provider);
    let text = ["replaces.json", "replaces_by_version.json", "types.json"]
        .map(|it| read_to_string(directory.join(it)).unwrap())
        .concat();
    let lines = text.lines();
    let names = lines.filter_map(|line| Some(line.strip_prefix('"')?.split_once('"')?.0));
    names
        .filter(|name| name.starts_with(provider))
        .map(str::to_owned)
        .collect()
}

/// Returns a resource block that sets every argument that identifies the object to `value`.
fn write_block(resource_type: &str, value: &str) -> String {
    let in_keys = OverlapType::find(resource_type)
        .into_iter()
        .flat_map(|it| it.naming_attributes());
    let paths = ResourceType::find(resource_type)
        .used_arguments()
        .chain(in_keys);
    let mut lines = BTreeMap::new();
    for path in paths.filter(|path| !SET_BY_PROVIDER.contains(path)) {
        let mut names = path.rsplit('.');
        let innermost = format!("{} = \"{value}\"\n", names.next().unwrap());
        let line = names.fold(innermost, |body, block| format!("{block} {{\n{body}}}\n"));
        lines.insert(path.split('.').next(), line);
    }
    let body = String::from_iter(lines.into_values());
    format!("resource \"{resource_type}\" \"x\" {{\n{body}}}\n")
}

#[test]
fn duplicate_of_any_resource_type_is_reported_unless_harmless_or_unchecked() {
    for (provider, arguments) in PROVIDERS {
        let types = list_types(provider);
        let blocks = types
            .iter()
            .enumerate()
            .map(|(at, name)| write_block(name, &format!("value{at}")));
        let code = formatdoc! {r#"
            provider "{provider}" {{
              {arguments}
            }}
            {}"#, String::from_iter(blocks)};
        // The output only serves to give each stack a state.
        let text = ["a", "b"].map(|it| {
            formatdoc! {"
                #- {it}/terraform.tfstate
                output.x
                #- {it}/main.tf
                {code}"}
        });
        let snapshot = Fixture::new(&text.concat()).snapshot();

        let mut reported = BTreeSet::new();
        for finding in checks::run(&snapshot, &Default::default()) {
            let conflict = finding.conflict.iter();
            reported.extend(conflict.clone().flat_map(|it| it.consumer_rows()));
            reported.extend(
                conflict
                    .flat_map(|it| &it.causes[..])
                    .filter_map(|it| it.row()),
            );
        }
        let (stack, mut silent) = (snapshot.stacks.plan_at(1), Vec::new());
        for row in stack.rows.indices() {
            let resource_type = &stack.address(row).resource_type;
            // Identical authoritative lists don't conflict, and a shared setting is harmless until
            // one stack removes it.
            let has_reason = ResourceType::find(resource_type).second_resource.is_some()
                || overlap_uses_of_row(&stack.overlap_uses, row)
                    .iter()
                    .any(|used| {
                        used.role() == OverlapRole::List && used.rule().clears
                            || used.effect == OverlapEffect::Shares
                    });
            if stack.row_coverage(row, &snapshot.registry) == ResourceCoverage::Compared
                && !reported.contains(&RowRef {
                    stack: stack.id,
                    row,
                })
                && !has_reason
            {
                silent.push(resource_type.clone());
            }
        }
        assert!(silent.is_empty(), "{silent:?}");
        assert!(
            types.len() > 900 && reported.len() > 600,
            "{provider}: {} of {}",
            reported.len() / 2,
            types.len()
        );
    }
}
