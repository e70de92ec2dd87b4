//! Tests that a breaking change is reported at the module call, variable file or module input that
//! causes it, or inside the module if the edit may have been made there.
//!
//! Stack `a` created the bucket `shop-files` by passing the name `shop` to a module, and stack `c`
//! reads that bucket. Most tests change the name, which destroys the bucket, and check where the
//! finding appears. There is no earlier revision to compare with, so the cause is inferred from the
//! code and the state. Findings are written as `FILE <UNDERLINED TEXT> TITLE`.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is a resource address followed by
//! its attributes, as in `arn=…` or `.name=…`.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, FixKind, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, show_file};
use gantrycd_views::ide;
use indoc::{formatdoc, indoc};

/// The module `m`, which declares two buckets, and the stack `c`, which reads one of them.
const MODULE_AND_READER: &str = indoc! {r#"
    #- m/main.tf
    variable "name" {}
    variable "size" { default = 1 }
    provider "aws" { region = "eu-west-1" }
    resource "aws_s3_bucket" "files" {
      count  = var.size
      bucket = "${var.name}-files"
    }
    resource "aws_s3_bucket" "logs" { bucket = "${var.name}-logs" }
    #- c/main.tf
    data "aws_s3_bucket" "files" { bucket = "shop-files" }
    #- c/terraform.tfstate
    data.aws_s3_bucket.files arn=arn:aws:s3:::shop-files .bucket=shop-files
"#};

/// The state of `a`, after it was applied with the name `shop`.
const STATE: &str = indoc! {"
    #- a/terraform.tfstate
    module.m.aws_s3_bucket.files[0] arn=arn:aws:s3:::shop-files .bucket=shop-files
    module.m.aws_s3_bucket.logs arn=arn:aws:s3:::shop-logs .bucket=shop-logs
"};

/// The module argument that `a` was last applied with.
const SHOP: &str = r#"name = "shop""#;
/// The edited argument, which renames both buckets.
const MARKET: &str = r#"name = "market""#;
/// The title of the finding that most tests expect.
const DESTROYS: &str = "The next apply destroys a bucket that stack `c` reads";

/// Returns a stack without state that calls the module with `arguments`.
fn call(stack: &str, arguments: &str) -> String {
    formatdoc! {r#"
        #- {stack}/main.tf
        terraform {{
          backend "gcs" {{ bucket = "{stack}" }}
        }}
        variable "prefix" {{ default = "" }}
        module "m" {{
          source = "../m"
          {arguments}
        }}
    "#}
}

/// Returns the whole fixture, in which `a` has its state and now calls the module with `arguments`.
fn fixture_with_call(arguments: &str) -> String {
    // Switch to the local backend, so that `a` uses the state file in the fixture.
    let owner = call("a", arguments).replace(r#""gcs" { bucket = "a" }"#, r#""local" {}"#);
    [MODULE_AND_READER, STATE, &owner].concat()
}

/// Formats each error and warning that an editor shows as `FILE <UNDERLINED TEXT> TITLE`.
fn describe(snapshot: &Snapshot, findings: &CheckRunner) -> Vec<String> {
    describe_by_severity(snapshot, findings, |severity| severity >= Severity::Warning)
}

/// Like [`describe`], for the severities that `is_shown` accepts.
fn describe_by_severity(
    snapshot: &Snapshot,
    findings: &CheckRunner,
    is_shown: fn(Severity) -> bool,
) -> Vec<String> {
    let mut lines = Vec::new();
    for (path, _) in findings.by_file().files() {
        for finding in show_file(findings, path).problems {
            if is_shown(finding.severity) {
                let text = snapshot.source(path).unwrap().slice(finding.location.span);
                lines.push(format!(
                    "{} <{text}> {}",
                    snapshot.relative(path),
                    finding.text.title
                ));
            }
        }
    }
    lines
}

/// Analyzes a fixture and [describes](describe) its errors and warnings.
fn problems(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    describe(
        &snapshot,
        &CheckRunner::new(&snapshot, &Settings::default()),
    )
}

#[test]
fn module_call_copied_to_a_new_stack_has_one_finding_that_names_the_original() {
    // The wording depends on the order of the stacks, so try a copy that sorts before `a` and one
    // that sorts after it.
    for copy in ["0", "b"] {
        let title = "The next apply creates 2 buckets that stack `a` already has";
        assert_eq!(
            problems(&(fixture_with_call(SHOP) + &call(copy, SHOP))),
            [format!(r#"{copy}/main.tf <module "m"> {title}"#)]
        );
    }
}

/// If the call also passes `other = "shop"`, the bucket may have used `var.other` until now. The
/// edit would then be in the module.
#[test]
fn bucket_rename_is_reported_inside_the_module_if_another_input_holds_the_old_name() {
    for (other, is_reported_in_module) in [("shop", true), ("web", false)] {
        let text = fixture_with_call(&format!("{MARKET}\nother = \"{other}\""))
            + "#- m/other.tf\nvariable \"other\" {}\n";
        let found = problems(&text);
        assert_eq!(
            found.iter().any(|line| line.starts_with("m/main.tf")),
            is_reported_in_module,
            "{found:#?}"
        );
    }
}

#[test]
fn findings_at_two_conflicting_new_module_calls_name_each_other() {
    // Two calls of this module conflict because a bucket has only one notification configuration.
    // Two calls of the usual module conflict over the bucket names.
    let notification_module = indoc! {r#"
        #- m/main.tf
        resource "aws_s3_bucket_notification" "n" { bucket = "x" }
    "#};
    let names_stack = |line: &str, stack| {
        line.contains(&format!("also created by stack `{stack}`"))
            || line.ends_with(&format!("that stack `{stack}` also creates"))
    };
    for module in [MODULE_AND_READER, notification_module] {
        let found = problems(&[module, &call("a", MARKET), &call("b", MARKET)].concat());
        assert_eq!(found.len(), 2, "{found:#?}");
        assert!(
            found[0].starts_with("a/main.tf") && names_stack(&found[0], "b"),
            "{found:#?}"
        );
        assert!(
            found[1].starts_with("b/main.tf") && names_stack(&found[1], "a"),
            "{found:#?}"
        );
    }
}

#[test]
fn changed_bucket_name_is_reported_in_the_file_that_sets_it() {
    let variables = "#- a/terraform.tfvars\nprefix = \"market\"\n";
    for (text, file) in [
        (fixture_with_call(MARKET), "main.tf"),
        (
            fixture_with_call("name = var.prefix") + variables,
            "terraform.tfvars",
        ),
        (
            terragrunt_unit(r#"inputs = { name = "market" }"#),
            "terragrunt.hcl",
        ),
    ] {
        assert_eq!(problems(&text), [format!("a/{file} <market> {DESTROYS}")]);
    }
}

#[test]
fn bucket_renamed_in_a_shared_module_is_reported_there_and_names_the_calling_stack() {
    // The module now names the bucket `shop-data`. `b` is a second caller that isn't affected.
    let text = fixture_with_call(SHOP).replace("}-files", "}-data") + &call("b", MARKET);
    assert_eq!(
        problems(&text),
        [format!(
            r#"m/main.tf <bucket = "${{var.name}}-data"> Stack `a`: {DESTROYS}"#
        )]
    );
}

#[test]
fn bucket_destroyed_by_count_zero_is_reported_at_the_module_call() {
    // The call now has `count = 0`, while the state has its buckets under `module.m[0]`.
    let text =
        fixture_with_call(&format!("{SHOP}\ncount = 0")).replace("module.m.", "module.m[0].");
    assert_eq!(
        problems(&text),
        [format!(r#"a/main.tf <module "m"> {DESTROYS}"#)]
    );
}

#[test]
fn destroyed_bucket_is_reported_at_both_module_input_and_resource_if_either_could_be_the_cause() {
    // In the first case, the input `size = 0` becomes the bucket's `count`. In the second, the
    // module passes the new name through `lower`. Either way, the state doesn't reveal whether the
    // user edited the call's argument or the resource's expression.
    let with_function = fixture_with_call(MARKET).replace("{var.name}", "{lower(var.name)}");
    let with_count = fixture_with_call(&format!("{SHOP}\nsize = 0"));
    let (header, name) = (
        r#"resource "aws_s3_bucket" "files""#,
        r#"bucket = "${lower(var.name)}-files""#,
    );
    for (text, underlined, in_module) in
        [(with_count, "0", header), (with_function, "market", name)]
    {
        // The new name also replaces the bucket `logs`, which is reported after these.
        assert_eq!(
            problems(&text)[..2],
            [
                format!("a/main.tf <{underlined}> {DESTROYS}"),
                format!("m/main.tf <{in_module}> {DESTROYS}")
            ]
        );
    }
}

/// Returns `FILE <UNDERLINED TEXT>` for each error and warning in stack `a`, after checking that
/// the destruction of the bucket is reported at all.
fn locations_in_a(text: &str) -> Vec<String> {
    let all = problems(text);
    assert!(all.iter().any(|line| line.ends_with(DESTROYS)), "{text}");
    let own = all.iter().filter_map(|line| line.strip_prefix("a/"));
    Vec::from_iter(own.map(|line| line[..=line.rfind('>').unwrap()].to_owned()))
}

const AT_MODULE_CALL: &str = r#"main.tf <module "m">"#;

/// The bucket name prefix for each environment.
const NAMES: &str = r#"locals { names = { live = "shop", test = "trial" } }"#;

/// Expressions that evaluate to `shop` if `ENV` is `"live"`, and to another name otherwise. Tests
/// replace `ENV` with a variable.
const SELECTIONS: [&str; 6] = [
    r#"ENV == "live" ? "shop" : "trial""#,
    r#"ENV != "live" ? local.names.test : local.names.live"#,
    "local.names[ENV]",
    r#"lookup(local.names, ENV, "other")"#,
    r#"lower(try(local.names[ENV], "other"))"#,
    r#"contains(["live"], ENV) ? "shop" : "${ENV}-shop""#,
];

/// Like [`fixture_with_call`], but `a` is a Terragrunt unit whose `terragrunt.hcl` ends with
/// `code`.
fn terragrunt_unit(code: &str) -> String {
    // `m` is the unit's root module, so the addresses in its state have no module prefix.
    let state = STATE.replace("module.m.", "");
    formatdoc! {r#"
        {MODULE_AND_READER}{state}#- a/terragrunt.hcl
        terraform {{ source = "../m" }}
        remote_state {{
          backend = "local"
          config  = {{ path = "${{get_terragrunt_dir()}}/terraform.tfstate" }}
        }}
        {code}
    "#}
}

/// Replaces `var.name` in the module's bucket names with the expression `name`, and adds `blocks`
/// to the module.
fn with_name_expression(text: &str, name: &str, blocks: &str) -> String {
    let text = text.replace("${var.name}", &format!("${{{name}}}"));
    format!("{text}#- m/more.tf\n{blocks}\n")
}

#[test]
fn bucket_rename_is_reported_at_the_variable_value_that_selects_the_new_name() {
    let variables = "#- a/terraform.tfvars\nprefix = \"test\"\n";
    for selection in SELECTIONS {
        let in_module =
            |text: &str| with_name_expression(text, &selection.replace("ENV", "var.name"), NAMES);
        let in_call = fixture_with_call(&format!(
            "name = {}",
            selection.replace("ENV", "var.prefix")
        ));
        // Each case changes the environment from `live` to `test`. The expression that selects the
        // name is inside the module in the first three cases, and in the call in the last.
        for (text, expected) in [
            (
                in_module(&fixture_with_call(r#"name = "test""#)),
                "main.tf <test>",
            ),
            (
                in_module(&terragrunt_unit(r#"inputs = { name = "test" }"#)),
                "terragrunt.hcl <test>",
            ),
            (
                in_module(&(fixture_with_call("name = var.prefix") + variables)),
                "terraform.tfvars <test>",
            ),
            (
                format!("{in_call}{variables}#- a/names.tf\n{NAMES}\n"),
                "terraform.tfvars <test>",
            ),
        ] {
            assert_eq!(locations_in_a(&text), [expected], "{text}");
        }
    }
}

#[test]
fn variable_is_not_blamed_if_no_value_would_restore_the_old_bucket_name() {
    for selection in SELECTIONS {
        // The module now says `market` wherever it said `shop`, so no value of the argument `name`
        // could restore the old bucket name.
        let name = selection
            .replace("ENV", "var.name")
            .replace("shop", "market");
        let text = with_name_expression(
            &fixture_with_call(r#"name = "live""#),
            &name,
            &NAMES.replace("shop", "market"),
        );
        let locations = locations_in_a(&text);
        assert!(
            locations.iter().all(|location| location == AT_MODULE_CALL),
            "{locations:?}{text}"
        );
    }
}

#[test]
fn map_entry_is_blamed_for_a_rename_only_if_no_other_entry_holds_the_old_name() {
    // The `live` entry still holds `shop`, so the user probably switched keys. The finding is at
    // the call, or at the `source` of a Terragrunt unit.
    let names = format!("#- a/names.tf\n{NAMES}\n");
    assert_eq!(
        locations_in_a(&(fixture_with_call(r#"name = local.names["test"]"#) + &names)),
        [AT_MODULE_CALL]
    );
    let inputs = format!("{NAMES}\ninputs = {{ name = local.names.test }}");
    let found = locations_in_a(&terragrunt_unit(&inputs));
    assert!(
        matches!(&found[..], [only] if only.contains("../m")),
        "{found:?}"
    );

    // No entry holds `shop` now, so the entry itself must have been edited.
    let edited =
        fixture_with_call(r#"name = local.names["live"]"#) + &names.replace("shop", "market");
    assert_eq!(locations_in_a(&edited), ["names.tf <market>"]);
}

#[test]
fn bucket_destroyed_by_omitting_a_module_argument_is_reported_at_the_call() {
    // Each case is a name expression in the module and the default of `var.other`. The expression
    // would still produce `shop` if the call set `other`.
    for (name, default) in [
        ("var.other", r#""market""#),
        (r#""${var.name}${var.other}""#, r#""""#),
        ("coalesce(var.other, var.name)", "null"),
        ("var.other != null ? var.other : var.name", "null"),
        (r#"var.other ? "shop" : var.name"#, "false"),
    ] {
        let variable = format!(r#"variable "other" {{ default = {default} }}"#);
        let text = with_name_expression(&fixture_with_call(r#"name = "sh""#), name, &variable);
        assert_eq!(locations_in_a(&text), [AT_MODULE_CALL], "{name}");
    }
    // The call doesn't set `size`, and its default now removes the bucket.
    let without_instance = fixture_with_call(SHOP).replace("default = 1", "default = 0");
    assert_eq!(locations_in_a(&without_instance), [AT_MODULE_CALL]);
}

#[test]
fn removed_instance_is_reported_at_the_tfvars_value_that_removes_it() {
    let declarations = indoc! {r#"
        #- a/more.tf
        variable "on" {}
        variable "keys" {}
    "#};
    // Each case is a `count` or `for_each`, the variable file, and the text underlined in that
    // file.
    for (repetition, values, expected) in [
        (
            "for_each = toset(var.keys)",
            "on = true\nkeys = [\"y\"]",
            "keys",
        ),
        (
            "for_each = var.on ? var.keys : {}",
            "on = true\nkeys = {}",
            "keys",
        ),
        (
            "for_each = var.on ? var.keys : {}",
            "on = false\nkeys = { x = 1 }",
            "false",
        ),
        (
            "for_each = { for key, it in var.keys : key => it if it.on }",
            "on = true\nkeys = { x = { on = false }, y = { on = true } }",
            "false",
        ),
        (
            "count = var.on && length(var.keys) > 0 ? 1 : 0",
            "on = false\nkeys = [1]",
            "false",
        ),
        (
            r#"count = var.on == "live" ? 1 : 0"#,
            "on = \"test\"\nkeys = []",
            "test",
        ),
        ("count = length(var.keys)", "on = true\nkeys = []", "keys"),
    ] {
        let files = format!("{declarations}#- a/terraform.tfvars\n{values}\n");
        // `key` is the instance in the state. With `for_each`, the name depends on the key, so that
        // another instance doesn't take over the bucket.
        let (key, name, bucket) = if repetition.starts_with("count") {
            ("[0]", SHOP, "shop-files")
        } else {
            (
                r#"["x"]"#,
                r#"name = each.key == "x" ? "shop" : "y""#,
                "${each.key}-files",
            )
        };
        // With the `count` or `for_each` on the call, the state has the bucket in `module.m[KEY]`.
        let repeated_call = fixture_with_call(&format!("{name}\n{repetition}"))
            .replace("module.m.", &format!("module.m{key}."));
        // Here it replaces the bucket's own `count` instead. The call passes both variables on to
        // the module, and the state has the bucket as `files[KEY]`.
        let repeated_resource = fixture_with_call(&format!("{SHOP}\non = var.on\nkeys = var.keys"))
            .replace("count  = var.size", repetition)
            .replace("${var.name}-files", bucket)
            .replace("files[0]", &format!("files{key}"))
            + &declarations.replace("a/more", "m/more");
        for text in [repeated_call, repeated_resource] {
            let text = text + &files;
            assert_eq!(
                locations_in_a(&text),
                [format!("terraform.tfvars <{expected}>")],
                "{text}"
            );
        }
    }
}

#[test]
fn new_for_each_key_in_tfvars_is_reported_as_the_cause_of_a_duplicate() {
    // `b` has local state, and was applied with the key `web`. Its new key `shop` produces the
    // bucket names of `a`.
    let copy = call("b", "name = each.key\nfor_each = toset(var.keys)")
        .replace(r#""gcs" { bucket = "b" }"#, r#""local" {}"#);
    let files = indoc! {r#"
        variable "keys" {}
        #- b/terraform.tfvars
        keys = ["web", "shop"]
        #- b/terraform.tfstate
        module.m["web"].aws_s3_bucket.files[0] arn=arn:aws:s3:::web-files .bucket=web-files
    "#};
    let title = "The next apply creates 2 buckets that stack `a` already has";
    assert_eq!(
        problems(&[&fixture_with_call(SHOP), &copy, files].concat()),
        [format!("b/terraform.tfvars <shop> {title}")]
    );
}

#[test]
fn bucket_destroyed_by_a_new_module_source_is_reported_at_the_call_with_a_fix() {
    // The call now uses the module `n`, which has no buckets.
    let call = indoc! {r#"
        #- a/call.tf
        module "m" { source = "../n" }
        #- n/main.tf
        locals {}
    "#};
    let backend = indoc! {r#"
        #- a/backend.tf
        terraform {
          backend "local" {}
        }
    "#};
    let fixture = Fixture::new(&[MODULE_AND_READER, STATE, call, backend].concat());
    let snapshot = fixture.snapshot();
    let findings = CheckRunner::new(&snapshot, &Settings::default());
    assert_eq!(
        describe(&snapshot, &findings),
        [format!(r#"a/call.tf <module "m"> {DESTROYS}"#)]
    );
    let path = fixture.path("a/call.tf");
    let file = show_file(&findings, &path);
    let actions = ide::actions(&snapshot, &file, file.problems[0].location.span, &[]);
    assert!(actions[0].fix.title.starts_with("Keep the object"));
}

#[test]
fn bucket_renamed_inside_the_module_is_not_reported_at_the_call() {
    // The module now names the bucket `shop-data`.
    let snapshot = Fixture::new(&fixture_with_call(SHOP).replace("}-files", "}-data")).snapshot();
    let findings = CheckRunner::new(&snapshot, &Settings::default());
    let shown = describe_by_severity(&snapshot, &findings, |_| true);
    assert!(
        !shown.is_empty() && !shown.iter().any(|it| it.starts_with("a/")),
        "{shown:?}"
    );
    let files = findings.by_file().files();
    // The editor includes the destroyed bucket in its totals exactly once, as an error.
    let counted = files
        .flat_map(|(path, _)| show_file(&findings, path).problems)
        .filter(|it| it.counted_harm.is_some());
    assert_eq!(
        Vec::from_iter(counted.map(|it| it.severity)),
        [Severity::Error]
    );
}

#[test]
fn finding_at_a_module_argument_has_no_real_fix_but_can_be_accepted_by_name() {
    let fixture = Fixture::new(&fixture_with_call(MARKET));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let (snapshot, settings) = (analyzer.update(&mut workspace).0, Settings::default());
    let mut findings = CheckRunner::new(&snapshot, &settings);
    let path = fixture.path("a/main.tf");
    let file = show_file(&findings, &path);
    let actions = ide::actions(&snapshot, &file, file.problems[0].location.span, &[]);
    assert!(matches!(&actions[..], [only] if only.fix.kind == FixKind::Comment));

    // Each step adds an `allow` comment above each block of the given kind. Without a name, it only
    // moves the finding down a line, even at the resource.
    let destroys = vec![format!("a/main.tf <market> {DESTROYS}")];
    for (file, keyword, name, expected) in [
        ("m/main.tf", "resource", "", destroys),
        ("a/main.tf", "variable", "a/module.m bucket for c", vec![]),
    ] {
        let path = fixture.path(file);
        let allowed = format!("# gantrycd-ls: allow breaks-reader, data-loss {name}\n{keyword}");
        let text = snapshot
            .source(&path)
            .unwrap()
            .text()
            .replace(keyword, &allowed);
        workspace.open_document(&path, Source::new(&text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &settings);
        assert_eq!(describe(&snapshot, &findings), expected);
    }
}
