//! Tests for the fixes that add a `moved` or `removed` block, so that stack `a` doesn't destroy an
//! object that stack `b` needs. In most tests, that is a KMS key which `a` created through a module
//! and `b` looks up by its alias. An empty configuration means that the user deleted everything.
//!
//! In a fixture, `#- path` starts a file, `'` stands for `"`, and `ACCOUNT` for a region and
//! account. Each line of a state is a resource address followed by its attributes, as in `arn=…` or
//! `.vpc_id=…`. `BUCKET` is such a line for the bucket `shop-files`, and `SHARES_BUCKET` is a stack
//! `b` that also manages it.

use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

use super::{BUCKET, SHARES_BUCKET, find_harm, fix_harm, workspace};

const KEY_ID: &str = "12345678-1234-1234-1234-123456789012";
/// The module `m`, which declares a KMS key and an alias for it.
const KEY_MODULE: &str = indoc! {"
    #- m/main.tf
    variable 'name' {}
    resource 'aws_kms_key' 'k' {}
    resource 'aws_kms_alias' 'k' { name = 'alias/${var.name}' }
"};

/// Returns the state of a KMS key and its alias `alias/app`, with `module` as their address prefix.
fn key_state(module: &str) -> String {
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

/// Returns a call to the key's module.
fn call(name: &str, arguments: &str) -> String {
    formatdoc! {"
        module '{name}' {{
          source = '../m'
          {arguments}
        }}
    "}
}

/// Applies the fix to stack `a`, given its configuration, its state and the other files. Returns
/// `None` if no fix is offered.
///
/// The result lists the blocks in the edited file. For example, `x > y, z` is a `moved` block from
/// `x` to `y`, followed by a `removed` block for `z`.
#[track_caller]
fn blocks_after_fix(main: &str, state: &str, others: &str) -> Option<String> {
    let fixed = fix_harm(&workspace(main, state, others))?;
    let blocks = fixed.split("from = ").skip(1);
    let addresses = blocks.map(|block| {
        // The addresses end at the `lifecycle` of a `removed` block, or the brace of a `moved` one.
        let end = block
            .find(" lifecycle")
            .into_iter()
            .chain(block.find(" }"))
            .min();
        block[..end.unwrap()].replace(" to = ", " > ")
    });
    Some(Vec::from_iter(addresses).join(", "))
}

/// Like [`blocks_after_fix`], for the key that `b` reads. `main` is the new configuration of `a`,
/// and `module` is the address prefix that the key has in its state.
#[track_caller]
fn key_blocks_after_fix(main: &str, module: &str) -> Option<String> {
    blocks_after_fix(main, &key_state(module), &key_reader("alias/app"))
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
    // Each case is the configuration of `a`, the key's address prefix in the state, and the address
    // in the new `removed` block.
    for (main, module, expected) in [
        // A `removed` block can't name instance keys, so they are dropped.
        ("", "module.key.", "module.key"),
        ("", "module.key['x'].module.inner[0].", "module.key"),
        // The deleted call was inside `outer`, which remains but is now empty.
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
    // An output still refers to the first call, and the second still has another instance.
    let used = call("key", "count = 0") + "output 'o' { value = module.key }";
    let other_key = call("key", "for_each = toset(['y'])\nname = 'other'");
    assert_eq!(key_blocks_after_fix(&used, "module.key[0]."), None);
    assert_eq!(key_blocks_after_fix(&other_key, "module.key['x']."), None);
}

#[test]
fn fix_adds_a_moved_block_for_a_renamed_module_call() {
    let each = |name, key| call(name, &format!("for_each = toset(['{key}'])\nname = 'app'"));
    let beside_other = call("new", "name = 'app'") + &call("other", "name = 'other'");
    // Each case is the configuration of `a`, the key's address prefix in the state, and the new
    // `moved` block. The alias is still `app`, which shows that the call was renamed.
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
        // The new module isn't installed, so it may contain the key.
        "module 'new' { source = 'org/key/aws' }",
        // The new alias is unknown, so it may be the same one.
        &call("new", "name = random_pet.p.id"),
    ] {
        assert_eq!(key_blocks_after_fix(main, "module.key."), None, "{main}");
    }
}

#[test]
fn uninstalled_module_that_is_already_in_state_is_not_mistaken_for_a_rename() {
    // `module.old` has been applied already, so it is not the new name of `module.key`.
    let state = key_state("module.key.") + "module.old.aws_kms_key.k";
    let main = "module 'old' { source = 'org/key/aws' }";
    assert_eq!(
        blocks_after_fix(main, &state, &key_reader("alias/app")).unwrap(),
        "module.key"
    );
}

#[test]
fn fix_moves_a_redeclared_resource_out_of_a_deleted_module_call() {
    let state = format!("module.key.{BUCKET}\n{}", key_state("module.key."));
    let main = "resource 'aws_s3_bucket' 'new' { bucket = 'shop-files' }";
    assert_eq!(
        blocks_after_fix(main, &state, &key_reader("alias/app")).unwrap(),
        "module.key.aws_s3_bucket.b > aws_s3_bucket.new, module.key"
    );
}

#[test]
fn fix_that_keeps_a_deleted_resource_also_adds_removed_blocks_for_related_resources() {
    // The alias is kept along with its key.
    assert_eq!(
        key_blocks_after_fix("", "").unwrap(),
        "aws_kms_key.k, aws_kms_alias.k"
    );

    // `b` only uses a subnet, but its VPC, and the NAT gateway with its IP address, are kept too.
    let state = indoc! {"
        aws_subnet.s[0] arn=arn:aws:ec2:ACCOUNT:subnet/subnet-0123abcd .vpc_id=vpc-1
        aws_subnet.s[1] arn=arn:aws:ec2:ACCOUNT:subnet/subnet-2 .vpc_id=vpc-1
        aws_vpc.v arn=arn:aws:ec2:ACCOUNT:vpc/vpc-1
        aws_nat_gateway.n .subnet_id=subnet-0123abcd .allocation_id=eipalloc-0123abcd
        aws_eip.e arn=arn:aws:ec2:ACCOUNT:elastic-ip/eipalloc-0123abcd
        aws_subnet.unrelated arn=arn:aws:ec2:ACCOUNT:subnet/subnet-3 .vpc_id=vpc-2"};
    let consumer = indoc! {"
        #- b/main.tf
        resource 'aws_instance' 'i' {}
        #- b/terraform.tfstate
        aws_instance.i .subnet_id=subnet-2"};
    assert_eq!(
        blocks_after_fix("", state, consumer).unwrap(),
        "aws_subnet.s, aws_vpc.v, aws_nat_gateway.n, aws_eip.e"
    );
}

#[test]
fn no_fix_is_offered_if_it_would_keep_a_bucket_but_not_its_contents() {
    // The bucket, which `b` also manages, contains one object.
    let state =
        format!("{BUCKET} .bucket=shop-files\naws_s3_object.o['x'] .bucket=shop-files .key=x");
    // Normally the fix keeps both. But here the S3 object's block remains, with no instances. A
    // `removed` block can't name a declared resource, so the object would still be destroyed.
    let declared = "resource 'aws_s3_object' 'o' { for_each = toset([]) }";
    assert_eq!(
        blocks_after_fix("", &state, SHARES_BUCKET).unwrap(),
        "aws_s3_bucket.b, aws_s3_object.o"
    );
    assert_eq!(blocks_after_fix(declared, &state, SHARES_BUCKET), None);
}

#[test]
fn fix_adds_a_moved_block_for_a_renamed_resource_unless_its_arguments_differ() {
    let state = "aws_vpc.v arn=arn:aws:ec2:ACCOUNT:vpc/vpc-1 .cidr_block=10.0.0.0/16";
    let consumer = indoc! {"
        #- b/main.tf
        resource 'aws_subnet' 's' {}
        #- b/terraform.tfstate
        aws_subnet.s .vpc_id=vpc-1"};
    let vpc = |label: &str, range: u8| {
        format!("resource 'aws_vpc' '{label}' {{ cidr_block = '10.{range}.0.0/16' }}\n")
    };
    for (main, expected) in [
        // Exactly one new VPC has the CIDR block in the state, so it is a rename.
        (vpc("new", 0), Some("aws_vpc.v > aws_vpc.new")),
        (
            vpc("new", 0) + &vpc("other", 1),
            Some("aws_vpc.v > aws_vpc.new"),
        ),
        // A different CIDR block means a different VPC, so the old one gets a `removed` block.
        (vpc("other", 1), Some("aws_vpc.v")),
        // Either VPC could be the renamed one.
        (vpc("one", 0) + &vpc("two", 0), None),
    ] {
        assert_eq!(
            blocks_after_fix(&main, state, consumer).as_deref(),
            expected,
            "{main}"
        );
    }

    // A key has no name to compare, so its alias shows whether it was renamed.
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
    let keeps_only_key = indoc! {"
        removed {
          from = module.key.aws_kms_key.k
          lifecycle { destroy = false }
        }
    "};
    // Lists the breaking changes if `a` has the configuration `main` and `b` looks up `name`.
    let titles = |main: &str, name: &str| {
        let text = workspace(main, &key_state("module.key."), &key_reader(name));
        let findings = find_harm(&Fixture::new(&text)).into_iter();
        Vec::from_iter(
            findings.map(|(it, _)| format!("{}: {}", it.severity.as_str(), it.text.title)),
        )
    };
    let breaks = ["error: The next apply destroys an alias that stack `b` reads"];
    assert_eq!(titles(keeps_only_key, "alias/app"), breaks);
    assert_eq!(
        titles(keeps_only_key, "arn:aws:kms:ACCOUNT:alias/app"),
        breaks
    );
    assert_eq!(titles(&call("key", "name = 'new'"), "alias/app"), breaks);
    // If the key is destroyed too, the finding names the key.
    assert_eq!(
        titles("", "alias/app"),
        ["error: The next apply destroys a key that stack `b` reads"]
    );

    let created_again =
        format!("{keeps_only_key}resource 'aws_kms_alias' 'new' {{ name = 'alias/app' }}");
    for (main, name) in [
        // `b` doesn't use this alias: it reads the key by ID, by another alias, or in another
        // region.
        (keeps_only_key, KEY_ID),
        (keeps_only_key, "alias/other"),
        (
            keeps_only_key,
            "arn:aws:kms:us-east-1:111122223333:alias/app",
        ),
        // The alias is destroyed, but created again.
        (&created_again, "alias/app"),
    ] {
        assert_eq!(titles(main, name), [""; 0], "{main} {name}");
    }
    // The fix leaves the existing `removed` block, and adds one for the whole module.
    assert_eq!(
        key_blocks_after_fix(keeps_only_key, "module.key.").unwrap(),
        "module.key.aws_kms_key.k, module.key"
    );
}
