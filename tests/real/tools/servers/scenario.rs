//! Loads the scenarios that were run against real Kubernetes, PostgreSQL and Vault servers, along
//! with their recordings.
//!
//! Each `.txt` file in this folder consists of sections that start with `#- NAME`. The section
//! `scenarios` is a table with the columns `name | stack a | stack b | stack a after the edit`. The
//! other sections are pieces of HCL, which the table's cells refer to by name. For example:
//!
//! ```text
//! same-name | parents | objects | parents objects
//! ```
//!
//! Here, stack `a` starts with the HCL in `parents`, and the edit adds the HCL in `objects`, which
//! stack `b` already has.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use gantrycd_support::packed;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// Each kind of server, with the contents of its scenario file.
const FILES: [(&str, &str); 3] = [
    ("kubernetes", include_str!("kubernetes.txt")),
    ("postgresql", include_str!("postgresql.txt")),
    ("vault", include_str!("vault.txt")),
];

/// All scenarios, each with its recording.
pub static RECORDED: LazyLock<Vec<(Scenario, Recording)>> = LazyLock::new(read_all);

/// Splits a configuration into stages: the blocks above this line are applied first.
pub const NEXT_APPLY: &str = "# next apply\n";

/// The configurations for one experiment: stack `a` is applied, then stack `b`, and then `a` is
/// edited.
pub struct Scenario {
    /// The kind of server: `kubernetes`, `postgresql` or `vault`.
    pub kind: &'static str,
    pub name: &'static str,
    pub a: String,
    pub b: String,
    pub edited_a: String,
}

/// What happened when a scenario ran against a real server.
#[derive(Serialize, Deserialize)]
pub struct Recording {
    /// The scenario's [`Scenario::input_hash`] when it was recorded, to detect an outdated
    /// recording.
    pub input_hash: String,
    /// The ports of the servers that `a` and `b` used.
    pub ports: [u16; 2],
    /// The states of `a` and `b` before the edit.
    pub states: [Json; 2],
    /// The plan for `a` after the edit.
    pub plan: Json,
    /// The resources that broke, keyed by stack and address, such as `b vault_policy.x`.
    pub verdicts: BTreeMap<String, Verdict>,
}

/// How a resource broke.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// Applying `a`, or planning `b` afterwards, reports an error for the resource.
    Fails,
    /// The next plan for `b` changes the resource, or reads different values.
    Changes,
}

impl Scenario {
    pub fn all() -> impl Iterator<Item = Self> {
        FILES.into_iter().flat_map(|(kind, text)| {
            let rows = section(text, "scenarios").trim().lines();
            rows.map(move |row| {
                let cells = Vec::from_iter(row.split('|').map(str::trim));
                let [name, a, b, edited_a] = cells[..] else {
                    panic!("expected four cells: {row}");
                };
                Self {
                    kind,
                    name,
                    a: configuration(text, a, "a"),
                    b: configuration(text, b, "b"),
                    edited_a: configuration(text, edited_a, "a"),
                }
            })
        })
    }

    pub fn id(&self) -> String {
        format!("{}-{}", self.kind, self.name)
    }

    pub fn input_hash(&self) -> String {
        packed::hash_input(&[&*self.a, &self.b, &self.edited_a].concat())
    }
}

/// Reads the recordings for one kind of server, keyed by scenario name.
pub fn read_recordings(kind: &str) -> BTreeMap<String, Recording> {
    packed::read_recording(&recording_name(kind))
}

pub fn recording_name(kind: &str) -> String {
    format!("servers_{kind}")
}

fn read_all() -> Vec<(Scenario, Recording)> {
    let mut by_kind = BTreeMap::from(FILES.map(|(kind, _)| (kind, read_recordings(kind))));
    let with_recording = |scenario: Scenario| {
        let recording = by_kind
            .get_mut(scenario.kind)
            .unwrap()
            .remove(scenario.name);
        match recording.filter(|recording| recording.input_hash == scenario.input_hash()) {
            Some(recording) => (scenario, recording),
            None => panic!(
                "the recording of {} is outdated: run `cargo xtask record_{}`",
                scenario.id(),
                scenario.kind
            ),
        }
    };
    Scenario::all().map(with_recording).collect()
}

/// Fills in the `$PORT` placeholder for the server's port.
pub fn with_port(configuration: &str, port: u16) -> String {
    configuration.replace("$PORT", &port.to_string())
}

/// Returns the elements of a JSON array, or nothing for any other value.
pub fn elements(array: &Json) -> &[Json] {
    array.as_array().map_or(&[], Vec::as_slice)
}

/// Returns the text between the line `#- NAME` and the next section.
fn section<'a>(text: &'a str, name: &str) -> &'a str {
    let (_, rest) = text.split_once(&format!("#- {name}\n")).expect(name);
    rest.split("#- ").next().unwrap()
}

/// Builds a stack's configuration from a cell of the scenario table in `text`.
///
/// The cell `parents > objects,NAME=two` joins the sections `provider` (always included), `parents`
/// and `objects`. In the last of these, `$NAME` becomes `two`, and other variables get their
/// defaults. The `>` means that the sections before it are applied first.
fn configuration(text: &str, cell: &str, stack: &str) -> String {
    let mut configuration = section(text, "provider").to_owned();
    for word in cell.split_whitespace() {
        if word == ">" {
            configuration += NEXT_APPLY;
            continue;
        }
        let mut parts = word.split(',');
        let blocks = section(text, parts.next().unwrap()).split_inclusive("\n\n");
        let mut blocks: String = blocks.map(repeat_for_types).collect();
        let defaults = [
            ("NAME", "one"),
            ("PARENT", "shop"),
            ("LABEL", "main"),
            ("STACK", stack),
        ];
        for (name, value) in parts.filter_map(|it| it.split_once('=')).chain(defaults) {
            blocks = blocks.replace(&format!("${name}"), value);
        }
        configuration += &blocks;
    }
    configuration
}

/// Expands a block such as `resource "type_a type_b" "x"` into one block per type. In each copy,
/// `$TYPE` becomes the type's name, with hyphens for underscores.
fn repeat_for_types(block: &str) -> String {
    let types = block.split('"').nth(1).unwrap_or_default();
    let for_type = |name: &str| {
        let block = block.replacen(types, name, 1);
        block.replace("$TYPE", &name.replace('_', "-"))
    };
    types.split(' ').map(for_type).collect()
}
