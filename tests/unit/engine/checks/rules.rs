mod comments;
mod inputs;
mod stacks;
mod tags;
