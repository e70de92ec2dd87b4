#[cfg(unix)]
mod backend_copy;
