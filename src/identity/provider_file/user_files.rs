//! Registers user-supplied provider files, the JSON files with which a workspace adds rules for
//! providers that aren't built in.
//!
//! The state and plan readers look up a type's rules without knowing which workspace they are
//! working for. The process therefore keeps one global list, and each workspace's
//! [registry](crate::IdentityRegistry) says which of the files apply to it. Rules borrow from the
//! file's text, so it is leaked rather than freed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};

use gantrycd_base::cache::Digest;
use parking_lot::{Mutex, RwLock};
use serde::Deserialize as _;

use crate::ProviderRules;
use crate::overlap::stable_hash;
use crate::tables::{TABLES, TypeTable};
use crate::template::ValueTemplate;

use super::{FileMistake, ProviderFile};

const MAX_BYTES: usize = 256 * 1024;

/// Every file version registered so far. If several define the same provider, the last one wins.
static FILES: RwLock<Vec<&UserFile>> = RwLock::new(Vec::new());

/// The length of [`FILES`], kept in an atomic so that the state reader doesn't take a lock for
/// every resource instance.
static COUNT: AtomicUsize = AtomicUsize::new(0);

/// One valid version of a user-supplied provider file.
pub struct UserFile {
    /// A hash of the file's JSON that doesn't depend on its formatting.
    pub(crate) digest: u64,
    pub(crate) table: TypeTable,
}

impl UserFile {
    /// Validates the contents of a workspace's provider files, and yields the first error in each,
    /// if any.
    pub fn find_mistakes<'a>(
        texts: impl Iterator<Item = &'a str>,
    ) -> impl Iterator<Item = Option<FileMistake>> {
        read_all(texts).map(Result::err)
    }

    /// Registers the valid files for the whole process, and returns their digests.
    pub fn add_all<'a>(texts: impl Iterator<Item = &'a str>) -> Vec<u64> {
        let valid = read_all(texts).flatten();
        valid
            .filter_map(|(file, digest)| Some(Self::add(file, digest)?.digest))
            .collect()
    }

    /// Registers a file, or reuses the one with the same digest, and gives it precedence over
    /// earlier versions. Returns `None` if the process has run out of table numbers, which leaves
    /// the file's rules unloaded.
    fn add(mut file: ProviderFile, digest: u64) -> Option<&'static Self> {
        let mut files = FILES.write();
        let added = match files.iter().position(|it| it.digest == digest) {
            Some(position) => files.remove(position),
            None => {
                let number = u16::try_from(TABLES.len() + files.len()).ok()?;
                let table = TypeTable::new(number, file.take_provider(), || file.into_types());
                Box::leak(Box::new(Self { digest, table }))
            }
        };
        files.push(added);
        COUNT.store(files.len(), Ordering::Release);
        Some(added)
    }

    pub(crate) fn provider(&self) -> &ProviderRules {
        self.table.provider
    }

    pub(crate) fn find(is_wanted: impl Fn(&ProviderRules) -> bool) -> Option<&'static Self> {
        FILES
            .read()
            .iter()
            .copied()
            .rfind(|it| is_wanted(it.provider()))
    }

    pub(crate) fn for_type(resource_type: &str) -> Option<&'static Self> {
        Self::find(|provider| provider.has_type(resource_type))
    }

    pub(crate) fn all() -> Vec<&'static Self> {
        FILES.read().clone()
    }

    /// Returns the number of file versions registered so far, which never decreases.
    pub fn count() -> usize {
        COUNT.load(Ordering::Acquire)
    }

    /// Returns a digest of all registered files and their table numbers, which are part of their
    /// rule IDs.
    pub fn digest_all() -> Digest {
        Digest::new(
            FILES
                .read()
                .iter()
                .map(|it| (it.digest, it.table.number))
                .collect::<Vec<_>>(),
        )
    }
}

fn read_all<'a>(
    texts: impl Iterator<Item = &'a str>,
) -> impl Iterator<Item = Result<(ProviderFile, u64), FileMistake>> {
    let mut names = BTreeSet::new();
    texts.map(move |text| {
        if text.len() > MAX_BYTES {
            let message = format!("The file is larger than {} KiB", MAX_BYTES / 1024);
            return Err(FileMistake::at_word(text, ("", message)));
        }
        let text = intern(text);
        let (file, digest) = read(text)?;
        let mut own = file.sources.iter().copied().chain([file.provider]);
        match own.find(|name| !names.insert(*name)) {
            Some(name) => Err(FileMistake::at_word(
                text,
                (
                    name,
                    "Another file already defines this provider".to_owned(),
                ),
            )),
            None => Ok((file, digest)),
        }
    })
}

fn read(text: &'static str) -> Result<(ProviderFile, u64), FileMistake> {
    let to_mistake = |error| FileMistake::from_json(text, &error);
    let json: serde_json::Value = serde_json::from_str(text).map_err(to_mistake)?;
    let digest = stable_hash(None, &[&json.to_string()]);
    if !text.contains('\\') {
        return check_file(text, serde_json::from_str(text), digest);
    }
    // A string with escapes can't be borrowed from the file, so deserialize from the decoded JSON
    // instead. That has no positions, so errors are located using a copy with the escapes masked.
    let decoded = ProviderFile::deserialize(intern_json(text, json));
    check_file(text, decoded, digest).map_err(|mistake| {
        let copy = intern(&mask_escapes(text));
        let located = check_file(copy, serde_json::from_str(copy), digest).err();
        let located = located.filter(|it| it.message == mistake.message);
        located.unwrap_or(mistake)
    })
}

fn check_file(
    text: &'static str,
    parsed: serde_json::Result<ProviderFile>,
    digest: u64,
) -> Result<(ProviderFile, u64), FileMistake> {
    let mut file = parsed.map_err(|error| FileMistake::from_json(text, &error))?;
    file.scopes
        .values_mut()
        .flatten()
        .for_each(ValueTemplate::hash_attributes);
    file.rules
        .iter_mut()
        .for_each(|rule| rule.restrict_to_file(digest));
    let verdict = file.check_limits_of_users().and_then(|()| file.check());
    verdict.map_err(|wrong| FileMistake::at_word(text, wrong))?;
    Ok((file, digest))
}

/// Replaces the first two bytes of each escape sequence in valid JSON with underscores, preserving
/// all offsets.
fn mask_escapes(text: &str) -> String {
    let mut masked = String::with_capacity(text.len());
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        if character == '\\' {
            characters.next();
            masked.push_str("__");
        } else {
            masked.push(character);
        }
    }
    masked
}

fn intern_json(text: &'static str, json: serde_json::Value) -> &'static serde_json::Value {
    static VALUES: Mutex<BTreeMap<&str, &serde_json::Value>> = Mutex::new(BTreeMap::new());
    let mut values = VALUES.lock();
    values
        .entry(text)
        .or_insert_with(|| Box::leak(Box::new(json)))
}

fn intern(text: &str) -> &'static str {
    static TEXTS: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut texts = TEXTS.lock();
    let interned = texts
        .get(text)
        .copied()
        .unwrap_or_else(|| text.to_owned().leak());
    texts.insert(interned);
    interned
}
