mod analysis;
mod checks;
mod claims;
mod plan;
