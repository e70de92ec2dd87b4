//! Loads the scenarios from the `.txt` files in this folder, along with their recordings.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use gantrycd_support::packed;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// Each kind of endpoint, with its scenarios.
const FILES: [(&str, &str); 3] = [
    ("kubernetes", include_str!("kubernetes.txt")),
    ("postgresql", include_str!("postgresql.txt")),
    ("vault", include_str!("vault.txt")),
];

/// All scenarios, each with its recording.
pub static RECORDED: LazyLock<Vec<(Scenario, Recording)>> = LazyLock::new(read_all);

/// The blocks before this line of a configuration are applied first.
pub const NEXT_APPLY: &str = "# next apply\n";

/// Stack `a` and then stack `b` are applied. Then `a` is edited.
pub struct Scenario {
    pub kind: &'static str,
    pub name: &'static str,
    pub a: String,
    pub b: String,
    pub edited_a: String,
}

/// The result of a scenario with the real programs.
#[derive(Serialize, Deserialize)]
pub struct Recording {
    pub input_hash: String,
    /// The ports of the servers of `a` and `b`.
    pub ports: [u16; 2],
    /// The states of `a` and `b` before the edit.
    pub states: [Json; 2],
    /// The plan of `a` after the edit.
    pub plan: Json,
    /// The harmed resources, such as `b vault_policy.x`. All others are unharmed.
    pub verdicts: BTreeMap<String, Verdict>,
}

#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The apply of `a`, or the next plan of `b`, has an error for the resource.
    Fails,
    /// The next plan of `b` changes the resource, or reads other values.
    Changes,
}

impl Scenario {
    pub fn all() -> impl Iterator<Item = Self> {
        FILES.into_iter().flat_map(|(kind, text)| {
            let rows = section(text, "scenarios").trim().lines();
            rows.map(move |row| {
                let cells = Vec::from_iter(row.split('|').map(str::trim));
                Self {
                    kind,
                    name: cells[0],
                    a: configuration(text, cells[1], "a"),
                    b: configuration(text, cells[2], "b"),
                    edited_a: configuration(text, cells[3], "a"),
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

/// The recordings of one kind of endpoint, by the name of the scenario.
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

pub fn with_port(configuration: &str, port: u16) -> String {
    configuration.replace("$PORT", &port.to_string())
}

pub fn elements(array: &Json) -> &[Json] {
    array.as_array().map_or(&[], Vec::as_slice)
}

fn section<'a>(text: &'a str, name: &str) -> &'a str {
    let (_, rest) = text.split_once(&format!("#- {name}\n")).expect(name);
    rest.split("#- ").next().unwrap()
}

/// Joins the sections that a cell names, as in `parents objects,NAME=two`.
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

/// Makes one block for each type in the first label.
fn repeat_for_types(block: &str) -> String {
    let types = block.split('"').nth(1).unwrap_or_default();
    let for_type = |name: &str| {
        let block = block.replacen(types, name, 1);
        block.replace("$TYPE", &name.replace('_', "-"))
    };
    types.split(' ').map(for_type).collect()
}
