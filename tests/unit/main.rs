mod cases;
mod engine;
mod identity;
mod inputs;
mod network;
mod views;
