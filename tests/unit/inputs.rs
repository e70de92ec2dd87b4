mod config;
mod github;
mod packages;
mod project;
mod published;
mod settings;
mod state;
mod terragrunt;
