use gantrycd_analysis::Snapshot;
use gantrycd_support::fixture::Fixture;

const LB: &str = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1";

/// Each dependency as `reader > owner timing`, in order.
fn dependency_lines(snapshot: &Snapshot) -> Vec<String> {
    let name = |row| format!("{}/{}", snapshot.stack(row).name, snapshot.address(row));
    let dependencies = snapshot.dependencies();
    dependencies
        .map(|found| {
            format!(
                "{} > {} {:?}",
                name(found.reader.row().unwrap()),
                name(found.owner.row().unwrap()),
                found.timing
            )
        })
        .collect()
}

fn dependencies(text: &str) -> Vec<String> {
    dependency_lines(&Fixture::new(text).snapshot())
}

/// The dependencies if the stack `net` owns a load balancer without any recorded reader.
/// `reads` has the files of `web` and other stacks, where `LB` stands for the ARN. `owner`
/// completes the owner's row.
fn dependencies_on_net(reads: &str, owner: &str) -> Vec<String> {
    let text = format!(
        "#- net/terraform.tfstate\n\
         aws_lb.web arn={LB} {owner}\n#- web/backend.tf\nterraform {{\n  backend \"s3\" {{}}\n}}\n\
         {}\n",
        reads.replace("LB", LB)
    );
    dependencies(&text)
}

const DEPENDENCY: &str = "web/data.aws_lb.web > net/aws_lb.web AfterApply";

fn default_tags(key: &str, value: &str) -> String {
    format!(
        "provider \"aws\" {{\n  default_tags {{\n    tags = {{ \"gantrycd:{key}\" = {value} }}\n  \
         }}\n}}\n"
    )
}

#[test]
fn an_arn_that_is_known_has_its_owner_before_the_first_apply() {
    for reads in [
        "#- web/main.tf\ndata \"aws_lb\" \"web\" {\n  arn = \"LB\"\n}",
        "#- web/main.tf\nlocals {\n  lb = \"LB\"\n}\ndata \"aws_lb\" \"web\" {\n  arn = local.lb\n\
         }",
        "#- web/main.tf\nvariable \"lb\" {\n  default = \"LB\"\n}\n\
         data \"aws_lb\" \"web\" {\n  arn = var.lb\n}",
        "#- web/main.tf\nvariable \"lb\" {}\ndata \"aws_lb\" \"web\" {\n  arn = var.lb\n}\n\
         #- web/terraform.tfvars\nlb = \"LB\"",
        "#- web/main.tf.json\n{\"data\": {\"aws_lb\": {\"web\": {\"arn\": \"LB\"}}}}",
        // A state with other rows.
        "#- web/main.tf\ndata \"aws_lb\" \"web\" {\n  arn = \"LB\"\n}\n\
         #- web/terraform.tfstate\naws_s3_bucket.b arn=arn:aws:s3:::b",
    ] {
        assert_eq!(dependencies_on_net(reads, ""), [DEPENDENCY], "{reads}");
    }
}

#[test]
fn every_instance_of_every_module_is_planned() {
    let found = dependencies_on_net(
        r#"
#- web/main.tf
module "m" {
  source   = "../m"
  for_each = toset(["a", "b"])
  arn      = each.key == "a" ? "LB" : "LB2"
}
data "aws_lb" "counted" {
  count = 2
  arn   = ["LB", "LB2"][count.index]
}
data "aws_lb" "none" {
  count = 0
  arn   = "LB"
}
data "aws_lb" "some" {
  count = var.some
  arn   = "LB"
}
variable "some" {}
#- m/main.tf
variable "arn" {}
data "aws_lb" "web" {
  arn = var.arn
}
"#,
        "",
    );
    assert_eq!(
        found,
        [
            "web/data.aws_lb.counted[0] > net/aws_lb.web AfterApply",
            r#"web/module.m["a"].data.aws_lb.web > net/aws_lb.web AfterApply"#,
        ]
    );
}

#[test]
fn uncertain_data_sources_have_no_dependency() {
    let data = |body: &str| format!("#- web/main.tf\ndata \"aws_lb\" \"web\" {{\n{body}\n}}\n");
    for reads in [
        data("  name = \"LB\""),
        data("  arn = var.lb"),
        data("  arn = null"),
        data("  arn = \"\""),
        data("  arn = \"web\""),
        data("  arn = aws_lb.own.arn"),
        data("  arn = sensitive(\"LB\")"),
        // An opted-out data source.
        data("  arn = \"LB\" # gantrycd:resource-identity: ignore=true"),
        data("  arn  = \"LB\"\n  tags = { \"gantrycd:resource-identity\" = \"null\" }"),
        data("  arn  = \"LB\"\n  tags = { \"gantrycd:resource-identity\" = \"x\" }"),
        data("  arn  = \"LB\"\n  tags = var.tags"),
        data("  arn = \"LB\"") + &default_tags("resource-identity", "\"null\""),
        data("  arn = \"LB\"") + &default_tags("resource-identity", "var.x"),
        data("  arn = \"LB\"") + &default_tags("resource-identity-realm", "var.x"),
        data("  arn = \"LB\"") + &default_tags("resource-identity-realm", "\"not a realm\""),
        // Another type for the same object, another object, another provider.
        data("  arn = \"LB\"").replace("aws_lb", "aws_alb"),
        data("  arn = \"LB0\""),
        data("  arn = \"LB\"")
            + "terraform {\n  required_providers {\n    aws = { source = \"acme/aws\" }\n  }\n}\n",
        data("  arn = \"LB\"\n  provider = google"),
        // A syntax error.
        data("  arn = \"LB\"\n  count = ("),
    ] {
        assert_eq!(dependencies_on_net(&reads, ""), [""; 0], "{reads}");
    }
    // An ARN of another type.
    let foreign = "arn:aws:s3:::lake";
    assert!(
        dependencies(&format!(
            "#- a/terraform.tfstate\naws_lakeformation_resource.r arn={foreign}\n\
             #- b/main.tf\nterraform {{\n  backend \"s3\" {{}}\n}}\n\
             data \"aws_lakeformation_resource\" \"r\" {{\n  arn = \"{foreign}\"\n}}\n"
        ))
        .is_empty()
    );
    // The owner is in the same stack, or the reader may never be applied.
    let own = format!(
        "#- a/main.tf\nresource \"aws_lb\" \"web\" {{}}\ndata \"aws_lb\" \"web\" {{\n  arn = \
         \"{LB}\"\n}}\n"
    );
    let state = format!("#- a/terraform.tfstate\naws_lb.web arn={LB}\n");
    assert!(dependencies(&[&*own, &state].concat()).is_empty());
    let elsewhere = own.replace("resource \"aws_lb\" \"web\" {}", "");
    let elsewhere = elsewhere.replace("a/main.tf", "b/main.tf");
    assert!(dependencies(&[&*elsewhere, &state].concat()).is_empty());
}

#[test]
fn an_opted_out_owner_has_no_dependency() {
    let data = "#- web/main.tf\ndata \"aws_lb\" \"web\" {\n  arn = \"LB\"\n}\n";
    assert_eq!(dependencies_on_net(data, "id=null"), [""; 0]);
    assert_eq!(dependencies_on_net(data, "all-id=null"), [""; 0]);
    let ignored = "#- net/main.tf\n# gantrycd:resource-identity: ignore=true\n\
        resource \"aws_lb\" \"web\" {}\n";
    assert_eq!(
        dependencies_on_net(&format!("{data}{ignored}"), ""),
        [""; 0]
    );
    // Not applied yet.
    let until = |it: &str| format!("{data}#- net/main.tf\n{it}");
    let out = default_tags("resource-identity", "\"null\"");
    let out = until(&format!("{out}resource \"aws_lb\" \"web\" {{}}\n"));
    assert_eq!(dependencies_on_net(&out, ""), [""; 0]);
    assert_eq!(dependencies_on_net(&until("locals {}\n"), ""), [""; 0]);
}

#[test]
fn an_owner_is_read_from_its_own_realm() {
    let data = "#- web/main.tf\ndata \"aws_lb\" \"web\" {\n  arn = \"LB\"\n}\n";
    let live = default_tags("resource-identity-realm", "\"live\"");
    let applied = |realm: &str| {
        let reads = format!("{data}{live}");
        dependencies_on_net(&reads, realm)
    };
    assert_eq!(applied("all-realm=live"), [DEPENDENCY]);
    assert_eq!(applied("realm=live"), [DEPENDENCY]);
    assert_eq!(applied("all-realm=other"), [""; 0]);
    assert_eq!(applied(""), [""; 0]);
    assert_eq!(dependencies_on_net(data, "all-realm=live"), [""; 0]);
    // The tags of a data source are its filter.
    let own = data.replace(
        "arn =",
        "tags = { \"gantrycd:resource-identity-realm\" = \"mine\" }\n  arn =",
    );
    assert_eq!(
        dependencies_on_net(&format!("{own}{live}"), "realm=mine"),
        [DEPENDENCY]
    );
    assert_eq!(
        dependencies_on_net(&format!("{own}{live}"), "realm=live"),
        [""; 0]
    );
    // A row without tags never shows a realm.
    let ignoring = live.replace(
        "  default_tags",
        "  ignore_tags {\n    key_prefixes = [\"gantrycd:\"]\n  }\n  default_tags",
    );
    assert_eq!(
        dependencies_on_net(&format!("{data}{ignoring}"), "realm=live"),
        [""; 0]
    );
    let activity = |row: &str| {
        dependencies(&format!(
            "#- a/terraform.tfstate\naws_sfn_activity.a \
             arn=arn:aws:states:eu-west-1:111122223333:activity:a realm=live\n#- \
             b/terraform.tfstate\n{row}\n#- b/main.tf\n{live}data \"aws_sfn_activity\" \"a\" {{\n  \
             arn = \"arn:aws:states:eu-west-1:111122223333:activity:a\"\n}}\ndata \
             \"aws_sfn_activity\" \"b\" {{}}\n"
        ))
    };
    let b = "data.aws_sfn_activity.b arn=arn:aws:states:eu-west-1:111122223333:activity:b";
    assert!(activity(&format!("{b} untaggable")).is_empty());
    assert!(activity("").is_empty());
    // A recorded row proves that the type shows tags.
    assert_eq!(activity(b).len(), 1);
}

#[test]
fn the_realm_is_that_of_the_serving_provider() {
    let live = "provider \"aws\" {\n  alias = \"live\"\n  default_tags {\n    \
        tags = { \"gantrycd:resource-identity-realm\" = \"live\" }\n  }\n}\n";
    let aliased = |provider: &str| {
        format!(
            "#- web/main.tf\n{live}data \"aws_lb\" \"web\" {{\n  arn = \"LB\"\n  {provider}\n}}\n"
        )
    };
    let by_alias = aliased("provider = aws.live");
    assert_eq!(dependencies_on_net(&by_alias, "realm=live"), [DEPENDENCY]);
    assert_eq!(dependencies_on_net(&by_alias, ""), [""; 0]);
    assert_eq!(dependencies_on_net(&aliased(""), "realm=live"), [""; 0]);
    assert_eq!(dependencies_on_net(&aliased(""), ""), [DEPENDENCY]);

    let mapped = |providers: &str| {
        format!(
            "#- web/main.tf\n{live}module \"m\" {{\n  source = \"../m\"\n  {providers}\n}}\n\
             #- m/main.tf\ndata \"aws_lb\" \"web\" {{\n  arn = \"LB\"\n}}\n"
        )
    };
    let expected = DEPENDENCY.replace("web/data", "web/module.m.data");
    let by_map = mapped("providers = { aws = aws.live }");
    assert_eq!(dependencies_on_net(&by_map, "realm=live"), [&*expected]);
    assert_eq!(dependencies_on_net(&by_map, ""), [""; 0]);
    assert_eq!(dependencies_on_net(&mapped(""), ""), [&*expected]);
    assert_eq!(dependencies_on_net(&mapped(""), "realm=live"), [""; 0]);
}

/// The dependencies of two stacks whose data source `web` was read before.
fn dependencies_of_web(data: &str, row: &str, owner: &str, rows: &str) -> Vec<String> {
    let data = data.replace("LB", LB);
    let (row, rows) = (row.replace("LB", LB), rows.replace("LB", LB));
    // Without configuration, only the state counts.
    let owner = match owner {
        "" => String::new(),
        owner => format!("#- net/main.tf\n{owner}\n"),
    };
    dependencies(&format!(
        "{owner}#- net/terraform.tfstate\n{rows}\n\
         #- web/main.tf\n{data}\n#- web/terraform.tfstate\ndata.aws_lb.web arn={row}\n"
    ))
}

#[test]
fn a_recorded_dependency_lasts_until_another_object_is_read() {
    let owners = "resource \"aws_lb\" \"web\" {}\nresource \"aws_lb\" \"other\" {}\n";
    let rows = "aws_lb.web arn=LB\naws_lb.other arn=LB-other";
    let dependencies_with = |body: &str| {
        let data = format!("data \"aws_lb\" \"web\" {{\n  {body}\n}}");
        let found = dependencies_of_web(&data, "LB", owners, rows);
        let short = |it: &String| it.replace("web/data.aws_lb.web > net/aws_lb.", "");
        found.iter().map(short).collect::<Vec<_>>()
    };
    assert_eq!(dependencies_with(""), ["web Always"]);
    assert_eq!(dependencies_with("arn = \"LB\""), ["web Always"]);
    assert_eq!(dependencies_with("name = \"other\""), ["web Always"]);
    assert_eq!(dependencies_with("arn = var.lb"), ["web Always"]);
    assert_eq!(
        dependencies_with("arn = \"LB-other\""),
        ["other AfterApply", "web UntilApply"]
    );
    assert_eq!(
        dependencies_with("arn = \"LB-unowned\""),
        ["web UntilApply"]
    );
    assert_eq!(dependencies_with("count = 0"), ["web UntilApply"]);
    // A short form of some ARN.
    let short = &LB[..LB.len() - 2];
    assert_eq!(
        dependencies_with(&format!("arn = \"{short}\"")),
        ["web Always"]
    );
    assert_eq!(
        dependencies_with("arn = \"arn:aws:imagebuilder:eu-west-1:111122223333:image/i/x.x.x\""),
        ["web Always"]
    );
    assert_eq!(dependencies_with("arn = \"web\""), ["web Always"]);
    // The realm that it will read from is unknown.
    let unknown = default_tags("resource-identity-realm", "var.x");
    let data = format!("{unknown}data \"aws_lb\" \"web\" {{\n  arn = \"LB-other\"\n}}");
    assert_eq!(
        dependencies_of_web(&data, "LB", owners, rows),
        ["web/data.aws_lb.web > net/aws_lb.web UntilApply"]
    );
    assert_eq!(
        dependencies_of_web("locals {}", "LB", owners, rows),
        ["web/data.aws_lb.web > net/aws_lb.web UntilApply"]
    );
    // The state is stronger evidence than a default.
    let default = "variable \"lb\" {\n  default = \"LB-other\"\n}\n\
        data \"aws_lb\" \"web\" {\n  arn = var.lb\n}";
    assert_eq!(
        dependencies_of_web(default, "LB", owners, rows),
        ["web/data.aws_lb.web > net/aws_lb.web Always"]
    );
}

#[test]
fn a_dependency_changes_with_its_owner() {
    let data = "data \"aws_lb\" \"web\" {}";
    let dependencies_with =
        |row: &str, owner: &str, rows: &str| dependencies_of_web(data, row, owner, rows);
    let expected = |when: &str| format!("web/data.aws_lb.web > net/aws_lb.web {when}");
    let owner = |tags: &str| format!("resource \"aws_lb\" \"web\" {{\n  tags = {tags}\n}}");
    let realm = "{ \"gantrycd:resource-identity-realm\" = \"new\" }";
    let out = "{ \"gantrycd:resource-identity\" = \"null\" }";
    let declared = "{ \"gantrycd:resource-identity\" = \"web\" }";
    // The data source will read the owner's new tags.
    for tags in [realm, declared] {
        let found = dependencies_with("LB", &owner(tags), "aws_lb.web arn=LB");
        assert_eq!(found, [expected("Always")], "{tags}");
        let found = dependencies_with("LB untaggable", &owner(tags), "aws_lb.web arn=LB");
        assert_eq!(found, [expected("UntilApply")], "{tags}");
    }
    assert_eq!(
        dependencies_with("LB", &owner(out), "aws_lb.web arn=LB"),
        [expected("UntilApply")]
    );
    assert_eq!(
        dependencies_with("LB", "locals {}", "aws_lb.web arn=LB"),
        [expected("UntilApply")]
    );
    // A resource that will be imported can be an owner.
    let import = "import {\n  to = aws_lb.web\n  id = \"LB\"\n}\nresource \"aws_lb\" \"web\" {}\n"
        .replace("LB", LB);
    let found = dependencies_with("LB", &import, "aws_s3_bucket.b arn=arn:aws:s3:::b");
    assert_eq!(found, [expected("AfterApply")]);
    // A deposed and a current object at one address are one owner.
    let twice = "aws_lb.web arn=LB deposed=abcd1234\naws_lb.web arn=LB";
    assert_eq!(
        dependencies_with("LB", "resource \"aws_lb\" \"web\" {}", twice),
        [expected("Always")]
    );
}

#[test]
fn realms_must_be_equal() {
    let data = "data \"aws_lb\" \"web\" {}";
    for (row, rows, count) in [
        ("LB realm=live", "aws_lb.web arn=LB all-realm=live", 1),
        ("LB realm=live", "aws_lb.web arn=LB realm=live", 1),
        ("LB", "aws_lb.web arn=LB realm=live", 0),
        ("LB realm=live", "aws_lb.web arn=LB", 0),
        ("LB realm=live", "aws_lb.web arn=LB realm=Live", 0),
        ("LB id=null", "aws_lb.web arn=LB", 0),
        ("LB id=web", "aws_lb.web arn=LB id=web", 1),
        ("LB id=web", "aws_lb.web arn=LB", 0),
        ("LB", "aws_lb.web arn=LB all-id=null", 0),
        ("LB realm=no!", "aws_lb.web arn=LB realm=no!", 0),
    ] {
        let found = dependencies_of_web(data, row, "", rows);
        assert_eq!(found.len(), count, "{row}; {rows}: {found:?}");
    }
}

#[test]
fn a_planned_reader_has_a_dependency_and_no_claim() {
    let text = format!(
        "#- net/terraform.tfstate\naws_lb.web arn={LB}\n#- web/main.tf\nterraform {{\n  backend \
         \"s3\" {{}}\n}}\ndata \"aws_lb\" \"web\" {{\n  arn = \"{LB}\"\n}}\n"
    );
    let snapshot = Fixture::new(&text).snapshot();
    let [dependency] = snapshot.dependencies_of(snapshot.stacks.plan_at(1).id) else {
        panic!("one edge")
    };
    assert_eq!(
        snapshot.dependencies_on(dependency.owner.row().unwrap()),
        [*dependency]
    );
    assert_eq!(snapshot.dependencies_of(snapshot.stacks.plan_at(0).id), []);
    let row = snapshot.row(dependency.reader.row().unwrap());
    assert!(
        row.recorded_claim().is_none() && row.lookup.is_none() && row.planned_claim().is_none()
    );
    assert_eq!(&*row.planned_lookup().unwrap().id, LB);
    assert!(
        snapshot
            .location(dependency.reader.row().unwrap())
            .is_some()
    );
}
