//! The page of `graph --format html` in Chromium.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools;
use serde_json::{Value, json};

use crate::editors::script;

/// Installs the library that drives the browser, and returns its directory.
fn install_playwright() -> PathBuf {
    let (directory, _lock) = tools::install_directory("browser");
    let packages = Path::new(&script("graph_page")).join("package-lock.json");
    let wanted = fs::read(&packages).unwrap();
    let installed = directory.join("installed");
    if fs::read(&installed).unwrap_or_default() != wanted {
        for file in [&packages, &packages.with_file_name("package.json")] {
            fs::copy(file, directory.join(file.file_name().unwrap())).unwrap();
        }
        let mut npm = Command::new("npm");
        npm.args(["ci", "--no-audit", "--no-fund"]);
        tools::run(npm.current_dir(&directory));
        fs::write(installed, wanted).unwrap();
    }
    directory
}

fn row(mode: &str, address: &str, arn: &str, realm: Option<&str>) -> Value {
    let (resource_type, name) = address.split_once('.').unwrap();
    let tags = match realm {
        Some(realm) => json!({ "gantrycd:resource-identity-realm": realm }),
        None => json!({}),
    };
    let mut attributes = json!({ "arn": arn, "tags": tags });
    if mode == "managed" {
        attributes["tags_all"] = attributes["tags"].clone();
    }
    json!({
        "mode": mode,
        "type": resource_type,
        "name": name,
        "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
        "instances": [{ "attributes": attributes }],
    })
}

/// Writes a stack with the addresses and ARNs of its resources and data sources.
fn add_objects(
    workspace: &Example,
    name: &str,
    resources: &[(&str, &str)],
    data_sources: &[(&str, &str)],
) {
    let realm = name.starts_with("shared").then_some("live");
    let mut configuration = String::from("# a comment\n");
    let mut rows = Vec::new();
    for (keyword, mode, list) in [
        ("resource", "managed", resources),
        ("data", "data", data_sources),
    ] {
        for (address, arn) in list {
            let (resource_type, label) = address.split_once('.').unwrap();
            configuration += &format!("{keyword} \"{resource_type}\" \"{label}\" {{");
            if realm.is_some() {
                configuration += "\n  tags = { \"gantrycd:resource-identity-realm\" = \"live\" }\n";
            }
            configuration += "}\n";
            rows.push(row(mode, address, arn, realm));
        }
    }
    workspace
        .stack(name)
        .blocks(&configuration)
        .state(rows)
        .write();
}

/// A workspace with everything that the page can show.
fn workspace() -> Example {
    const VPC: &str = "arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1";
    const SUBNET: &str = "arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-1";
    const LB: &str = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1";
    const LOGS: &str = "arn:aws:s3:::logs";
    const DATA: &str = "arn:aws:s3:::data";
    const A: &str = "arn:aws:sqs:eu-west-1:111122223333:a";
    const B: &str = "arn:aws:sqs:eu-west-1:111122223333:b";
    let workspace = Example::empty();
    let network = [("aws_vpc.main", VPC), ("aws_subnet.a", SUBNET)];
    add_objects(&workspace, "network", &network, &[]);
    add_objects(&workspace, "shop/web", &[("aws_lb.web", LB)], &network);
    add_objects(&workspace, "shop/orders", &[], &[("aws_lb.web", LB)]);
    add_objects(&workspace, "shared/a", &[("aws_s3_bucket.x", LOGS)], &[]);
    add_objects(&workspace, "shared/b", &[("aws_s3_bucket.x", LOGS)], &[]);
    add_objects(
        &workspace,
        "ring/a",
        &[("aws_sqs_queue.q", A)],
        &[("aws_sqs_queue.r", B)],
    );
    add_objects(
        &workspace,
        "ring/b",
        &[("aws_sqs_queue.q", B)],
        &[("aws_sqs_queue.r", A)],
    );
    add_objects(&workspace, "loss/a", &[("aws_s3_bucket.x", DATA)], &[]);
    add_objects(&workspace, "loss/b", &[("aws_s3_bucket.x", DATA)], &[]);
    workspace.write("loss/a/main.tf", "provider \"aws\" {}\n");
    add_objects(&workspace, "Alone", &[], &[]);
    let backend = "terraform {\nbackend \"s3\" {\nbucket = \"states\"\nkey = \"a\"\n}\n}\n";
    workspace.write("unfetched/main.tf", backend);
    let odd = "odd \"<img src=x onerror=alert(1)>&amp; {{script}}";
    add_objects(&workspace, odd, &[], &[]);
    workspace
}

/// Writes the graph of a workspace to a file.
fn write_graph(workspace: &Example, format: &str, path: &Path) {
    let mut graph = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    graph
        .args(["graph", "--format", format, "--output"])
        .arg(path);
    graph.env("GANTRYCD_LS_NO_CACHE", "1");
    tools::run(graph.current_dir(workspace.root()));
}

/// Runs a script of `graph_page/` on the page of the workspace.
fn run(name: &str) {
    tools::require(&["chromium", "nodejs", "npm"]);
    let (workspace, output) = (workspace(), Example::empty());
    let (page, graph) = (output.path("graph.html"), output.path("graph.json"));
    write_graph(&workspace, "html", &page);
    write_graph(&workspace, "json", &graph);
    let mut node = Command::new("node");
    node.arg(script(&format!("graph_page/{name}.mjs")))
        .env("GANTRYCD_BROWSER", install_playwright())
        .env("GANTRYCD_CHROMIUM", tools::chromium().unwrap())
        .env("GANTRYCD_PAGE", page)
        .env("GANTRYCD_GRAPH", graph)
        .env("GANTRYCD_ROOT", workspace.root());
    tools::run(&mut node);
}

#[test]
#[ignore = "needs Chromium and Node"]
fn the_page_shows_stacks_dependencies_and_duplicates() {
    run("drawing");
}

#[test]
#[ignore = "needs Chromium and Node"]
fn a_click_on_a_stack_shows_its_details() {
    run("panel");
}

#[test]
#[ignore = "needs Chromium and Node"]
fn search_finds_stacks_by_name_address_id_and_realm() {
    run("find");
}

#[test]
#[ignore = "needs Chromium and Node"]
fn the_page_works_without_a_mouse() {
    run("keys");
}

#[test]
#[ignore = "needs Chromium and Node"]
fn the_page_follows_the_light_or_dark_theme() {
    run("looks");
}

#[test]
#[ignore = "needs Chromium and Node"]
fn a_webview_opens_sources_in_the_editor() {
    run("webview");
}

#[test]
#[ignore = "needs Chromium and Node"]
fn the_page_runs_no_other_scripts_and_sends_no_requests() {
    run("shut");
}
