//! Tests the ARNs that gantrycd-ls predicts, for new and for renamed resources, against a recorded
//! apply of `arn_forms.tf`. That apply used the real AWS provider and the AWS emulator moto, and
//! must cover every type that isn't listed in [`UNCONFIRMED`].
//!
//! Resources with the address `TYPE.partial` have an ARN that can't be predicted in full, for
//! example because AWS adds a random ID. Their ARN still contains the object's name, and those
//! names all include the word `Named`.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::example::Example;
use gantrycd_support::stack::aws_resource;
use gantrycd_support::terraform;
use serde_json::{Value as Json, json};

use crate::tools::provider::{aws_types, run_binary};

pub const RESOURCES: &str = include_str!("arn_forms.tf");
pub const RECORDING: &str = "arns";

/// The types whose ARN format has no recording, mostly because moto can't create them or leaves
/// their name out of the ARN. OpenSearch domains are here because the provider waits too long for
/// them.
const UNCONFIRMED: &[&str] = &[
    "aws_accessanalyzer_analyzer",
    "aws_apigatewayv2_domain_name",
    "aws_apprunner_service",
    "aws_cloudwatch_composite_alarm",
    "aws_cloudwatch_metric_stream",
    "aws_codeartifact_domain",
    "aws_codeartifact_repository",
    "aws_codebuild_report_group",
    "aws_codecommit_repository",
    "aws_codedeploy_deployment_config",
    "aws_ecrpublic_repository",
    "aws_eks_addon",
    "aws_elastic_beanstalk_environment",
    "aws_elasticache_parameter_group",
    "aws_elb",
    "aws_kinesisanalyticsv2_application",
    "aws_mq_broker",
    "aws_msk_cluster",
    "aws_msk_configuration",
    "aws_msk_serverless_cluster",
    "aws_mwaa_environment",
    "aws_opensearch_domain",
    "aws_placement_group",
    "aws_rds_cluster_endpoint",
    "aws_redshift_cluster",
    "aws_sesv2_configuration_set",
    "aws_sfn_state_machine",
];

/// ARNs, keyed by resource address.
type Arns = BTreeMap<String, String>;

/// Builds a stack with the given configuration, whose state contains the given ARNs.
fn stack_with_arns(configuration: &str, arns: &Arns) -> Example {
    let resources = arns.iter().map(|(address, arn)| {
        let attribute = if address.starts_with("aws_cloudwatch_dashboard.") {
            "dashboard_arn"
        } else {
            "arn"
        };
        aws_resource(address, json!({ attribute: arn }))
    });
    let workspace = Example::empty();
    workspace
        .stack(".")
        .blocks(configuration)
        .state(resources)
        .write();
    workspace
}

/// Returns what `gantrycd-ls explain` predicts for a resource after the next apply: its ARN in
/// `cloud_identity_id`, whether that changes in `outcome`, and the reason in `why`.
fn predict(workspace: &Example, address: &str) -> Json {
    run_binary(workspace.root(), &["explain", address])["resources"][0]["planned"].take()
}

#[test]
#[ignore = "slow"]
fn predicted_arns_of_new_resources_match_the_real_provider() {
    let mut arns: Arns = terraform::read_recorded(RECORDING);
    arns.retain(|address, _| !address.ends_with(".partial"));
    let workspace = stack_with_arns(RESOURCES, &Arns::new());
    for (address, arn) in arns {
        // The provider removes slashes from this object's key, so no ARN must be predicted.
        let expected = (address != "aws_s3_object.with_slashes").then_some(arn);
        assert_eq!(
            predict(&workspace, &address)["cloud_identity_id"],
            json!(expected),
            "{address}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn arn_is_predicted_to_change_only_if_the_name_changes() {
    let arns: Arns = terraform::read_recorded(RECORDING);
    // Hard-code the subnet IDs. The subnets aren't in this state, so their IDs would be unknown,
    // which would force the replacement of the EKS node group that uses them.
    let resources = RESOURCES.replace("aws_subnet.base[*].id", r#"["subnet-1"]"#);
    let unedited = stack_with_arns(&resources, &arns);
    // Rename every object that has `Named` in its name.
    let edited = stack_with_arns(&resources.replace("Named", "Other"), &arns);
    let mut wrong = Vec::new();
    for (address, arn) in &arns {
        if predict(&unedited, address)["outcome"] == "changed" {
            wrong.push(format!(
                "{address} is unedited, but predicted to differ from {arn}"
            ));
        }
        if address.ends_with(".partial") && predict(&edited, address)["why"] != "replaced" {
            wrong.push(format!(
                "{address} is renamed, but not predicted to replace {arn}"
            ));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn each_arn_format_is_confirmed_by_a_recorded_apply_or_listed_as_unconfirmed() {
    let arns: Arns = terraform::read_recorded(RECORDING);
    let recorded: BTreeSet<_> = arns
        .keys()
        .filter_map(|address| address.split('.').next())
        .collect();
    let mut table = aws_types();
    // In the built-in table of AWS types, `id` lists the formats of a type's ARNs. Keep the types
    // that have a format but no recording.
    table.retain(|name, entry| entry["id"].is_array() && !recorded.contains(&**name));
    assert_eq!(table.into_keys().collect::<Vec<_>>(), UNCONFIRMED);
}
