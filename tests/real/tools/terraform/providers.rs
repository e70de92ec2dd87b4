//! Tests that we resolve each resource in a tree of modules to the same provider configuration as
//! Terraform does. The only provider is the built-in `terraform`, and its only alias is `x`.
//!
//! The test generates a root module that calls each of [`MODULES`], which may in turn call
//! [`LEAVES`]. Every module has one resource per provider configuration, and is called once for
//! every valid `providers` argument, such as:
//!
//! ```hcl
//! providers = {
//!   terraform   = terraform.x
//!   terraform.x = terraform
//! }
//! ```
//!
//! The expected providers come from the state of a real apply, which is saved as a *recording* so
//! that the test can run without Terraform.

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

/// Stands in for the alias of a `provider` block that has none.
const DEFAULT: &str = "";

/// Describes how a generated module declares its provider configurations.
#[derive(Clone, Copy)]
struct Module {
    /// The prefix of the module's directory name.
    name: &'static str,
    /// The module's local name for the provider.
    provider: &'static str,
    /// Whether callers must pass the alias `x`, because it is in `configuration_aliases`.
    requires_alias: bool,
    /// The alias of each empty `provider` block, or [`DEFAULT`].
    blocks: &'static [&'static str],
}

/// A module that says nothing about providers, apart from requiring one.
const PLAIN: Module = Module {
    name: "plain",
    provider: "terraform",
    requires_alias: false,
    blocks: &[],
};

/// A module whose local name for the provider differs from the root module's.
const RENAMED: Module = Module {
    name: "renamed",
    provider: "other",
    ..PLAIN
};

/// A module whose callers must pass it a configuration for the alias `x`.
const WANTS_ALIAS: Module = Module {
    name: "wants",
    requires_alias: true,
    ..PLAIN
};

/// The modules that the root module calls.
const MODULES: [Module; 6] = [
    PLAIN,
    RENAMED,
    WANTS_ALIAS,
    Module {
        name: "empty",
        blocks: &[DEFAULT],
        ..PLAIN
    },
    Module {
        name: "aliased",
        blocks: &["x"],
        ..PLAIN
    },
    Module {
        name: "both",
        blocks: &[DEFAULT, "x"],
        ..PLAIN
    },
];

/// The modules that those modules call in turn.
const LEAVES: [Module; 2] = [RENAMED, WANTS_ALIAS];

/// The `providers` argument of a module call, which names the caller's configurations to pass.
struct ProvidersArgument {
    /// The configuration that becomes the called module's default one.
    as_default: Option<String>,
    /// The configuration that becomes the called module's alias `x`.
    as_alias: Option<String>,
}

/// Picks the variant of a module that a call with this `providers` argument uses. Every module is
/// written in three variants, to a directory named `NAME_VARIANT`:
///
/// - `passing` calls [`LEAVES`], passing on any of its configurations.
/// - `inheriting` does the same, but never passes its default configuration explicitly.
/// - `leaf` calls nothing.
type PickVariant = fn(&Module, Option<&ProvidersArgument>) -> &'static str;

impl Module {
    fn has_alias(&self) -> bool {
        self.requires_alias || self.blocks.contains(&"x")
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
    fn declarations(&self) -> String {
        let provider = self.provider;
        let aliases = if self.requires_alias {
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
                DEFAULT => String::new(),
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

    /// Generates a call to each of `modules` for every valid `providers` argument. `available`
    /// lists the configurations that the calling module can pass.
    fn calls(modules: &[Module], available: &[String], pick_variant: PickVariant) -> String {
        let mut text = String::new();
        for called in modules {
            for (at, argument) in called.valid_arguments(available).iter().enumerate() {
                let name = called.name;
                let variant = pick_variant(called, argument.as_ref());
                let providers = called.format_argument(argument.as_ref());
                text += &formatdoc! {r#"
                    module "{name}_{at}" {{
                      source = "../{name}_{variant}"
                    {providers}}}
                "#};
            }
        }
        text
    }

    /// Returns every valid way to pass the `available` configurations to this module. `None` is a
    /// call without a `providers` argument.
    fn valid_arguments(&self, available: &[String]) -> Vec<Option<ProvidersArgument>> {
        let choices = || available.iter().cloned().map(Some).chain([None]);
        let mut arguments = Vec::new();
        if !self.requires_alias {
            arguments.push(None);
        }
        for as_default in choices() {
            for as_alias in choices() {
                let is_valid = match as_alias {
                    Some(_) => self.has_alias(),
                    None => !self.requires_alias,
                };
                if is_valid {
                    let as_default = as_default.clone();
                    arguments.push(Some(ProvidersArgument {
                        as_default,
                        as_alias,
                    }));
                }
            }
        }
        arguments
    }

    /// Formats a `providers` argument as HCL.
    fn format_argument(&self, argument: Option<&ProvidersArgument>) -> String {
        let Some(ProvidersArgument {
            as_default,
            as_alias,
        }) = argument
        else {
            return String::new();
        };
        let provider = self.provider;
        let default = as_default
            .iter()
            .map(|it| format!("    {provider} = {it}\n"));
        let alias = as_alias
            .iter()
            .map(|it| format!("    {provider}.x = {it}\n"));
        let entries: String = default.chain(alias).collect();
        format!("  providers = {{\n{entries}  }}\n")
    }

    /// Whether the module, called with `argument`, may pass on its default configuration
    /// explicitly. Terraform doesn't allow that for a configuration that is only inherited.
    fn can_pass_default(&self, argument: Option<&ProvidersArgument>) -> bool {
        self.blocks.contains(&DEFAULT) || argument.is_some_and(|it| it.as_default.is_some())
    }
}

/// Maps each resource, such as `module.a.r0`, to its provider configuration according to
/// Terraform's state. A configuration is named after the module that declares it:
/// `module.a.default` is the default one in `module.a`, and `module.a.default.x` is its alias `x`.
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
fn resolved_providers(stack: &Stack) -> BTreeMap<String, String> {
    let tree = stack.tree.as_ref().unwrap();
    let mut found = BTreeMap::new();
    for (node, it) in tree.nodes().iter_enumerated() {
        for resource in it.module.resources() {
            let reference = it.module.provider_of(resource).unwrap();
            let (_, _, name) = resource.base().block().resource().unwrap();
            let provider = match tree.lookup_provider(node, reference) {
                ProviderLookup::Block { node, position, .. } => {
                    let alias = tree.provider(node, position).attribute("alias");
                    let alias = alias.and_then(|it| Some(format!(".{}", it.value.literal()?.0)));
                    format!("{}{}", default_of(tree, node), alias.unwrap_or_default())
                }
                ProviderLookup::Implicit => default_of(tree, NodeId::ROOT),
                ProviderLookup::Unknown => continue,
            };
            found.insert(format!("{}.{name}", module_address(tree, node)), provider);
        }
    }
    found
}

/// Returns an address such as `module.a.module.b`.
fn module_address(tree: &ModuleTree, node: NodeId) -> String {
    let names = tree.call_path(node);
    let steps: Vec<_> = names.iter().map(|it| format!("module.{it}")).collect();
    steps.join(".")
}

/// Names a module's default configuration as [`recorded_providers`] does.
fn default_of(tree: &ModuleTree, node: NodeId) -> String {
    match node {
        NodeId::ROOT => "default".to_owned(),
        node => format!("{}.default", module_address(tree, node)),
    }
}

/// Writes a root module with the given `provider` blocks to `root/`, and the three variants of
/// every other module.
fn write_modules(directory: &Path, blocks: &'static [&'static str], pick_variant: PickVariant) {
    let write = |name: &str, text: String| {
        fs::create_dir(directory.join(name)).unwrap();
        fs::write(directory.join(name).join("main.tf"), text).unwrap();
    };
    let root = Module {
        name: "root",
        blocks,
        ..PLAIN
    };
    let calls = Module::calls(&MODULES, &root.configurations(), pick_variant);
    write("root", root.declarations() + &calls);
    for module in MODULES {
        let call_leaves = |available: &[String]| Module::calls(&LEAVES, available, |_, _| "leaf");
        let all = module.configurations();
        let without_default = &all[1..];
        let name = |variant| format!("{}_{variant}", module.name);
        write(&name("passing"), module.declarations() + &call_leaves(&all));
        write(
            &name("inheriting"),
            module.declarations() + &call_leaves(without_default),
        );
        write(&name("leaf"), module.declarations());
    }
}

#[test]
fn resources_use_the_same_provider_configuration_as_in_terraform() {
    let nested: PickVariant = |module, argument| {
        if module.can_pass_default(argument) {
            "passing"
        } else {
            "inheriting"
        }
    };
    // Each case is the recording's name, the root module's `provider` blocks, and the variant to
    // call.
    let cases: [(&str, &[&str], PickVariant); 2] = [
        // Two levels of module calls.
        ("providers_of_nested_modules", &[DEFAULT, "x"], nested),
        // One level, below a root module whose default configuration is implicit.
        ("providers_of_modules", &["x"], |_, _| "leaf"),
    ];
    for (name, blocks, pick_variant) in cases {
        let directory = tempfile::tempdir().unwrap();
        write_modules(directory.path(), blocks, pick_variant);
        let root = directory.path().join("root");
        let expected = terraform::recorded(name, || {
            terraform::apply(&root);
            recorded_providers(&root)
        });
        let snapshot = analyze(directory.path(), "root");
        let mut stacks = snapshot.stacks.plan_all();
        let stack = stacks.find(|it| &*it.name == "root").unwrap();
        assert_eq!(resolved_providers(stack), expected);
    }
}
