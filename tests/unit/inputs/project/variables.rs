mod input_sources;
