//! Writes the `moved` block that stops Terraform from destroying and recreating a renamed resource
//! or module call, and keeps existing `moved` blocks consistent.
//!
//! A state may still use any earlier name, so every such name must lead to the current one.
//! Returning to an earlier name needs care: given a move from `a` to `b`, renaming `b` back to `a`
//! reverses that block, since adding another would create a cycle.

use std::collections::BTreeMap;
use std::path::Path;

use gantrycd_base::files::file_name;
use gantrycd_base::text::Span;
use gantrycd_checks::Edit;
use gantrycd_inputs::config::{BlockRef, ConfigFile, is_override};
use gantrycd_language::eval::Location;
use gantrycd_views::ide::Namespace;

use super::Renamer;
use super::addresses::{AddressStep, WrittenMove};
use super::code_index::parent;
use super::refusal::{Obstacle, Outcome};

impl WrittenMove {
    /// Returns the `from` and `to` steps if this block simply renames a whole resource or module
    /// call within its own module.
    fn as_rename(&self) -> Option<[&AddressStep; 2]> {
        let steps = [self.from.as_ref()?, self.to.as_ref()?];
        (self.is_in_module && steps.iter().all(|step| self.is_whole(step))).then_some(steps)
    }

    /// Whether the block moves all instances of `step`, including everything inside them.
    fn is_whole(&self, step: &AddressStep) -> bool {
        step.is_last && !self.moves_instance
    }

    /// Returns the `from` and `to` steps, each only if it is called `name`.
    fn steps_named(&self, name: &str) -> [Option<&AddressStep>; 2] {
        [&self.from, &self.to].map(|step| step.as_ref().filter(|step| step.name == name))
    }
}

impl Renamer<'_> {
    /// Updates the addresses that mention the renamed resource or module call, checks that moving
    /// it is safe in every stack, and inserts the `moved` block.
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
            self.check_downloaded_module_paths()?;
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

    /// Finds the modules in which the rename restores an earlier name. Maps each module's directory
    /// to the steps of the `moved` block that moved away from that name.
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

    /// When an earlier name is restored, removes it from its position in the chain of `moved`
    /// blocks and makes it the end of the chain. Refuses the rename if a `moved` block uses the new
    /// name in any other way.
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
                // Terraform rejects two `moved` blocks with the same target, so skip ahead to the
                // next name in the chain.
                (None, _) if block.is_whole(step) => {
                    self.edits
                        .push(Edit::new(step.location.clone(), &*successor.name));
                }
                (None, _) => {}
            }
        }
        Ok(())
    }

    /// Updates the `moved` blocks that aren't plain renames, such as those that move one instance.
    ///
    /// A move into the old name is left unchanged, so it runs before the new block. A move out of
    /// the old name is switched to the new name, so it runs afterward. Having moves both into and
    /// out of the name causes a refusal, because their order could change.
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

/// Builds the edits that add a `moved` block after the last line of `block`.
fn insert_move(block: &BlockRef, from: &str, to: &str) -> Vec<Edit> {
    let file = &block.file;
    let end = block.block().span.range().end;
    if file.syntax().is_none() {
        return insert_json_move(file, from, to);
    }
    let text = file.source().text();
    let rest_of_line = text[end..].lines().next().unwrap_or_default();
    // A `/*` comment may continue on the next line, so append to the end of the file instead.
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

/// Adds a move to a JSON file, either by extending its `moved` property or by inserting one as the
/// first property.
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
