//! Generates the files of a test case, before or after its change, by expanding the templates of a
//! grammar.
//!
//! The grammar consists of *slots*, which are decisions to make, each with alternative *parts*. For
//! example, the slot `route` decides how a value reaches an argument: its part `direct` has the
//! template `<it>`, and its part `local` refers to a local instead.
//!
//! Anything in angle brackets is a *call*, either of a built-in or of a slot. So `<route:name
//! "orders">` expands the template of one of `route`'s parts, with the built-in `<it>` standing for
//! `"orders"`. The *instance* after the colon tells this use of the slot from others.
//!
//! The [`Recipe`] holds the *choice* of a part for each use of a slot. `README.md` lists all the
//! calls.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::programs;
use gantrycd_support::random::Random;

use super::case::Files;
use super::grammar::Revision;
use super::recipe::Recipe;

pub struct Expansion {
    pub files: Files,
    /// The choices that these files depend on, named like `b/route:name`.
    pub used_choices: BTreeSet<String>,
}

/// Generates the files for `revision`. Any choice that the recipe hasn't made yet is added to it,
/// using a random part if `random` is given and the simplest part otherwise.
///
/// Returns `None` if the parts are incompatible, because one refers to a field (a named extra
/// template) that another lacks.
pub fn expand(
    recipe: &mut Recipe,
    revision: Revision,
    random: Option<&mut Random>,
) -> Option<Expansion> {
    let mut expander = Expander {
        recipe,
        random,
        blocks: BTreeMap::new(),
        used_choices: BTreeSet::new(),
    };
    let context = Context {
        revision,
        stack: "",
        file: "",
        choice: "",
        argument: "",
    };
    // `case` is the slot that every grammar starts from.
    expander.expand_call("case", context)?;
    let files = expander.blocks.into_iter();
    Some(Expansion {
        files: files.map(|(path, blocks)| (path, join(&blocks))).collect(),
        used_choices: expander.used_choices,
    })
}

struct Expander<'a> {
    recipe: &'a mut Recipe,
    random: Option<&'a mut Random>,
    /// The HCL blocks generated so far, keyed by file path.
    blocks: BTreeMap<String, Vec<String>>,
    used_choices: BTreeSet<String>,
}

/// Where a call is being expanded, which provides the values of `<stack>`, `<file>`, `<it>` and so
/// on.
#[derive(Clone, Copy)]
struct Context<'a> {
    revision: Revision,
    stack: &'a str,
    /// The path of the file that the text is being added to.
    file: &'a str,
    /// The use of a slot that is being expanded, as `STACK/SLOT:INSTANCE`.
    choice: &'a str,
    argument: &'a str,
}

impl Expander<'_> {
    /// Replaces every call in `text` with its expansion.
    fn expand_text(&mut self, mut text: &str, context: Context) -> Option<String> {
        let mut result = String::new();
        while let Some((start, rest)) = text.split_once('<') {
            let end = find_end_of_call(rest);
            result += start;
            result += &self.expand_call(&rest[..end], context)?;
            text = &rest[end + 1..];
        }
        Some(result + text)
    }

    /// Expands the text between `<` and `>`, which names either a built-in or a slot.
    fn expand_call(&mut self, call: &str, mut context: Context) -> Option<String> {
        let (name, argument) = call.split_once(' ').unwrap_or((call, ""));
        let is_after = context.revision == Revision::After;
        let text = match name {
            "it" => context.argument,
            "stack" => context.stack,
            "file" => context.file,
            "directory" => context.file.rsplit_once('/').unwrap().0,
            "instance" => context.choice.split_once(':').unwrap().1,
            // The pinned version of the program that the argument names.
            "version" => programs::version(argument),
            // A conditional call expands to its argument if its condition holds, and otherwise to
            // nothing. `if-edited` holds after the change, provided that the change picked a
            // different part for the current slot.
            "if-before" if is_after => "",
            "if-after" | "if-edited" if !is_after => "",
            "if-edited" if !self.recipe.edits.contains_key(context.choice) => "",
            "if-before" | "if-after" | "if-edited" => return self.expand_text(argument, context),
            // Expands the argument with the parts that were chosen before the change.
            "before" => {
                context.revision = Revision::Before;
                return self.expand_text(argument, context);
            }
            _ => {
                let argument = self.expand_text(argument, context)?;
                return self.expand_slot(name, &argument, context);
            }
        };
        Some(text.to_owned())
    }

    /// Expands a call of a slot, and adds any blocks that the chosen part needs to their files.
    ///
    /// `name` has the form `STACK/SLOT:INSTANCE.FIELD`, of which only the slot is required. The
    /// stack defaults to the caller's, and a field selects one of the part's extra templates.
    fn expand_slot(&mut self, name: &str, argument: &str, caller: Context) -> Option<String> {
        let (stack, name) = name.split_once('/').unwrap_or((caller.stack, name));
        let (name, field) = name.split_once('.').unwrap_or((name, ""));
        let choice = &format!("{stack}/{name}");
        let part = (self.recipe).choose(choice, caller.revision, self.random.as_deref_mut());
        self.used_choices.insert(choice.clone());
        let template = part.fields.get(field)?;
        let context = Context {
            stack,
            choice,
            argument,
            ..caller
        };
        for (path, text) in &template.files {
            let file = &self.expand_text(path, context)?;
            let block = self.expand_text(text, Context { file, ..context })?;
            let blocks = self.blocks.entry(file.clone()).or_default();
            // Two calls may need the same block, such as one data source.
            if !blocks.contains(&block) {
                blocks.push(block);
            }
        }
        self.expand_text(&template.text, context)
    }
}

/// Returns the offset of the `>` that closes a call, given the text after its `<`.
fn find_end_of_call(text: &str) -> usize {
    let mut depth = 0;
    for (offset, character) in text.char_indices() {
        match character {
            '<' => depth += 1,
            // The `=>` in a `for` expression doesn't close a call.
            '>' if text[..offset].ends_with('=') => {}
            '>' if depth == 0 => return offset,
            '>' => depth -= 1,
            _ => {}
        }
    }
    panic!("the call has no end: <{text}");
}

/// Joins blocks, without the empty lines that empty parts leave.
fn join(blocks: &[String]) -> String {
    let lines = blocks.iter().flat_map(|block| block.lines());
    let lines = lines.filter(|line| !line.trim().is_empty());
    lines.flat_map(|line| [line, "\n"]).collect()
}
