//! Tests that syntax errors and unsupported encodings are reported in the files that Terragrunt
//! parses, and that other `.hcl` files are left alone.
//!
//! In a fixture, `#- path` starts a file, and `^^^ code` expects a finding on the line above,
//! optionally with a severity before the code. Any finding that is not marked fails the test.

use gantrycd_support::fixture::check;
use indoc::indoc;

/// A block with a syntax error, and the mark that expects it to be reported.
const BROKEN: &str = indoc! {"
    locals {
      a = )
          ^ warning syntax
    }
"};

#[test]
fn syntax_error_is_reported_in_every_file_that_terragrunt_parses() {
    let unit = indoc! {"
        #- a/main.tf
        locals {}
        #- a/terragrunt.hcl
    "};
    // Each case continues `a/terragrunt.hcl`, and may start another file. `BROKEN` is appended to
    // whichever file comes last.
    for before in [
        // The unit's own file.
        "",
        // Files that the unit includes or reads, even hidden ones.
        indoc! {r#"
            include { path = "../root.hcl" }
            #- root.hcl
        "#},
        indoc! {r#"
            include { path = "../.common.hcl" }
            #- .common.hcl
        "#},
        indoc! {r#"
            locals { a = read_terragrunt_config("../env.hcl") }
            #- env.hcl
        "#},
        // Files that Terragrunt finds by their name.
        "inputs = values\n#- a/terragrunt.values.hcl\n",
        "#- a/terragrunt.autoinclude.hcl\n",
        "#- terragrunt.stack.hcl\n",
    ] {
        check(&format!("{unit}{before}{BROKEN}"));
    }
}

#[test]
fn included_file_in_utf16_is_reported_as_unreadable() {
    check(indoc! {r#"
        #- a/terragrunt.hcl
        include { path = "../root.hcl" }
        #- root.hcl (UTF-16)
        locals {}
        ^^^^^^^^^ unreadable-file
    "#});
}

/// None of the files with `{{` is valid HCL. Terragrunt reads `policy.hcl` as plain text, the
/// Packer file isn't Terragrunt's, and the last two are templates for `terragrunt scaffold`, as
/// `.boilerplate` and `boilerplate.yml` show.
#[test]
fn unrelated_hcl_files_and_scaffold_templates_report_no_syntax_errors() {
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
