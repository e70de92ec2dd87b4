mod first_stacks;
mod layout;
mod manifest;
