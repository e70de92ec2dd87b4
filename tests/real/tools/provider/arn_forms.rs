//! Tests that the ARN predicted for a new resource matches the one that the real provider records.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::example::Example;
use gantrycd_support::stack::aws_resource;
use gantrycd_support::terraform;
use serde_json::{Value as Json, json};

use crate::tools::provider::{aws_types, run_binary};

pub const RESOURCES: &str = include_str!("arn_forms.tf");
pub const RECORDING: &str = "arns";

/// moto cannot create these types, or gives them ARNs without their name. For an OpenSearch domain,
/// the provider sleeps too long.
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

/// ARNs by address.
type Arns = BTreeMap<String, String>;

/// A stack with this configuration, and with these ARNs in its state.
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

fn predict(workspace: &Example, address: &str) -> Json {
    run_binary(workspace.root(), &["explain", address])["resources"][0]["planned"].take()
}

#[test]
#[ignore = "slow"]
fn new_resources_get_the_recorded_arns() {
    let mut arns: Arns = terraform::read_recorded(RECORDING);
    arns.retain(|address, _| !address.ends_with(".partial"));
    let workspace = stack_with_arns(RESOURCES, &Arns::new());
    for (address, arn) in arns {
        // The provider removes slashes from this key, so its ARN is not predicted.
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
fn only_a_new_name_differs_from_a_recorded_arn() {
    let arns: Arns = terraform::read_recorded(RECORDING);
    // The state lacks these subnets, and their new ids would replace a node group.
    let resources = RESOURCES.replace("aws_subnet.base[*].id", r#"["subnet-1"]"#);
    let unedited = stack_with_arns(&resources, &arns);
    let edited = stack_with_arns(&resources.replace("Named", "Other"), &arns);
    let mut wrong = Vec::new();
    for (address, arn) in &arns {
        if predict(&unedited, address)["outcome"] == "changed" {
            wrong.push(format!("{address} seems to differ from {arn}"));
        }
        if address.ends_with(".partial") && predict(&edited, address)["why"] != "replaced" {
            wrong.push(format!("the name of {address} is not found in {arn}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn each_arn_form_is_recorded_or_listed_as_unconfirmed() {
    let arns: Arns = terraform::read_recorded(RECORDING);
    let recorded: BTreeSet<_> = arns
        .keys()
        .filter_map(|address| address.split('.').next())
        .collect();
    let mut table = aws_types();
    table.retain(|name, row| row["id"].is_array() && !recorded.contains(&**name));
    assert_eq!(table.into_keys().collect::<Vec<_>>(), UNCONFIRMED);
}
