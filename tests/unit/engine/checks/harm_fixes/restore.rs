use super::{BUCKET, SHARES_BUCKET, fix_harm, workspace};

const MODULE: &str = "#- m/main.tf\nvariable 'name' {}\n\
                      resource 'aws_s3_bucket' 'b' { bucket = '${var.name}-files' }\n";

fn bucket(name: &str) -> String {
    format!("resource 'aws_s3_bucket' 'b' {{ bucket = {name} }}")
}

#[test]
fn the_edited_literal_gets_its_recorded_text() {
    let with_local =
        |name: &str, local: &str| format!("{}\nlocals {{ n = {local} }}", bucket(name));
    for (edited, restored) in [
        (bucket("'new'"), bucket("'shop-files'")),
        (
            with_local("local.n", "'new'"),
            with_local("local.n", "'shop-files'"),
        ),
        (
            with_local("'${local.n}-files'", "'new'"),
            with_local("'${local.n}-files'", "'shop'"),
        ),
        (
            with_local("'${local.n}-new'", "'shop'"),
            with_local("'${local.n}-files'", "'shop'"),
        ),
        (
            with_local("local.n", "true ? 'new' : 'x'"),
            with_local("local.n", "true ? 'shop-files' : 'x'"),
        ),
        // No single literal has the difference.
        (bucket("lower('NEW')"), bucket("'shop-files'")),
        (
            with_local("'${local.n}-files'", "1"),
            with_local("'shop-files'", "1"),
        ),
    ] {
        let fixed = fix_harm(&workspace(&edited, BUCKET, SHARES_BUCKET));
        assert_eq!(fixed, Some(restored.replace('\n', " ")));
    }
}

#[test]
fn a_module_input_and_a_file_of_values_are_followed() {
    let call = |name: &str| format!("module 'm' {{\nsource = '../m'\nname = {name}\n}}");
    let (row, others) = (
        format!("module.m.{BUCKET}"),
        format!("{MODULE}{SHARES_BUCKET}"),
    );
    let fixed = fix_harm(&workspace(&call("'new'"), &row, &others));
    assert_eq!(fixed, Some(call("'shop'").replace('\n', " ")));

    let main = call("var.n") + "\nvariable 'n' {}\n#- a/terraform.tfvars\nn = 'new'";
    assert_eq!(
        fix_harm(&workspace(&main, &row, &others)).unwrap(),
        "n = 'shop'"
    );
}

#[test]
fn a_shared_literal_stays_if_another_object_has_its_new_text() {
    let main = |name: &str| {
        let logs = "resource 'aws_s3_bucket' 'logs' { bucket = '${local.n}-logs' }";
        format!("{}\n{logs}\nlocals {{ n = 'new' }}", bucket(name))
    };
    let rows = format!("{BUCKET}\naws_s3_bucket.logs arn=arn:aws:s3:::new-logs");
    let fixed = fix_harm(&workspace(
        &main("'${local.n}-files'"),
        &rows,
        SHARES_BUCKET,
    ));
    assert_eq!(fixed, Some(main("'shop-files'").replace('\n', " ")));

    let call = "module 'm' { source = '../m' }";
    let others = format!(
        "{SHARES_BUCKET}#- m/main.tf\n{}\n#- c/main.tf\n{call}\n\
         #- c/terraform.tfstate\nmodule.m.aws_s3_bucket.b arn=arn:aws:s3:::new",
        bucket("'new'")
    );
    assert_eq!(
        fix_harm(&workspace(call, &format!("module.m.{BUCKET}"), &others)),
        None
    );
}

#[test]
fn a_name_is_not_restored_if_the_apply_would_still_replace_the_object() {
    let tainted = format!("{BUCKET} tainted");
    assert_eq!(
        fix_harm(&workspace(&bucket("'new'"), &tainted, SHARES_BUCKET)),
        None
    );

    let row = "aws_sns_topic.t arn=arn:aws:sns:ACCOUNT:sales";
    let main = "resource 'aws_sns_topic' 't' {\nname = 'new'\nregion = 'us-east-1'\n}";
    let other = format!("#- b/terraform.tfstate\n{row}");
    assert_eq!(fix_harm(&workspace(main, row, &other)), None);
}

#[test]
fn a_name_that_is_stored_as_a_hash_comes_from_the_id() {
    let user = |name: &str| format!("resource 'aws_iam_user' 'u' {{ name = '{name}' }}");
    let row = "aws_iam_user.u arn=arn:aws:iam::111122223333:user/Deploy .name=Deploy";
    let other = format!("#- b/terraform.tfstate\n{row}");
    assert_eq!(
        fix_harm(&workspace(&user("new"), row, &other)),
        Some(user("Deploy"))
    );
}

#[test]
fn the_key_of_a_slot_is_restored() {
    let block =
        |name: &str| format!("resource 'aws_s3_bucket_notification' 'n' {{ bucket = '{name}' }}");
    let row = "aws_s3_bucket_notification.n .bucket=logs";
    let other = format!(
        "#- b/terraform.tfstate\n{row}\n#- b/main.tf\n{}",
        block("logs")
    );
    assert_eq!(
        fix_harm(&workspace(&block("new"), row, &other)),
        Some(block("logs"))
    );
}
