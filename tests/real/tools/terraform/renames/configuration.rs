//! Generates the workspace for the random rename test: a stack `owner` that calls the module `m`,
//! and a stack `reader` that reads the outputs of `owner`. All kinds of blocks share the names
//! `aa`, `bb` and `cc`, so that a rename can easily hit the wrong symbol.
//!
//! Every value ends up in a resource and every variable has a default, so a rename that misses an
//! occurrence changes the plan.

use gantrycd_support::random::Random;
use indoc::indoc;
use regex::{Captures, Regex};

/// The workspace, written with these placeholders:
///
/// - `#- path` starts a file.
/// - `<a|b>` is a random choice.
/// - `@NAME{a|b}` is a linked choice: all those with the same name pick the same position. For
///   example, `@READS{|count = 1}` and `@READS{|[0]}` are either both empty, or become `count = 1`
///   and `[0]`.
/// - `‹old→new›` is `old` for the first apply and `new` after the edit.
/// - `MOVED(from, to)` is a `moved` block between two `terraform_data` resources. `INNER` is the
///   resource `cc` inside the module.
/// - `REMOVED` is the block [`REMOVED`].
/// - `HEREDOC` is `<<-EOT`, which would otherwise look like the start of a choice.
///
/// `@KEYS`, `@CALLS` and `@READS` decide whether the module's resource, the module call and the
/// remote state use `count`, `for_each` or neither. `@MOVE` picks the edit to the `terraform_data`
/// resources in `owner`, with one position for each of these:
///
/// 1. Nothing changes.
/// 2. `bb` gains `count`.
/// 3. `bb` switches from `count` to `for_each`.
/// 4. An instance of `bb` becomes the resource `cc`.
/// 5. `cc` moves into the module.
/// 6. `cc` moves out of the module.
/// 7. The module's `cc` is forgotten with a `removed` block.
/// 8. `cc` becomes an instance of `bb`.
const TEMPLATE: &str = indoc! {r#"

    #- m/main.tf
    variable "aa" { default = "unset" }
    variable "bb" {
      default = "unset"
      validation {
        condition     = var.bb != ""
        error_message = "var.bb is ${var.bb}."
      }
    }
    locals {
      aa = <"${var.aa}-x"|[for var in [{ aa = var.aa }] : var.aa][0]|"%{ if true }${var.aa}%{ endif }">
      bb = { aa = var.bb, bb = "local.aa" }
    }
    resource "terraform_data" "aa" {
      @KEYS{|count = 2|for_each = toset(["aa", "bb"])}
      input = [local.aa, local.bb.aa, local.bb.bb]
    }
    @MOVE{||||‹→resource "terraform_data" "cc" {}›|‹resource "terraform_data" "cc" {}→›|‹resource "terraform_data" "cc" {}→›|}
    output "aa" { value = terraform_data.aa@KEYS{|[1]|["bb"]}.input }
    output "bb" { value = { aa = terraform_data.bb.input } }
    #- m/more.tf.json
    {
      "resource": {"terraform_data": {"bb": {
        "input": "\"${local.aa}\"",
        "depends_on": ["terraform_data.aa"],
        "lifecycle": {"replace_triggered_by": ["terraform_data.aa@KEYS{|[0]|[\"aa\"]}"]}
      }}}
    }
    #- owner/main.tf
    variable "aa" { default = "unset" }
    module "aa" {
      source = "../m"
      @CALLS{|count = 1|for_each = { aa = 1 }}
      aa     = var.aa
    }
    @MOVE{||||‹resource "terraform_data" "cc" {}→›|‹→resource "terraform_data" "cc" {}›||}
    @MOVE{|||‹→resource "terraform_data" "cc" {}›||||‹resource "terraform_data" "cc" {}→›}
    resource "terraform_data" "bb" {
      @MOVE{|‹→count = 1›|‹count = 1→for_each = { aa = 1 }›|count = ‹2→1›||||count = ‹1→2›}
    }
    ‹→@MOVE{|MOVED(bb, bb[0])|MOVED(bb[0], bb["aa"])|MOVED(bb[1], cc)|MOVED(cc, INNER)|MOVED(INNER, cc)|REMOVED|MOVED(cc, bb[1])}›
    locals {
      aa = module.aa@CALLS{|[0]|["aa"]}
      bb = HEREDOC
        ${jsonencode(<local.aa.aa|local.aa["aa"]|try(local.aa.aa, 0)|lookup(local.aa, "aa", 0)>)} var.aa
      EOT
    }
    resource "terraform_data" "aa" {
      input      = [local.bb, @CALLS{module.aa.bb.aa|module.aa[*].bb.aa|[for aa, bb in module.aa : bb.bb.aa]}]
      depends_on = [module.aa, terraform_data.bb]
      triggers_replace = <1|2|3|4|5|jsonencode(module.aa)|local.aa[lower("BB")]>
    }
    output "aa" { value = terraform_data.aa.input }
    #- owner/outputs.tf
    output "bb" { value = var.aa }
    #- owner/outputs.tofu
    output "bb" { value = upper(var.aa) }
    #- owner/a_override.tf
    module "aa" { bb = "override" }
    #- owner/<terraform|a.auto>.tfvars
    aa = "file"
    #- owner/tests/a.tftest.hcl
    variables { aa = "test" }
    run "first" {
      command = plan
      assert {
        condition     = lower(output.bb) == "test" && var.aa == "test" && local.aa.bb.aa != ""
        error_message = "A name is lost."
      }
    }
    #- reader/main.tf
    data "terraform_remote_state" "aa" {
      @READS{|count = 1}
      backend = "local"
      config  = { path = "../owner/terraform.tfstate" }
    }
    locals { aa = data.terraform_remote_state.aa@READS{|[0]}.outputs }
    resource "terraform_data" "aa" {
      input = [local.aa.aa, <local.aa.bb|local.aa["bb"]|[for aa in [local.aa] : aa.bb]|try(local.aa.bb, 0)>]
    }
"#};

const REMOVED: &str = indoc! {"
    removed {
      from = module.aa.terraform_data.cc
      lifecycle { destroy = false }
    }"};

/// Returns the files for the first apply, and the files after an edit that only moves or forgets
/// resources.
pub fn generate(random: &mut Random) -> [String; 2] {
    // `$1` and `$2` are the two arguments of `MOVED`.
    let moved = indoc! {"
        moved {
          from = terraform_data.$1
          to   = terraform_data.$2
        }"};
    let mut text = choose(TEMPLATE, "MOVE", random).replace("REMOVED", REMOVED);
    text = replace_regex(&text, r"MOVED\((.*), (.*)\)", moved);
    text = text.replace(
        "terraform_data.INNER",
        r#"module.aa@CALLS{|[0]|["aa"]}.terraform_data.cc"#,
    );
    for name in ["KEYS", "CALLS", "READS"] {
        text = choose(&text, name, random);
    }
    // Resolve each `<a|b>`.
    text = replace_regex(&text, "<(.*?)>", |found: &Captures| {
        random.pick(&Vec::from_iter(found[1].split('|'))).to_owned()
    });
    // Keep the old side of each `‹old→new›` for the first version, and the new side for the second.
    ["$1", "$2"]
        .map(|side| replace_regex(&text, "(?s)‹(.*?)→(.*?)›", side).replace("HEREDOC", "<<-EOT"))
}

/// Resolves every `@NAME{…}` with the given name, using one random position for all of them.
fn choose(text: &str, name: &str, random: &mut Random) -> String {
    let number = random.number() as usize;
    // The pattern allows one level of nested braces inside the choices.
    replace_regex(
        text,
        &format!(r"@{name}\{{((?:[^{{}}]|\{{[^{{}}]*\}})*)\}}"),
        |found: &Captures| {
            let choices = Vec::from_iter(found[1].split('|'));
            choices[number % choices.len()].to_owned()
        },
    )
}

fn replace_regex(text: &str, pattern: &str, replacer: impl regex::Replacer) -> String {
    Regex::new(pattern)
        .unwrap()
        .replace_all(text, replacer)
        .into_owned()
}
