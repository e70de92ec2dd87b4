//! Tests that the coverage report never overstates what was checked, for every resource type of
//! AWS, Azure and Google Cloud.
//!
//! Two stacks declare identical resources, one of each type. Each resource that the report counts
//! as compared with other stacks must then be part of a finding, unless the provider tables in
//! `src/identity` say that a duplicate of its type is harmless.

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
    // Each entry of a table is on its own line, which starts with the quoted name of the type.
    let lines = text.lines();
    let names = lines.filter_map(|line| Some(line.strip_prefix('"')?.split_once('"')?.0));
    names
        .filter(|name| name.starts_with(provider))
        .map(str::to_owned)
        .collect()
}

/// Returns a resource block that sets every argument that identifies the object to `value`.
fn resource_block(resource_type: &str, value: &str) -> String {
    // Some resources manage part of another object, such as a bucket's policy, and *overlap* if
    // they manage the same part. Set the arguments that name that part, as well as those in the ID.
    let overlap_arguments = OverlapType::find(resource_type)
        .into_iter()
        .flat_map(|it| it.naming_attributes());
    let paths = ResourceType::find(resource_type)
        .used_arguments()
        .chain(overlap_arguments);
    let mut lines = BTreeMap::new();
    for path in paths.filter(|path| !SET_BY_PROVIDER.contains(path)) {
        // A path such as `a.b` becomes `a { b = "…" }`.
        let mut names = path.rsplit('.');
        let innermost = format!("{} = \"{value}\"\n", names.next().unwrap());
        let line = names.fold(innermost, |body, block| format!("{block} {{\n{body}}}\n"));
        // Keep one entry per top-level name, so that no argument or block is repeated.
        lines.insert(path.split('.').next(), line);
    }
    let body = String::from_iter(lines.into_values());
    format!("resource \"{resource_type}\" \"x\" {{\n{body}}}\n")
}

#[test]
fn harmful_duplicate_is_reported_for_every_resource_type_that_is_counted_as_checked() {
    for (provider, arguments) in PROVIDERS {
        let types = list_types(provider);
        let blocks = types
            .iter()
            .enumerate()
            .map(|(at, name)| resource_block(name, &format!("value{at}")));
        let configuration = formatdoc! {r#"
            provider "{provider}" {{
              {arguments}
            }}
            {}"#, String::from_iter(blocks)};
        // Each `#- path` line starts a file. The states contain just an output, so all the
        // resources are new.
        let text = ["a", "b"].map(|it| {
            formatdoc! {"
                #- {it}/terraform.tfstate
                output.x
                #- {it}/main.tf
                {configuration}"}
        });
        let snapshot = Fixture::new(&text.concat()).snapshot();

        // Collect the resource instances (*rows*) that cause a conflict or are affected by one.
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

        // The stacks are identical, so it's enough to look at the second one.
        let stack = snapshot.stacks.plan_at(1);
        let mut missed = Vec::new();
        for row in stack.rows.indices() {
            let resource_type = &stack.address(row).resource_type;
            // A duplicate is harmless in three cases:
            // - `second_resource`: the table gives a reason why it is.
            // - `List` and `clears`: the resource owns a whole list, such as a role's members, and
            //   both stacks set the same entries.
            // - `Shares`: stacks can share the setting until one of them destroys it.
            let is_harmless = ResourceType::find(resource_type).second_resource.is_some()
                || overlap_uses_of_row(&stack.overlap_uses, row)
                    .iter()
                    .any(|used| {
                        used.role() == OverlapRole::List && used.rule().clears
                            || used.effect == OverlapEffect::Shares
                    });
            let is_compared =
                stack.row_coverage(row, &snapshot.registry) == ResourceCoverage::Compared;
            let is_reported = reported.contains(&RowRef {
                stack: stack.id,
                row,
            });
            if is_compared && !is_reported && !is_harmless {
                missed.push(resource_type.clone());
            }
        }
        assert!(missed.is_empty(), "compared but not reported: {missed:?}");
        // Guard against passing vacuously. `reported` includes each duplicate once per stack.
        assert!(
            types.len() > 900 && reported.len() > 600,
            "{provider}: only {} of {} types were reported",
            reported.len() / 2,
            types.len()
        );
    }
}
