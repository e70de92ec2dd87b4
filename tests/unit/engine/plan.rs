mod evaluation;
mod model;
mod predict;
