//! Tests the `twin` invariant: moving a store's name elsewhere in the code loses no data.
//!
//! Each block that holds data in a *case* (a test workspace in `tests/data/cases`) is put into a
//! module of a stack without state, with an unknown variable in its name. The edit then spells that
//! name differently, which looks much like a rename but keeps its value.

use gantrycd_base::files::FileVersion;
use gantrycd_identity::ResourceType;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::{OlderFiles, review};
use indoc::formatdoc;

use crate::case::parse_files;
use crate::case_run::CaseRun;
use crate::law::{Violations, combine_attempts};
use crate::uncertain_links::NAME;

/// Ways to spell `"NAME-${var.env}"`: the argument's value, an addition to its module, and an
/// addition to that module's call.
const SPELLINGS: [[&str; 3]; 5] = [
    ["local.name", r#"locals { name = "NAME-${var.env}" }"#, ""],
    [
        r#""${local.base}-${var.env}""#,
        r#"locals { base = "NAME" }"#,
        "",
    ],
    [
        r#"format("%s-%s", var.base, var.env)"#,
        r#"variable "base" { default = "NAME" }"#,
        "",
    ],
    [r#"join("-", ["NAME", var.env])"#, "", ""],
    [
        "var.name",
        r#"variable "name" {}"#,
        r#"name = "NAME-${var.env}""#,
    ],
];

pub fn respelling_a_name_loses_no_data(case: &CaseRun) -> Violations {
    let files = parse_files(&case.write_without_plans());
    let mut stores = files.iter().flat_map(|file| {
        let blocks = file.blocks().filter(|block| {
            let label = block.label().filter(|_| block.keyword == "resource");
            label.is_some_and(|it| ResourceType::find(it).has_content())
        });
        blocks.map(|block| file.source().slice(block.span))
    });
    let (block, name) = stores.find_map(|block| Some((block, NAME.captures(block)?.get(2)?)))?;
    // Cut out the name along with its quotes.
    let (start, end) = (&block[..name.start() - 1], &block[name.end() + 1..]);
    let write = |[value, definition, argument]: [&str; 3]| {
        let text = formatdoc! {r#"
            #- live/main.tf
            terraform {{
              backend "s3" {{}}
            }}
            variable "env" {{}}
            module "store" {{
              source = "../modules/store"
              env    = var.env
              {argument}
            }}
            #- modules/store/main.tf
            variable "env" {{}}
            {definition}
            {start}{value}{end}
        "#};
        Fixture::new(&text.replace("\"NAME", &format!("\"{}", name.as_str())))
    };
    let base = write([r#""NAME-${var.env}""#, "", ""]);
    let attempts = SPELLINGS.map(|spelling| {
        let edited = write(spelling);
        let older = ["live/main.tf", "modules/store/main.tf"].map(|path| {
            let content = std::fs::read(base.path(path)).unwrap();
            (edited.path(path), FileVersion::Content(content.into()))
        });
        let findings = review(&edited, &OlderFiles::from(older));
        let losses = findings.iter().filter(|it| it.is_data_loss());
        Vec::from_iter(losses.map(|it| format!("as {}: {}", spelling[0], it.message())))
    });
    combine_attempts(attempts.into())
}
