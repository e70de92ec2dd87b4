//! Describes the resource types in a generated workspace, and the local modules that use them.

/// A resource type. Each row replaces `{account}`, `{name}` and `{unique}` in `arn`.
pub struct Kind {
    pub name: &'static str,
    /// Empty if the type has no ARN.
    arn: &'static str,
    pub taggable: bool,
    /// The attribute with a text of several kilobytes, if the type has one.
    pub long: Option<&'static str>,
    /// The arguments that name the object. Their texts have the placeholders of `arn`.
    pub names: &'static [(&'static str, &'static str)],
    /// A nested block that owns a list, such as the rules of a security group.
    pub list: &'static str,
}

const fn kind(
    name: &'static str,
    arn: &'static str,
    taggable: bool,
    long: Option<&'static str>,
) -> Kind {
    Kind {
        name,
        arn,
        taggable,
        long,
        names: &[("name", "{name}")],
        list: "",
    }
}

#[rustfmt::skip]
pub const KINDS: [Kind; 24] = [
    kind("aws_iam_role", "arn:aws:iam::{account}:role/{name}", true, Some("assume_role_policy")),
    kind("aws_sqs_queue", "arn:aws:sqs:eu-west-1:{account}:{name}", true, Some("policy")),
    kind("aws_s3_bucket", "arn:aws:s3:::{name}", true, None).named(BUCKET_NAME),
    kind("aws_kms_key", "arn:aws:kms:eu-west-1:{account}:key/{unique}", true, Some("policy")),
    kind("aws_kms_alias", "arn:aws:kms:eu-west-1:{account}:alias/{name}", false, None).named(&[("name", "alias/{name}")]),
    kind("aws_launch_template", "arn:aws:ec2:eu-west-1:{account}:launch-template/lt-{unique}", true, Some("user_data")),
    kind("aws_autoscaling_group", "arn:aws:autoscaling:eu-west-1:{account}:autoScalingGroup:{unique}:autoScalingGroupName/{name}", false, None),
    kind("aws_security_group", "arn:aws:ec2:eu-west-1:{account}:security-group/sg-{unique}", true, None).with_list(INGRESS),
    kind("aws_lb", "arn:aws:elasticloadbalancing:eu-west-1:{account}:loadbalancer/app/{name}/{unique}", true, None),
    kind("aws_sfn_state_machine", "arn:aws:states:eu-west-1:{account}:stateMachine:{name}", true, Some("definition")),
    kind("aws_ecs_task_definition", "arn:aws:ecs:eu-west-1:{account}:task-definition/{name}:7", true, Some("container_definitions")),
    kind("aws_cloudwatch_log_group", "arn:aws:logs:eu-west-1:{account}:log-group:{name}", true, None),
    kind("aws_iam_user_policy", "", false, Some("policy")),
    kind("aws_route53_record", "", false, None),
    kind("aws_s3_bucket_policy", "", false, Some("policy")).named(BUCKET_NAME),
    kind("aws_s3_bucket_versioning", "", false, None).named(BUCKET_NAME),
    kind("aws_iam_role_policy", "", false, Some("policy")).named(&[("name", "{name}"), ("role", "{name}")]),
    kind("aws_iam_role_policy_attachment", "", false, None).named(&[("role", "{name}"), ("policy_arn", "arn:aws:iam::{account}:policy/{name}")]),
    kind("aws_lambda_function", "arn:aws:lambda:eu-west-1:{account}:function:{name}", true, None).named(&[("function_name", "{name}")]),
    kind("aws_lambda_permission", "", false, None).named(&[("function_name", "{name}"), ("statement_id", "{name}")]),
    kind("aws_dynamodb_table", "arn:aws:dynamodb:eu-west-1:{account}:table/{name}", true, None),
    kind("aws_subnet", "arn:aws:ec2:eu-west-1:{account}:subnet/subnet-{unique}", true, None).named(&[]),
    kind("aws_route_table", "arn:aws:ec2:eu-west-1:{account}:route-table/rtb-{unique}", true, None).named(&[]).with_list(ROUTE),
    kind("aws_sns_topic", "arn:aws:sns:eu-west-1:{account}:{name}", true, None),
];
const BUCKET_NAME: &[(&str, &str)] = &[("bucket", "{name}")];
const INGRESS: &str = "ingress {\n    protocol    = \"tcp\"\n    from_port   = 443\n    \
                       to_port     = 443\n    cidr_blocks = [\"10.0.0.0/16\", \"10.1.0.0/16\"]\n  \
                       }";
const ROUTE: &str = "route {\n    cidr_block = \"0.0.0.0/0\"\n    gateway_id = \"local\"\n  }";
pub const BUCKET: &Kind = &KINDS[2];
pub const ROLE: &Kind = &KINDS[0];
pub const QUEUE: &Kind = &KINDS[1];
pub const ALIAS: &Kind = &KINDS[4];
pub const USER_POLICY: &Kind = &KINDS[12];

/// The local modules, and the [`KINDS`] of their resources. Each resource is called `this`.
pub const MODULES: [(&str, &[usize]); 8] = [
    ("queue", &[1, 3, 4]),
    ("bucket", &[2, 3, 14, 15]),
    ("function", &[0, 16, 17, 18, 19]),
    ("network", &[7, 21, 22]),
    ("service", &[0, 7, 8, 10, 11]),
    ("servers", &[5, 6, 7]),
    ("workflow", &[0, 9, 12]),
    ("site", &[2, 8, 13]),
];

impl Kind {
    const fn named(self, names: &'static [(&'static str, &'static str)]) -> Self {
        Self { names, ..self }
    }

    const fn with_list(self, list: &'static str) -> Self {
        Self { list, ..self }
    }

    /// The arguments that name an object, with their texts.
    pub fn names(&self, account: &str, name: &str) -> impl Iterator<Item = (&'static str, String)> {
        let fill = move |text: &str| text.replace("{account}", account).replace("{name}", name);
        self.names
            .iter()
            .map(move |(argument, text)| (*argument, fill(text)))
    }

    /// The `arn` of a row, if it has one.
    pub fn arn(&self, account: &str, name: &str, unique: &str) -> Option<String> {
        let arn = self.arn.replace("{account}", account);
        let arn = arn.replace("{name}", name).replace("{unique}", unique);
        (!arn.is_empty()).then_some(arn)
    }

    /// Whether the realm in default tags applies to it. A type without tags has an identity without
    /// a realm if it has an ARN, or names its parent.
    pub fn keeps_realm(&self) -> bool {
        self.taggable || self.arn.is_empty() && matches!(self.names, [("name", _)])
    }
}

/// Names of other attributes. Only the names and their number are realistic.
const ATTRIBUTES: &str = "acceleration_status access_logs allocated_storage \
                          auto_minor_version_upgrade availability_zones backup_window \
                          bucket_prefix ca_cert_identifier capacity_rebalance cors_rule \
                          create_date default_cooldown delay_seconds deletion_protection \
                          description ebs_optimized enable_http2 enabled_metrics \
                          expected_bucket_owner fifo_queue force_destroy health_check_grace_period \
                          hosted_zone_id idle_timeout instance_market_options ip_address_type \
                          kms_master_key_id lifecycle_rule load_balancers logging max_size \
                          metadata_options mixed_instances_policy name_prefix network_interfaces \
                          object_lock_enabled owner_id path permissions_boundary placement_group \
                          receive_wait_time_seconds region revoke_rules_on_delete \
                          service_linked_role_arn skip_destroy timeouts vpc_id website_endpoint";

pub fn attributes() -> impl Iterator<Item = &'static str> {
    ATTRIBUTES.split_ascii_whitespace()
}

/// Whether a random value for the attribute would replace an object of one of the [`KINDS`].
pub fn can_replace(attribute: &str) -> bool {
    let names = "bucket_prefix description expected_bucket_owner fifo_queue name_prefix \
        object_lock_enabled path region vpc_id";
    names.split(' ').any(|name| name == attribute)
}
