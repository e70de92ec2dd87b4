//! The `check --report FORMAT=FILE` option, which writes an additional report to a file.
//!
//! This lets a single run produce several formats, such as text for the log and SARIF for code
//! scanning. That matters for a plan piped to standard input, which can only be read once.

use std::path::PathBuf;
use std::str::FromStr;

use clap::ValueEnum;

use super::{CheckFormat, CheckReport, OutputOptions};

#[derive(Clone)]
pub(crate) struct ReportFile {
    format: CheckFormat,
    path: PathBuf,
}

impl FromStr for ReportFile {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (format, path) = text
            .split_once('=')
            .filter(|(_, path)| !path.is_empty())
            .ok_or("expected FORMAT=FILE, as in `--report sarif=gantrycd.sarif`")?;
        let format = CheckFormat::from_str(format, false).map_err(|_| {
            let formats: Vec<_> = CheckFormat::value_variants()
                .iter()
                .filter_map(ValueEnum::to_possible_value)
                .collect();
            let names: Vec<_> = formats.iter().map(|format| format.get_name()).collect();
            format!("unknown format; use one of {}", names.join(", "))
        })?;
        let path = path.into();
        Ok(Self { format, path })
    }
}

impl ReportFile {
    /// Renders the report and writes it to the file.
    ///
    /// # Errors
    /// Fails if the report can't be rendered or written. An existing file is then left unchanged.
    pub(crate) fn write(
        &self,
        report: &CheckReport,
        options: &OutputOptions,
    ) -> Result<(), String> {
        let options = OutputOptions {
            format: self.format,
            is_quiet: false,
            is_colored: false,
            ..*options
        };
        let text = super::render(report, &options)?;
        gantrycd_base::files::write(&self.path, text.as_bytes())
            .map_err(|error| format!("cannot write the report {}: {error}", self.path.display()))
    }
}
