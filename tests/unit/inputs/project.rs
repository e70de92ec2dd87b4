mod discovery;
mod loading;
mod states;
mod variables;
