mod formats;
mod outputs;
