mod harm;
mod snapshot;
