//! Writes the `moved` block that keeps the objects of a renamed resource or module call.
//!
//! A state can still have any earlier name, so each of them must lead to the current one.

use std::collections::BTreeMap;
use std::path::Path;

use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_checks::Edit;
use gantrycd_inputs::config::{BlockRef, ConfigFile, is_override};
use gantrycd_language::eval::Location;

use crate::ide::namespace::Namespace;

use super::Renamer;
use super::addresses::{AddressStep, WrittenMove};
use super::code_index::parent;
use super::refusal::{Obstacle, Outcome};

impl WrittenMove {
    /// Both steps, if the block only gives a resource or a call of its own module another name.
    fn as_rename(&self) -> Option<[&AddressStep; 2]> {
        let steps = [self.from.as_ref()?, self.to.as_ref()?];
        (self.is_in_module && steps.iter().all(|step| self.is_whole(step))).then_some(steps)
    }

    /// Whether the block moves all instances of a step, with all that they contain.
    fn is_whole(&self, step: &AddressStep) -> bool {
        step.is_last && !self.moves_instance
    }

    /// The steps of `from` and `to` that have this name.
    fn steps_named(&self, name: &str) -> [Option<&AddressStep>; 2] {
        [&self.from, &self.to].map(|step| step.as_ref().filter(|step| step.name == name))
    }
}

impl Renamer<'_> {
    pub(super) fn move_objects(&mut self) -> Outcome {
        self.find_calls()?;
        let moves = self.rename_in_addresses()?;
        let reversed = self.find_reversed_moves(&moves);
        self.update_earlier_names(&moves, &reversed)?;
        self.update_partial_moves(&moves)?;
        let own_moves = moves.iter().filter(|block| block.is_in_module);
        let has_moves = own_moves
            .flat_map(|it| it.steps_named(self.old))
            .any(|it| it.is_some());
        for at in self.nodes() {
            let is_reversed =
                reversed.contains_key(&*self.snapshot.module_node(at).module.directory);
            self.check_state(at, is_reversed, has_moves)?;
        }
        if *self.namespace == Namespace::Call {
            self.check_downloads()?;
        }
        let from = self.namespace.reference(self.old);
        let to = self.namespace.reference(self.new);
        let declarations = self.declarations.iter().filter(|declaration| {
            !is_override(file_name(&declaration.path))
                && !reversed.contains_key(parent(&declaration.path))
        });
        for declaration in declarations {
            let block = self
                .snapshot
                .block_at(declaration)
                .ok_or(Obstacle::Undeclared)?;
            self.edits.extend(insert_move(&block, &from, &to));
        }
        Ok(())
    }

    /// For each module in which the new name is an earlier one: the block that has replaced it.
    fn find_reversed_moves<'m>(
        &self,
        moves: &'m [WrittenMove],
    ) -> BTreeMap<&'m Path, [&'m AddressStep; 2]> {
        let renames = moves.iter().filter_map(WrittenMove::as_rename);
        let next: BTreeMap<_, _> = renames
            .clone()
            .map(|[from, to]| ((&from.directory, &from.name), to))
            .collect();
        let leads_to_old = |start| {
            let chain = std::iter::successors(Some(start), |it: &&AddressStep| {
                next.get(&(&it.directory, &it.name)).copied()
            });
            chain.take(next.len()).any(|step| step.name == self.old)
        };
        let reversed = renames.filter(|[from, to]| from.name == self.new && leads_to_old(*to));
        reversed
            .map(|steps| (&*steps[0].directory, steps))
            .collect()
    }

    /// Takes the new name out of its chain, and puts it at the end. Refuses any other use of it.
    fn update_earlier_names(
        &mut self,
        moves: &[WrittenMove],
        reversed: &BTreeMap<&Path, [&AddressStep; 2]>,
    ) -> Outcome {
        for block in moves {
            let [from, to] = block.steps_named(self.new);
            let Some(step) = from.or(to) else { continue };
            let in_use = || Obstacle::NameInUse.at(step.location.clone());
            let [_, successor] = reversed.get(&*step.directory).ok_or_else(in_use)?;
            match (from, block.as_rename()) {
                (Some(_), Some([from, to])) if to.name == successor.name => {
                    self.edits.push(Edit::new(from.location.clone(), self.old));
                    self.edits.push(Edit::new(to.location.clone(), self.new));
                }
                (Some(_), _) => return Err(in_use()),
                // Terraform refuses two blocks with the same target.
                (None, _) if block.is_whole(step) => {
                    self.edits
                        .push(Edit::new(step.location.clone(), &*successor.name));
                }
                (None, _) => {}
            }
        }
        Ok(())
    }

    /// Updates the `moved` blocks that do more than rename a block. A move into the old name stays,
    /// and runs before the new block. A move of a part out of it gets the new name, and runs after
    /// the new block.
    fn update_partial_moves(&mut self, moves: &[WrittenMove]) -> Outcome {
        let mut has_incoming = false;
        let mut outgoing = None;
        for block in moves.iter().filter(|block| block.as_rename().is_none()) {
            match block.steps_named(self.old) {
                [Some(from), to] => {
                    outgoing = outgoing.or(to.is_none().then(|| from.location.clone()));
                    let steps = to.into_iter().chain([from]);
                    self.edits
                        .extend(steps.map(|it| Edit::new(it.location.clone(), self.new)));
                }
                [None, to] => has_incoming |= to.is_some(),
            }
        }
        Obstacle::CrossingMoves.refuse_at(outgoing.filter(|_| has_incoming))
    }
}

/// Adds a `moved` block below the line on which a block ends.
fn insert_move(block: &BlockRef, from: &str, to: &str) -> Vec<Edit> {
    let file = &block.file;
    let end = block.block().span.range().end;
    if file.syntax().is_none() {
        return insert_json_move(file, from, to);
    }
    let text = file.source().text();
    let rest_of_line = text[end..].lines().next().unwrap_or_default();
    // Such a comment can go on in the next line.
    let end = if rest_of_line.contains("/*") {
        text.trim_end().len()
    } else {
        end + rest_of_line.len()
    };
    let moved = format!("\n\nmoved {{\n  from = {from}\n  to   = {to}\n}}");
    vec![insert(
        file,
        end,
        moved.replace('\n', file.source().line_ending()),
    )]
}

/// Extends the property `moved`, or adds it as the first one.
fn insert_json_move(file: &ConfigFile, from: &str, to: &str) -> Vec<Edit> {
    let text = file.source().text();
    let moved = format!(r#"{{"from": "{from}", "to": "{to}"}}"#);
    let Some(last) = file
        .blocks()
        .filter(|block| block.keyword == "moved")
        .last()
    else {
        let start = text.find('{').map_or(0, |brace| brace + 1);
        let indent = &text[start..text.len() - text[start..].trim_start().len()];
        return vec![insert(
            file,
            start,
            format!(r#"{indent}"moved": [{moved}],"#),
        )];
    };
    let value = text[last.header.range().end..].trim_start_matches(|it| !matches!(it, '[' | '{'));
    let start = text.len() - value.len();
    let end = last.span.range().end;
    if value.starts_with('[') {
        vec![insert(file, end, format!(", {moved}"))]
    } else {
        vec![
            insert(file, start, "[".to_owned()),
            insert(file, end, format!(", {moved}]")),
        ]
    }
}

fn insert(file: &ConfigFile, offset: usize, text: String) -> Edit {
    Edit::new(Location::new(&file.path, Span::empty_at(offset)), text)
}
