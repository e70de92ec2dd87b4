//! Parses `azurerm.txt` and `google.txt`, which list small stacks and the edits to try on them.
//!
//! A file starts with `SHORT = LONG` abbreviations, a blank line and the provider block. Each stack
//! then has this form, which `README.md` describes in full:
//!
//! ```text
//! ## NAME
//! …the configuration…
//! #= cloud
//! …a JSON object with the attributes that the cloud would add to each resource…
//! #= edits
//! - old text
//! + its replacement
//!
//! @ text on an existing line
//! + a line to insert below it
//! ```

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use gantrycd_support::packed;
use serde_json::Value as Json;

/// The title of the edit that changes nothing.
pub const UNEDITED: &str = "unedited";

/// The parsed contents of `azurerm.txt` or `google.txt`.
pub struct Catalog {
    pub provider: &'static str,
    pub provider_block: String,
    pub stacks: Vec<Stack>,
    /// A hash of the file, used to detect an outdated recording.
    pub hash: String,
}

pub struct Stack {
    pub name: String,
    /// The attributes that the cloud would add or normalize, keyed by resource address.
    pub cloud: BTreeMap<String, Json>,
    /// The edits to try, starting with [`UNEDITED`].
    pub edits: Vec<Edit>,
}

pub struct Edit {
    /// The edit's lines joined into one, which identifies it in the recording.
    pub title: String,
    /// The stack's configuration after the edit.
    pub configuration: String,
}

impl Catalog {
    pub fn read(provider: &'static str) -> Self {
        let path = format!("tests/real/tools/provider/replacements/{provider}.txt");
        let file = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap();
        let (abbreviations, rest) = file.split_once("\n\n").unwrap();
        let text = abbreviations.lines().fold(rest.to_owned(), |text, line| {
            let (short, long) = line.split_once(" = ").unwrap();
            text.replace(short, long)
        });
        let mut sections = text.split("\n## ");
        Self {
            provider,
            provider_block: sections.next().unwrap().to_owned(),
            stacks: sections.map(Stack::parse).collect(),
            hash: packed::hash_input(&file),
        }
    }
}

impl Stack {
    fn parse(text: &str) -> Self {
        let (name, rest) = text.split_once('\n').unwrap();
        let (configuration, rest) = rest.split_once("#= cloud\n").unwrap();
        let (cloud, edits) = rest.split_once("#= edits\n").unwrap();
        let unedited = Edit {
            title: UNEDITED.to_owned(),
            configuration: configuration.to_owned(),
        };
        let edits = (edits.trim().split("\n\n")).map(|edit| Edit::apply(edit, configuration));
        Self {
            name: name.to_owned(),
            cloud: serde_json::from_str(cloud).unwrap(),
            edits: [unedited].into_iter().chain(edits).collect(),
        }
    }
}

impl Edit {
    /// Applies an edit to `configuration`. The `+` lines either replace the text after `-`, or are
    /// inserted below the line that contains the text after `@`.
    fn apply(edit: &str, configuration: &str) -> Self {
        let title = edit.split_whitespace().collect::<Vec<_>>().join(" ");
        let mut configuration = configuration.to_owned();
        let mut lines = edit.lines().peekable();
        while let Some(line) = lines.next() {
            let (sign, old) = line.split_once(' ').unwrap();
            let added = std::iter::from_fn(|| lines.next_if(|line| line.starts_with("+ ")));
            let new = added
                .map(|line| &line["+ ".len()..])
                .collect::<Vec<_>>()
                .join("\n");
            let count = configuration.matches(old).count();
            assert_eq!(count, 1, "the old text must occur once: {title}");
            let start = configuration.find(old).unwrap();
            match sign {
                "-" => configuration.replace_range(start..start + old.len(), &new),
                "@" => {
                    let end = start + configuration[start..].find('\n').unwrap();
                    configuration.insert_str(end, &format!("\n{new}"));
                }
                _ => panic!("invalid edit: {title}"),
            }
        }
        Self {
            title,
            configuration,
        }
    }
}
