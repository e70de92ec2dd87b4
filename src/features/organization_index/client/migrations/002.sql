update gantrycd_index.version set version = 2;

create index stack_by_state on gantrycd_index.stack (state_key);
create index resource_index_backend on gantrycd_index.resource_index (stack_id, identity_key)
  where type = 'terraform_remote_state';

-- Each stack with the key of its backend address, which is null if the address is unknown.
create view gantrycd_index.located_stack as
select s.*, b.identity_key as backend_key
from gantrycd_index.stack s
left join gantrycd_index.resource_index b on b.stack_id = s.id and b.type = 'terraform_remote_state';

-- Leaves out the old names of a state. A copy of a state keeps the lineage, so the address must be
-- equal too.
create view gantrycd_index.current_stack as
select * from gantrycd_index.located_stack s
where not exists (
  select 1 from gantrycd_index.located_stack n
  where n.state_key = s.state_key and n.backend_key = s.backend_key and n.instance = s.instance
    and n.serial > s.serial
);

-- Shows a reader whether its copy of a state is outdated.
create view gantrycd_index.visible_state as
select stack_key, state_key, backend_key, serial from gantrycd_index.located_stack;

-- A publication is as old as the state that it was made from.
create or replace view gantrycd_index.visible_resource as
select e.identity_key, e.is_lookup, e.details, s.stack_key, s.state_key,
  least(s.published_at, s.read_at) as published_at, r.contact,
  case when not r.hidden then r.name end as repository,
  case when not r.hidden then s.name end as stack,
  case when not r.hidden then s.instance end as instance,
  case when not r.hidden then e.address end as address,
  case when not r.hidden then e.path end as path,
  case when not r.hidden then e.line end as line,
  case when not r.hidden then s.commit_id end as commit_id,
  case when not r.hidden then r.links end as links,
  case when not r.hidden then e.type end as type,
  case when not r.hidden then e.cloud_identity_id end as cloud_identity_id,
  case when not r.hidden then e.cloud_identity_realm end as cloud_identity_realm,
  s.backend_key
from (
  select identity_key, stack_id, false as is_lookup, details, address, path, line,
    type, cloud_identity_id, cloud_identity_realm
  from gantrycd_index.resource_index union all
  select identity_key, stack_id, true, details, address, path, line,
    type, cloud_identity_id, cloud_identity_realm
  from gantrycd_index.resource_lookup union all
  select identity_key, stack_id, true, details, address, path, line,
    null::text, null::text, null::text
  from gantrycd_index.resource_use
) e
join gantrycd_index.current_stack s on s.id = e.stack_id
join gantrycd_index.repository r on r.id = s.repository_id;

grant select on gantrycd_index.visible_state
  to gantrycd_reader, gantrycd_publisher, gantrycd_auditor;
grant select on gantrycd_index.located_stack, gantrycd_index.current_stack
  to gantrycd_publisher, gantrycd_auditor;
