//! Tests that `publish` keeps a previously published consumer in the organization index when it
//! can't evaluate that consumer, for example because its module isn't installed. In each test, the
//! repository `web` reads both a topic and an output of `live/sales` in the repository `events`.
//! While those consumers are in the index, `events` is warned if it removes what they read.

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic, topic_attributes};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::index::{readers_of_sales, rename};

/// The file in which `terraform init` lists the installed modules.
const MODULES: &str = "live/web/.terraform/modules/modules.json";

/// Returns a `terraform_remote_state` block whose state key is the expression `key`, and an output
/// that reads its attribute `reference`.
fn output_reader(key: &str, reference: &str) -> String {
    formatdoc! {r#"
        data "terraform_remote_state" "sales" {{
          backend = "s3"
          config  = {{ bucket = "states", key = {key}, region = "eu-west-1" }}
        }}
        output "topic" {{ value = data.terraform_remote_state.sales.{reference} }}
    "#}
}

/// Returns blocks that read the topic and the output of `live/sales`.
fn readers() -> String {
    topic("data", "sales") + &output_reader("\"live/sales\"", "outputs.arn")
}

/// Writes a state that contains both data sources of [`readers`], optionally inside a module.
fn write_state(web: &Repository, serial: u64, module: Option<&str>) {
    let rows = [
        ("data.aws_sns_topic.sales", topic_attributes("sales")),
        ("data.terraform_remote_state.sales", json!({})),
    ];
    web.write_state("live/web", "web", serial, &rows);
    let path = "live/web/terraform.tfstate";
    let mut state: Value = serde_json::from_str(&web.read(path)).unwrap();
    for resource in state["resources"].as_array_mut().unwrap() {
        resource["module"] = json!(module);
    }
    web.write(path, state.to_string());
}

/// Which removals from `live/sales` produce a warning about breaking a consumer.
#[derive(PartialEq, Debug)]
struct Warnings {
    topic: bool,
    output: bool,
}

const BOTH: Warnings = Warnings {
    topic: true,
    output: true,
};

/// An index, and the two repositories that publish to it.
struct Organization {
    index: Index,
    events: Repository,
    web: Repository,
}

impl Organization {
    /// Publishes `events`, and creates `web` with these blocks without publishing it.
    fn new(blocks: &str) -> Self {
        let index = Index::new();
        let events = Repository::events(Example::empty());
        index.publish(&events, &[]);
        let web = Repository::with_stack("web", blocks, &[]);
        write_state(&web, 1, None);
        Self { index, events, web }
    }

    /// Tries removing the topic and the output, each in its own clone of `events`.
    fn warnings(&self) -> Warnings {
        let clone = self.events.fresh_clone();
        // Keep only the topic, which removes the output.
        clone.write_blocks("live/sales", &topic("resource", "sales"));
        let report = self.index.check(&clone, &["--only", "breaks-reader"]);
        Warnings {
            topic: !readers_of_sales(&self.index, &self.events).is_empty(),
            output: report["findings"] != json!([]),
        }
    }

    /// Publishes `web` before and after `break_evaluation` makes its consumers impossible to
    /// evaluate. Asserts that they stay in the index unchanged, and that `publish` prints a "Kept"
    /// message that contains `reason`.
    #[track_caller]
    fn assert_kept(&self, break_evaluation: impl Fn(&Repository), reason: &str) {
        let rows = "select distinct address, identity_key, details, path, line from \
                    visible_resource where stack = 'live/web' and details like '%reads%' order by \
                    1, 2";
        let output = self.index.publish(&self.web, &[]);
        assert!(!output.contains("Kept"), "{output}");
        let before = self.index.sql(rows);
        break_evaluation(&self.web);
        // Publish twice, because entries that were kept once must be kept again.
        for _ in 0..2 {
            let output = self.index.publish(&self.web, &["--prune"]);
            assert!(
                output.contains("Kept") && output.contains(reason),
                "{output}"
            );
        }
        assert_eq!(self.index.sql(rows), before);
        assert_eq!(self.warnings(), BOTH);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn published_consumer_stays_in_the_index_if_its_module_is_not_installed() {
    let source = "git::https://git.acme.example/shop.git";
    let call = formatdoc! {r#"
        module "shop" {{
          source = "{source}"
        }}
    "#};
    let organization = Organization::new(&call);
    let (index, web) = (&organization.index, &organization.web);
    let install = |blocks: &str| {
        let module = json!({ "Key": "shop", "Source": source, "Dir": ".terraform/modules/shop" });
        web.write(MODULES, json!({ "Modules": [module] }).to_string());
        web.write("live/web/.terraform/modules/shop/main.tf", blocks);
    };
    let uninstall =
        |web: &Repository| std::fs::remove_dir_all(web.path("live/web/.terraform")).unwrap();
    install(&readers());
    write_state(web, 1, Some("module.shop"));
    organization.assert_kept(uninstall, "`module.shop` is not installed");

    // The consumers also stay published when the repository is renamed.
    rename(web, "renamed");
    write_state(web, 2, Some("module.shop"));
    index.publish(web, &["--prune"]);
    assert_eq!(organization.warnings(), BOTH);

    // Publish a state without the data sources. That proves that the topic is no longer read, but
    // only the module's source can prove the same for the output.
    web.write_state(
        "live/web",
        "web",
        3,
        &[("aws_sns_topic.a", topic_attributes("a"))],
    );
    index.publish(web, &[]);
    assert_eq!(
        organization.warnings(),
        Warnings {
            topic: false,
            output: true
        }
    );
    // An installed but empty module provides that proof.
    install("");
    assert!(!index.publish(web, &[]).contains("Kept"));
    assert_eq!(
        organization.warnings(),
        Warnings {
            topic: false,
            output: false
        }
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn published_consumer_stays_in_the_index_if_its_terragrunt_source_is_not_downloaded() {
    let organization = Organization::new("");
    let write_unit = |web: &Repository, source: &str| {
        let unit = formatdoc! {r#"
            terraform {{
              source = "{source}"
            }}
        "#};
        web.write("live/web/terragrunt.hcl", unit);
    };
    organization.web.write("modules/shop/readers.tf", readers());
    write_unit(&organization.web, "../../modules/shop");
    // Switch the unit from a local module to a remote one, which hasn't been downloaded.
    let use_remote = |web: &Repository| write_unit(web, "git::https://git.acme.example/shop.git");
    organization.assert_kept(use_remote, "download");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn published_consumer_stays_in_the_index_if_its_file_has_a_syntax_error() {
    // Each pair introduces a syntax error into `output_reader`'s text: a missing operand, an
    // unclosed `output` block, and an unterminated string in `config`.
    for (valid, broken) in [
        ("outputs.arn }", "outputs.arn + }"),
        ("outputs.arn }", "outp"),
        ("\"eu-west-1\" }", "\"eu"),
    ] {
        let organization = Organization::new(&readers());
        let (index, web) = (&organization.index, &organization.web);
        index.publish(web, &[]);
        web.write_blocks("live/web", &readers().replace(valid, broken));
        let output = index.publish(web, &[]);
        assert!(output.contains("has a syntax error"), "{output}");
        assert_eq!(organization.warnings(), BOTH, "{broken}");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn published_consumer_stays_in_the_index_if_a_variable_that_it_uses_becomes_unknown() {
    let topic_reader = indoc! {r#"
        data "aws_sns_topic" "sales" {
          name = var.name
        }
    "#};
    // A variable provides either the state key or the output's name. Deleting `terraform.tfvars`
    // makes it unknown.
    for (key, reference) in [
        ("\"live/${var.name}\"", "outputs.arn"),
        ("\"live/sales\"", "outputs[var.output]"),
    ] {
        let variables = "variable \"name\" {}\nvariable \"output\" {}\n";
        let blocks = [variables, topic_reader, &output_reader(key, reference)].concat();
        let organization = Organization::new(&blocks);
        let values = "live/web/terraform.tfvars";
        organization
            .web
            .write(values, "name = \"sales\"\noutput = \"arn\"\n");
        organization.assert_kept(|web| web.remove(values), "is unknown");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn publish_drops_a_removed_consumer_even_if_another_cannot_be_evaluated() {
    // A second `terraform_remote_state` block and output, both renamed to `other`. The block's key
    // can never be evaluated, because `var.key` has no value.
    let unknown = output_reader("var.key", "outputs.a")
        .replace("sales", "other")
        .replace("topic", "other");
    let unknown = format!("variable \"key\" {{}}\n{unknown}");
    let organization = Organization::new(&(readers() + &unknown));
    let (index, web) = (&organization.index, &organization.web);
    index.publish(web, &[]);
    // Read `sales.backend` instead of `sales.outputs.arn`, so that the output is no longer used.
    // The unknown block is no reason to keep that consumer.
    let blocks = readers().replace("outputs.arn", "backend") + &unknown;
    web.write_blocks("live/web", &blocks);
    web.commit(FIRST_COMMIT + 1);
    assert!(!index.publish(web, &[]).contains("Kept"));
    assert_eq!(
        organization.warnings(),
        Warnings {
            topic: true,
            output: false
        }
    );
}
