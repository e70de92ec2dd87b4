//! Tests that each resource uses the same provider configuration as in Terraform.
//!
//! Modules with every kind of provider configuration are called in every possible way, both from
//! the root module and from each other.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use gantrycd_inputs::project::{ModuleTree, NodeId, ProviderLookup};
use gantrycd_plan::Stack;
use gantrycd_support::terraform;
use indoc::formatdoc;
use serde_json::Value as Json;

use crate::tools::terraform::analyze;

const SOURCE: &str = "terraform.io/builtin/terraform";

/// Describes how a generated module declares its provider configurations.
#[derive(Clone, Copy)]
struct Module {
    /// The prefix of the module's directory name.
    name: &'static str,
    /// The module's local name for the provider.
    provider: &'static str,
    /// Whether callers must pass the alias `x`, because it is in `configuration_aliases`.
    wants: bool,
    /// The alias of each empty `provider` block, where `""` is the default configuration.
    blocks: &'static [&'static str],
}

const MODULES: [Module; 6] = [
    module("plain", "terraform", false, &[]),
    module("renamed", "other", false, &[]),
    module("wants", "terraform", true, &[]),
    module("empty", "terraform", false, &[""]),
    module("aliased", "terraform", false, &["x"]),
    module("both", "terraform", false, &["", "x"]),
];

/// The modules that other modules call.
const LEAVES: [Module; 2] = [MODULES[1], MODULES[2]];

const fn module(
    name: &'static str,
    provider: &'static str,
    wants: bool,
    blocks: &'static [&'static str],
) -> Module {
    Module {
        name,
        provider,
        wants,
        blocks,
    }
}

impl Module {
    fn has_alias(&self) -> bool {
        self.wants || self.blocks.contains(&"x")
    }

    /// Returns the names of the module's provider configurations, starting with the default one.
    fn configurations(&self) -> Vec<String> {
        let alias = self.has_alias().then(|| format!("{}.x", self.provider));
        [self.provider.to_owned()]
            .into_iter()
            .chain(alias)
            .collect()
    }

    /// Generates the module's provider requirements, its `provider` blocks, and one resource per
    /// configuration.
    fn header(&self) -> String {
        let provider = self.provider;
        let aliases = if self.wants {
            format!("      configuration_aliases = [{provider}.x]\n")
        } else {
            String::new()
        };
        let mut text = formatdoc! {r#"
            terraform {{
              required_providers {{
                {provider} = {{
                  source = "{SOURCE}"
            {aliases}    }}
              }}
            }}
        "#};
        for alias in self.blocks {
            let alias = match *alias {
                "" => String::new(),
                alias => format!("\n  alias = \"{alias}\"\n"),
            };
            _ = writeln!(text, r#"provider "{provider}" {{{alias}}}"#);
        }
        for (at, it) in self.configurations().iter().enumerate() {
            text += &formatdoc! {r#"
                resource "terraform_data" "r{at}" {{
                  provider = {it}
                }}
            "#};
        }
        text
    }

    /// Generates a call to each of `modules` for every valid `providers` argument. `callers` lists
    /// the configurations that the calling module can pass.
    fn calls(modules: &[Module], callers: &[String], kind: PickVariant) -> String {
        let mut text = String::new();
        for called in modules {
            for (at, map) in called.maps(callers).iter().enumerate() {
                let (name, kind, map) = (called.name, kind(called, map), called.argument(map));
                text += &formatdoc! {r#"
                    module "{name}_{at}" {{
                      source = "../{name}_{kind}"
                    {map}}}
                "#};
            }
        }
        text
    }

    /// Returns every valid `providers` argument for this module, given the caller's configurations.
    fn maps(&self, callers: &[String]) -> Vec<ProvidersArgument> {
        let with_nothing = || callers.iter().cloned().map(Some).chain([None]);
        let mut maps = Vec::new();
        if !self.wants {
            maps.push(None);
        }
        for default in with_nothing() {
            for alias in with_nothing() {
                match alias.is_some() {
                    true if !self.has_alias() => {}
                    false if self.wants => {}
                    _ => maps.push(Some((default.clone(), alias))),
                }
            }
        }
        maps
    }

    /// Formats a `providers` argument as HCL.
    fn argument(&self, map: &ProvidersArgument) -> String {
        let Some((default, alias)) = map else {
            return String::new();
        };
        let provider = self.provider;
        let default = default.iter().map(|it| format!("    {provider} = {it}\n"));
        let alias = alias.iter().map(|it| format!("    {provider}.x = {it}\n"));
        let entries: String = default.chain(alias).collect();
        format!("  providers = {{\n{entries}  }}\n")
    }

    /// Whether the module has a default configuration that it can pass on explicitly. Terraform
    /// doesn't allow that for one that is only inherited.
    fn has_default(&self, map: &ProvidersArgument) -> bool {
        self.blocks.contains(&"") || map.as_ref().is_some_and(|it| it.0.is_some())
    }
}

/// A module call's optional `providers` argument: the configurations passed as the default and as
/// the alias `x`.
type ProvidersArgument = Option<(Option<String>, Option<String>)>;

/// Picks which variant of a module a call uses. See [`write_modules`] for the variants.
type PickVariant = fn(&Module, &ProvidersArgument) -> &'static str;

/// Returns each resource's provider configuration according to Terraform's state. For example,
/// `module.a.default.x` is the alias `x` declared in `module.a`.
fn recorded_providers(root: &Path) -> BTreeMap<String, String> {
    let state = fs::read(root.join("terraform.tfstate")).unwrap();
    let state: Json = serde_json::from_slice(&state).unwrap();
    let text = |value: &Json| value.as_str().unwrap_or_default().to_owned();
    let resources = state["resources"].as_array().unwrap().iter();
    let providers = resources.map(|it| {
        let address = format!("{}.{}", text(&it["module"]), text(&it["name"]));
        let provider = format!(r#"provider["{SOURCE}"]"#);
        (address, text(&it["provider"]).replace(&provider, "default"))
    });
    providers.collect()
}

/// Like [`recorded_providers`], but according to our analysis. Unknown providers are left out.
fn providers(stack: &Stack) -> BTreeMap<String, String> {
    let tree = stack.tree.as_ref().unwrap();
    let mut found = BTreeMap::new();
    for (node, it) in tree.nodes().iter_enumerated() {
        for resource in it.module.resources() {
            let wanted = it.module.provider_of(resource).unwrap();
            let (_, _, name) = resource.base().block().resource().unwrap();
            let provider = match tree.lookup_provider(node, wanted) {
                ProviderLookup::Block { node, position, .. } => {
                    let alias = tree.provider(node, position).attribute("alias");
                    let alias = alias.and_then(|it| Some(format!(".{}", it.value.literal()?.0)));
                    format!("{}{}", default_of(tree, node), alias.unwrap_or_default())
                }
                ProviderLookup::Implicit => default_of(tree, NodeId::ROOT),
                ProviderLookup::Unknown => continue,
            };
            found.insert(format!("{}.{name}", path(tree, node)), provider);
        }
    }
    found
}

fn path(tree: &ModuleTree, node: NodeId) -> String {
    let names = tree.call_path(node);
    let steps: Vec<_> = names.iter().map(|it| format!("module.{it}")).collect();
    steps.join(".")
}

fn default_of(tree: &ModuleTree, node: NodeId) -> String {
    match node {
        NodeId::ROOT => "default".to_owned(),
        node => format!("{}.default", path(tree, node)),
    }
}

/// Writes a root module with the given `provider` blocks to `root/`, and three variants of every
/// other module:
///
/// - `NAME_given` calls [`LEAVES`] with any of its configurations.
/// - `NAME_inheriting` does the same, but never passes its default configuration explicitly.
/// - `NAME_leaf` calls nothing.
fn write_modules(directory: &Path, blocks: &'static [&'static str], kind: PickVariant) {
    let write = |name: &str, text: String| {
        fs::create_dir(directory.join(name)).unwrap();
        fs::write(directory.join(name).join("main.tf"), text).unwrap();
    };
    let root = module("root", "terraform", false, blocks);
    let calls = Module::calls(&MODULES, &root.configurations(), kind);
    write("root", root.header() + &calls);
    let leaf: PickVariant = |_, _| "leaf";
    for it in MODULES {
        let leaves = |callers: &[String]| Module::calls(&LEAVES, callers, leaf);
        let all = it.configurations();
        let name = |kind| format!("{}_{kind}", it.name);
        write(&name("given"), it.header() + &leaves(&all));
        write(&name("inheriting"), it.header() + &leaves(&all[1..]));
        write(&name("leaf"), it.header());
    }
}

#[test]
fn resources_use_the_same_provider_configuration_as_in_terraform() {
    let by_default: PickVariant = |module, map| {
        if module.has_default(map) {
            "given"
        } else {
            "inheriting"
        }
    };
    // Each case is the recording's name, the root module's `provider` blocks, and the variant to
    // call.
    let cases: [(&str, &[&str], PickVariant); 2] = [
        ("providers_of_nested_modules", &["", "x"], by_default),
        ("providers_of_modules", &["x"], |_, _| "leaf"),
    ];
    for (name, blocks, kind) in cases {
        let directory = tempfile::tempdir().unwrap();
        write_modules(directory.path(), blocks, kind);
        let root = directory.path().join("root");
        let theirs = terraform::recorded(name, || {
            terraform::apply(&root);
            recorded_providers(&root)
        });
        let snapshot = analyze(directory.path(), "root");
        let mut stacks = snapshot.stacks.plan_all();
        let stack = stacks.find(|it| &*it.name == "root").unwrap();
        assert_eq!(providers(stack), theirs);
    }
}
