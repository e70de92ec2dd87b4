-- The functions for users of the plugin.

local server = require('gantrycd.server')

local M = {}

local UNITS = { { 86400, 'd' }, { 3600, 'h' }, { 60, 'min' } }

--- The time since `seconds` in the largest whole unit.
local function format_age(seconds)
  local age = os.time() - seconds
  for _, unit in ipairs(UNITS) do
    if age >= unit[1] then
      return math.floor(age / unit[1]) .. ' ' .. unit[2]
    end
  end
  return 'now'
end

local function count(number, noun)
  return ('%d %s%s'):format(number, noun, number == 1 and '' or 's')
end

--- A summary of the workspace for a status line: `8 stacks, 2 duplicates, oldest state 3 d`. Empty if no
--- server runs.
function M.status()
  local status = server.status
  -- Neovim reports the end of a killed server late
  if not status or not server.client() then
    return ''
  end
  if status.failure then
    return 'gantrycd: analysis failed'
  end
  if status.loading then
    return 'gantrycd: reading'
  end
  local parts = { count(status.stacks, 'stack') }
  if status.harm then
    table.insert(parts, 1, 'next apply: ' .. status.harm)
  end
  if status.duplicates > 0 then
    table.insert(parts, count(status.duplicates, 'duplicate'))
  end
  if status.fetchFailure then
    table.insert(parts, 'fetch failed')
  end
  if status.notKeptCurrent then
    table.insert(parts, status.notKeptCurrent.stacks .. ' not kept current')
  end
  if status.unreadable > 0 then
    table.insert(parts, count(status.unreadable, 'unreadable state'))
  end
  local coverage = status.coverage or { stacksWithoutState = 0, compared = 0, total = 0 }
  if coverage.stacksWithoutState > 0 then
    table.insert(parts, coverage.stacksWithoutState .. ' without a state')
  end
  if coverage.compared < coverage.total then
    table.insert(parts, ('%d of %d compared'):format(coverage.compared, coverage.total))
  end
  for _, base in ipairs(status.bases or {}) do
    if base.commitsBehind > 0 then
      table.insert(parts, ('%d behind %s'):format(base.commitsBehind, base.revision))
    end
  end
  if type(status.oldestState) == 'number' then
    table.insert(parts, 'oldest state ' .. format_age(status.oldestState))
  end
  local index = status.index or {}
  if index.state == 'unreachable' or index.state == 'denied' then
    table.insert(parts, 'index ' .. index.state)
    if type(index.answered_at) == 'number' then
      table.insert(parts, 'last answer ' .. format_age(index.answered_at) .. ' ago')
    end
  end
  return table.concat(parts, ', ')
end

--- Sets options, as `vim.g.gantrycd` does. Call it before the first file is opened.
function M.setup(options)
  vim.g.gantrycd = vim.tbl_extend('force', vim.g.gantrycd or {}, options or {})
end

return M
