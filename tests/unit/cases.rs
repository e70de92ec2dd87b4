mod case_files;
mod limit_law;
mod link_laws;
mod secret_laws;
mod verdict_laws;
