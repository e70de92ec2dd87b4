#[cfg(unix)]
mod disk;
mod layout;
mod manifest;
mod reload;
