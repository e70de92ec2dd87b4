mod markdown;
mod missing_owner;
mod pipeline_log;
mod query;
mod related;
