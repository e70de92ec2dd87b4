mod configured_ids;
