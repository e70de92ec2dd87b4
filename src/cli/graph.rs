//! The `graph` command, which draws the dependencies between stacks and the objects that several of
//! them manage.
//!
//! This module parses the options, loads the workspace and writes the result to standard output or
//! a file. `Graph` builds the graph and renders each format.

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::ValueEnum;
use gantrycd_base::text::count_noun;
use gantrycd_graph::{DEFAULT_DEPTH, DEFAULT_LINKS, Graph, GraphFormat, Selection, SelectionError};

use super::index::lookup::IndexLookup;

/// Arguments of `graph`.
#[derive(clap::Args)]
pub(super) struct GraphArgs {
    /// Directory to start from. The workspace root is the closest directory at or above it with a
    /// gantrycd.hcl, or else the Git root
    #[arg(default_value = ".")]
    path: PathBuf,
    /// The output format. Inferred from the extension of --output by default, falling back to `dot`
    #[arg(long, value_enum)]
    format: Option<GraphFormat>,
    /// Only show stacks whose names match, and their neighbors
    #[arg(long = "stack", value_name = "GLOB")]
    stacks: Vec<String>,
    /// Maximum number of hops from a stack selected with --stack
    #[arg(long, value_name = "HOPS", requires = "stacks", default_value_t = DEFAULT_DEPTH)]
    depth: usize,
    /// Only show dependencies and duplicates in this realm. Pass '' for objects without a realm
    #[arg(long)]
    realm: Option<String>,
    /// URL template for links to source files. {path} is the absolute path, {relative} is relative
    /// to the workspace root, and {line} and {column} start at 1
    #[arg(long, value_name = "TEMPLATE", default_value = DEFAULT_LINKS, value_parser = parse_links)]
    links: String,
    /// Include direct neighbors from other repositories, using the organization index
    #[arg(long)]
    index: bool,
    /// Write the graph to FILE
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl GraphArgs {
    fn format(&self) -> GraphFormat {
        let by_extension = || {
            let extension = self.output.as_ref()?.extension()?;
            GraphFormat::value_variants()
                .iter()
                .copied()
                .find(|format| extension.eq_ignore_ascii_case(format.extension()))
        };
        self.format
            .or_else(by_extension)
            .unwrap_or(GraphFormat::Dot)
    }
}

/// Validates the placeholders in a `--links` template, since an unknown one would break every link.
fn parse_links(text: &str) -> Result<String, String> {
    let opened = text.match_indices('{').map(|(at, _)| &text[at + 1..]);
    let names = opened.filter_map(|it| it.split_once('}')).map(|it| it.0);
    for name in names {
        if !matches!(name, "path" | "relative" | "line" | "column") {
            return Err(format!(
                "unknown placeholder {{{name}}}; expected {{path}}, {{relative}}, {{line}} or \
                 {{column}}"
            ));
        }
    }
    Ok(text.to_owned())
}

/// Draws the graph. Exits with 1 if `--stack` or `--realm` matches nothing.
pub(super) fn run(arguments: &GraphArgs) -> Result<ExitCode, String> {
    let realm = arguments.realm.as_deref();
    let mut selection =
        Selection::new(&arguments.stacks, arguments.depth, realm).map_err(|it| it.to_string())?;
    selection.has_neighbors = arguments.index;
    let index = arguments
        .index
        .then(|| IndexLookup::start(true))
        .transpose()?;
    let mut read = super::load_workspace(&arguments.path)?;
    if let Some(index) = index.flatten() {
        index.add_to(&mut read, |stack| !stack.origin.is_external())?;
    }
    super::warn_unreadable_states(&read.snapshot);
    let graph = match Graph::new(&read.snapshot, &selection) {
        Ok(graph) => graph,
        Err(error @ (SelectionError::NoStack(_) | SelectionError::NoRealm(_))) => {
            super::print_message(error);
            return Ok(ExitCode::from(1));
        }
        Err(error) => return Err(error.to_string()),
    };
    let write = |out: &mut dyn Write| graph.write(arguments.format(), &arguments.links, out);
    match &arguments.output {
        Some(file) => {
            let with_path = |error| format!("{}: {error}", file.display());
            gantrycd_base::files::write_with(file, write).map_err(with_path)?;
        }
        // JSON is by far the largest format, and is already escaped, so stream it.
        None if arguments.format() == GraphFormat::Json => super::print_with(write)?,
        None => super::print(&graph.render(arguments.format(), &arguments.links))?,
    }
    super::warn_of_missing_links(&read.snapshot);
    // The JSON output lists these references itself.
    if arguments.format() != GraphFormat::Json
        && let count @ 1.. = graph.unowned_readers().len()
    {
        super::print_message(format!(
            "note: the graph omits {} whose upstream stack wasn't found. Use `--format json` to \
             see why",
            count_noun(count, "remote state reference")
        ));
    }
    Ok(ExitCode::SUCCESS)
}
