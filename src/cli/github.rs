//! The `github` commands, which manage a repository's GitHub environments and variables from a
//! settings file, with a workflow modeled on Terraform's.
//!
//! `plan` shows how GitHub differs from the file, `apply` makes those changes after confirmation,
//! and `export` generates or updates the file from what is on GitHub. This module handles the
//! arguments, prompts and exit codes, while `SettingsPlan` does the comparison.

mod checkout;
mod output;

use std::io::{self, IsTerminal};
use std::process::ExitCode;

use gantrycd_github_sync::api::GithubClient;
use gantrycd_github_sync::kinds::{KindId, Prune};
use gantrycd_github_sync::plan::{self, SettingsPlan};
use gantrycd_inputs::github::file::{SettingsFile, SettingsFormat};
use gantrycd_views::report::OutputSyntax;

use super::messages::{print_error, print_rendered};
use super::{OutputFormat, print, print_json};
use checkout::Checkout;
use output::{PlanPrinter, change_line};

#[derive(clap::Args)]
pub(super) struct GithubArgs {
    /// The GitHub repository. Defaults to GITHUB_REPOSITORY, then to the Git remote `origin`
    #[arg(long, global = true, value_name = "OWNER/NAME")]
    repo: Option<String>,
    #[command(subcommand)]
    command: GithubCommand,
}

#[derive(clap::Subcommand)]
enum GithubCommand {
    /// Show how GitHub differs from the settings file. Exit code: 0 planned, 2 could not run
    Plan {
        #[command(flatten)]
        plan: GithubPlanArgs,
        /// Use Terraform's exit codes: 0 no changes, 1 could not run, 2 changes pending
        #[arg(long)]
        detailed_exitcode: bool,
    },
    /// Update GitHub to match the settings file. Exit code: 0 done, 1 a change failed or you
    /// declined, 2 could not run
    Apply {
        #[command(flatten)]
        plan: GithubPlanArgs,
        /// Apply the plan without asking for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Print the environments and variables on GitHub as a settings file
    Export(GithubExportArgs),
}

#[derive(clap::Args)]
struct GithubPlanArgs {
    /// Only include these kinds of settings. `variables` covers both repository and environment
    /// variables
    #[arg(long, value_enum, value_delimiter = ',', value_name = "KIND")]
    only: Vec<KindId>,
    /// Delete environments and variables that the file doesn't declare. If the file leaves out a
    /// whole list, such as an environment's variables, nothing is deleted from that list
    #[arg(long, conflicts_with = "no_prune")]
    prune: bool,
    /// Don't delete any environments or variables, even if the file sets `prune = true`
    #[arg(long)]
    no_prune: bool,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
}

#[derive(clap::Args)]
struct GithubExportArgs {
    /// The output format. An existing settings file keeps its current format
    #[arg(long, value_enum, default_value_t = SettingsFormat::Hcl)]
    format: SettingsFormat,
    /// Create or update the settings file, preserving its comments, order and formatting
    #[arg(long)]
    write: bool,
    /// Remove entries from the file if they don't exist on GitHub
    #[arg(long, requires = "write")]
    prune: bool,
}

pub(super) fn run(arguments: &GithubArgs) -> Result<ExitCode, String> {
    let checkout = Checkout::find(arguments.repo.as_deref());
    match &arguments.command {
        GithubCommand::Plan {
            plan,
            detailed_exitcode,
        } => match checkout.and_then(|checkout| print_plan(&checkout, plan)) {
            Ok(1..) if *detailed_exitcode => Ok(ExitCode::from(2)),
            Err(error) if *detailed_exitcode => {
                print_error(&error);
                Ok(ExitCode::FAILURE)
            }
            result => result.map(|_| ExitCode::SUCCESS),
        },
        GithubCommand::Apply { plan, yes } => {
            let checkout = checkout?;
            let file = checkout.require_settings()?;
            checkout.with_client(|client| apply(client, &file, plan, *yes))
        }
        GithubCommand::Export(arguments) => {
            export(&checkout?, arguments).map(|()| ExitCode::SUCCESS)
        }
    }
}

impl GithubPlanArgs {
    fn plan<'a>(
        &self,
        client: &GithubClient,
        file: &'a SettingsFile,
    ) -> Result<SettingsPlan<'a>, String> {
        let prune = match (self.prune, self.no_prune) {
            (true, _) => Prune::Always,
            (_, true) => Prune::Never,
            _ => Prune::AsDeclared,
        };
        SettingsPlan::new(client, &file.settings, &self.only, prune).map_err(String::from)
    }
}

/// Prints the plan and returns the number of changes in it.
fn print_plan(checkout: &Checkout, arguments: &GithubPlanArgs) -> Result<usize, String> {
    let file = &checkout.require_settings()?;
    checkout.with_client(|client| {
        let plan = &arguments.plan(client, file)?;
        let printer = PlanPrinter {
            repository: client.repository(),
            file,
            plan,
        };
        match arguments.format {
            OutputFormat::Text => print(&printer.plan_text())?,
            OutputFormat::Json => print_json(&printer.plan_json())?,
        }
        Ok(plan.changes.len())
    })
}

fn apply(
    client: &mut GithubClient,
    file: &SettingsFile,
    arguments: &GithubPlanArgs,
    is_confirmed: bool,
) -> Result<ExitCode, String> {
    let plan = &arguments.plan(client, file)?;
    client.expect_writes(plan.count_writes(client)?);
    let printer = PlanPrinter {
        repository: client.repository(),
        file,
        plan,
    };
    // Ignore errors while printing, so that they can't abort the apply halfway through.
    let show = |text: &str| match arguments.format {
        OutputFormat::Text => _ = print(text),
        OutputFormat::Json => print_rendered(text),
    };
    show(&printer.plan_text());
    let mut failure = None;
    if !plan.changes.is_empty() {
        if !is_confirmed && !ask_for_confirmation()? {
            show("Nothing was applied.\n");
            return Ok(ExitCode::FAILURE);
        }
        show("\n");
        failure = plan
            .apply(client, |change| show(&(change_line(change) + "\n")))
            .err();
        if let Some(failure) = &failure {
            print_rendered(&(printer.failure_text(failure) + "\n"));
        }
        show(&printer.outcome_text(failure.as_ref()));
    }
    if arguments.format == OutputFormat::Json {
        print_json(&printer.outcome_json(failure.as_ref()))?;
    }
    Ok(ExitCode::from(u8::from(failure.is_some())))
}

fn ask_for_confirmation() -> Result<bool, String> {
    if !io::stdin().is_terminal() {
        return Err(
            "there is no terminal to confirm the plan, so nothing was applied. Pass `--yes`."
                .into(),
        );
    }
    print_rendered("\nType `yes` to apply these changes: ");
    let mut answer = String::new();
    io::stdin()
        .read_line(&mut answer)
        .map_err(|error| error.to_string())?;
    Ok(answer.trim() == "yes")
}

fn export(checkout: &Checkout, arguments: &GithubExportArgs) -> Result<(), String> {
    let exported = checkout.with_client(|client| Ok(plan::export(client)?))?;
    let document = arguments.format.document(&exported);
    if !arguments.write {
        return super::print_as(OutputSyntax::Json, &document);
    }
    let Some(file) = checkout.read_settings()? else {
        let path = arguments.format.path();
        let created = checkout.create_file(path, &document);
        created.map_err(|error| format!("cannot create {path}: {error}"))?;
        return print(&format!("Created {path}.\n"));
    };
    let path = file.file.path.display();
    let text = file
        .updated_text(&exported, arguments.prune)
        .map_err(|error| {
            format!("cannot update {path}: {error}\n  = help: copy the output of `github export`")
        })?;
    if text == file.file.source().text() {
        return print(&format!("{path} is up to date.\n"));
    }
    let replaced = checkout.replace_file(&file.file, &text);
    replaced.map_err(|error| format!("cannot update {path}: {error}"))?;
    print(&format!("Updated {path}.\n"))
}
