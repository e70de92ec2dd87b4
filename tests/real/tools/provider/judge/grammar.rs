//! Parses the grammar in the `parts` directory, from which test cases are generated. It consists of
//! *slots*, which are decisions to make, each with alternative *parts*. For example:
//!
//! ```text
//! ## route spelling
//! #= direct x3: <it>
//! #= local: local.<instance>@
//! #- <file>
//! locals { <instance>@ = <it> }
//! ```
//!
//! The slot `route` either writes a value directly or, a third as often, through a local. Each
//! `<…>` is a *call* of a built-in or another slot, and `@` stands for a word that is unique to the
//! case. Both are expanded later, so this parser only looks at the line prefixes:
//!
//! - `## NAME KIND` starts a slot. The kind says whether the change under test may switch to
//!   another part: never (`fixed`), with a given likelihood (`edited WEIGHT`), or without any
//!   effect because the parts are equivalent (`spelling`).
//! - `#= NAME: TEXT` starts a part. `xWEIGHT`, `only-before` or `only-after` may follow the name.
//! - `#. NAME: TEXT` adds a *field*, which is an extra text that a call can ask for by name. Before
//!   a slot's first part, it is a default for all the slot's parts.
//! - `#- PATH` starts text that the part or field adds to a file.

use std::collections::BTreeMap;

use gantrycd_support::random::Random;

/// The slots for one family of cases, such as changes to outputs, keyed by name.
pub struct Grammar(BTreeMap<String, Slot>);

/// A decision that the generator makes, such as where to put a block.
pub struct Slot {
    /// How likely an edit is to pick a different part for this slot, relative to other slots.
    pub edit_weight: usize,
    /// Whether all the parts are equivalent ways to write the same configuration.
    pub is_spelling: bool,
    /// The alternatives, starting with the simplest.
    pub parts: Vec<Part>,
}

/// One of the alternatives for a slot.
pub struct Part {
    pub name: String,
    /// How likely this part is to be picked, relative to the slot's other parts.
    weight: usize,
    /// Restricts the part to before or after the change.
    only: Option<Revision>,
    /// The part's templates, keyed by field name. The main one has an empty name.
    pub fields: BTreeMap<String, Template>,
}

/// Whether files are generated for before or after the change under test.
#[derive(Clone, Copy, PartialEq)]
pub enum Revision {
    Before,
    After,
}

#[derive(Clone)]
pub struct Template {
    /// The text that replaces the `<…>` call.
    pub text: String,
    /// The `(path, text)` pairs that the call also adds to files.
    pub files: Vec<(String, String)>,
}

impl Grammar {
    pub fn parse(files: &[&str]) -> Self {
        let lines = files.iter().flat_map(|file| file.lines());
        let lines: Vec<&str> = lines.filter(|line| !line.starts_with("//")).collect();
        let text = lines.join("\n");
        Self(text.split("\n## ").skip(1).map(parse_slot).collect())
    }

    /// Returns the slot that `choice` refers to. For example, `b/route:name` refers to one use of
    /// the slot `route` in stack `b`.
    pub fn slot(&self, choice: &str) -> &Slot {
        let name = choice.split(['/', ':']).nth(1).unwrap();
        (self.0.get(name)).unwrap_or_else(|| panic!("there is no slot {name}"))
    }
}

impl Slot {
    /// Picks a random part, other than `current`, that is allowed in `revision`, and returns its
    /// index.
    pub fn draw(
        &self,
        random: &mut Random,
        revision: Revision,
        current: Option<usize>,
    ) -> Option<usize> {
        let parts = self.parts.iter().enumerate().filter(|(index, part)| {
            Some(*index) != current && part.only.is_none_or(|only| only == revision)
        });
        random.pick_weighted(parts.map(|(index, part)| (index, part.weight)))
    }
}

fn parse_slot(text: &str) -> (String, Slot) {
    let mut sections = text.split("\n#= ");
    let (head, defaults) = parse_fields(sections.next().unwrap());
    let words: Vec<&str> = head.split(' ').collect();
    let edit_weight = match words[1..] {
        ["fixed"] => 0,
        ["spelling"] => 1,
        ["edited", weight] => weight.parse().unwrap(),
        _ => panic!("invalid slot: {head}"),
    };
    let slot = Slot {
        edit_weight,
        is_spelling: words[1] == "spelling",
        parts: sections.map(|part| parse_part(part, &defaults)).collect(),
    };
    (words[0].to_owned(), slot)
}

fn parse_part(text: &str, defaults: &BTreeMap<String, Template>) -> Part {
    let (head, fields) = parse_fields(text);
    let mut words = head.split(' ');
    let mut part = Part {
        name: words.next().unwrap().to_owned(),
        weight: 1,
        only: None,
        fields: defaults.clone().into_iter().chain(fields).collect(),
    };
    for word in words {
        match word {
            "only-before" => part.only = Some(Revision::Before),
            "only-after" => part.only = Some(Revision::After),
            weight => part.weight = weight.strip_prefix('x').unwrap().parse().unwrap(),
        }
    }
    part
}

/// Parses a slot or a part into its heading and its fields.
fn parse_fields(text: &str) -> (String, BTreeMap<String, Template>) {
    let mut sections = text.split("\n#. ").map(parse_template);
    let (head, main) = sections.next().unwrap();
    (head, sections.chain([(String::new(), main)]).collect())
}

/// Parses a `HEADING: TEXT` section and the `#- PATH` sections below it. The text may also start on
/// the line after the heading.
fn parse_template(text: &str) -> (String, Template) {
    let mut sections = text.split("\n#- ").map(|section| {
        let (head, body) = section.split_once([':', '\n']).unwrap_or((section, ""));
        (head.to_owned(), body.trim().to_owned())
    });
    let (head, text) = sections.next().unwrap();
    let files = sections.collect();
    (head, Template { text, files })
}
