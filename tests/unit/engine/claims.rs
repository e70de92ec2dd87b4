mod index;
mod short_ids;
mod state_owners;
mod table;
