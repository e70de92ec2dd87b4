mod external;
mod same_state;
