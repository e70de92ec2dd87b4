//! Tests that the provider tables in `src/identity` only name resource types and attributes that
//! exist in the real providers' schemas.
//!
//! Normally, the tables are compared with the records in `tests/data/schemas`, so no providers are
//! needed. When `.ci/update-provider-tables` sets `GANTRYCD_SCHEMAS`, the test first uses the real
//! schemas to regenerate those records and the generated tables, such as `tags.json`.

mod computed;
mod readers;
mod sensitive;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_identity::internals::schema_names;
use gantrycd_identity::{ProviderRules, TagScheme};
use jiff::Timestamp;
use serde::Deserialize as _;
use serde_json::{Value as Json, json};

use super::PrintedResource;

const RECORDS: &str = "tests/data/schemas";

/// Attribute names by block, where a block is `TYPE` for a resource or `data.TYPE` for a data
/// source.
#[derive(Default)]
struct BlockAttributes(BTreeMap<String, BTreeSet<String>>);

impl BlockAttributes {
    fn add<'a>(&mut self, block: &str, names: impl IntoIterator<Item = &'a str>) {
        let known = self.0.entry(block.to_owned()).or_default();
        known.extend(names.into_iter().map(str::to_owned));
    }

    /// Parses lines of the form `BLOCK ATTRIBUTE…`, skipping `#` comments.
    fn parse(text: &str) -> Self {
        let mut blocks = Self::default();
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let mut words = line.split_whitespace();
            if let Some(block) = words.next() {
                blocks.add(block, words);
            }
        }
        blocks
    }

    fn print(&self) -> String {
        let lines = self.0.iter().map(|(block, names)| {
            let words = [block].into_iter().chain(names).map(String::as_str);
            words.into_iter().collect::<Vec<_>>().join(" ") + "\n"
        });
        lines.collect()
    }

    /// Flattens the map into one string per block (`BLOCK`) and per attribute (`BLOCK ATTRIBUTE`).
    fn facts(&self) -> BTreeSet<String> {
        let attributes = self
            .0
            .iter()
            .flat_map(|(block, names)| names.iter().map(move |name| format!("{block} {name}")));
        attributes.chain(self.0.keys().cloned()).collect()
    }
}

/// The output of `providers schema -json` for one provider.
struct RealSchema {
    version: String,
    schema: Json,
}

impl RealSchema {
    /// Reads each provider's schema from the directory in `GANTRYCD_SCHEMAS`. Returns an empty map
    /// if the variable isn't set.
    fn read_all() -> BTreeMap<String, Self> {
        let Some(directory) = std::env::var_os("GANTRYCD_SCHEMAS").map(PathBuf::from) else {
            return BTreeMap::new();
        };
        let versions = read_json(&directory.join("versions.json"));
        let mut printed = read_json(&directory.join("schemas.json"));
        let schemas = printed["provider_schemas"].as_object_mut().unwrap();
        let schemas = schemas.iter_mut().map(|(source, schema)| {
            let version = text(&versions["provider_selections"][source]).to_owned();
            let name = source.rsplit('/').next().unwrap();
            let schema = schema.take();
            (name.to_owned(), Self { version, schema })
        });
        schemas.collect()
    }

    /// Returns the blocks and attributes in `named` that exist in this schema.
    fn confirm(&self, named: &BlockAttributes) -> BlockAttributes {
        let mut existing = BlockAttributes::default();
        for (block, names) in &named.0 {
            let schema = match block.strip_prefix("data.") {
                Some(name) => &self.schema["data_source_schemas"][name],
                None => &self.schema["resource_schemas"][block],
            };
            if !schema.is_null() {
                let names = names.iter().map(String::as_str);
                existing.add(block, names.filter(|name| has_path(&schema["block"], name)));
            }
        }
        existing
    }

    /// Builds the `tags.json` entry for each resource type.
    fn tag_rows(&self, provider: &str) -> BTreeMap<&str, Json> {
        let rows = entries(&self.schema["resource_schemas"]).map(|(name, printed)| {
            let printed = PrintedResource::deserialize(printed).unwrap();
            let schema = printed.type_schema(TagScheme::for_type(name));
            let row = match provider {
                "aws" => json!({ "arn": schema.arn, "tags": schema.tags }),
                _ => json!({ "tags": schema.tags }),
            };
            (name, row)
        });
        rows.collect()
    }

    /// Rewrites the provider's `tags.json`. If the table came from a newer provider version, prints
    /// the differences instead, so that newer types aren't lost.
    fn update_tags(&self, provider: &str) {
        let old = read_table(provider, "tags");
        let rows = self.tag_rows(provider);
        let old_version = text(&old["version"]);
        if parse_version(&self.version) < parse_version(old_version) {
            let version = &self.version;
            let count = rows.len();
            println!(
                "{provider}/tags.json stays at {old_version}. Of {count} types in {version}, these \
                 differ:"
            );
            for (name, row) in rows {
                let kept = &old["resources"][name];
                if *kept != row {
                    println!("  {name}: {row}, in the table {kept}");
                }
            }
            return;
        }
        let today = Timestamp::now().strftime("%F");
        let rows = rows.iter().map(|(name, row)| format!("\"{name}\":{row}"));
        let mut table = format!(
            "{{\"provider\":{},\"version\":\"{}\",\"observed\":\"{today}\",\n\"resources\":{{\n{}\n\
             }}",
            old["provider"],
            self.version,
            Vec::from_iter(rows).join(",\n")
        );
        // Keep the existing list, because schemas don't say whether a data source populates its
        // `tags`.
        if let Some(names) = old["data_sources_with_tags"].as_array() {
            let names = names
                .iter()
                .map(Json::to_string)
                .collect::<Vec<_>>()
                .join(",\n");
            table += &format!(",\n\"data_sources_with_tags\":[\n{names}\n]");
        }
        fs::write(table_path(provider, "tags"), table + "}\n").unwrap();
        println!("{provider}/tags.json is written for {}", self.version);
    }
}

/// Whether a block's schema contains a path such as `name` or `outer.inner`, where `outer` is a
/// nested block or an attribute that holds objects.
fn has_path(block: &Json, path: &str) -> bool {
    let (name, rest) = path.split_once('.').unwrap_or((path, ""));
    let attribute = &block["attributes"][name];
    let nested = &block["block_types"][name];
    if rest.is_empty() {
        return !attribute.is_null() || !nested.is_null();
    }
    has_path(&nested["block"], rest)
        || has_path(&attribute["nested_type"], rest)
        || type_has_path(&attribute["type"], rest)
}

/// Whether a schema type has an attribute at `path`. A type is a name such as `"string"`,
/// `["object", ATTRIBUTES]`, or a collection such as `["set", TYPE]`.
fn type_has_path(value_type: &Json, path: &str) -> bool {
    let (name, rest) = path.split_once('.').unwrap_or((path, ""));
    match value_type[0].as_str() {
        Some("object") if rest.is_empty() => !value_type[1][name].is_null(),
        Some("object") => type_has_path(&value_type[1][name], rest),
        Some(_) => type_has_path(&value_type[1], path),
        None => *value_type == "dynamic",
    }
}

/// Collects all blocks and attributes that a provider's tables refer to.
fn named_attributes(provider: &str) -> BlockAttributes {
    let mut named = BlockAttributes::default();
    for (block, names) in schema_names(provider) {
        named.add(&block, names.iter().map(String::as_str));
    }
    for name in texts(&read_table(provider, "tags")["data_sources_with_tags"]) {
        named.add(&format!("data.{name}"), ["arn", "tags"]);
    }
    named
}

fn in_repository(path: &str) -> PathBuf {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../..")).join(path)
}

fn table_path(provider: &str, table: &str) -> PathBuf {
    in_repository(&format!("src/identity/{provider}/{table}.json"))
}

/// Reads a table such as `tags.json`, or returns null if the provider doesn't have it.
fn read_table(provider: &str, table: &str) -> Json {
    let path = Some(table_path(provider, table)).filter(|path| path.exists());
    path.map_or(Json::Null, |path| read_json(&path))
}

fn read_json(path: &Path) -> Json {
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

fn entries(object: &Json) -> impl Iterator<Item = (&str, &Json)> {
    let entries = object.as_object().into_iter().flatten();
    entries.map(|(name, value)| (&**name, value))
}

fn texts(list: &Json) -> impl Iterator<Item = &str> {
    list.as_array().into_iter().flatten().map(text)
}

fn text(value: &Json) -> &str {
    value.as_str().unwrap()
}

fn parse_version(version: &str) -> Vec<u32> {
    version.split('.').map_while(|it| it.parse().ok()).collect()
}

#[test]
fn the_tables_name_only_attributes_of_the_real_schemas() {
    let schemas = RealSchema::read_all();
    if !schemas.is_empty() {
        sensitive::extend_table(&schemas);
    }
    let read = |name: &str| fs::read_to_string(in_repository(&format!("{RECORDS}/{name}.txt")));
    let unconfirmed = BlockAttributes::parse(&read("unconfirmed").unwrap()).facts();
    let mut missing = BTreeSet::new();
    for rules in ProviderRules::built_in() {
        let provider = rules.name;
        let named = named_attributes(provider);
        if let Some(schema) = schemas.get(provider) {
            if rules.tags.is_some() {
                schema.update_tags(provider);
                computed::write_table(provider, schema);
            }
            let header = format!("# Recorded from {provider} {}.\n", schema.version);
            let path = in_repository(&format!("{RECORDS}/{provider}.txt"));
            fs::write(path, header + &schema.confirm(&named).print()).unwrap();
        }
        let mut recorded = BlockAttributes::parse(&read(provider).unwrap_or_default());
        // These tables list the resource types of two real provider versions, so only attributes
        // need a record.
        for (table, key) in [("tags", "resources"), ("replaces", "types")] {
            for (name, _) in entries(&read_table(provider, table)[key]) {
                recorded.add(name, []);
            }
        }
        missing.extend(&named.facts() - &recorded.facts());
    }
    let unexpected = (&missing - &unconfirmed)
        .into_iter()
        .collect::<Vec<_>>()
        .join("\n");
    assert!(
        unexpected.is_empty(),
        "no recorded schema has these: correct the table, or run .ci/update-provider-tables\n\
         {unexpected}"
    );
    let listed = unconfirmed.iter().filter(|fact| fact.contains(' '));
    let outdated: Vec<_> = listed.filter(|fact| !missing.contains(*fact)).collect();
    assert!(
        outdated.is_empty(),
        "remove from {RECORDS}/unconfirmed.txt: {outdated:?}"
    );
}

#[test]
fn a_path_leads_through_blocks_and_objects() {
    let block = json!({
        "attributes": {
            "name": { "type": "string" },
            "route": { "type": ["set", ["object", { "cidr": "string" }]] },
            "rule": { "nested_type": { "attributes": { "port": { "type": "number" } } } },
        },
        "block_types": { "condition": { "block": { "attributes": { "title": {} } } } },
    });
    for path in [
        "name",
        "route.cidr",
        "rule.port",
        "condition",
        "condition.title",
    ] {
        assert!(has_path(&block, path), "{path}");
    }
    for path in [
        "nmae",
        "name.a",
        "route.port",
        "rule.cidr",
        "condition.name",
    ] {
        assert!(!has_path(&block, path), "{path}");
    }
}
