mod inputs;
mod workflows;
