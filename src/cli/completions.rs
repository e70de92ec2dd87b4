//! The `completions` command, which generates a shell completion script from the clap definitions.

use std::process::ExitCode;

use clap::CommandFactory;
use clap_complete::Shell;

/// Arguments of `completions`.
#[derive(clap::Args)]
pub(super) struct CompletionsArgs {
    /// The shell to generate completions for
    shell: Shell,
}

pub(super) fn run(arguments: &CompletionsArgs) -> Result<ExitCode, String> {
    let mut command = super::CliArgs::command();
    let name = command.get_name().to_owned();
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut command, name, &mut script);
    // In its Bash script, clap_complete 4.6 encodes the hyphen in `gantrycd-ls` in two different
    // ways, which breaks option completion.
    let script = String::from_utf8_lossy(&script).replace("gantrycd__subcmd__ls", "gantrycd__ls");
    super::print_verbatim(&script)?;
    Ok(ExitCode::SUCCESS)
}
