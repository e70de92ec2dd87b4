mod coverage;
mod outputs;
mod uses;
