mod analysis_limit;
mod github_settings;
mod hidden_settings;
mod syntax;
mod unreadable_file;
mod unreadable_state;
mod workspace_file;
