//! Tests for the fixes that add a `moved` or `removed` block, so that stack `a` doesn't destroy an
//! object that stack `b` needs. In the fixtures, `'` stands for `"`.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::{BUCKET, SHARES_BUCKET, find_harm, fix_harm, workspace};

const KEY_ID: &str = "12345678-1234-1234-1234-123456789012";
const KEY_MODULE: &str = indoc! {"
    #- m/main.tf
    variable 'name' {}
    resource 'aws_kms_key' 'k' {}
    resource 'aws_kms_alias' 'k' { name = 'alias/${var.name}' }
"};

/// Returns the state of a KMS key and its alias `alias/app`, with `module` as their address prefix.
fn key_rows(module: &str) -> String {
    formatdoc! {"
        {module}aws_kms_key.k arn=arn:aws:kms:ACCOUNT:key/{KEY_ID}
        {module}aws_kms_alias.k arn=arn:aws:kms:ACCOUNT:alias/app .target_key_id={KEY_ID} untaggable
    "}
}

/// Returns the key's module, and the stack `b`, which looks up the key by `name`.
fn key_reader(name: &str) -> String {
    formatdoc! {"
        {KEY_MODULE}#- b/main.tf
        data 'aws_kms_key' 'k' {{ key_id = '{name}' }}
        #- b/terraform.tfstate
        data.aws_kms_key.k arn=arn:aws:kms:ACCOUNT:key/{KEY_ID} .key_id={name}
    "}
}

fn call(name: &str, arguments: &str) -> String {
    formatdoc! {"
        module '{name}' {{
          source = '../m'
          {arguments}
        }}
    "}
}

/// Applies the fix, and lists the blocks in the edited file: `FROM > TO` for `moved`, and `FROM`
/// for `removed`. Returns `None` if no fix is offered.
///
/// The arguments are the configuration of `a`, its state, and the other files.
#[track_caller]
fn blocks_after_fix(main: &str, rows: &str, others: &str) -> Option<String> {
    let fixed = fix_harm(&workspace(main, rows, others))?;
    let blocks = fixed.split("from = ").skip(1);
    let addresses = blocks.map(|block| {
        let end = block
            .find(" lifecycle")
            .into_iter()
            .chain(block.find(" }"))
            .min();
        block[..end.unwrap()].replace(" to = ", " > ")
    });
    Some(Vec::from_iter(addresses).join(", "))
}

/// Like [`blocks_after_fix`], for a key that is in the state under `module` and that `b` reads.
#[track_caller]
fn key_blocks_after_fix(main: &str, module: &str) -> Option<String> {
    blocks_after_fix(main, &key_rows(module), &key_reader("alias/app"))
}

#[test]
fn fix_adds_one_removed_block_for_a_whole_deleted_module_call() {
    let outer = indoc! {"
        module 'outer' {
          source = './outer'
          for_each = toset(['x'])
        }
        #- a/outer/main.tf
    "};
    for (main, module, expected) in [
        ("", "module.key.", "module.key"),
        ("", "module.key['x'].module.inner[0].", "module.key"),
        (
            outer,
            "module.outer['x'].module.key.",
            "module.outer.module.key",
        ),
        (&call("key", "count = 0"), "module.key[0].", "module.key"),
        // The different alias shows that the new call isn't a rename of the old one.
        (
            &call("other", "name = 'other'"),
            "module.key.",
            "module.key",
        ),
    ] {
        assert_eq!(
            key_blocks_after_fix(main, module).as_deref(),
            Some(expected),
            "{main}"
        );
    }
}

#[test]
fn no_removed_block_is_offered_for_a_module_call_that_is_still_needed() {
    let used = call("key", "count = 0") + "output 'o' { value = module.key }";
    let other_key = call("key", "for_each = toset(['y'])\nname = 'other'");
    assert_eq!(key_blocks_after_fix(&used, "module.key[0]."), None);
    assert_eq!(key_blocks_after_fix(&other_key, "module.key['x']."), None);
}

#[test]
fn fix_adds_a_moved_block_for_a_renamed_module_call() {
    let each = |name, key| call(name, &format!("for_each = toset(['{key}'])\nname = 'app'"));
    let beside_other = call("new", "name = 'app'") + &call("other", "name = 'other'");
    for (main, module, expected) in [
        (
            call("new", "name = 'app'"),
            "module.key.",
            "module.key > module.new",
        ),
        (beside_other, "module.key.", "module.key > module.new"),
        (
            each("new", "x"),
            "module.key['x'].",
            "module.key > module.new",
        ),
        (
            each("key", "y"),
            "module.key['x'].",
            "module.key['x'] > module.key['y']",
        ),
        (
            each("new", "y"),
            "module.key.",
            "module.key > module.new['y']",
        ),
    ] {
        assert_eq!(
            key_blocks_after_fix(&main, module).as_deref(),
            Some(expected),
            "{main}"
        );
    }
}

#[test]
fn no_removed_block_is_offered_if_the_module_call_may_have_been_renamed() {
    for main in [
        "module 'new' { source = 'org/key/aws' }",
        &call("new", "name = random_pet.p.id"),
    ] {
        assert_eq!(key_blocks_after_fix(main, "module.key."), None, "{main}");
    }
}

#[test]
fn uninstalled_module_that_is_already_in_state_is_not_mistaken_for_a_rename() {
    let rows = key_rows("module.key.") + "module.old.aws_kms_key.k";
    let main = "module 'old' { source = 'org/key/aws' }";
    assert_eq!(
        blocks_after_fix(main, &rows, &key_reader("alias/app")).unwrap(),
        "module.key"
    );
}

#[test]
fn fix_moves_a_redeclared_resource_out_of_a_deleted_module_call() {
    let rows = format!("module.key.{BUCKET}\n{}", key_rows("module.key."));
    let main = "resource 'aws_s3_bucket' 'new' { bucket = 'shop-files' }";
    assert_eq!(
        blocks_after_fix(main, &rows, &key_reader("alias/app")).unwrap(),
        "module.key.aws_s3_bucket.b > aws_s3_bucket.new, module.key"
    );
}

#[test]
fn fix_also_keeps_the_resources_that_belong_with_the_object() {
    assert_eq!(
        key_blocks_after_fix("", "").unwrap(),
        "aws_kms_key.k, aws_kms_alias.k"
    );

    // `b` only uses a subnet, but its VPC, and the NAT gateway with its IP address, are kept too.
    let rows = indoc! {"
        aws_subnet.s[0] arn=arn:aws:ec2:ACCOUNT:subnet/subnet-0123abcd .vpc_id=vpc-1
        aws_subnet.s[1] arn=arn:aws:ec2:ACCOUNT:subnet/subnet-2 .vpc_id=vpc-1
        aws_vpc.v arn=arn:aws:ec2:ACCOUNT:vpc/vpc-1
        aws_nat_gateway.n .subnet_id=subnet-0123abcd .allocation_id=eipalloc-0123abcd
        aws_eip.e arn=arn:aws:ec2:ACCOUNT:elastic-ip/eipalloc-0123abcd
        aws_subnet.unrelated arn=arn:aws:ec2:ACCOUNT:subnet/subnet-3 .vpc_id=vpc-2"};
    let user = indoc! {"
        #- b/main.tf
        resource 'aws_instance' 'i' {}
        #- b/terraform.tfstate
        aws_instance.i .subnet_id=subnet-2"};
    assert_eq!(
        blocks_after_fix("", rows, user).unwrap(),
        "aws_subnet.s, aws_vpc.v, aws_nat_gateway.n, aws_eip.e"
    );
}

#[test]
fn no_fix_is_offered_if_it_would_keep_a_bucket_but_not_its_contents() {
    let rows =
        format!("{BUCKET} .bucket=shop-files\naws_s3_object.o['x'] .bucket=shop-files .key=x");
    let declared = "resource 'aws_s3_object' 'o' { for_each = toset([]) }";
    assert_eq!(
        blocks_after_fix("", &rows, SHARES_BUCKET).unwrap(),
        "aws_s3_bucket.b, aws_s3_object.o"
    );
    assert_eq!(blocks_after_fix(declared, &rows, SHARES_BUCKET), None);
}

#[test]
fn fix_adds_a_moved_block_for_a_renamed_resource_unless_its_arguments_differ() {
    let rows = "aws_vpc.v arn=arn:aws:ec2:ACCOUNT:vpc/vpc-1 .cidr_block=10.0.0.0/16";
    let user = indoc! {"
        #- b/main.tf
        resource 'aws_subnet' 's' {}
        #- b/terraform.tfstate
        aws_subnet.s .vpc_id=vpc-1"};
    let vpc = |label: &str, range: u8| {
        format!("resource 'aws_vpc' '{label}' {{ cidr_block = '10.{range}.0.0/16' }}\n")
    };
    for (main, expected) in [
        (vpc("new", 0), Some("aws_vpc.v > aws_vpc.new")),
        (
            vpc("new", 0) + &vpc("other", 1),
            Some("aws_vpc.v > aws_vpc.new"),
        ),
        (vpc("other", 1), Some("aws_vpc.v")),
        (vpc("one", 0) + &vpc("two", 0), None),
    ] {
        assert_eq!(
            blocks_after_fix(&main, rows, user).as_deref(),
            expected,
            "{main}"
        );
    }

    let key =
        "resource 'aws_kms_key' 'new' {}\nresource 'aws_kms_alias' 'new' { name = 'alias/app' }";
    assert_eq!(
        key_blocks_after_fix(key, "").unwrap(),
        "aws_kms_key.k > aws_kms_key.new, aws_kms_alias.k > aws_kms_alias.new"
    );
    let other_key = key.replace("alias/app", "alias/other");
    assert_eq!(
        key_blocks_after_fix(&other_key, "").unwrap(),
        "aws_kms_key.k, aws_kms_alias.k"
    );
}

#[test]
fn keeping_a_kms_key_but_not_its_alias_breaks_readers_of_the_alias() {
    let partial = indoc! {"
        removed {
          from = module.key.aws_kms_key.k
          lifecycle { destroy = false }
        }
    "};
    let titles = |main: &str, name: &str| {
        let text = workspace(main, &key_rows("module.key."), &key_reader(name));
        let findings = find_harm(&Fixture::new(&text)).into_iter();
        Vec::from_iter(
            findings.map(|(it, _)| format!("{}: {}", it.severity.as_str(), it.text.title)),
        )
    };
    let breaks = ["error: The next apply destroys an alias that stack `b` reads"];
    assert_eq!(titles(partial, "alias/app"), breaks);
    assert_eq!(titles(partial, "arn:aws:kms:ACCOUNT:alias/app"), breaks);
    assert_eq!(titles(&call("key", "name = 'new'"), "alias/app"), breaks);
    assert_eq!(
        titles("", "alias/app"),
        ["error: The next apply destroys a key that stack `b` reads"]
    );

    let created_again = format!("{partial}resource 'aws_kms_alias' 'new' {{ name = 'alias/app' }}");
    for (main, name) in [
        (partial, KEY_ID),
        (partial, "alias/other"),
        (partial, "arn:aws:kms:us-east-1:111122223333:alias/app"),
        (&created_again, "alias/app"),
    ] {
        assert_eq!(titles(main, name), [""; 0], "{main} {name}");
    }
    assert_eq!(
        key_blocks_after_fix(partial, "module.key.").unwrap(),
        "module.key.aws_kms_key.k, module.key"
    );
}
