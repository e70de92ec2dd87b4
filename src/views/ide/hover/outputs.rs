//! Builds the hovers at both ends of an output that is shared between stacks.
//!
//! An `output` block shows its value and the stacks that read it. At the other end, a reference
//! such as `data.terraform_remote_state.network.outputs.vpc_id`, or a Terragrunt `dependency`
//! block, links to the upstream stack (the *owner*) and describes its outputs.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::text::{join_names, shorten};
use gantrycd_identity::output_address;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{StackId, StateAddress};
use gantrycd_language::syntax::{Body, SyntaxPath};

use crate::ide::output_readers::find_reads;
use crate::ide::remote_output::reads_at;
use crate::report::markdown::{code, prose};

use super::names::join_paragraphs;
use super::{Hover, HoverPrinter, stack_phrase};

/// The length, in characters, at which an output's description is truncated.
const MAX_DESCRIPTION: usize = 300;

impl HoverPrinter<'_> {
    /// Describes an `output` block: which stacks read it, and its value. `body` is the body of the
    /// file that contains the block.
    pub(super) fn output(
        &self,
        file: &ConfigFile,
        body: &Body,
        block: &BlockHeader,
    ) -> Option<String> {
        let name = block.label()?;
        let value = body.argument_paths().into_iter().find(|path| {
            path.attribute.name.text == "value" && block.span.contains(path.attribute.name.span)
        });
        let value = value.and_then(|it| self.module_value(file, &output_address(name), &it));
        let readers: BTreeMap<_, _> = find_reads(self.snapshot, file, name)
            .into_iter()
            .rev()
            .collect();
        let links = readers.into_iter().map(|(stack, read)| {
            self.markdown_link(stack_phrase(stack.name()), Some(read.location))
        });
        let readers = (links.len() > 0).then(|| format!("Read by {}", join_names(links, ", ")));
        join_paragraphs([readers, self.elsewhere(file, block), value])
    }

    /// Builds the hover for a reference to another stack's output, if the cursor is on the output's
    /// name or on the `outputs` before it.
    pub(super) fn output_read(
        &self,
        file: &ConfigFile,
        path: &SyntaxPath,
        offset: u32,
    ) -> Option<Hover> {
        // Finding output references requires planning every stack that uses the file, which isn't
        // worth it for a short reference such as `var.NAME`.
        let names = path.reference_names().filter(|names| names.len() <= 2);
        if names.is_some() || !path.expression.span.touches(offset) {
            return None;
        }
        let mut reads = reads_at(self.snapshot, file, offset);
        reads.retain(|read| offset + "outputs.".len() as u32 >= read.location.span.start);
        let outputs: BTreeSet<_> = reads
            .iter()
            .flat_map(|read| {
                self.snapshot
                    .state_owners(&read.state)
                    .iter()
                    .map(|owner| (*owner, &*read.name))
            })
            .collect();
        let paragraphs = outputs.iter().map(|&(owner, name)| {
            let owner_link = self.stack_link(owner.into());
            self.describe_output(owner, name, &format!(" in {owner_link}"))
        });
        (!outputs.is_empty()).then(|| Hover {
            markdown: join_names(paragraphs, "\n\n"),
            span: reads[0].reference,
        })
    }

    /// Describes the Terragrunt units that a `dependency` block points to, and the outputs that are
    /// read from them.
    pub(super) fn dependency(&self, file: &ConfigFile, label: &str) -> Option<String> {
        let mut owners: BTreeMap<StackId, BTreeSet<&str>> = BTreeMap::new();
        for (_, unit) in self.snapshot.units_reading(&file.path) {
            for dependency in unit
                .dependencies
                .iter()
                .filter(|it| it.name.as_deref() == Some(label))
            {
                let reads = unit
                    .output_reads
                    .iter()
                    .filter(|it| it.directory == dependency.directory);
                for owner in self
                    .snapshot
                    .state_owners(&StateAddress::Unit(dependency.directory.to_path_buf()))
                {
                    owners
                        .entry(*owner)
                        .or_default()
                        .extend(reads.clone().map(|it| &*it.output.text));
                }
            }
        }
        let paragraphs = owners.iter().map(|(&owner, names)| {
            let outputs = names
                .iter()
                .map(|name| self.describe_output(owner, name, ""));
            let text = format!(
                "Depends on {}  \n{}",
                self.stack_link(owner.into()),
                join_names(outputs, "  \n")
            );
            text.trim_end().to_owned()
        });
        (!owners.is_empty()).then(|| join_names(paragraphs, "\n\n"))
    }

    /// Describes an output of stack `owner`: its name and its description. `suffix` is inserted
    /// after the name.
    fn describe_output(&self, owner: StackId, name: &str, suffix: &str) -> String {
        let stack = self.snapshot.stacks.lazy(owner);
        let block = stack.module().and_then(|module| module.outputs.get(name));
        let link = self.markdown_link(code(name), block.map(|it| it.base().header_location()));
        let mut text = format!("Output {link}{suffix}");
        if let Some(description) = block.and_then(|block| block.attribute("description"))
            && let Some((description, _)) = description.value.literal()
        {
            let line = description.split_whitespace().collect::<Vec<_>>().join(" ");
            text += &format!(": {}", prose(&shorten(&line, MAX_DESCRIPTION)));
        }
        text
    }
}
