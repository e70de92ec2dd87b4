//! Text-based helpers for searching a provider's Go source: they split a package into functions,
//! follow the calls between them, and extract names and string literals. The code is formatted by
//! `gofmt`, so none of this needs a parser.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex_lite::Regex;

/// A top-level Go function or method.
pub struct Function<'a> {
    pub file: &'a str,
    pub name: &'a str,
    pub is_method: bool,
    /// The source from after `func` up to the next function, including any declarations in between.
    pub text: &'a str,
}

/// The contents of the files in one directory, by file name.
pub type Files = BTreeMap<String, String>;

/// The files of one Go package, with its functions indexed by name.
pub struct GoPackage<'a> {
    pub files: &'a Files,
    functions: BTreeMap<&'a str, Vec<Function<'a>>>,
}

impl<'a> GoPackage<'a> {
    pub fn new(files: &'a Files) -> Self {
        let mut functions = BTreeMap::<_, Vec<_>>::new();
        for (file, text) in files {
            for text in text.split("\nfunc ").skip(1) {
                // A method starts with its receiver, as in `func (r Shop) Read()`.
                let receiver = text.strip_prefix('(').and_then(|it| it.split_once(") "));
                let signature = receiver.map_or(text, |(_, rest)| rest);
                let name = words(signature).next().unwrap_or_default();
                functions.entry(name).or_default().push(Function {
                    file,
                    name,
                    is_method: receiver.is_some(),
                    text,
                });
            }
        }
        Self { files, functions }
    }

    pub fn functions(&self) -> impl Iterator<Item = &Function<'a>> {
        self.functions.values().flatten()
    }

    /// Resolves a function or method name used in `file`. Many types in a package have methods with
    /// the same name, so a definition in another file is only used if it is unique.
    pub fn find(&self, name: &str, file: &str) -> Option<&Function<'a>> {
        let functions = self.functions.get(name)?;
        let local = functions.iter().find(|it| it.file == file);
        local.or(functions.first().filter(|_| functions.len() == 1))
    }

    /// Returns the source of every function that `code` mentions, directly or transitively,
    /// following only those that pass `is_wanted`.
    pub fn reach(
        &self,
        code: &'a str,
        file: &'a str,
        is_wanted: impl Fn(&Function) -> bool,
    ) -> Vec<&'a str> {
        let (mut texts, mut seen) = (Vec::new(), BTreeSet::new());
        let mut pending = vec![(code, file)];
        while let Some((code, file)) = pending.pop() {
            for function in words(code).filter_map(|word| self.find(word, file)) {
                if is_wanted(function) && seen.insert((function.file, function.name)) {
                    texts.push(function.text);
                    pending.push((function.text, function.file));
                }
            }
        }
        texts
    }
}

/// Splits code into identifiers and numbers.
pub fn words(code: &str) -> impl Iterator<Item = &str> {
    let words = code.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    words.filter(|word| !word.is_empty())
}

/// Returns the contents of the double-quoted string literals in `code`.
pub fn literals(code: &str) -> impl Iterator<Item = &str> {
    code.split('"').skip(1).step_by(2)
}

/// Returns each line that begins with `start` after its indentation, along with the lines that
/// continue its expression. For `Importer:`, that is the whole value of the struct field.
pub fn sections<'a>(code: &'a str, start: &str) -> Vec<&'a str> {
    let indentation = |line: &str| line.len() - line.trim_start_matches('\t').len();
    let mut sections = Vec::new();
    for (position, _) in code.match_indices(start) {
        let line_start = code[..position].trim_end_matches('\t').len();
        let (before, rest) = code.split_at(line_start);
        if before.ends_with('\n') {
            let mut lines = rest.split_inclusive('\n');
            let first = lines.next().unwrap_or_default();
            let inner = lines.take_while(|line| {
                // `}, ` closes a function literal, and further call arguments follow it.
                let is_continued = line.trim_start().starts_with("}, ");
                *line == "\n" || is_continued || indentation(line) > indentation(first)
            });
            sections.push(&rest[..first.len() + inner.map(str::len).sum::<usize>()]);
        }
    }
    sections
}

/// Turns `disk.0.size` into `disk.size`. Also drops `#` and `%`, which Terraform's plugin SDK uses
/// for the length of a list or map.
pub fn without_indexes(path: &str) -> String {
    let names = path.split('.');
    let names = names.filter(|name| name.starts_with(|it: char| it.is_ascii_alphabetic()));
    Vec::from_iter(names).join(".")
}

/// Replaces constants such as `names.AttrKMSKeyID` with their literals, such as `"kms_key_id"`.
/// `constants` comes from [`name_constants`].
pub fn inline_names(code: &str, constants: &BTreeMap<String, String>) -> String {
    let mut parts = code.split("names.Attr");
    let mut code = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let name = words(part).next().unwrap_or_default();
        code += constants.get(name).map_or(name, String::as_str);
        code += part.strip_prefix(name).unwrap_or(part);
    }
    code
}

/// Parses declarations such as `AttrKMSKeyID = "kms_key_id"` into a map from the name after `Attr`
/// to the quoted literal.
pub fn name_constants(code: &str) -> BTreeMap<String, String> {
    static CONSTANT: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"\bAttr(\w+) += ("\w+")"#).unwrap());
    let constants = CONSTANT.captures_iter(code);
    BTreeMap::from_iter(constants.map(|it| (it[1].to_owned(), it[2].to_owned())))
}
