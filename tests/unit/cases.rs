mod case_files;
mod link_laws;
mod secret_laws;
mod verdict_laws;
