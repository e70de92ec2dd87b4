mod answers;
mod footprint;
mod reason;
mod search_index;
mod stack;
