//! Tests which edits force a resource to be replaced, and how a replacement cascades to the
//! resources that refer to it. In the results, `ADDRESS: …` is a certain replacement, and `ADDRESS?
//! …` a possible one.
//!
//! In a fixture, `#- path` starts a file, and each line of a state is a resource address followed
//! by its attributes (`.NAME=…`, or `.NAME[]=…` for a list). A `^^^ severity code: text` line
//! expects a finding above it whose message contains `text`.

use gantrycd_analysis::{Analyzer, count_coverage};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_plan::{Action, ResolvedRow};
use gantrycd_support::fixture::{Fixture, check_without_data_loss};
use gantrycd_views::report::GapRow;
use indoc::{formatdoc, indoc};

/// The start of the `arn` attribute in a line of state.
const EC2: &str = "arn=arn:aws:ec2:eu-west-1:111122223333";

/// Returns the state of a VPC with two subnets, and an instance in the first.
fn network_state() -> String {
    let subnet = |index, id, range, zone| {
        format!(
            "aws_subnet.s[{index}] {EC2}:subnet/{id} .id={id} .vpc_id=vpc-0a0a0a0a \
             .cidr_block={range} .availability_zone={zone}"
        )
    };
    [
        format!("aws_vpc.v {EC2}:vpc/vpc-0a0a0a0a .id=vpc-0a0a0a0a .cidr_block=10.0.0.0/16"),
        subnet(0, "subnet-0f0f0f0f", "10.0.0.0/24", "eu-west-1a"),
        subnet(1, "subnet-01010101", "10.0.1.0/24", "eu-west-1b"),
        format!("aws_instance.i {EC2}:instance/i-0c0c0c0c .subnet_id=subnet-0f0f0f0f .ami=ami-1"),
        "data.aws_availability_zones.z .names[]=eu-west-1a,eu-west-1b .state=available".to_owned(),
        "data.aws_ami.latest .id=ami-1".to_owned(),
    ]
    .join("\n")
}

/// The configuration that matches [`network_state`]. The EC2 instance is in `aws_subnet.s[0]`:
/// `toset` sorts the subnet IDs, which puts that subnet's `subnet-0f0f0f0f` at index 1.
const NETWORK: &str = indoc! {r#"
    data "aws_availability_zones" "z" { state = "available" }
    data "aws_ami" "latest" {}
    locals { vpc = try(aws_vpc.v.id, "") }
    resource "aws_vpc" "v" {
      cidr_block = "10.0.0.0/16"
    }
    resource "aws_subnet" "s" {
      count             = 2
      vpc_id            = local.vpc
      cidr_block        = cidrsubnet("10.0.0.0/16", 8, count.index)
      availability_zone = data.aws_availability_zones.z.names[count.index]
    }
    resource "aws_instance" "i" {
      ami       = data.aws_ami.latest.id
      subnet_id = tolist(toset(aws_subnet.s[*].id))[1]
    }
"#};

/// Returns `ADDRESS: CAUSE` if a resource will be replaced, and `ADDRESS? REASON` if it may be.
fn describe(row: &ResolvedRow) -> Option<String> {
    let address = &row.address;
    Some(match row.change.action {
        Action::Replace => format!("{address}: {}", row.change.evidence.describe_cause()?),
        _ => format!(
            "{address}? {}",
            row.extras.replacement_uncertainty?.describe()
        ),
    })
}

/// [Describes](describe) every certain or possible replacement in a stack.
fn predict(configuration: &str, state: &str) -> Vec<String> {
    let files = formatdoc! {"
        #- terraform.tfstate
        {state}
        #- main.tf
        {configuration}"};
    let snapshot = Fixture::new(&files).snapshot();
    Vec::from_iter(
        snapshot
            .stacks
            .plan_at(0)
            .rows
            .unpack_all()
            .iter()
            .filter_map(describe),
    )
}

/// Predicts the replacements after changing the first `old` in [`NETWORK`] to `new`.
#[track_caller]
fn edit_network(old: &str, new: &str) -> Vec<String> {
    assert!(NETWORK.contains(old), "{old}");
    predict(&NETWORK.replacen(old, new, 1), &network_state())
}

const NONE: [&str; 0] = [];
/// The VPC's argument in [`NETWORK`]. Changing it to [`NEW_RANGE`] replaces all four resources.
const RANGE: &str = r#"cidr_block = "10.0.0.0/16""#;
const NEW_RANGE: &str = r#"cidr_block = "10.9.0.0/16""#;

#[test]
fn unchanged_configuration_predicts_no_certain_or_possible_replacement() {
    assert_eq!(predict(NETWORK, &network_state()), NONE);
}

#[test]
fn replacement_cascades_to_resources_that_use_the_id() {
    let cascade = "`cidr_block` changes in `aws_vpc.v`, which changes";
    assert_eq!(
        edit_network(RANGE, NEW_RANGE),
        [
            "aws_vpc.v: `cidr_block` changes".to_owned(),
            format!("aws_subnet.s[0]: {cascade} `vpc_id`"),
            format!("aws_subnet.s[1]: {cascade} `vpc_id`"),
            format!("aws_instance.i: {cascade} `subnet_id`"),
        ]
    );
    // A tainted subnet is replaced too, and so is the instance in it.
    let tainted = network_state().replace(".id=subnet-0f0f0f0f", ".id=subnet-0f0f0f0f tainted");
    assert_eq!(
        predict(NETWORK, &tainted)[1],
        "aws_instance.i: `aws_subnet.s[0]` is tainted, which changes `subnet_id`"
    );
}

#[test]
fn replacing_one_subnet_does_not_cascade_to_consumers_of_another() {
    // Doubling the index only changes the range of subnet 1, and the EC2 instance is in subnet 0.
    let configuration = NETWORK
        .replace("8, count.index)", "8, count.index * 2)")
        .replace(
            "tolist(toset(aws_subnet.s[*].id))[1]",
            "element(aws_subnet.s[*].id, 0)",
        );
    assert_eq!(
        predict(&configuration, &network_state()),
        ["aws_subnet.s[1]: `cidr_block` changes"]
    );
}

#[test]
fn pointing_an_argument_at_another_object_forces_replacement() {
    // The EC2 instance selects the other subnet.
    assert_eq!(
        edit_network("id))[1]", "id))[0]"),
        ["aws_instance.i: `subnet_id` changes"]
    );
    // The EC2 instance moves to a newly declared subnet.
    let subnet = "tolist(toset(aws_subnet.s[*].id))[1]\n}";
    let new = "aws_subnet.new.id\n}\nresource \"aws_subnet\" \"new\" {}\n";
    assert_eq!(
        edit_network(subnet, new),
        ["aws_instance.i: `aws_subnet.new` is new, which changes `subnet_id`"]
    );
    // If the new subnet is imported, it may be the one that the instance is already in.
    let import = indoc! {r#"
        import {
          to = aws_subnet.new
          id = "subnet-0f0f0f0f"
        }"#};
    assert_eq!(
        edit_network(subnet, &format!("{new}{import}")),
        ["aws_instance.i? `subnet_id` may differ from the value in the state"]
    );
}

#[test]
fn ignore_changes_and_prevent_destroy_stop_a_replacement() {
    // The VPC's range changes. Each case is its `lifecycle` setting, and how many resources are
    // replaced.
    for (setting, replacements) in [
        ("ignore_changes = [cidr_block]", 0),
        ("ignore_changes = all", 0),
        ("prevent_destroy = true", 0),
        ("ignore_changes = [tags]", 4),
        ("create_before_destroy = true", 4),
    ] {
        let edited = format!("{NEW_RANGE}\n  lifecycle {{ {setting} }}");
        assert_eq!(
            edit_network(RANGE, &edited).len(),
            replacements,
            "{setting}"
        );
    }
}

#[test]
fn resource_renamed_with_a_moved_block_is_replaced_only_if_its_arguments_change() {
    // Rename `aws_vpc.v` to `aws_vpc.main`, in its block and in the reference to it.
    let renamed = NETWORK
        .replace("\"v\"", "\"main\"")
        .replace("aws_vpc.v.", "aws_vpc.main.");
    let moved = renamed
        + indoc! {"
            moved {
              from = aws_vpc.v
              to = aws_vpc.main
            }"};
    assert_eq!(predict(&moved, &network_state()), NONE);
    assert_eq!(
        predict(&moved.replace(RANGE, NEW_RANGE), &network_state()).len(),
        4
    );
}

#[test]
fn availability_zones_in_state_are_trusted_until_the_data_source_is_edited() {
    // Put both subnets in the first zone. The zones in the state show that this moves subnet 1.
    assert_eq!(
        edit_network("names[count.index]", "names[0]")[0],
        "aws_subnet.s[1]: `availability_zone` changes"
    );
    // With different arguments, the data source may return other zones.
    let uncertainties = edit_network(
        r#"state = "available""#,
        r#"exclude_names = ["eu-west-1a"]"#,
    );
    assert_eq!(
        uncertainties[0],
        "aws_subnet.s[0]? `availability_zone` may differ from the value in the state"
    );
}

#[test]
fn unknown_value_cascades_as_a_possible_replacement() {
    // Predicts the replacements when the VPC's range is a variable with this body.
    let with_variable = |variable: &str| {
        let configuration = NETWORK.replacen(RANGE, "cidr_block = var.range", 1);
        predict(
            &format!(r#"{configuration}variable "range" {variable}"#),
            &network_state(),
        )
    };
    let uncertainties = [
        "aws_vpc.v? `cidr_block` may differ from the value in the state",
        "aws_subnet.s[0]? `vpc_id` may differ from the value in the state",
        "aws_subnet.s[1]? `vpc_id` may differ from the value in the state",
        "aws_instance.i? `subnet_id` may differ from the value in the state",
    ];
    assert_eq!(with_variable("{}"), uncertainties);
    // The pipeline may override a default.
    assert_eq!(
        with_variable(r#"{ default = "10.9.0.0/16" }"#),
        uncertainties
    );
    assert_eq!(with_variable(r#"{ default = "10.0.0.0/16" }"#), NONE);
    // A value in `terraform.tfvars` is certain. The leading `{}` is the variable's body.
    let file = indoc! {r#"
        {}
        #- terraform.tfvars
        range = "10.9.0.0/16""#};
    assert_eq!(with_variable(file)[0], "aws_vpc.v: `cidr_block` changes");
}

#[test]
fn argument_set_from_an_unread_or_transformed_data_source_is_a_possible_replacement() {
    let uncertainty = ["aws_instance.i? `ami` may differ from the value in the state"];
    assert_eq!(
        edit_network("data.aws_ami.latest.id", "lower(data.aws_ami.latest.id)"),
        uncertainty
    );
    // The AMI now comes from `data.aws_ami.other`, and the state has no `aws_ami` data source.
    assert_eq!(
        predict(
            &NETWORK.replace("latest", "other"),
            &network_state().replace("data.aws_ami.latest", "data.aws_x.x")
        ),
        uncertainty
    );
}

#[test]
fn argument_made_unknown_by_another_replacement_is_a_possible_replacement() {
    let state = network_state() + "\ndata.aws_subnet.second .id=subnet-01010101";
    let read = r#"data "aws_subnet" "second" { id = aws_subnet.s[1].id }"#;
    let (ami, subnet) = ("data.aws_ami.latest.id", "aws_subnet.s[0].id");
    // Each case is the instance's `ami` and `subnet_id`, and which of them becomes uncertain when
    // subnet 1 is replaced. The instance is in subnet 0, but `compact` and `try` return an unknown
    // result if any element is unknown.
    for (ami, subnet, uncertain_argument) in [
        (ami, subnet, None),
        (ami, "concat(aws_subnet.s[*].id)[0]", None),
        (ami, "compact(aws_subnet.s[*].id)[0]", Some("subnet_id")),
        (ami, "try(aws_subnet.s[*].id, [])[0]", Some("subnet_id")),
        ("data.aws_subnet.second.owner_id", subnet, Some("ami")),
    ] {
        let unedited = NETWORK
            .replace("data.aws_ami.latest.id", ami)
            .replace("tolist(toset(aws_subnet.s[*].id))[1]", subnet)
            + read;
        assert_eq!(predict(&unedited, &state), NONE, "{ami}, {subnet}");
        // This only changes the range of subnet 1.
        let found = predict(
            &unedited.replace("8, count.index", "8, 5 * count.index"),
            &state,
        );
        let uncertainty = uncertain_argument
            .map(|it| format!("aws_instance.i? `{it}` may differ from the value in the state"));
        assert_eq!(found[0], "aws_subnet.s[1]: `cidr_block` changes");
        assert_eq!(found.get(1), uncertainty.as_ref(), "{ami}, {subnet}");
    }
}

#[test]
fn replacement_is_predicted_on_a_newer_major_version_too() {
    let expected = "aws_vpc.v: `cidr_block` changes";
    let edited = NETWORK.replacen(RANGE, NEW_RANGE, 1);
    let configuration = edited.clone() + &require("aws", "~> 99.0");
    assert_eq!(predict(&configuration, &network_state())[0], expected);
    for version in ["5.100.0", "99.0.0"] {
        let lock = formatdoc! {r#"
            #- .terraform.lock.hcl
            provider "registry.terraform.io/hashicorp/aws" {{
              version = "{version}"
            }}"#};
        let configuration = edited.clone() + &lock;
        assert_eq!(predict(&configuration, &network_state())[0], expected);
    }
}

/// Returns a `terraform` block that constrains a provider's version.
fn require(provider: &str, constraint: &str) -> String {
    formatdoc! {r#"
        terraform {{
          required_providers {{
            {provider} = {{ version = "{constraint}" }}
          }}
        }}
    "#}
}

#[test]
fn provider_version_decides_whether_an_argument_forces_replacement() {
    let state = "aws_cognito_user_pool.p \
                 arn=arn:aws:cognito-idp:eu-west-1:111122223333:userpool/p1 .name=shop";
    for (constraint, expected) in [
        // The provider table says that `name` forces replacement in 4.67 and 5.100, but not in
        // 6.46. It is uncertain between the last two, and an open constraint allows the latest
        // release.
        ("4.67.0", Some("aws_cognito_user_pool.p: `name` changes")),
        ("5.40.0", Some("aws_cognito_user_pool.p: `name` changes")),
        (
            "6.0.0",
            Some("aws_cognito_user_pool.p? `name` differs from the value in the state"),
        ),
        ("6.46.0", None),
        (">= 5.0", None),
    ] {
        let predict_with_name = |name| {
            let block = format!(r#"resource "aws_cognito_user_pool" "p" {{ name = "{name}" }}"#);
            predict(&(require("aws", constraint) + &block), state)
        };
        assert_eq!(
            predict_with_name("store"),
            expected.as_slice(),
            "{constraint}"
        );
        assert!(predict_with_name("shop").is_empty(), "{constraint}");
    }
}

/// `disk_type` stopped forcing replacement in version 7.44 of the provider.
#[test]
fn replacement_rules_come_from_the_provider_release_that_the_constraint_allows() {
    let state = "google_sql_database_instance.d .name=shop .settings.disk_type=PD_HDD";
    let block = indoc! {r#"
        resource "google_sql_database_instance" "d" {
          name = "shop"
          settings { disk_type = "PD_SSD" }
        }"#};
    let predict_with = |constraint| predict(&(require("google", constraint) + block), state);
    for constraint in ["7.35.0", "~> 7.33.0", "~> 7.43.0", "~> 6"] {
        let replaced = "google_sql_database_instance.d: `settings.disk_type` changes";
        assert_eq!(predict_with(constraint), [replaced], "{constraint}");
    }
    assert!(predict_with("7.44.0").is_empty() && predict_with("~> 7").is_empty());
}

#[test]
fn certificate_is_not_replaced_for_omitting_its_domain_from_alternative_names() {
    // The state lists the domain among the alternative names, whether or not it was configured
    // there.
    let state = "aws_acm_certificate.c .domain_name=a.test \
                 .subject_alternative_names[]=a.test,b.test,c.test";
    for (names, is_replaced) in [
        (&["b.test", "c.test"][..], false),
        (&["a.test", "c.test", "b.test"], false),
        (&["b.test", "c.test", "d.test"], true),
        (&["b.test"], true),
    ] {
        let block = formatdoc! {r#"
            resource "aws_acm_certificate" "c" {{
              domain_name = "a.test"
              subject_alternative_names = {names:?}
            }}"#};
        let replaced = "aws_acm_certificate.c: `subject_alternative_names` changes";
        assert_eq!(
            predict(&block, state) == [replaced],
            is_replaced,
            "{names:?}"
        );
    }
}

#[test]
fn terraform_workspace_and_tofu_workspace_are_both_evaluated() {
    for tool in ["terraform", "tofu"] {
        let block =
            format!(r#"resource "aws_ebs_volume" "e" {{ availability_zone = {tool}.workspace }}"#);
        // The workspace is `default`, so any other zone in the state is a change.
        let predict_from_zone = |zone| {
            predict(
                &block,
                &format!("aws_ebs_volume.e .availability_zone={zone}"),
            )
        };
        assert_eq!(
            predict_from_zone("other"),
            ["aws_ebs_volume.e: `availability_zone` changes"]
        );
        assert!(predict_from_zone("default").is_empty());
    }
}

#[test]
fn replacement_is_predicted_for_a_type_that_the_latest_provider_dropped() {
    let state = "azurerm_sql_server.s \
                 .id=/subscriptions/s/resourceGroups/g/providers/Microsoft.Sql/servers/shop \
                 .name=shop";
    let found = predict(
        r#"resource "azurerm_sql_server" "s" { name = "store" }"#,
        state,
    );
    assert_eq!(found, ["azurerm_sql_server.s: `name` changes"]);
}

#[test]
fn change_in_a_nested_or_dynamic_block_forces_replacement() {
    let state =
        format!("aws_instance.i {EC2}:instance/i-0c0c0c0c .root_block_device.encrypted=false");
    let replaced = ["aws_instance.i: `root_block_device.encrypted` changes"];
    let dynamic = indoc! {r#"
        dynamic "root_block_device" {
          for_each = [true]
          content { encrypted = root_block_device.value }
        }"#};
    for (blocks, expected) in [
        ("root_block_device { encrypted = true }", &replaced[..]),
        (dynamic, &replaced),
        (&dynamic.replace("true", "false"), &[]),
        (
            &format!(
                "{dynamic}\nlifecycle {{ ignore_changes = [root_block_device[0].encrypted] }}"
            ),
            &[],
        ),
        // Omitting `encrypted` isn't a change.
        ("root_block_device { volume_size = 50 }", &[]),
        ("", &[]),
    ] {
        let configuration = formatdoc! {r#"
            resource "aws_instance" "i" {{
              {blocks}
            }}"#};
        assert_eq!(predict(&configuration, &state), expected, "{blocks}");
    }
}

#[test]
fn replace_triggered_by_fires_on_a_replacement_or_a_changed_input() {
    let state = formatdoc! {"
        aws_vpc.v {EC2}:vpc/vpc-0a0a0a0a .cidr_block=10.0.0.0/16
        terraform_data.d .input.value=v1 .input.type=string .triggers_replace.value=a
        aws_ebs_volume.e {EC2}:volume/vol-0e0e0e0e"};
    // Returns the prediction for a volume whose `replace_triggered_by` lists `trigger`. The result
    // omits the address, and is empty if the volume is kept. `data` is the body of the
    // `terraform_data` block, and `range` that of the VPC.
    let volume = |trigger: &str, data: &str, range: &str| {
        let configuration = formatdoc! {r#"
            resource "aws_vpc" "v" {{ {range} }}
            resource "terraform_data" "d" {{
              {data}
            }}
            resource "aws_ebs_volume" "e" {{
              lifecycle {{ replace_triggered_by = [{trigger}] }}
            }}"#};
        let mut found = predict(&configuration, &state).into_iter();
        found
            .find_map(|it| Some(it.strip_prefix("aws_ebs_volume.e")?.to_owned()))
            .unwrap_or_default()
    };
    let cause = |change: &str| format!(": {change}, which triggers `replace_triggered_by`");
    let (same, new_input) = (
        "input = \"v1\"\ntriggers_replace = [\"a\"]",
        "input = { v = \"v2\" }\ntriggers_replace = [\"a\"]",
    );
    assert_eq!(volume("terraform_data.d", same, RANGE), "");
    assert_eq!(
        volume("terraform_data.d", new_input, RANGE),
        cause("`input` changes in `terraform_data.d`")
    );
    assert_eq!(
        volume("terraform_data.d.output", new_input, RANGE),
        cause("`input` changes in `terraform_data.d`")
    );
    // A new input changes the `output`, but only a replacement changes the `id`.
    assert_eq!(volume("terraform_data.d.id", new_input, RANGE), "");
    assert_eq!(
        volume("terraform_data.d.id", "triggers_replace = 2", RANGE),
        cause("`triggers_replace` changes in `terraform_data.d`")
    );
    assert_eq!(volume("aws_vpc.v.id", same, RANGE), "");
    assert_eq!(
        volume("aws_vpc.v", same, NEW_RANGE),
        cause("`cidr_block` changes in `aws_vpc.v`")
    );
    // Any in-place update of the VPC would trigger it too.
    assert_eq!(
        volume("aws_vpc.v", same, RANGE),
        "? a resource in `replace_triggered_by` may change"
    );
}

/// The volume is replaced too, but no other stack uses it. `check_without_data_loss` turns off the
/// separate check for destroyed data.
#[test]
fn replacement_that_breaks_another_stack_is_a_warning_at_the_changed_argument() {
    check_without_data_loss(&formatdoc! {r#"
        #- a/main.tf
        resource "aws_security_group" "g" {{
          name = "new"
          ^^^^^^^^^^^^ warning breaks-reader: stack `a` replaces `aws_security_group.g`, because `name` changes
        }}
        resource "aws_ebs_volume" "unused" {{
          availability_zone = "eu-west-1b"
        }}
        #- a/terraform.tfstate
        aws_security_group.g {EC2}:security-group/sg-0a0a0a0a .id=sg-0a0a0a0a .name=old
        aws_ebs_volume.unused {EC2}:volume/vol-0e0e0e0e .availability_zone=eu-west-1a
        #- b/main.tf
        data "aws_security_group" "g" {{
          name = "old"
        }}
        #- b/terraform.tfstate
        data.aws_security_group.g {EC2}:security-group/sg-0a0a0a0a .id=sg-0a0a0a0a .name=old
    "#});
}

/// The data source records its ARN in `db_instance_arn` rather than `arn`. The warning says that
/// the apply "empties" the database.
#[test]
fn replacing_a_database_breaks_a_data_source_matched_by_db_instance_arn() {
    let arn = "arn:aws:rds:eu-west-1:111122223333:db:shop";
    check_without_data_loss(&formatdoc! {r#"
        #- a/main.tf
        resource "aws_db_instance" "d" {{
          identifier        = "shop"
          storage_encrypted = true
          ^^^^^^^^^^^^^^^^^^^^^^^^ warning breaks-reader: empties
        }}
        #- a/terraform.tfstate
        aws_db_instance.d arn={arn} .storage_encrypted=false
        #- b/main.tf
        data "aws_db_instance" "d" {{
          db_instance_identifier = "shop"
        }}
        #- b/terraform.tfstate
        data.aws_db_instance.d .db_instance_arn={arn}
    "#});
}

#[test]
fn possible_replacement_is_listed_as_not_checked_only_if_another_stack_uses_the_object() {
    let network = NETWORK.replacen(RANGE, "cidr_block = uuid()", 1);
    // The VPC's range is unknown, so everything in `a` may be replaced. Returns what is listed as
    // not checked when an instance in `b` uses this subnet.
    let unchecked = |subnet_id: &str| {
        let snapshot = Fixture::new(&formatdoc! {"
            #- a/main.tf
            {network}#- a/terraform.tfstate
            {}
            #- b/terraform.tfstate
            aws_instance.j {EC2}:instance/i-0d0d0d0d .subnet_id={subnet_id}
        ", network_state()})
        .snapshot();
        let coverage = count_coverage(&snapshot, &Default::default(), std::time::SystemTime::now());
        // Coverage counts every resource, checked or not: four in `a` and one in `b`.
        assert_eq!(coverage.total(), 5);
        // Each gap is a reason why something wasn't checked, with the resources that cause it.
        let gaps = coverage.gaps.iter().flat_map(|gap| {
            gap.extent
                .causes
                .iter()
                .map(|cause| format!("{}: {cause}", GapRow::of(gap.reason).code))
        });
        Vec::from_iter(gaps)
    };
    assert_eq!(
        unchecked("subnet-01010101"),
        ["may-replace: `aws_subnet.s[1]` in stack `a`"]
    );
    // This subnet doesn't belong to `a`.
    assert_eq!(unchecked("subnet-02020202"), NONE);
}

/// Prints the predictions for each workspace in the directory `GANTRYCD_WORKSPACES`. If they have
/// been fully applied, every printed replacement is a false positive.
#[test]
#[ignore = "manual: needs workspaces with real states"]
fn print_predicted_replacements_in_real_workspaces() {
    let directory = std::env::var_os("GANTRYCD_WORKSPACES").expect("GANTRYCD_WORKSPACES");
    let mut compared = 0;
    for entry in std::fs::read_dir(directory).unwrap() {
        let root = entry.unwrap().path();
        let mut workspace = Workspace::open(&root, IdentityRegistry::built_in().into());
        let (snapshot, _) = Analyzer::default().update(&mut workspace);
        for stack in snapshot.stacks.plan_all() {
            for (row, record) in stack.rows.unpack_all().iter().zip(stack.records()) {
                compared += usize::from(
                    row.resource_id.is_some() && record.row.attributes.arguments.is_some(),
                );
                if let Some(verdict) = describe(row) {
                    println!("{} {verdict}", stack.directory.display());
                }
            }
        }
    }
    println!("{compared} resources were compared with their block");
    assert!(compared > 0);
}

#[test]
fn switch_only_forces_replacement_in_the_direction_that_the_provider_cannot_update() {
    let file_system = "arn=arn:aws:elasticfilesystem:eu-west-1:111122223333:file-system/fs-1";
    // Each case ends with the only new value that forces replacement in version 6.75.
    for (resource_type, arn, argument, replacing) in [
        ("aws_efs_file_system", file_system, "encrypted", true),
        (
            "aws_s3_bucket",
            "arn=arn:aws:s3:::b",
            "object_lock_enabled",
            false,
        ),
    ] {
        for (version, new) in [
            ("6.46.0", true),
            ("6.46.0", false),
            ("6.75.0", true),
            ("6.75.0", false),
        ] {
            let block = format!(r#"resource "{resource_type}" "x" {{ {argument} = {new} }}"#);
            let state = format!("{resource_type}.x {arn} .{argument}={}", !new);
            let is_replaced = version == "6.46.0" || new == replacing;
            let expected = is_replaced.then(|| format!("{resource_type}.x: `{argument}` changes"));
            assert_eq!(
                predict(&(require("aws", version) + &block), &state),
                Vec::from_iter(expected),
                "{version} {block}"
            );
        }
    }
}
