//! Builds the hover for a name in the code, by working out what it refers to.
//!
//! A reference such as `aws_s3_bucket.logs.arn` shows the same hover as the resource's block. A
//! module call lists the objects that it manages. Variables, locals and outputs are handed off to
//! the sibling modules `values` and `outputs`.

use gantrycd_base::text::Span;
use gantrycd_identity::Mode;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::is_module_file;
use gantrycd_language::syntax::{Body, SyntaxPath};

use super::budget::fit;
use super::instance_list::list_instances;
use super::units::has_claim;
use crate::ide::file_syntax::{ArgumentKind, read_body};
use crate::ide::namespace::Namespace;
use crate::report::{BlockObjects, used_by_rows};

use super::{Hover, HoverPrinter};

impl HoverPrinter<'_> {
    pub(super) fn name(&self, file: &ConfigFile, offset: u32) -> Option<Hover> {
        let body = read_body(file);
        self.header(file, &body, offset).or_else(|| {
            let path = body.path_at(offset)?;
            (self.output_read(file, &path, offset))
                .or_else(|| self.reference(file, &path, offset))
                .or_else(|| self.value(file, &path, offset))
        })
    }

    /// Like [`Self::name`], but limited to cases that don't require planning: variables, locals,
    /// `each`, `count` and argument names.
    pub(super) fn plain_value(&self, file: &ConfigFile, offset: u32) -> Option<Hover> {
        let body = read_body(file);
        let block = file.block_at(offset)?;
        if block.keyword == "variable" && block.header.touches(offset) {
            return self.header(file, &body, offset);
        }
        let path = body.path_at(offset)?;
        let is_plain = match path.reference_names().as_deref() {
            _ if !path.expression.span.touches(offset) => true,
            Some([("var" | "local" | "each" | "count", _), names @ ..]) => {
                // A longer reference such as `local.network.vpc_id` may select another stack's
                // output.
                let mut stacks = self.snapshot.stacks_of(file).into_iter();
                names.len() == 1
                    || !stacks.any(|id| self.snapshot.stacks.lazy(id).has_state_readers())
            }
            _ => false,
        };
        is_plain.then(|| self.value(file, &path, offset))?
    }

    fn header(&self, file: &ConfigFile, body: &Body, offset: u32) -> Option<Hover> {
        let block = file
            .block_at(offset)
            .filter(|it| it.header.touches(offset))?;
        let markdown = match (block.keyword, block.label()?) {
            ("dependency", label) => self.dependency(file, label),
            _ if !is_module_file(&file.path) => None,
            ("variable", name) => self.variable(file, name),
            ("module", name) => self.module_call(file, name),
            ("output", _) => self.output(file, body, &block),
            _ => None,
        }?;
        Some(Hover {
            markdown,
            span: block.header,
        })
    }

    /// Builds the hover for a reference to a resource, data source, module call or Terragrunt
    /// dependency.
    fn reference(&self, file: &ConfigFile, path: &SyntaxPath, offset: u32) -> Option<Hover> {
        if ArgumentKind::at(path) == ArgumentKind::Names {
            return None;
        }
        let names = path.reference_names()?;
        let span = Span::from(names[0].1.start..names.last()?.1.end);
        if !span.touches(offset) {
            return None;
        }
        let (namespace, (name, name_span)) = Namespace::split_reference(&names)?;
        let markdown = match &namespace {
            Namespace::Resource(root) if root == "dependency" => self.dependency(file, name),
            _ if !is_module_file(&file.path) => None,
            Namespace::Call if offset <= name_span.end => self.module_call(file, name),
            Namespace::Resource(kind) => {
                self.referenced_resource(file, (Mode::Managed, kind, name))
            }
            Namespace::Data(kind) => self.referenced_resource(file, (Mode::Data, kind, name)),
            _ => None,
        }?;
        Some(Hover { markdown, span })
    }

    fn referenced_resource(
        &self,
        file: &ConfigFile,
        (mode, kind, name): (Mode, &str, &str),
    ) -> Option<String> {
        let node = self
            .snapshot
            .module_node(*self.snapshot.nodes_of_file(file).first()?);
        let block = node.module.resource(mode, kind, name)?.base();
        self.resource(&block.file, &block.block())
    }

    /// Describes the objects that a module call manages.
    fn module_call(&self, file: &ConfigFile, name: &str) -> Option<String> {
        let objects = BlockObjects::for_call(self.snapshot, file, name);
        self.describe_objects(&objects)
    }

    /// Describes the objects of a module call or Terragrunt unit. Lists the resource instances that
    /// have an identity, and then the relationships of all `objects`, matching the counts in the
    /// code lenses.
    pub(super) fn describe_objects(&self, objects: &BlockObjects) -> Option<String> {
        let mut known = objects.rows.clone();
        known.retain(|row| has_claim(self.snapshot.row(*row)));
        let mut related = objects.related(self.snapshot);
        related.extend(used_by_rows(self.snapshot, &objects.rows));
        let instances = self.describe_rows(&known);
        let omitted = known.len() - instances.len();
        fit(self.hints.diagnostic_height, |shown| {
            let lines = self.describe_related(&objects.rows, &related, shown);
            join_paragraphs([
                (!known.is_empty())
                    .then(|| list_instances(self.snapshot, (&instances, Some(omitted)), shown)),
                (!lines.is_empty()).then(|| lines.join("  \n")),
            ])
        })
    }
}

/// Joins the paragraphs that are present with blank lines, or returns `None` if there are none.
pub(super) fn join_paragraphs(
    paragraphs: impl IntoIterator<Item = Option<String>>,
) -> Option<String> {
    paragraphs
        .into_iter()
        .flatten()
        .reduce(|text, next| text + "\n\n" + &next)
}
