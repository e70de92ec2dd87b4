//! Writes one stack's configuration and the matching resource instances in its state, and records
//! the results to expect from them.

use std::collections::BTreeSet;
use std::path::Path;
use std::{fs, io};

use serde_json::{Map, Value, json};

use super::blocks::{self, KEYS, Repeat};
use super::kinds::{KINDS, Kind, MODULES, QUEUE};
use super::random::Random;
use super::stack::{Claim, Declares, Stack};
use super::state::{self, Resource};
use super::{FileLine, Finding, Notes, Shape};

/// The average size of a block in bytes.
const BLOCK: usize = 380;

/// The size of the smallest block in bytes.
const LEAST: usize = 60;

/// The number of small files at the start of a stack.
const SMALL_FILES: usize = 3;

/// The stack and the number of the largest file.
const LARGEST: (usize, usize) = (0, 1);

/// The path of the largest file.
pub fn largest() -> String {
    let (stack, number) = LARGEST;
    format!("{}/{}", Stack::new(stack).directory, file_name(number))
}

fn file_name(number: usize) -> String {
    match number {
        0 => "main.tf".into(),
        _ => format!("part_{number}.tf"),
    }
}

/// Writes a stack, and returns the notes about it.
pub fn write(
    root: &Path,
    shape: Shape,
    shared: &[BTreeSet<usize>],
    index: usize,
) -> io::Result<Notes> {
    let files = shape.files_per_stack.saturating_sub(SMALL_FILES).max(1);
    let mut random = Random::part(shape.seed, index);
    let mut writer = Writer {
        shape,
        wanted_rows: random.around(shape.rows_per_stack),
        random,
        stack: Stack::new(index),
        files: (0..files).map(|_| Vec::new()).collect(),
        resources: Vec::new(),
        outputs: Map::new(),
        notes: Notes {
            stack: index,
            ..Notes::default()
        },
    };
    writer.exports_and_reads();
    if shape.is_settled {
        writer.daily_use();
    } else {
        writer.known_conflicts(shared);
    }
    writer.deposed_object();
    if !shape.is_settled {
        writer.known_findings();
    }
    writer.fill();
    writer.configuration(root)?;
    writer.state(root)
}

pub(super) struct Writer {
    shape: Shape,
    pub(super) wanted_rows: usize,
    pub(super) random: Random,
    pub(super) stack: Stack,
    pub(super) files: Vec<Vec<Block>>,
    resources: Vec<Resource>,
    pub(super) outputs: Map<String, Value>,
    pub(super) notes: Notes,
}

/// A block that has no place in a file yet.
#[derive(Default)]
pub(super) struct Block {
    text: String,
    claims: Vec<Claim>,
    /// The codes of expected findings, and their lines in the block.
    findings: Vec<(&'static str, usize)>,
    /// The line of its header.
    header: usize,
}

impl Block {
    pub(super) fn plain(text: String) -> Self {
        Self {
            text,
            ..Self::default()
        }
    }
}

impl Writer {
    /// Writes a block to one of the files.
    pub(super) fn known(
        &mut self,
        kind: &'static Kind,
        label: &str,
        name: &str,
        repeat: Repeat,
        declares: Declares<'_>,
    ) {
        let block = self.resource(kind, label, name, repeat, declares);
        self.place(block);
    }

    /// Adds a deposed object with another name to the last resource.
    pub(super) fn add_deposed(&mut self, kind: &'static Kind, name: &str) {
        let (mut row, _) = self.instance(kind, name, Declares::Nothing);
        row["deposed"] = self.random.hex(8).into();
        self.notes.rows += 1;
        self.resources
            .last_mut()
            .expect("a resource was written")
            .instances
            .push(row);
    }

    pub(super) fn place(&mut self, block: Block) {
        let at = self.random.below(self.files.len());
        self.files[at].push(block);
    }

    pub(super) fn row(&mut self, resource: Resource) {
        self.notes.rows += resource.instances.len();
        self.resources.push(resource);
    }

    /// Writes blocks until each file has its size and all rows are written.
    fn fill(&mut self) {
        let wanted: Vec<_> = (0..self.files.len())
            .map(|number| {
                if (self.stack.index, number) == LARGEST {
                    self.shape.largest_file
                } else {
                    self.random.file_size(0.7) * self.wanted_rows / self.shape.rows_per_stack
                }
            })
            .collect();
        let mut bytes: usize = wanted.iter().sum();
        let mut number = 0;
        for (file, wanted) in wanted.into_iter().enumerate() {
            let mut length = self.files[file].iter().map(|it| it.text.len()).sum();
            while length + LEAST <= wanted {
                number += 1;
                let blocks = (bytes.saturating_sub(length) / BLOCK).max(1);
                let block = self.next(number, wanted - length, blocks);
                length += block.text.len();
                self.files[file].push(block);
            }
            bytes = bytes.saturating_sub(wanted);
        }
        let left = self.rows_left();
        if left > 0 {
            let name = self.stack.name(number + 1);
            let rest = Repeat::Count(left);
            self.known(QUEUE, "rest", &name, rest, Declares::Nothing);
        }
    }

    fn rows_left(&self) -> usize {
        self.wanted_rows.saturating_sub(self.notes.rows)
    }

    /// Writes a module call, a block with `for_each` or `count`, a plain block, or one without rows.
    /// The choice spreads the remaining rows over the remaining blocks.
    fn next(&mut self, number: usize, room: usize, blocks: usize) -> Block {
        let left = self.rows_left();
        // rows for each block, in percent
        let wanted = left * 100 / blocks;
        if left == 0 || room < 200 || self.random.below(100) >= wanted {
            let text = blocks::filler(&mut self.random, number, room);
            return Block::plain(text);
        }
        let wanted = (wanted / 100).max(1);
        let (name, label) = (
            self.stack.name(number),
            format!("{}_{number}", self.stack.team),
        );
        let some = 1 + self.random.below(2 * wanted);
        match self.random.below(10) {
            0..=4 => {
                let (module, kinds) = self.module();
                let rows = some.max(kinds.len()).min(left) / kinds.len();
                match rows {
                    0 => Block::plain(blocks::filler(&mut self.random, number, room)),
                    1 => self.call(module, kinds, &label, &name, Repeat::Once),
                    _ => self.call(module, kinds, &label, &name, Repeat::Count(rows)),
                }
            }
            choice => {
                let repeat = match some.min(left) {
                    1 => Repeat::Once,
                    rows @ 2..=4 if choice < 8 => Repeat::Each(rows),
                    rows => Repeat::Count(rows),
                };
                let kind = self.kind();
                self.resource(kind, &label, &name, repeat, Declares::Nothing)
            }
        }
    }

    /// A random type. In an emulator, the realm applies to it.
    fn kind(&mut self) -> &'static Kind {
        loop {
            let kind = &KINDS[self.random.below(KINDS.len())];
            if self.stack.realm.is_none() || kind.keeps_realm() {
                return kind;
            }
        }
    }

    fn module(&mut self) -> (&'static str, &'static [usize]) {
        loop {
            let (module, kinds) = MODULES[self.random.below(MODULES.len())];
            let keeps = |it: &usize| KINDS[*it].keeps_realm();
            if self.stack.realm.is_none() || kinds.iter().all(keeps) {
                return (module, kinds);
            }
        }
    }

    fn call(
        &mut self,
        module: &str,
        kinds: &[usize],
        label: &str,
        name: &str,
        repeat: Repeat,
    ) -> Block {
        for kind in kinds.iter().map(|it| &KINDS[*it]) {
            for (key, name) in named(repeat, name) {
                let (row, claim) = self.instance(kind, &name, Declares::Nothing);
                self.notes.claims.extend(claim.map(|it| (it, None)));
                let path = match key {
                    None => format!("module.{label}"),
                    Some(key) => format!("module.{label}[{key}]"),
                };
                self.row(Resource::managed(Some(path), kind, "this", vec![row]));
            }
        }
        Block::plain(blocks::call(&self.stack, label, module, name, repeat))
    }

    /// Writes a block and its rows.
    fn resource(
        &mut self,
        kind: &'static Kind,
        label: &str,
        name: &str,
        repeat: Repeat,
        declares: Declares<'_>,
    ) -> Block {
        let mut rows = Vec::new();
        let mut claims = Vec::new();
        for (key, name) in named(repeat, name) {
            let (mut row, claim) = self.instance(kind, &name, declares);
            if let Some(key) = key {
                row["index_key"] = key;
            }
            rows.push(row);
            claims.extend(claim);
        }
        self.row(Resource::managed(None, kind, label, rows));
        let name = &self.stack.template(name);
        let text = blocks::resource(&mut self.random, kind, label, name, repeat, declares);
        let line = |needle: &str| text.lines().position(|it| it.contains(needle));
        let header = line("resource \"").unwrap_or_default();
        let mut findings = Vec::new();
        if let Some((code, needle)) = declares.finding(kind.arn("", "", "").is_some()) {
            findings.extend(line(needle).map(|it| (code, it)));
        }
        if !claims.is_empty() && self.stack.realm.is_some() && !kind.keeps_realm() {
            findings.push(("declaration-does-not-reach", header));
        }
        Block {
            text,
            claims,
            findings,
            header,
        }
    }

    /// Writes a row, and notes its claim.
    fn instance(
        &mut self,
        kind: &'static Kind,
        name: &str,
        declares: Declares<'_>,
    ) -> (Value, Option<Claim>) {
        let (stack, shape) = (&self.stack, self.shape);
        let (row, arn) = state::instance(&mut self.random, shape, stack, kind, name, declares);
        let realm = stack.realm.clone().filter(|_| kind.taggable);
        let claim = arn.and_then(|arn| declares.id(Some(arn)));
        (row, claim.map(|id| (kind.name, id, realm)))
    }

    fn configuration(&mut self, root: &Path) -> io::Result<()> {
        let directory = self.stack.directory.clone();
        fs::create_dir_all(root.join(&directory))?;
        for (number, blocks) in std::mem::take(&mut self.files).into_iter().enumerate() {
            let path = format!("{directory}/{}", file_name(number));
            let mut text = String::new();
            let mut lines = 0;
            for block in blocks {
                let location = |line| FileLine {
                    path: path.clone(),
                    line: lines + line,
                };
                let header = location(block.header);
                let claims = block.claims.into_iter();
                let claims = claims.map(|it| (it, Some(header.clone())));
                self.notes.claims.extend(claims);
                let findings = block.findings.into_iter();
                self.notes
                    .findings
                    .extend(findings.map(|(code, line)| Finding {
                        location: location(line),
                        code: code.into(),
                    }));
                lines += block.text.matches('\n').count();
                text += &block.text;
            }
            self.file(root, &path, text.trim_end())?;
        }
        let small = [
            ("versions.tf", blocks::VERSIONS.to_owned()),
            ("providers.tf", blocks::providers(&self.stack)),
            ("locals.tf", blocks::locals(&self.stack)),
        ];
        for (name, text) in small {
            self.file(root, &format!("{directory}/{name}"), text.trim_end())?;
        }
        Ok(())
    }

    fn file(&mut self, root: &Path, path: &str, text: &str) -> io::Result<()> {
        let text = format!("{text}\n");
        self.notes.files += 1;
        self.notes.file_bytes += text.len();
        fs::write(root.join(path), text)
    }

    fn state(mut self, root: &Path) -> io::Result<Notes> {
        let text = state::text(&mut self.random, self.resources, self.outputs)?;
        self.notes.state_bytes += text.len();
        let path = format!("{}/terraform.tfstate", self.stack.directory);
        fs::write(root.join(path), text)?;
        Ok(self.notes)
    }
}

/// The key and the name of each row of a block.
fn named(repeat: Repeat, name: &str) -> Vec<(Option<Value>, String)> {
    let row = |number: usize| match repeat {
        Repeat::Once => (None, name.to_owned()),
        Repeat::Count(_) => (Some(json!(number)), format!("{name}-{number}")),
        Repeat::Each(_) => {
            let key = KEYS[number];
            (Some(json!(key)), format!("{name}-{key}"))
        }
    };
    (0..repeat.rows()).map(row).collect()
}
