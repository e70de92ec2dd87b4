mod config;
mod github;
mod project;
mod settings;
mod state;
mod terragrunt;
