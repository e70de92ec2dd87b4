//! Tests that syntax errors in Terragrunt's files are reported, just like those in `.tf` files.

use gantrycd_support::fixture::check;
use indoc::indoc;

const BROKEN: &str = indoc! {"
    locals {
      a = )
          ^ warning syntax
    }
"};

#[test]
fn each_file_that_terragrunt_parses_is_checked() {
    let unit = indoc! {"
        #- a/main.tf
        locals {}
        #- a/terragrunt.hcl
    "};
    // Each case ends in the file that `BROKEN` is appended to, starting with `terragrunt.hcl`
    // itself.
    for before in [
        "",
        "include { path = \"../root.hcl\" }\n#- root.hcl\n",
        indoc! {r#"
            include { path = "../.common.hcl" }
            #- .common.hcl
        "#},
        indoc! {r#"
            locals { a = read_terragrunt_config("../env.hcl") }
            #- env.hcl
        "#},
        "inputs = values\n#- a/terragrunt.values.hcl\n",
        "#- a/terragrunt.autoinclude.hcl\n",
        "#- terragrunt.stack.hcl\n",
    ] {
        check(&format!("{unit}{before}{BROKEN}"));
    }
}

#[test]
fn an_unreadable_file_is_reported() {
    check(indoc! {r#"
        #- a/terragrunt.hcl
        include { path = "../root.hcl" }
        #- root.hcl (UTF-16)
        locals {}
        ^^^^^^^^^ unreadable-file
    "#});
}

#[test]
fn other_files_and_templates_are_not_checked() {
    check(indoc! {r#"
        #- a/main.tf
        locals {}
        #- a/terragrunt.hcl
        inputs = { policy = file("policy.hcl") }
        #- a/policy.hcl
        path {{ .name }}
        #- packer/image.pkr.hcl
        source {{
        #- modules/m/.boilerplate/terragrunt.hcl
        inputs = {{ .inputs }}
        #- templates/unit/boilerplate.yml
        #- templates/unit/terragrunt.hcl
        inputs = {{ .inputs }}
    "#});
}
