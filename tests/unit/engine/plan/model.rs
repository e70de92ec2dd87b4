mod footprint;
mod query_cache;
mod reason;
mod search_index;
mod stack;
